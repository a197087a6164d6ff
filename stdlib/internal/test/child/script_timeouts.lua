-- The default timeouts that are longer outside of a procedure, for mocked calls. The bindings have them for real ones.
local native = ...

local default_timeout = native.internal("default_timeout")

local script_timeouts = {}

local HOUR = 3600
--- Stands for no timeout, because a test of a script that waits for a silent stream has to end.
local YEAR = 365 * 24 * HOUR
local STATEMENTS = { ["Database:execute"] = true, ["Session:execute"] = true, ["Transaction:execute"] = true }
local WATCHES = { ["Engine:events"] = true, ["Cluster:watch"] = true, ["Client:watch"] = true, ["Job:follow"] = true }

--- For a call whose handle has no timeout either; nil: the usual default.
---@param info table
---@param options table
---@return number?
function script_timeouts.of_call(info, options)
  local is_long = STATEMENTS[info.qualified] and not default_timeout.is_usual(options)
  return is_long and native.is_outside_of_procedure() and HOUR or nil
end

--- For each item of the stream of a call without a timeout; nil: that of the call.
---@param info table
---@param options table
---@return number?
function script_timeouts.of_items(info, options)
  local follows = WATCHES[info.qualified] or info.name == "logs" and rawequal(rawget(options, "follow"), true)
  return follows and native.is_outside_of_procedure() and YEAR or nil
end

return script_timeouts
