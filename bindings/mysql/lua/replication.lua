-- Replication of one server: its state, starting and stopping.
local native = ...

local declare = native.internal("declare")

local module = declare.module("mysql", "MySQL and MariaDB: queries, changes, replication")
local normalize = native.hidden("mysql").normalize_replica_status

module.error("mysql.several_channels", "the server replicates over several channels", "name one: {channel = NAME}")
module.error("mysql.unknown_version", "the server's VERSION() is not like 8.0.36 or 10.11.6-MariaDB",
  "set the option `version` of the server or its proxy to a value that begins with N.N.N")

module.record("CallOptions", "How long to wait", {
  { "timeout", "duration", "timeout of each query; default: the connection's, or 60s" },
})
module.record("ChannelOptions", "Options for a replication channel", {
  { "channel", "string", "MySQL's channel or MariaDB's connection; required if there are several" },
  { "timeout", "duration", "timeout of each query; default: the connection's, or 60s" },
})
module.record("ReplicaThreadOptions", "What to start or stop", {
  { "channel", "string", "MySQL's channel or MariaDB's connection; default: the only or the default one" },
  { "thread", '"both"|"io"|"applier"', "which thread", default = "both" },
  { "timeout", "duration", "timeout of each statement; default: the connection's, or 60s" },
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

-- Text to append to the error of MySQL's coordinator, which names neither table nor key. Workers that only stopped
-- because of the failed one have other error numbers.
local function worker_error(db, status, options)
  local rows, denied = native.globals.require("ops").try(function()
    return db:query("SELECT LAST_ERROR_MESSAGE AS message FROM performance_schema.replication_applier_status_by_worker "
      .. "WHERE CHANNEL_NAME = ? AND LAST_ERROR_NUMBER = ? ORDER BY WORKER_ID",
      { status.channel, status.applier_error.errno }, limit(options))
  end, { "mysql.access", "mysql.unknown_table" })
  if denied then return " The worker's error cannot be read: " .. denied.detail.message end
  local chosen = rows[1]
  for _, row in ipairs(rows) do
    local worker = row.message:match("^Worker %d+ failed")
    if worker and status.applier_error.message:find(worker, 1, true) then chosen = row end
  end
  return chosen and " The worker's error: " .. chosen.message or ""
end

local function channels(db, options)
  local rows = plain(db:query(status_statement(server_of(db, options)), nil, limit(options)))
  local statuses = normalize(rows)
  for i, status in ipairs(statuses) do
    if status.applier_error and status.applier_error.in_worker then
      rows[i].Last_SQL_Error = rows[i].Last_SQL_Error .. worker_error(db, status, options)
      statuses[i] = normalize({ rows[i] })[1]
    end
  end
  return statuses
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
    .. "5.7, 8.0, 8.4 and 9.7, MariaDB 10.11 and 11.8; for others with answers from manuals and bug reports)",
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

return { add_method = add_method, channels = channels, limit = limit, pick = pick, server_of = server_of,
  says_replica = says_replica }
