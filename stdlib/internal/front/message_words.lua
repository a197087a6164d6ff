-- The only module that searches the message of a current error (`tools/lint wording`). It is for words that arrive
-- without a field of the error. Before you add to it, try to set a field where the error is made.
local native = ...

local text = native.internal("front/text")

local message_words = {}

---@param whole string
---@param part string
---@return boolean
local function has(whole, part) return whole:find(part, 1, true) ~= nil end

-- Worded by LuaJIT or by another program.

--- False for a script's `error`.
---@param message string
---@return boolean
function message_words.is_of_lua(message)
  return has(message, "attempt to ") or has(message, "bad argument") or has(message, "assertion failed")
end

---@param message string
---@return boolean
function message_words.has_position(message) return message:find("^%S+%.lua:%d+: ") ~= nil end

--- Of a command in a pod.
---@param message string
---@return boolean
function message_words.lacks_file(message) return has(message, "No such file") end

-- Worded by libraries and modules, which may be a site's own.

--- host/cli/run/message_words.hpp has the same words.
---@param message string
---@return boolean
function message_words.advises_abandon(message)
  return has(message, "End this run with `") and has(message, "opshost abandon")
end

---@param advice string
---@return boolean
function message_words.advises_resume(advice) return has(advice, "resume") end

--- True if the error of an argument may come from a read that has found nothing.
---@param message string
---@return boolean
function message_words.lacks_value(message)
  return message:find("%f[%w]nil%f[%W]") ~= nil or has(message, '""') or has(message, "empty")
    or has(message, "missing")
end

-- Worded by opshost, and passed on as text: in the line of a fan-out's item, in a script's own error, or in a journal.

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
function message_words.split_output(one)
  local first, rest = one.message:match("^([^\n]*)(.*)$")
  local head, stdout = first:match("^(.-); nothing on stderr; stdout: (.*)$")
  local stderr
  if not head then head, stderr = first:match("^(.-); stderr: (.*)$") end
  if not head then return one.message, {} end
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

--- True if a report has lines of split_output.
---@param said string
---@return boolean
function message_words.has_output(said) return said:find("\n +std[oe][ur][tr]: ") ~= nil end

--- See bindings/ssh/exec/remote_command.cpp.
---@param message string
---@return boolean
function message_words.says_maybe_applied(message) return has(message, "may have run") end

--- See bindings/net/resolver.cpp.
---@param message string
---@param host string
---@return boolean
function message_words.cannot_resolve(message, host) return has(message, "the name " .. native.describe(host)) end

--- Of a stop; see host/runtime/fiber/group.cpp.
---@param message string
---@param name string?  replaces the group and its items; nil: the message does not name the wait
---@return string
function message_words.with_group_as(message, name)
  if name then return (message:gsub("a group with .*", name)) end
  return (message:gsub(" while waiting for a group with %d+ running fibers?", ""))
end

-- The label of an unknown of a plan, which becomes a part of any text that is made of the unknown.

--- An unknown prints as "<stdout of change 3>" or "<the dump>".
---@param said string
---@return boolean
function message_words.has_unknown(said) return said:find("<[%l_]+ of ") ~= nil or said:find("<the %l") ~= nil end

---@param said string
---@return integer[]
function message_words.cited_changes(said)
  return text.map(text.words(said, " change (%d+)"), function(number) return tonumber(number) end)
end

--- The function whose read has failed, if that is why a value is unknown.
---@param reason string
---@return string?
---@return boolean  the value is its whole result
function message_words.failed_read(reason)
  local value, read = reason:match("^([^\n]-) of (%S+) after change %d+ is not known before the run")
  return read, value == "answer"
end

return message_words
