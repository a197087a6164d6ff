local compose, procedure, ssh = require "everyday.compose", require "ops.procedure", require "ssh"
local param = procedure.param

return procedure.define {
  summary = "Restore while the application is stopped", uses = { ssh = "change" },
  params = {
    services = param.strings { doc = "the services to stop", default = { "web", "worker" } },
    on_failure = param.string { doc = "of the block", default = "stay" },
  },
  run = function(ctx, p)
    local host = ssh.connect { host = "app1", as_user = "root" }
    compose.stopped(ctx, host, "/srv/shop", { services = p.services, on_failure = p.on_failure }, function()
      ctx:step("restore", { repeatable = true,
        run = function() host:run { "load", "backup" } end,
        undo = function() host:run { "load", "before" } end })
    end)
  end,
}
