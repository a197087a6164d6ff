-- The only module that searches the message of a current error (`tools/lint wording`). It is for the words of others,
-- who cannot set a field of the error.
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

-- Worded by any module, which may be a site's own.

--- True if the error of an argument may come from a read that has found nothing.
---@param message string
---@return boolean
function message_words.lacks_value(message)
  return message:find("%f[%w]nil%f[%W]") ~= nil or has(message, '""') or has(message, "empty")
    or has(message, "missing")
end

return message_words
