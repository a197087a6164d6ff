-- Deploys shop-VERSION.tar.gz, which is beside this file, to two hosts at a time. Each host has a service "shop".
--   opshost plan --inventory hosts deploy_release.lua --hosts @web --release 1.1
local http, inventory, procedure = require "http", require "ops.inventory", require "ops.procedure"
local ensure, service, ssh = require "ops.ensure", require "ops.service", require "ssh"
local param = procedure.param

return procedure.define {
  summary = "Deploy a release of the shop",
  params = { hosts = param.hosts { doc = "the web servers" }, release = param.string { doc = "the version" } },
  uses = { ssh = "change", http = "observe" },
  run = function(ctx, p)
    ctx:rolling(p.hosts, { serial = 2 }, function(name)
      local host = ssh.connect { host = name, as_user = "root" }
      local on, directory = ensure.on(ctx, host), "/opt/shop/releases/" .. p.release
      ctx:handler("restart", {
        run = function() service.restart(host, "shop") end,
        verify = function() return http.answers("http://" .. inventory.host(name).address .. ":8080/health") end,
      }, function()
        on:user("shop", { system = true })
        on:archive("shop-" .. p.release .. ".tar.gz", directory, { owner = "shop" })
        on:template("templates/shop.conf.j2", "/etc/shop.conf", { mode = "0640", group = "shop" })
        on:line("/etc/default/shop", "RELEASE=" .. p.release, { match = "^RELEASE=", create = true })
        on:link("/opt/shop/current", directory)
      end)
    end)
  end,
}
