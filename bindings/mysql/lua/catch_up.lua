-- Waiting until a replica has everything that another server has.
local native = ...

local declare = native.internal("declare")
local gtid = native.internal("mysql/gtid")
local replication = native.internal("mysql/replication")
local waiting = native.internal("waiting")

local module = declare.module("mysql", "MySQL and MariaDB: queries, changes, replication")

module.error("mysql.not_a_replica", "the server is not a replica", "connect to the replica")
module.error("mysql.replication_broken", "a thread of the replica is stopped or cannot log in, so it cannot catch up",
  "fix the replication errors in err.detail; then call start_replica()", "ReplicaStatus")
module.error("mysql.not_a_primary", "the server writes no binary log", "switch on log_bin, or connect to the primary")
module.error("mysql.other_primary", "the replica replicates from another server than the given one",
  "pass the server that err.detail names, or point the replica to the given one", "ReplicaStatus")

module.record("CatchUpOptions", "How to wait for a replica", {
  { "channel", "string", "MySQL's channel or MariaDB's connection" },
  { "timeout", "duration", "time until wait.timeout is raised; the last poll may take 5s more", default = "60s" },
  { "every", "duration", "pause between two polls", default = "500ms" },
})

---@class mysql.Source The server that is waited for.
---@field db table
---@field mariadb boolean
---@field number integer its version
---@field id string its server_id
---@field uuid string? MySQL only
---@field gtids string? what it has executed; nil: it logs no GTIDs

---@alias mysql.Reached fun(replica: table, status: table): boolean

---@param db table
---@param options table
---@return mysql.Source
local function describe_source(db, options)
  local server = replication.server_of(db, options)
  local source = { db = db, mariadb = server.mariadb, number = server.number }
  if server.mariadb then
    local row = db:one("SELECT @@server_id AS id, @@log_bin AS logs, @@GLOBAL.gtid_binlog_pos AS gtids")
    source.id, source.gtids = tostring(row.id), row.logs == 1 and row.gtids or nil
  else
    local row = db:one("SELECT @@server_id AS id, @@server_uuid AS uuid, @@GLOBAL.gtid_mode AS mode, "
      .. "@@GLOBAL.gtid_executed AS gtids")
    source.id, source.uuid, source.gtids = tostring(row.id), row.uuid, row.mode == "ON" and row.gtids or nil
  end
  return source
end

---@param source mysql.Source
---@param status table
---@return boolean
local function is_named_by(source, status)
  return status.primary_server_id == source.id and status.primary_uuid == source.uuid
end

-- Until the replica has logged in, its status names no server, or the one from before CHANGE MASTER.
---@param status table
---@return boolean
local function knows_its_primary(status)
  local state = status.io_state or ""
  return status.io == "running" and not state:find("^Connecting") and not state:find("^Checking")
end

---@param source mysql.Source
---@param status table
---@param why string
local function refuse_other(source, status, why)
  error(native.new_error("mysql.other_primary", ("the replica replicates from %s:%s (server_id %s), not from %s "
    .. "(server_id %s): %s"):format(status.primary_host, tostring(status.primary_port),
    status.primary_server_id or "unknown", tostring(source.db), source.id, why), { detail = status }), 0)
end

local SAME_ID = "the replica has received more than that server has written"

-- File and position -------------------------------------------------------------------------------------------------

---@param source mysql.Source
---@return {file: string, position: integer}
local function end_of_log(source)
  local row = source.db:one(not source.mariadb and source.number >= 80200 and "SHOW BINARY LOG STATUS"
    or "SHOW MASTER STATUS")
  if not row then
    error(native.new_error("mysql.not_a_primary",
      "the primary writes no binary log, so replicas cannot catch up with it"), 0)
  end
  return { file = row.File, position = row.Position }
end

-- "bin.999999" comes before "bin.1000000". Logs with different base names have no order.
---@param position {file: string, position: integer}
---@param other {file: string, position: integer}
---@return boolean
local function is_at_least(position, other)
  if position.file == other.file then return position.position >= other.position end
  local base, number = position.file:match("^(.*)%.(%d+)$")
  local other_base, other_number = other.file:match("^(.*)%.(%d+)$")
  return base ~= nil and base == other_base and tonumber(number) > tonumber(other_number)
end

---@param source mysql.Source
---@return string goal
---@return mysql.Reached
local function by_position(source)
  local goal = end_of_log(source)
  return goal.file .. ":" .. tostring(goal.position), function(_, status)
    if not is_named_by(source, status) then
      if not knows_its_primary(status) then return false end
      refuse_other(source, status, "positions in the binary logs of different servers cannot be compared")
    end
    if not is_at_least(status.applied, goal) then return false end
    -- Servers of different pairs often have the same server_id.
    if is_at_least(end_of_log(source), status.applied) then return true end
    if knows_its_primary(status) then refuse_other(source, status, SAME_ID) end
    return false
  end
end

-- GTIDs -------------------------------------------------------------------------------------------------------------

-- The highest sequence number of each domain and server: "0-1-105,0-2-7" gives {["0-1"] = 105, ["0-2"] = 7}.
---@param gtids string
---@return table<string, number>
local function sequences_of(gtids)
  local highest = {}
  for origin, number in gtids:gmatch("(%d+%-%d+)%-(%d+)") do
    highest[origin] = math.max(highest[origin] or 0, tonumber(number) or 0)
  end
  return highest
end

---@param db table a MariaDB
---@return table<string, number>
local function history_of(db)
  return sequences_of(db:one("SELECT CONCAT(@@GLOBAL.gtid_binlog_state, ',', @@GLOBAL.gtid_slave_pos) AS gtids").gtids)
end

-- A sequence number says nothing about the transactions of another server. So in each domain where the replica's last
-- transaction is from another server than the goal, it must have the goal, or something that the source wrote later.
---@param replica table
---@param applied string its position
---@param goal string the source's position
---@param before table<string, number> the source's history at the time of the goal
---@param written table<string, number> its history now
---@return boolean
local function is_on_same_history(replica, applied, goal, before, written)
  local last, has = gtid.by_domain(applied), nil
  for domain, wanted in pairs(gtid.by_domain(goal)) do
    local own = last[domain]
    local is_later = own and own.number > (before[own.origin] or 0) and own.number <= (written[own.origin] or 0)
    if not is_later and not (own and own.origin == wanted.origin) then
      has = has or history_of(replica)
      if (has[wanted.origin] or 0) < wanted.number then return false end
    end
  end
  return true
end

-- MASTER_GTID_WAIT compares sequence numbers and ignores who wrote them. That is only right for the replica's own
-- primary. For any other server, such as the start of a chain, the replica must have the very transactions: the
-- server's latest ones, and those that it wrote itself.
---@param source mysql.Source
---@return string goal
---@return mysql.Reached
local function by_mariadb_gtid(source)
  local wanted = sequences_of(source.db:one("SELECT @@GLOBAL.gtid_current_pos AS gtids").gtids .. "," .. source.gtids)
  local own = "%-" .. source.id .. "$"
  local before = history_of(source.db)
  for origin, number in pairs(before) do
    if origin:find(own) then wanted[origin] = number end
  end
  return source.gtids, function(replica, status)
    if not is_named_by(source, status) then
      local has = history_of(replica)
      for origin, number in pairs(wanted) do
        if (has[origin] or 0) < number then return false end
      end
      return true
    end
    if source.gtids == "" then return true end
    if replica:one("SELECT MASTER_GTID_WAIT(?, 0) AS answer", { source.gtids }).answer ~= 0 then return false end
    -- Servers of different pairs often have the same server_id.
    local written = history_of(source.db)
    for origin, number in pairs(sequences_of(status.applied_gtid or "")) do
      if origin:find(own) and number > (written[origin] or number) then
        if knows_its_primary(status) then refuse_other(source, status, SAME_ID) end
        return false
      end
    end
    return is_on_same_history(replica, status.applied_gtid or "", source.gtids, before, written)
  end
end

-- MySQL's GTIDs are unique everywhere, so it does not matter by which route they reach the replica.
---@param source mysql.Source
---@return string goal
---@return mysql.Reached
local function by_mysql_gtid(source)
  return source.gtids, function(replica)
    return replica:one("SELECT GTID_SUBSET(?, @@GLOBAL.gtid_executed) AS answer", { source.gtids }).answer == 1
  end
end

---@param source mysql.Source
---@param replica {mariadb: boolean}
---@param status table
---@return string goal the source's current position
---@return mysql.Reached
local function goal_of(source, replica, status)
  if not status.uses_gtid or not source.gtids or source.mariadb ~= replica.mariadb then return by_position(source) end
  if source.mariadb then return by_mariadb_gtid(source) end
  return by_mysql_gtid(source)
end

-- The wait ----------------------------------------------------------------------------------------------------------

---@param status table
---@return string
local function seen_of(status)
  local failure = status.io ~= "running" and status.io_error
  return ("%s applied of %s; io %s%s, applier %s, lag %s"):format(
    status.applied_gtid or status.applied.file .. ":" .. tostring(status.applied.position),
    status.primary_host .. ":" .. tostring(status.primary_port), status.io,
    failure and (" (%s [%s])"):format(failure.message, tostring(failure.errno)) or "", status.applier,
    status.lag and tostring(status.lag) .. " s" or "unknown")
end

---@param status table
local function fail_if_broken(status)
  local which = status.applier == "stopped" and "applier" or status.io == "stopped" and "io"
  if not which then return end
  local failure = status[which .. "_error"]
  local said = failure and (": " .. failure.message .. " [" .. tostring(failure.errno) .. "]") or ", without an error"
  local broken = native.new_error("mysql.replication_broken",
    "the " .. which .. " thread is stopped" .. said .. "; it cannot catch up", { detail = status })
  error(broken, 0)
end

-- Seconds for the poll that begins when the time is up.
local LAST_POLL = 5

-- The I/O thread also counts as running before the primary has accepted its position.
---@param status table
---@return boolean
local function is_connected(status) return knows_its_primary(status) and status.received.file ~= "" end

-- Wrong password, host not allowed, account needs TLS. The I/O thread repeats such a login for days.
local LOGIN_REFUSED = { [1045] = true, [1130] = true, [2061] = true }

--- Whether a replica that has all transactions would also get the next one. A quiet primary hides a wrong password or
--- port. A primary that has been stopped during the wait has no next transaction.
---@param db table the replica
---@param server table
---@param primary table
---@param options table with `channel`, and the `timeout` of the queries
---@param before table the last status
---@return boolean
---@return table status
local function would_get_more(db, server, primary, options, before)
  local statuses = replication.check_channels(db, server, options)
  if not statuses then return true, before end
  local status = replication.pick(statuses, options)
    or error(native.new_error("mysql.not_a_replica", "the server is not a replica"), 0)
  fail_if_broken(status)
  local failure = status.io_error
  if is_connected(status) or not failure then return is_connected(status), status end
  if LOGIN_REFUSED[failure.errno] then
    error(native.new_error("mysql.replication_broken", ("the I/O thread cannot log in: %s [%d]; the replica gets no "
      .. "further transactions. Correct the account on the primary, or call replicate_from() with the right one")
      :format(failure.message, failure.errno), { detail = status }), 0)
  end
  local _, gone = native.globals.require("ops").try(function()
    return replication.check(primary, "SELECT 1", options)
  end, { "mysql.unreachable", "mysql.lost" })
  return gone ~= nil, status
end

---@param db table the replica
---@param options table CatchUpOptions
---@return fun(what: string, poll: fun(): boolean, string?) wait polls until true; all its calls share one timeout
local function new_wait(db, options)
  local give_up = native.now() + options.timeout
  return function(what, poll)
    local seen
    local function remembered()
      local reached
      reached, seen = poll()
      return reached
    end
    local left = math.max(give_up - native.now(), 0)
    local _, done = waiting.bounded(left + LAST_POLL, waiting.until_true, left, options.every, remembered)
    if done then return end
    error(native.new_error("wait.timeout", "waited " .. native.duration_text(options.timeout) .. " for " .. what
      .. (seen and "; last seen: " .. seen or ""), { target = tostring(db), detail = { seen = seen } }), 0)
  end
end

replication.add_method { "wait_caught_up",
  params = {
    { "primary", "Database", "the primary of the replica" },
    { "options", "CatchUpOptions?", "timeout and interval" },
  },
  returns = "ReplicaStatus", returns_doc = "the state of replication at the end",
  waits = true,
  raises = { "wait.timeout", "mysql.not_a_replica", "mysql.not_a_primary", "mysql.other_primary",
    "mysql.replication_broken" },
  doc = "Wait until the replica has applied everything that the primary has now, and is connected to its own "
    .. "primary, unless `primary` goes down meanwhile. Raises at once if a thread is "
    .. "stopped. Without GTIDs, `primary` has to be the server that the replica replicates from. Transactions that "
    .. "a replication filter drops count as applied",
  run = function(db, primary, options)
    -- In a plan the wait could not end, because planned changes are not made.
    if replication.is_state_unknown() then return native.unknown("the status of the replica") end
    local wait = new_wait(db, options)
    -- Longer than the wait, so that the wait ends a slow query and raises wait.timeout, not mysql.timeout.
    local queries = { timeout = options.timeout + 2 * LAST_POLL, channel = options.channel }
    local function look()
      local status = replication.pick(replication.channels(db, queries), options)
      if not status then
        error(native.new_error("mysql.not_a_replica", "the server is not a replica"), 0)
      end
      fail_if_broken(status)
      return status
    end
    -- Both servers are queried inside the wait, because each of them may not answer.
    local goal, reached, status, server
    wait("the positions of the primary and the replica", function()
      local source = describe_source(primary, queries)
      server = replication.server_of(db, queries)
      goal, reached = goal_of(source, server, look())
      return true
    end)
    wait("the replica to apply " .. goal, function()
      status = look()
      if not reached(db, status) then return false, seen_of(status) end
      -- GTIDs are read after the status, which may be from before the last transaction.
      status = replication.pick(replication.channels(db, queries), options) or status
      return true
    end)
    if is_connected(status) then return status end
    wait("the replica to connect to its primary", function()
      local is_ready
      is_ready, status = would_get_more(db, server, primary, queries, status)
      return is_ready, seen_of(status)
    end)
    return status
  end,
}

return { fail_if_broken = fail_if_broken, is_at_least = is_at_least, new_wait = new_wait, seen_of = seen_of,
  LAST_POLL = LAST_POLL }
