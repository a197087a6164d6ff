-- opshost run tianqing.stop --inventory FILE --target CLUSTER: stops all services of a site, so that its machines can
-- be switched off for snapshots. The journal of the run has what ran before, and tianqing.start brings that back.
--
-- After a stop that did not finish, `opshost resume RUN` goes on with it. To bring the site back instead, give it up
-- with `opshost resume RUN --rollback`, which starts nothing, and run tianqing.start.
local assumptions = require "tianqing.lib.assumptions"
local bm_ports = require "tianqing.lib.bm_ports"
local commands = require "tianqing.lib.commands"
local health = require "tianqing.lib.checks.health"
local levels = require "tianqing.lib.levels"
local library = require "tianqing.library"
local list = require "ops.list"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local start_checks = require "tianqing.lib.checks.start"
local stop_checks = require "tianqing.lib.checks.stop"
local unit_state = require "tianqing.lib.unit_state"
local param = procedure.param

local OUTAGE = "the product is down until tianqing.start has run"

-- systemd kills what has not ended after the time that the unit allows. 0 is no limit; only later versions know
-- "infinity". The file is gone after a start of the machine, or of the unit from here. Trap: without it, a unit that is
-- still ending would be killed at once.
-- Arguments: files with settings.
local BE_PATIENT = [[
for file; do
  mkdir -p "${file%/*}"
  printf '[Service]\nTimeoutStopSec=0\n' >"$file"
done
systemctl daemon-reload]]

-- Has systemd wait for the end of these units as long as it takes.
local function be_patient(machine, units)
  local words = { "sh", "-euc", BE_PATIENT, "sh" }
  for _, unit in ipairs(units) do words[#words + 1] = unit_state.settings_of(unit) end
  machine:run(words, { repeatable = true })
end

-- The script stops more than the units that are known here, so it runs even if these are stopped. `awaited`: those of
-- the units that it is known to stop.
local function stop_by_script(ctx, machine, units, awaited)
  ctx:step("stop all services", {
    host = machine.name, subject = commands.stop_script(),
    title = "stop all services with " .. commands.stop_script(),
    impact = OUTAGE,
    run = function()
      be_patient(machine, units)
      machine:run(library:command "commands.stop_all",
        { cwd = site.stop_scripts, repeatable = true, timeout = site.times.stop_script })
    end,
    verify = function() return unit_state.are_stopped(machine, awaited) end,
    timeout = site.times.stop,
  })
end

-- `units`: all that stop on this machine. The end of one may be that of another: docker.socket takes docker with it.
local function stop_unit(ctx, machine, unit, units)
  ctx:step("stop " .. unit, {
    host = machine.name, subject = unit,
    impact = OUTAGE,
    trust_done = true,
    done = function() return unit_state.is_stopped(machine, unit) end,
    run = function()
      be_patient(machine, units)
      machine:run(library:command("commands.unit_stop", { UNIT = unit }), { repeatable = true })
    end,
    timeout = site.times.stop,
  })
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
        stop_by_script(ctx, machine, units, list.filter(units, is_of_product))
        one_by_one = list.filter(units, function(unit) return not is_of_product(unit) end)
      end
      for _, unit in ipairs(one_by_one) do stop_unit(ctx, machine, unit, units) end
    end)
  end)
end

local function stop_services(ctx, world, before, way)
  stop_level(ctx, world, levels.app, before, way)
  ctx:manual("BM platform", {
    text = "In the BM platform stop all services (cluster monitor, service monitor, stop all), and wait until the "
      .. "console there shows that all have stopped. Cluster Client and ZooKeeper Client start again by themselves: "
      .. "ignore them.",
    host = false, answer = "stopped", hook = "tianqing.bm.stop_all", args = { target = world.name },
    done = bm_ports.goal(world, before, "closed"), timeout = site.times.stop,
  })
  stop_level(ctx, world, levels.data, before, way)
  ctx:wait("nothing was started again", function()
    local holds, seen = stop_checks.nothing_runs(world, before)
    return holds, holds and seen or seen .. "; stop it by hand, then resume"
  end, { host = false })
end

local function names_of(machines)
  return table.concat(list.map(machines, function(one) return one.name end), ", ")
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
  local earlier = ctx:fact("earlier stop", function()
    local stop = start_checks.last_stop(ctx, world.name)
    return not stop.back_by and stop.run and stop
  end)
  if earlier and earlier.done and ctx:fact("nothing runs", function()
    return (stop_checks.nothing_runs(world, earlier.before))
  end) then
    ctx:log(world.name .. " is stopped already")
    return
  end
  assumptions:require(ctx, world, { "root", "tools" })
  stop_checks.check_docker(ctx, world)
  local way = stop_checks.choose_way(ctx, world, p.way)
  local state = stop_checks.state_before(ctx, world, earlier)
  -- For tianqing.start, and for a stop after this one.
  local before = ctx:fact("before", function() return state end)
  health.read_console(ctx, world)
  ctx:confirm("stop", {
    text = ("All services of %s on %s are stopped with %s. Nobody can use the product until tianqing.start has run. "
      .. "Stop them?"):format(world.name, names_of(world.all),
      way == "scripts" and "the product's scripts" or "systemctl"),
  })
  -- From here on nobody asks the cluster: it stops, too.
  ctx:section("8.5", { deviation = "The kubelet stops first, since it would wake Docker; systemd never kills a unit." },
    function() stop_services(ctx, world, before, way) end)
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
