-- Derives from the model the facts that a survey would read.
--
-- It assumes that a survey sees an emptied server, a lock, and where the binary log of a seeded server begins. Without
-- ssh, it sees the full disk of a replica by the state of its threads, and that of a primary only as waiting commits.
local mysql, servers = require "mysql", require "products.mysql_ha.states.servers"

local survey = {}

local function origin_of(world, id) return world.is_mariadb and id or id:rep(8) .. "-0000-0000-0000-000000000000" end

local texts = { [true] = {}, [false] = {} }

--- The GTIDs of transactions[first..last], and of further lists, as the product prints them.
local function gtids(world, transactions, first, last, ...)
  local keys = {}
  for i = first, last do keys[#keys + 1] = transactions[i].key end
  for _, more in ipairs { ... } do
    for _, one in ipairs(more) do keys[#keys + 1] = one.key end
  end
  local key, known = table.concat(keys, ","), texts[world.is_mariadb]
  known[key] = known[key] or mysql.gtid_union(key:gsub("(%d+)%-(%d+)", function(id, number)
    return world.is_mariadb and ("0-%s-%s"):format(id, number) or origin_of(world, id) .. ":" .. number
  end), "")
  return known[key]
end

local function exceeds(set, other) return set ~= other and mysql.gtid_subtract(set, other) ~= "" end

--- Whether a set of GTIDs includes a transaction.
function survey.includes(world, set, transaction)
  return mysql.gtid_subtract(gtids(world, { transaction }, 1, 1), set) == ""
end

local function answers(server) return server.process == "up" and not server.is_hidden end

local function has_gtid(world, server, transaction)
  if not world.is_mariadb then return servers.find(server.log, transaction.key) ~= nil end
  return servers.highest(server.log, transaction.origin) >= transaction.number
end

--- As mysql.topology: what the source lacks; if that is silent, the server's own transactions that no other has.
--- It is unknown if no other server answers.
local function errant_of(world, server)
  local source, errant, is_alone = server.channel.source, {}, true
  for _, other in ipairs(world) do is_alone = is_alone and (other == server or not answers(other)) end
  if is_alone then return nil end
  for _, one in ipairs(server.log) do
    local is_errant = one.origin == server
    if answers(source) then
      is_errant = not has_gtid(world, source, one)
        and (is_errant or not world.is_mariadb or servers.highest(source.log, one.origin) > 0)
    end
    for _, other in ipairs(is_errant and not answers(source) and world or {}) do
      if other ~= server and answers(other) and has_gtid(world, other, one) then is_errant = false end
    end
    if is_errant then errant[#errant + 1] = one end
  end
  return gtids(world, errant, 1, #errant), errant
end

local function failure(errno) return errno and { errno = errno, message = "error " .. errno } end

local function channel_of(world, server)
  local channel = server.channel
  local source, is_connected = channel.source, servers.is_connected(server)
  local is_identified = not channel.has_alias or answers(source) and channel.origin ~= nil and channel.file ~= nil
  local lag = channel.relay[1] and (server.is_locked and 1000 or channel.delay + 1) or 0
  return {
    source = is_identified and source.name or nil, host = channel.has_alias and "alias" or source.name, port = 3306,
    origin = channel.origin and origin_of(world, source.id), delay = channel.delay,
    io = not channel.io and "stopped" or (is_connected or source.is_heard) and "running" or "connecting",
    applier = channel.applier and "running" or "stopped", lag = is_connected and channel.applier and lag or nil,
    io_error = failure(channel.io_errno or channel.io and not is_connected and not source.is_heard and 2003 or nil),
    applier_error = failure(channel.errno), file = channel.file and "binlog.00000" .. channel.file or "",
    position = channel.position, applied = world.is_mariadb and gtids(world, {}, 1, 0, { server.applied }) or nil,
  }
end

--- MariaDB has semi-sync built in. MySQL has the plugins only where the site uses them.
local function semi_sync_of(world, server)
  if not world.is_mariadb and not world.is_lossless then return nil end
  return { primary_enabled = server.waits or false, primary_active = server.waits or false,
    replicas = servers.acknowledgers(world, server), required = world.required, waits_without_replicas = true,
    wait_point = world.is_lossless and "AFTER_SYNC" or "AFTER_COMMIT", timeout = world.is_lossless and 4294967 or 10,
    replica_enabled = server.acknowledges, replica_active = server.acknowledges and servers.is_connected(server) }
end

local function read_server(world, server, member)
  local log, channel = server.log, server.channel
  local first, applied = world.is_mariadb and server.seeded + 1 or 1, { world.is_mariadb and server.applied or nil }
  member.writable, member.version = server.is_writable or false, world.is_mariadb and "10.11.19-MariaDB" or "8.4.2"
  member.executed = gtids(world, log, first, #log, applied)
  member.received = channel and channel.relay[1] and gtids(world, log, first, #log, applied, channel.relay)
    or member.executed
  member.purged, member.is_empty = gtids(world, log, 1, server.purged), server.is_empty
  if world.is_mariadb then member.logged, member.may_skip = gtids(world, log, first, #log), not world.is_strict end
  if channel then member.replica, member.errant = channel_of(world, server), errant_of(world, server) end
  member.semi_sync, member.lock = semi_sync_of(world, server), server.is_locked and "a lock of session 7" or nil
  if server.waiting or server.is_full and server.is_writable then member.stalled = "commits have waited for 60 s" end
  if server.is_full and not server.is_writable then member.disk = "0 bytes free" end
end

--- Whether a failover would fence a server that answers: it is named, cannot commit, or lacks what others have.
local function is_failing(member, members, request, has_primary)
  if member.state ~= "up" then return false end
  if request and request.old == member.name then return true end
  if member.replica then return member.writable and (member.disk or member.stalled) ~= nil end
  for _, other in ipairs(has_primary and {} or members) do
    if other.received and exceeds(other.received, member.executed) then return true end
  end
  return (member.disk or member.stalled) ~= nil
end

--- Binary logs are read as files only where they can decide a failover.
local function read_logs(world, members, request)
  local has_primary, failing = false, {}
  for _, member in ipairs(members) do has_primary = has_primary or member.writable and not member.replica end
  for _, member in ipairs(members) do failing[member] = is_failing(member, members, request, has_primary) or nil end
  for i, member in ipairs(members) do
    local server = world[i]
    if member.has_ssh and (failing[member] or member.state ~= "up" and (next(failing) or not has_primary)) then
      -- The files lack what a seed has brought. MySQL has that only in a table, and not in Previous_gtids.
      member.log = { gtids = gtids(world, server.log, server.seeded + 1, #server.log),
        purged = gtids(world, server.log, world.is_mariadb and 1 or server.seeded + 1, server.purged),
        is_complete = not server.has_doubtful_log,
        why = server.has_doubtful_log and "its host has rebooted" or nil }
    end
    if answers(server) or member.log then member.id, member.origin = server.id, origin_of(world, server.id) end
  end
end

--- What a MySQL replica had before the first transaction in the log of its dead primary. If it has purged that one,
--- only what it has got from a copy is known to be older.
local function read_order(world, members, server, member)
  local old = server
  for _ = 1, #world do old = answers(old) and old.channel and old.channel.source or old end
  if answers(old) or not members[tonumber(old.id)].log then return end
  local count = 0
  while server.log[count + 1] and (servers.find(old.log, server.log[count + 1].key) or 0) <= old.seeded do
    count = count + 1
  end
  member.older = gtids(world, server.log, 1, server.purged > count and server.seeded or count)
end

--- The log of a server shows what its errant transactions do, unless it is purged.
local function examine(world, server, member, source)
  local examined, errant = { gtids = member.errant, statements = {} }, select(2, errant_of(world, server))
  for i, one in ipairs(server.log) do
    if not has_gtid(world, source, one) or servers.find(errant, one.key) then
      examined.unread = examined.unread or i <= server.purged and "its log is purged" or nil
      examined.change = examined.change or i > server.purged and not one.is_harmless and "a DELETE" or nil
    end
  end
  return examined
end

function survey.facts(world, request)
  local members = {}
  for i, server in ipairs(world) do
    local has_ssh = world.has_ssh and server.process ~= "off" and not (server.is_hidden and server.is_cut)
    local runs = server.process == "frozen" or server.process == "up" and has_ssh
    local member = { name = server.name, state = answers(server) and "up" or runs and "hanging" or "down" }
    if answers(server) then read_server(world, server, member) else member.error = "no answer" end
    if has_ssh then
      member.has_ssh, member.is_stopped, member.is_fenced = true, server.process == "dead", server.is_fenced
      member.disk = server.is_full and "0 bytes free" or nil
    end
    if (member.errant or "") ~= "" then member.examined = examine(world, server, member, server.channel.source) end
    members[i] = member
  end
  read_logs(world, members, request)
  -- The files of a silent server have the id that its replicas have seen.
  for i, member in ipairs(members) do
    local source = member.replica and member.replica.origin and members[tonumber(world[i].channel.source.id)]
    if source and source.log and source.state ~= "up" then member.replica.source = source.name end
    if member.replica and not world.is_mariadb then read_order(world, members, world[i], member) end
  end
  return { members = members, selection = "" }
end

return survey
