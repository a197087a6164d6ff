-- The variables of the prompt at a terminal.
local native = ...

local raw_pcall, raw_error = native.pcall, error

local session = {}

local function fail(message)
  local failure = native.new_error("script.undeclared", message)
  native.locate(failure)
  raw_error(failure, 0)
end

--- The names that lines have set, as keys.
session.variables = {}
--- True at a prompt, false in a one-liner.
session.is_open = false
--- True if a person types the lines.
session.is_typed = false
--- True while `:watch` collects the output of its line.
session.is_watching = false
--- True if the current line has begun a change.
session.has_changed = false

--- What the lines are instead of Lua.
---@class prompt.Mode
---@field label fun(): string  for the prompt: "sql:db1"
---@field is_unfinished fun(typed: string): boolean  true: Enter only adds a line
---@field complete fun(line: string): string[], string  names for Tab, and the part of the line that they continue
---@field run fun(line: string): prompt.Done  `\q` leaves the mode
---@field has_session boolean?  leaving it would roll back an open transaction

---@type prompt.Mode?
session.mode = nil

--- Lets a group of hosts follow the rule of access.lua.
function session.share_access()
  native.internal("inventory/host_group").borrow = function(...)
    return native.internal("prompt/services").borrow_for(...)
  end
end

--- Prepares the environment that all lines share. A variable that was set to nil is nil; only a name that no line has
--- set is an error.
function session.prepare(variables)
  local metatable = getmetatable(variables)
  local globals, is_known = metatable.__index, session.variables
  local function read(name) return globals[name] end

  metatable.__index = function(_, name)
    local there = rawget(globals, name)
    if there ~= nil or is_known[name] then return there end
    local ok, value = raw_pcall(read, name)
    if ok then return value end
    -- Other errors name a function that scripts do not have, or a similar one.
    if not native.is_error(value) or not value.message:find("here a `local` ends", 1, true) then raw_error(value, 0) end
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

return session
