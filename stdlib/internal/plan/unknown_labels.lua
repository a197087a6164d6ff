-- Finds the labels of unknowns. A label becomes a part of any text that a script makes of its unknown, so no field can
-- carry it. host/runtime/declare/operation.cpp and host/runtime/natives/unknown_natives.cpp make the labels.
local native = ...

local text = native.internal("front/text")

local unknown_labels = {}

--- An unknown prints as "<stdout of change 3>" or "<the dump>".
---@param said string
---@return boolean
function unknown_labels.has_unknown(said) return said:find("<[%l_]+ of ") ~= nil or said:find("<the %l") ~= nil end

---@param said string
---@return integer[]
function unknown_labels.cited_changes(said)
  return text.map(text.words(said, " change (%d+)"), function(number) return tonumber(number) end)
end

--- The function whose read has failed, if that is why a value is unknown.
---@param reason string  begins with the label
---@return string?
---@return boolean  the value is its whole result
function unknown_labels.failed_read(reason)
  local value, read = reason:match("^([^\n]-) of (%S+) after change %d+")
  return read, value == "answer"
end

return unknown_labels
