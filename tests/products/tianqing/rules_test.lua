-- What decides without a site: versions, templates, the output of the platform's check, the installer's script.
local installed = require "tianqing.lib.installed"
local installer = require "tianqing.lib.installation"
local machine = require "tianqing.lib.machine"
local platform_check = require "tianqing.lib.platform_check"
local t = require "testing"
local template = require "tianqing.lib.access_point"
local templates = require "tianqing.lib.templates"
local versions = require "tianqing.lib.versions"
local test = t.test

test("31 versions can be upgraded", function()
  t.equal(#versions.sources(), 31)
  t.equal({ versions.is_source "10.6.0.2504", versions.is_source "10.7.0.2800", versions.is_source "10.6.0.25040" },
    { true, false, false })
  t.equal({ versions.has("new_sabre", "10.5.0.2000"), versions.has("new_sabre", "10.5.0.3000") }, { false, true })
  t.equal(versions.sort { "10.7.0.1000", "10.5.0.3000", "10.5.0.1000" },
    { "10.5.0.1000", "10.5.0.3000", "10.7.0.1000" })
end)

test("a later target can be reached from the guide's target, and from versions between them", function()
  local usual = versions.target
  versions.target = "10.7.0.3000"
  local found = { versions.is_source "10.7.0.2800", versions.is_source "10.7.0.2900", versions.is_source "10.7.0.3000",
    versions.is_source "10.6.0.2601", versions.is_source "another" }
  versions.target = usual
  t.equal(found, { true, true, false, false, false })
end)

test("versions in the names of images, but not those of other products", function()
  local list, counts = installed.from_images {
    { images = { a = "registry:5000/web:10.6.0.2600", b = "web:v10.6.0.2600-1" } },
    { images = { a = "db:10.6.0.2601" } }, { images = { a = "cdn:10.7.0.2800" } }, { images = { a = "web@sha256:00" } },
  }
  t.equal({ list, counts }, { { "10.6.0.2600", "10.7.0.2800" }, { ["10.6.0.2600"] = 1, ["10.7.0.2800"] = 1 } })
end)

local function chosen(...)
  local list = {}
  for i, name in ipairs { ... } do list[i] = { name = name, path = "/" .. name } end
  return templates.choose(list)
end

test("the newest template of an upgrade, else those of the first installation", function()
  t.equal(chosen("darwin_template_1a.yaml", "darwin_update_template_20230627210707.yaml",
    "darwin_update_template_20230628000000.yaml"), { "/darwin_update_template_20230628000000.yaml" })
  t.equal(chosen("darwin_template_1a.yaml", "darwin_template_2b.yaml"),
    { "/darwin_template_1a.yaml", "/darwin_template_2b.yaml" })
  t.equal(chosen("darwin_template_1a.yaml.bak", "template.yaml"), {})
end)

test("the platform's check: what is not known is never taken for good", function()
  t.equal(platform_check.read "mongo: ok\n\27[31mes : FAILED\27[0m\r\n\nredis check success\n3 of 4: well\n",
    { good = { "mongo", "redis" }, bad = { "es" }, unknown = { "3 of 4: well" } })
end)

test("the installer's own check is left out once, on each line that has it", function()
  local text = "a\n./darwin-client --execute.type=k8s --x\nb --execute.type=k8s\n"
  local without = "a\n./darwin-client --execute.type=k8s --paas.check=false --x\n"
    .. "b --execute.type=k8s --paas.check=false\n"
  t.equal(installer.without_check(text), without)
  t.equal(installer.without_check(without), without)
  t.equal({ installer.with_check(without), installer.with_check(text) }, { text, text })
end)

test("ports that something listens on, as old and new versions of ss write them", function()
  t.equal(machine.listeners(table.concat({
    "State      Recv-Q Send-Q Local Address:Port               Peer Address:Port",
    'LISTEN     0      128          *:6379                     *:*     users:(("redis-server",pid=9,fd=4))',
    'LISTEN 0 511 127.0.0.1:80 0.0.0.0:* users:(("nginx",pid=7,fd=6),("nginx",pid=8,fd=6))',
    'LISTEN 0 4096 [::]:6379 [::]:* users:(("redis-server",pid=9,fd=5))',
    "LISTEN     0      50          :::2181                    :::*",
  }, "\n") .. "\n"), {
    { port = 80, program = "nginx" }, { port = 2181, program = "unknown" }, { port = 6379, program = "redis-server" },
  })
end)

test("containers that run, by their shims", function()
  t.equal(machine.containers(table.concat({
    "STAT COMMAND", "Ssl  /usr/bin/containerd", "Sl   /usr/bin/containerd-shim-runc-v2 -namespace moby -id 1a",
    "Sl   docker-containerd-shim 2b /var/run/docker", "Z    [containerd-shim] <defunct>",
    "S    sh -c ls containerd-shim",
  }, "\n") .. "\n"), 2)
end)

test("the section s3 of the old template is taken over, but not one of several", function()
  t.equal(template.with_s3("a: 1\ns3: new\n", "b:\n  s3: old\n"), "a: 1\ns3: old\n")
  local ok, failure = pcall(template.with_s3, "s3: new\nweb:\n  s3: other\n", "s3: old\n")
  t.equal(ok, false)
  t.truthy(tostring(failure):find("the number of s3 sections is 1 in the old template and 2 in the new one", 1, true),
    tostring(failure))
end)
