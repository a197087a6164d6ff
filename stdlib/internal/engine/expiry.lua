-- The `verify` of a block counts only if `active` still holds afterwards. A revert timer that has restored the old
-- firewall rules lets a login pass, and says nothing about the new ones.
local native = ...

local doubt = native.internal("operator/questions/doubt")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local probe = native.internal("engine/probe")
local text = native.internal("front/text")

local expiry = {}

---@param block procedure.Block
---@return boolean
local function applies(block)
  local options = block.options
  local has_check = options.verify or run.mode == "rollback" and options.verify_undo
  return has_check and options.active and options.recheck and not options.verify_after_leave or false
end

---@param note notes.Note
---@param block procedure.Block
---@return integer  its record; 0: there is none
local function mark_of(note, block) return (note(block.path):read() or {}).record or 0 end

--- The record at which the block was last entered; 0: somebody else has set its state.
---@param block procedure.Block
---@return integer
local function last_entry(block)
  local rounds = block:rounds()
  return rounds[1] and rounds[#rounds].enter.first_begun or 0
end

--- True if the run itself has begun to end the state, after a `verify` that has counted.
---@param block procedure.Block
---@return boolean
local function is_being_left(block)
  local rounds = block:rounds()
  local leave = rounds[1] and rounds[#rounds].leave
  if not leave or not (leave.changed or leave.finished) then return false end
  return block.options.on_failure ~= "leave" or run.mode ~= "run"
    or (native.step_state(block:step_path("verify", 1)) or {}).finished == true
end

---@param block procedure.Block
---@return boolean
local function has_ended(block)
  local is_active
  local ok, failure = frames.catch(probe.call, block.path, function() is_active = block:is_active() end)
  if not ok and native.to_error(failure).code ~= "test.no_answer" then error(failure, 0) end
  return is_active == false
end

--- True if `verify` has passed without the state, since the block was last entered.
---@param block procedure.Block
---@return boolean
function expiry.is_recorded(block) return mark_of(notes.expired, block) > last_entry(block) end

--- Returns the function that a `verify` step polls.
---@param block procedure.Block
---@param check function  of the script
---@return function
function expiry.checked(block, check)
  if not applies(block) or native.is_plan() or block.needs_no_state or is_being_left(block) then return check end
  return function(s)
    local holds, seen, value = check(s)
    if holds ~= true or not has_ended(block) then return holds, seen, value end
    notes.expired(block.path):set()
    -- A clean-up or a rollback has no state left to keep. expiry.confirm_undos and the next resume ask.
    if run.mode ~= "run" then return holds, seen, value end
    block.is_found_ended = true
    frames.fail("procedure.in_effect", ('`verify` of "%s" does not count, because `active` is false: the state has'
      .. " ended, and may have reverted the work inside the block. A resume asks whether to repeat that work. If the"
      .. " body ends the state by itself, set recheck = false"):format(block.path))
  end
end

--- Call it after `verify` in a rollback, or in the clean-up of a stopped one.
---@param block procedure.Block
function expiry.confirm_undos(block)
  if not expiry.is_recorded(block) then return end
  if not text.map(block:sent_undos(), function(undo) return undo.attempted > last_entry(block) end)[1] then return end
  doubt.ask("unverified", { path = block.path, record = last_entry(block),
    text = ('The state of "%s" has ended before its `verify` had passed, and may have reverted the undos inside it.\n')
      :format(block.path), frame = block.frame, choices = { "continue" }, in_tests = "continue" })
end

--- Call it in a resume before a body that has returned. True: the block is entered again, and the body is repeated.
---@param block procedure.Block
---@return boolean
function expiry.asks_to_repeat(block)
  if not applies(block) then return false end
  if not expiry.is_recorded(block) and (is_being_left(block) or not has_ended(block)) then return false end
  local answer = doubt.ask("outdated", { path = block.path, record = last_entry(block),
    text = ('The state of "%s" has ended before its `verify` had passed, and may have reverted the work inside it.\n')
      :format(block.path), frame = block.frame, choices = { "repeat", "keep" }, in_tests = "keep",
    meanings = { ["repeat"] = "enter the block again, and repeat its body" } })
  block.needs_no_state = answer == "keep"
  if block.needs_no_state then return false end
  notes.repeated_body(block.path):set()
  block:set_phase("working")
  return true
end

--- The record at which the operator has last chosen to repeat the body of this block or of one around it; 0: never.
---@param block procedure.Block?
---@return integer
function expiry.repeated_at(block)
  return block and math.max(mark_of(notes.repeated_body, block), expiry.repeated_at(block.outer)) or 0
end

return expiry
