-- Who serves, and who is in sync. It needs only "srvr", which servers always allow.
local list, ops, service = require "ops.list", require "ops", require "shared.service"
local times = require("zookeeper.library").settings.times

---@class zookeeper.State
---@field mode string  as the server reports it, or "not_serving", "unreachable", "refused"
---@field version string?
---@field zxid string  16 hex digits, so that `<` compares two; only while it serves
---@field nodes integer
---@field lag integer?  transactions behind the leader, if both are in one epoch
---@field problem string?  why it is not in sync
---@field differs boolean?  it has other data than the majority
---@field surplus integer?  with `differs`: how many more nodes it has than they have

---@class zookeeper.Survey
---@field by_name table<string, zookeeper.State>
---@field leader string?

local health = {}

local LEADS = { leader = true, standalone = true }
local FOLLOWS = { follower = true, observer = true }
local POLL = 0.25
-- Pairs of answers that are tried for an equal position. A busy ensemble may never show one.
local SAMPLES = 20

---@param digits string
---@return string
function health.zxid(digits) return ("0"):rep(16 - #digits) .. digits end

---@param zxid string
---@return string
function health.zxid_text(zxid) return "0x" .. zxid:gsub("^0+(.)", "%1") end

--- True before the first transaction of an epoch. Only the leader reports this zxid; its followers keep their last one.
---@param zxid string
---@return boolean
function health.begins_epoch(zxid) return zxid:sub(9) == "00000000" end

---@param member zookeeper.Member
---@return zookeeper.State
function health.state_of(member)
  local answer, failure = member:ask("srvr")
  if not answer and failure.code == "zk.word_refused" then
    return { mode = "refused", problem = failure.message:find("whitelist", 1, true)
      and 'has disabled the four-letter command "srvr": add it to 4lw.commands.whitelist'
      or 'closes the connection without an answer to "srvr": its port requires TLS, or maxClientCnxns is reached' }
  end
  if not answer and failure.code == "zk.tls" then
    return { mode = "refused", problem = "cannot be queried over TLS (" .. failure.message .. ")" }
  end
  if not answer then return { mode = "unreachable", problem = "does not answer (" .. failure.message .. ")" } end
  local mode, zxid = answer:match("Mode: ([%w%-]+)"), answer:match("Zxid: 0x(%x+)")
  if not zxid or not (LEADS[mode] or FOLLOWS[mode]) then
    return { mode = mode or "not_serving", problem = "runs, but is not part of a quorum" }
  end
  return { mode = mode, zxid = health.zxid(zxid), version = answer:match("version: (%d+%.%d+%.%d+)"),
    nodes = tonumber(answer:match("Node count: (%d+)")) }
end

--- ZooKeeper 3.4 lacks the node /zookeeper/config, unless it has got a snapshot from a later version.
---@param one zookeeper.State
---@param other zookeeper.State
---@return boolean
local function has_other_count(one, other)
  local is_old = (one.version or ""):find("^3%.4%.") or (other.version or ""):find("^3%.4%.")
  return math.abs(one.nodes - other.nodes) > (is_old and 1 or 0)
end

--- Its count of transactions after which its tree had another digest than the leader's. A tree that differs counts
--- every transaction. A count that stays under writes is from the past, such as the load of the files.
---@param member zookeeper.Member
---@return integer? count  nil: "mntr" is not allowed, or the version is below 3.6
---@return boolean? is_rising  nil: the count is 0, or no client has written
function health.digest_mismatches(member)
  local function count() return tonumber((member:ask("mntr") or ""):match("digest_mismatches_count%s+(%d+)") or "") end
  local first = count()
  if not first or first == 0 then return first end
  local position = health.state_of(member).zxid
  for _ = 1, 4 do
    ops.sleep(POLL)
    local now = health.state_of(member).zxid
    local later = position and now and now > position and count()
    if later then return later, later > first end
  end
  return first
end

--- Waits until a follower has reached the position that the leader had, and has its number of nodes at an equal
--- position. A server does not read both values at one moment, so only a difference that lasts counts. Under writes
--- most answers have unequal positions, and those do not refute a difference.
---@param member zookeeper.Member
---@param state zookeeper.State
---@param leader zookeeper.Member  or the follower that answers for a silent one
---@param led zookeeper.State
---@return zookeeper.State
local function compared(member, state, leader, led)
  local goal, give_up, samples, differences = led.zxid, ops.now() + times.query, 0, {}
  local lag = state.zxid:sub(1, 8) == goal:sub(1, 8) and tonumber(goal:sub(9), 16) - tonumber(state.zxid:sub(9), 16)
  while state.zxid do
    state.lag, samples = health.begins_epoch(goal) and 0 or lag and math.max(lag, 0) or nil, samples + 1
    local is_behind = state.zxid < goal and not health.begins_epoch(goal)
    local is_level = led.zxid and (state.zxid == led.zxid or health.begins_epoch(led.zxid) and state.zxid < led.zxid)
    if is_level and not has_other_count(state, led) then break end
    if is_level then differences[#differences + 1] = { state.nodes, led.nodes } end
    if not is_behind and not differences[1] and (samples >= SAMPLES or not led.zxid) then break end
    if ops.now() >= give_up then
      if is_behind then
        state.problem = ("is at %s, behind the leader's %s"):format(health.zxid_text(state.zxid),
          health.zxid_text(goal))
      elseif differences[2] or is_level then
        local own, other = unpack(differences[#differences])
        state.differs, state.surplus = true, own - other
        state.problem = ("has %d nodes, and the leader %d at the same transaction"):format(own, other)
      end
      break
    end
    if is_behind or is_level or samples % SAMPLES == 0 then ops.sleep(POLL) end
    state, led = health.state_of(member), health.state_of(leader)
  end
  return state
end

--- If a majority agrees on other data than the leader's, the leader is damaged, and so is each member that agrees
--- with it.
---@param group zookeeper.Group
---@param survey zookeeper.Survey
local function outvote_leader(group, survey)
  local differing = list.filter(group.members, function(member) return survey.by_name[member.name].differs end)
  local surplus, led = differing[1] and survey.by_name[differing[1].name].surplus, survey.by_name[survey.leader]
  local agreeing = list.filter(differing, function(member) return survey.by_name[member.name].surplus == surplus end)
  if #list.filter(agreeing, function(member) return member.layout.is_voter end) <= group.voters / 2 then return end
  local nodes = led.nodes
  for _, state in pairs(survey.by_name) do
    if state.surplus == surplus then
      state.differs, state.surplus, state.problem = nil, nil, nil
    elseif not state.problem then
      state.differs, state.surplus = true, -surplus
      state.problem = ("has %d nodes, and the majority %d at the same transaction"):format(nodes, nodes + surplus)
    end
  end
end

--- With leaderServes=no the leader answers like a member without a quorum, but only a leader listens on its quorum
--- port. Gives it the position of the furthest follower, and returns that follower.
---@param group zookeeper.Group
---@param states table<string, zookeeper.State>
---@return zookeeper.Member?
local function find_silent_leader(group, states)
  local furthest
  for _, member in ipairs(group.members) do
    local state = states[member.name]
    if LEADS[state.mode] then return nil end
    if state.mode == "follower" and (not furthest or state.zxid > states[furthest.name].zxid) then furthest = member end
  end
  for _, member in ipairs(furthest and group.members or {}) do
    local port, followed = member.layout.quorum_port, states[furthest.name]
    local state = states[member.name].mode == "not_serving" and port and ops.try(function()
      return member:listens(port) and { mode = "leader", zxid = followed.zxid, nodes = followed.nodes,
        version = member:version() }
    end, service.ERRORS)
    if state then
      states[member.name] = state
      return furthest
    end
  end
end

---@param group zookeeper.Group
---@return zookeeper.Survey
function health.survey(group)
  local states = {}
  ops.each(group.members, {}, function(member) states[member.name] = health.state_of(member) end)
  local deputy = find_silent_leader(group, states)
  local leaders = list.filter(group.members, function(member)
    local state = states[member.name]
    if state.mode == "standalone" and #group.members > 1 then state.problem = "runs standalone" end
    return LEADS[state.mode] and not state.problem
  end)
  -- One of two leaders is stale, or leads another ensemble. A comparison with it would count the wrong votes.
  local leader = #leaders == 1 and leaders[1]
  ops.each(group.members, {}, function(member)
    local state = states[member.name]
    if not leader then
      state.problem = state.problem or (leaders[1] and "serves, but two members claim to lead" or "has lost its leader")
    elseif FOLLOWS[state.mode] and not state.problem then
      states[member.name] = compared(member, state, deputy or leader, states[leader.name])
    end
  end)
  local survey = { by_name = states, leader = leader and leader.name or nil }
  if leader then outvote_leader(group, survey) end
  return survey
end

--- The voters that are in sync. An observer never counts, whether its file or its answer says so.
---@param group zookeeper.Group
---@param survey zookeeper.Survey
---@return integer count
---@return string seen
function health.votes(group, survey)
  local count, problems = 0, {}
  for _, member in ipairs(group.members) do
    local state = survey.by_name[member.name]
    local problem = state.problem or member.layout.error and "cannot be identified (" .. member.layout.error .. ")"
    if problem then
      problems[#problems + 1] = "; " .. member.name .. " " .. problem
    elseif member.layout.is_voter and state.mode ~= "observer" then
      count = count + 1
    end
  end
  return count, ("%d of %d voters are in sync, and a quorum needs %d%s"):format(count, group.voters,
    health.majority(group), table.concat(problems))
end

---@param group zookeeper.Group
---@return integer
function health.majority(group) return math.floor(group.voters / 2) + 1 end

--- True if these members are in sync, and still are after `times.settle`. A follower serves before it has written the
--- transactions of its synchronisation to disk, and a restart of the next member at that moment can lose them.
---@param group zookeeper.Group
---@param members zookeeper.Member[]
---@param version string?  the version that they must run
---@param checks_digests boolean?  their counts of digest mismatches must not rise
---@return boolean
---@return string seen
function health.stay_in_sync(group, members, version, checks_digests)
  for round = 1, 2 do
    if round == 2 then ops.sleep(times.settle) end
    local survey = health.survey(group)
    for _, member in ipairs(members) do
      local state = survey.by_name[member.name]
      if state.problem then return false, member.name .. " " .. state.problem .. "; see ZooKeeper's log there" end
      if version and state.version ~= version then
        return false, ("%s runs version %s, not %s"):format(member.name, state.version, version)
      end
      -- A member that has loaded incomplete files reaches the leader's position all the same.
      if checks_digests and round == 2 and select(2, health.digest_mismatches(member)) then
        return false, ("%s has other data than the leader: its digest differs. See `%s`"):format(member.name,
          group:command("status"))
      end
    end
  end
  return true, "in sync"
end

--- Allows the changes of `body` and their undos only while the other members have a quorum. Waits for an election.
---@param ctx ops.procedure.Context
---@param group zookeeper.Group
---@param member zookeeper.Member
---@param body function
---@param is_harmless (fun(member: zookeeper.Member): boolean)?  allows them without that quorum, if the member is down
function health.guard(ctx, group, member, body, is_harmless)
  -- guard.lua needs this module.
  require("zookeeper.lib.guard").around(ctx, group, member, { action = "stop" }, body, is_harmless)
end

return health
