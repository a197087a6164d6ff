-- Prints the least seconds of a ready step on a file, as root on an open connection: changed, then unchanged.
local ensure, ops, procedure, ssh = require "ops.ensure", require "ops", require "ops.procedure", require "ssh"

return procedure.define {
  summary = "Time one step", uses = { ssh = "change" },
  params = { root = procedure.param.string {} },
  run = function(ctx, p)
    local on = ensure.on(ctx, ssh.connect { host = "web1", as_user = "root" }, { backups = p.root .. "-backups" })
    local least = { changed = math.huge, unchanged = math.huge }
    for round = 1, 6 do
      for _, kind in ipairs { "changed", "unchanged" } do
        local began = ops.now()
        on:file(p.root .. "/conf", round .. "\n", { name = kind .. round })
        least[kind] = math.min(least[kind], ops.now() - began)
      end
    end
    print(least.changed, least.unchanged)
  end,
}
