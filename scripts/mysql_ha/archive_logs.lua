-- opshost run mysql_ha.archive_logs [--servers HOSTS]: for a timer. Rotates the primary's binary log, and copies the
-- closed files to the repository. Exit code 2: the present state cannot be recovered, as after a gap.
--
-- It is no procedure: each call decides from the servers and the repository alone, and leaves nothing to resume.
local ops, groups = require "ops", require "mysql_ha.lib.group"
local archive, history = require "mysql_ha.lib.backups.archive", require "mysql_ha.lib.backups.history"
local repositories, stop = require "mysql_ha.lib.backups.repository", require "mysql_ha.lib.backups.stop"
local applier = require "mysql_ha.lib.backups.applier"
local last_failure = require "mysql_ha.lib.backups.last_failure"
local printable = require("mysql_ha.lib.report").printable

---@param problem string
local function fail(problem)
  print(printable("Not archived: " .. problem .. "."))
  os.exit(2)
end

---@diagnostic disable-next-line: undefined-field (each run sets ops.args)
local group, repository = groups.of_arguments(ops.args), repositories.open()
local left = applier.left_stopped(group)
if left then
  print(("Starting the applier of %s, which a killed backup has stopped."):format(left.server))
  applier.start(group, left)
end
local obstacle = repository:obstacle(group)
if obstacle then return fail(obstacle) end
local catalog = repository:catalog()
if not catalog.backups[1] and catalog.unlogged[1] then
  return fail(archive.obstacle(group.servers[1], true)
    or ("all backups are from before the binary log was enabled. Run `%s`"):format(group:command "backup"))
elseif not catalog.backups[1] then
  return fail(("%s has no backup, and logs alone recover nothing. Run `%s`"):format(repository.name,
    group:command "backup"))
end

local result, failure = ops.try(function()
  return archive.run(repository, group, catalog, group:survey())
end, archive.FAILURES)
local _, unnoted = ops.try(function()
  last_failure.note(repository, not result or result.refusal ~= nil)
end, archive.FAILURES)
if unnoted then print(printable("The outcome is not noted for mysql_ha.status: " .. unnoted.message)) end
if not result then error(failure, 0) end
for _, problem in ipairs(result.problems) do print(printable("Problem: " .. problem .. ".")) end
if result.refusal then return fail(result.refusal) end
if result.problems[1] then os.exit(2) end
print(("Archived %d %s. Recoverable until %s."):format(result.count, result.count == 1 and "log" or "logs",
  stop.time_text(assert(history.tip(catalog)).time)))
