-- What mysql_ha.heal requires beyond the decision of a repair. A repair has a person who confirms it; these rules
-- replace that person.
local list, ops, procedure = require "ops.list", require "ops", require "ops.procedure"
local transactions, unfinished = require "mysql_ha.lib.transactions", require "mysql_ha.lib.checks.unfinished"
local settings = require("mysql_ha.library").settings

local restarted = {}

-- A poll is recent for two calls of the timer. The seconds exclude a timer that has paused.
local MOST_CALLS, MOST_SECONDS = 2, 60

---@class mysql_ha.Start  What a server has done since its start.
---@field uptime integer  in seconds
---@field was_set boolean?  a statement has set read_only; nil: the server does not record that
---@field was_reset boolean  it has run a RESET, as a promotion does to remove the source
---@field has_logged boolean  it has written to its binary log
---@field sync_binlog integer
---@field flush integer  innodb_flush_log_at_trx_commit

local ORIGIN_IN_MARIADB = "SELECT GLOBAL_VALUE_ORIGIN = 'SQL' AS was_set FROM information_schema.SYSTEM_VARIABLES "
  .. "WHERE VARIABLE_NAME = 'READ_ONLY'"
local ORIGIN_IN_MYSQL = "SELECT MAX(VARIABLE_SOURCE = 'DYNAMIC') AS was_set FROM performance_schema.variables_info "
  .. "WHERE VARIABLE_NAME IN ('read_only', 'super_read_only')"

---@param server mysql_ha.Server
---@return mysql_ha.Start
function restarted.read(server)
  local limit, counters = { timeout = settings.times.query }, {}
  for _, row in ipairs(server.db:query("SHOW GLOBAL STATUS WHERE Variable_name IN ('Uptime', 'Com_reset', "
    .. "'Binlog_cache_use', 'Binlog_stmt_cache_use')", nil, limit)) do
    counters[row.Variable_name] = tonumber(row.Value)
  end
  local sql = server:is_mariadb() and ORIGIN_IN_MARIADB or not server.version:find("^5%.") and ORIGIN_IN_MYSQL
  local origin = sql and tonumber(server.db:one(sql, nil, limit).was_set)
  local start = { uptime = counters.Uptime, was_reset = counters.Com_reset > 0,
    has_logged = counters.Binlog_cache_use + counters.Binlog_stmt_cache_use > 0,
    sync_binlog = tonumber(server:value "@@sync_binlog"),
    flush = tonumber(server:value "@@innodb_flush_log_at_trx_commit") }
  if origin then start.was_set = origin == 1 end
  return start
end

--- Why a server may be read-only on purpose, or may have lost what its GTIDs do not show; nil: it has only restarted.
---@param start mysql_ha.Start
---@return string?
function restarted.doubt(start)
  if start.was_set then return "somebody has set read_only since its start" end
  if start.was_set == nil then return "its version does not record whether somebody has set read_only" end
  if start.was_reset then return "it has run a RESET statement since its start, so a promotion may be unfinished" end
  if start.uptime > settings.heal.max_uptime then
    return ("it started more than %s ago (settings.mysql_ha.heal.max_uptime)")
      :format(ops.duration_text(settings.heal.max_uptime))
  end
  -- MariaDB's 3 flushes even more often than 1.
  if start.flush ~= 1 and start.flush ~= 3 then
    return ("with innodb_flush_log_at_trx_commit = %d, a crash can lose rows whose GTIDs it still has. Compare it with "
      .. "its replicas by mysql_ha.verify"):format(start.flush)
  end
  -- For example by an event of an administrator, which read_only does not stop.
  if start.sync_binlog ~= 1 and start.has_logged then
    return ("it has logged transactions since its start. With sync_binlog = %d, they may have the GTIDs of others that "
      .. "a crash has lost"):format(start.sync_binlog)
  end
  return nil
end

--- Whether a silent server cannot have become the primary since a poll: it was down already, while the primary was
--- writable, and no run has changed it or any roles since.
---@param group mysql_ha.Group
---@param poll mysql_ha.Poll
---@param name string
---@return boolean
function restarted.was_down(group, poll, name)
  local age = os.time() - poll.time
  if poll.calls > MOST_CALLS or age < 0 or age > MOST_SECONDS then return false end
  if not list.contains(poll.down, name) or group:get(name).rules.in_maintenance then return false end
  return not list.filter(procedure.sent_changes(age + 1), function(sent)
    return sent.host == name or group:get(name).aliases[sent.address]
      or list.contains(unfinished.URGENT.except, sent.procedure)
  end)[1]
end

--- Why the primary may lack what a replica has received that only seemed down; nil: its binary log is complete.
---@param members mysql_ha.Member[]
---@param poll mysql_ha.Poll
---@return string?
function restarted.gap(members, poll)
  local primary, before = list.filter(members, function(one) return one.name == poll.name end)[1], poll.variables or {}
  if before.sync_binlog ~= "1" or not list.contains({ "1", "3" }, before.innodb_flush_log_at_trx_commit) then
    return "a server does not answer, and may have commits that were not on this one's disk"
  end
  for _, member in ipairs(primary.state == "up" and members or {}) do
    local had = member == primary and poll.written or member.log and member.log.gtids or ""
    local lost = transactions.lacking(had, member.id or "", primary.executed)
    if lost ~= "" then return ("it lacks %s, which %s had"):format(lost, member.name) end
  end
  return nil
end

--- The replicas that semi-sync may reconnect. An I/O thread that has stopped without an error was stopped on purpose.
---@param members mysql_ha.Member[]
---@param primary string
---@return mysql_ha.Member[]
function restarted.acknowledgers(members, primary)
  return list.filter(members, function(member)
    local channel = member.replica
    return channel ~= nil and channel.source == primary
      and (channel.io ~= "stopped" or channel.io_error ~= nil and channel.applier == "running")
  end)
end

--- Why a repair that the decision allows needs a person; nil: it only has to allow writes, after semi-sync.
---@param members mysql_ha.Member[]
---@param repair mysql_ha.Repair
---@return string?
function restarted.obstacle(members, repair)
  for _, member in ipairs(members) do
    if member.state ~= "up" then return member.name .. " does not answer" end
    if member.in_maintenance then return member.name .. " has mysql_maintenance" end
    if member.is_fenced then return member.name .. " is fenced" end
  end
  local primary = list.filter(members, function(member) return member.name == repair.primary end)[1]
  -- The unread evidence may be a fence, or the mark of an interrupted rebuild.
  if primary.unread or primary.unchecked then return primary.unread or primary.unchecked end
  local other = repair.former or repair.attach[1]
  if other then return other .. " does not replicate from it, and may have been the primary" end
  if repair.errant[1] then
    return repair.errant[1] .. " has transactions of its own, which clients may have written after a promotion by hand"
  end
  if repair.detaches then return "it still has a source" end
  if repair.semi_sync == "on" and #restarted.acknowledgers(members, primary.name) < primary.semi_sync.required then
    return "somebody has stopped the replicas that would acknowledge its writes"
  end
  return nil
end

return restarted
