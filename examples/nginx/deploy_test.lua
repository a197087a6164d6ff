local t = require "ops.test"

local SITE = { inventory = "test_hosts.ini" }
local RELEASE = t.archive { ["site/index.html"] = "hello\n" }
local DEPLOY = { "deploy.lua", hosts = "web1", release = "1.1", mirror = "https://mirror.example",
  certificate = "site.crt", key = "site.key",
  sha256 = "7a415947b14b52db9bc9b34e5659b082481e7db58da87aacd950977b61de8c16" }

-- A server without nginx. Its package brings /etc/nginx, and starts the service.
local function new_server(site)
  site:host("local").files = { ["site.crt"] = "certificate\n", ["site.key"] = "key\n" }
  local host = site:host "web1"
  host.directories["/etc/cron.d"], host.services["certificate-expiry.timer"] = true, "stopped"
  host.on_package = function(name, is_installed)
    host.services[name] = is_installed and "running" or nil
    if name == "nginx" then host.directories["/etc/nginx"] = true end
  end
  host:allow("read", { "nginx", "-t" }, {})
  host:allow("run", { "systemctl", "daemon-reload" }, {})
  site:at("http"):allow("chunks", "https://mirror.example/site-1.1.tar.gz", { RELEASE })
  site:at("http"):allow("get", "https://192.0.2.11/", { status = 200 })
  return host
end

t.test("after a first installation, a second run changes nothing", function(site)
  local host = new_server(site)
  site:plan(DEPLOY, SITE)
  site:run(DEPLOY, SITE)
  t.equal({ host.files["/srv/site/1.1/index.html"], host.links["/srv/site/current"] }, { "hello\n", "/srv/site/1.1" })
  t.truthy(host.files["/etc/nginx/snippets/tls.conf"])
  t.equal(site:run(DEPLOY, SITE).changes, {})
end)

t.test("a server whose health check fails is left as it was", function(site)
  local host = new_server(site)
  site:at("http"):on("get", "https://192.0.2.11/", { status = 502 })
  site:run(DEPLOY, { inventory = SITE.inventory, fails = "procedure.goal" })
  site:rollback()
  t.equal({ host.files, host.links, host.packages }, { {}, {}, {} })
end)
