-- Lets a step raise the default timeout of a function that runs commands, such as ops.service.restart. The function
-- passes its default as the option `timeout`, as plans and journals have always had it. A metatable of the options
-- marks that the script did not choose the value (host/runtime/declare/command_timeout.cpp).
local native = ...

local default_timeout = { USUAL = 60 }

local MARK = { __default_timeout = true }
local KEEPS_USUAL = { __usual_timeout = true }

---@param options any
---@return boolean
function default_timeout.is_marked(options) return rawequal(getmetatable(options), MARK) end

--- Gives the options of a command the mark of those from which their `timeout` was taken.
---@param from table?
---@param to table
---@return table to
function default_timeout.pass_on(from, to) return default_timeout.is_marked(from) and setmetatable(to, MARK) or to end

--- Marks the options of a helper's `execute`, so that it keeps the 60 seconds that a plain script would raise.
---@param options table
---@return table options
function default_timeout.keep_usual(options) return setmetatable(options, KEEPS_USUAL) end

---@param options any
---@return boolean
function default_timeout.is_usual(options) return rawequal(getmetatable(options), KEEPS_USUAL) end

--- The seconds to wait for the next item of a followed log or a watch; nil: forever.
---@param options table
---@return number?
function default_timeout.of_following(options)
  return options.timeout or not native.is_outside_of_procedure() and default_timeout.USUAL or nil
end

--- The seconds that a change with these options gets in the current step.
---@param options table
---@return number
function default_timeout.of_change(options)
  return default_timeout.is_marked(options) and native.command_timeout(options.timeout, true) or options.timeout
end

--- Extends the argument check of a declaration whose last parameter has the options.
---@param check function
---@param count integer  of its parameters
---@param skipped integer  1: `check` gets self first, and does not return it
---@return function
function default_timeout.marking(check, count, skipped)
  return function(...)
    local given, checked = select(count + skipped, ...), { check(...) }
    local has_none = not native.is_unknown(given) and rawequal(given and rawget(given, "timeout"), nil)
    if has_none then setmetatable(checked[count], MARK) end
    return unpack(checked, 1, count)
  end
end

return default_timeout
