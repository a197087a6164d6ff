-- opshost run hotdb.upgrade.platform --inventory FILE --target HOST --package FILE [--sql FILE,...]: upgrades the
-- management platform. Compute nodes serve meanwhile. If it fails, the old version serves again, with its database as
-- before.
local backup_tasks = require "hotdb.lib.backup_tasks"
local config_checks = require "hotdb.lib.checks.config_db"
local config_steps = require "hotdb.steps.config_db"
local folder_steps = require "hotdb.steps.folder"
local health = require "hotdb.lib.checks.health"
local installed = require "hotdb.lib.installed"
local licences = require "hotdb.lib.licence"
local machine = require "hotdb.lib.machine"
local ops = require "ops"
local packages = require "hotdb.lib.package"
local preflight = require "hotdb.lib.checks.preflight"
local probes = require "hotdb.lib.program.probes"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.steps.program"
local program_upgrade = require "hotdb.lib.program_upgrade"
local secrets = require "hotdb.lib.secrets"
local site_access = require "hotdb.lib.site_access"
local way_back = require "hotdb.lib.program.way_back"
local param = procedure.param

local EFFECTS = "nobody can use the page, and no backup begins, until the new version serves; compute nodes keep "
  .. "serving"

-- Whether the page answers, and {page, errors}: what its logs call an error since they had the sizes `since`.
local function look_at_page(platform, port, since)
  local answers, seen = probes.page_answers(platform, port)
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
  local files = config_checks.read_files(ctx, paths)
  config_checks.check_files(ctx, config, files, from, to)
  return files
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
  local function is_open() return #platform:processes() == 0 or installed.is(platform, upgrade.package) == false end
  ctx:offer_rollback_if(is_open)
  way_back.protect(platform, function()
    if is_open() then return end
    ctx:refuse(("the management platform on %s is running version %s, and the backup of its database lacks the later "
      .. "changes, so nothing is rolled back. To keep the new version, abandon this run. To return to the old version "
      .. "anyway, stop the platform, then roll back again"):format(platform.name, upgrade.to))
  end)
end

local function about_database(config, files, to)
  local change = "it does not change"
  if #files > 0 then change = "these run: " .. config_checks.names(files) end
  if packages.has("platform_migration", to) then change = "the new version changes it itself when it starts" end
  return { "Its database:", ("%s is backed up; then %s"):format(config.db:shown(config.name), change) }
end

local function run(ctx, p)
  local opened, hosts = preflight.programs(ctx, "platform", { p.target }, preflight.PLATFORM)
  local platform, storage = opened[1], ops.list.map(site_access.select(hosts, "storage"), machine.open)
  local upgrade = program_upgrade.open(ctx, { platform }, p)
  if #upgrade.pending == 0 then return ctx:log(("%s has version %s already"):format(platform.name, upgrade.to)) end
  local before = upgrade.before[platform.name]
  local goal = goal_of(platform, before, before.log_sizes)
  program_upgrade.require_service(ctx, upgrade, { [platform.name] = goal })
  local config = config_checks.find(ctx, platform, { from = before.version })
  local files = read_sql(ctx, config, before.version, upgrade.to, p.sql)
  config_checks.check_dump(ctx, config, platform)
  backup_tasks.check(ctx, storage, platform.name)
  program_upgrade.confirm(ctx, upgrade, p, EFFECTS, {
    { "Licence:", licences.of_platform(before.version, upgrade.to) },
    { "Rollback:", "After a failure, the old folder and the database are restored.\nPoint of no return: the end of "
      .. "the run. After that, a rollback needs a stopped platform, and loses later changes to its database." },
    about_database(config, files, upgrade.to),
  })

  ctx:section("1.1.1", { deviation = "Is refused while a backup runs." }, function()
    backup_tasks.while_none_runs(ctx, storage, function() program_steps.stop(ctx, platform, goal) end)
  end)
  local dump = ctx:group("config database", function()
    local dump = config_steps.back_up(ctx, config, platform, before.version)
    config_steps.apply(ctx, config, files, dump)
    return dump
  end)
  local settings, options = upgrade.settings[platform.name], {}
  if packages.has("platform_migration", upgrade.to) then
    function options.put_back() config_steps.restore(config, dump) end
  end
  ctx:section("1.2.1", { deviation = "Uploads the package first." },
    function() folder_steps.set_aside(ctx, platform, settings) end)
  ctx:section("1.2.2", function() folder_steps.unpack(ctx, platform, settings) end)
  ctx:section("1.3", { deviation = "Also edits the start script (1.4.2), and sets the owner (1.2.2) last." },
    function() folder_steps.configure(ctx, platform, settings, options) end)
  local since = platform.kept_log_sizes or {}
  local new_goal = program_upgrade.goal_after(upgrade, platform, goal_of(platform, before, since))
  function new_goal.around_undo(stop) backup_tasks.while_none_runs(ctx, storage, stop) end
  ctx:section("1.5", function() judge_log(ctx, platform, program_steps.start(ctx, platform, new_goal).seen) end)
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
