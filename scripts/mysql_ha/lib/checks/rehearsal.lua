-- Asks the decision what a failover would do if the primary died now. It only reads.
local list, mysql, ops = require "ops.list", require "mysql", require "ops"
local decision, evidence = require "mysql_ha.lib.decision", require "mysql_ha.lib.evidence"
local read_older, salvage = require "mysql_ha.lib.evidence.log_order", require "mysql_ha.lib.salvage"
local replay_login, seeded = require "mysql_ha.lib.salvage.replay_login", require "mysql_ha.lib.decision.seeded"
local topology, merge = require "mysql_ha.lib.decision.topology", require("ops.table").merge
local catch_up, privileges = require "mysql_ha.lib.catch_up", require "mysql_ha.lib.checks.privileges"
local refusing_replicas, settings = require "mysql_ha.lib.decision.refusing", require("mysql_ha.library").settings
local assumptions, clients = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.clients"
local replication, secret = require "mysql_ha.lib.replication", require "ops.secret"
local survivors, unfinished = require "mysql_ha.lib.decision.survivors", require "mysql_ha.lib.checks.unfinished"
local memory, rules = require "mysql_ha.lib.unattended.memory", require "mysql_ha.lib.unattended.rules"
local server_text = require "shared.lib.server.text"

local rehearsal = {}

--- What a failover would find in the binary log. Only the headers are read: the server reports the rest.
---@param server mysql_ha.Server
---@param primary mysql_ha.Member
---@param members mysql_ha.Member[]
---@return mysql_ha.Log
local function log_of(server, primary, members)
  local reader = list.filter(members, function(member)
    return member.replica ~= nil and member.replica.source == primary.name
  end)[1]
  local log = salvage.inspect(server, { log_name = reader and reader.replica.file, timeout = settings.times.salvage,
    reads_head_only = true })
  if not log.gtids then return log end
  -- The replicas may have been read later than their primary.
  local gtids = server:executed()
  -- What MySQL has purged, and its oldest file does not name, is from the copy with which it began.
  local copied = not primary.logged and mysql.gtid_subtract(primary.purged or "", log.purged or "") or ""
  return merge(log, { gtids = mysql.gtid_subtract(gtids, copied) })
end

--- The facts as they would be a moment after the death of the primary, once its replicas have noticed it.
---@param group mysql_ha.Group
---@param facts mysql_ha.Facts
---@param primary mysql_ha.Member
---@param log mysql_ha.Log?  nil: its host has died too
---@return mysql_ha.Facts
local function after_death(group, facts, primary, log)
  local dead = { name = primary.name, state = "down", error = "it has died", location = primary.location,
    last_poll = memory.poll_of(group, primary.name), is_unreachable = not log and primary.has_ssh or nil,
    has_ssh = log ~= nil, is_stopped = log ~= nil, id = log and primary.id, origin = log and primary.origin,
    log = log or primary.has_ssh and { is_complete = false, why = "its host does not answer by ssh" } or nil }
  local members = list.map(facts.members, function(member)
    if member == primary then return dead end
    local channel = member.replica
    local is_connected = channel and channel.source == primary.name and channel.io == "running"
      and not channel.is_paused
    return merge(member, is_connected and { replica = merge(channel, { io = "connecting" }) } or {})
  end)
  local after = merge(facts, { members = members })
  for _, member in ipairs(seeded.of(topology.of(after, settings), dead).doubtful) do
    member.older = read_older(group:get(member.name), member.purged or "", (topology.own(member.executed, member)),
      dead.log.gtids)
  end
  return after
end

--- Why the run would stop, although the decision allows it: its further checks, and the facts that it has to record.
---@param group mysql_ha.Group
---@param found mysql_ha.Situation
---@return string?
function rehearsal.failure_of_run(group, found)
  local new = group:get(found.new)
  local obstacle = clients.obstacle_to_failover(group, group:get(found.old), new)
  if obstacle then return ("the clients could not move to %s: %s"):format(new.name, obstacle) end
  local place = secret.find(merge(found, { channel = replication.settings(new) }))
  if place then
    return ("its field %s contains a password of the site or looks like one, so the journal would refuse it. Change "
      .. "that password, if it is also a name"):format(place:sub(2))
  end
  for _, row in ipairs(assumptions:check(survivors.of(found), survivors.ASSUMPTIONS)) do
    if row.verdict == "differs" or row.verdict == "unknown" then
      local where = row.where ~= "" and " on " .. row.where or ""
      return ('the assumption "%s" is not confirmed%s: %s'):format(row.id, where, row.seen)
    end
  end
  return nil
end

---@class mysql_ha.Rehearsed
---@field facts mysql_ha.Facts  after the death
---@field action mysql_ha.Failover?
---@field refusal string?

---@param group mysql_ha.Group
---@param facts mysql_ha.Facts
---@param refusing string[]
---@return mysql_ha.Rehearsed
local function rehearse(group, facts, refusing)
  local result = decision.decide(facts, settings, { procedure = "failover", refusing = refusing })
  if not result.action then return { facts = facts, refusal = decision.sentence(result.refusal) } end
  local failure = rehearsal.failure_of_run(group, merge(result.action, { refusing = refusing }))
  return { facts = facts, refusal = failure, action = not failure and result.action or nil }
end

---@class mysql_ha.Deaths
---@field primary mysql_ha.Member
---@field of_server mysql_ha.Rehearsed
---@field of_host mysql_ha.Rehearsed

---@param group mysql_ha.Group
---@return mysql_ha.Deaths?  nil: there is no primary
local function rehearse_deaths(group)
  local facts = evidence.read(group, { procedure = "failover" })
  local name = decision.decide(facts, settings).primary
  local primary = list.filter(facts.members, function(member) return member.name == name end)[1]
  if not primary then return nil end
  local refusing = refusing_replicas(topology.names(list.filter(facts.members, function(member)
    return member ~= primary and member.state == "up"
  end)))
  local of_host = rehearse(group, after_death(group, facts, primary), refusing)
  local log = primary.has_ssh and log_of(group:get(primary.name), primary, facts.members)
  local of_server = log and rehearse(group, after_death(group, facts, primary, log), refusing) or of_host
  -- The host of a container has no log for opshost, but answers for the fence.
  local members = list.map(of_server.facts.members, function(member)
    return member.name == name and merge(member, { is_fenced = primary.is_fenced }) or member
  end)
  return { primary = primary, of_host = of_host,
    of_server = { facts = merge(of_server.facts, { members = members }), action = of_server.action,
      refusal = of_server.refusal } }
end

---@param rehearsed mysql_ha.Rehearsed
---@return string  the end of a sentence, and further ones
local function outcome(rehearsed)
  local action = rehearsed.action
  if not action then return ("a failover would be refused: %s."):format(rehearsed.refusal) end
  local sentences = { action.new .. " would be promoted.", action.verdict.text }
  for _, warning in ipairs(action.warnings or {}) do table.insert(sentences, ("Warning: %s."):format(warning)) end
  for _, one in ipairs(action.left_behind) do
    table.insert(sentences, ("%s would be left behind, because %s."):format(one.name, one.why))
  end
  return table.concat(sentences, " ")
end

--- Why transactions that only the log of the primary has might not reach its successor.
---@param server mysql_ha.Server  the successor
---@return string?
local function doubt_about_replay(server)
  local is_possible, seen = catch_up.is_possible(server)
  if not is_possible then return ("Writes that no replica has received could not be transferred: %s."):format(seen) end
  if not replay_login.is_limited(server) or replay_login.socket_of_root(server) then return nil end
  return ("DDL that no replica has received could not be transferred, nor other writes that are logged as statements: "
    .. "opshost's account may not run them, and root cannot log in to %s with the client on its host. To allow that, "
    .. "run on the primary: GRANT %s ON *.* TO %s"):format(server.name, table.concat(replay_login.PRIVILEGES, ", "),
    privileges.own_account(server))
end

---@class mysql_ha.Prospect  Whether `heal` would start a failover.
---@field polled_at integer?
---@field is_ready boolean  true: it would if the primary's server died
---@field obstacle string?  why it would not
---@field obstacle_without_host string?  why it would not if that server's host died too

---@param group mysql_ha.Group
---@param deaths mysql_ha.Deaths?
---@return mysql_ha.Prospect
local function prospect_of(group, deaths)
  local known = memory.read(group)
  local prospect = { polled_at = known.polled_at, is_ready = false }
  if memory.is_outdated(known) then
    prospect.obstacle = ("mysql_ha.heal has not polled these servers%s. Start its timer, or use the state directory of "
      .. "that timer"):format(known.polled_at and os.date("! since %Y-%m-%dT%H:%M:%SZ", known.polled_at) or "")
  elseif deaths then
    ---@param death mysql_ha.Rehearsed
    ---@return string?
    local function obstacle(death) return death.refusal or rules.obstacle(group, death.facts, death.action, known) end
    prospect.obstacle, prospect.obstacle_without_host = obstacle(deaths.of_server), obstacle(deaths.of_host)
    prospect.is_ready = not prospect.obstacle
  end
  return prospect
end

---@param group mysql_ha.Group
---@param is_possible boolean?  false: the caller has a reason against any failover, so nothing is rehearsed
---@return mysql_ha.Prospect
function rehearsal.unattended(group, is_possible)
  local prospect, failure = ops.try(function()
    return prospect_of(group, is_possible and rehearse_deaths(group) or nil)
  end, { "mysql.*", "ssh.*", "group.failed" })
  return prospect or { polled_at = memory.read(group).polled_at, is_ready = false,
    obstacle = "its rehearsal has failed: " .. server_text.message(failure.message) }
end

--- The lines that the doctor prints.
---@param group mysql_ha.Group
---@return string[]
---@return string? obstacle  why no unattended failover would start
function rehearsal.lines(group)
  local run = unfinished.findings(group)[1]
  if run then return { ("A failover would be refused now, because %s."):format(decision.sentence(run)) }, run.text end
  local deaths = rehearse_deaths(group)
  if not deaths then return { "A failover is not rehearsed, because there is no primary." }, "there is no primary" end
  local lines = { ("If %s died now, %s"):format(deaths.primary.name, outcome(deaths.of_server)) }
  if deaths.primary.has_ssh then
    local action = deaths.of_server.action
    lines[2] = action and doubt_about_replay(group:get(action.new))
    table.insert(lines, "If its host died too, " .. outcome(deaths.of_host))
  end
  local prospect = settings.heal.failover and prospect_of(group, deaths)
  table.insert(lines, not prospect and "Unattended failover is off (settings.mysql_ha.heal.failover)."
    or prospect.obstacle and ("No unattended failover would start, because %s."):format(prospect.obstacle)
    or ("An unattended failover would start if %s died now%s."):format(deaths.primary.name,
      prospect.obstacle_without_host and ". If its host died too, none would, because "
      .. prospect.obstacle_without_host or ", also with its host"))
  return lines, prospect and prospect.obstacle or nil
end

return rehearsal
