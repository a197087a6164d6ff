-- Prepares the environment that all lines of a prompt share.
local native = ...

local session = native.internal("prompt/session")

local raw_pcall, raw_error = native.pcall, error

---@param message string
local function fail(message)
  local failure = native.new_error("script.undeclared", message,
    { detail = { internal = { hints = { advice = "" } } } })
  native.locate(failure)
  raw_error(failure, 0)
end

--- At a terminal a variable that was set to nil is nil; only a name that no line has set is an error.
---@param variables table
local function track_variables(variables)
  local metatable = getmetatable(variables)
  local globals, is_known = metatable.__index --[[@as table]], session.variables
  local function read(name) return globals[name] end

  metatable.__index = function(_, name)
    local there = rawget(globals, name)
    if there ~= nil or is_known[name] then return there end
    local ok, value = raw_pcall(read, name)
    if ok then return value end
    -- Other errors name a function that scripts do not have, or a similar one.
    local is_new_name = native.is_error(value) and native.internal("operator/messages").internal(value).is_new_name
    if not is_new_name then raw_error(value, 0) end
    local names = {}
    for known in pairs(is_known) do names[#names + 1] = known end
    table.sort(names)
    native.internal("front/text").append(names, native.internal("prompt/names").all())
    local nearest = native.nearest(name, names)
    fail("there is no variable " .. native.describe(name)
      .. (nearest ~= "" and nearest or "; write `" .. name .. " = ...` first"))
  end
  metatable.__newindex = function(_, name, value)
    is_known[name] = true
    rawset(variables, name, value)
  end
end

---@param is_terminal boolean false: the lines come from a pipe
return function(is_terminal)
  local variables = native.chunk_environment(true)
  session.is_open, session.is_typed = true, is_terminal
  session.share_access()
  native.internal("echo").pager = native.internal("prompt/output")
  native.has_terminal() -- it keeps its first answer, which would be false during a completion
  if is_terminal then
    track_variables(variables)
    local other_hooks = native.before_change
    function native.before_change(...)
      if other_hooks then other_hooks(...) end
      session.has_changed = true
      native.announce_interrupts()
    end
    native.internal("inventory/unfollowed").is_at_prompt = true
  end
  local metatable = getmetatable(variables)
  local others = metatable.__index
  metatable.__index = function(_, name)
    local is_free = rawget(native.globals, name) == nil and not session.variables[name]
    local value = is_free and native.internal("prompt/names").value(name)
    if value then return value end
    if type(others) == "function" then return others(variables, name) end
    return others[name]
  end
end
