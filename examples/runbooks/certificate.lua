-- Rotates the TLS certificate of nginx, one server at a time. A reload drops no connection.
--   opshost plan certificate.lua --hosts @web --certificate fullchain.pem --key key.pem --names shop.example
local procedure, service, ssh = require "ops.procedure", require "ops.service", require "ssh"
local certificate = require "everyday.certificate"
local param = procedure.param

local NGINX = {
  certificate_path = "/etc/nginx/tls/site.crt", key_path = "/etc/nginx/tls/site.key", address = "127.0.0.1:443",
  reload = function(host)
    host:read { "nginx", "-t" }  -- a reload reports success even if nginx rejects the files
    service.reload(host, "nginx")
  end,
}

---@param name string
---@return any
local function connect(name) return ssh.connect { host = name, as_user = "root" } end

--- The reload and the rollback need a valid configuration. The run itself repairs a problem with the two files.
---@param host any
---@return boolean, string
local function can_reload(host)
  local test = host:read({ "nginx", "-t" }, { accept = "any" })
  local function mentions(path) return test.stderr:find(path, 1, true) ~= nil end
  service.status(host, "nginx")  -- raises for a wrong name
  return test.exit_code == 0 or mentions(NGINX.certificate_path) or mentions(NGINX.key_path), test.stderr
end

return procedure.define {
  summary = "Rotate the TLS certificate",
  params = {
    hosts = param.hosts { doc = "the web servers" },
    certificate = param.path { doc = "the new certificate, followed by its intermediates" },
    key = param.path { doc = "its private key" },
    names = param.strings { doc = "the names that clients request" },
    drop_names = param.strings { optional = true, doc = "names of the old certificate that are no longer needed" },
    ca_file = param.path { optional = true, doc = "the root of your own CA" },
  },
  uses = { ssh = "change", ["local"] = "observe" },
  run = function(ctx, p)
    local new = certificate.load(ctx, {
      certificate = p.certificate, key = p.key, names = p.names, drop_names = p.drop_names, ca_file = p.ca_file,
    })
    ctx:group("check", function()
      ctx:each(p.hosts, {}, function(name)
        local host = connect(name)
        certificate.check(ctx, host, new, NGINX)
        ctx:require("nginx accepts its configuration", function() return can_reload(host) end)
      end)
    end)
    ctx:rolling(p.hosts, { serial = 1 }, function(name) certificate.install(ctx, connect(name), new, NGINX) end)
  end,
}
