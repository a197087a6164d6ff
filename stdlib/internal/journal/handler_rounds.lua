-- What the journal says about the steps of a handler. It has one for each round.
local native = ...

local notes = native.internal("journal/notes")
local step_kind = native.internal("step_kind")

local handler_rounds = {}

---@param path string  of a handler
---@return table?  the native.step_state of its latest step
function handler_rounds.last_round(path)
  local record, round = native.step_state(path), 2
  while record do
    local next_record = native.step_state(step_kind.round_of(path, round))
    if not next_record then break end
    record, round = next_record, round + 1
  end
  return record
end

---@class procedure.UnfinishedRound
---@field path string
---@field is_known_failure boolean  it has sent a change, and has failed with a certain result

--- The round of a handler that has yet to follow the changes of its body; nil: it has run.
---@param path string  of the handler
---@return procedure.UnfinishedRound?
function handler_rounds.unfinished_round(path)
  local number = 1
  while native.step_state(step_kind.round_of(path, number + 1)) do number = number + 1 end
  local round_path = step_kind.round_of(path, number)
  local record = native.step_state(round_path)
  if record and record.ever_finished or not record and notes.handler_ended(path):read() then return nil end
  local is_known_failure = false
  for _, change in ipairs(record and native.attempt_changes(round_path) or {}) do
    local has_result = change.answered and not (change.error or {}).maybe_applied
    if change.sent then is_known_failure = has_result and (record.state == "failed" or change.error ~= nil) end
  end
  return { path = round_path, is_known_failure = is_known_failure }
end

--- The innermost handler around the frame that no process has finished.
---@param frame table
---@return procedure.Handler?
---@return boolean is_innermost  there is no finished one inside it
function handler_rounds.unfinished_around(frame)
  local handler, is_innermost = frame.handler, true
  while handler do
    -- A `replace` hook collects its steps as a handler without a path.
    if handler.path then
      if handler_rounds.unfinished_round(handler.path) then return handler, is_innermost end
      is_innermost = false
    end
    handler = handler.outer
  end
  return nil, false
end

return handler_rounds
