local procedure, ssh = require "ops.procedure", require "ssh"
return procedure.define { summary = "Collect a file", uses = { ssh = "observe" }, run = function(ctx)
  return ctx:step("collect", { run = function()
    return #ssh.hosts({ "web1", "web2" }):get("/etc/hostname", "names").succeeded
  end }).value
end }
