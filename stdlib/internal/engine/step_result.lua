-- What ctx:step returns.
local native = ...

local frames = native.internal("process/frame")

local step_result = {}

local metatable = {
  is_step_result = true,
  __index = function(result, key)
    if key ~= "value" then return nil end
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

---@param value any
---@return boolean
function step_result.is(value)
  local own = type(value) == "table" and getmetatable(value)
  return type(own) == "table" and own.is_step_result == true
end

return step_result
