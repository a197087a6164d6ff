-- opshost run tianqing.start --inventory FILE --target CLUSTER: starts a site, level by level: databases and big data,
-- the BM platform, application servers. Each one is healthy before the next one starts. After tianqing.stop it starts
-- what ran before; otherwise, as after a restore of snapshots, all that is installed. A plan of machines that are off
-- lists the start of every unit, though most start with their machine.
local bm_ports = require "tianqing.lib.bm_ports"
local cluster_health = require "tianqing.lib.checks.cluster_health"
local health = require "tianqing.lib.checks.health"
local levels = require "tianqing.lib.levels"
local library = require "tianqing.library"
local list = require "ops.list"
local ops = require "ops"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local start_checks = require "tianqing.lib.checks.start"
local unit_state = require "tianqing.lib.unit_state"
local param = procedure.param

local function await_machines(ctx, name, machines)
  local names = list.map(machines, function(machine) return machine.name end)
  ctx:manual("switch on " .. name, {
    text = ("Switch on %s."):format(table.concat(names, ", ")), answer = "on",
    done = function()
      for _, answer in ipairs(site_access.ask_all(machines, function(machine) return { machine:answers() } end)) do
        if not answer[1] then return false, answer[2] end
      end
      return true, "all answer"
    end,
    host = false, timeout = site.times.start, every = "5s",
  })
end

-- Arguments: a unit, and its file with settings or "". %s: the command that starts the unit.
local START = [[
%s
if [ -e "$2" ]; then
  rm "$2"
  systemctl daemon-reload
fi]]

-- `before`: the machine's listeners before the stop.
local function start_unit(ctx, machine, unit, before)
  ctx:step("start " .. unit, {
    host = machine.name, subject = unit,
    trust_done = true,
    done = function()
      -- A plan may be made while the machine is off.
      local answers, seen = machine:answers()
      if not answers then return false, seen end
      return unit_state.serves(machine, unit, before)
    end,
    run = function()
      machine:reset_start_limit(unit)
      local script = START:format(library:shell_command("commands.unit_start", { UNIT = "$1" }))
      machine:run({ "sh", "-euc", script, "sh", unit, unit_state.settings_of(unit) or "" },
        { repeatable = true, timeout = site.times.start })
    end,
    timeout = site.times.start,
  })
end

-- In the reverse order of their stop. Most units start with their machine.
local function start_level(ctx, world, level, before, is_known)
  await_machines(ctx, level.name, world[level.of])
  if not is_known then start_checks.expect_units(before, level, start_checks.choose_units(ctx, world, level)) end
  ctx:group(level.name, function()
    site_access.each(ctx, world[level.of], function(machine)
      local state = before.machines[machine.name]
      local names = state[level.of]
      for i = #names, 1, -1 do start_unit(ctx, machine, names[i], state.listeners) end
    end)
  end)
end

local function await_cluster(ctx, world, before)
  ctx:wait("the cluster is as before", function() return cluster_health.look(world, before) end,
    { timeout = site.times.rollout, every = "5s" })
  -- At first the API server knows nodes and pods as they were when it stopped.
  ctx:step("the cluster stays as before", {
    run = function() end,
    verify = function()
      ops.sleep(site.times.settle)
      return cluster_health.look(world, before)
    end,
    timeout = site.times.rollout,
  })
end

-- The health check knows only the ports of the units and of the BM platform.
local function tell_differences(ctx, world, before)
  local found = ctx:fact("differences", function()
    local ended = list.filter(levels.ended_pods(world), function(name) return not list.contains(before.ended, name) end)
    return { ended = ended, missing = levels.missing_listeners(world.all, before) }
  end)
  if #found.ended > 0 then
    ctx:log("pods that failed or were evicted meanwhile: " .. table.concat(found.ended, ", "))
  end
  if #found.missing > 0 then
    ctx:found("these ports were open before the stop, and are closed now; start what the site still needs: "
      .. table.concat(found.missing, ", "))
  end
end

local function run(ctx, p)
  local world = site_access.open(ctx, p.target)
  local stop = ctx:fact("the stop", function() return start_checks.last_stop(ctx, p.target) end)
  local expected, is_known = start_checks.expected_after(stop), stop.run and not stop.back_by
  if is_known then
    levels.check_machines(ctx, world, stop.before)
  elseif #world.data == 0 then
    ctx:refuse(("the groups %s and %s of the inventory are empty or missing, so the databases would not be "
      .. "started"):format(site.groups.db, site.groups.bigdata))
  end
  if stop.back_by and start_checks.runs_already(ctx, world, stop, expected) then return end
  ctx:section("8.5", { deviation = "Each level has to be healthy before the next one starts." }, function()
    start_level(ctx, world, levels.data, expected, is_known)
    ctx:manual("BM platform", {
      text = "In the BM platform start all services (cluster monitor, service monitor, start all), and wait until all "
        .. "are healthy.",
      host = false, answer = "well", hook = "tianqing.bm.start_all", args = { target = world.name },
      done = bm_ports.goal(world, expected, "open"), timeout = site.times.start,
    })
    if expected.needs_bm then
      ctx:wait("the BM platform listens", function() return health.look_at_bm(world, expected) end,
        { host = false, timeout = site.times.start, every = "2s" })
    end
    start_level(ctx, world, levels.app, expected, is_known)
    await_cluster(ctx, world, expected)
    health.await(ctx, world, expected)
  end)
  if is_known then tell_differences(ctx, world, stop.before) end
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
