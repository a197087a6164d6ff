-- The command line of triage.site and triage.changes. `opshost run` has taken its own options out of it.
local list, ops = require "ops.list", require "ops"

local command_line = {}

---@class triage.Arguments
---@field hosts string?
---@field help boolean?
---@field json boolean?
---@field sudo boolean?
---@field verbose boolean?
---@field values table<string, string[]?>  by option, in the given order

local FLAGS = { ["--help"] = "help", ["-h"] = "help", ["--json"] = "json", ["--sudo"] = "sudo",
  ["--verbose"] = "verbose" }

---@param words string[]
---@param with_value string[]  the options that take a value
---@param expected string  the valid arguments, for the error
---@return triage.Arguments
function command_line.parse(words, with_value, expected)
  local given = { values = {}, help = false }
  local rest = { unpack(words) }
  while rest[1] and not given.help do
    local word = table.remove(rest, 1)
    local option = word:match("^[^=]*")
    if FLAGS[word] then
      given[FLAGS[word]] = true
    elseif list.contains(with_value, option) then
      local value = word:match("=(.*)") or table.remove(rest, 1) or ""
      if not value:find("^[^-]") then error(("%s needs a value; expected %s"):format(option, expected), 0) end
      given.values[option] = given.values[option] or {}
      table.insert(given.values[option], value)
    elseif word:find("^%-") or given.hosts then
      error(("expected %s; got: %s"):format(expected, word), 0)
    else
      given.hosts = word
    end
  end
  return given
end

--- The names in the values of an option, which commas separate.
---@param values string[]?
---@return string[]?
function command_line.names(values)
  if not values then return nil end
  local names = {}
  for name in (table.concat(values, ",") .. ","):gmatch("(.-),") do names[#names + 1] = name end
  return names
end

--- Calls `read`. A wrong selection of hosts is a mistake in the arguments, which needs no traceback.
---@generic T
---@param read fun(): T
---@return T
function command_line.result_of(read)
  local result, failure = ops.try(read, { "inventory.*" })
  if not result then error(("%s [%s]"):format(failure.message, failure.code), 0) end
  return result
end

return command_line
