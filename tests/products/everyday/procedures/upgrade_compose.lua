local compose, procedure, ssh = require "everyday.compose", require "ops.procedure", require "ssh"

return procedure.define { summary = "Upgrade", uses = { ssh = "change", http = "observe" },
  params = { url = procedure.param.string { optional = true, doc = "the page to check" } },
  run = function(ctx, p)
    compose.upgrade(ctx, ssh.connect { host = "app1" }, "/srv/shop", { services = { "web" }, tag = "2",
      database_service = "db", databases = { "shop" }, backups = "/b", url = p.url })
  end }
