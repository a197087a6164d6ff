local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local param = procedure.param

return procedure.define {
  summary = "Raise max_connections of a database server",
  params = { conf = param.string { doc = "configuration file" }, reload = param.string { doc = "reload command" } },
  uses = { ["local"] = "change" },
  run = function(ctx, p)
    ctx:handler("reload", { run = function() machine.run({ "sh", "-c", p.reload }) end }, function()
      ensure.on(ctx, machine):setting(p.conf, "mysqld.max_connections", 500)
    end)
  end,
}
