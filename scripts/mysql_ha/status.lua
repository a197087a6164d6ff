-- opshost run mysql_ha.status [--servers HOSTS] [--json | --prometheus]: draws the topology, and names the procedure
-- for each problem. Exit code 2: there are problems. Changes nothing, and also works while a run holds the servers.
local data, list, ops = require "data", require "ops.list", require "ops"
local groups, report = require "mysql_ha.lib.group", require "mysql_ha.lib.report"
local version = require "ops.version"
local rehearsal, unfinished = require "mysql_ha.lib.checks.rehearsal", require "mysql_ha.lib.checks.unfinished"
local settings = require("mysql_ha.library").settings
local series = require("mysql_ha.lib.program").series

local is_for_prometheus = list.contains(ops.args, "--prometheus")
local group = groups.of_arguments(ops.args, is_for_prometheus and "--prometheus" or "--json")
local state = report.read(group)
state.backups = require "mysql_ha.lib.backups.ages"(group)
local backups = state.backups or {}
if backups.has_gap then
  table.insert(state.findings, { command = group:command "backup",
    text = "the archive has a gap, so no backup leads to the present state" })
end
local primary = list.filter(state.servers, function(server) return server.name == state.primary end)[1] or {}
if backups.version and primary.version and version.compare(series(backups.version), series(primary.version)) < 0 then
  backups.is_outdated = true
  table.insert(state.findings, { command = group:command "backup",
    text = ("the newest backup is of version %s, to which the logs of %s cannot be applied"):format(backups.version,
      series(primary.version)) })
end
if backups.archive_failed then
  table.insert(state.findings, { command = group:command "archive_logs",
    text = "the last attempt to archive the binary logs has failed" })
end
local runs = unfinished.runs(group)
state.unfinished = runs[1] and runs
-- They come first, because their locks refuse the commands of the other findings.
for i, run in ipairs(runs) do table.insert(state.findings, i, unfinished.finding(run)) end
if settings.heal.failover then
  local watcher = rehearsal.unattended(group, state.primary and not runs[1])
  state.watcher = watcher
  if watcher.obstacle then
    table.insert(state.findings, { text = "no unattended failover would start, because " .. watcher.obstacle })
  elseif watcher.obstacle_without_host then
    state.warnings = state.warnings or {}
    table.insert(state.warnings, { server = state.primary, text = ("if the host of %s died, no unattended failover "
      .. "would start, because %s"):format(state.primary, watcher.obstacle_without_host) })
  end
end
state.healthy = #state.findings == 0
-- Exit code 0 also with problems: a job that keeps only the output of a success would go on reporting health.
if is_for_prometheus then return print(require "mysql_ha.lib.metrics"(state, group.selected)) end
print(list.contains(ops.args, "--json") and data.to_json(state) or report.text(state))
if not state.healthy then os.exit(2) end
