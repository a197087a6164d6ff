-- The ready steps that deploy and upgrade, on the models.
local machine = require "local"
local procedures = require "procedures"
local t = require "ops.test"

local function write(steps) return procedures.write('local on = require("ops.ensure").on(ctx, host)\n' .. steps) end
local function sha256(text) return machine.read({ "sha256sum" }, { stdin = text }).stdout:sub(1, 64) end

local upgrade = write 'on:package({ "shop", "shop-tools" }, { version = "2.0", restart = false, update = true })'
t.failure_test("an upgrade is rolled back to the old version", function(site)
  local host = site:host "web1"
  host.packages.shop = "1.0"
  site:run(upgrade)
  site:reconnect()
  site:rollback()
  t.equal(host.packages, { shop = "1.0" })
end)

t.test("a rollback stops at a version that somebody else has installed", function(site)
  local host, seen = site:host "web1", {}
  host.packages.shop = "1.0"
  host.on_package = function(name, _, version) seen[name] = version end
  site:run(upgrade)
  t.equal(seen, { shop = "2.0", ["shop-tools"] = "2.0" })
  host.packages.shop = "3.0"
  site:rollback { fails = "ensure.changed" }
end)

t.test("versions for each package, a wildcard, and a package that is replaced", function(site)
  local host = site:host "web1"
  host.packages = { shop1 = "1.0", lib = "1.0", tools = "2.7" }
  local procedure = write 'on:package({ "shop2=1:2.0", "lib", "tools" }, { version = "2.*", replaces = { "shop1" } })'
  site:run(procedure)
  t.equal(host.packages, { shop2 = "1:2.0", lib = "2.0", tools = "2.7" })
  site:rollback()
  t.equal(host.packages, { shop1 = "1.0", lib = "1.0", tools = "2.7" })
end)

t.test("a failed start shows the log of its unit", function(site)
  local host = site:host "web1"
  host.services.shop = "stopped"
  host.on_service = function(name) host.services[name] = "failed" end
  local procedure = write 'on:service "shop"'
  host:on("read", t.like "^journalctl", { stdout = "Jan 02 10:00:00 web1 shop[7]: bad directive\n" })
  t.equal(site:run(procedure, { fails = "ssh.exit" }).error.message:match("\n.*"),
    "\nThe service shop did not start. Its last log lines:\n  Jan 02 10:00:00 shop[7]: bad directive")
end)

local ARCHIVE = t.archive { ["shop-2/conf"] = "port = 1\n", ["shop-2/data"] = ("x"):rep(1100000) }
local function serve(site)
  site:at("http"):allow("chunks", "https://mirror/shop.tar", { ARCHIVE:sub(1, 99), ARCHIVE:sub(100) })
end

t.test("an archive is unpacked from a URL, and from a file that either machine has downloaded", function(site)
  local host = site:host "web1"
  serve(site)
  local procedure = write(([[
    on:archive("https://mirror/shop.tar", "/opt/a", { sha256 = "SUM", strip = 1 })
    on:download("https://mirror/shop.tar", "/opt/b.tar", { sha256 = "SUM" })
    on:archive("/opt/b.tar", "/opt/b", { remote = true, strip = 1 })
    on:download("https://mirror/shop.tar", "/opt/c.tar", { sha256 = "SUM", direct = true })
    on:archive("/opt/c.tar", "/opt/c", { remote = true, strip = 1 })]]):gsub("SUM", sha256(ARCHIVE)))
  site:plan(procedure)
  site:run(procedure)
  for _, name in ipairs { "a", "b", "c" } do t.equal(host.files["/opt/" .. name .. "/conf"], "port = 1\n") end
  site:rollback()
  t.equal(host.files, {})
end)

t.test("a download waits for as long as its timeout, and no longer", function(site)
  local host = site:host "web1"
  local function download(path)
    return write(('on:download("https://mirror/a", %q, { sha256 = %q, timeout = "10m" })'):format(path, sha256 "ab"))
  end
  site:at("http"):allow("chunks", "https://mirror/a", t.after("2m", { "a", t.after("7m", "b") }))
  site:run(download "/opt/a")
  site:at("http"):allow("chunks", "https://mirror/a", t.after("2m", { "a", t.after("9m", "b") }))
  site:run(download "/opt/b", { fails = "ensure.failed" })
  t.equal(host.files, { ["/opt/a"] = "ab" })
end)

t.test("a zip archive is unpacked, from this machine and on the target", function(site)
  local host, zip = site:host "web1", machine.read({ "sh", "-ec", [[
    cd "$(mktemp -d)"; mkdir shop; seq 3 >shop/conf; zip -qr shop.zip shop; cat shop.zip]] }).stdout
  host.files["/tmp/shop.zip"] = zip
  machine.write_file("shop.zip", zip)
  local procedure = write [[on:archive("shop.zip", "/opt/a", { strip = 1 })
    on:archive("/tmp/shop.zip", "/opt/b", { remote = true })]]
  site:run(procedure)
  t.equal({ host.files["/opt/a/conf"], host.files["/opt/b/shop/conf"] }, { "1\n2\n3\n", "1\n2\n3\n" })
  t.equal(host.files["/opt/a/.opshost-archive"], sha256(zip) .. " 1\n")
  site:rollback()
  t.equal(host.files, { ["/tmp/shop.zip"] = zip })
end)

t.test("a wrong checksum changes nothing", function(site)
  local host = site:host "web1"
  serve(site)
  for _, direct in ipairs { false, true } do
    site:run(write(('on:download("https://mirror/shop.tar", "/opt/a", { sha256 = %q, direct = %s })')
      :format(sha256 "", direct)), { fails = "ensure.checksum" })
  end
  t.equal(host.files, {})
end)

t.test("a package file brings its name and version", function(site)
  local host, deb = site:host "web1", machine.read({ "sh", "-ec", [[
    cd "$(mktemp -d)"; mkdir -m 755 p p/DEBIAN
    printf 'Package: shop\nVersion: 1:2.0\nArchitecture: all\n' >p/DEBIAN/control
    dpkg-deb --nocheck -b p p.deb >&2; cat p.deb]] }).stdout
  host.files["/tmp/shop.deb"] = deb
  machine.write_file("shop.deb", deb)
  for _, step in ipairs { 'on:package "shop.deb"', 'on:package("/tmp/shop.deb", { remote = true })' } do
    host.packages.shop = "1.0"
    site:run(write(step))
    t.equal(host.packages, { shop = "1:2.0" })
  end
end)

machine.mkdir("site/conf.d", { parents = true })
machine.write_file("site/conf.d/new", "new\n")
machine.write_file("site/large", ("x"):rep(1100000))
local tree = write 'on:tree("site", "/etc/shop", { delete = true }) on:line("/etc/shop/conf.d/new", "more")'
t.crash_test("a tree is rolled back with what it has removed", function(site)
  local host = site:host "web1"
  host.files = { ["/etc/shop/large"] = "old\n", ["/etc/shop/old/file"] = "old\n" }
  local before = host:snapshot()
  site:run(tree)
  site:resume()
  t.equal(host.files, { ["/etc/shop/large"] = ("x"):rep(1100000), ["/etc/shop/conf.d/new"] = "new\nmore\n" })
  site:rollback()
  t.equal(host:snapshot(), before)
end)

local function container(settings)
  return write('require("ops.ensure").container(ctx, require("docker").connect "unix:///d", "shop", '
    .. settings .. ")")
end
for _, settings in ipairs { '{ image = "shop:2" }', '{ image = "shop:2", cwd = "/srv", replace = true }' } do
  local procedure = container(settings)
  for _, kind in ipairs { "crash_test", "failure_test" } do
    t[kind](kind .. ": the old container runs again after " .. settings, function(site)
      local engine = site:engine "unix:///d"
      engine.containers.shop = { image = "shop:1", restart = "always" }
      site:run(procedure)
      site:reconnect()
      site:resume()
      t.equal({ engine.containers.shop.image, engine.containers.shop.state }, { "shop:2" })
      site:rollback()
      t.equal(engine.containers, { shop = { image = "shop:1", restart = "always" } })
    end)
  end
end

local manifests = write [[require("ops.ensure").manifests(ctx, require("k8s").connect { context = "prod" }, "web",
  { apiVersion = "apps/v1", kind = "Deployment", metadata = { name = "web" }, spec = { replicas = 2 } })]]
t.test("a rollback restores all fields, also a password that was replaced", function(site)
  local cluster = site:cluster "prod"
  cluster.objects["configmap/a"] = { data = { password = "first-word", workers = "1" } }
  cluster.objects["configmap/b"] = { data = { password = "other-word", workers = "1" } }
  site:run(write [[for _, name in ipairs { "a", "b" } do
    require("ops.ensure").manifests(ctx, require("k8s").connect { context = "prod" }, name, { apiVersion = "v1",
      kind = "ConfigMap", metadata = { name = name }, data = { password = "first-word", workers = "2" } })
  end]])
  site:rollback()
  for name, password in pairs { a = "first-word", b = "other-word" } do
    t.equal(cluster.objects["configmap/" .. name].data, { password = password, workers = "1" })
  end
end)

t.test("a failed rollout is rolled back to the old object", function(site)
  local cluster = site:cluster "prod"
  cluster.objects["deployment/web"] = { spec = { replicas = 1 } }
  cluster.on_apply = function(key, document) cluster.failing[key] = document.spec.replicas == 2 and "no room" or nil end
  t.equal(#site:plan(manifests).changes, 1)
  site:run(manifests, { fails = "k8s.rollout_failed" })
  site:resume { fails = "k8s.rollout_failed" }
  site:rollback()
  t.equal(cluster.objects, { ["deployment/web"] = { spec = { replicas = 1 } } })
end)

t.test("a Job of a manifest fails in the model, and needs no stub without the model", function(site)
  local script = write [[require("ops.ensure").manifests(ctx, require("k8s").connect { context = "prod" }, "job",
    { apiVersion = "batch/v1", kind = "Job", metadata = { name = "migrate" } })]]
  local applied = { { kind = "job", name = "migrate", action = "created" } }
  site:at("cluster prod"):once("diff", applied)
  site:at("cluster prod"):once("apply", applied)
  site:run(script)
  local cluster = site:cluster "prod"
  cluster.on_apply = function(key) cluster.failing[key] = "the table is locked" end
  site:run(script, { fails = "k8s.job_failed" })
end)

t.test("ctx:describe adds a masked diff to the plan", function(site)
  local plan = site:plan(write [[ctx:step("set", function()
    require("local").run { "true" }
    ctx:describe { diff = "-workers: 2\n+workers: 8\n+password: orange-marmalade\n" }
  end)]])
  t.truthy(plan.output:find("+workers: 8", 1, true), plan.output)
  t.truthy(plan.output:find("+password: ***", 1, true), plan.output)
end)
