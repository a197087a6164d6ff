-- Topology of several servers: which are writable, which replicate from which, and problems.
local native = ...

local host_group = native.internal("inventory/host_group")
local declare = native.internal("declare")
local gtid = native.internal("mysql/gtid")
local new_reader = native.internal("mysql/topology_member")
local route = native.internal("mysql/route")

local module = declare.module("mysql", "MySQL and MariaDB: queries, changes, replication")

module.record("TopologyOptions", "Options for checking a topology", {
  { "max_lag", "integer", "maximum replication lag in seconds", default = 30 },
  { "allow_filters", "boolean", "true: replication filters are intended. Those that only ignore system schemas are"
    .. " never a problem", default = false },
  { "timeout", "duration", "timeout of each query; a tenth of it, or 500ms, on a server where one has timed out",
    default = "10s" },
})
module.record("TopologyMember", "One server of a topology", {
  { "name", "string", "its name in `servers`", required = true },
  { "reachable", "boolean", "it answered", required = true },
  { "error", "any", "why it did not answer. With `reachable`: why a query failed or timed out, so that its fields "
    .. "are nil, or `filters` is incomplete" },
  { "version", "string", "its version" },
  { "server_id", "string", "its server_id" },
  { "server_uuid", "string", "its server_uuid; MySQL only" },
  { "writable", "boolean", "true: read_only is off; nil: unknown" },
  { "replicates_from", "string",
    "its primary: name of the member, or HOST:PORT of another server; the first if there are several" },
  { "primaries", "string[]", "its primaries for all channels, in the order of `replicas`" },
  { "replicas", "ReplicaStatus[]", "its replication, one record for each channel" },
  { "gtid", "string", "GTIDs in its binary log, or executed GTIDs" },
  { "history", "string", "MariaDB: for each originating server the last GTID in the binary log" },
  { "executed", "string", "what it has written or applied, as in Database:gtids" },
  { "received", "string", "`executed`, and what waits in its relay logs" },
  { "errant", "string", "GTIDs that it has and its primaries lack; empty: none. If they do not answer: those that it "
    .. "wrote itself and no other member has. nil: it is no replica, or there is nothing to compare with" },
  { "filters", "string[]", "filters of its channels and of its binary log: \"Binlog_Ignore_DB = logs\"" },
  { "semi_sync", "SemiSync", "nil: the server has no plugin for it" },
  { "waiting", "integer", "MariaDB: seconds for which a commit has waited for an acknowledgement; nil: less than one" },
})
module.record("Topology", "The topology of several servers", {
  { "members", "TopologyMember[]", "all servers, sorted by name", required = true },
  { "writable", "string[]", "names of writable servers", required = true },
  { "problems", "string[]", "problems as texts; empty: none", required = true },
})

-- The true primary --------------------------------------------------------------------------------------------------

-- Servers of different pairs often have the same server_id. MySQL also has a UUID; MariaDB lists its replicas.
local function is_identified(primary, reader, replica, status)
  -- After CHANGE MASTER, MariaDB reports the former primary's id until it has connected.
  if not primary.server_id or primary.server_id ~= status.primary_server_id or status.received.file == "" then
    return false
  end
  if primary.server_uuid and status.primary_uuid then return primary.server_uuid == status.primary_uuid end
  local is_connected = status.io == "running" and (status.io_state or ""):find("^Waiting for master to send")
  local connected = primary.mariadb and is_connected and reader:replica_ids()
  return not connected or connected[replica.server_id] == true
end

-- A server that does not answer is known only by the address of its handle.
local function has_address(primary, primary_db, replica_db, status)
  if primary.hostname == status.primary_host and primary.port == status.primary_port then return true end
  local function address_of(db)
    local host, port = tostring(db):gsub(" via .*", ""):match("@%[?([^@]-)%]?:(%d+)>?$")
    return host, tonumber(port)
  end
  local host, port = address_of(primary_db)
  if host ~= status.primary_host or port ~= status.primary_port then return false end
  return not route.is_loopback(host)
    or route.via(primary_db) == route.via(replica_db) and route.is_loopback(address_of(replica_db) or host)
end

-- The member that is the replica's primary: by its identity, else by its address.
local function member_of(members, readers, replica, status)
  for _, member in ipairs(members) do
    if member ~= replica and is_identified(member, readers[member.name], replica, status) then
      return member.name
    end
  end
  for _, member in ipairs(members) do
    -- A connected replica knows whom it talks to.
    local is_other = member.server_id and status.io == "running" and status.received.file ~= ""
    if not is_other and has_address(member, readers[member.name].db, readers[replica.name].db, status) then
      return member.name
    end
  end
  return status.primary_host .. ":" .. tostring(status.primary_port)
end

-- Errant transactions -----------------------------------------------------------------------------------------------

local function is_own(member, origin)
  if member.mariadb then return origin:match("%d+$") == member.server_id end
  return origin:sub(1, 36) == member.server_uuid
end

-- The others are queried again, after the member: then they have everything that came from them, even if new
-- transactions arrive meanwhile. Returns also whether they were its primaries.
local function errant_of(member, members, by_name, readers)
  local others, sending, are_primaries = {}, {}, true
  for i, name in ipairs(member.primaries) do
    others[i], sending[name] = by_name[name], member.replicas[i].io == "running"
    are_primaries = are_primaries and by_name[name] ~= nil and by_name[name].reachable
  end
  local had
  for _, other in ipairs(are_primaries and others or members) do
    if other ~= member and other.reachable and other.mariadb == member.mariadb then
      local executed = are_primaries and other.executed and readers[other.name]:executed_later(other.mariadb)
        or other.executed
      if not executed then return nil end
      had = gtid.union(had or "", executed)
    end
  end
  if not had or not member.executed then return nil end
  local known = gtid.parse(had)
  return gtid.filter(gtid.subtract(member.executed, had), function(origin)
    if is_own(member, origin) or not are_primaries then return is_own(member, origin) end
    for _, other in ipairs(others) do
      -- MySQL sends a transaction before it counts as executed.
      if sending[other.name] and not other.mariadb and is_own(other, origin) then return false end
    end
    -- A MariaDB that was seeded from a dump may not know the servers that wrote before it.
    return not member.mariadb or known[origin] ~= nil
  end), are_primaries
end

-- Problems ----------------------------------------------------------------------------------------------------------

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

-- True for replication in both directions, where each side may have transactions that the other has not fetched yet.
local function is_pair(member, primary)
  for _, name in ipairs(primary.primaries or {}) do
    if name == member.name then return true end
  end
  return false
end

local function problem_of_transactions(member, members, by_name, readers, add)
  local errant, are_primaries = errant_of(member, members, by_name, readers)
  member.errant = errant
  for _, name in ipairs(are_primaries and member.primaries or {}) do
    if is_pair(member, by_name[name]) then
      if member.writable then member.errant = "" end
      return
    end
  end
  if errant and errant ~= "" then
    add("%s: has transactions that %s lacks: %s", member.name,
      are_primaries and table.concat(member.primaries, ", ") or "every other server", errant)
  end
end

-- True if the member gets the changes of a writable server, or if another problem says why not.
local function is_fed(member, by_name, visited)
  if not member or visited[member] then return false end
  visited[member] = true
  if member.writable or not member.primaries or #member.primaries == 0 then return true end
  for _, name in ipairs(member.primaries) do
    if is_fed(by_name[name], by_name, visited) then return true end
  end
  return false
end

local SYSTEM_SCHEMAS = { mysql = true, sys = true, information_schema = true, performance_schema = true }

--- False if the filters only ignore system schemas, which is common and drops no data of the applications.
local function drops_data(filters)
  for _, filter in ipairs(filters) do
    local names = filter:match("Ignore_%a+ = (.*)")
    for name in (names or "?"):gmatch("[^,]+") do
      if not SYSTEM_SCHEMAS[name:match("^%s*([^.]*)")] then return true end
    end
  end
  return false
end

local function problems_of_settings(member, members, options, add)
  if drops_data(member.filters) and not options.allow_filters then
    add("%s: filters what is replicated: %s", member.name, table.concat(member.filters, "; "))
  end
  local semi_sync = member.writable and member.semi_sync
  if semi_sync and semi_sync.primary_enabled and not semi_sync.primary_active then
    add("%s: semi-synchronous replication has fallen back to asynchronous", member.name)
  elseif semi_sync and semi_sync.primary_enabled and semi_sync.replicas < semi_sync.required then
    add("%s: commits wait for %d semi-synchronous replicas, and %d are connected", member.name, semi_sync.required,
      semi_sync.replicas)
  elseif member.waiting then
    add("%s: a commit has waited %s s for an acknowledgement", member.name, tostring(member.waiting))
  end
  for _, other in ipairs(members) do
    if other == member then break end
    if member.server_id and other.server_id == member.server_id then
      add("%s: has the server_id %s, as %s has", member.name, member.server_id, other.name)
    end
  end
end

local function find_problems(members, readers, options)
  local problems, writable = {}, {}
  local function add(...) problems[#problems + 1] = string.format(...) end
  local by_name, known, is_unknown = {}, 0, false
  for _, member in ipairs(members) do
    by_name[member.name] = member
    if not member.reachable then
      local silent = member.error.code == "mysql.unreachable" or member.error.code == "mysql.timeout"
      add(silent and "%s: does not answer: %s" or "%s: cannot be queried: %s", member.name, member.error.message)
    else
      if member.error then add("%s: does not report its replication: %s", member.name, member.error.message) end
      known, is_unknown = known + 1, is_unknown or member.writable == nil
      if member.writable then writable[#writable + 1] = member.name end
    end
  end
  if known > 0 and not is_unknown and #writable == 0 then add("no server is writable") end
  if #writable > 1 then add("%d servers are writable: %s", #writable, table.concat(writable, ", ")) end
  for _, member in ipairs(members) do
    for i, status in ipairs(member.replicas or {}) do
      problems_of_channel(member, member.primaries[i], status, options, add)
    end
    if member.replicas and #member.replicas > 0 then
      problem_of_transactions(member, members, by_name, readers, add)
      if #writable > 0 and not is_fed(member, by_name, {}) then
        add("%s: replicates from %s, not from the writable %s", member.name, table.concat(member.primaries, ", "),
          table.concat(writable, " or "))
      end
    elseif member.replicas and member.writable == false then
      add("%s: is read-only and not a replica", member.name)
    end
    if member.reachable then problems_of_settings(member, members, options, add) end
  end
  return problems, writable
end

module.fn { "topology",
  params = {
    { "servers", "table<string, Database>", "\"@GROUP\", a list of hosts, or name -> server" },
    { "options", "TopologyOptions?", "limits and timeout" },
  },
  returns = "Topology",
  waits = true,
  doc = "Query all servers in parallel: which are writable, which replicate from which, and problems: stopped "
    .. "threads, lag, errant transactions, a wrong primary, filters, equal server_ids, and broken semi-sync",
  run = function(servers, options)
    local names, readers = {}, {}
    for name, db in pairs(servers) do names[#names + 1], readers[name] = name, new_reader(db, options) end
    table.sort(names)
    for _, name in ipairs(names) do native.internal("mysql/redirects").require_own_server(servers[name]) end
    local answers = native.internal("fan_out").each(names, { on_error = "collect", parallel = 128 }, function(name)
      return readers[name]:describe()
    end)
    local members = {}
    for i, answer in ipairs(answers) do
      -- In a plan, a server that an earlier change starts has neither an answer nor an error.
      if not answer.ok and not answer.error then return native.unknown("the topology") end
      local member = answer.ok and answer.value or { reachable = false, error = answer.error }
      member.name = names[i]
      members[i] = member
    end
    for _, member in ipairs(members) do
      if member.replicas then
        member.primaries = {}
        for i, status in ipairs(member.replicas) do
          member.primaries[i] = member_of(members, readers, member, status)
        end
        member.replicates_from = member.primaries[1]
      end
    end
    local problems, writable = find_problems(members, readers, options)
    return { members = members, writable = writable, problems = problems }
  end,
}

---@param member inventory.GroupMember
---@return any
local function connect(member) return native.globals.require("mysql").connect(host_group.listed(member)) end

local of_servers = module.exports.topology
return function(servers, ...) return of_servers(host_group.connect(servers, connect, "mysql") or servers, ...) end
