local compose, procedure, ssh = require "everyday.compose", require "ops.procedure", require "ssh"

return procedure.define {
  summary = "Load data if there is a new image", uses = { ssh = "change" },
  run = function(ctx)
    local host = ssh.connect { host = "app1", as_user = "root" }
    local function load() ctx:step("load", function() host:run { "load", "backup" } end) end
    compose.up(ctx, host, "/srv/shop", { stop = { "web" }, while_stopped = load })
  end,
}
