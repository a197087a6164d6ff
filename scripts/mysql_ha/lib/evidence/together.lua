-- Sends two independent reads at the same time, so that they take one round trip.
local ops = require "ops"

--- Raises the error of the function that has failed first.
---@param first fun(): any
---@param second fun(): any
---@return any  the result of `first`
---@return any  the result of `second`
return function(first, second)
  local results, failure = ops.try(function()
    return ops.group(function(fibers)
      fibers:spawn(first)
      fibers:spawn(second)
    end)
  end, { "group.failed" })
  if failure then error(failure.cause or failure, 0) end
  return results[1].value, results[2].value
end
