local t = require "ops.test"

local MAINTAIN = { "node_maintenance.lua", context = "prod", nodes = { "n1" } }

-- A node whose kubelet reports a new boot 90 seconds after it.
local function worker(site, cordoned)
  local host, node = site:host "n1", site:at "node n1"
  local state = { cordoned = cordoned, pods = 3, back_at = 0 }
  site:at("cluster prod"):on("node", "n1", node)
  host:on("read", { "cat", "/proc/sys/kernel/random/boot_id" }, function()
    return { stdout = "boot" .. host.reboots }
  end)
  host.on_reboot = function()
    t.equal({ state.cordoned, state.pods }, { true, 0 })
    state.back_at = site:now() + 90
  end
  node:on("status", function() return { ready = true, cordoned = state.cordoned } end)
  node:on("inspect", function()
    return { status = { nodeInfo = { bootID = "boot" .. (site:now() < state.back_at and 0 or host.reboots) } } }
  end)
  node:allow("cordon", function() state.cordoned = true end)
  node:allow("drain", function()
    state.pods = 0
    return {}
  end)
  node:allow("uncordon", function()
    t.truthy(site:now() >= state.back_at, "the kubelet's return")
    state.cordoned = false
  end)
  return state, host, node
end

t.test("a node that was cordoned stays cordoned", function(site)
  local state, host = worker(site, true)
  site:run(MAINTAIN)
  t.equal({ state.cordoned, host.reboots }, { true, 1 })
end)

t.test("a node that cannot be drained is not rebooted, and a rollback uncordons it", function(site)
  local state, host, node = worker(site, false)
  node:on("drain", t.error "wait.timeout")
  site:run(MAINTAIN, { fails = "wait.timeout" })
  site:rollback()
  t.equal({ state.cordoned, host.reboots }, { false, 0 })
end)

t.crash_test("the node reboots once and takes pods again", function(site)
  local state, host = worker(site, false)
  site:run(MAINTAIN)
  site:resume()
  t.equal({ state.cordoned, host.reboots }, { false, 1 })
end)

t.failure_test("a failure does not cause a second reboot or leave the node cordoned", function(site)
  local state, host = worker(site, false)
  site:run(MAINTAIN)
  site:reconnect()
  site:resume()
  t.equal({ state.cordoned, host.reboots }, { false, 1 })
end)
