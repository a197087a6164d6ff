-- The example of docs/guides/ready-steps.md.
local t, text = require "ops.test", require "ops.text"

t.test("the release is installed once, and rolled back", function(site)
  local host, archive = site:host "web1", t.archive { ["shop-2.0/run"] = "new" }
  local install = { "install.lua", host = "web1", release = "2.0", sha256 = text.checksum(archive) }
  site:at("http"):on("chunks", "https://mirror.example/shop-2.0.tar.gz", { archive })
  host:on("read", t.like "^visudo %-cf ", {})
  host.files = { ["/etc/default/shop"] = "WORKERS=2\n", ["/etc/sudoers.d/README"] = "", ["/opt/shop/1.0/run"] = "old" }
  host.links["/opt/shop/current"], host.services.shop = "/opt/shop/1.0", "running"

  local first = site:run(install)
  t.equal({ host.links["/opt/shop/current"], host.files["/opt/shop/2.0/run"] }, { "/opt/shop/2.0", "new" })
  t.equal({ host.files["/etc/default/shop"], host.attributes["/var/lib/shop"].owner }, { "WORKERS=8\n", "shop" })
  t.equal({ host.restarts.shop, host.enabled.shop }, { 1, true })
  t.equal(site:run(install).changes, {})

  site:rollback { run = first.run }
  t.equal({ host.links["/opt/shop/current"], host.files["/etc/default/shop"] }, { "/opt/shop/1.0", "WORKERS=2\n" })
  t.equal({ host.users.shop, host.files["/opt/shop/2.0/run"], host.files["/etc/sudoers.d/shop"] }, {})
end)
