-- opshost run hotdb.upgrade.platform --inventory FILE --target HOST --package FILE [--sql FILE,...]: upgrades the
-- management platform. Compute nodes serve meanwhile. If it fails, the old version serves again, with its database as
-- before.
local backup_tasks = require "hotdb.lib.backup_tasks"
local config_steps = require "hotdb.lib.config_steps"
local folder_swap = require "hotdb.lib.folder_swap"
local health = require "hotdb.lib.checks.health"
local installed = require "hotdb.lib.installed"
local licences = require "hotdb.lib.licence"
local machine = require "hotdb.lib.machine"
local packages = require "hotdb.lib.package"
local platform_page = require "hotdb.lib.platform_page"
local preflight = require "hotdb.lib.preflight"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.lib.program_steps"
local program_upgrade = require "hotdb.lib.program_upgrade"
local secrets = require "hotdb.lib.secrets"
local site_access = require "hotdb.lib.site_access"
local param = procedure.param

local EFFECTS = "nobody can use the page, and no backup begins, until the new version serves; compute nodes keep "
  .. "serving"

-- Whether the page answers, and {page, errors}: what its logs call an error since they had the sizes `since`.
local function look_at_page(platform, port, since)
  local answers, seen = platform_page.answers(platform, port)
  if not answers then return false, seen end
  local errors = platform:log_errors(since)
  return true, { page = seen, errors = errors and secrets.hide(errors) }
end

-- How the platform has to serve, for `program_steps`. `since`: sizes of its logs; older errors do not count.
local function goal_of(platform, before, since)
  return {
    ports = before.ports, open = { "platform", "platform_backup" }, log_sizes = since, user = before.user,
    check = function() return look_at_page(platform, before.ports.platform, since) end,
  }
end

-- Later versions change their database themselves when they start.
local function read_sql(ctx, config, from, to, paths)
  if packages.has("platform_migration", to) then
    if #paths == 0 then return {} end
    ctx:refuse(("version %s of the platform changes its database itself; leave --sql out"):format(to))
  end
  local files = config_steps.read_files(ctx, paths)
  config_steps.check_files(ctx, config, files, from, to)
  return files
end

-- Returns the dump, as `config_steps.restore` takes it.
local function change_database(ctx, platform, config, from, files)
  return ctx:group("config database", function()
    local dump = config_steps.back_up(ctx, config, platform, from)
    config_steps.apply(ctx, config, files, dump)
    return dump
  end)
end

local function replace(ctx, platform, upgrade, config, dump)
  local changes_database = packages.has("platform_migration", upgrade.to)
  folder_swap.replace(ctx, platform, upgrade.settings[platform.name], {
    put_back = changes_database and function() config_steps.restore(config, dump) end or nil,
  })
end

-- Errors in the log of a platform that serves may be harmless.
local function judge_log(ctx, platform, seen)
  local errors = type(seen) == "table" and seen.errors
  if not errors then return end
  ctx:confirm("errors in the log", {
    text = ("The new version serves, and its logs in %s have errors:\n%s\nKeep it? If not, the old version comes back.")
      :format(platform:path("logs"), errors),
  })
end

-- People use the new version from now on.
local function end_way_back(ctx, platform, upgrade)
  program_steps.protect(platform, function()
    if #platform:processes() == 0 or installed.is(platform, upgrade.package) == false then return end
    ctx:refuse(("the management platform on %s is running version %s, and the backup of its database lacks the later "
      .. "changes, so nothing is rolled back. To keep the new version, abandon this run. To return to the old version "
      .. "anyway, stop the platform, then roll back again"):format(platform.name, upgrade.to))
  end)
end

local function about_database(config, files, to)
  local change = "it does not change"
  if #files > 0 then change = "these run: " .. config_steps.names(files) end
  if packages.has("platform_migration", to) then change = "the new version changes it itself when it starts" end
  return { "Its database:", ("%s is backed up; then %s"):format(config.db:shown(config.name), change) }
end

local function run(ctx, p)
  local hosts, storage = preflight.hosts(ctx, { platform = { p.target } }, preflight.PLATFORM), {}
  local platform = site_access.programs({ site_access.host(hosts, "platform", p.target) }, "platform")[1]
  for i, host in ipairs(site_access.select(hosts, "storage")) do storage[i] = machine.open(host) end
  local upgrade = program_upgrade.open(ctx, { platform }, p)
  if #upgrade.pending == 0 then
    ctx:log(("%s has version %s already"):format(platform.name, upgrade.to))
    return
  end
  local before = upgrade.before[platform.name]
  local goal = goal_of(platform, before, before.log_sizes)
  program_upgrade.require_service(ctx, upgrade, { [platform.name] = goal })
  local config = config_steps.find(ctx, platform, { from = before.version })
  local files = read_sql(ctx, config, before.version, upgrade.to, p.sql)
  config_steps.check_dump(ctx, config, platform)
  backup_tasks.check(ctx, storage, platform.name)
  program_upgrade.confirm(ctx, upgrade, p, EFFECTS, {
    { "Licence:", licences.of_platform(before.version, upgrade.to) },
    { "Rollback:", "After a failure, the old folder and the database are restored.\nPoint of no return: the end of "
      .. "the run. After that, a rollback needs a stopped platform, and loses later changes to its database." },
    about_database(config, files, upgrade.to),
  })

  backup_tasks.while_none_runs(ctx, storage, function() program_steps.stop(ctx, platform, goal) end)
  local dump = change_database(ctx, platform, config, before.version, files)
  replace(ctx, platform, upgrade, config, dump)
  local since = platform.kept_log_sizes or {}
  local new_goal = program_upgrade.goal_after(upgrade, platform, goal_of(platform, before, since))
  function new_goal.around_undo(stop) backup_tasks.while_none_runs(ctx, storage, stop) end
  local started = program_steps.start(ctx, platform, new_goal)
  judge_log(ctx, platform, started.seen)
  end_way_back(ctx, platform, upgrade)
  ctx:log(("%s serves with version %s; the old one is in %s"):format(platform.name, upgrade.to,
    platform:old_folder(before.version)))
  health.close(ctx, { hosts = hosts, programs = { platform }, goals = { [platform.name] = new_goal } })
end

local params = program_upgrade.params()
params.target = param.host { doc = "the host of the management platform" }
params.sql = param.strings {
  default = {}, doc = "the vendor's SQL files for the platform's database, in their order; only below version 2.5.3",
}

return procedure.define {
  summary = "Upgrade the management platform of HotDB",
  source = "HotDB Server upgrade handbook, management platform",
  command_timeout = "60s",
  params = params,
  -- http is for the page.
  uses = { ssh = "change", mysql = "change", ["local"] = "observe", http = "observe" },
  on_failure = "rollback",
  run = run,
}
