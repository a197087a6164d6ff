-- Installs nginx and a release of a static site, on one server at a time. A rollback also reverts a first installation.
--   opshost plan --inventory hosts deploy.lua --hosts @web --release 1.1 --sha256 SUM --mirror URL \
--     --certificate site.crt --key site.key
local http, inventory, procedure = require "http", require "ops.inventory", require "ops.procedure"
local ensure, service, ssh = require "ops.ensure", require "ops.service", require "ssh"
local param = procedure.param

return procedure.define {
  summary = "Deploy the web site",
  params = {
    hosts = param.hosts { doc = "the web servers" },
    release = param.string { doc = "the version of the site" },
    sha256 = param.string { doc = "the checksum of site-RELEASE.tar.gz" },
    mirror = param.string { doc = "the URL of the directory with that archive" },
    certificate = param.path { doc = "the servers' certificate; the health check trusts it" },
    key = param.path { doc = "its private key" },
  },
  uses = { ssh = "change", http = "observe" },
  run = function(ctx, p)
    local archive, directory = ("%s/site-%s.tar.gz"):format(p.mirror, p.release), "/srv/site/" .. p.release
    ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host = ssh.connect { host = name, as_user = "root" }
      local on, home_page = ensure.on(ctx, host), "https://" .. inventory.host(name).address .. "/"
      on:package({ "nginx", "cron" }, { update = true })
      on:archive(archive, directory, { sha256 = p.sha256, strip = 1 })
      ctx:handler("reload nginx", {
        run = function()
          -- A reload keeps the old configuration without an error, if the new one is wrong.
          host:read { "nginx", "-t" }
          service.reload(host, "nginx")
        end,
        verify = function() return http.answers(home_page, { ca_file = p.certificate }) end,
        timeout = "10s",
      }, function()
        on:tree("files/nginx", "/etc/nginx")
        on:directory("/etc/nginx/tls", { mode = "0700" })
        on:copy(p.certificate, "/etc/nginx/tls/site.crt", { mode = "0644" })
        on:copy(p.key, "/etc/nginx/tls/site.key", { mode = "0600" })
        on:template("templates/site.conf.j2", "/etc/nginx/conf.d/site.conf")
        on:link("/srv/site/current", directory)
        on:service("nginx", { state = "running", enabled = true })
      end)
      ctx:handler("reload units", { run = function() host:run { "systemctl", "daemon-reload" } end }, function()
        on:tree("files/systemd", "/etc/systemd/system")
      end)
      on:service("certificate-expiry.timer", { state = "running", enabled = true })
      on:file("/etc/cron.d/site-logs", "40 4 * * * root find /var/log/nginx -name 'site.*.gz' -mtime +60 -delete\n")
    end)
  end,
}
