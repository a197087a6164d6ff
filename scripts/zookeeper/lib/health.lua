-- Who serves, who is in sync, and whether the quorum needs a member. It uses only "srvr", which is allowed by default.
local list, ops = require "ops.list", require "ops"
local layout = require "zookeeper.lib.layout"
local times = require("zookeeper.library").settings.times

---@class zookeeper.State
---@field mode string  as the server reports it, or "not_serving", "unreachable", "refused"
---@field version string?
---@field zxid string  16 hex digits, so that `<` compares two; only while it serves
---@field nodes integer
---@field lag integer?  transactions behind the leader, if both are in one epoch
---@field problem string?  why it is not in sync
---@field differs boolean?  it has other data than the majority
---@field has_other_digest boolean?  set by findings.lua

---@class zookeeper.Survey
---@field by_name table<string, zookeeper.State>
---@field leader string?

local health = {}

local LEADS = { leader = true, standalone = true }
local FOLLOWS = { follower = true, observer = true }
local POLL = 0.25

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

--- Waits until a follower has reached the position that the leader had, and has its number of nodes at an equal
--- position. A server does not read both values at one moment, so only a difference that lasts counts.
---@param member zookeeper.Member
---@param state zookeeper.State
---@param leader zookeeper.Member
---@param led zookeeper.State
---@return zookeeper.State
local function compared(member, state, leader, led)
  local goal, give_up = led.zxid, ops.now() + times.query
  local lag = state.zxid:sub(1, 8) == goal:sub(1, 8) and tonumber(goal:sub(9), 16) - tonumber(state.zxid:sub(9), 16)
  while state.zxid do
    state.lag = health.begins_epoch(goal) and 0 or lag and math.max(lag, 0) or nil
    local is_behind = state.zxid < goal and not health.begins_epoch(goal)
    local is_level = led.zxid and (state.zxid == led.zxid or health.begins_epoch(led.zxid) and state.zxid < led.zxid)
    if not is_behind and not (is_level and has_other_count(state, led)) then break end
    if ops.now() >= give_up then
      state.differs = not is_behind or nil
      state.problem = is_behind and ("is at %s, behind the leader's %s"):format(health.zxid_text(state.zxid),
        health.zxid_text(goal))
        or ("has %d nodes, and the leader %d at the same transaction"):format(state.nodes, led.nodes)
      break
    end
    ops.sleep(POLL)
    state, led = health.state_of(member), health.state_of(leader)
  end
  return state
end

--- If a majority agrees on other data than the leader's, the leader is the damaged member.
---@param group zookeeper.Group
---@param survey zookeeper.Survey
local function outvote_leader(group, survey)
  local differing = list.filter(group.members, function(member) return survey.by_name[member.name].differs end)
  local nodes, led = differing[1] and survey.by_name[differing[1].name].nodes, survey.by_name[survey.leader]
  local agreeing = list.filter(differing, function(member) return survey.by_name[member.name].nodes == nodes end)
  if #list.filter(agreeing, function(member) return member.layout.is_voter end) <= group.voters / 2 then return end
  for _, member in ipairs(agreeing) do
    survey.by_name[member.name].differs, survey.by_name[member.name].problem = nil, nil
  end
  led.differs = true
  led.problem = ("has %d nodes, and the majority %d at the same transaction"):format(led.nodes, nodes)
end

---@param group zookeeper.Group
---@return zookeeper.Survey
function health.survey(group)
  local states = {}
  ops.each(group.members, {}, function(member) states[member.name] = health.state_of(member) end)
  local leaders = list.filter(group.members, function(member)
    local state = states[member.name]
    if state.mode == "standalone" and #group.members > 1 then state.problem = "runs standalone" end
    return LEADS[state.mode] and not state.problem
  end)
  local leader = #leaders == 1 and leaders[1]
  ops.each(group.members, {}, function(member)
    local state = states[member.name]
    if not leader then
      state.problem = state.problem or (leaders[1] and "serves, but two members claim to lead" or "has lost its leader")
    elseif FOLLOWS[state.mode] and not state.problem then
      states[member.name] = compared(member, state, leader, states[leader.name])
    end
  end)
  local survey = { by_name = states, leader = leader and leader.name or nil }
  if leader then outvote_leader(group, survey) end
  return survey
end

--- The voters that are in sync. An observer never counts, whether its file or its answer says so.
---@param group zookeeper.Group
---@param survey zookeeper.Survey
---@param without zookeeper.Member?
---@return integer count
---@return string seen
function health.votes(group, survey, without)
  local count, problems = 0, {}
  for _, member in ipairs(group.members) do
    local state = survey.by_name[member.name]
    local problem = state.problem or member.layout.error and "cannot be identified (" .. member.layout.error .. ")"
    if member ~= without and problem then
      problems[#problems + 1] = "; " .. member.name .. " " .. problem
    elseif member ~= without and member.layout.is_voter and state.mode ~= "observer" then
      count = count + 1
    end
  end
  return count, ("%d of %d voters are in sync%s, and a quorum needs %d%s"):format(count, group.voters,
    without and " without " .. without.name or "", health.majority(group), table.concat(problems))
end

---@param group zookeeper.Group
---@return integer
function health.majority(group) return math.floor(group.voters / 2) + 1 end

---@param group zookeeper.Group
---@param without zookeeper.Member?
---@return boolean
---@return string seen
function health.has_quorum(group, without)
  local count, seen = health.votes(group, health.survey(group), without)
  return count >= health.majority(group), seen
end

--- True if these members are in sync, and still are after `times.settle`. A follower serves before it has written the
--- transactions of its synchronisation to disk, and a restart of the next member at that moment can lose them.
---@param group zookeeper.Group
---@param members zookeeper.Member[]
---@param version string?  the version that they must run
---@return boolean
---@return string seen
function health.stay_in_sync(group, members, version)
  for round = 1, 2 do
    if round == 2 then ops.sleep(times.settle) end
    local survey = health.survey(group)
    for _, member in ipairs(members) do
      local state = survey.by_name[member.name]
      if state.problem then return false, member.name .. " " .. state.problem .. "; see ZooKeeper's log there" end
      if version and state.version ~= version then
        return false, ("%s runs version %s, not %s"):format(member.name, state.version, version)
      end
    end
  end
  return true, "in sync"
end

--- Allows the changes of `body` and their undos only while the other members have a quorum. Waits for an election.
---@param ctx any
---@param group zookeeper.Group
---@param member zookeeper.Member
---@param body function
---@param is_harmless (fun(member: zookeeper.Member): boolean)?  allows them without that quorum, if the member is down
function health.guard(ctx, group, member, body, is_harmless)
  ctx:guard("the others have a quorum", function()
    local change = layout.change_of(member)
    if change then return false, change end
    local give_up = ops.now() + (ctx.planning and 0 or times.election)
    while true do
      local holds, seen = health.has_quorum(group, member)
      if holds then return true, seen end
      if is_harmless and member:is_down() and is_harmless(member) then return true, member.name .. " is down" end
      if ops.now() >= give_up then return false, seen end
      ops.sleep(POLL)
    end
  end, body, { in_rollback = true })
end

return health
