-- The voters that zookeeper.recover starts for its quorum: whether they form one, and which ones are replaced.
local list, ops, service = require "ops.list", require "ops", require "shared.service"
local health, links = require "zookeeper.lib.health", require "shared.lib.zookeeper_links"
local times = require("zookeeper.library").settings.times

local helpers = {}

--- The cuts between the leader and these members, by member.
---@param job zookeeper.Revival
---@param members zookeeper.Member[]  with the leader
---@param states table<string, zookeeper.State>
---@return table<string, string>
local function cut_off(job, members, states)
  local function cuts_of(member)
    return ops.try(function() return links.cuts(job.group, member, states) end, service.ERRORS) or {}
  end
  local from_leader, found = cuts_of(job.leader), {}
  for _, member in ipairs(list.filter(members, function(one) return one ~= job.leader end)) do
    local cut = cuts_of(member)[job.leader.name]
    found[member.name] = cut and member.name .. " cannot connect to " .. cut
      or from_leader[member.name] and job.leader.name .. " cannot connect to " .. from_leader[member.name]
  end
  return found
end

---@param one zookeeper.Member[]
---@param other zookeeper.Member[]
---@return zookeeper.Member[]
local function joined(one, other)
  local all = { unpack(one) }
  for _, member in ipairs(other) do all[#all + 1] = member end
  return all
end

--- Waits until the members serve. If they do not, it returns those that are to blame, with the reasons. A cut link ends
--- the wait after `times.election`; a large synchronisation may take `times.start`.
---@param job zookeeper.Revival
---@param quorum zookeeper.Member[]
---@return table<string, string>  empty: a quorum serves
local function await(job, quorum)
  local began = ops.now()
  while true do
    local found = health.survey(job.group)
    if found.leader then return {} end
    local waited = ops.now() - began
    local cuts = waited >= math.min(times.election, times.start) and cut_off(job, quorum, found.by_name) or {}
    if next(cuts) then return cuts end
    if waited >= times.start then
      local silent = list.filter(quorum, function(one) return found.by_name[one.name].mode == "unreachable" end)
      local last = silent[#silent] ~= job.leader and silent[#silent] or quorum[#quorum]
      return { [last.name] = ("%s %s"):format(last.name, found.by_name[last.name].problem) }
    end
    ops.sleep(0.5)
  end
end

--- Removes the members that form no quorum with the leader from `quorum`. One with the source's data keeps running,
--- because it may form a quorum with the next one. Any other is stopped: such a quorum could lack writes.
---@param ctx ops.procedure.Context
---@param job zookeeper.Revival
---@param quorum zookeeper.Member[]  the leader first
---@param kept zookeeper.Member[]  gets those that keep running
---@param most integer  the voters that are left to try
---@return integer removed
function helpers.replace_idle(ctx, job, quorum, kept, most)
  local idle = ctx:fact("no quorum with " .. quorum[#quorum].name,
    function() return ctx.planning and {} or await(job, quorum) end)
  local removed = 0
  for i = #quorum, 2, -1 do
    local member = quorum[i]
    if idle[member.name] and removed < most then
      removed = removed + 1
      table.remove(quorum, i)
      if list.contains(job.plan.copies or {}, member.name) then
        kept[#kept + 1] = member
      else
        ctx:guard("no quorum has formed with " .. member.name, function()
          local leader = health.survey(job.group).leader
          return not leader, leader and ("%s leads one. Abandon this run, and see `%s`"):format(leader,
            job.group:command("status")) or "none"
        end, function()
          ctx:step("stop " .. member.name .. " again", { repeatable = true, impact = "none",
            run = function() member:stop() end })
        end, { in_rollback = false })
        ctx:found(("%s has not joined. See `%s`"):format(member.name, job.group:command("status")), idle[member.name])
      end
    end
  end
  return removed
end

--- True if the members of `quorum` stay in sync. With `kept`, any majority of both lists is enough.
---@param job zookeeper.Revival
---@param quorum zookeeper.Member[]
---@param kept zookeeper.Member[]
---@return boolean
---@return string seen
function helpers.have_quorum(job, quorum, kept)
  if not kept[1] then return health.stay_in_sync(job.group, quorum) end
  local found = health.survey(job.group)
  local votes, seen = health.votes(job.group, found)
  if votes < health.majority(job.group) then return false, seen end
  return health.stay_in_sync(job.group,
    list.filter(joined(quorum, kept), function(one) return not found.by_name[one.name].problem end))
end

--- Reports the members that run beside the quorum.
---@param ctx ops.procedure.Context
---@param job zookeeper.Revival
---@param quorum zookeeper.Member[]
---@param kept zookeeper.Member[]
function helpers.report(ctx, job, quorum, kept)
  local problems = ctx:fact("outside the quorum", function()
    local found = {}
    for name, state in pairs(health.survey(job.group).by_name) do found[name] = state.problem end
    return found
  end)
  for _, member in ipairs(joined(quorum, kept)) do
    if problems[member.name] then
      ctx:found(("%s has not joined. See `%s`"):format(member.name, job.group:command("status")), problems[member.name])
    end
  end
end

return helpers
