-- What ctx:step returns.
local native = ...

local frames = native.internal("process/frame")
local shapes = native.internal("shapes")

local step_result = {}

local FIELDS = shapes.metatable(shapes.new("StepResult", { "changed", "seen", "value" }))

local metatable = {
  is_step_result = true,
  __index = function(result, key)
    if key ~= "value" then return FIELDS.__index(result, key) end
    frames.fail("procedure.no_value", 'the step "' .. rawget(result, "path")
      .. '" has no value: neither `run` nor the third result of `done` gave one, or it contains a secret, which the '
      .. 'journal does not store. Use a fact')
  end,
}

---@param path string
---@param changed boolean
---@param seen any
---@param value any
---@return table  StepResult
function step_result.new(path, changed, seen, value)
  native.guard_cut_stdout(value)
  return setmetatable({ path = path, changed = changed, seen = seen, value = value }, metatable)
end

--- The recorded value of a step.
---@param path string
---@param record table  of native.step_state
---@return any
function step_result.value_in(path, record)
  return shapes.restore(record.value, (native.recorded("shapes", path) or {}).shapes)
end

---@param value any
---@return boolean
function step_result.is(value)
  local own = type(value) == "table" and getmetatable(value)
  return type(own) == "table" and own.is_step_result == true
end

return step_result
