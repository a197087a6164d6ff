-- Each fault of the web site: a visitor's requests fail, and triage names the cause first.
local site, t = require "products.triage.lab.website.site", require "testing"

-- The fault, the host of the first finding, and what the findings say.
for _, case in ipairs {
  { "app-stopped", "node2", "^node2 shop.service is enabled, but stopped", "^node2 nginx answers 502" },
  { "app-frozen", "node2", "^node2 nginx does not answer within 15 s .*app.sock of shop.service" },
  { "database-stopped", "node1", "^node1 mariadb.service is enabled, but stopped", "^node2 nginx answers 500" },
  { "nginx-stopped", "node2", "^node2 nginx.service is enabled, but stopped",
    "^dk1 HAProxy has lost 1 of 2 servers in the backend shop: node2 .*Connection refused" },
  { "wrong-backend-port", "dk1", "^dk1 HAProxy answers 503 for http://shop.test/",
    "^dk1 HAProxy has no server left in the backend shop | node1 %(10.94.0.21:81%) is DOWN for .*Connection refused" },
} do
  t.test(case[1], function()
    site.lab("mend", "website")
    site.lab("break", "website", case[1])
    if case[1] == "nginx-stopped" then site.await_state("node2", "DOWN") end
    local result = site.triage()
    site.assert_has(result.findings, unpack(case, 3))
    t.equal(result.findings[1].host, case[2])
  end)
end

t.test("the repaired site has no problem", function()
  site.lab("mend", "website")
  t.equal(site.lines(site.triage().findings), {})
end)
