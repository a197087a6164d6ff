local procedure = require "ops.procedure"

return procedure.define {
  summary = "Steps that act, one after the other",
  params = { count = procedure.param.integer { doc = "number of steps" } },
  uses = {},
  run = function(ctx, p)
    for i = 1, p.count do
      local acted = false
      ctx:step("step " .. i, { done = function() return acted, i end, run = function() acted = true end })
    end
  end,
}
