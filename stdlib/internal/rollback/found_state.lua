-- A rollback may find the state of a block in effect, although the run has left it. A colleague may have drained the
-- host, or the new release may have crashed. Only a person can tell, and exit code 0 must mean that the service is
-- back. So a state that stays is listed as not restored.
local native = ...

local doubt = native.internal("operator/questions/doubt")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local obstacles = native.internal("process/obstacles")
local run = native.internal("process/run")

local found_state = {}

--- True if the run has entered the block and has left it again, and if its state keeps something out of service.
---@param block procedure.Block
---@return boolean
local function was_left(block)
  if not block.options.active or block:is_harmless() or block:open_rounds()[1] then return false end
  local rounds = block:rounds()
  return rounds[1] ~= nil and (rounds[#rounds].leave or {}).changed == true
end

--- An earlier attempt of the rollback may have kept the state.
---@param block procedure.Block
local function forget_kept(block)
  if obstacles.not_restored(block.leave_path)[1] then notes.not_restored(block.leave_path):record_value({}) end
end

--- Compares the state with the journal. A host that cannot be checked now is checked when its block is entered.
---@param block procedure.Block
function found_state.look(block)
  local may_have_ended = block.options.active and block.protecting_checks[1] and block:is_pending()
  -- A test or a recording would see the read twice.
  if native.seam or not was_left(block) and not may_have_ended then return end
  local ok, is_active = native.pcall(frames.inside, block.frame, block.is_active, block)
  if native.is_stop(is_active) and is_active.code ~= "plan.unknown" then error(is_active, 0) end
  if not ok then return end
  block.is_found_in_effect, block.is_found_ended = is_active and not may_have_ended, not is_active
  if not is_active then forget_kept(block) end
end

--- Call it when the rollback has entered the block, or has found that needless.
---@param block procedure.Block
function found_state.note_entry(block) block.is_found_in_effect = was_left(block) or nil end

--- The answer that needs no person; nil: there is none.
---@param block procedure.Block
---@return "end"|"keep"|nil
local function known_answer(block)
  local given = doubt.given_for(block:found_question())
  if given then return given end
  -- Only on:stopped can distinguish a crash from a stop.
  local has_failed_to_start = block.is_starting and not block.options.has_crashed
  return (has_failed_to_start or block:has_crashed()) and "end" or nil
end

---@param block procedure.Block
---@return procedure.EarlyQuestion?  nil: it needs no answer
function found_state.early_question(block)
  if not block.is_found_in_effect or known_answer(block) then return nil end
  return { question = block:found_question() }
end

--- Call it before the rollback leaves the block.
---@param block procedure.Block
---@param postpones boolean
---@return boolean  false: the state stays until the question is asked
function found_state.settle(block, postpones)
  if not block.is_found_in_effect then return true end
  forget_kept(block)
  -- Another block of the run may have had the same state, and may have ended it by now.
  if not frames.inside(block.frame, block.is_active, block) then
    block.is_foreign, block.is_found_in_effect = false, nil
    return true
  end
  local answer = known_answer(block) or not postpones and doubt.halt(block:found_question())
  if answer == "end" then
    block:adopt()
    return true
  end
  block.is_foreign = true
  if not answer then return false end
  obstacles.record(block.leave_path, { what = ('"%s"'):format(block.path),
    reason = ("it is in effect again, although the run had left it. Unless somebody has set it on purpose, %s by hand")
      :format(block:ending()) })
  return true
end

--- True if a block that the run has left in effect may have the same state, and so may end it.
---@param block procedure.Block
---@return boolean
function found_state.may_be_own(block)
  return native.internal("front/text").any(run.blocks, function(other)
    return other:is_pending() and other.frame.item_host == block.frame.item_host
  end)
end

--- True if the planned rollback leaves the block.
---@param block procedure.Block
---@return boolean
function found_state.plan(block)
  if not block.is_found_in_effect then return false end
  local answer = known_answer(block)
  if answer == "end" then return true end
  local command = native.internal("operator/command")
  local option = command.options_text { command.answer(block:found_question().key, "end") }
  native.internal("engine/plans/planned").describe_step(block.path, block.name, block.frame, false)
  native.plan_remark(block.path, "is in effect again, although the run had left it\n" .. (answer and "It stays"
    or ("The rollback asks, and %s ends the state. With `keep` it stays"):format(option))
    .. ", and the rollback ends with exit code 7"
    .. (found_state.may_be_own(block) and ". A block that is still in effect may have the same state, and end it"
      or ""))
  return false
end

return found_state
