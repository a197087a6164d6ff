-- Tests of patch.lua. `opshost test` runs them without servers.
local t = require "ops.test"
local alertmanager, haproxy = require "everyday.testing.alertmanager", require "everyday.testing.haproxy"
local packages = require "everyday.testing.packages"

local PATCH = { "patch.lua", hosts = "web1,web2", balancer = "lb1", alertmanager = "http://alerts:9093" }

-- Two web servers with an outdated package. An upgrade of the server `broken` makes it fail its health check.
local function shop(site, broken)
  local pool = haproxy(site:host "lb1", { backends = { web = { "web1", "web2" } } }).web
  local alerts = alertmanager(site)
  for name, server in pairs(pool) do
    local host = site:host(name)
    host.packages.openssl = "3.0.1"
    packages(host, { available = { openssl = "3.0.2" } })
    function host.on_reboot()
      t.equal(server.state, "drain")
      t.truthy(alerts.active() > 0, "a silence during the reboot")
    end
    function host.on_package()
      t.equal(server.state, "drain")
      server.healthy = name ~= broken
    end
  end
  return pool, alerts
end

local function is_patched(site, pool, alerts)
  for name, server in pairs(pool) do
    t.equal({ site:host(name).packages.openssl, site:host(name).reboots, server.state }, { "3.0.2", 1, "ready" })
  end
  t.equal(alerts.active(), 0)
end

t.test("patches each server, and changes nothing the second time", function(site)
  local pool, alerts = shop(site)
  site:run(PATCH)
  is_patched(site, pool, alerts)
  t.equal(#site:run(PATCH).changes, 0)
end)

t.test("reboots the servers that an earlier run has only upgraded", function(site)
  local pool, alerts = shop(site)
  site:run { "patch.lua", hosts = "web1,web2", balancer = "lb1", alertmanager = PATCH.alertmanager, reboot = false }
  site:run(PATCH)
  is_patched(site, pool, alerts)
end)

t.test("refuses to drain the last healthy server", function(site)
  local pool, alerts = shop(site)
  pool.web2.healthy = false
  site:run(PATCH, { fails = "procedure.refused" })
  t.equal({ pool.web1.state, #alerts.silences }, { "ready", 0 })
end)

t.test("refuses a batch that has all servers", function(site)
  shop(site)
  local all = { "patch.lua", hosts = "web1,web2", balancer = "lb1", alertmanager = PATCH.alertmanager, serial = 2 }
  t.equal(#site:run(all, { fails = "procedure.refused" }).changes, 0)
end)

t.test("a broken server stays drained until it is repaired", function(site)
  local pool, alerts = shop(site, "web1")
  site:run(PATCH, { fails = "procedure.goal" })
  t.equal({ pool.web1.state, site:host("web2").packages.openssl, alerts.active() }, { "drain", "3.0.1", 0 })
  pool.web1.healthy = true
  site:resume()
  is_patched(site, pool, alerts)
end)

t.test("a rollback returns the repaired server to the pool, and keeps its upgrade", function(site)
  local pool = shop(site, "web1")
  site:run(PATCH, { fails = "procedure.goal" })
  pool.web1.healthy = true
  site:rollback()
  t.equal({ pool.web1.state, site:host("web1").packages.openssl }, { "ready", "3.0.2" })
end)

for _, state in ipairs { "failed", "stopped" } do
  t.test(("a server whose daemon is %s after the reboot stays drained"):format(state), function(site)
    local pool, alerts = shop(site)
    local host = site:host "web1"
    -- A daemon that is not enabled stays stopped.
    host.services.worker, host.enabled.worker = "running", state == "failed"
    function host.on_reboot() host.services.worker = state end
    site:run(PATCH, { fails = "procedure.goal" })
    t.equal({ pool.web1.state, site:host("web2").packages.openssl }, { "drain", "3.0.1" })
    host.services.worker = "running"
    site:resume()
    is_patched(site, pool, alerts)
  end)
end

t.crash_test("a resume finishes the work after a crash", function(site)
  local pool, alerts = shop(site)
  site:run(PATCH)
  site:resume { after = "1m" }
  is_patched(site, pool, alerts)
end)

t.failure_test("a resume finishes the work after a failure", function(site)
  local pool, alerts = shop(site)
  site:run(PATCH)
  site:reconnect()
  site:resume { after = "1m" }
  is_patched(site, pool, alerts)
end, { faults = { "error" } })
