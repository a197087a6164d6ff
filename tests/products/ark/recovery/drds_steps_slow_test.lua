-- DRDS nodes leave their instances and come back, with a console and containers that are made up.
local driver = require "products.driver"
local fake = require "products.ark.fake_machine"
local t = require "testing"
local test = t.test

local LOOK = "timeout 3 bash -c exec 3<>/dev/tcp/$0/$1 "

-- A site where h1 has the node 10.0.0.4 and h2 may have a stand-in, 10.0.0.5; the DRDS-Manager on h2 looks at ports.
-- `open` is address -> whether its ports are, `runs` the addresses of the DRDS servers that run elsewhere.
local function world(open, runs)
  local answers = {}
  for _, address in ipairs { "10.0.0.4", "10.0.0.5" } do
    for _, port in ipairs { "3306", "3406" } do
      answers[LOOK .. address .. " " .. port] = function()
        return { exit_code = open[address] and 0 or 1, stdout = "", stderr = "" }
      end
    end
  end
  local function summary(host, name, component, address)
    return { id = name, name = host .. "/" .. name, image = "ark/service:1", command = "run", status = "running",
      labels = { ["ark.component"] = component, ["ark.product"] = "drds" }, addresses = { vlan1 = address } }
  end
  local swarm = fake.machine { containers = { manager = { status = "running", answers = answers } } }
  function swarm.engine.containers()
    local list = { summary("h2", "manager", "drds-manager", "10.0.0.3") }
    for address in pairs(runs) do list[#list + 1] = summary("h2", "drds-" .. address, "drds-server", address) end
    return list
  end
  return {
    machine = fake.machine { containers = { node = { status = "running" } } }, swarm = swarm.engine,
    before = { node = "h1", containers = { { name = "node", class = "drds_server", address = "10.0.0.4" } } },
  }
end

local DRAIN, BRING_BACK = "ark.steps.drds.drain", "ark.steps.drds.bring_back"
local ONE_LESS = { { "capacity", "one less" }, { "scale down", "scaled down" } }
local SCALE_UP = { { "scale up", "scaled up" } }

-- Runs with these functions of the site.
local function with_hooks(site, hooks, call, options)
  options.replace = { ["shared.site_hooks"] = { find = function(name) return hooks[name] end } }
  return driver.run(site, call, options)
end

local NODE = { name = "node", container = "node", address = "10.0.0.4", node = "main, 4c8g, 5.1" }

test("a node that is scaled down still runs: it is stopped once the inventory shows that it has left", function(site)
  local open, shown, looks = { ["10.0.0.4"] = true }, NODE.node, 0
  local one = world(open, {})
  local options = { questions = ONE_LESS, tick = function()
    looks = looks + 1
    if looks == 2 then
      t.equal(one.machine.did, {})
      shown = "UNUSED, 4c8g, 5.1"
    end
    if looks == 4 then open["10.0.0.4"] = false end
  end }
  local run = with_hooks(site, { ["ark.drds.node"] = function() return shown end }, { DRAIN, one }, options)
  t.equal({ looks, one.machine.did }, { 4, { "stop node 30s", "policy of node no" } })
  t.equal(run.asked[2], "In the DRDS-Manager take the node 10.0.0.4 (main, 4c8g, 5.1) out of its instance: 控制模块 > "
    .. "实例管理 > 管理 > 节点变更 > 降配 (scale down); leave 节点数 empty, enter 10.0.0.4 in 节点ID列表, and click 执行. "
    .. "Wait until 控制模块 > 库存管理 (inventory) shows it in no instance. This run then stops its container.")
end)

test("a node that is still in its instance is not stopped", function(site)
  local one = world({ ["10.0.0.4"] = true }, {})
  local failure = with_hooks(site, { ["ark.drds.node"] = function() return NODE.node end }, { DRAIN, one },
    { questions = ONE_LESS, fails = "procedure.goal" })
  t.equal({ failure.message:match("last seen: .*"), one.machine.did },
    { "last seen: the inventory shows main, 4c8g, 5.1", {} })
end)

test("somebody listens on the ports of a node that was said to have left", function(site)
  local one = world({ ["10.0.0.4"] = true }, {})
  local options = { questions = ONE_LESS, fails = "procedure.goal" }
  local failure = with_hooks(site, { ["ark.drds.node"] = function()
    one.machine.containers.node.status = "exited"
    return "main"
  end }, { DRAIN, one }, options)
  t.equal(failure.message,
    'the manual step "node/scale down" waited; last seen: node: exited; of 10.0.0.4 3306 is open, 3406 is open')
end)

test("a node that the stop has stopped is started, and still has to be scaled up", function(site)
  local one = world({ ["10.0.0.4"] = true }, {})
  one.machine.containers.node.status = "exited"
  local node = { name = "node", container = "node", address = "10.0.0.4", node = "main", needs_start = true }
  with_hooks(site, {}, { BRING_BACK, one, { node } }, { questions = { SCALE_UP[1], { "the same kind", "the same" } } })
  t.equal(one.machine.did, { "start node" })
end)

test("a stand-in has to run and to answer on its ports before the node may leave", function(site)
  for _, case in ipairs {
    { {}, {}, "no running DRDS server has the address 10.0.0.5" },
    { {}, { ["10.0.0.5"] = true }, "h2/drds-10.0.0.5; of 10.0.0.5 3306 is closed, 3406 is closed" },
  } do
    local one = world(case[1], case[2])
    local options = { questions = { { "capacity", "stand-in" } }, fails = "procedure.require" }
    local failure = with_hooks(site, {
      ["ark.drds.node"] = function() return "main" end, ["ark.drds.stand_in"] = function() return "10.0.0.5" end,
    }, { DRAIN, one }, options)
    t.equal({ failure.message, failure.said },
      { 'the precondition "node/the stand-in serves" does not hold; seen: ' .. case[3], { "did node/stand-in" } })
  end
end)

test("a node that came back: it is what it was, it runs and answers on its ports", function(site)
  local open = {}
  local shown = "UNUSED, 4c8g, 5.1"
  local looks = 0
  local options = { questions = SCALE_UP, tick = function()
    looks = looks + 1
    if looks == 2 then open["10.0.0.4"] = true end
    if looks == 4 then shown = "main, 4c8g, 5.1" end
  end }
  local run = with_hooks(site, { ["ark.drds.node"] = function() return shown end },
    { BRING_BACK, world(open, {}), { NODE } }, options)
  t.equal({ looks, #run.asked }, { 4, 1 })
end)

test("one of another kind, or not in its instance, is named", function(site)
  for _, shown in ipairs { "main, 8c16g, 5.1", "UNUSED, 4c8g, 5.1" } do
    local one = world({ ["10.0.0.4"] = true }, {})
    local options = { questions = SCALE_UP, fails = "procedure.goal" }
    local failure = with_hooks(site, { ["ark.drds.node"] = function() return shown end },
      { BRING_BACK, one, { NODE } }, options)
    t.equal(failure.message, 'the manual step "node/scale up" waited; last seen: the inventory shows ' .. shown
      .. ", before the stop main, 4c8g, 5.1")
  end
end)

test("without the site's function a person looks", function(site)
  local options = { questions = { { "the same kind", "the same" } } }
  local run = with_hooks(site, {}, { BRING_BACK, world({ ["10.0.0.4"] = true }, {}), { NODE } }, options)
  t.equal(run.asked, { "In the DRDS-Manager, under 控制模块 > 库存管理 (inventory), search for the address 10.0.0.4: "
    .. "instance, specification and version have to be as before the stop: main, 4c8g, 5.1. The instance has to "
    .. "have as many nodes as then." })
end)

test("the stand-in is released once the node is back, and not sooner", function(site)
  local node = { name = "node", container = "node", address = "10.0.0.4", node = "main", stand_in = "10.0.0.5" }
  local open, runs = { ["10.0.0.4"] = true, ["10.0.0.5"] = true }, { ["10.0.0.5"] = true }
  local looks = 0
  local options = { questions = { { "release the stand-in", "released" } }, tick = function()
    looks = looks + 1
    runs["10.0.0.5"] = nil
    if looks == 3 then open["10.0.0.5"] = false end
  end }
  local run = with_hooks(site, { ["ark.drds.node"] = function() return "main" end },
    { BRING_BACK, world(open, runs), { node } }, options)
  t.equal({ looks, run.asked[1]:match("Then release.*") }, { 3, "Then release it: under 控制模块 > 机器管理 select "
    .. "10.0.0.5, click 停止ECS (stop), wait for Stopped, and click 释放ECS (release)." })
end)

test("a node whose ports cannot be checked does not count as back", function(site)
  local one = world({}, {})
  function one.swarm.containers() return {} end
  local options = { questions = { { "scale up" } } }
  with_hooks(site, { ["ark.drds.node"] = function() return NODE.node end }, { BRING_BACK, one, { NODE } }, options)
end)
