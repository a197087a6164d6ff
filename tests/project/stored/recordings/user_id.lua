-- Sends one of the calls in fb0c1a88.rec.
local procedure, ssh = require "ops.procedure", require "ssh"

return procedure.define {
  summary = "Read the user id", api = 2, uses = { ssh = "observe" },
  run = function(ctx)
    local host = ssh.connect { host = "10.94.0.51", name = "app1", user = "admin" }
    return ctx:fact("the site is as the library assumes", function()
      return host:read({ "id", "-u" }, { as_user = "root" }).stdout
    end)
  end,
}
