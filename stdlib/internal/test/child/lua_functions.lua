-- Lets a test stub the functions of bindings that are written in Lua, such as Database:replica_status and Node:drain.
-- One without a stub runs as always, and its own calls are mocked.
local native = ...

local context = native.internal("test/seam/context")
local describe = native.internal("test/seam/describe")
local link = native.internal("test/child/link")
local mocked = native.internal("test/child/calls")

local STDLIB = { ["ops.service"] = true, ["ops.container"] = true }

---@param module string
---@param spec table
---@return boolean
local function can_be_stubbed(module, spec)
  if not spec.waits or module:find("^ops") and not STDLIB[module] then return false end
  for _, param in ipairs(spec.params or {}) do
    if param[2] == "function" then return false end
  end
  return true
end

--- The state of an object written in Lua -> the object
local objects = setmetatable({}, { __mode = "kv" })

---@param module string
---@param owner string?
---@param spec table
---@return table spec a copy with another `run`
local function with_stubs(module, owner, spec)
  if not can_be_stubbed(module, spec) then return spec end
  local about = { module = module, owner = owner, effect = spec.effect or "observe",
    qualified = (owner and owner .. ":" or module .. ".") .. spec[1] }
  local copy, mock = {}, nil
  for name, value in pairs(spec) do copy[name] = value end
  copy.run = function(...)
    local self, arguments = describe.split(about, ...)
    self = objects[self] or self
    local call = function() return describe.call(about, self, arguments) end
    -- A handle from a stub has none of the state that `run` needs.
    local is_bare = (describe.handles[self] or {}).is_bare
    if not is_bare and not (link.setup.stubbed[spec[1]] and link.ask("has stub", call()).found) then
      return context.with({ outer = context.current().outer or call }, spec.run, ...)
    end
    mock = mock or mocked(native.internal("test/seam/declared")(module)[about.qualified])
    if owner then return mock(self, unpack(arguments, 1, arguments.n)) end
    return mock(...)
  end
  return copy
end

--- Changes a module of stdlib/internal/declare.lua.
---@param name string
---@param module table
return function(name, module)
  local fn, method, handle = module.fn, module.method, module.handle
  module.fn = function(spec) return fn(with_stubs(name, nil, spec)) end
  module.method = function(owner, spec) return method(owner, with_stubs(name, owner, spec)) end
  module.handle = function(owner, doc)
    local class = handle(owner, doc)
    local add, new = class.method, class.new
    class.method = function(spec) return add(with_stubs(name, owner, spec)) end
    class.new = function(state, ...)
      local object = new(state, ...)
      objects[state] = object
      return object
    end
    return class
  end
end
