-- The health check with which each procedure that changes an ensemble ends. It names what it has not checked.
local health, list, ops = require "zookeeper.lib.health", require "ops.list", require "ops"
local files, group = require "zookeeper.lib.files", require "zookeeper.lib.group"
local patience, settings = require "shared.patience", require("zookeeper.library").settings

---@class zookeeper.Closing
---@field in_sync integer
---@field problems { name: string, text: string, is_warning: boolean? }[]
---@field unchecked string[]

local closing = {}

-- Prints the free KiB of each directory.
local FREE = [[
df -Pk -- "$@" | awk 'NR > 1 { print "free", $4 }']]

--- The free bytes on its fullest data disk; nil: unknown.
---@param member zookeeper.Member
---@return integer?
local function free_space(member)
  local result = not member.layout.error and ops.try(function()
    return member.host:read({ "sh", "-c", FREE, "sh", unpack(files.directories(member)) })
  end, { "ssh.*" })
  if not result then return nil end
  local least
  for size in result.stdout:gmatch("free (%d+)") do least = math.min(least or math.huge, tonumber(size) * 1024) end
  return least
end

---@param ensemble zookeeper.Group
---@param changed zookeeper.Member[]
---@return zookeeper.Closing
local function read(ensemble, changed)
  local free = {}
  ops.each(ensemble.members, {}, function(member) free[member.name] = free_space(member) end)
  -- An election may be under way.
  local _, survey = patience.look(settings.times.election, function()
    local now = health.survey(ensemble)
    return not list.filter(changed, function(member) return now.by_name[member.name].problem end)[1], now
  end)
  local result, without_digest = { in_sync = 0, problems = {}, unchecked = { "a client's write" } }, {}
  for _, member in ipairs(ensemble.members) do
    local problem, room = survey.by_name[member.name].problem, free[member.name]
    if not problem then
      local count, is_rising = health.digest_mismatches(member)
      problem = is_rising and "has other data than the leader: its digest differs" or nil
      without_digest[#without_digest + 1] = not count and member or nil
    end
    if problem then
      table.insert(result.problems, { name = member.name, text = problem })
    else
      result.in_sync = result.in_sync + 1
    end
    if room and room < settings.min_free then
      table.insert(result.problems, { name = member.name, is_warning = true,
        text = ("has only %s free for its data"):format(ops.size_text(room)) })
    end
  end
  local unread = list.filter(ensemble.members, function(member) return not free[member.name] end)
  if without_digest[1] then
    table.insert(result.unchecked, ('the digests of %s, which need ZooKeeper 3.6 and the command "mntr"'):format(
      group.names(without_digest)))
  end
  if unread[1] then table.insert(result.unchecked, "the disks of " .. group.names(unread)) end
  return result
end

--- A member of `changed` that is not in sync is a finding of the run. Other problems are warnings: the run may have
--- been allowed although a member was down.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group?  nil: the members are unknown
---@param changed zookeeper.Member[]  those that the run has brought in sync
function closing.check(ctx, ensemble, changed)
  if ctx.planning then return end
  if not ensemble then
    ctx:log("Not checked: the health of the members, which --connect does not name")
    return
  end
  local result = ctx:fact("closing check", function() return read(ensemble, changed) end)
  for _, problem in ipairs(result.problems) do
    local text = ("%s %s. See `%s`"):format(problem.name, problem.text, ensemble:command("status"))
    if not problem.is_warning and list.contains(changed, ensemble:get(problem.name)) then
      ctx:found(text)
    else
      ctx:log("Warning: " .. text)
    end
  end
  ctx:log(("%d of %d members are in sync. Not checked: %s"):format(result.in_sync, #ensemble.members,
    table.concat(result.unchecked, "; ")))
end

return closing
