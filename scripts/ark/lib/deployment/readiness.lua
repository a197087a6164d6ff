-- The requirements of the guide (3.2) for hosts that get the platform: what opshost cannot correct is said before the
-- first change, the rest is corrected.
local findings = require "ark.lib.deployment.findings"
local fixes = require "ark.steps.deployment.fixes"
local ops = require "ops"
local requirements = require "ark.lib.deployment.requirements"
local survey = require "ark.lib.deployment.survey"

local M = {}

-- Failures that count: texts as `findings.failures` has them. `is_wanted(requirement)`: which.
local function failures(world, accepted, is_wanted)
  local rows = ops.list.filter(findings.judge(world), function(row)
    return not accepted[row.requirement.number] and is_wanted(row.requirement)
  end)
  return findings.failures(rows, world.hosts)
end

local function text_of(list) return #list == 0 and "all is as required" or table.concat(list, "; ") end

--- The requirements that --accept names: {number = true}.
function M.accepted(ctx, words)
  local accepted = {}
  for _, word in ipairs(words) do
    local requirement = requirements.list[tonumber(word) or 0]
    if not requirement then
      ctx:refuse(("--accept takes numbers of requirements, from 1 to %d"):format(#requirements.list), word)
    end
    accepted[requirement.number] = true
  end
  return accepted
end

-- An installation that goes on must not read as if all requirements were met.
local function tell_of_open(ctx, found, accepted)
  local open = {}
  for _, row in ipairs(findings.judge(found)) do
    local number = row.requirement.number
    if not accepted[number] and #findings.with_state(row, "ask") > 0 then open[#open + 1] = number end
  end
  if #open == 0 then return end
  ctx:log(("The installation does not check the requirements %s; ark.deployment.check --ask does."):format(
    table.concat(open, ", ")))
end

--- Looks at all hosts, and refuses to go on if one of them does not meet what opshost cannot correct. `about`: see
--- `ark.lib.deployment.survey`. `accepted`: {number = true}, requirements that need not be met. Returns what was found.
--- `database`: what was seen of the customer's database, or nil.
function M.require_hosts(ctx, sorted, about, accepted, database)
  local found = { about = about, others = { database = database }, hosts = ctx:fact("hosts before", function()
    return survey.read_hosts(sorted, about)
  end) }
  local list = failures(found, accepted, function(requirement) return not fixes.is_known(requirement) end)
  if #list > 0 then
    ctx:refuse(("the hosts are not ready; nothing was changed. Repair this, or accept it with --accept and its "
      .. "numbers:\n  %s"):format(table.concat(list, "\n  ")))
  end
  tell_of_open(ctx, found, accepted)
  return found
end

--- Corrects what opshost can, and looks at the hosts again. `found`: from M.require_hosts.
function M.correct(ctx, sorted, found, accepted)
  local rows = ops.list.filter(findings.judge(found), function(row) return not accepted[row.requirement.number] end)
  fixes.run(ctx, sorted, found, rows)
  ctx:require("the hosts are as required", function() return M.are_met(sorted, found.about, accepted) end)
end

--- Whether the hosts meet the requirements now, and what they lack.
function M.are_met(sorted, about, accepted)
  local now = { about = about, others = {}, hosts = survey.read_hosts(sorted, about) }
  local list = failures(now, accepted, function() return true end)
  return #list == 0, text_of(list)
end

return M
