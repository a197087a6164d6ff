-- The end of ark.recover: what is still broken, waits for a person or could not be checked; or that all is healthy.
local closing = require "ark.lib.checks.closing"
local rounds = require "ark.steps.rounds"
local site_hooks = require "shared.site_hooks"
local survey = require "ark.lib.survey"

local M = {}

---@param ctx any
---@param world any
local function look_at_butler(ctx, world)
  -- In a plan the site's function would see the alarms that there are now.
  if world.is_planned and site_hooks.find("ark.butler.green") then return end
  ctx:manual("Butler", {
    text = "In Butler's console check every product: all rows are green, and the alarm has cleared.",
    host = false, answer = "green",
    hook = "ark.butler.green",
    args = { host = world.target and world.target.host },
  })
end

-- False for a container that was replaced by another one.
---@param world any
---@return boolean
local function is_there(world)
  local target = world.target
  if not target or not target.container then return true end
  return #survey.select(survey.containers(world.swarm), { host = target.host, name = target.container }) > 0
end

--- Ends the run. Its survey is not recorded, because nothing depends on it.
---@param ctx any
---@param world any  after ark.steps.rounds
function M.give(ctx, world)
  if world.is_planned then
    look_at_butler(ctx, world)
    return
  end
  local seen, agenda = world.last_look or rounds.look(ctx, world), world.agenda
  local title = world.target and world.target.title or "the site"
  if seen.others > 0 then
    ctx:log(("%d other faults of the site are left alone; without --target they are recovered, too"):format(
      seen.others))
  end
  local broken, problems, unseen = agenda:open(seen.findings), {}, table.concat(seen.unseen, "; ")
  if #agenda.left > 0 then problems[1] = "these parts were skipped, and the others continued:\n" .. agenda:text() end
  for _, text in ipairs(seen.left_alone or {}) do problems[#problems + 1] = text end
  if #broken > 0 then problems[#problems + 1] = "this is still broken:\n" .. rounds.table_of(world, broken) end
  if world.forced_failure or world.force and #agenda.left == 0 then
    problems[#problems + 1] = "the action of --force did not succeed: "
      .. (world.forced_failure or "its container was not found, or not reached")
  end
  if unseen ~= "" then
    problems[#problems + 1] = (#problems == 0 and "no fault was found in " .. title .. ", but this" or "this")
      .. " could not be checked: " .. unseen
  end
  local left_out = closing.left_out(seen, world.target)
  if problems[1] then problems[#problems + 1] = left_out end
  local text = table.concat(problems, "\n")
  if #agenda.left > 0 then error(agenda:failure(text), 0) end
  -- These need another command than a resume, and an unfinished run would keep that command off its hosts.
  local needs_new_run = (seen.left_alone or {})[1] or world.forced_failure or world.force
  if needs_new_run and #broken == 0 then
    ctx:found(text)
    return
  end
  if text ~= "" then ctx:fail(text) end
  local verdict = not is_there(world) and "no longer exists, and is not needed"
    or left_out and "is healthy as far as it was checked" or "is healthy"
  -- The alarm may know more than these checks.
  local is_left_alone = world.target and not world.has_recovered
  if is_left_alone then verdict = "was left alone, because no fault was found" end
  ctx:log(("%s %s: %d containers were checked%s%s"):format(title, verdict, seen.count,
    left_out and "; " .. left_out or "", is_left_alone and world.target.container and not world.target.pair
    and ". If its alarm stays, run this again with --force restart" or ""))
  if world.has_recovered then look_at_butler(ctx, world) end
end

return M
