-- Other configurations of nginx and HAProxy, hosts with few tools, and the URLs that a site lists.
local catalogue, data, machine = require "products.triage.catalogue", require "data", require "local"
local site, t = require "products.triage.lab.website.site", require "testing"

local WEB = { "node2", "--only", "web" }

--- Gives node2's nginx these further servers.
local function nginx(text)
  site.sh("node2", ("cat >/etc/nginx/conf.d/test.conf <<'END'\n%s\nEND\nsystemctl reset-failed nginx\n"
    .. "systemctl restart nginx"):format(text))
end

--- Gives HAProxy these sections instead of the site's.
local function haproxy(text)
  site.sh("dk1", ("cat /opt/lab/website/vendor/haproxy.cfg - >/etc/haproxy/haproxy.cfg <<'END'\n%s\nEND\n"
    .. "systemctl reset-failed haproxy; systemctl restart haproxy"):format(text))
end

local DEAD_API = [[
upstream api { server 127.0.0.1:9001; }
server {
  listen 10.94.0.22:8000; # a comment with a brace {
  server_name ~^x *.api.test;
  add_header X-Text "a; }
    b";
  location / { return 200; }
  location /api/ { proxy_pass http://api; }
  location /api/v2/ { proxy_pass http://api/; }
  location = /run-job { proxy_pass http://127.0.0.1:9002; }
  location /private/ { internal; proxy_pass http://127.0.0.1:9003; }
}
server { listen 8001; return 301 http://127.0.0.1:9004/; }
server { listen 8002 proxy_protocol; return 403; }
server { listen 8003 default_server; return 503; }
server { listen 8003; server_name closed.test; return 444; }
server { listen 8004; location / { proxy_pass http://unix:/run/gone.sock; } }]]
local DEAD_API_FINDINGS = {
  "node2 nginx answers 502 for http://127.0.0.1:8004/ | it passes the request to socket /run/gone.sock, where nothing"
    .. " listens | connect() to unix:/run/gone.sock failed (2: No such file or directory) while connecting to upstream",
  "node2 nginx answers 502 for http://www.api.test:8000/api/ | it passes the request to port 9001"
    .. " | connect() failed (111: Connection refused) while connecting to upstream"
    .. " | nothing listens on port 9001 of node2" }

t.test("a dead application behind a location is found, and deliberate refusals are no problem", function()
  nginx(DEAD_API)
  local result = site.triage(WEB)
  t.equal(site.lines(result.findings), DEAD_API_FINDINGS)
  t.equal(site.lines(result.not_seen), {})
  t.equal(site.lines(site.triage(WEB, { settings = 'web = { ignore = { "*/api/", "*:8004/" } }' }).findings), {})
end)

t.test("hosts without curl and with BusyBox give the same result", function()
  nginx(DEAD_API)
  for _, install in ipairs { "ln -s /usr/bin/* .; rm curl", "busybox --install -s .; ln -s /usr/bin/openssl ." } do
    site.sh("node2", "echo 'Defaults:admin secure_path=/opt/tools' >/etc/sudoers.d/path; mkdir /opt/tools; "
      .. "cd /opt/tools; " .. install)
    local ok, result = pcall(site.triage, WEB)
    site.sh("node2", "rm -r /etc/sudoers.d/path /opt/tools")
    assert(ok, result)
    t.equal(site.lines(result.findings), DEAD_API_FINDINGS)
    t.equal(site.lines(result.not_seen), {})
  end
end)

t.test("a location that names an action gets no request", function()
  nginx([[server { listen 8000; access_log /run/actions.log; location / { return 204; }
    location /purge { proxy_pass http://127.0.0.1:9001; }
    location /go { proxy_pass http://127.0.0.1:9002/hooks/deploy; } }]])
  local result = site.triage(WEB)
  t.equal(site.sh("node2", "cut -d' ' -f7 /run/actions.log; rm /run/actions.log"), "/\n")
  site.assert_has(result.not_seen, "8000/purge and 1 more URL, because a GET there may start an action")
end)

t.test("a rate limit is no outage, and a port that was not loaded is a problem", function()
  nginx([[limit_req_zone $server_port zone=slow:1m rate=1r/m;
    server { listen 8000; limit_req zone=slow; location / { proxy_pass http://shop; } }]])
  site.sh("node2", "curl -s localhost:8000; echo 'server { listen 8005; }' >>/etc/nginx/conf.d/test.conf")
  local result = site.triage(WEB)
  t.equal(site.lines(result.findings), { "node2 nginx does not listen on port 8005, which its configuration has"
    .. " | the configuration was not reloaded, or the reload has failed" })
  site.assert_has(result.not_seen, "8000/ %(its rate limit has refused the request%)")
end)

t.test("a host with many sites gets a bounded number of requests", function()
  local servers = {}
  for index = 1, 100 do servers[index] = ("server { listen 80; server_name s%d.test; return 204; }"):format(index) end
  nginx(table.concat(servers, "\n")
    .. "server { listen 80; server_name z.test; location / { proxy_pass http://127.0.0.1:9; } }")
  site.sh("node2", ": >/var/log/nginx/access.log")
  local result = site.triage(WEB)
  site.assert_has(result.findings, "502 for http://z.test/")
  site.assert_has(result.not_seen, "^node2 73 further URLs")
  t.equal(site.sh("node2", "grep -c opshost-triage /var/log/nginx/access.log"), "30\n")
end)

t.test("the certificate of a second server name is read, also on a host that is given by name", function()
  nginx([[server { listen 443 ssl; server_name old.test;
    ssl_certificate tls/localhost.crt; ssl_certificate_key tls/localhost.key; }]])
  local home = machine.temp()
  machine.mkdir(home .. "/.ssh")
  machine.write_file(home .. "/.ssh/config", ("Host web\n HostName %s\n User root\n IdentityFile %s\n"
    .. " UserKnownHostsFile %s\n"):format(os.getenv("LAB_NODE2"), os.getenv("LAB_NODES_SSH_KEY"),
    os.getenv("LAB_NODES_KNOWN_HOSTS")), { mode = "0600" })
  local result = data.from_json(machine.read({ catalogue.OPSHOST, "run", "triage.site", "web", "--only", "tls",
    "--json" }, { accept = { 2 }, env = { HOME = home } }).stdout)
  site.assert_has(result.findings, "^web the certificate of port 443 for old.test expired",
    "^web clients reject the certificate of port 443 for old.test | it is for other names")
  t.equal(#result.findings, 2)
  for _, note in ipairs(result.notes) do t.truthy(note.text:find("private issuer"), note.text) end
  nginx("")
end)

t.test("a failed request shows the rare errors of its upstream and of the containers there", function()
  site.sh("dk1", [[docker run -d --name cache --network none lab/busybox:1 sh -c 'echo ERROR pool exhausted; sleep 600'
    logger -t stock 'ERROR the queue is full'; journalctl --sync]])
  local function notes(action)
    nginx(("server { listen 8000; location / { %s; } }"):format(action))
    return site.triage({ "node2,dk1", "--only", "web,logs" }).notes
  end
  local unrelated, passed_on = notes "return 500", notes "proxy_pass http://10.94.0.31:9001"
  site.sh("dk1", "docker rm -f cache")
  nginx("")
  t.equal(table.concat(site.lines(unrelated)):match("dk1 requests fail"), nil)
  site.assert_has(unrelated, "^node2 .* add that file to the setting `logs.files`")
  site.assert_has(passed_on, "^dk1 requests fail, and container cache has logged 1 time.*pool exhausted",
    "^dk1 requests fail, .*the queue is full")
end)

t.test("each name of a site is verified against its certificate", function()
  site.sh("node2", "cd /etc/nginx/tls; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90"
    .. " -subj /CN=a.test -addext subjectAltName=DNS:a.test,DNS:b.test -keyout a.key -out a.crt")
  nginx([[server { listen 443 ssl; server_name a.test www.a.test b.test *.c.test D.test old.test node2 10.94.0.22;
    ssl_certificate tls/a.crt; ssl_certificate_key tls/a.key; }]])
  local result = site.triage({ "node2", "--only", "tls" }, { settings = 'web = { ignore = { "*//old.test/" } }' })
  nginx("")
  t.equal(site.lines(result.findings), { "node2 clients reject the certificate of port 443 for www.a.test, d.test"
    .. " | it is for other names: a.test, b.test" })
end)

t.test("HAProxy's TCP ports get no request, and deliberate states are notes", function()
  haproxy([[
frontend routed
  bind :8000
  acl is_shop hdr(host) -i shop.test
  use_backend shop if is_shop
  use_backend api if { hdr_dom(host) api.test } { path_beg /v1/ }
frontend stats
  bind 127.0.0.1:8404
  stats uri /stats
backend shop
  server node1 10.94.0.21:80 check
  server node2 10.94.0.22:80 check disabled
backend api
  retries 0
  server gone 10.94.0.22:9001
backend unused
  server old 10.94.0.22:9002 check
listen database
  mode tcp
  bind :3307
  option httpchk
  http-check send meth GET uri /ping ver HTTP/1.1 hdr Host shop.test
  server primary 10.94.0.21:3306 check port 80
  server standby 10.94.0.22:3306 check port 443]])
  site.await_state("old", "DOWN")
  site.await_state("standby", "DOWN")
  local result = site.triage { "dk1", "--only", "web" }
  t.equal(site.lines(result.findings),
    { "dk1 HAProxy answers 503 for http://api.test:8000/v1/ | it passes the request to 10.94.0.22:9001" })
  t.equal(site.lines(result.notes), {
    "dk1 HAProxy's server database/standby answers, but fails its check, as a standby does",
    "dk1 HAProxy's server shop/node2 is in MAINT",
    "dk1 HAProxy's server unused/old is DOWN, but no frontend uses its backend" })
  t.equal(site.sh("dk1", "echo show stat | socat - /run/haproxy/admin.sock | grep ^database,FRONT | cut -d, -f8"),
    "0\n")
end)

t.test("a balancer without names gets one from its backend, whose catch-all would cause a 502", function()
  haproxy("listen www\n  bind :80\n  server node1 10.94.0.21:80")
  local whole, alone = site.triage { "--only", "web" }, site.triage { "dk1", "--only", "web" }
  t.equal({ site.lines(whole.findings), site.lines(whole.not_seen), site.lines(alone.findings) }, { {}, {}, {} })
  t.equal(site.lines(alone.not_seen), { "dk1 whether HAProxy serves http://127.0.0.1/ (its server name is unknown)" })
end)

t.test("listed URLs are requested without a proxy, and their queries are not shown", function()
  nginx("server { listen 8000; location / { return 500; } location /moved { return 302 /; } }")
  local result = site.triage({ "--only", "web.urls,web.host_urls" }, { env = { http_proxy = "http://10.94.0.22:9" },
    settings = 'web = { urls = { "http://10.94.0.22:8000/moved", "http://10.94.0.22:8000/a?token=x1" } }',
    inventory = "[balancers:vars]\ntriage_urls=http://10.94.0.22:8000/moved,http://10.94.0.22:9001\n" })
  t.equal(site.lines(result.findings), {
    "dk1 the server refuses the connection for http://10.94.0.22:9001/ | nothing listens on port 9001 of node2",
    "local the server answers 500 for http://10.94.0.22:8000/a" })
  t.equal(data.to_json(result):find("x1"), nil)
end)
