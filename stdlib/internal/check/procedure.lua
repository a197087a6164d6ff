-- Compares a procedure.define{...} with its functions: undeclared parameters and missing `uses`.
local native = ...

local named = native.internal("source/declarations").named

--- A read of the parameter `name`, or a call of `fn`.
---@alias check.Access { at: integer, via: check.Origin?, may_be_caught: boolean?, name: string?, fn: table? }

---@class check.Procedure
---@field params check.Entry[]? nil: not known from the source
---@field uses check.Entry[]?
---@field accesses check.Access[]
---@field api_at integer? the position of the value of that field

local EFFECTS = { observe = true, change = true, destroy = true }

--- True if the gate checks `uses` for this function. For a function in Lua it checks the calls that the function makes.
--- So only a change needs its own module, and not if the module works through others, as keepalived does through ssh.
---@param fn table
---@param declarations source.Declarations
---@return boolean
local function passes_gate(fn, declarations)
  if fn.module == "ops" or fn.module:find("^ops%.") then return false end
  if not fn.is_lua then return true end
  if fn.effect == "observe" or not declarations.is_loaded[fn.module] then return false end
  for _, other in ipairs(declarations:module(fn.module).functions) do
    if not other.is_lua and other.touches ~= "nothing" then return true end
  end
  return false
end

--- Call it after the whole definition is read.
---@param scope check.Scope
---@param procedure check.Procedure
---@param source string
return function(scope, procedure, source)
  local api = procedure.api_at and tonumber(source:match("^%d+", procedure.api_at) or "")
  local refusal = native.internal("procedure/start/api_refusal")(api)
  if refusal then scope:suspect("other_api", procedure.api_at, {}, refusal) end
  local uses, params = procedure.uses, procedure.params
  for _, entry in ipairs(uses or {}) do
    if not EFFECTS[entry.literal] then uses = nil end  -- computed, or procedure.define reports it
  end
  for _, access in ipairs(procedure.accesses) do
    if access.name and params and not named(params, access.name) then
      scope:suspect("parameter", access.at, access, access.name, params)
    elseif access.fn and uses and passes_gate(access.fn, scope.known.declarations) then
      local allowed = named(uses, access.fn.module)
      local message = native.undeclared_use(access.fn, allowed and allowed.literal)
      if message then scope:suspect("plain", access.at, access, message) end
    end
  end
end
