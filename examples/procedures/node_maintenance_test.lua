local t = require "ops.test"

local MAINTAIN = { "node_maintenance.lua", context = "prod", nodes = { "n1" } }

local function pod(name, is_ready)
  return { name = name, namespace = "shop", owner = "deployment/web", ready = is_ready, ending = false }
end

-- A node with one pod, whose replacement takes 5 minutes. Its kubelet reports a new boot 90 seconds after it.
local function worker(site, name, web, cordoned)
  local host, node = site:host(name), site:at("node " .. name)
  local state = { cordoned = cordoned or false, pods = 1, back_at = 0, delay = 90, fate = { fate = "evict" } }
  site:at("cluster prod"):allow("node", name, node)
  host:allow("read", { "cat", "/proc/sys/kernel/random/boot_id" }, function()
    return { stdout = "boot" .. host.reboots }
  end)
  host.on_reboot = function()
    t.equal({ state.cordoned, state.pods }, { true, 0 })
    state.back_at = site:now() + state.delay
  end
  node:allow("status", function() return { ready = true, cordoned = state.cordoned } end)
  node:allow("inspect", function()
    return { status = { nodeInfo = { bootID = "boot" .. (site:now() < state.back_at and 0 or host.reboots) } } }
  end)
  node:allow("pods", function() return { state.pods > 0 and pod("web-" .. name, true) or nil } end)
  node:allow("drain_preview", function()
    return { { pod = "shop/web-" .. name, fate = state.fate.fate, why = state.fate.why, budget = "web" } }
  end)
  node:allow("cordon", function() state.cordoned = true end)
  node:allow("drain", function()
    t.truthy(state.pods == 0 or site:now() >= web.ready_at, "the pod that the last drain has evicted")
    if state.pods > 0 then state.pods, web.ready_at = 0, site:now() + web.delay end
    return {}
  end)
  node:allow("uncordon", function()
    t.truthy(site:now() >= state.back_at, "the kubelet's return")
    state.cordoned = false
  end)
  return state, host, node
end

local function deployment(site)
  local web, cluster = { ready_at = 0, delay = 300, replicas = 2 }, site:at "cluster prod"
  cluster:allow("pods", function() return { pod("web-1", true), pod("web-2", site:now() >= web.ready_at) } end)
  cluster:allow("find_workload", "deployment/web", site:at "deployment web")
  site:at("deployment web"):allow("status", function() return { replicas = web.replicas } end)
  return web
end

t.test("a node that was cordoned stays cordoned", function(site)
  local state, host = worker(site, "n1", deployment(site), true)
  site:run(MAINTAIN)
  t.equal({ state.cordoned, host.reboots }, { true, 1 })
end)

t.test("a budget that blocks the drain is named before the cordon", function(site)
  local state = worker(site, "n1", deployment(site))
  for code, fate in pairs { ["procedure.require"] = { fate = "blocked", why = "the budget never allows it" },
    ["procedure.goal"] = { fate = "evict", why = "its budget allows no eviction now" } } do
    state.fate = fate
    local result = site:run(MAINTAIN, { fails = code })
    t.truthy(result.error.message:find("shop/web-n1 (budget web)", 1, true), result.error.message)
    t.equal(result.changes, {})
  end
end)

t.test("the next node waits for the evicted pod", function(site)
  local web = deployment(site)
  worker(site, "n1", web)
  local _, second = worker(site, "n2", web)
  web.delay = 3600
  site:run({ "node_maintenance.lua", context = "prod", nodes = { "n1", "n2" } }, { fails = "procedure.goal" })
  t.equal(second.reboots, 0)
  web.ready_at, web.replicas = site:now(), 1
  site:resume()
  t.equal(second.reboots, 1)
end)

t.test("a node that cannot be drained is not rebooted, and takes pods again", function(site)
  local state, host, node = worker(site, "n1", deployment(site))
  node:on("drain", t.error "wait.timeout")
  site:run(MAINTAIN, { fails = "wait.timeout" })
  t.equal({ state.cordoned, host.reboots }, { false, 0 })
end)

t.test("a node whose kubelet does not return stays cordoned, and a rollback waits for it", function(site)
  local state = worker(site, "n1", deployment(site))
  state.delay = 1500
  site:run(MAINTAIN, { fails = "procedure.goal" })
  site:rollback { fails = "wait.timeout" }
  t.equal(state.cordoned, true)
  site:rollback()
  t.equal(state.cordoned, false)
end)

t.crash_test("the node reboots once and takes pods again", function(site)
  local state, host = worker(site, "n1", deployment(site))
  site:run(MAINTAIN)
  site:resume()
  t.equal({ state.cordoned, host.reboots }, { false, 1 })
end)

t.failure_test("a failure does not cause a second reboot or leave the node cordoned", function(site)
  local state, host = worker(site, "n1", deployment(site))
  site:run(MAINTAIN)
  site:reconnect()
  site:resume()
  t.equal({ state.cordoned, host.reboots }, { false, 1 })
end)
