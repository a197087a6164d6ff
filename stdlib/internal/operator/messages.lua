-- What the reports need to know about an error. It should be in the error's `detail`, or in `detail.internal`, which
-- journals and JSON omit.
local native = ...

local plain_calls = native.internal("front/plain_calls")
local stored_messages = native.internal("journal/stored_messages")
local text = native.internal("front/text")

local messages = {}

---@param whole string
---@param part string
---@return boolean
local function has(whole, part) return whole:find(part, 1, true) ~= nil end

--- See host/runtime/base/shown_detail.hpp. Its texts are not masked yet.
---@param one table  an error
---@return table
function messages.internal(one) return type(one.detail) == "table" and one.detail.internal or {} end

--- The part of `detail.internal` that the last record of a process keeps, for `report` and for a fleet's coordinator.
---@class history.Hints
---@field advice string?  replaces the declared one; "": the message has it
---@field says_nothing_done true?  the message says that nothing was changed or undone
---@field says_maybe_applied true?  the message says that the change may have been made
---@field says_to_abandon true?  the message has the command that abandons the run
---@field unresolved_host string?  a target of the run whose name has no address
---@field has_service_log true?  the message says which service has failed
---@field ended_blocks string[]?  the message says that somebody has ended them

---@param one table  an error, or its record
---@return history.Hints
function messages.hints(one) return rawget(one, "hints") or messages.internal(one).hints or {} end

---@param one table  an error
---@param hints history.Hints
function messages.add_hints(one, hints)
  if type(one.detail) ~= "table" then one.detail = { internal = { rest = one.detail } } end
  local internal, all = messages.internal(one), messages.hints(one)
  for name, value in pairs(hints) do all[name] = value end
  one.detail.internal, internal.hints = internal, all
end

--- The hints of an error whose message has those of these errors. It has an advice of its own.
---@param errors table[]
---@return history.Hints?
function messages.joined_hints(errors)
  local all = {}
  for _, hints in ipairs(text.map(errors, messages.hints)) do
    for _, name in ipairs { "says_nothing_done", "says_to_abandon", "unresolved_host", "has_service_log" } do
      all[name] = all[name] or hints[name]
    end
    if hints.ended_blocks then all.ended_blocks = text.append(all.ended_blocks or {}, hints.ended_blocks) end
  end
  return next(all) and all
end

--- The failed items of a fan-out; nil: the error is another one.
---@param one table
---@return { item: string, error: string, code: string? }[]?
function messages.failed_items(one)
  local items = one.code == "group.failed" and (one.detail or {}).items
  return items and text.map(items, function(item)
    return type(item.error) == "string" and item.code ~= "procedure.skipped" and item
  end) or nil
end

---@param one table
---@return boolean
local function is_of_host(one) return text.starts(one.op or "", "Host:") end

--- What an error says, with its operation and its place.
---@param one table
---@param omits_op boolean?
---@return string
function messages.said_by(one, omits_op)
  local said, target = text.join(": ", not omits_op and one.op, one.message), one.target or ""
  return has(said, target) and said or ("%s (on %s)"):format(said, target)
end

--- One error for a failure and that of the rollback after it. It has the code of the second one.
---@param first table
---@param second table
---@param cause table?  decides the exit code
---@return table
function messages.both(first, second, cause)
  local code, detail = (cause or second).code, {}
  for name, value in pairs(type(second.detail) == "table" and second.detail or {}) do detail[name] = value end
  local outcome = code == "procedure.refused" and "was refused"
    or (code == "answer.needed" or detail.obstacles) and "needs a decision" or "failed, too"
  local rollback, items = text.join(": ", "The rollback " .. outcome, second.at), messages.failed_items(first) or {}
  local parts = { code = first.code, first = messages.said_by(first),
    is_single = first.code ~= "group.failed" or #items == 1 and items[1].code ~= "group.failed",
    second = text.join(": ", rollback, messages.said_by(second, is_of_host(second))) }
  local hints = messages.joined_hints { first, second } or {}
  hints.advice, hints.says_maybe_applied = messages.hints(second).advice, messages.hints(second).says_maybe_applied
  detail.internal = { both = parts, question = messages.internal(second).question, hints = next(hints) and hints,
    rest = not next(detail) and second.detail or nil }
  local both = native.new_error(second.code,
    ("%s [%s]\n%s: %s"):format(parts.first, parts.code, rollback, messages.said_by(second)),
    { detail = detail, maybe_applied = second.maybe_applied, target = second.target, cause = cause })
  both.at = first.at
  return both
end

--- True if the message has a command and its last output (host/runtime/base/text/output_text.cpp).
---@param code string?
---@return boolean
function messages.is_of_command(code)
  local kind = (code or ""):match("%.(%l+)$")
  return kind == "exit" or kind == "signal" or kind == "timeout"
end

--- True if the message has an SQL statement.
---@param one table
---@return boolean
function messages.is_of_statement(one)
  local detail = type(one.detail) == "table" and one.detail or {}
  return one.code == "mysql.script" or detail.stage == "statement" and (detail.statement or "") ~= ""
end

--- The message with its code, and then its output.
---@param one ending.Error
---@return string[]
function messages.error_lines(one)
  local message, output, op = one.message, {}, one.op or ""
  if messages.is_of_command(one.code) then message, output = stored_messages.split_output(one) end
  -- These messages name the host, the command or the statement, and the call may be one inside a ready step.
  local is_named = one.code:find("^ssh%.") and is_of_host(one) or messages.is_of_statement(one)
    or messages.is_of_command(one.code) and (op:find("[:.]run$") or op:find("[:.]read$"))
  if one.code == "interrupted" or one.code == "deadline.exceeded" then message = plain_calls(message) end
  message = text.join(": ", not is_named and op, message)
  if one.target and not has(message, one.target) then message = ("%s (on %s)"):format(message, one.target) end
  if one.maybe_applied and not messages.hints(one).says_maybe_applied then
    message = message .. "; it may have been applied"
  end
  -- At the end of a diff or of a command, the code would look like a part of it.
  local head, rest = message:match("^([^\n]-)(:?\n.*)$")
  if not head or not (rest:find("^:\n%-%-%- ") or type(one.detail) == "table" and one.detail.obstacles) then
    head, rest = message, ""
  end
  if one.code ~= "script.error" then message = ("%s [%s]%s"):format(head, one.code, rest) end
  return text.append(text.lines(message), output)
end

return messages
