-- Gives the web servers a new certificate, and a new database account with a generated password.
local http, machine, mysql, ssh = require "http", require "local", require "mysql", require "ssh"
local ensure, inventory, procedure = require "ops.ensure", require "ops.inventory", require "ops.procedure"
local ops, service = require "ops", require "ops.service"
local param = procedure.param

local SERVED = ops.shell "openssl s_client -connect localhost:443 </dev/null | openssl x509 -noout -fingerprint"

local function install_certificate(ctx, host, p)
  local on = ensure.on(ctx, host)
  local fingerprint = machine.read({ "openssl", "x509", "-noout", "-fingerprint", "-in", p.certificate }).stdout
  ctx:handler("reload nginx", {
    run = function()
      host:read { "nginx", "-t" }
      service.reload(host, "nginx")
    end,
    verify = function() return host:read(SERVED).stdout == fingerprint end,
    verify_undo = function() return host:read(SERVED).stdout ~= fingerprint end,
  }, function()
    on:copy(p.certificate, "/etc/nginx/tls/site.crt")
    on:copy(p.key, "/etc/nginx/tls/site.key", { mode = "0600" })
  end)
end

return procedure.define {
  summary = "Rotate the certificate and the API's account",
  params = {
    certificate = param.path { doc = "the new certificate" },
    key = param.path { doc = "its private key" },
    old = param.string { default = "api1", doc = "the account to lock" },
    new = param.string { default = "api2", doc = "the account to create" },
  },
  uses = { ssh = "change", mysql = "change", http = "observe", ["local"] = "observe" },
  run = function(ctx, p)
    local database, password = mysql.connect "node1", ctx:secret "password"
    ctx:step("create the account", {
      done = function() return database:query("SELECT 1 FROM mysql.user WHERE user = ?", { p.new })[1] ~= nil end,
      run = function()
        database:execute("CREATE USER ?@'%' IDENTIFIED BY ?", { p.new, password })
        database:execute("GRANT SELECT ON shop.* TO ?@'%'", { p.new })
      end,
      undo = function() database:execute("DROP USER IF EXISTS ?@'%'", { p.new }) end,
    })
    ctx:rolling({ "@web" }, { serial = 1 }, function(name)
      local host = ssh.connect { host = name, as_user = "root" }
      local on, api = ensure.on(ctx, host), "http://" .. inventory.host(name).address .. ":9000/"
      install_certificate(ctx, host, p)
      ctx:handler("reload the API", {
        run = function() service.reload(host, "api") end,
        verify = function() return http.answers(api) end, timeout = "10s",
      }, function()
        on:setting("/etc/api.cnf", "client.user", p.new)
        on:setting("/etc/api.cnf", "client.password", password)
      end)
    end)
    ctx:step("lock the old account", {
      run = function() database:execute("ALTER USER ?@'%' ACCOUNT LOCK", { p.old }) end,
      undo = function() database:execute("ALTER USER ?@'%' ACCOUNT UNLOCK", { p.old }) end,
    })
  end,
}
