-- Collects the evidence for the decision as plain data: what each member answers, and what its files say.
local list, ops, service = require "ops.list", require "ops", require "shared.service"
local disk = require "zookeeper.lib.survey.disk"
local access, causes = require "zookeeper.lib.checks.access", require "zookeeper.lib.checks.start_causes"
local health, links = require "zookeeper.lib.health", require "shared.lib.zookeeper_links"
local settings = require("zookeeper.library").settings
local server_text = require "shared.lib.server.text"

---@class zookeeper.MemberFacts: zookeeper.State
---@field name string
---@field is_voter boolean  also if its role cannot be read
---@field error string?  why its host or files cannot be read
---@field state "serving"|"waiting"|"refusing"|"hanging"|"down"|"unknown"  waiting: it answers, and has no quorum.
---  refusing: it closes the connection. unknown: it does not answer, and its host cannot be read
---@field mismatches integer  its count of digest mismatches, if "mntr" is allowed
---@field has_digests boolean  it has reported that count
---@field is_rising boolean?  whether that count rises; nil: it is 0, or no client has written
---@field free integer?
---@field is_full boolean?
---@field disk zookeeper.Disk?  nil: the question did not need it, or there is an error
---@field held_by table<string, "has"|"lacks"|"never had">?  if it does not serve: who has its last transaction
---@field access zookeeper.Access?  nil: there is an error
---@field blocker { text: string, remedy: string, is_of_owner: boolean? }?  why it cannot start, or write a new epoch
---@field failure zookeeper.StartFailure?
---@field cuts table<string, string>?  the voters to whose ports it cannot connect, with the reason

---@class zookeeper.Facts
---@field members zookeeper.MemberFacts[]
---@field voters integer
---@field leader string?
---@field min_free integer

local survey = {}

--- Calls `read` for each member that has no error yet, and keeps what it raises.
---@param group zookeeper.Group
---@param found zookeeper.MemberFacts[]
---@param read fun(member: zookeeper.Member, own: zookeeper.MemberFacts, i: integer)
local function on_hosts(group, found, read)
  ops.each(group.members, {}, function(member, i)
    if found[i].error then return end
    local _, failure = ops.try(function() read(member, found[i], i) end, service.ERRORS)
    if failure then found[i].error, found[i].disk = server_text.message(failure.message), nil end
  end)
end

--- Reads the files that the question needs.
---@param group zookeeper.Group
---@param found zookeeper.MemberFacts[]
---@param target zookeeper.Member?
---@return boolean is_routine  the target follows a leader
local function read_disks(group, found, target)
  local probes, states, serving, is_routine = {}, {}, {}, false
  on_hosts(group, found, function(member, own, i)
    probes[i] = disk.probe(member)
    states[i], own.free, own.is_full = health.state_of(member), probes[i].free, probes[i].is_full
    own.access = access.read(member)
    serving[i] = states[i].zxid ~= nil and (states[i].mode ~= "standalone" or #found == 1)
    -- The stop of a follower causes no election.
    is_routine = is_routine or member == target and serving[i] and states[i].mode ~= "leader"
  end)
  -- Serving members come last, so that none of their new transactions seems to be only on another member.
  for _, serves in ipairs { false, true } do
    on_hosts(group, found, function(member, own, i)
      if serving[i] == serves and (member == target or not is_routine) then
        own.disk = disk.read(member, probes[i], { is_thorough = member == target or not serves,
          version = states[i].version })
        own.held_by = not serves and own.disk.state ~= "empty" and {} or nil
      end
    end)
  end
  disk.compare_jumps(found)
  on_hosts(group, found, function(member, own)
    for _, other in ipairs(found) do
      if own.disk and other ~= own and other.disk and other.held_by then
        -- A file that cannot be read tells nothing, and is reported as damage.
        other.held_by[own.name] = ops.try(function() return disk.relation(member, own.disk, other.disk) end,
          { "ssh.exit" })
      end
    end
  end)
  for _, own in ipairs(found) do own.held_by = own.disk and own.held_by end
  return is_routine
end

--- Tries the ports of the voters from each member's host.
---@param group zookeeper.Group
---@param found zookeeper.MemberFacts[]
local function read_links(group, found)
  local states = {}
  for _, own in ipairs(found) do states[own.name] = not own.error and own or nil end
  on_hosts(group, found, function(member, own) own.cuts = links.cuts(group, member, states) end)
  -- A server opens its election port shortly after its client port, and one may have stopped since its answer.
  local is_refused = false
  for _, own in ipairs(found) do
    for _, cut in pairs(own.cuts or {}) do is_refused = is_refused or cut:find("refused$") ~= nil end
  end
  if not is_refused then return end
  ops.sleep(1)
  for name, state in pairs(health.survey(group).by_name) do states[name] = states[name] and state end
  on_hosts(group, found, function(member, own) own.cuts = own.cuts and links.cuts(group, member, states) end)
end

--- Changes nothing. A member that hangs or cannot be read does not hide the others.
---@param group zookeeper.Group  with its layout
---@param target zookeeper.Member?  the question is only about this member, which may spare reading the others' logs
---@return zookeeper.Facts
function survey.read(group, target)
  local found = list.map(group.members, function(member)
    return { name = member.name, error = member.layout.error, mismatches = 0, has_digests = false }
  end)
  local is_routine = read_disks(group, found, target)

  -- The answers come after the files, which take longer: a guard needs the newest ones.
  local answers = health.survey(group)
  ops.each(group.members, {}, function(member, i)
    local own, state = found[i], answers.by_name[member.name]
    for key, value in pairs(state) do own[key] = value end
    -- An observer never counts, whether its file or its answer says so.
    own.is_voter = member.layout.is_voter ~= false and state.mode ~= "observer"
    own.state = state.zxid and (state.mode ~= "standalone" or #found == 1) and "serving"
      or state.mode == "refused" and "refusing" or state.mode == "unreachable" and "unknown" or "waiting"
    if own.state ~= "serving" then return end
    local count, is_rising = health.digest_mismatches(member)
    own.mismatches, own.has_digests, own.is_rising = count or 0, count ~= nil, is_rising
  end)
  on_hosts(group, found, function(member, own)
    if own.state ~= "unknown" or target and member ~= target and not own.disk then return end
    own.state = member:is_down() and "down" or "hanging"
  end)
  on_hosts(group, found, causes.note)
  -- Only an election needs new connections, and of all stops only the leader's causes one.
  if not target or not is_routine and target.name == answers.leader then read_links(group, found) end
  return { members = found, voters = group.voters, leader = answers.leader, min_free = settings.min_free }
end

return survey
