-- The recorded result of a call, for a function that continues. The journal has some results only in part, or masked,
-- and the script must never work with an invented value.
local native = ...

local shapes = native.internal("shapes")
local stored_error = native.internal("journal/stored_error")

local call_results = {}

--- True if the journal has masked a part of the value, or has only its size and checksum.
---@param value any
---@return boolean
local function is_altered(value)
  if type(value) == "string" then return value:find("***", 1, true) ~= nil end
  if type(value) ~= "table" then return false end
  if value.bytes ~= nil and value.sha256 ~= nil then return true end
  for name, element in pairs(value) do
    if is_altered(name) or is_altered(element) then return true end
  end
  return false
end

--- A table with the known fields. Any other use calls `on_use`, which has to raise.
---@param known table
---@param is_missing fun(field: any): boolean
---@param on_use fun()
---@return table
function call_results.partial(known, is_missing, on_use)
  return setmetatable({}, {
    __index = function(_, field)
      if is_missing(field) then on_use() end
      return known[field]
    end,
    __pairs = on_use, __len = on_use, __concat = on_use, __tostring = on_use, __call = on_use,
    -- For readers that bypass metamethods, and ignore the error: a function is no data.
    __lay_open = function(partial)
      rawset(partial, "a result that the journal has only in part", on_use)
      on_use()
    end,
  })
end

---@return true
local function always() return true end

--- The result as the journal has it; nil: it has none.
---@param call procedure.Call
---@param called prelude.Called
---@return { value: any }?
local function recorded_result(call, called)
  if call.ending.is_skipped then return nil end
  if call.is_helper then return shapes.restore(call.ending.value, call.ending.shapes) end
  local value = call.changes[#call.changes].result
  return { value = called.as_result and native.has_strict_fields() and called.as_result(value) or value }
end

--- What a call returns that has succeeded, or that the operator has skipped.
---@param call procedure.Call
---@param called prelude.Called
---@param on_missing fun()  raises
---@return any ...
function call_results.of(call, called, on_missing)
  if called.result == "nothing" then return end
  local result = recorded_result(call, called)
  local value = native.guard_cut_stdout(result and result.value)
  local lacks_output = not call.is_helper and call.changes[1].lacks_output
  local is_record = called.result == "object" and type(value) == "table"
  -- The journal has only the name of a handle.
  if result and not lacks_output and not is_altered(value) and (is_record or called.result == "value" or call.is_helper)
  then
    return value
  end
  -- A condition on a text or a boolean would not be noticed.
  if called.result == "value" then on_missing() end
  if not is_record or value.sha256 ~= nil and value.bytes ~= nil then
    return call_results.partial({}, always, on_missing)
  end
  return call_results.partial(value, function(field)
    return is_altered(value[field]) or lacks_output and field ~= "exit_code"
  end, on_missing)
end

--- The error of a call that has failed; nil: the journal does not have all of it.
---@param call procedure.Call
---@return table?
function call_results.error_of(call)
  local last = call.changes[#call.changes]
  local fields = call.ending.error or not call.is_helper and last and last.error
  if not fields or native.in_sensitive_step() then return nil end
  local exact = {}
  for name, value in pairs(fields) do exact[name] = value end
  exact.detail = call.ending.exact_detail or fields.detail
  -- The script has seen the message and the target with their masks.
  if type(fields.message) ~= "string" or is_altered(exact.detail) then return nil end
  return stored_error.restore(exact)
end

return call_results
