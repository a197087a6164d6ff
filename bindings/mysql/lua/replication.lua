-- Replication of one server: its state, starting and stopping, waiting.
local native = ...

local declare = native.internal("declare")

local module = declare.module("mysql", "MySQL and MariaDB: queries, changes, replication")
local normalize = native.hidden("mysql").normalize_replica_status

module.error("mysql.several_channels", "the server replicates over several channels", "name one: {channel = NAME}")
module.error("mysql.not_a_replica", "the server is not a replica", "connect to the replica")
module.error("mysql.replication_broken", "a thread of the replica is stopped, so it cannot catch up",
  "repair the errors in err.detail, which is its status; then call start_replica()", "ReplicaStatus")

module.error("mysql.unknown_version", "the server's VERSION() is not like 8.0.36 or 10.11.6-MariaDB",
  "correct the option `version` of the server, or of its proxy")

module.record("CallOptions", "How long to wait", {
  { "timeout", "duration", "timeout of each query; default: the connection's, or 60s" },
})
module.record("ChannelOptions", "Which channel", {
  { "channel", "string", "MySQL's channel or MariaDB's connection; required if there are several" },
  { "timeout", "duration", "timeout of each query; default: the connection's, or 60s" },
})
module.record("ReplicaThreadOptions", "What to start or stop", {
  { "channel", "string", "MySQL's channel or MariaDB's connection; default: the only or the default one" },
  { "thread", '"both"|"io"|"applier"', "which thread", default = "both" },
  { "timeout", "duration", "timeout of each statement; default: the connection's, or 60s" },
})
module.record("CatchUpOptions", "How to wait for a replica", {
  { "channel", "string", "MySQL's channel or MariaDB's connection" },
  { "timeout", "duration", "time until wait.timeout is raised", default = "60s" },
  { "every", "duration", "pause between two polls", default = "500ms" },
})

local refuse_plain = native.hidden("mysql")["Database:refuse_plain"]

-- Adds a function that a plain connection lacks.
local function add_method(definition)
  local name, run = definition[1], definition.run
  definition.run = function(db, ...)
    refuse_plain(db, name)
    return run(db, ...)
  end
  module.method("Database", definition)
end

-- What a server is --------------------------------------------------------------------------------------------------

local function limit(options)
  return { timeout = options.timeout }
end

local function server_of(db, options)
  local version = db:one("SELECT VERSION() AS version", nil, limit(options)).version
  local major, minor, patch = version:match("^(%d+)%.(%d+)%.(%d+)")
  if not major then
    error(native.new_error("mysql.unknown_version", ("the server reports the version %q, which does not begin with"
      .. " N.N.N: "
      .. "its replication commands are unknown"):format(version), { target = tostring(db) }), 0)
  end
  local number = tonumber(major) * 10000 + tonumber(minor) * 100 + tonumber(patch)
  return { mariadb = version:find("MariaDB", 1, true) ~= nil, number = number, version = version }
end

-- MySQL supports REPLICA since 8.0.22, and only that since 8.4. Every MariaDB still supports SLAVE.
local function says_replica(server)
  return not server.mariadb and server.number >= 80022
end

local function status_statement(server)
  if server.mariadb then return "SHOW ALL SLAVES STATUS" end
  return says_replica(server) and "SHOW REPLICA STATUS" or "SHOW SLAVE STATUS"
end

local function plain(rows)
  local list = {}
  for i, row in ipairs(rows) do
    local copy = {}
    for name, value in pairs(row) do copy[name] = value end
    list[i] = copy
  end
  return list
end

local function channels(db, options)
  return normalize(plain(db:query(status_statement(server_of(db, options)), nil, limit(options))))
end

local function pick(statuses, options)
  if options.channel then
    for _, status in ipairs(statuses) do
      if status.channel == options.channel then return status end
    end
    return nil
  end
  if #statuses > 1 then
    local names = {}
    for i, status in ipairs(statuses) do names[i] = string.format("%q", status.channel) end
    error(native.new_error("mysql.several_channels",
      "the server replicates over the channels " .. table.concat(names, ", ") .. "; name one as {channel = NAME}"), 0)
  end
  return statuses[1]
end

add_method { "replica_status",
  params = { { "options", "ChannelOptions?", "which channel" } },
  returns = "ReplicaStatus?", returns_doc = "nil: the server is not a replica",
  waits = true, raises = { "mysql.several_channels", "mysql.access", "mysql.unreachable" },
  doc = "Query the state of replication, in the same form for MySQL 5.6 to 9 and MariaDB (tested with servers of MySQL "
    .. "9.7, MariaDB 10.11 and 11.8; for others with answers from manuals and bug reports)",
  run = function(db, options) return pick(channels(db, options), options) end,
}

add_method { "replica_channels",
  params = { { "options", "CallOptions?", "how long to wait" } },
  returns = "ReplicaStatus[]", returns_doc = "one record for each channel",
  waits = true, raises = { "mysql.access", "mysql.unreachable" },
  doc = "Query the state of replication for all channels",
  run = channels,
}

-- Changes -----------------------------------------------------------------------------------------------------------

local THREADS = { both = "", io = " IO_THREAD", applier = " SQL_THREAD" }

local function quoted_channel(channel)
  if channel:find("[\\%z]") then
    error(native.new_error("usage.argument",
      ("the channel %q has a backslash or NUL byte in its name, which servers interpret differently")
        :format(channel)), 0)
  end
  return "'" .. channel:gsub("'", "''") .. "'"
end

-- The default channel. Without a channel, MySQL would act on all of them. nil: there is only one.
local function default_channel(db, options)
  local statuses = channels(db, options)
  if #statuses < 2 then return nil end
  for _, status in ipairs(statuses) do
    if status.channel == "" then return "" end
  end
  pick(statuses, options)  -- raises, because none of them is the default channel
end

local function thread_statement(db, verb, options)
  local server = server_of(db, options)
  local noun = says_replica(server) and " REPLICA" or " SLAVE"
  if server.mariadb then
    return verb .. noun .. (options.channel and " " .. quoted_channel(options.channel) or "")
      .. THREADS[options.thread]
  end
  local channel = options.channel or default_channel(db, options)
  return verb .. noun .. THREADS[options.thread] .. (channel and " FOR CHANNEL " .. quoted_channel(channel) or "")
end

for _, verb in ipairs { "start", "stop" } do
  add_method { verb .. "_replica",
    params = { { "options", "ReplicaThreadOptions?", "thread and channel" } },
    effect = "change", repeatable = true, waits = true,
    raises = { "mysql.several_channels", "mysql.access", "mysql.statement", "mysql.unreachable" },
    doc = verb == "start" and "Start the threads of a replica" or "Stop the threads of a replica",
    run = function(db, options)
      db:execute(thread_statement(db, verb:upper(), options), nil, { repeatable = true, timeout = options.timeout })
    end,
  }
end

-- The value of a server variable as text; nil: no such variable.
local function variable_of(db, name, options)
  local row = db:one("SHOW GLOBAL VARIABLES WHERE Variable_name = ?", { name }, limit(options))
  return row and row.Value
end

-- Names of the same variable in MariaDB, MySQL, and MySQL from 8.0.26 on.
local APPLIERS = { "slave_parallel_threads", "slave_parallel_workers", "replica_parallel_workers" }

-- The server's name for the variable; `name` itself if there is no other.
local function name_on(db, name, options)
  local known = false
  for _, other in ipairs(APPLIERS) do known = known or other == name:lower() end
  if not known or variable_of(db, name, options) then return name end
  for _, other in ipairs(APPLIERS) do
    if variable_of(db, other, options) then return other end
  end
  return name
end

add_method { "set_read_only",
  params = {
    { "wanted", "boolean", "true: only replication may change data" },
    { "options", "CallOptions?", "how long to wait" },
  },
  effect = "change", repeatable = true, waits = true,
  raises = { "mysql.access", "mysql.unreachable", "mysql.statement" },
  doc = "Make the server read-only or writable; with super_read_only, if supported, also for administrators",
  run = function(db, wanted, options)
    local value = wanted and "ON" or "OFF"
    -- Setting super_read_only ON also sets read_only; setting read_only OFF also clears super_read_only.
    local name = wanted and variable_of(db, "super_read_only", options) and "super_read_only" or "read_only"
    db:execute("SET GLOBAL " .. name .. " = " .. value, nil, { repeatable = true, timeout = options.timeout })
  end,
}

add_method { "variables",
  params = {
    { "pattern", "string?", "a pattern for LIKE: \"%timeout%\"; default: all" },
    { "options", "CallOptions?", "how long to wait" },
  },
  returns = "table<string, any>", returns_doc = "name -> value as text",
  waits = true, raises = { "mysql.access", "mysql.unreachable" },
  doc = "Read the server's global variables. The number of parallel appliers is also available under the names of"
    .. " other "
    .. "servers: slave_parallel_threads, slave_parallel_workers, replica_parallel_workers",
  run = function(db, pattern, options)
    local values = {}
    local all = "SHOW GLOBAL VARIABLES WHERE Variable_name LIKE ?"
    for _, row in ipairs(db:query(all, { pattern or "%" }, limit(options))) do
      values[row.Variable_name] = row.Value
    end
    if pattern and next(values) == nil then
      values[pattern] = variable_of(db, name_on(db, pattern, options), options)
    end
    return values
  end,
}

add_method { "set_global",
  params = {
    { "name", "string", "the variable" },
    { "value", "any", "its new value" },
    { "options", "CallOptions?", "how long to wait" },
  },
  effect = "change", repeatable = true, waits = true,
  raises = { "mysql.access", "mysql.unreachable", "mysql.statement" },
  doc = "Set a global variable until the server restarts. The number of parallel appliers can also be set by "
    .. "the names of other servers, see variables()",
  run = function(db, name, value, options)
    if not name:match("^[%w_.]+$") then
      error(native.new_error("usage.argument", string.format("%q is not a name of a variable", name)), 0)
    end
    db:execute("SET GLOBAL " .. name_on(db, name, options) .. " = ?", { value },
      { repeatable = true, timeout = options.timeout })
  end,
}

-- Waiting -----------------------------------------------------------------------------------------------------------

-- "bin.999999" comes before "bin.1000000".
local function is_behind(file, other)
  local number, other_number = tonumber(file:match("%.(%d+)$")), tonumber(other:match("%.(%d+)$"))
  if not number or not other_number then return file < other end
  return number < other_number
end

-- How to check that a replica has reached the primary's current position: the position, and a function that checks it.
-- `server` is the primary, which may be older than the replica and may need older commands.
local function place_of(primary, server, status)
  if server.mariadb and status.uses_gtid then
    local gtid = primary:one("SELECT @@GLOBAL.gtid_binlog_pos AS gtid").gtid
    return gtid, function(replica)
      return gtid == "" or replica:one("SELECT MASTER_GTID_WAIT(?, 0) AS answer", { gtid }).answer == 0
    end
  end
  if status.uses_gtid then
    local gtid = primary:one("SELECT @@GLOBAL.gtid_executed AS gtid").gtid
    return gtid, function(replica)
      return replica:one("SELECT GTID_SUBSET(?, @@GLOBAL.gtid_executed) AS answer", { gtid }).answer == 1
    end
  end
  local binary_log = server.mariadb == false and server.number >= 80200
  local row = primary:one(binary_log and "SHOW BINARY LOG STATUS" or "SHOW MASTER STATUS")
  if not row then
    error(native.new_error("mysql.not_a_primary",
      "the primary writes no binary log, so replicas cannot catch up with it"), 0)
  end
  return row.File .. ":" .. tostring(row.Position), function(_, now)
    local file, position = now.applied.file, now.applied.position
    return is_behind(row.File, file) or (file == row.File and position >= row.Position)
  end
end

module.error("mysql.not_a_primary", "the server writes no binary log", "switch on log_bin, or connect to the primary")

local function seen_of(status)
  return ("%s applied of %s; io %s, applier %s, lag %s"):format(
    status.applied_gtid or status.applied.file .. ":" .. tostring(status.applied.position),
    status.primary_host .. ":" .. tostring(status.primary_port), status.io, status.applier,
    status.lag and tostring(status.lag) .. " s" or "unknown")
end

local function fail_if_broken(status)
  local which = status.applier == "stopped" and "applier" or status.io == "stopped" and "io"
  if not which then return end
  local failure = status[which .. "_error"]
  local said = failure and (": " .. failure.message .. " [" .. tostring(failure.errno) .. "]") or ", without an error"
  local broken = native.new_error("mysql.replication_broken",
    "the " .. which .. " thread is stopped" .. said .. "; it cannot catch up", { detail = status })
  error(broken, 0)
end

add_method { "wait_caught_up",
  params = {
    { "primary", "Database", "the primary of the replica" },
    { "options", "CatchUpOptions?", "timeout and interval" },
  },
  returns = "ReplicaStatus", returns_doc = "the state of replication at the end",
  waits = true,
  raises = { "wait.timeout", "mysql.not_a_replica", "mysql.not_a_primary", "mysql.replication_broken" },
  doc = "Wait until the replica has applied everything that the primary has now; raises at once if a thread is stopped",
  run = function(db, primary, options)
    -- In a plan the wait could not end, because planned changes are not made.
    if native.is_plan() and native.planned_changes() > 0 then return native.unknown("the status of the replica") end
    local began = native.now()
    local function look()
      local status = pick(channels(db, options), options)
      if not status then
        error(native.new_error("mysql.not_a_replica", "the server does not replicate from anywhere"), 0)
      end
      fail_if_broken(status)
      return status
    end
    -- Polls look_at() until it returns true; raises wait.timeout with `what`.
    local function wait(what, look_at)
      local left = math.max(options.timeout - (native.now() - began), 0)
      local done, seen = native.internal("waiting").until_true(left, options.every, look_at)
      if done then return end
      error(native.new_error("wait.timeout", "waited " .. native.duration_text(options.timeout) .. " for " .. what
        .. (seen and "; last seen: " .. seen or ""), { target = tostring(db), detail = { seen = seen } }), 0)
    end
    -- Both servers are queried inside the wait, because each of them may not answer.
    local place, reached, status
    wait("the positions of the primary and the replica", function()
      place, reached = place_of(primary, server_of(primary, options), look())
      return true
    end)
    wait("the replica to apply " .. place, function()
      status = look()
      return reached(db, status), seen_of(status)
    end)
    return status
  end,
}

return { channels = channels, server_of = server_of }
