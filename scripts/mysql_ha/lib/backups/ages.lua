-- How old the newest backup, the archive and the last restore test are, for mysql_ha.status.
local ops, repositories = require "ops", require "mysql_ha.lib.backups.repository"
local last_failure = require "mysql_ha.lib.backups.last_failure"
local times = require("mysql_ha.library").settings.times

---@class mysql_ha.BackupAges  Times in seconds since 1970; nil: never.
---@field error string?  why the repository cannot be read
---@field backup integer?
---@field archive integer?
---@field restore_test integer?
---@field has_gap boolean?  no backup leads to the newest archived state
---@field version string?  of the server of the newest backup with logs
---@field is_outdated boolean?  true: the primary has a later series; mysql_ha.status sets it
---@field archive_failed boolean?  the last archive_logs has failed

---@param group mysql_ha.Group
---@return mysql_ha.BackupAges?  nil: the site has no repository
return function(group)
  if not repositories.is_configured() then return nil end
  local has_failed
  -- The status of the servers must not wait for a repository that is down.
  local is_read, catalog = pcall(ops.deadline, 2 * times.query, function()
    local repository = repositories.open()
    local owner = repository:other_owner(group)
    has_failed = last_failure.exists(repository)
    return owner and error(owner, 0) or repository:catalog(true)
  end)
  if not is_read then return { error = type(catalog) == "string" and catalog or catalog.message } end
  local ages = { archive = catalog.backups[1] and catalog.tip and catalog.tip.recoverable }
  ages.has_gap = catalog.tip ~= nil and catalog.tip.is_cut_off == true
  ages.version = catalog.backups[1] and catalog.backups[#catalog.backups].version
  ages.archive_failed = has_failed
  for _, backup in ipairs(repositories.all_backups(catalog)) do
    ages.backup = backup.finished
    ages.restore_test = backup.tested and math.max(backup.tested, ages.restore_test or 0) or ages.restore_test
  end
  return ages
end
