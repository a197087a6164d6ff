-- A process that has entered a block again may stop before any work in it: a check needs the state, and is false. It
-- then leaves the block, so that the service runs as the process has found it.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local unused_round = {}

--- The errors of a check.
local OF_CHECK = { ["procedure.require"] = true, ["procedure.goal"] = true, ["procedure.guard"] = true }
--- The stops with which a question or another host ends a fiber. After Ctrl-C or a deadline, the state stays.
local OF_QUESTION = { ["procedure.aborted"] = true, cancelled = true }

---@param block procedure.Block
---@return boolean
local function has_sent_work(block)
  for _, change in ipairs(native.sent_changes(block.entered_at)) do
    local _, path = step_kind.split(change.step)
    local is_inside = text.starts(path, block.path .. "/")
    if is_inside and not block.unused_steps[change.step] then return true end
  end
  return false
end

--- True if the block has to be left after this failure.
---@param block procedure.Block
---@param failure any
---@return boolean
function unused_round.is_due(block, failure)
  if not block.entered_at or block.awaits_task or native.is_plan() then return false end
  if native.is_stop(failure) and not OF_QUESTION[failure.code] then return false end
  -- A drain that has just begun may only need more time, so its first round stays.
  local is_first = run.mode == "run" and not block:rounds()[2]
  local is_check = not native.is_stop(failure) and OF_CHECK[native.to_error(failure).code]
  if is_first and not (block.options.leaves_after_check and is_check) then return false end
  return not has_sent_work(block) and block:is_healthy_now()
end

--- Call it before that `leave`. It only restores what the process has found, so it outdates no further step.
---@param block procedure.Block
function unused_round.record(block)
  for _, round in ipairs(block:open_rounds()) do
    notes.unused_round(step_kind.round_of(block.path, round.number)):set(true)
    local outer = block.outer
    while outer do
      for _, part in ipairs { "enter", "leave" } do
        local path = block:step_path(part, round.number)
        outer.unused_steps[path], outer.unused_steps[step_kind.undo_of(path)] = true, true
      end
      outer = outer.outer
    end
  end
  native.log("info", ('leaving "%s" again, because nothing was changed inside it'):format(block.path))
end

return unused_round
