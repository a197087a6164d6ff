-- Topology of several servers: which are writable, which replicate from which, and problems.
local native = ...

local declare = native.internal("declare")
local replication = native.internal("mysql/replication")

local module = declare.module("mysql", "MySQL and MariaDB: queries, changes, replication")

module.record("TopologyOptions", "Options for checking a topology", {
  { "max_lag", "integer", "maximum replication lag in seconds", default = 30 },
  { "timeout", "duration", "timeout of each query", default = "10s" },
})
module.record("TopologyMember", "One server of a topology", {
  { "name", "string", "its name in `servers`", required = true },
  { "reachable", "boolean", "it answered", required = true },
  { "error", "any", "why it did not answer, or did not report its replication" },
  { "version", "string", "its version" },
  { "server_id", "string", "its server_id" },
  { "writable", "boolean", "true: read_only is off" },
  { "replicates_from", "string",
    "its primary: name of the member, or HOST:PORT of another server; the first if there are several" },
  { "primaries", "string[]", "its primaries for all channels, in the order of `replicas`" },
  { "replicas", "ReplicaStatus[]", "its replication, one record for each channel" },
  { "gtid", "string", "GTIDs in its binary log, or executed GTIDs" },
  { "history", "string", "MariaDB: for each originating server the last GTID in the binary log" },
})
module.record("Topology", "The topology of several servers", {
  { "members", "TopologyMember[]", "all servers, sorted by name", required = true },
  { "writable", "string[]", "names of writable servers", required = true },
  { "problems", "string[]", "problems as texts; empty: none", required = true },
})

-- MariaDB has two variables: one with the last transaction of each domain, one with that of each server.
local function read_gtids(db, mariadb, limit)
  local gtids = mariadb and "@@GLOBAL.gtid_binlog_pos AS gtid, @@GLOBAL.gtid_binlog_state AS history"
    or "@@GLOBAL.gtid_executed AS gtid, NULL AS history"
  return native.globals.require("ops").try(function() return db:one("SELECT " .. gtids, nil, limit) end,
    { "mysql.*" }) or {}
end

local function describe_server(db, options)
  local limit = { timeout = options.timeout }
  local server = replication.server_of(db, options)
  local row = db:one(
    "SELECT @@server_id AS id, @@GLOBAL.read_only AS read_only, @@hostname AS hostname, @@port AS port", nil, limit)
  local replicas, denied = native.globals.require("ops").try(function() return replication.channels(db, options) end,
    { "mysql.access" })
  local position = read_gtids(db, server.mariadb, limit)
  return {
    reachable = true, version = server.version, mariadb = server.mariadb,
    server_id = tostring(row.id), port = row.port, hostname = row.hostname,
    writable = row.read_only == 0 or row.read_only == "OFF" or row.read_only == "0",
    gtid = position.gtid, history = position.history, replicas = replicas, error = denied,
  }
end

-- The member that is the replica's primary: by its server_id, else by its address.
local function member_of(members, status)
  for _, member in ipairs(members) do
    if member.reachable and status.primary_server_id and member.server_id == status.primary_server_id then
      return member.name
    end
  end
  for _, member in ipairs(members) do
    if member.reachable and member.hostname == status.primary_host and member.port == status.primary_port then
      return member.name
    end
  end
  return status.primary_host .. ":" .. tostring(status.primary_port)
end

local function problems_of_channel(member, primary, status, options, add)
  local function failure(thread, err)
    if err then return ": " .. err.message .. " [" .. tostring(err.errno) .. "]" end
    return thread == "stopped" and ", without an error" or ""
  end
  if status.io ~= "running" then
    add("%s: the I/O thread for %s is %s%s", member.name, primary, status.io,
      failure(status.io, status.io_error))
  end
  if status.applier ~= "running" then
    add("%s: the applier thread is %s%s", member.name, status.applier,
      failure(status.applier, status.applier_error))
  end
  if status.lag and status.lag > options.max_lag + status.delay then
    add("%s: %s s behind", member.name, tostring(status.lag))
  end
end

-- The last transaction of each domain and server: "0-1-105,0-2-7" becomes {["0-1-"] = 105, ["0-2-"] = 7}.
local function last_of_each(state)
  local last = {}
  for origin, number in state:gmatch("(%d+%-%d+%-)(%d+)") do last[origin] = tonumber(number) end
  return last
end

-- Transactions that began on a MariaDB replica and that its primaries do not have.
local function own_transactions(replica, had)
  local own = {}
  for origin, number in pairs(last_of_each(replica.history)) do
    local is_own = origin:match("%-(%d+)%-") == replica.server_id
    if is_own and number > (had[origin] or 0) then own[#own + 1] = origin .. ("%d"):format(number) end
  end
  table.sort(own)
  return #own > 0 and table.concat(own, ",") or nil
end

-- `now` has the transactions of its primaries. Query them after the replica: then everything that came from a primary
-- is included, even if new transactions arrive meanwhile.
local function errant_of(replica, now, replica_db, limit)
  if replica.mariadb then
    local had = {}
    for _, position in ipairs(now) do
      if not position.history then return nil end
      for origin, number in pairs(last_of_each(position.history)) do
        had[origin] = math.max(had[origin] or 0, number)
      end
    end
    return replica.history and own_transactions(replica, had)
  end
  local sets = {}
  for i, position in ipairs(now) do
    if not position.gtid then return nil end
    sets[i] = position.gtid
  end
  if not replica.gtid or replica.gtid == "" then return nil end
  local gtids = { replica.gtid, table.concat(sets, ",") }
  local only = replica_db:one("SELECT GTID_SUBTRACT(?, ?) AS only_here", gtids, limit).only_here
  return only ~= "" and only or nil
end

-- True for replication in both directions, where each side may have transactions that the other has not fetched yet.
local function is_pair(member, primary)
  for _, name in ipairs(primary.primaries or {}) do
    if name == member.name then return true end
  end
  return false
end

local function problem_of_transactions(member, by_name, databases, limit, add)
  local now = {}
  for i, name in ipairs(member.primaries) do
    local primary = by_name[name]
    if not (primary and primary.reachable) or is_pair(member, primary) then return end
    now[i] = read_gtids(databases[name], primary.mariadb, limit)
  end
  local errant = #now > 0 and errant_of(member, now, databases[member.name], limit)
  if errant then
    add("%s: has transactions that %s lacks: %s", member.name, table.concat(member.primaries, ", "), errant)
  end
end

local function find_problems(members, databases, options)
  local problems, writable = {}, {}
  local function add(...) problems[#problems + 1] = string.format(...) end
  local by_name, known = {}, 0
  for _, member in ipairs(members) do
    by_name[member.name] = member
    if not member.reachable then
      local silent = member.error.code == "mysql.unreachable" or member.error.code == "mysql.timeout"
      add(silent and "%s: does not answer: %s" or "%s: cannot be queried: %s", member.name, member.error.message)
    else
      if member.error then add("%s: does not report its replication: %s", member.name, member.error.message) end
      known = known + 1
      if member.writable then writable[#writable + 1] = member.name end
    end
  end
  if known > 0 and #writable == 0 then add("no server is writable") end
  if #writable > 1 then add("%d servers are writable: %s", #writable, table.concat(writable, ", ")) end
  local limit = { timeout = options.timeout }
  for _, member in ipairs(members) do
    for i, status in ipairs(member.replicas or {}) do
      problems_of_channel(member, member.primaries[i], status, options, add)
    end
    if member.replicas then
      problem_of_transactions(member, by_name, databases, limit, add)
      if #member.replicas == 0 and not member.writable then
        add("%s: is read-only and not a replica", member.name)
      end
    end
  end
  return problems, writable
end

module.fn { "topology",
  params = {
    { "servers", "table<string, Database>", "name -> server" },
    { "options", "TopologyOptions?", "limits and timeout" },
  },
  returns = "Topology",
  waits = true,
  doc = "Query all servers in parallel: which are writable, which replicate from which, and problems",
  run = function(servers, options)
    local names = {}
    for name in pairs(servers) do names[#names + 1] = name end
    table.sort(names)
    local answers = native.internal("fan_out").each(names, { on_error = "collect", parallel = 32 }, function(name)
      return describe_server(servers[name], options)
    end)
    local members = {}
    for i, answer in ipairs(answers) do
      local member = answer.ok and answer.value or { reachable = false, error = answer.error }
      member.name = names[i]
      members[i] = member
    end
    for _, member in ipairs(members) do
      if member.replicas then
        member.primaries = {}
        for i, status in ipairs(member.replicas) do member.primaries[i] = member_of(members, status) end
        member.replicates_from = member.primaries[1]
      end
    end
    local problems, writable = find_problems(members, servers, options)
    return { members = members, writable = writable, problems = problems }
  end,
}

return module.exports.topology
