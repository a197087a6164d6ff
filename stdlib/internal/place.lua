-- What scripts do in the same way on this machine, on a host and in a container.
local place = {}

--- Calls a function of the module `local`, or a method of a host or container.
function place.call(at, verb, ...)
  if type(at) == "table" then return at[verb](...) end
  return at[verb](at, ...)
end

return place
