-- Transactions that a replica has received and not applied. If the primary is dead, the relay log is their only copy.
local native = ...

local catch_up = native.internal("mysql/catch_up")
local gtid = native.internal("mysql/gtid")
local replication = native.internal("mysql/replication")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")

module.error("mysql.unapplied", "the call would discard transactions that the replica has received and not applied",
  "call apply_relay_log() first; if another server has the transactions, pass `discard_relay_log = true`",
  "ReplicaStatus")
module.record("Gtids", "The transactions of a server, as sets for gtid_compare and gtid_subtract", {
  { "executed", "string", "what it has written or applied", required = true },
  { "received", "string", "`executed`, and what waits in its relay logs", required = true },
})

local relay_log = {}

-- Reading MariaDB's relay log ---------------------------------------------------------------------------------------

local NO_SUCH_LOG = 1220

--- Calls each(file, event) from the applier's file to the last one.
---@param db table
---@param status table
---@param options table
---@param each fun(file: string, event: table)
local function each_event(db, status, options, each)
  local base, digits = status.relay_log:match("^(.*%.)(%d+)$")
  for number = tonumber(digits), math.huge do
    local file = ("%s%06d"):format(base, number)
    local sql = ("SHOW RELAYLOG %s EVENTS IN %s"):format(replication.quoted(status.channel), replication.quoted(file))
    local events, failure = native.globals.require("ops").try(function()
      return replication.check(db, sql, options, "rows")
    end, { "mysql.statement" })
    local is_last = failure and failure.detail.errno == NO_SUCH_LOG and failure.message:find("Could not find target")
    if failure and not is_last then error(failure, 0) end
    if not events then return end
    for event in events do each(file, event) end
  end
end

---@class mysql.RelayScan
---@field gtids string of the complete transactions that are not applied
---@field last string[] the last of them in each domain
---@field first {file: string, position: integer, index: integer}? where they begin
---@field has_gaps boolean an applied transaction comes after `first`

--- A restarted MariaDB no longer reports what it has received, and its positions may be out of date.
---@param db table
---@param status table
---@param options table
---@return mysql.RelayScan
local function scan(db, status, options)
  local position = gtid.by_domain(status.applied_gtid or "")
  local unapplied, is_past, open, index, last_applied = {}, {}, nil, 0, 0
  local function note(transaction)
    local domain, last = transaction.domain, position[transaction.domain]
    if last and last.gtid == transaction.gtid then
      unapplied[domain], is_past[domain], last_applied = nil, true, transaction.index
    elseif not last or is_past[domain] or transaction.number > last.number then
      unapplied[domain] = unapplied[domain] or { first = transaction, gtids = {} }
      unapplied[domain].gtids[transaction.gtid:match("^%d+%-%d+")] = transaction.gtid
      unapplied[domain].last = transaction.gtid
    end
  end
  each_event(db, status, options, function(file, event)
    local kind, info = event.Event_type, event.Info or ""
    if kind == "Gtid" then
      local text, domain, number = info:match(".*GTID ((%d+)%-%d+%-(%d+))")
      index = index + 1
      -- DDL has no BEGIN, and ends with its statement.
      open = { gtid = text, domain = domain, number = tonumber(number), file = file, position = event.Pos,
        index = index, is_single = info:find("^GTID") ~= nil }
    elseif open and (kind == "Xid" or kind == "XA_prepare"
      or kind:find("^Query") and (open.is_single or info == "COMMIT" or info == "ROLLBACK")) then
      note(open)
      open = nil
    end
  end)
  local gtids, last, first = {}, {}, nil
  for _, found in pairs(unapplied) do
    last[#last + 1] = found.last
    for _, text in pairs(found.gtids) do gtids[#gtids + 1] = text end
    if not first or found.first.index < first.index then first = found.first end
  end
  return { gtids = gtid.union(table.concat(gtids, ",")), last = last, first = first,
    has_gaps = first ~= nil and first.index < last_applied }
end

-- What is unapplied -------------------------------------------------------------------------------------------------

---@param status table
---@return boolean
local function positions_differ(status)
  local received, applied = status.received, status.applied
  return received.file ~= "" and (received.file ~= applied.file or received.position ~= applied.position)
end

--- Gtid_IO_Pos keeps its last value when CHANGE MASTER deletes the relay log, or switches GTIDs off.
---@param status table
---@return string
local function unapplied_on_mariadb(status)
  if status.uses_gtid and not positions_differ(status) then return "" end
  local applied, ahead = gtid.by_domain(status.applied_gtid or ""), {}
  for domain, received in pairs(gtid.by_domain(status.received_gtid)) do
    local last = applied[domain]
    if not last or received.number > last.number or status.uses_gtid and received.origin ~= last.origin then
      ahead[#ahead + 1] = received.gtid
    end
  end
  return gtid.union(table.concat(ahead, ","))
end

--- Positions also advance without transactions, so they count only where there are no GTIDs.
---@param db table
---@param server {mariadb: boolean}
---@param status table
---@param options table
---@return string? description nil: everything is applied
---@return string gtids empty if they are unknown
function relay_log.unapplied(db, server, status, options)
  local gtids, by_position = "", not status.uses_gtid and positions_differ(status)
  if not server.mariadb then
    gtids = gtid.subtract(status.received_gtid or "", status.applied_gtid or "")
    by_position = by_position and not status.received_gtid
  elseif status.received_gtid then
    gtids = unapplied_on_mariadb(status)
  elseif status.io == "stopped" and status.relay_log and not by_position then
    gtids = scan(db, status, options).gtids
  end
  if gtids ~= "" then return (server.mariadb and "up to " or "") .. gtids, gtids end
  return by_position and ("up to %s:%s"):format(status.received.file, tostring(status.received.position)) or nil, ""
end

--- True if a START would delete the relay log.
---@param server {mariadb: boolean}
---@param status table
---@return boolean
function relay_log.is_deleted_by_start(server, status)
  return server.mariadb and status.uses_gtid and status.io == "stopped" and status.applier == "stopped"
end

---@param db table
---@param status table
---@param unapplied string its description
---@param why string
function relay_log.refuse(db, status, unapplied, why)
  error(native.new_error("mysql.unapplied", ("the relay log has transactions that are not applied (%s), and %s. Call "
    .. "apply_relay_log() first; if another server has them, pass `discard_relay_log = true`"):format(unapplied, why),
    { target = tostring(db), detail = status }), 0)
end

-- Applying ----------------------------------------------------------------------------------------------------------

---@param db table
---@param options table
---@return table status
local function status_of(db, options)
  return replication.pick(replication.channels(db, options), options) or error(native.new_error("mysql.not_a_replica",
    "the server is not a replica", { target = tostring(db) }), 0)
end

--- Waits until is_done(status), while the applier runs.
---@param db table
---@param options table CatchUpOptions
---@param is_done fun(status: table): boolean
---@return table status
local function wait_for_applier(db, options, is_done)
  local queries, status = { timeout = options.timeout + 2 * catch_up.LAST_POLL, channel = options.channel }, {}
  catch_up.new_wait(db, options)("the replica to apply its relay log", function()
    status = status_of(db, queries)
    if is_done(status) then return true end
    if status.applier == "stopped" then catch_up.fail_if_broken(status) end
    return false, catch_up.seen_of(status)
  end)
  return status
end

--- Waits for what the replica has received by now.
---@param db table
---@param server {mariadb: boolean}
---@param options table CatchUpOptions
---@return table status
function relay_log.wait(db, server, options)
  local queries, first = { timeout = options.timeout + 2 * catch_up.LAST_POLL }, nil
  return wait_for_applier(db, options, function(status)
    first = first or status
    -- While the primary writes, something is always unapplied.
    local has_passed = first.io == "running" and first.received.file ~= ""
      and not catch_up.is_at_least(first.applied, first.received)
      and catch_up.is_at_least(status.applied, first.received)
    return has_passed or not relay_log.unapplied(db, server, status, queries)
  end)
end

--- MariaDB keeps the relay log at a START only if it uses no GTIDs, so they are switched off meanwhile. It still
--- advances gtid_slave_pos. After a failure they stay off, because switching them on deletes the relay log.
---@param db table
---@param server table
---@param status table
---@param options table CatchUpOptions
local function apply_by_position(db, server, status, options)
  local queries = { timeout = math.max(options.timeout, catch_up.LAST_POLL) }
  local found = scan(db, status, queries)
  if not found.first then return end
  if found.has_gaps then
    error(native.new_error("mysql.unapplied", ("parallel appliers left gaps in the relay log (up to %s), which MariaDB "
      .. "can only fill by fetching them again. Point the replica to a server that has them, with `discard_relay_log = "
      .. "true`"):format(found.gtids), { target = tostring(db), detail = status }), 0)
  end
  local mode, statuses, rows = "slave_pos", replication.check_channels(db, server, queries)
  for i, other in ipairs(statuses or {}) do
    if other.channel == status.channel and rows[i].Using_Gtid == "Current_Pos" then mode = "current_pos" end
  end
  local name = status.channel ~= "" and " " .. replication.quoted(status.channel) or ""
  local function send(sql, ...)
    db:execute(sql:format(name, ...), nil, { repeatable = true, timeout = queries.timeout })
  end
  send("CHANGE MASTER%s TO MASTER_USE_GTID = no, RELAY_LOG_FILE = %s, RELAY_LOG_POS = %d",
    replication.quoted(found.first.file), tonumber(found.first.position))
  send("START SLAVE%s SQL_THREAD")
  if not native.is_plan() then
    local _, failure = native.globals.require("ops").try(function()
      wait_for_applier(db, options, function(now)
        return gtid.subtract(table.concat(found.last, ","), now.applied_gtid or "") == ""
      end)
    end, { "wait.timeout", "mysql.replication_broken" })
    if failure then
      error(native.new_error(failure.code, failure.message .. "; the replica uses no GTIDs now, so that it keeps its "
        .. "relay log. replicate_from() switches them on again", { target = tostring(db), detail = failure.detail }), 0)
    end
  end
  send("STOP SLAVE%s SQL_THREAD")
  send("CHANGE MASTER%s TO MASTER_USE_GTID = %s", mode)
end

--- Starts the applier without losing the relay log, and waits for it.
---@param db table
---@param server table
---@param options table CatchUpOptions
---@return table status
function relay_log.apply(db, server, options)
  local queries = { timeout = math.max(options.timeout, catch_up.LAST_POLL), channel = options.channel }
  local status
  if replication.is_state_unknown() then
    status = replication.pick(replication.channels(db, queries), options) or { channel = options.channel or "" }
  else
    status = status_of(db, queries)
  end
  if relay_log.is_deleted_by_start(server, status) and relay_log.unapplied(db, server, status, queries) then
    apply_by_position(db, server, status, options)
  end
  db:execute(replication.thread_statement(server, "START", "applier", status.channel ~= "" and status.channel
    or not server.mariadb and "" or nil), nil, { repeatable = true, timeout = queries.timeout })
  if native.is_plan() then return native.unknown("the status of the replica") end
  return relay_log.wait(db, server, options)
end

replication.add_method { "wait_relay_log",
  params = { { "options", "CatchUpOptions?", "timeout and interval" } },
  returns = "ReplicaStatus", returns_doc = "the state of replication at the end",
  waits = true, raises = { "wait.timeout", "mysql.not_a_replica", "mysql.replication_broken", "mysql.access" },
  doc = "Wait until the replica has applied everything that it has received by now. It needs no primary. Raises at "
    .. "once if the applier is stopped before that",
  run = function(db, options)
    if replication.is_state_unknown() then return native.unknown("the status of the replica") end
    return relay_log.wait(db, replication.server_of(db, { timeout = options.timeout + catch_up.LAST_POLL }), options)
  end,
}

replication.add_method { "apply_relay_log",
  params = { { "options", "CatchUpOptions?", "timeout and interval" } },
  returns = "ReplicaStatus", returns_doc = "the state of replication at the end",
  effect = "change", repeatable = true, waits = true,
  raises = { "wait.timeout", "mysql.not_a_replica", "mysql.replication_broken", "mysql.unapplied", "mysql.access" },
  doc = "Start the applier, and wait until it has applied everything that the replica has received. It needs no "
    .. "primary. Unlike START SLAVE, it keeps the relay log of a MariaDB whose threads are both stopped, also after a "
    .. "restart",
  run = function(db, options)
    return relay_log.apply(db, replication.server_of(db, { timeout = options.timeout + catch_up.LAST_POLL }), options)
  end,
}

-- Sets --------------------------------------------------------------------------------------------------------------

--- `executed` with what the channels have received. Read `executed` after `statuses`.
---@param db table
---@param server {mariadb: boolean}
---@param executed string
---@param statuses table[]
---@param options table
---@return string
function relay_log.received(db, server, executed, statuses, options)
  for _, status in ipairs(statuses) do
    executed = gtid.union(executed, (select(2, relay_log.unapplied(db, server, status, options))))
  end
  return executed
end

replication.add_method { "gtids",
  params = { { "options", "CallOptions?", "how long to wait" } },
  returns = "Gtids", waits = true, raises = { "mysql.no_gtid", "mysql.access", "mysql.unreachable" },
  doc = "Query which transactions the server has. A MariaDB without log_slave_updates knows only the last applied one "
    .. "of each domain, so it may seem to lack those of an earlier primary",
  run = function(db, options)
    local server, statuses = replication.server_of(db, options), replication.channels(db, options)
    local row = db:one(server.mariadb
      and "SELECT 'ON' AS mode, CONCAT(@@GLOBAL.gtid_binlog_state, ',', @@GLOBAL.gtid_slave_pos) AS gtids"
      or "SELECT @@GLOBAL.gtid_mode AS mode, @@GLOBAL.gtid_executed AS gtids", nil, replication.limit(options))
    if row.mode ~= "ON" then
      error(native.new_error("mysql.no_gtid", "gtid_mode is " .. row.mode .. ", so not every transaction has a GTID",
        { target = tostring(db) }), 0)
    end
    local executed = gtid.union(row.gtids)
    return { executed = executed, received = relay_log.received(db, server, executed, statuses, options) }
  end,
}

return relay_log
