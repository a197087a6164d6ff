-- everyday.haproxy with several balancers.
local t, haproxy = require "ops.test", require "everyday.testing.haproxy"

local MAINTAIN = { "procedures/maintain.lua", balancers = "lb1,lb2" }

local function shop(site)
  local function pool(name) return haproxy(site:host(name), { backends = { web = { "web1", "web2" } } }).web end
  local first, second = pool "lb1", pool "lb2"
  local function states() return first.web1.state .. " " .. second.web1.state end
  site:at("http"):allow("post", "http://web1/restart", function()
    t.equal(states(), "drain drain")
    return { status = 200 }
  end)
  return states, second
end

t.test("the last healthy server of the second balancer is refused", function(site)
  local _, second = shop(site)
  second.web2.healthy = false
  t.equal(site:run(MAINTAIN, { fails = "procedure.refused" }).changes, {})
end)

t.test("a server that one balancer finds unhealthy stays drained in both", function(site)
  local states, second = shop(site)
  second.web1.healthy = false
  site:run(MAINTAIN, { fails = "procedure.goal" })
  t.equal(states(), "drain drain")
end)

for _, verb in ipairs { "resume", "rollback" } do
  t.crash_test("a " .. verb .. " after a crash returns the server to both", function(site)
    local states = shop(site)
    site:run(MAINTAIN)
    site[verb](site)
    t.equal(states(), "ready ready")
  end)
end

-- web1 has a cookie, and is api1 in a second backend.
local function sticky_shop(site, state)
  local backends = haproxy(site:host "lb1", { backends = { web = { "web1", "web2" }, api = { "api1", "api2" } } })
  local web1, api1 = backends.web.web1, backends.api.api1
  web1.cookie, web1.state, web1.address, api1.address = "a", state, "10.0.0.1", "10.0.0.1"
  local function states() return web1.state .. " " .. api1.state end
  site:at("http"):allow("post", "http://web1/restart", function()
    t.equal(states(), "maint drain")
    return { status = 200 }
  end)
  return states, web1
end
local STICKY = { MAINTAIN[1], balancers = "lb1" }

for verb, state in pairs { resume = "ready", rollback = "drain" } do
  t.crash_test(("a %s returns a sticky server to the state %s"):format(verb, state), function(site)
    local states = sticky_shop(site, state)
    site:run(STICKY)
    site[verb](site)
    t.equal(states(), state .. " ready")
  end)
end

t.test("a colleague's maint of a broken sticky server stays", function(site)
  local states, web1 = sticky_shop(site, "ready")
  web1.healthy = false
  site:run(STICKY, { fails = "wait.timeout" })
  web1.state = "maint"
  site:resume()
  t.equal(states(), "maint ready")
end)

t.test("a rollback repairs a broken sticky server", function(site)
  local states, web1 = sticky_shop(site, "ready")
  site:at("http"):allow("post", "http://web1/restart", function()
    t.equal(states(), "maint drain")
    web1.healthy = not web1.healthy
    return { status = 200 }
  end)
  site:run(STICKY, { fails = "wait.timeout" })
  site:rollback()
  t.equal({ states(), web1.healthy }, { "ready ready", true })
end)

t.test("a balancer with several admin sockets is refused", function(site)
  shop(site)
  site:host("lb1"):allow("read", t.like "^socat ", { exit_code = 1, stderr = "connect: No such file or directory\n" })
  site:host("lb1"):allow("read", t.like "haproxy%.cfg",
    { stdout = "/run/a.sock level admin\n/run/b.sock level admin\n" })
  local run = site:run(MAINTAIN, { fails = "script.error" })
  t.equal(run.changes, {})
  t.truthy(run.error.message:find("/run/a.sock and /run/b.sock", 1, true))
end)
