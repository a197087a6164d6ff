-- A resume of an unedited script has not reached a finished step, so a read outside of steps has taken it into another
-- branch. Every further resume would do the same, so the operator can accept that.
local native = ...

local answers = native.internal("operator/questions/answers")
local doubt = native.internal("operator/questions/doubt")
local dropped = native.internal("resume/dropped_steps")
local frames = native.internal("process/frame")
local handler_rounds = native.internal("journal/handler_rounds")
local late_work = native.internal("resume/late_work")
local notes = native.internal("journal/notes")
local points = native.internal("process/points")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

--- True if the run would end without the handler of this step, or inside its block.
---@param path string
---@return boolean
local function leaves_work(path)
  local step = text.find(native.recorded_steps(path), path, "path")
  local block = step.is_of_block and step_kind.block_of(path, "enter")
  if block then return not notes.block_ended(block):read() end
  return text.map(step.changed and step.handlers or {}, function(handler)
    local round = handler_rounds.last_round(handler) or {}
    return not (round.finished and round.attempted > step.attempted)
  end)[1] ~= nil
end

---@param frame table
local function check(frame)
  local missing = text.map(native.unvisited(frame.path), function(path)
    local is_explained = late_work.note_missed(path) or notes.not_reached(path):read()
    return not is_explained and path
  end)
  if not missing[1] then return end
  local key = doubt.about("not reached", { path = missing[1], choices = { "continue" } }).key
  local may_continue = not frame.forbid_skips and not text.map(missing, leaves_work)[1]
  if may_continue and answers.given(key) == "continue" then
    for _, path in ipairs(missing) do notes.not_reached(path):set() end
    native.warn(('the run continues without the finished step "%s"; its changes stay'):format(missing[1]))
    return
  end
  -- For operator/next_commands.lua.
  if may_continue then notes.unvisited(missing[1]):append { question = key } end
  local others = missing[2] and (" (nor %d more)"):format(#missing - 1) or ""
  frames.fail("procedure.unvisited", ('the step "%s" is done, but the resumed procedure did not reach it%s; values that'
    .. " decide which steps follow must be read with ctx:fact. Correct the script, then resume")
    :format(missing[1], others))
end

points.plug("resume/unvisited", {
  after_body = function(frame, ok)
    if not ok or frame.block_failure or frame.settled then return end
    if dropped.is_active then native.internal("resume/dropped_check").end_frame(frame) else check(frame) end
  end,
})

return {}
