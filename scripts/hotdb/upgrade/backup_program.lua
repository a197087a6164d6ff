-- opshost run hotdb.upgrade.backup_program --inventory FILE --package FILE: upgrades the backup programs on all storage
-- hosts, one after the other.
local backup_tasks = require "hotdb.lib.backup_tasks"
local commands = require "hotdb.lib.program.commands"
local connections = require "hotdb.lib.connections"
local folder_steps = require "hotdb.steps.folder"
local health = require "hotdb.lib.checks.health"
local ops = require "ops"
local preflight = require "hotdb.lib.checks.preflight"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.steps.program"
local program_upgrade = require "hotdb.lib.program_upgrade"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local param = procedure.param

-- The host and port of the platform, for the start script: {host, port}, as its own configuration has them.
local function platform_of(ctx, hosts)
  return ctx:fact("platform", function()
    local found = site_access.all(hosts, "platform")
    if #found ~= 1 then
      ctx:refuse(("the group %s of the inventory has %d hosts; it must have exactly one: the host that the backup "
        .. "programs connect to"):format(site.groups.platform, #found))
    end
    found[1]:locate()
    return { name = found[1].name, host = found[1].machine.internal_address, port = found[1]:ports().platform_backup }
  end)
end

-- The platform that a backup program has on its command line: {host, port}; nil: it cannot be read there.
local function platform_in(command)
  local host, port = command:match(" %-h%s+(%S+)"), command:match(" %-p%s+(%d+)")
  return host and port and { host = host, port = tonumber(port) } or nil
end

local function shown(platform) return ("%s:%d"):format(platform.host, platform.port) end

-- Where the new version has to connect to. The inventory may have another address than the site uses.
local function choose_platform(ctx, program, platform)
  local now = ctx:fact("command line on " .. program.name, function()
    local process = program:processes()[1]
    return process and platform_in(process.command) or platform
  end)
  -- A service manager starts the new version with the same arguments.
  if shown(now) == shown(platform) or commands.is_managed(program.kind, "start") then return now, now end
  local answer = ctx:choose("platform for " .. program.name, {
    text = ("The backup program on %s is connected to the platform at %s; by the inventory and the platform's own "
      .. "configuration that is %s. Which one is right?"):format(program.name, shown(now), shown(platform)),
    choices = { shown(now), shown(platform) },
    assume = shown(now),
  })
  return now, answer == shown(now) and now or platform
end

-- How a backup program serves, for `program_steps`.
local function goal_of(program, platform, user)
  return {
    ports = {}, user = user, arguments = { "-h", platform.host, "-p", tostring(platform.port) },
    check = function()
      local connected = connections.has_server(program, platform.port)
      return connected, (connected and "it is connected to %s" or "it is not connected to %s"):format(shown(platform))
    end,
  }
end

local function upgrade_one(ctx, upgrade, program, before, after)
  local settings = upgrade.settings[program.name]
  local function while_idle(stop) backup_tasks.while_none_runs(ctx, { program.machine }, stop) end
  after.around_undo = while_idle
  ctx:section("3.1", function() while_idle(function() program_steps.stop(ctx, program, before) end) end)
  ctx:section("3.2", { deviation = "Uploads the package first." },
    function() folder_steps.set_aside(ctx, program, settings) end)
  ctx:section("3.3", { deviation = "Also copies the site's settings of the start script." }, function()
    folder_steps.unpack(ctx, program, settings)
    folder_steps.configure(ctx, program, settings)
  end)
  ctx:section("3.4", function() program_steps.start(ctx, program, after) end)
end

local function run(ctx, p)
  local programs, hosts = preflight.programs(ctx, "backup_program", p.hosts, preflight.HOSTS)
  local machines = ops.list.map(programs, function(program) return program.machine end)
  local upgrade = program_upgrade.open(ctx, programs, p)
  if #upgrade.pending == 0 then return ctx:log("all backup programs have version " .. upgrade.to .. " already") end
  local platform, before, after = platform_of(ctx, hosts), {}, {}
  for _, program in ipairs(upgrade.pending) do
    local old, new = choose_platform(ctx, program, platform)
    local user = upgrade.before[program.name].user
    before[program.name] = goal_of(program, old, user)
    after[program.name] = program_upgrade.goal_after(upgrade, program, goal_of(program, new, user))
  end
  program_upgrade.require_service(ctx, upgrade, before)
  backup_tasks.check(ctx, machines, platform.name)
  program_upgrade.confirm(ctx, upgrade, p, "on each host in turn no backup begins until the new version is connected")

  ctx:rolling(upgrade.pending, { serial = 1 }, function(program)
    upgrade_one(ctx, upgrade, program, before[program.name], after[program.name])
  end)
  ctx:log("all backup programs are connected with version " .. upgrade.to)
  health.close(ctx, { hosts = hosts, programs = upgrade.pending, goals = after })
end

local params = program_upgrade.params()
params.hosts = param.hosts { default = { "@" .. site.groups.storage }, doc = "the hosts of the backup programs" }

return procedure.define {
  summary = "Upgrade the backup programs of HotDB",
  source = "HotDB Server upgrade handbook, backup program",
  command_timeout = "60s",
  params = params,
  uses = { ssh = "change", ["local"] = "observe" },
  on_failure = "ask",
  run = run,
}
