-- The least that any procedure on these hosts takes: a login and one command.
local procedure, ssh = require "ops.procedure", require "ssh"

return procedure.define {
  summary = "Log in", uses = { ssh = "change" },
  params = { root = procedure.param.string {} },
  run = function(ctx)
    ctx:each(require("ops.inventory").hosts(), {}, function(entry)
      ctx:step("command", { run = function() ssh.connect(entry):run { "true" } end })
    end)
  end,
}
