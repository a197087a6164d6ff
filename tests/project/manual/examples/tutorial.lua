-- The procedure for real hosts of docs/start/tutorial.md. The page has the test of its first procedure.
local page, t = require "page", require "ops.test"

t.test("only the changed host restarts, and again in a rollback", function(site)
  local web1, web2 = site:host "web1", site:host "web2"
  web1.files["/etc/shop.ini"], web1.services.shop = "[shop]\nworkers = 2\n", "running"
  web2.files["/etc/shop.ini"], web2.services.shop = "[shop]\nworkers = 8\n", "running"
  site:run({ "workers.lua", hosts = "web1,web2", workers = 8 }, page.INVENTORY)
  t.equal({ web1.restarts, web2.restarts }, { { shop = 1 }, {} })
  site:rollback()
  t.equal({ web1.files["/etc/shop.ini"], web1.restarts.shop }, { "[shop]\nworkers = 2\n", 2 })
end)
