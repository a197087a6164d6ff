-- opshost run hotdb.upgrade.listener --inventory FILE --package FILE: upgrades the listeners on all storage hosts, one
-- after the other. Transactions that are under way when a listener stops may be lost, so none may be.
local folder_steps = require "hotdb.steps.folder"
local health = require "hotdb.lib.checks.health"
local listeners = require "hotdb.lib.checks.listeners"
local preflight = require "hotdb.lib.checks.preflight"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.steps.program"
local program_upgrade = require "hotdb.lib.program_upgrade"
local site = require "hotdb.site"
local param = procedure.param

local function upgrade_one(ctx, upgrade, program, nodes, goal)
  local port = goal.ports.listener
  local connected = listeners.connected_now(ctx, program, nodes, port)
  if #connected.clients == 0 then
    ctx:log(("no compute node was connected with the listener on %s (port %d)"):format(program.name, port))
  end
  local function while_idle(stop)
    ctx:guard("no SQL is under way", function() return listeners.becomes_idle(nodes) end, stop, { in_rollback = false })
  end
  local settings, after = upgrade.settings[program.name], program_upgrade.goal_after(upgrade, program, goal)
  after.around_undo = while_idle
  ctx:section("4.1", function() while_idle(function() program_steps.stop(ctx, program, goal) end) end)
  ctx:section("4.2", { deviation = "Uploads the package first." },
    function() folder_steps.set_aside(ctx, program, settings) end)
  ctx:section("4.3", function() folder_steps.unpack(ctx, program, settings) end)
  ctx:section("4.4", { deviation = "Sets the owner (4.3) last." },
    function() folder_steps.configure(ctx, program, settings) end)
  ctx:section("4.5", { deviation = "Waits until the compute nodes are connected again." }, function()
    program_steps.start(ctx, program, after)
    ctx:wait("the compute nodes are connected again", function()
      return listeners.is_connected(program, nodes, port, connected)
    end, { host = program.name, timeout = site.times.listener_connected })
  end)
end

local function run(ctx, p)
  local programs, hosts = preflight.programs(ctx, "listener", p.hosts, preflight.HOSTS)
  local upgrade = program_upgrade.open(ctx, programs, p)
  if #upgrade.pending == 0 then return ctx:log("all listeners have version " .. upgrade.to .. " already") end
  local nodes, goals = listeners.running_nodes(ctx, hosts), {}
  for name, before in pairs(upgrade.before) do
    goals[name] = { ports = before.ports, open = { "listener" }, user = before.user }
  end
  program_upgrade.require_service(ctx, upgrade, goals)
  ctx:require("no SQL is under way", function() return listeners.becomes_idle(nodes) end, { recheck = false })
  program_upgrade.confirm(ctx, upgrade, p, "compute nodes lose their connection with each listener in turn, for up to "
    .. site.times.listener_connected .. "; transactions of that time may be lost, so no client may work")

  ctx:rolling(upgrade.pending, { serial = 1 }, function(program)
    upgrade_one(ctx, upgrade, program, nodes, goals[program.name])
  end)
  ctx:log("all listeners serve with version " .. upgrade.to)
  health.close(ctx, { hosts = hosts, programs = upgrade.pending, goals = goals })
end

local params = program_upgrade.params()
params.hosts = param.hosts { default = { "@" .. site.groups.storage }, doc = "the hosts of the listeners" }

return procedure.define {
  summary = "Upgrade the listeners of HotDB",
  source = "HotDB Server upgrade handbook, listener",
  command_timeout = "60s",
  params = params,
  uses = { ssh = "change", mysql = "observe", ["local"] = "observe" },
  on_failure = "ask",
  run = run,
}
