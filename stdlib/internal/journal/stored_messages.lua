-- Reads the messages of errors in journals. Releases have stored these words, so they never change here.
local native = ...

local text = native.internal("front/text")

local stored_messages = {}

---@param whole string
---@param part string
---@return boolean
local function has(whole, part) return whole:find(part, 1, true) ~= nil end

--- True if the stored error of a run has the whole error of this step: as its own, or in the line of an item.
---@param shown table?
---@param step table
---@return boolean
function stored_messages.covers(shown, step)
  if not shown then return false end
  local whole, message = ("%s\n"):format(shown.message), step.error.message or ""
  if whole == message .. "\n" then return true end
  local is_one_of_both = has(whole, "\nThe rollback ") and (has(whole, ("%s [%s]\n"):format(message, step.error.code))
    or step.is_undo and has(whole, ": " .. message .. "\n"))
  return is_one_of_both
    or text.map(step.own_parts, function(item) return has(whole, ("  %s: %s\n"):format(item, message)) end)[1] ~= nil
end

--- True if a block stays in effect only because of a failure inside it. Records of 0.7.0 lack the field.
---@param one table  the error of its clean-up
---@return boolean
function stored_messages.blames_body(one)
  if one.code ~= "procedure.in_effect" then return false end
  return (one.detail or {}).is_of_body or has(one.message, " inside it") and not one.message:find(" is pending$")
end

--- Not every release has quoted both streams of a command.
---@param one table
---@return boolean
function stored_messages.quotes_stdout(one) return has(one.message or "", "; stdout: ") end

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

--- Takes the output from the first line of a message, which has it as "a | b". The record of a failed step has no
--- other form that lacks secrets and the output of sensitive steps. host/runtime/base/text/output_text.cpp writes it.
---@param one ending.Error
---@return string message
---@return string[] lines
function stored_messages.split_output(one)
  local first, rest = one.message:match("^([^\n]*)(.*)$")
  local head, stdout = first:match("^(.-); nothing on stderr; stdout: (.*)$")
  local stderr
  if not head then head, stderr = first:match("^(.-); stderr: (.*)$") end
  if not head then return one.message, {} end
  if stderr and has(stderr, "; stdout: ") then stderr, stdout = stderr:match("^(.-); stdout: (.*)$") end
  local lines, detail = {}, type(one.detail) == "table" and one.detail or {}
  for _, stream in ipairs { { "stdout", stdout }, { "stderr", stderr } } do
    local name, output = stream[1], stream[2] or ""
    for i, line in ipairs(output_lines(output, detail[name .. "_tail"] or detail[name])) do
      lines[#lines + 1] = (i == 1 and "  " .. name .. ": " or (" "):rep(10)) .. line
    end
  end
  return head .. rest, lines
end

--- True if a report has lines of split_output.
---@param said string
---@return boolean
function stored_messages.has_output(said) return said:find("\n +std[oe][ur][tr]: ") ~= nil end

--- For an error whose record has no `hints`: that of a step or a change, and any of 0.7.0 and before.
---@param code string
---@param message string
---@return history.Hints?
function stored_messages.hints(code, message)
  if code == "procedure.tolerated" and message:find(", then start a new run$") then
    return { advice = "repair them, then start a new run" }
  elseif code == "inventory.limit" and message:find(" has no hosts$") then
    return { advice = "add hosts to it, or name another inventory with --inventory" }
  elseif code == "script.undeclared" and has(message, "; ") then
    return { advice = "" }
  elseif has(message, "End this run with `") then
    return { advice = "", says_to_abandon = true }
  elseif code == "ssh.lost" and has(message, "may have run") then
    return { says_maybe_applied = true }
  end
  return has(message, "\nThe service ") and { has_service_log = true } or nil
end

return stored_messages
