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
  end
  return has(message, "\nThe service ") and { has_service_log = true } or nil
end

return stored_messages
