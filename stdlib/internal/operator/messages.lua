-- What the reports need to know about an error. It should be in the error's `detail`, or in `detail.internal`, which
-- journals and JSON omit. Only this module reads the messages of current errors (`tools/lint wording`): those that
-- Lua, another program, a binding or a library has worded. Do not add to these.
local native = ...

local plain_calls = native.internal("front/plain_calls")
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
---@field ended_blocks string[]?  the message says that somebody has ended them

---@param one table  an error, or its record
---@return history.Hints
function messages.hints(one) return rawget(one, "hints") or messages.internal(one).hints or {} end

--- The hints of an error whose message has those of these errors. It has an advice of its own.
---@param errors table[]
---@return history.Hints?
function messages.joined_hints(errors)
  local all = {}
  for _, hints in ipairs(text.map(errors, messages.hints)) do
    all.says_nothing_done = all.says_nothing_done or hints.says_nothing_done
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

--- What an error says, with its operation and its place.
---@param one table
---@return string
function messages.said_by(one)
  local said, target = text.join(": ", one.op, one.message), one.target or ""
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
  local items = messages.failed_items(first) or {}
  local parts = { code = first.code, first = messages.said_by(first),
    is_single = first.code ~= "group.failed" or #items == 1 and items[1].code ~= "group.failed",
    second = text.join(": ", "The rollback " .. outcome, second.at, messages.said_by(second)) }
  detail.internal = { both = parts, question = messages.internal(second).question,
    hints = messages.joined_hints { first, second }, rest = not next(detail) and second.detail or nil }
  local both = native.new_error(second.code, ("%s [%s]\n%s"):format(parts.first, parts.code, parts.second),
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

--- Splits "a | b" into its lines.
---@param quoted string
---@param whole any  the output that it is from, whose own lines may have such bars
---@return string[]
local function output_lines(quoted, whole)
  if quoted == "" or type(whole) ~= "string" or not has(whole, " | ") then
    return text.words((quoted:gsub(" | ", "\n")), "[^\n]+")
  end
  local lines = text.words(whole:sub(-2 * #quoted), "[^\r\n]+")
  for first = #lines, 1, -1 do
    if table.concat(lines, " | ", first) == quoted then return { unpack(lines, first) } end
  end
  return { quoted }
end

--- Takes the output from the first line of a message, which has it as "a | b". The message decides what is shown,
--- because it lacks secrets and the output of sensitive steps.
---@param one ending.Error
---@return string message
---@return string[] lines
local function split_output(one)
  local first, rest = one.message:match("^([^\n]*)(.*)$")
  local head, stdout = first:match("^(.-); nothing on stderr; stdout: (.*)$")
  local stderr
  if not head then head, stderr = first:match("^(.-); stderr: (.*)$") end
  if not head or not messages.is_of_command(one.code) then return one.message, {} end
  if stderr and has(stderr, "; stdout: ") then stderr, stdout = stderr:match("^(.-); stdout: (.*)$") end
  local lines, detail = {}, type(one.detail) == "table" and one.detail or {}
  for _, stream in ipairs { { "stdout", stdout }, { "stderr", stderr } } do
    local name, output = stream[1], stream[2] or ""
    for i, line in ipairs(output_lines(output, detail[name])) do
      lines[#lines + 1] = (i == 1 and "  " .. name .. ": " or (" "):rep(10)) .. line
    end
  end
  return head .. rest, lines
end

--- The message with its code, and then its output.
---@param one ending.Error
---@return string[]
function messages.error_lines(one)
  local message, output = split_output(one)
  local op = one.op or ""
  -- These messages name the host, the command or the statement, and the call may be one inside a ready step.
  local is_named = one.code:find("^ssh%.") and op:find("^Host:") or has(message, "; statement: ")
    or messages.is_of_command(one.code) and (op:find("[:.]run$") or op:find("[:.]read$"))
  if one.code == "interrupted" or one.code == "deadline.exceeded" then
    message = plain_calls(message:gsub(" while waiting for a group with %d+ running fibers?", ""))
  end
  message = text.join(": ", not is_named and op, message)
  if one.target and not has(message, one.target) then message = ("%s (on %s)"):format(message, one.target) end
  if one.maybe_applied and not has(message, "may have run") then message = message .. "; it may have been applied" end
  -- At the end of a diff or of a command, the code would look like a part of it.
  local head, rest = message:match("^([^\n]-)(:?\n.*)$")
  if not head or not (rest:find("^:\n%-%-%- ") or type(one.detail) == "table" and one.detail.obstacles) then
    head, rest = message, ""
  end
  if one.code ~= "script.error" then message = ("%s [%s]%s"):format(head, one.code, rest) end
  return text.append(text.lines(message), output)
end

--- The advice of an error, unless it is for plain scripts or says nothing new.
---@param one ending.Error
---@param advice string
---@param is_rolled_back boolean
---@return string?
function messages.useful_advice(one, advice, is_rolled_back)
  if one.code:find("%.exit$") and has(advice, "`accept`") then return nil end
  if one.code == "script.error" and text.starts(advice, "correct the line") then return nil end
  if has(one.message:lower(), advice:lower()) or is_rolled_back and has(advice, "resume") then return nil end
  return advice
end

--- The host whose name cannot be resolved (bindings/net/resolver.cpp).
---@param message string
---@param hosts string[]
---@return string?  in quotes
function messages.unresolved_host(message, hosts)
  return text.map(hosts, function(host)
    return has(message, "the name " .. native.describe(host)) and native.describe(host)
  end)[1]
end

--- Libraries say so; host/cli/run/advice.cpp has the same words.
---@param message string
---@return boolean
function messages.advises_abandon(message) return has(message, "End this run with `opshost abandon") end

--- True for Lua's own errors, and false for a script's `error`.
---@param one ending.Error
---@return boolean
function messages.is_of_lua(one)
  return has(one.message, "attempt to ") or has(one.message, "bad argument") or has(one.message, "assertion failed")
end

---@param one ending.Error
---@return boolean
function messages.has_position(one) return (one.message or ""):find("^%S+%.lua:%d+: ") ~= nil end

---@param one table
---@return boolean
function messages.has_stdout(one) return has(one.message or "", "; stdout: ") end

--- See tell_progress in fan_out.lua.
---@param one ending.Error
---@return string
function messages.without_progress(one) return (one.message:gsub("\n  [%l ]+ %(%d+%): [^\n]*", "")) end

---@param message string
---@return string
function messages.without_host_call(message) return (message:gsub(": Host:[%l_]+: ", ": ", 1)) end

--- Names what a stop has waited for.
---@param stop table
---@param name string
function messages.name_group(stop, name) stop.message = stop.message:gsub("a group with .*", name) end

--- Of a command in a pod.
---@param one table
---@return boolean
function messages.lacks_file(one) return has(one.message, "No such file") end

return messages
