-- Passwords in the forms that later releases mask differently. The recordings are of this procedure.
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local secret = require "ops.secret"

return procedure.define {
  summary = "Configure the shop", api = 2, uses = { ["local"] = "change" },
  params = {
    timeout = procedure.param.string { default = "6", doc = "the new timeout" },
  },
  run = function(ctx, p)
    local on = ensure.on(ctx, machine, { backups = "/mnt/backups" })
    ctx:step("edit", { run = function()
      machine.edit("private.conf", function(text) return (text:gsub("timeout %d+", "timeout " .. p.timeout)) end)
      machine.write_file("short.conf", "bindpw autumn-2029\n")
      machine.run({ "true", "--bindpw", "autumn-2029", "psk=autumn-2029" }, { env = { ROOTPW = "autumn-2029" } })
    end })
    on:line("login", secret.format("password=%s", secret.env("SHOP_PASSWORD")), { match = "^password=" })
    on:file("motd", "timeout " .. p.timeout .. "\n")
  end,
}
