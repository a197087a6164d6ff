-- Reads the facts for decision.lua from the servers and their hosts. It changes nothing. Every read has a timeout, and
-- the servers are read in parallel, so one that hangs does not hide the others.
local list, mysql, ops = require "ops.list", require "mysql", require "ops"
local decision, salvage = require "mysql_ha.lib.decision", require "mysql_ha.lib.salvage"
local read_host, read_server = require "mysql_ha.lib.evidence.host", require "mysql_ha.lib.evidence.server"
local promotion, transactions = require "mysql_ha.lib.promotion", require "mysql_ha.lib.transactions"
local clients, read_errant = require "mysql_ha.lib.clients", require "mysql_ha.lib.evidence.errant"
local rejoin, settings = require "mysql_ha.lib.decision.rejoin", require("mysql_ha.library").settings
local failed_logs, probe = require "mysql_ha.lib.salvage.failed_logs", require "mysql_ha.lib.evidence.probe"
local read_older, seeded = require "mysql_ha.lib.evidence.log_order", require "mysql_ha.lib.decision.seeded"
local memory, topology = require "mysql_ha.lib.unattended.memory", require "mysql_ha.lib.decision.topology"
local server_text = require "shared.lib.server.text"

local evidence = {}

local NO_ANSWER = { ["mysql.unreachable"] = true, ["mysql.timeout"] = true, ["mysql.lost"] = true }

---@param seen table  a member of a survey
---@return "up"|"down"|"hanging"|"unknown"
local function state_of(seen)
  if seen.received and seen.server_id then return "up" end
  local failure = seen.error or {}
  if not NO_ANSWER[failure.code] then return "unknown" end
  -- The kernel accepts connections for a server that is frozen.
  local is_frozen = failure.code == "mysql.timeout" or failure.message:find("initial communication packet.*: 110")
  return (seen.reachable or is_frozen) and "hanging" or "down"
end

---@param failure table?
---@return { errno: integer, message: string }?
local function plain(failure)
  return failure and { errno = failure.errno, message = server_text.message(failure.message) }
end

--- The facts that a survey has, without further reads.
---@param seen table  a member of a survey
---@return mysql_ha.Member
function evidence.member(seen)
  local member = { name = seen.name, state = state_of(seen), writable = seen.writable, id = seen.server_id,
    origin = seen.mariadb and seen.server_id or seen.server_uuid }
  if member.state ~= "up" then
    member.error = seen.error and server_text.message(seen.error.message) or "it does not report its GTIDs"
    return member
  end
  local status = seen.status
  member.origin = member.origin or seen.server_id
  member.version, member.executed, member.received = seen.version, seen.executed, seen.received
  member.logged = seen.history and mysql.gtid_union(seen.history, "")
  member.errant, member.semi_sync = seen.errant, seen.semi_sync
  member.filter, member.has_filters = promotion.filter_of(seen), #seen.filters > 0
  member.replica = status and { source = seen.is_source_known and seen.source or nil, host = status.primary_host,
    port = status.primary_port, origin = status.primary_server_id and (status.primary_uuid or status.primary_server_id),
    io = status.io, applier = status.applier, io_error = plain(status.io_error), lag = status.lag, delay = status.delay,
    applier_error = plain(status.applier_error), file = status.received.file, position = status.received.position,
    applied = seen.mariadb and status.applied_gtid or nil, is_paused = (status.io_state or ""):find("space$") ~= nil }
  return member
end

--- A server that an interrupted rebuild has emptied may still have its GTIDs. By those alone it would look complete,
--- and could be promoted without data.
---@param members mysql_ha.Member[]
---@param databases table<mysql_ha.Member, integer?>  how many databases of applications each one has
local function mark_empty(members, databases)
  for _, member in ipairs(members) do
    for _, other in ipairs(databases[member] == 0 and not member.writable and members or {}) do
      local is_its_replica = other.replica and other.replica.source == member.name
      local claims_all = (databases[other] or 0) > 0 and mysql.gtid_subtract(other.executed, member.executed) == ""
      if claims_all and not is_its_replica and (other.writable or not member.replica) then member.is_empty = true end
    end
  end
end

--- The servers whose binary log can decide something. Reading one takes time, so a healthy group has none.
---@param members mysql_ha.Member[]
---@param request mysql_ha.Request?
---@return mysql_ha.Member[]
local function with_decisive_log(members, request)
  local up = list.filter(members, function(member) return member.state == "up" end)
  local has_primary = #list.filter(up, function(member) return member.writable and not member.replica end) > 0
  -- A failover would fence one of these: it is named, cannot commit, or has restarted without its last transactions.
  local failing = list.filter(up, function(member)
    if request and member.name == request.old then return true end
    if (member.writable or not member.replica) and (member.disk or member.stalled) then return true end
    return not member.replica and not has_primary
      and #list.filter(up, function(other) return mysql.gtid_subtract(other.received, member.executed) ~= "" end) > 0
  end)
  return list.filter(members, function(member)
    local is_silent = member.state ~= "up" and (failing[1] ~= nil or not has_primary)
    return member.has_ssh == true and (is_silent or list.contains(failing, member))
  end)
end

--- Whether the transactions of a MySQL that its log lacks are from before its last rebuild, and not a lost end.
---@param log mysql_ha.Log
---@param owner mysql_ha.Member
---@param members mysql_ha.Member[]
---@param lacking string
---@return boolean
local function are_seeded(log, owner, members, lacking)
  if not log.server_uuid then return false end
  local earlier, unrelated = seeded.divide(lacking, log.gtids)
  if mysql.gtid_union(earlier, unrelated) ~= lacking then return false end
  -- It has written nothing since. Its replicas show that, if the log still has all that they have read.
  return unrelated == "" or not list.filter(members, function(other)
    local channel = other.replica
    return channel ~= nil and (channel.source == owner.name or channel.origin == owner.origin)
      and mysql.gtid_subtract(unrelated, other.received) ~= unrelated
      and not (log.last and channel.file == log.last.file and channel.position <= log.last.size)
  end)[1]
end

--- A log that lacks a transaction which its server has sent is not complete, whatever the option files say.
---@param log mysql_ha.Log
---@param owner mysql_ha.Member
---@param members mysql_ha.Member[]
---@return mysql_ha.Log
local function checked(log, owner, members)
  for _, other in ipairs(log.is_complete and members or {}) do
    local written = transactions.divide(other.received or "", { [owner.origin or ""] = true })
    local lost = other ~= owner and transactions.lacking(written, "", log.gtids) or ""
    if lost ~= "" and not are_seeded(log, owner, members, lost) then
      return { gtids = log.gtids, purged = log.purged, is_complete = false,
        why = ("it has lost its end: %s has %s"):format(other.name, lost) }
    end
  end
  return log
end

---@param group mysql_ha.Group
---@param members mysql_ha.Member[]
---@param request mysql_ha.Request?
local function read_logs(group, members, request)
  ops.each(with_decisive_log(members, request), {}, function(member)
    local reader = list.filter(members, function(other)
      return other.replica ~= nil and other.replica.source == member.name and other.replica.file ~= ""
    end)[1]
    local log = salvage.inspect(group:get(member.name),
      { log_name = reader and reader.replica.file, timeout = settings.times.salvage })
    member.id, member.origin = member.id or log.server_id, member.origin or log.server_uuid or log.server_id
    member.log = checked(log, member, members)
  end)
end

--- Replicas may name a silent server in another way than the inventory. Its files have its id.
---@param members mysql_ha.Member[]
local function identify_sources(members)
  for _, member in ipairs(members) do
    local channel = member.replica
    local matches = channel and not channel.source and channel.origin and list.filter(members, function(other)
      return other.origin == channel.origin
    end) or {}
    if channel and #matches == 1 and matches[1].state ~= "up" then channel.source = matches[1].name end
  end
end

--- Tells a replica's own transactions that its source has got in a copy from errant ones.
---@param group mysql_ha.Group
---@param facts mysql_ha.Facts
local function read_seeds(group, facts)
  local view = topology.of(facts, settings)
  for _, member in ipairs(view.up) do
    local source = view.source[member]
    if member.logged and (member.errant or "") ~= "" and source and source.purged then
      member.errant = mysql.gtid_subtract(member.errant,
        seeded.of_earlier_primary(view, member, source.executed, source.purged))
    end
  end
  for _, old in ipairs(view.silent) do
    for _, member in ipairs(seeded.of(view, old).doubtful) do
      member.older = read_older(group:get(member.name), member.purged or "", (topology.own(member.executed, member)),
        old.log.gtids)
    end
  end
end

--- Where the clients are, if both sides of a pair are writable.
---@param group mysql_ha.Group
---@param members mysql_ha.Member[]
local function read_address(group, members)
  local writers = list.filter(members, function(member) return member.writable == true and member.replica ~= nil end)
  if not settings.keepalived or #writers < 2 then return end
  local holder = clients.holder(list.map(writers, function(member) return group:get(member.name) end))
  for _, member in ipairs(holder and writers or {}) do member.has_address = member.name == holder end
end

--- Reads errant transactions for those who report or cure them. A failover or a repair must not wait for that.
---@param group mysql_ha.Group
---@param facts mysql_ha.Facts
---@param request mysql_ha.Request?
local function examine_errant(group, facts, request)
  local target = request and request.examines and request.target
  if request and not target and request.procedure ~= "switchover" then return end
  ops.each(decision.errant(facts, settings), {}, function(one)
    if (target or one.member.name) ~= one.member.name then return end
    one.member.examined = read_errant(group:get(one.member.name), one.gtids, group:get(one.source.name),
      one.source.executed, target and settings.times.salvage or settings.times.query)
  end)
end

--- The facts that need no other server.
---@param server mysql_ha.Server
---@param seen table  its part of a survey
---@param is_absent boolean?  true: its host is known to be off
---@return mysql_ha.Member
---@return integer? databases  how many of applications it has
function evidence.of_server(server, seen, is_absent)
  local member = evidence.member(seen)
  for name, value in pairs(server.rules) do member[name] = value end
  local more = member.state == "up" and read_server(server, member, seen) or {}
  if server.runner and not is_absent then read_host(server, member, more.directories or {}) end
  if is_absent then member.is_unreachable = true end
  if server.runner and not member.has_ssh and member.state ~= "up" then
    member.log = { is_complete = false,
      why = server.has_files and "its host does not answer by ssh" or server:why_no_files() }
  end
  return member, more.databases
end

---@param group mysql_ha.Group
---@param request mysql_ha.Request?
---@param survey table?  of group:survey(); default: a new one
---@return mysql_ha.Facts
function evidence.read(group, request, survey)
  local databases = {}
  -- Waiting again for a host that is off would prolong the outage.
  local probed = request and (request.wanted and request.old or request.probed)
  local absent = probed and group:get(probed).is_off and probed or nil
  local members = list.map(ops.each((survey or probe.survey(group, absent)).members, { parallel = 128 }, function(seen)
    local member, count = evidence.of_server(group:get(seen.name), seen, seen.name == absent)
    databases[member], member.last_poll = count, member.state ~= "up" and memory.poll_of(group, seen.name) or nil
    return member
  end), function(result) return result.value end)
  mark_empty(members, databases)
  read_logs(group, members, request)
  identify_sources(members)
  read_address(group, members)
  local facts = { members = members, selection = group:selection() }
  read_seeds(group, facts)
  examine_errant(group, facts, request)
  local has_silent = list.filter(members, function(member) return member.state ~= "up" end)[1] ~= nil
  facts.earlier_failure = has_silent and not (request and request.failed_logs) and failed_logs.of_last_run(group) or nil
  return facts
end

--- Why the relay log of a server must not be deleted now; nil: it is applied, or `source` can send it again. That the
--- source has executed those transactions is not enough: its binary logs may have expired.
---@param group mysql_ha.Group
---@param server mysql_ha.Server
---@param source mysql_ha.Server
---@return string?
function evidence.needs_relay_log(group, server, source)
  local gtids = server.db:replica_status() and server.db:gtids()
  if not gtids or gtids.received == gtids.executed then return nil end
  local by_name = {}
  for _, member in ipairs(evidence.read(group, { procedure = "repair" }).members) do by_name[member.name] = member end
  local own, sender = by_name[server.name], by_name[source.name]
  local silent = own.state ~= "up" and own or sender.state ~= "up" and sender
  if silent then return ("%s cannot be queried: %s"):format(silent.name, silent.error) end
  -- A lock or a full disk on the replica says nothing about the logs of its source.
  own.lock, own.disk = nil, nil
  return (rejoin.obstacle(own, sender))
end

--- Reads the facts, and asks the decision.
---@param group mysql_ha.Group
---@param request mysql_ha.Request
---@return mysql_ha.Decision
function evidence.decide(group, request)
  for _, name in pairs { request.old, request.to, request.target, request.primary } do group:get(name) end
  return decision.decide(evidence.read(group, request), settings, request)
end

--- The action that the decision allows a procedure. Refuses otherwise.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param request mysql_ha.Request
---@return table
function evidence.require_action(ctx, group, request)
  local result = evidence.decide(group, request)
  if not result.action then ctx:refuse(decision.sentence(result.refusal)) end
  return assert(result.action)
end

return evidence
