-- The description of one call on the plan page, and the lines below it: all lines of its texts, and its input.
local native = ...

local command_input = native.internal("plan/command_input")
local file_effects = native.internal("file_effects")
local text = native.internal("front/text")

local CREATES_PATH = { "write", "append", "upload", "mkdir" }

---@class plan.CallLines
---@field words string  "run <3 lines> in /srv"
---@field description string  the same with the permissions of a file, and a note about a hidden input
---@field below string[]  as in plan.Line
---@field has_lines boolean  `words` refers to lines in `below`

--- "(mode 0600, owner shop)" for a call that writes a file or creates a directory.
---@param change table
---@return string?
local function permissions_of(change)
  if not text.find(CREATES_PATH, file_effects.of(change.operation).action) then return nil end
  local parts = text.map({ "mode", "owner", "group" }, function(name)
    return change[name] and name .. " " .. change[name]
  end)
  return parts[1] and "(" .. table.concat(parts, ", ") .. ")"
end

--- Also true for a secret, which is not in `input`.
---@param change table
---@return boolean
local function has_input(change)
  -- A long call is only a checksum.
  local json = change.operation:find("[.:]run$") and change.call:match("^[^[]*(%[.*%])$")
  local options = json and native.parse_json(json)[2]
  return change.input ~= nil or type(options) == "table" and options.stdin ~= nil
end

---@param change table  host/runtime/gate/words.hpp describes the form of its `text`
---@param shows_input boolean
---@param is_kept boolean  for a saved plan
---@return plan.CallLines
return function(change, shows_input, is_kept)
  local words, rest = change.text:match("^([^\n]*)\n(| .*)$")
  local below = text.map(text.lines(rest or ""), function(line)
    return text.starts(line, "| ") and "|" .. line:sub(3) or " " .. line
  end)
  if is_kept then below = native.internal("plan/saved_mask").script(below, words or "") end
  shows_input = shows_input and has_input(change)
  local input = shows_input and command_input(change.input, change.text)
  text.append(below, text.map(input or {}, function(line) return "<" .. line end))
  local is_input_hidden = shows_input and not input and not change.operation:find("^Client:")
  return { words = words or change.text, below = below, has_lines = rest ~= nil,
    description = text.join(" ", words or change.text, permissions_of(change), is_input_hidden and "(with input)") }
end
