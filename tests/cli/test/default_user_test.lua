-- The default user of connections, on the model of a host.
local procedures = require "procedures"
local t = require "ops.test"

local function user_of(change) return (change.arguments[2] or {}).as_user end

t.test("sudo_user is the default of the run and of its rollback", function(site)
  site:at("host web1"):on("run", t.any, {})
  local procedure = procedures.write [[ctx:step("touch", { run = function() host:run { "touch", "a" } end,
    undo = function() host:run { "rm", "a" } end })]]
  t.equal(user_of(site:run(procedure, { sudo_user = "shop" }).changes[1]), "shop")
  t.equal(user_of(site:rollback().changes[1]), "shop")
end)

t.test("a service that the login has started is stopped by the login", function(site)
  local host = site:host "web1"
  host.services.shop = "stopped"
  -- Many handles, because their order is random.
  site:run(procedures.write([[local others = {}
    for i = 1, 30 do others[i] = require("ssh").connect { host = "web1", as_user = "root" } end
    ctx:handler("restart", { run = function() require("ops.service").restart(host, "shop") return #others end },
      function() require("ops.ensure").on(ctx, host):file("/etc/shop.conf", "new") end)]]))
  local stops = {}
  for _, change in ipairs(site:rollback().changes) do
    if change.text:find('"stop"', 1, true) then stops[#stops + 1] = user_of(change) or "the login" end
  end
  t.equal(stops, { "the login" })
  t.equal(host.services.shop, "stopped")
end)
