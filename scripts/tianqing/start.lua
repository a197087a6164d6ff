-- opshost run tianqing.start --inventory FILE --target CLUSTER: starts a site, level by level: databases and big data,
-- the BM platform, application servers. Each one is healthy before the next one starts. After tianqing.stop it starts
-- what ran before; otherwise, as after a restore of snapshots, all that is installed. A plan of machines that are off
-- lists the start of every unit, though most start with their machine.
local acceptance = require "tianqing.lib.acceptance"
local bm_steps = require "tianqing.lib.bm_steps"
local cluster_health = require "tianqing.lib.checks.cluster_health"
local health = require "tianqing.lib.checks.health"
local levels = require "tianqing.lib.levels"
local ops = require "ops"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local unit_steps = require "tianqing.lib.unit_steps"
local units = require "tianqing.lib.checks.units"
local param = procedure.param

-- The last stop: {run, before, back_by, has_no_console}; `run` is false if there is none. `back_by`: the run that has
-- brought the site back since, or nil.
local function last_stop(ctx, target)
  local stop = ctx:last("tianqing.stop", { target = target })
  if not stop or not stop.facts.before then return { run = false } end
  local start = ctx:last("tianqing.start", { target = target })
  local is_back = start and start.run > stop.run and start.state == "done"
  return { run = stop.run, before = stop.facts.before, back_by = is_back and start.run or nil,
    has_no_console = stop.facts["console for the health check"] == false }
end

-- What has to run in the end, for the health check. Once the site was back, it may have been changed, so the stop only
-- says which ports to wait for, and which workloads were broken.
local function expected_after(stop)
  local before, is_current = stop.before or {}, stop.run and not stop.back_by
  local machines = {}
  for name, state in pairs(before.machines or {}) do machines[name] = state end
  return { machines = machines, workloads = before.workloads, nodes = is_current and before.nodes or nil,
    may_be_gone = not is_current, needs_bm = not stop.run,
    no_console = stop.has_no_console and ("the console, which did not answer at %s before the stop"):format(site.web)
      or nil }
end

-- Without a known port of the BM platform, only a person can tell whether its services run.
local function runs_already(ctx, world, stop, expected)
  if #world.bigdata > 0 and #health.bm_ports(world, expected.machines) == 0 then return false end
  local found = ctx:fact("first health check", function() return health.look(world, expected) end)
  if #found.problems > 0 then return false end
  health.tell_unchecked(ctx, found)
  ctx:log(("%s runs; run %s has brought it back"):format(world.name, stop.back_by))
  return true
end

-- The installed units of a level: {units, disabled}. `disabled`: those that somebody may have switched off on
-- purpose. A plan may be made while the machine is off.
local function installed_units(world, machine, level)
  local known, found = units.known(world, machine, level), { units = {}, disabled = {} }
  if not machine:answers() then return { units = known, disabled = {} } end
  for _, unit in ipairs(known) do
    local state = machine:unit(unit)
    if state then table.insert(found.units, unit) end
    if state and state ~= "running" and level == levels.data then
      local word = machine:read({ "systemctl", "is-enabled", "--", unit }, { accept = "any" }).stdout:match("%a+")
      if word == "disabled" or word == "masked" then table.insert(found.disabled, unit) end
    end
  end
  found.is_unknown = #known > 0 and #found.units == 0
  return found
end

local function is_wanted(ctx, machine, unit)
  return ctx:choose(("%s on %s"):format(unit, machine.name), {
    text = ("%s on %s is disabled and does not run. Does the site need it?"):format(unit, machine.name),
    choices = { "start it", "leave it" }, assume = "start it",
  }) == "start it"
end

-- The units to start in a level, by machine, if no stop says what ran.
local function choose_units(ctx, world, level)
  return acceptance.look(ctx, "units of the " .. level.name, function()
    local machines, chosen = world[level.of], {}
    local all = site_access.ask_all(machines, function(machine) return installed_units(world, machine, level) end)
    for i, machine in ipairs(machines) do
      if all[i].is_unknown then
        ctx:refuse(("%s has none of the units %s; name the right ones in `units` of tianqing.site"):format(machine.name,
          table.concat(units.known(world, machine, level), ", ")))
      end
      chosen[machine.name] = {}
      for _, unit in ipairs(all[i].units) do
        if not ops.list.contains(all[i].disabled, unit) or is_wanted(ctx, machine, unit) then
          table.insert(chosen[machine.name], unit)
        end
      end
    end
    return chosen
  end)
end

-- Replaces the units of a level in `expected`. An earlier stop knows better than their names which ports are open.
local function expect_units(expected, level, chosen)
  for name, names in pairs(chosen) do
    local old = expected.machines[name] or { app = {}, data = {}, listeners = {} }
    local state = { app = old.app, data = old.data, listeners = { unpack(old.listeners) } }
    for _, listener in ipairs(units.ports_in_names(names)) do
      if not ops.list.contains(old[level.of], listener.program) then table.insert(state.listeners, listener) end
    end
    state[level.of], expected.machines[name] = names, state
  end
end

local function await_machines(ctx, name, machines)
  local names = {}
  for i, machine in ipairs(machines) do names[i] = machine.name end
  ctx:manual("switch on " .. name, {
    text = ("Switch on %s."):format(table.concat(names, ", ")), answer = "on",
    done = function()
      for _, answer in ipairs(site_access.ask_all(machines, function(machine) return { machine:answers() } end)) do
        if not answer[1] then return false, answer[2] end
      end
      return true, "all answer"
    end,
    timeout = site.times.start, every = "5s",
  })
end

-- In the reverse order of their stop. Most units start with their machine.
local function start_level(ctx, world, level, before, is_known)
  await_machines(ctx, level.name, world[level.of])
  if not is_known then expect_units(before, level, choose_units(ctx, world, level)) end
  ctx:group(level.name, function()
    site_access.each(ctx, world[level.of], function(machine)
      local state = before.machines[machine.name]
      local names = state[level.of]
      for i = #names, 1, -1 do unit_steps.start(ctx, machine, names[i], state.listeners) end
    end)
  end)
end

local function await_cluster(ctx, world, before, is_known)
  local look = is_known and levels.cluster_is_as_before or cluster_health.look
  ctx:wait("the cluster is as before", function() return look(world, before) end,
    { timeout = site.times.rollout, every = "5s" })
  -- At first the API server knows nodes and pods as they were when it stopped.
  ctx:step("the cluster stays as before", {
    run = function() end,
    verify = function()
      ops.sleep(site.times.settle)
      return look(world, before)
    end,
    timeout = site.times.rollout,
  })
end

-- What a person should look at, though nothing waits for it.
local function tell_differences(ctx, world, before)
  local found = ctx:fact("differences", function()
    local known, ended = {}, {}
    for _, name in ipairs(before.ended) do known[name] = true end
    for _, name in ipairs(levels.ended_pods(world)) do
      if not known[name] then ended[#ended + 1] = name end
    end
    return { ended = ended, missing = levels.missing_listeners(world.all, before) }
  end)
  if #found.ended > 0 then
    ctx:log("pods that failed or were evicted meanwhile: " .. table.concat(found.ended, ", "))
  end
  if #found.missing > 0 then
    ctx:log("check whether something still has to be started: before the stop something listened on port "
      .. table.concat(found.missing, ", "))
  end
end

local function run(ctx, p)
  local world = site_access.open(ctx, p.target)
  local stop = ctx:fact("the stop", function() return last_stop(ctx, p.target) end)
  local expected, is_known = expected_after(stop), stop.run and not stop.back_by
  if is_known then
    levels.check_machines(ctx, world, stop.before)
  elseif #world.data == 0 then
    ctx:refuse(("the groups %s and %s of the inventory are empty or missing, so the databases would not be "
      .. "started"):format(site.groups.db, site.groups.bigdata))
  end
  if stop.back_by and runs_already(ctx, world, stop, expected) then return end
  start_level(ctx, world, levels.data, expected, is_known)
  bm_steps.start(ctx, world, expected)
  if expected.needs_bm then
    ctx:wait("the BM platform listens", function() return health.look_at_bm(world, expected) end,
      { timeout = site.times.start, every = "2s" })
  end
  start_level(ctx, world, levels.app, expected, is_known)
  await_cluster(ctx, world, expected, is_known)
  if is_known then tell_differences(ctx, world, stop.before) end
  health.await(ctx, world, expected)
  ctx:log(world.name .. " is back")
end

return procedure.define {
  summary = "Start a Tianqing site after a stop, or after a restore of snapshots",
  source = "Tianqing V10 cluster upgrade guide 8.5",
  command_timeout = "60s",
  params = { target = param.host { doc = "the cluster: a host of the inventory" } },
  -- Changes by http are for the site's own functions.
  uses = { ssh = "change", k8s = "observe", http = "change", ["local"] = "observe" },
  run = run,
}
