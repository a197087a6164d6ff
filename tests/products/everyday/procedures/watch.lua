local procedure, prometheus = require "ops.procedure", require "everyday.prometheus"

return procedure.define {
  summary = "Watch a query after a change", uses = { http = "change" },
  params = { data_before = procedure.param.boolean { default = true } },
  run = function(ctx, p)
    prometheus.watched(ctx, "http://prometheus/", "errors", {
      query = "rate(errors[1m])", max = 1, duration = "5m", data_before = p.data_before,
    }, function()
      ctx:step("release", function() require("http").post("http://shop/release") end)
    end)
  end,
}
