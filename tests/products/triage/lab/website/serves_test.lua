-- Triage with a plain inventory agrees with a visitor of the web site.
local site, t = require "products.triage.lab.website.site", require "testing"

t.test("the noise of a working site is no problem", function()
  t.equal(site.successes(), 4)
  local result = site.triage()
  t.equal(site.lines(result.findings), {})
  t.equal(site.lines(result.not_seen, "^web"), {})
  site.assert_has(result.notes, "^node1 the certificate of port 443 expired .* catch%-all")
end)

t.test("half of the requests fail, and the cause comes first", function()
  site.lab("break", "website", "socket-denied")
  t.equal(site.successes(), 2)
  local result = site.triage { "--only", "web" }
  t.equal(site.lines(result.findings), {
    "dk1 HAProxy answers 502 for http://shop.test/ (1 of 2 requests)"
      .. " | it passes the request to 10.94.0.21:80, 10.94.0.22:80",
    "node2 nginx answers 502 for http://shop.test/ and 1 more URL"
      .. " | it passes the request to socket /run/shop/app.sock of shop.service"
      .. " | connect() to unix:/run/shop/app.sock failed (13: Permission denied) while connecting to upstream" })
  t.equal({ result.findings[1].host, result.findings[2].follows }, { "node2", "web.requests" })
end)

t.test("while requests fail, one log line and one running statement are shown", function()
  site.sh("node1", [[systemd-run -q -u slow mariadb -e "SELECT SLEEP(300), 'hunter2'"
    until mariadb -Ne 'SELECT INFO FROM information_schema.PROCESSLIST WHERE TIME > 1' | grep -q SLEEP; do
      sleep 0.2
    done]])
  site.sh("node2", "logger -t pool 'server reached max_children'")
  local notes = site.triage().notes
  site.sh("node1", "systemctl stop slow")
  site.assert_has(notes, "^node2 requests fail, .* 1 time, .*max_children", "^node1 .*: .* SELECT SLEEP%(%?%), %?$")
end)

t.test("all requests fail, and the application's error is the evidence", function()
  site.lab("break", "website", "password-changed")
  t.equal(site.successes(), 0)
  site.assert_has(site.triage { "--only", "web" }.findings, "^node1 nginx answers 500 .*Access denied for user 'shop'")
end)
