-- The last output lines of a failed command, for `opshost show`.
local native = ...

local stored_messages = native.internal("journal/stored_messages")
local text = native.internal("front/text")

local LINES, LONGEST_LINE = 5, 500

---@param output any  the journal has only the size of a very long output
---@return string[]
local function last_lines(output)
  local lines = {}
  for line in (type(output) == "string" and output or ""):gmatch("[^\r\n]+") do
    if line:find("%S") then lines[#lines + 1] = line:sub(1, LONGEST_LINE) end
  end
  return { unpack(lines, math.max(#lines - LINES + 1, 1)) }
end

--- Has only the streams that `quoted` lacks. The error of a step usually quotes both, but not after a deadline, or if
--- the script has raised an error of its own.
---@param change table
---@param quoted string  the message that is shown with the change
---@return string[]
return function(change, quoted)
  local failure, result = change.error or {}, {}
  local detail = type(failure.detail) == "table" and failure.detail or {}
  -- The output of a ready step's script is internal, and its error has the reason.
  if change.description then return result end
  if stored_messages.quotes_stdout(failure) and quoted:find(failure.message, 1, true) then return result end
  for _, name in ipairs { "stdout", "stderr" } do
    local lines = last_lines(detail[name .. "_tail"] or detail[name])
    local is_missing = text.map(lines, function(line) return not quoted:find(line, 1, true) or nil end)[1]
    for _, line in ipairs(is_missing and lines or {}) do result[#result + 1] = name .. ": " .. line end
  end
  return result
end
