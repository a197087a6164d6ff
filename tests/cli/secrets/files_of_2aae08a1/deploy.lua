-- Passwords in the forms that later releases mask differently. The saved plan has the checksum of this file.
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local secret = require "ops.secret"

return procedure.define {
  summary = "Configure the shop", api = 1, uses = { ["local"] = "change" },
  params = {
    timeout = procedure.param.string { default = "6", doc = "the new timeout" },
    all = procedure.param.boolean { default = false, doc = "also the steps that 2aae08a1 could not replay" },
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
    if not p.all then return end
    on:line("ldap.conf", "timeout " .. p.timeout, { match = "^timeout" })
    on:line("ldap.conf", "psk=autumn-2029")
    on:copy("site.key", "installed.key")
  end,
}
