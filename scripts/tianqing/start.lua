-- opshost run tianqing.start --inventory FILE --target CLUSTER: brings a site back after tianqing.stop, level by level:
-- databases and big data, the BM platform, application servers. Each one is well before the next one starts. A plan of
-- machines that are off lists the start of every unit, though most start with their machine.
local bm_steps = require "tianqing.lib.bm_steps"
local levels = require "tianqing.lib.levels"
local ops = require "ops"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local unit_steps = require "tianqing.lib.unit_steps"
local param = procedure.param

-- The last stop: {run, before, back_by}. `back_by`: the run that has brought the site back since, or nil.
local function last_stop(ctx, target)
  local stop = ctx:last("tianqing.stop", { target = target })
  if not stop or not stop.facts.before then
    ctx:refuse(("this machine has no run of tianqing.stop that stopped anything of %s, so the services that ran are "
      .. "unknown; run "
      .. "tianqing.start where tianqing.stop ran (`opshost runs` lists its runs), or start the site by hand"):format(
      target))
  end
  local start = ctx:last("tianqing.start", { target = target })
  local is_back = start and start.run > stop.run and start.state == "done"
  return { run = stop.run, before = stop.facts.before, back_by = is_back and start.run or nil }
end

local function units_serve(world, before)
  for _, result in ipairs(site_access.ask_all(world.all, function(machine)
    for _, level in ipairs { levels.data, levels.app } do
      local state = before.machines[machine.name]
      local well, seen = unit_steps.all_serve(machine, state[level.of], state.listeners)
      if not well then return { seen = seen } end
    end
    return {}
  end)) do
    if result.seen then return false, result.seen end
  end
  return true, "all units run"
end

-- What ran before the stop may be out of date since the site is back.
local function look_again(ctx, world, stop)
  local well, seen = units_serve(world, stop.before)
  if well then well, seen = levels.cluster_is_as_before(world, stop.before) end
  if not well then
    ctx:refuse(("run %s has brought %s back already, and it may have been changed since; this procedure only starts "
      .. "what tianqing.stop has stopped. Repair it by hand"):format(stop.back_by, world.name), seen)
  end
  ctx:log(("%s runs; run %s has brought it back"):format(world.name, stop.back_by))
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
local function start_level(ctx, world, level, before)
  await_machines(ctx, level.name, world[level.of])
  ctx:group(level.name, function()
    site_access.each(ctx, world[level.of], function(machine)
      local state = before.machines[machine.name]
      local units = state[level.of]
      for i = #units, 1, -1 do unit_steps.start(ctx, machine, units[i], state.listeners) end
    end)
  end)
end

local function await_cluster(ctx, world, before)
  ctx:wait("the cluster is as before", function() return levels.cluster_is_as_before(world, before) end,
    { timeout = site.times.rollout, every = "5s" })
  -- At first the API server knows nodes and pods as they were when it stopped.
  ctx:step("the cluster stays as before", {
    run = function() end,
    verify = function()
      ops.sleep(site.times.settle)
      return levels.cluster_is_as_before(world, before)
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
  local before = stop.before
  levels.check_machines(ctx, world, before)
  if stop.back_by then return look_again(ctx, world, stop) end
  start_level(ctx, world, levels.data, before)
  bm_steps.start(ctx, world, before)
  start_level(ctx, world, levels.app, before)
  await_cluster(ctx, world, before)
  tell_differences(ctx, world, before)
  ctx:log(world.name .. " is back")
end

return procedure.define {
  summary = "Bring a Tianqing site back after it was stopped for snapshots",
  source = "Tianqing V10 cluster upgrade guide 8.5",
  api = 1,
  params = { target = param.host { doc = "the cluster: a host of the inventory" } },
  -- http is for the site's own functions.
  uses = { ssh = "change", k8s = "observe", http = "change", ["local"] = "observe" },
  run = run,
}
