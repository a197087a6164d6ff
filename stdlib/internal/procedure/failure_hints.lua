-- Adds to the error that ends a run what only this process knows. See history.Hints.
local native = ...

local abandon_advice = native.internal("operator/abandon_advice")
local messages = native.internal("operator/messages")
local run = native.internal("process/run")
local text = native.internal("front/text")

---@param raised any
---@return any  to be raised in its place
return function(raised)
  local is_advice = type(raised) == "string" and abandon_advice.is_in(raised)
  if not is_advice and (not native.is_error(raised) or native.is_stop(raised)) then return raised end
  local failure = native.to_error(raised)
  local unresolved = text.map(text.keys(run.targets), function(host)
    return native.is_unresolved(host) and failure.message:find(native.describe(host), 1, true) and host
  end)[1]
  if unresolved then messages.add_hints(failure, { unresolved_host = unresolved }) end
  -- The advice of a fan-out is that of its cause.
  local one = failure
  while one and abandon_advice.is_in(one.message) do
    messages.add_hints(one, { says_to_abandon = true, advice = "" })
    one = one.cause
  end
  return failure
end
