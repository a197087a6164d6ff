-- Adds to the error that ends a run what only this process knows. See history.Hints.
local native = ...

local abandon_advice = native.internal("operator/abandon_advice")
local messages = native.internal("operator/messages")
local run = native.internal("process/run")
local text = native.internal("front/text")

---@param failure table
return function(failure)
  local unresolved = text.map(text.keys(run.targets), function(host) return native.is_unresolved(host) and host end)[1]
  if unresolved then messages.add_hints(failure, { unresolved_host = unresolved }) end
  -- The advice of a fan-out is that of its cause.
  while failure and abandon_advice.is_in(failure.message) do
    messages.add_hints(failure, { says_to_abandon = true, advice = "" })
    failure = failure.cause
  end
end
