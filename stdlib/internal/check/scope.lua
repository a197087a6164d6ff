-- The variables of a script and its possible findings. Which findings are valid is known only at the end of the source.
local native = ...

---@class check.Origin
---@field via check.Origin? the variable that its value was read from
---@field also check.Origin? a second one
---@field is_reassigned boolean?

---@class check.Variable: check.Origin
---@field name string
---@field depth integer of its block
---@field meaning source.Meaning?
---@field previous check.Variable? the local in scope that was declared before it
---@field shadows check.Variable?

--- The first use of an unknown global, or a call of an unknown function of Lua's libraries.
---@class check.Use
---@field at integer
---@field may_be_caught boolean?
---@field locals check.Variable?
---@field is_function boolean?
---@field owner source.Meaning?
---@field name string?

---@class check.Scope
---@field known check.Known
---@field depth integer
---@field newest check.Variable?
---@field visible table<string, check.Variable?>
---@field suspicions check.Finding[]
---@field reads table<string, check.Use?> of unknown globals
---@field writes table<string, check.Use?> of all globals
---@field assigned_fields table<string, true?> reading such a field of a result is not a mistake
---@field library_calls check.Use[]
---@field tested table<string, true?> "table.pack", if it is assigned or read without a call
---@field sources check.Source[]
---@field defines_procedure boolean?
---@field has_private_variables boolean? see step_functions.lua
---@field changes_environment boolean?
---@field may_be_caught boolean? errors of the code that is being read
local Scope = {}
Scope.__index = Scope

--- After a use of these, the globals cannot be known from the source.
local CHANGES_ENVIRONMENT = { _G = true, getfenv = true, module = true, setfenv = true }

---@param known check.Known
---@return check.Scope
function Scope.new(known)
  return setmetatable({ known = known, depth = 0, visible = {}, suspicions = {}, reads = {}, writes = {},
    assigned_fields = {}, library_calls = {}, tested = {}, sources = {} }, Scope)
end

function Scope:open() self.depth = self.depth + 1 end

function Scope:close()
  local variable = self.newest
  while variable and variable.depth == self.depth do
    self.visible[variable.name] = variable.shadows
    variable = variable.previous
  end
  self.newest, self.depth = variable, self.depth - 1
end

---@param name string
---@param meaning source.Meaning?
function Scope:declare(name, meaning)
  local variable = { name = name, depth = self.depth, previous = self.newest, shadows = self.visible[name] }
  if meaning then
    local copy = {}
    for key, value in pairs(meaning) do copy[key] = value end
    variable.meaning, variable.via, copy.via = copy, meaning.via, variable
  end
  self.newest, self.visible[name] = variable, variable
end

---@param name string
---@param at integer
---@return source.Meaning?
function Scope:read(name, at)
  local variable = self.visible[name]
  if variable then return variable.meaning end
  self.changes_environment = self.changes_environment or CHANGES_ENVIRONMENT[name]
  if self.known.globals[name] then return self.known.globals[name] end
  local use = self.reads[name] or { at = at, locals = self.newest, may_be_caught = true }
  self.reads[name], use.may_be_caught = use, use.may_be_caught and self.may_be_caught
end

---@param name string
---@param at integer
---@param is_function boolean?
function Scope:assign(name, at, is_function)
  if self.visible[name] then
    self.visible[name].is_reassigned = true
  elseif not self.writes[name] then
    self.writes[name] = { at = at, locals = self.newest, is_function = is_function, may_be_caught = self.may_be_caught }
  end
end

--- Notes a use of a field, if its owner is one of Lua's libraries. Portable scripts test a function before they call
--- it, so only functions that are called and never tested are reported.
---@param owner source.Meaning?
---@param name string
---@param called_at integer? nil: it is only read, or assigned
function Scope:use_library(owner, name, called_at)
  local library = owner and owner.global
  if not library or not library.fields[1] then return end
  for i = 1, #library.fields do
    if library.fields[i] == name then return end
  end
  if called_at then
    table.insert(self.library_calls, { owner = owner, name = name, at = called_at, may_be_caught = self.may_be_caught })
  else
    self.tested[library.name .. "." .. name] = true
  end
end

--- Adds a possible finding.
---@param problem string a function of problems.lua, which a correct script never loads
---@param at integer
---@param basis { via: check.Origin?, is_guess: boolean?, may_be_caught: boolean? }|table what the finding relies on
---@param ... any the function's arguments
function Scope:suspect(problem, at, basis, ...)
  local finding = native.internal("check/problems")[problem](...)
  finding.at, finding.via, finding.may_be_caught = at, basis.via, basis.may_be_caught or self.may_be_caught
  finding.is_mistake = finding.is_mistake ~= false and not basis.is_guess
  table.insert(self.suspicions, finding)
end

--- Drops the suspicions after the first `count`.
---@param count integer
function Scope:withdraw(count)
  for i = #self.suspicions, count + 1, -1 do self.suspicions[i] = nil end
end

---@param origin check.Origin?
---@return boolean
local function is_constant(origin)
  return not origin or not origin.is_reassigned and is_constant(origin.also) and is_constant(origin.via)
end

--- The valid findings, in source order.
---@return check.Finding[]
function Scope:verdict()
  if self.writes.require then self:withdraw(0) end
  for _, use in ipairs(self.library_calls) do
    local library = use.owner.global --[[@as table]]
    if not self.tested[library.name .. "." .. use.name] and not self.writes[library.name]
      and is_constant(use.owner.via) then
      self:suspect("library_function", use.at, use, self.known, library, use.name)
    end
  end
  if not self.changes_environment then
    for name, use in pairs(self.writes) do
      if not self.known.globals[name] then self:suspect("assigned_global", use.at, use, self.known, name, use) end
    end
    for name, use in pairs(self.reads) do
      if not self.writes[name] then self:suspect("global", use.at, use, self.known, name, use) end
    end
  end
  local valid = {}
  for _, finding in ipairs(self.suspicions) do
    if is_constant(finding.via) and not self.assigned_fields[finding.field] then valid[#valid + 1] = finding end
  end
  table.sort(valid, function(a, b) return a.at < b.at or a.at == b.at and a.text < b.text end)
  return valid
end

return Scope
