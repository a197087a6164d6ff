-- Units of a machine that is made up stop and start. docker.socket takes docker with it, as systemd does.
local driver = require "products.driver"
local local_function = require "products.local_function"
local t = require "testing"
local unit_state = require "tianqing.lib.unit_state"
local test = t.test

-- `units` is name -> state. `did` gets what was changed, with a "!" where Docker would be killed after a while.
local function machine(units)
  local one = { name = "h1", units = units, did = {}, count = 0, is_on = true }
  local is_patient = {}
  local function stop(unit)
    if unit == "docker.socket" then stop "docker" end
    one.did[#one.did + 1] = (is_patient[unit] or unit == "docker.socket") and unit or unit .. "!"
    units[unit] = "stopped"
  end
  function one.answers(_) return one.is_on, one.is_on and "h1 answers" or "h1 does not answer" end
  function one.unit(_, name) return units[name] end
  function one.reset_start_limit() end
  function one.containers(_) return one.count end
  function one.listeners(_)
    local list = {}
    for name, state in pairs(units) do
      local port = tonumber(name:match("%d+$"))
      if port and state == "running" and port ~= one.closed then list[#list + 1] = { port = port } end
    end
    return list
  end
  function one.run(_, command)
    if command[1] == "bash" then
      for _, unit in ipairs { "kubelet", "docker.socket" } do stop(unit) end
    elseif command[2] == "stop" then
      stop(command[#command])
    elseif command[3]:find("^systemctl start") then
      one.did[#one.did + 1] = "start " .. command[5] .. " " .. command[6]
      units[command[5]] = "running"
    else
      for i = 5, #command do is_patient[command[i]:match("/([^/]+)%.service%.d/zz%-opshost%.conf$")] = true end
    end
  end
  return one
end

local function stop_unit(...) return local_function.of("tianqing/stop.lua", "stop_unit", ...) end
local function stop_all(one, all) return local_function.of("tianqing/stop.lua", "stop_by_script", one, all, all) end
local function start_unit(...) return local_function.of("tianqing/start.lua", "start_unit", ...) end

local APP = { "kubelet", "docker.socket", "docker" }

local function running(names)
  local units = {}
  for _, name in ipairs(names) do units[name] = "running" end
  return units
end

test("nothing is killed that stops together with another unit", function(site)
  local one = machine(running(APP))
  local said = {}
  for i, unit in ipairs(APP) do
    said[i] = table.concat(driver.run(site, stop_unit(one, unit, APP)).said, ", ")
  end
  t.equal(one.did, { "kubelet", "docker", "docker.socket" })
  t.equal(said, { "did stop kubelet", "did stop docker.socket", "already stop docker" })
end)

test("the product's script runs although the known units are stopped, and has to stop them all", function(site)
  local one = machine(running { "kubelet", "docker.socket", "docker" })
  driver.run(site, stop_all(one, APP))
  t.equal(one.did, { "kubelet", "docker", "docker.socket" })
  driver.run(site, stop_all(one, APP))
  t.equal(#one.did, 6)
  one.units.redis16379 = "running"
  local failure = driver.run(site, stop_all(one, { "redis16379" }), { fails = "procedure.goal" })
  t.equal(failure.message, 'the step "stop all services" waited; last seen: redis16379 on h1 is running')
end)

test("containers that outlive Docker", function()
  local one = machine { docker = "stopped" }
  one.count = 2
  t.equal({ unit_state.are_stopped(one, { "docker" }) },
    { false, "docker on h1 is stopped, but 2 containers still run" })
end)

test("a unit serves when its port is open, if it was open before", function(site)
  local one = machine { redis16379 = "stopped", ["postgresql-9.6"] = "stopped" }
  driver.run(site, start_unit(one, "redis16379", { { port = 16379 } }))
  driver.run(site, start_unit(one, "postgresql-9.6", {}))
  t.equal(one.did, { "start redis16379 /run/systemd/system/redis16379.service.d/zz-opshost.conf",
    "start postgresql-9.6 /run/systemd/system/postgresql-9.6.service.d/zz-opshost.conf" })
  one.closed = 16379
  t.equal({ unit_state.all_serve(one, { "redis16379" }, { { port = 16379 } }) },
    { false, "redis16379 on h1: its port 16379 is closed" })
  t.equal({ unit_state.all_serve(one, { "redis16379" }, {}) }, { true, "1 units run" })
end)

test("the start of a machine that is off is planned without a look at it", function(site)
  local one = machine { kubelet = "running" }
  one.is_on = false
  function one.unit() error "a machine that is off was queried" end
  local plan = driver.plan(site, start_unit(one, "kubelet", {}))
  t.equal({ #plan.changes, plan.changes[1].step }, { 1, "start kubelet" })
  t.equal(driver.run(site, start_unit(one, "kubelet", {}), { fails = "procedure.goal" }).message,
    'the step "start kubelet" waited; last seen: h1 does not answer')
end)
