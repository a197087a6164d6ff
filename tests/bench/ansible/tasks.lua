-- The tasks of tasks.yml.
local ensure, procedure, ssh = require "ops.ensure", require "ops.procedure", require "ssh"

return procedure.define {
  summary = "Five tasks", uses = { ssh = "change" },
  params = { root = procedure.param.string {} },
  run = function(ctx, p)
    ctx:each(require("ops.inventory").hosts(), {}, function(entry)
      local host, app = ssh.connect(entry), p.root .. "/" .. entry.name
      local on = ensure.on(ctx, host, { backups = p.root .. "-backups" })
      on:directory(app, { mode = "0755" })
      on:file(app .. "/app.conf", "name=" .. entry.name .. "\n", { mode = "0644" })
      on:line(app .. "/defaults", "RELEASE=1", { create = true, mode = "0644" })
      on:link(app .. "/active", "app.conf")
      ctx:step("command", { run = function() host:run { "true" } end })
    end)
  end,
}
