-- Starts and stops the threads of a replica.
local native = ...

local default_timeout = native.internal("default_timeout")
local gtid = native.internal("mysql/gtid")
local relay_log = native.internal("mysql/relay_log")
local replication = native.internal("mysql/replication")
local route = native.internal("mysql/route")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")

module.record("ReplicaThreadOptions", "What to start or stop", {
  { "channel", "string", "MySQL's channel or MariaDB's connection; default: the only or the default one" },
  { "thread", '"both"|"io"|"applier"', "which thread", default = "both" },
  { "discard_relay_log", "boolean", "true: a start may delete transactions that were received and not applied",
    default = false },
  { "timeout", "duration", "timeout of each statement; default: the connection's, or 60s" },
})
module.error("mysql.still_running", "the server accepted STOP, but a thread of the replica still runs",
  "find what the thread waits for, such as a lock or a long transaction; it stops after that", "ReplicaStatus")

--- The status of the channel that the options mean.
---@param statuses table[]
---@param options table
---@return table?
local function chosen(statuses, options)
  for _, status in ipairs(statuses) do
    if status.channel == (options.channel or "") then return status end
  end
  return replication.pick(statuses, options)
end

--- The channel to name in the statement.
---@param db table
---@param server table
---@param options table
---@param checked table? MariaDB: the status of the chosen channel
---@param statuses table[]? of all channels, if the caller has just read them
---@return string?
local function channel_of(db, server, options, checked, statuses)
  if options.channel then return options.channel end
  if server.mariadb then return checked and checked.channel ~= "" and checked.channel or nil end
  statuses = statuses or replication.channels(db, options, server)
  return #statuses > 1 and chosen(statuses, options).channel or nil
end

--- Starting and stopping need another privilege than the status.
---@param db table
---@param server table
---@param options table
---@return table? status
---@return table? denied
local function try_status(db, server, options)
  local statuses, denied = native.globals.require("ops").try(function()
    return (replication.check_channels(db, server, options))
  end, { "mysql.access" })
  return statuses and chosen(statuses, options), denied
end

local NO_ANSWER = { ["mysql.unreachable"] = true, ["mysql.lost"] = true, ["mysql.timeout"] = true }
local CONNECTION_ERRORS = { [2002] = true, [2003] = true, [2013] = true }

--- Why the replica could not fetch its relay log again; nil: the primary answers.
---@param db table
---@param status table
---@return string?
local function obstacle_to_fetching(db, status)
  local failure = status.io_error
  if failure and not CONNECTION_ERRORS[failure.errno] then
    return ("the I/O thread failed: %s [%s]"):format(failure.message, tostring(failure.errno))
  end
  -- The replica does not disclose its password, but a refused login is an answer too.
  local address = { host = status.primary_host, port = tonumber(status.primary_port), user = "opshost-check" }
  local _, silence = route.ask_primary(db, address, function(primary)
    return replication.check(primary, "SELECT 1", {})
  end)
  return silence and NO_ANSWER[silence.code]
    and ("the primary %s:%d does not answer opshost"):format(address.host, address.port) or nil
end

---@param db table
---@param server table
---@param status table
---@param options table
local function guard_start(db, server, status, options)
  if not relay_log.is_deleted_by_start(server, status) or replication.is_state_unknown() then return end
  local unapplied = relay_log.unapplied(db, server, status, options)
  if not unapplied then return end
  local obstacle = options.thread == "applier" and "only the I/O thread would fetch them again"
    or obstacle_to_fetching(db, status)
  if not obstacle then return end
  relay_log.refuse(db, status, unapplied, "MariaDB deletes them when it starts with both threads stopped; " .. obstacle)
end

--- True if MySQL's parallel applier has begun a transaction whose rest cannot arrive.
---@param db table
---@param server table
---@param status table?
---@param options table
---@return boolean
local function has_partial_transaction(db, server, status, options)
  if not status or status.applier == "stopped" or status.io == "running" then return false end
  -- MySQL 5.7 shows only what the workers have begun, on all channels.
  local sql = server.number < 80002 and "SELECT IF(@@slave_parallel_workers > 0, @@GLOBAL.gtid_owned, '') AS begun"
    or "SELECT PROCESSING_TRANSACTION AS begun FROM performance_schema.replication_applier_status_by_coordinator "
    .. "WHERE CHANNEL_NAME = " .. replication.quoted(status.channel)
  local rows = native.globals.require("ops").try(function() return replication.check(db, sql, options) end,
    { "mysql.access" })
  local gtids = (rows and rows[1] and rows[1].begun or ""):gsub("#%d+", "")
  -- Only complete transactions count as received.
  return gtids:find(":") ~= nil and gtid.subtract(gtids, status.received_gtid or "") ~= ""
end

--- A saved plan would refuse a KILL that it lacks, which ends the run.
---@param id any
---@return boolean
local function may_kill(id)
  local changes = not native.is_plan() and native.step_path() and native.internal("plan/saved_changes").list()
  for _, change in ipairs(changes or {}) do
    if change.step == native.step_path() and change.arguments[1] == "KILL " .. tostring(id) then return true end
  end
  return not changes
end

local AT_END = "has read all relay log"
--- The seconds that an applier gets for the events after the last complete transaction.
local LAST_EVENTS = 2

--- True if the applier has finished all complete transactions, and may yet begin a partial one.
---@param db table
---@param server table
---@param status table?
---@param options table
---@return boolean
local function may_begin_partial(db, server, status, options)
  if not status or not status.applier_state or status.applier == "stopped" or status.io == "running" then
    return false
  end
  return not relay_log.unapplied(db, server, status, options)
end

--- STOP makes MySQL's coordinator wait 60 s for the rest of a transaction, also if the primary is dead. KILL has the
--- same result at once: the workers roll that part back, and the relay log stays.
---@param db table
---@param server table
---@param options table
local function end_partial_transaction(db, server, options)
  local ops, is_stuck, settled_at = native.globals.require("ops"), false, native.now() + LAST_EVENTS
  local obstacle = "Its thread cannot be identified in the process list, which needs the privilege PROCESS and a "
    .. "single channel"
  local _, failure = ops.try(function()
    ops.wait_until(function()
      local status = try_status(db, server, options)
      is_stuck = has_partial_transaction(db, server, status, options)
      if (status and status.applier_state or ""):find(AT_END) then return true end
      return not is_stuck and (native.now() >= settled_at or not may_begin_partial(db, server, status, options))
    end, { timeout = options.timeout or 60, every = 0.05, what = "the applier to read its relay log" })
    if not is_stuck then return end
    -- Without the performance schema, only its state identifies the coordinator.
    local threads = db:query("SELECT ID AS id FROM information_schema.PROCESSLIST WHERE USER = 'system user' AND STATE "
      .. "LIKE ?", { "%" .. AT_END .. "%" }, replication.limit(options))
    if #threads ~= 1 then return end
    local id = tonumber(threads[1].id)
    obstacle = "KILL would end it sooner, but is not in the saved plan"
    if not may_kill(id) then return end
    db:execute("KILL " .. id, nil, default_timeout.keep_usual { repeatable = true, timeout = options.timeout })
    is_stuck = false
  end, { "mysql.access", "mysql.statement", "wait.timeout" })
  if is_stuck then
    native.warn(("%s: the stop may take 60s, because the applier waits for the rest of a transaction. %s"):format(
      tostring(db), failure and "KILL would end it sooner: " .. failure.message or obstacle))
  end
end

--- Database:stop_replica.
---@param db table
---@param server table
---@param options table
---@param statuses table[]? of all channels, if the caller has just read them
---@return table? status  MySQL: after the stop
local function stop(db, server, options, statuses)
  local status, denied = statuses and chosen(statuses, options), nil
  if server.mariadb then
    if not statuses then status, denied = try_status(db, server, options) end
  elseif options.thread ~= "io" and not replication.is_state_unknown() then
    local may_be_partial = not statuses or status and status.io ~= "running"
    if may_be_partial then end_partial_transaction(db, server, options) end
  end
  local result = db:execute(replication.thread_statement(server, "STOP", options.thread,
    channel_of(db, server, options, status, statuses)), nil,
    default_timeout.keep_usual { repeatable = true, timeout = options.timeout })
  if native.is_plan() then return nil end
  -- The only sign that a connection with a name was meant.
  for _, warning in ipairs(denied and not options.channel and result.warnings or {}) do
    native.warn(("%s: %s; if its connection has a name, pass it as `channel`"):format(tostring(db), warning.message))
  end
  if server.mariadb or statuses and not status then return nil end
  -- After rpl_stop_replica_timeout, MySQL only warns.
  status = try_status(db, server, options)
  if not status then return nil end
  for _, thread in ipairs { "io", "applier" } do
    if status[thread] ~= "stopped" and (options.thread == "both" or options.thread == thread) then
      error(native.new_error("mysql.still_running", ("the %s thread has not stopped yet: %s"):format(thread,
        status[thread .. "_state"] or status[thread]),
        { target = tostring(db), detail = status, maybe_applied = true }), 0)
    end
  end
  return status
end

local PARAMS = { { "options", "ReplicaThreadOptions?", "thread and channel" } }

replication.add_method { "start_replica",
  params = PARAMS, effect = "change", repeatable = true, waits = true,
  raises = { "mysql.unapplied", "mysql.several_channels", "mysql.access", "mysql.statement", "mysql.unreachable" },
  doc = "Start the threads of a replica; replica_status shows whether they keep running. If both were stopped, MariaDB "
    .. "with GTIDs deletes its relay log. With unapplied transactions in it, the start is refused unless it includes "
    .. "the I/O thread and the primary answers",
  run = function(db, options)
    local server, status, denied = replication.server_of(db, options), nil, nil
    if server.mariadb then status, denied = try_status(db, server, options) end
    if denied and not options.discard_relay_log then
      error(native.new_error(denied.code, denied.message .. "; a start may delete the relay log, so it is checked "
        .. "first. Grant the privilege, or pass `discard_relay_log = true`",
        { target = tostring(db), detail = denied.detail }), 0)
    end
    if status and not options.discard_relay_log then guard_start(db, server, status, options) end
    local channel = channel_of(db, server, options, status)
    db:execute(replication.thread_statement(server, "START", options.thread, channel), nil,
      default_timeout.keep_usual { repeatable = true, timeout = options.timeout })
  end,
}

replication.add_method { "stop_replica",
  params = PARAMS, effect = "change", repeatable = true, waits = true,
  raises = { "mysql.still_running", "mysql.several_channels", "mysql.access", "mysql.statement", "mysql.unreachable" },
  doc = "Stop the threads of a replica. The relay log stays. If MySQL's parallel applier waits for the rest of a "
    .. "transaction that cannot arrive, it is killed first, which rolls that part back and leaves the error 1756",
  run = function(db, options)
    if options.discard_relay_log and not native.internal("mysql/is_reverting")() then
      error(native.new_error("usage.argument", "remove `discard_relay_log`: a stop keeps the relay log. To delete it, "
        .. "pass the option to reset_replica", { target = tostring(db) }), 0)
    end
    stop(db, replication.server_of(db, options), options)
  end,
}

return { stop = stop }
