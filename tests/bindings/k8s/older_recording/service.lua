local k8s, procedure = require "k8s", require "ops.procedure"

return procedure.define { summary = "Apply a Service whose port has no protocol", uses = { k8s = "change" },
  run = function(ctx)
    local cluster = k8s.connect { context = "admin", namespace = "default" }
    ctx:step("apply", { run = function()
      cluster:apply { apiVersion = "v1", kind = "Service", metadata = { name = "x" },
        spec = { ports = { { port = 80 } } } }
    end })
  end }
