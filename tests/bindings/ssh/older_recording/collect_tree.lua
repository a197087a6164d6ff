local procedure, ssh = require "ops.procedure", require "ssh"
return procedure.define { summary = "Collect a directory", uses = { ssh = "observe" }, run = function(ctx)
  return ctx:step("collect", { run = function()
    return #ssh.hosts({ "web1", "web2" }):get("/etc/shop", "trees/", { recursive = true }).succeeded
  end }).value
end }
