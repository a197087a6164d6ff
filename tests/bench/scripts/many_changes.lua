-- One step with a read before each of its changes. Its last command fails while the file `fail` exists.
local machine, procedure = require "local", require "ops.procedure"

return procedure.define {
  summary = "Read and change many times",
  params = {
    folder = procedure.param.path { doc = "a scratch directory" },
    changes = procedure.param.integer { doc = "their number" },
    recorded = procedure.param.boolean { doc = "false: the step is repeatable, so its calls are not recorded" },
    commands = procedure.param.boolean { doc = "false: the cheapest calls, on a file" },
  },
  uses = { ["local"] = "change" },
  run = function(ctx, p)
    ctx:step("many", { repeatable = not p.recorded, run = function()
      for _ = 1, p.changes do
        if p.commands then
          machine.run { "true", machine.read({ "uname" }).stdout }
        else
          machine.chmod(p.folder, machine.stat(p.folder).mode)
        end
      end
      machine.run { "test", "!", "-e", p.folder .. "/fail" }
    end })
  end,
}
