-- The result of report.read in Prometheus' text format. A value that is unknown has no sample.
local list = require "ops.list"

---@param value string?
---@return boolean?
local function is_running(value) return value and value == "running" end

---@type { [1]: string, [2]: string, [3]: fun(server: table, state: table): number|boolean|nil }[]
local OF_A_SERVER = {
  { "up", "The server answers.", function(server) return server.state == "up" end },
  { "primary", "The server is the primary.", function(server, state) return server.name == state.primary end },
  { "writable", "read_only is off.", function(server) return server.writable end },
  { "maintenance", "The inventory has mysql_maintenance.", function(server) return server.in_maintenance == true end },
  { "server_findings", "The number of problems of the server.", function(server, state)
    return #list.filter(state.findings, function(finding) return finding.server == server.name end)
  end },
  { "io_running", "The I/O thread is connected.", function(server) return is_running(server.io) end },
  { "applier_running", "The applier runs.", function(server) return is_running(server.applier) end },
  { "lag_seconds", "The replication lag, including a configured delay.", function(server) return server.lag end },
  { "errant", "The replica has transactions that its source lacks.", function(server) return server.has_errant end },
  { "semi_sync_active", "Commits wait for replicas.", function(server)
    return (server.semi_sync or {}).primary_active
  end },
  { "semi_sync_replicas", "The number of connected replicas that acknowledge.", function(server)
    return (server.semi_sync or {}).replicas
  end },
  { "unlisted_replicas", "The number of its replicas that the inventory lacks.", function(server)
    return server.unlisted and #server.unlisted
  end },
}

local AGES = {
  { "backup", "The time since the newest backup has finished." },
  { "archive", "The time since the newest state that can be recovered." },
  { "restore_test", "The time since a recovery has last succeeded." },
}

---@param name string
---@param value string
---@return string
local function label(name, value)
  return ('%s="%s"'):format(name, (value:gsub('[\\"]', "\\%0"):gsub("%c", " ")))
end

---@param state table  of report.read
---@param cluster string  distinguishes the clusters of one collector
---@return string
return function(state, cluster)
  local lines = {}
  ---@param name string
  ---@param help string
  local function declare(name, help)
    lines[#lines + 1] = ("# HELP mysql_ha_%s %s\n# TYPE mysql_ha_%s gauge"):format(name, help, name)
  end
  ---@param name string
  ---@param value number|boolean|nil
  ---@param ... string  further labels
  local function sample(name, value, ...)
    if value == nil then return end
    lines[#lines + 1] = ("mysql_ha_%s{%s} %d"):format(name, table.concat({ label("cluster", cluster), ... }, ","),
      value == true and 1 or value or 0)
  end
  declare("healthy", "mysql_ha.status finds no problem.")
  sample("healthy", state.healthy)
  declare("findings", "The number of problems.")
  sample("findings", #state.findings)
  for _, metric in ipairs(OF_A_SERVER) do
    declare(metric[1], metric[2])
    for _, server in ipairs(state.servers) do
      sample(metric[1], metric[3](server, state), label("server", server.name))
    end
  end
  if state.watcher then
    declare("unattended_failover_ready", "A crash of the primary's server would start a failover.")
    sample("unattended_failover_ready", state.watcher.is_ready)
    declare("watcher_last_poll_timestamp_seconds", "When mysql_ha.heal last polled the servers; 0: never.")
    sample("watcher_last_poll_timestamp_seconds", state.watcher.polled_at or 0)
  end
  if state.backups then
    declare("backup_repository_up", "The repository of the backups can be read.")
    sample("backup_repository_up", not state.backups.error)
    declare("archive_gap", "No backup leads to the newest archived state.")
    sample("archive_gap", state.backups.has_gap)
    declare("archive_failed", "The last archive_logs has failed.")
    sample("archive_failed", state.backups.archive_failed)
    declare("restore_test_passed", "A kept backup has passed a restore test.")
    if not state.backups.error then sample("restore_test_passed", state.backups.restore_test ~= nil) end
    for _, age in ipairs(AGES) do
      declare(age[1] .. "_age_seconds", age[2])
      sample(age[1] .. "_age_seconds", state.backups[age[1]] and math.max(os.time() - state.backups[age[1]], 0))
    end
  end
  return table.concat(lines, "\n")
end
