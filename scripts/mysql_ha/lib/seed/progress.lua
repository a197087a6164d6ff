-- Progress lines for long copies.
local ops = require "ops"

--- Calls work(), and logs what describe() says every ten seconds.
---@param ctx ops.procedure.Context
---@param describe fun(): string
---@param work function
return function(ctx, describe, work)
  ops.group(function(fibers)
    local is_done = ctx.planning
    fibers:spawn(function()
      local due = ops.now() + 10
      while not is_done do
        if ops.now() >= due then
          ctx:log(describe())
          due = ops.now() + 10
        end
        ops.sleep("100ms")
      end
    end)
    work()
    is_done = true
  end)
end
