local t = require "ops.test"

local SITE = { inventory = "test_hosts.ini" }

local function deploy(hosts, release) return { "deploy_release.lua", hosts = hosts, release = release } end

-- Web servers with the release 1.0. `served[i]` is the program that a server has last started. 1.2 is broken.
local function shop(site)
  site:host("local").files = { ["shop-1.1.tar.gz"] = t.archive { shop = "new" },
    ["shop-1.2.tar.gz"] = t.archive { shop = "broken" } }
  local hosts, served = {}, { "old", "old", "old" }
  for i = 1, 3 do
    local host = site:host("web" .. i)
    host.files = { ["/opt/shop/releases/1.0/shop"] = "old", ["/etc/default/shop"] = "RELEASE=1.0\n" }
    host.links["/opt/shop/current"] = "/opt/shop/releases/1.0"
    host.services.shop = "running"
    host.on_service = function() served[i] = host.files[host.links["/opt/shop/current"] .. "/shop"] end
    site:at("http"):on("get", "http://192.0.2.1" .. i .. ":8080/health", function()
      return { status = served[i] == "broken" and 500 or 200 }
    end)
    hosts[i] = host
  end
  return hosts, served
end

t.test("the plan lists the changes of the run, and a second run has none", function(site)
  local _, served = shop(site)
  local planned = site:plan(deploy("@web", "1.1"), SITE)
  t.equal(#site:run(deploy("@web", "1.1"), SITE).changes, #planned.changes)
  t.equal(served, { "new", "new", "new" })
  t.equal(site:run(deploy("@web", "1.1"), SITE).changes, {})
end)

t.test("a broken release reaches only the first batch, and is rolled back", function(site)
  local _, served = shop(site)
  site:run(deploy("@web", "1.2"), { inventory = SITE.inventory, fails = "procedure.goal" })
  t.equal(served, { "broken", "broken", "old" })
  site:rollback()
  t.equal(served, { "old", "old", "old" })
end)

t.crash_test("a resume finishes the deployment with one restart", function(site)
  local hosts, served = shop(site)
  site:run(deploy("web1", "1.1"), SITE)
  site:resume()
  t.equal({ served[1], hosts[1].files["/etc/default/shop"], hosts[1].restarts.shop }, { "new", "RELEASE=1.1\n", 1 })
end)

t.crash_test("a rollback leaves the host as it was", function(site)
  local hosts, served = shop(site)
  local before = hosts[1]:snapshot()
  site:run(deploy("web1", "1.1"), SITE)
  site:rollback()
  t.equal({ served[1], hosts[1]:snapshot() }, { "old", before })
end)

t.failure_test("a rollback after any failure leaves the host as it was", function(site)
  local hosts, served = shop(site)
  local before = hosts[1]:snapshot()
  site:run(deploy("web1", "1.1"), SITE)
  site:reconnect()
  site:rollback()
  t.equal({ served[1], hosts[1]:snapshot() }, { "old", before })
end)
