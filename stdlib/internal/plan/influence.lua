-- What the changes on the page so far may have altered on each machine. The plan itself assumes that a command alters
-- everything everywhere; a page that said so would have "?" on every line.
local native = ...

local text = native.internal("front/text")

---@class plan.Influence
---@field machines table<string, table>
---@field machine_of table<integer, string>  by the number of a change
local Influence = {}
Influence.__index = Influence

---@param line plan.Line
---@return table
function Influence:on(line)
  local name = line.machine or line.target or ""
  self.machines[name] = self.machines[name] or { name = name, touched = {}, words = {} }
  return self.machines[name]
end

--- Notes a listed change. `is_modelled`: later ready steps are planned on top of its result.
---@param line plan.Line
---@param change table
---@param is_modelled boolean?
function Influence:add(line, change, is_modelled)
  local machine = self:on(line)
  self.machine_of[change.number] = machine.name
  if is_modelled then return end
  machine.is_disturbed, machine.has_command = true, machine.has_command or change.is_opaque
  machine.touched[change.touches or ""] = true
  for _, word in ipairs(text.words(change.text .. " " .. change.call, "[^%s\"'\\,;<>|&=()%[%]{}]+")) do
    -- A pattern stands for its directory.
    machine.words[(word:gsub("/[^/]*[*?].*", ""):gsub("^%./", ""):gsub("/+$", ""))] = true
  end
end

--- True if an earlier change on the line's machine may alter what its step has read.
---@param line plan.Line
---@param change table
---@param causes integer[]  the first change that may alter each of these reads
---@return boolean
function Influence:may_alter(line, change, causes)
  local machine = self:on(line)
  if machine.has_command or machine.touched[change.touches or ""] then return true end
  return text.map(causes, function(cause) return self.machine_of[cause] == machine.name end)[1] ~= nil
end

--- True if an earlier change on the line's machine names the path, its last part, or a directory above it.
---@param line plan.Line
---@param path string
---@return boolean
function Influence:names(line, path)
  local words = self:on(line).words
  path = path:gsub(" in the %l+ %S+$", "")
  if words[path:match("[^/]*$")] then return true end
  while path ~= "" do
    if words[path] then return true end
    path = path:match("^(.*)/") or ""
  end
  return false
end

---@return plan.Influence
return function() return setmetatable({ machines = {}, machine_of = {} }, Influence) end
