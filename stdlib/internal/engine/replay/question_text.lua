-- The text of a question about the unfinished function of a step: what it has sent, and what a retry would do.
local native = ...

local call_log = native.internal("journal/call_log")
local step_options = native.internal("engine/step_options")
local text = native.internal("front/text")

local question_text = {}

local MOST_LISTED = 20

---@param step table
---@param log procedure.CallLog
---@return string
local function changes_text(step, log)
  if log.is_parallel or not log.calls[1] then return native.attempt_text(step.path) end
  local first = math.max(log.expected - MOST_LISTED, 0) + 1
  local lines = { first > 1 and ("  finished:   %s\n"):format(text.counted(first - 1, "earlier change")) or nil }
  for position = first, math.min(#log.calls, log.expected + MOST_LISTED) do
    local call = log.calls[position]
    local is_finished = position <= log.finished or call_log.has_succeeded(call)
    for _, line in ipairs(call_log.lines(call)) do
      lines[#lines + 1] = (is_finished and "  finished:   " or "  unfinished: ") .. native.printable(line) .. "\n"
    end
    -- Without a terminal, the report has the error.
    local failure = not is_finished and native.has_terminal() and call.changes[1] and call.changes[#call.changes].error
    lines[#lines + 1] = failure and ("    %s\n"):format(native.printable(tostring(failure.message))) or nil
  end
  return table.concat(lines)
end

--- What the list of an unfinished function's changes does not show about sending them again.
---@param step table
---@param follows_edit boolean?
---@return string
local function remarks_about(step, follows_edit)
  if not step.is_taken_on or native.step_state(step.path).acted then return "" end
  local is_done = step.options and not step.is_undo and step_options.has_goal(step)
  return (is_done and "Its `done` is true now, so sending a change again may make it twice.\n" or "")
    .. (follows_edit and "What is sent next is from the edited script, and may differ from this list.\n" or "")
end

---@param question procedure.OpenQuestion
---@param step table
---@param log procedure.CallLog
---@param follows_edit boolean?  the script was edited after the step's last attempt
---@return procedure.Asked
function question_text.add(question, step, log, follows_edit)
  ---@cast question procedure.Asked
  question.remarks = not question.is_whole and function() return remarks_about(step, follows_edit) end or nil
  question.text = not question.is_whole
    and ('The step "%s" %s:\n%s'):format(step.path, question.state, changes_text(step, log)) or nil
  return question
end

return question_text
