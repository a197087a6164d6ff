-- opshost run tianqing.stop --inventory FILE --target CLUSTER: stops all services of a site, so that its machines can
-- be switched off for snapshots. The journal of the run has what ran before, and tianqing.start brings that back.
--
-- After a stop that did not finish, `opshost resume RUN` goes on with it. To bring the site back instead, give it up
-- with `opshost resume RUN --rollback`, which starts nothing, and run tianqing.start.
local acceptance = require "tianqing.lib.acceptance"
local assumptions = require "tianqing.lib.assumptions"
local bm_steps = require "tianqing.lib.bm_steps"
local commands = require "tianqing.lib.commands"
local health = require "tianqing.lib.checks.health"
local installed = require "tianqing.lib.installed"
local levels = require "tianqing.lib.levels"
local list = require "ops.list"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local unit_steps = require "tianqing.lib.unit_steps"
local versions = require "tianqing.lib.versions"
local param = procedure.param

-- What ran ------------------------------------------------------------------------------------------------------------

-- The last stop, if no start from here came to its end since: {run, done, before}; or false.
local function earlier_stop(ctx, target)
  local stop = ctx:last("tianqing.stop", { target = target })
  local start = ctx:last("tianqing.start", { target = target })
  if not stop or not stop.facts.before or start and start.run > stop.run and start.state == "done" then return false end
  return { run = stop.run, done = stop.state == "done", before = stop.facts.before }
end

local function nothing_runs(world, before)
  for _, result in ipairs(site_access.ask_all(world.all, function(machine)
    local state = before.machines[machine.name]
    if not state then return { seen = machine.name .. " was not there" } end
    for _, level in ipairs { levels.app, levels.data } do
      local stopped, seen = unit_steps.are_stopped(machine, state[level.of])
      if not stopped then return { seen = seen } end
    end
    return {}
  end)) do
    if result.seen then return false, result.seen end
  end
  return true, "no service runs"
end

-- Reads what runs. Refuses if that is not all that can be told of the site.
local function look_at_site(ctx, world)
  site_access.check_nodes(ctx, world)
  return acceptance.look(ctx, "what runs", function()
    local state = levels.read(world)
    if #state.unknown > 0 then
      ctx:refuse(("%s; start them, or name the right ones in `units` of tianqing.site"):format(
        table.concat(state.unknown, "; ")))
    end
    if #state.idle > 0 then
      local idle = table.concat(state.idle, ", ")
      local answer = ctx:choose("not all runs", {
        text = ("Now %s. tianqing.start will bring back only what runs now. Stop the site anyway?"):format(idle),
        choices = { "stop it", "leave it" }, assume = "stop it",
      })
      if answer == "leave it" then
        ctx:refuse("a part of the site is not running, and you chose not to stop the site", idle)
      end
    end
    return state
  end)
end

-- A part of what ran before an earlier stop does not run now, and perhaps not even the cluster. The answer is recorded
-- with what follows from it: a resume must not ask again and go on with the state of the first answer.
local function state_before(ctx, world, earlier)
  if not earlier then return look_at_site(ctx, world) end
  return acceptance.look(ctx, "earlier stop", function()
    local answer = ctx:choose("state", {
      text = ("Run %s stopped %s%s, and no start has finished since. Is it still as that run left it, or was it "
        .. "brought back by hand?"):format(earlier.run, earlier.done and "" or "a part of ", world.name),
      choices = { "as it was left", "brought back" }, assume = "as it was left",
    })
    if answer == "brought back" then return look_at_site(ctx, world) end
    levels.check_machines(ctx, world, earlier.before)
    return earlier.before
  end)
end

-- How it is stopped ---------------------------------------------------------------------------------------------------

-- Why the product's scripts cannot stop this site, or nil.
local function script_problem(world)
  local script, is_file = commands.stop_script()
  local path = site.stop_scripts
  if is_file then path = script:find("^/") and script or path .. "/" .. script end
  for i, has_it in ipairs(site_access.ask_all(world.all, function(machine) return machine:exists(path) end)) do
    if not has_it then return ("%s has no %s"):format(world.all[i].name, path) end
  end
  return levels.overlap(world) and "they would stop databases together with the application servers" or nil
end

-- The scripts are for sites that were installed with them. Older ones may have them from an upgrade.
local function choose_way(ctx, world, given)
  if given == "units" then return given end
  return ctx:fact("way", function()
    local problem = script_problem(world)
    if given == "scripts" then
      return problem and ctx:refuse(("the scripts cannot stop this site: %s; use --way units"):format(problem)) or given
    end
    if installed.has_unnamed(world.first) then return "units" end
    local oldest = installed.from_logs(world.first)[1]
    return (problem or oldest and not versions.has("stop_scripts", oldest)) and "units" or "scripts"
  end)
end

-- Containers would run on without Docker, and with them the product. A client of a stopped Docker would start it.
local function check_docker(ctx, world)
  ctx:require("Docker ends its containers when it stops", function()
    return site_access.all_hold(world.app, function(machine)
      if machine:unit("docker") ~= "running" then
        local count = machine:containers()
        return count > 0 and ("%d containers run without Docker, and nothing here would stop them"):format(count) or nil
      end
      return machine:has_live_restore() and "it has live-restore; switch that off in /etc/docker/daemon.json, and "
        .. "reload Docker" or nil
    end)
  end)
end

-- The product's script knows only the product's own units, and not those that a site has added to its settings.
local function is_of_product(unit)
  for _, pattern in ipairs { "^kubelet$", "^docker$", "^docker%.socket$", "^mongodb", "^redis", "^postgres" } do
    if unit:find(pattern) then return true end
  end
  return false
end

local function stop_level(ctx, world, level, before, way)
  ctx:group(level.name, function()
    site_access.each(ctx, world[level.of], function(machine)
      local units = before.machines[machine.name][level.of]
      local one_by_one = units
      if way == "scripts" then
        unit_steps.stop_by_script(ctx, machine, commands.stop_script(), units, list.filter(units, is_of_product))
        one_by_one = list.filter(units, function(unit) return not is_of_product(unit) end)
      end
      for _, unit in ipairs(one_by_one) do unit_steps.stop(ctx, machine, unit, units) end
    end)
  end)
end

local function names_of(machines)
  local names = {}
  for i, one in ipairs(machines) do names[i] = one.name end
  return table.concat(names, ", ")
end

local function tell_what_is_left(ctx, world)
  local left = ctx:fact("what still listens", function() return levels.listeners(world.all) end)
  if #left > 0 then
    ctx:log("check whether one of these belongs to the product and should have stopped, too: port "
      .. table.concat(left, ", "))
  end
  ctx:log(("all known services are stopped. Switch off first %s, then %s. After the snapshots switch on only %s, and "
    .. "run tianqing.start"):format(names_of(world.app), names_of(world.data), names_of(world.data)))
end

local function run(ctx, p)
  local world = site_access.open(ctx, p.target)
  if #world.data == 0 then
    ctx:refuse(("the groups %s and %s of the inventory are empty or missing, so the databases would not be "
      .. "stopped"):format(site.groups.db, site.groups.bigdata))
  end
  local earlier = ctx:fact("earlier stop", function() return earlier_stop(ctx, world.name) end)
  if earlier and earlier.done and ctx:fact("nothing runs", function()
    return (nothing_runs(world, earlier.before))
  end) then
    ctx:log(world.name .. " is stopped already")
    return
  end
  assumptions:require(ctx, world, { "root", "tools" })
  check_docker(ctx, world)
  local way = choose_way(ctx, world, p.way)
  local state = state_before(ctx, world, earlier)
  -- For tianqing.start, and for a stop after this one.
  local before = ctx:fact("before", function() return state end)
  health.read_console(ctx, world)
  ctx:confirm("stop", {
    text = ("All services of %s on %s are stopped with %s. Nobody can use the product until tianqing.start has run. "
      .. "Stop them?"):format(world.name, names_of(world.all),
      way == "scripts" and "the product's scripts" or "systemctl"),
  })
  -- From here on nobody asks the cluster: it stops, too.
  stop_level(ctx, world, levels.app, before, way)
  bm_steps.stop(ctx, world, before)
  stop_level(ctx, world, levels.data, before, way)
  ctx:wait("nothing was started again", function()
    local holds, seen = nothing_runs(world, before)
    return holds, holds and seen or seen .. "; stop it by hand, then resume"
  end)
  tell_what_is_left(ctx, world)
end

return procedure.define {
  summary = "Stop all services of a Tianqing site for snapshots",
  source = "Tianqing V10 cluster upgrade guide 8.5",
  command_timeout = "60s",
  params = {
    target = param.host { doc = "the cluster: a host of the inventory" },
    way = param.choice {
      choices = { "auto", "scripts", "units" }, default = "auto",
      doc = "by the product's stop scripts, or by systemd's units; auto: by the scripts where the site has them",
    },
  },
  -- Changes by http are for the site's own functions.
  uses = { ssh = "change", k8s = "observe", http = "change", ["local"] = "observe" },
  after_rollback = function(p)
    return "a rollback starts nothing. To bring the site back: opshost run tianqing.start --target " .. p.target
  end,
  run = run,
}
