-- The variables of the prompt at a terminal.
local native = ...

local session = {}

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

return session
