-- Refuses a run, a resume or a rollback that could overwrite the changes of later runs.
local native = ...

local obstacles = native.internal("journal/other_runs/stored_runs")
local text = native.internal("front/text")

local MOST_NAMED = 10

---@param list history.Obstacle[]
---@return string
local function lines_of(list) return text.listing(text.map(list, function(one) return one.text end), MOST_NAMED) end

--- For the commands that a refusal offers.
---@param folder { id: string, path: string }
---@param options { rolls_back: boolean }
---@return boolean
local function blocks_resume(folder, options)
  return not options.rolls_back or text.find(obstacles(folder, { rolls_back = false }), true, "blocks") ~= nil
end

---@class history.LaterRunOptions
---@field rolls_back boolean
---@field is_done boolean?
---@field ignore boolean?
---@field obstacles history.Obstacle[]?  the runs that the hosts' records show, in place of those of the state directory
---@field is_new boolean?  this process has begun the run
---@field has_changed boolean?  this process has already made changes

--- Raises if a later run is in the way. It warns of those that do not block.
---@param folder { id: string, path: string }
---@param options history.LaterRunOptions
---@return string[]?  the ids of the runs that `ignore` has overridden
return function(folder, options)
  local found = options.obstacles or obstacles(folder, options)
  if not found[1] then return nil end
  local blocking = text.map(found, function(one) return one.blocks and one end)
  local ids = text.map(blocking, function(one) return one.id end)
  local risk = ("the %s of the run %s could overwrite later changes:"):format(
    options.rolls_back and "rollback" or options.is_new and "next change" or "resume", folder.id)
  if blocking[1] and not options.ignore then
    local can_roll_back = options.rolls_back
      and #text.map(blocking, function(one) return one.can_roll_back end) == #blocking
    local advice = not can_roll_back and "Check" or ("Roll back %s first, or check"):format(blocking[1].id)
    local other_way = native.run_summary(folder).unfinished and ", or abandon this run" or ", or start a new run"
    error(native.new_error("procedure.refused", ("%s%s\n%s%s these changes and add --ignore-later-runs%s"):format(risk,
      lines_of(blocking), options.has_changed and "" or "Nothing was changed. ", advice,
      options.rolls_back and "" or other_way),
      { detail = { later_runs = ids, are_foreign = options.obstacles and true,
        internal = { roll_back_first = can_roll_back and blocking[1].id or nil,
          hints = not options.has_changed and { says_nothing_done = true } or nil },
        blocks_resume = options.obstacles ~= nil or blocks_resume(folder, options) or nil } }), 0)
  end
  native.warn(risk .. lines_of(found))
  -- The override also holds for the subjects that a resume has not reached yet (locks/subject_gate.lua).
  ids = text.map(options.ignore and found or {}, function(one)
    return (one.blocks or one.overlap and not options.rolls_back) and one.id
  end)
  return ids[1] and ids
end
