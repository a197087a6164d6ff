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

-- The host, the fault, its repair, and the first finding.
for _, case in ipairs {
  { "dk1", "echo 'disable server shop/node1; disable server shop/node2' | socat - /run/haproxy/admin.sock",
    "echo 'enable server shop/node1; enable server shop/node2' | socat - /run/haproxy/admin.sock",
    "HAProxy has no server left in the backend shop: all were disabled or drained" },
  { "node1", "mariadb -e 'ALTER TABLE shop.visits MODIFY id INT AUTO_INCREMENT; "
    .. "INSERT INTO shop.visits (id, path) VALUES (2147483647, 0)'",
    "mariadb -e 'TRUNCATE shop.visits; ALTER TABLE shop.visits MODIFY id BIGINT AUTO_INCREMENT'",
    "shop.visits has no AUTO_INCREMENT values left, so inserts fail" },
} do
  t.test("all failed requests follow from: " .. case[4], function()
    site.lab("mend", "website")
    site.sh(case[1], case[2])
    local findings = site.triage().findings
    site.sh(case[1], case[3])
    t.equal(findings[1].text, case[4])
    for _, finding in ipairs(findings) do
      local root = finding
      while root.effect_of or root.part_of do root = findings[root.effect_of or root.part_of] end
      if finding.check == "web.requests" then t.equal(root.text, case[4]) end
    end
  end)
end

t.test("a page that fails only for visitors is shown with its rare exception, and sudo logs no script", function()
  site.lab("mend", "website")
  for _, host in ipairs { "node1", "node2" } do
    site.sh(host, [[sed -i '/^def application/a\    if request["PATH_INFO"] == "/cart": raise KeyError("basket")' \
      /srv/shop/current/app.py; systemctl restart shop]])
  end
  for _ = 1, 2 do t.equal(site.successes("/cart"), 0) end
  local notes = site.triage({ "--only", "logs" }).notes
  site.assert_has(notes, "^node2 requests fail, and shop.service .*KeyError: 'basket'")
  local commands = site.sh("node2", "journalctl -q -t sudo -o cat | grep COMMAND")
  t.truthy(commands:find("opshost-read", 1, true) and not commands:find("program=", 1, true), commands)
end)

t.test("the repaired site has no problem", function()
  site.lab("mend", "website")
  t.equal(site.lines(site.triage().findings), {})
end)
