-- Which later runs block a resume or a rollback, for each kind of subject, on the models.
local procedures = require "procedures"
local t = require "ops.test"

local HEAD = [[local ensure, ssh = require "ops.ensure", require "ssh"
  local on = ensure.on(ctx, host)
  local function step(fn, undo) ctx:step("own", { run = fn, undo = undo }) end
  local function at(options) return ensure.on(ctx, ssh.connect(options)) end
  local function engine() return require("docker").connect "unix:///d" end
  local function sql(options) step(function() require("mysql").connect(options):execute("DO 1") end) end
  local function node(hosts) step(function() require("zk").connect({ hosts = hosts }):set("/a", "1") end) end
  local function object(namespace, name)
    ensure.manifests(ctx, require("k8s").connect { context = "prod" }, "app", { apiVersion = "v1", kind = "ConfigMap",
      metadata = { name = name, namespace = namespace }, data = { by = ctx:fact("by", function() return BY end) } })
  end
]]
local GATE = ' ctx:step("gate", { run = function() host:read_file("/repaired") end }) '

local function procedure(by, body)
  local path = procedures.write(HEAD:gsub("BY", ("%q"):format(by)) .. body)
  require("local").edit(path, function(source) return (source:gsub("uses = {", '%0 zk = "change",')) end)
  return path
end

--- Fails a run after `own`, runs `later`, and returns the id of the first run.
local function incident(site, own, later, rest)
  for _, name in ipairs { "web1", "web2", "web1.example.com", "other name" } do
    site:host(name).services = { shop = "stopped", blog = "stopped" }
    site:host(name).directories["/srv/shop"] = true
    site:host(name):allow("run", t.like "^migrate", {})
    site:host(name):allow("run", t.like "^systemctl restart", {})
  end
  site:engine "unix:///d"
  site:cluster "prod"
  for _, name in ipairs { "db1", "DB1", "db1:3307" } do site:at("mysql " .. name):allow("execute", t.any, {}) end
  for _, name in ipairs { "zk1:2181,zk2:2181", "zk2:2181", "zk3:2181" } do
    site:at("ensemble " .. name):allow("set", t.any, t.any, {})
  end
  local id = site:run(procedure("first", own .. GATE .. (rest or "")), { fails = "ssh.not_found" }).run
  site:host("web1").files["/repaired"] = ""
  site:run(procedure("later", later), { if_locked = "beside:" .. id })
  return id
end

local FILE, MIGRATE = 'on:file("/srv/shop/conf", "1")', 'function() host:run { "migrate" } end'
local RESTART = 'step(function() host:run { "systemctl", "restart", "%s.service" } end)'

-- What the run has done, what a later run has done, and whether that blocks the resume and the rollback.
for _, case in ipairs {
  { FILE, 'on:file("/srv/shop/conf", "2")', true, true },
  { FILE, 'step(function() host:write_file("/srv/shop//conf", "2") end)', true, true },
  { FILE, 'on:absent("/srv/shop", { recursive = true })', true, true },
  { FILE, 'on:file("/srv/shop/conf.d", "2")', false, false },
  { FILE, 'at({ host = "web2" }):file("/srv/shop/conf", "2")', false, false },
  { FILE, 'at({ host = "web1.example.com" }):file("/srv/shop/conf", "2")', true, true },
  { FILE, 'at({ host = "web1", name = "other name" }):file("/srv/shop/conf", "2")', true, true },
  { FILE, "step(" .. MIGRATE .. ")", false, false },
  { FILE, RESTART:format("blog"), false, false },
  { 'on:directory "/srv/new"', 'on:file("/srv/new/notes", "")', true, true },
  { 'on:directory "/srv"' .. FILE, 'on:file("/srv/notes", "")', false, false },
  { FILE .. " step(" .. MIGRATE .. ")", 'on:file("/etc/motd", "")', false, false },
  { "step(" .. MIGRATE .. ", function() end)", 'on:file("/etc/motd", "")', false, true },
  { 'on:service("shop", { state = "running" })', RESTART:format("shop"), true, true },
  { 'on:service("shop", { state = "running" })', 'on:service("blog", { state = "running" })', false, false },
  { 'on:package { "shop", "tools" }', 'on:package("tools", { version = "2" })', true, true },
  { 'on:package { "shop", "tools" }', 'on:package "blog"', false, false },
  { 'ensure.container(ctx, engine(), "shop", { image = "a:1" })',
    'ensure.container(ctx, engine(), "shop", { image = "a:2" })', true, true },
  { 'ensure.container(ctx, engine(), "shop", { image = "a:1" })',
    'ensure.container(ctx, engine(), "blog", { image = "a:1" })', false, false },
  { 'object("shop", "web")', 'object("shop", "web")', true, true },
  { 'object("shop", "web")', 'object("blog", "web")', false, false },
  { 'sql { host = "db1" }', 'sql { host = "DB1", user = "app" }', true, true },
  { 'sql { host = "db1" }', 'sql { host = "db1", port = 3307 }', false, false },
  { 'node { "zk1:2181", "zk2:2181" }', 'node { "zk2:2181" }', true, true },
  { 'node { "zk1:2181", "zk2:2181" }', 'node { "zk3:2181" }', false, false },
} do
  t.test(("%s, then %s"):format(case[1], case[2]), function(site)
    local id = incident(site, case[1], case[2])
    site:resume { run = id, fails = case[3] and "procedure.refused" or nil }
    site:rollback { run = id, fails = case[4] and "procedure.refused" or nil }
  end)
end

t.test("a resume stops before a file of a later run that it had not reached", function(site)
  local id = incident(site, FILE, 'on:file("/etc/motd", "later")', 'on:file("/etc/motd", "first")')
  local output = site:resume({ run = id, fails = "procedure.refused" }).output
  t.equal(output:match('the step "file /etc/motd on web1" would overwrite a change of the later run') ~= nil, true)
  t.equal(site:host("web1").files["/etc/motd"], "later")
  site:resume { run = id, ignore_later_runs = true }
  t.equal(site:host("web1").files["/etc/motd"], "first")
end)

t.test("the same procedure blocks a resume on the same remote host", function(site)
  local path = procedure("first", GATE .. FILE)
  site:host("web1").directories["/srv/shop"] = true
  local id = site:run(path, { fails = "ssh.not_found" }).run
  site:host("web1").files["/repaired"] = ""
  site:run(path)
  site:resume { run = id, fails = "procedure.refused" }
end)
