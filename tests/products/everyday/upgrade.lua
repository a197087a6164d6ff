-- Upgrades the packages of this machine.
local machine, packages, procedure = require "local", require "everyday.packages", require "ops.procedure"

return procedure.define {
  summary = "Upgrade", uses = { ["local"] = "change" },
  params = { remove = procedure.param.boolean { default = false } },
  run = function(ctx, p)
    packages.needs_reboot(ctx, machine)
    packages.upgraded(ctx, machine, { remove = p.remove })
  end,
}
