-- What triage makes of single log lines. The lines have the forms that the real programs write.
local t = require "testing"
local evidence = require "triage.lib.logs.evidence"
local lines = require "triage.lib.logs.lines"

local function nginx(level, text, client, path)
  return ('2026/03/01 10:00:00 [%s] 41#41: *7 %s, client: %s, server: shop, request: "GET %s HTTP/1.1", '
    .. 'upstream: "http://10.0.0.5:8000%s", host: "shop:8080"'):format(level, text, client or "192.0.2.1", path or "/",
    path or "/")
end
local REFUSED = "connect() failed (111: Connection refused) while connecting to upstream"
local function haproxy(route, status)
  return ('192.0.2.1:4711 [01/Mar/2026:10:00:00.120] %s 0/0/-1/-1/0 %d 209 - - SC-- 1/1/0/0/0 0/0 "GET / HTTP/1.1"')
    :format(route, status)
end

t.test("failures, errors and harmless lines", function()
  for weight, texts in pairs {
    failure = { nginx("error", REFUSED), nginx("error", REFUSED, nil, "/bad request"), haproxy("www shop/<NOSRV>", 503),
      nginx("error", 'open() "/srv/a" failed (13: Permission denied)'),
      "2026-03-01 10:00:00 7 [Warning] Access denied for user 'app'@'10.0.0.2' (using password: YES)",
      "[01-Mar-2026 10:00:00] WARNING: [pool www] server reached pm.max_children setting (5), consider raising it",
      '10.0.0.1 - - [01/Mar/2026:10:00:00 +0000] "GET / HTTP/1.1" 504 1 "-" "curl"', '{"level":"info","status":500}',
      "Can't connect to server", "could not connect to db", "cannot connect", "the disk is full.", "index corrupted",
      "dial tcp 10.0.0.5:6379: i/o timeout", "PHP Fatal error:  Uncaught TypeError: x in /srv/a.php:3" },
    error = { "ERROR no price for item 7", '{"level":"error","msg":"bad row"}', "level=error msg=bad", "KeyError: 'id'",
      "E0301 10:00:00.000000 1 sync.go:9] bad row", "upload failed" },
    harmless = { nginx("error", 'open() "/srv/.env" failed (2: No such file or directory)'),
      nginx("error", 'directory index of "/srv/" is forbidden'), haproxy("www www/<NOSRV>", 503), haproxy("a b/c", 200),
      "[crit] 4#4: *1 SSL_do_handshake() failed (SSL: bad key share) while SSL handshaking, client: 192.0.2.1",
      "error: kex_exchange_identification: Connection closed by remote host", "WARNING: cannot use the option x",
      "[Sun Mar 01 10:00:00.1 2026] [authz_core:error] [pid 3] AH01630: client denied by server configuration: /a",
      '10.0.0.1 - - [01/Mar/2026:10:00:00 +0000] "GET /error HTTP/1.1" 404 1 "-" "fatal"', "INFO retry after an error",
      "[Warning] Aborted connection 5 to db: 'a' (Got an error reading communication packets)", "synced, 0 errors",
      "[Warning] Access denied for user 'root'@'localhost'", "client connected", "Ready to accept connections",
      "the cache is fully loaded",
      "done failed=0 error=<nil> timeout=30", "reopened /var/log/error.log", "using fail2ban and on-failure" },
  } do
    for _, text in ipairs(texts) do t.equal({ text, lines.weight(text, 6) or "harmless" }, { text, weight }) end
  end
  t.equal(lines.weight("EXT4-fs (sda1): bad block bitmap", 3), "error")
end)

t.test("numbers, ids, clients, times and paths do not split a pattern, but words do", function()
  for _, pair in ipairs {
    { nginx("error", REFUSED), nginx("error", REFUSED, "2001:db8::a", "/cart/shoes?a=b") },
    { "Feb 28 23:59:59 ERROR job 7f3a-11 of ann@a.org took 3.5s", "Mar  1 00:00:01 ERROR job beef of bo@b.de took 9s" },
    { 'level=error user=ann id="x" msg="no price"', 'level=error user=bob id="y" msg="no price"' },
    { '{"level":"error","user":"ann","msg":"no price"}', '{"level":"error","user":"bob","msg":"no price"}' },
  } do
    t.equal(lines.pattern(pair[1]), lines.pattern(pair[2]))
  end
  t.truthy(lines.pattern('{"level":"error","msg":"slow"}') ~= lines.pattern('{"level":"error","msg":"lost"}'))
  t.truthy(lines.pattern("ERROR db: refused") ~= lines.pattern("ERROR db: denied"))
end)

t.test("a line needs the servers that it names, but not its client", function()
  for text, needs in pairs {
    [nginx("error", REFUSED, nil, "/a/b")] = { "address:10.0.0.5:8000" },
    ["connect() to unix:/run/app.sock failed (13: Permission denied)"] = { "socket:/run/app.sock" },
    ["Error: connect ECONNREFUSED 127.0.0.1:6379"] = { "port:6379" },
    ["read tcp 10.0.0.2:40112->10.0.0.5:5432: i/o timeout"] = { "address:10.0.0.5:5432" },
    ["Can't connect to MySQL server on 'db1' ([Errno 111] Connection refused)"] = { "address:db1:3306" },
    ["Can't connect to local server through socket '/run/mysqld/mysqld.sock'"] = { "socket:/run/mysqld/mysqld.sock" },
    ["OSError: [Errno 28] No space left on device: '/srv/spool/7'"] = { "file:/srv/spool/7" },
    ["open /srv/spool/7: permission denied"] = {},
    ["cannot connect to mysql://app:12345xyz@db:3306/shop"] = { "address:db:3306" },
    ["accept4() failed (24: Too many open files)"] = { "resource:descriptors" },
    ["ERROR main.go:71 failed at 10:00:00"] = {},
    [haproxy("www shop/web1", 502)] = {},
  } do
    t.equal(lines.needs(text), needs)
  end
end)

t.test("a program's source file and a client's port are not what a line needs", function()
  local full = "No space left on device"
  for text, need in pairs {
    ["file_put_contents(/data/a): Failed to open stream: " .. full .. " in /srv/a.php on line 3"] = "file:/data/a",
    ["fwrite(): Write of 5 bytes failed with errno=28 " .. full .. " in /srv/a.php on line 3"] = "resource:disk",
    ["Uncaught Exception: /data/a: " .. full .. " in /srv/a.php:3 Stack trace: #0 f('/etc/a')"] = "file:/data/a",
    ["cannot close /data/a: " .. full .. " at /opt/job.pl line 7."] = "file:/data/a",
    ["job.service: /opt/job: line 7: echo: write error: " .. full] = "resource:disk",
    [('pwrite() "/data/a" failed (28: %s), request: "POST /upload HTTP/1.1"'):format(full)] = "file:/data/a",
    ["read tcp 10.0.0.2:40112->10.0.0.5:5432: connection timed out"] = "address:10.0.0.5:5432",
    ["[remote 10.0.0.2:40112] failed to connect to 10.0.0.5:80"] = "address:10.0.0.5:80",
    ["Refused the connection from /10.0.0.2:40112"] = false,
  } do
    local problem = {}
    require("triage.lib.last_lines").add(problem, { text })
    t.equal({ text, problem.needs, lines.needs(text) }, { text, { need or nil }, { need or nil } })
  end
end)

t.test("an error of MySQL is recognised without an address", function()
  for _, text in ipairs { "pymysql.err.OperationalError: (1040, 'Too many connections')",
    "django.db.utils.OperationalError: (1205, 'Lock wait timeout exceeded')", "Error 1040 (08004): Too many",
    "PDOException: SQLSTATE[HY000] [1040] Too many connections", "Error: ER_CON_COUNT_ERROR: Too many connections",
    "SQLSTATE[HY000]: General error: 1467 Failed to read auto-increment value" } do
    t.equal({ text, lines.client(text, "a") }, { text, { unit = "a", of_mysql = true } })
  end
  t.equal(lines.client("[CRITICAL] WORKER TIMEOUT (pid:7)", "a"), { unit = "a" })
  for _, text in ipairs { "KeyError: 'id'", "Can't connect to MySQL server on 'db1'", "SQLSTATE[08006] [7] FATAL" } do
    t.equal(lines.client(text, "a"), nil)
  end
end)

t.test("secrets are masked", function()
  for _, text in ipairs { "ERROR mysql://app:hunter2@db/shop", "ERROR password=hunter2", '{"token":"hunter2"}',
    "ERROR Authorization: Bearer hunter2", "ERROR CREATE USER a IDENTIFIED BY 'hunter2'",
    "ERROR mysql://app:hunter?2@db/shop", "#0 /srv/my app/a.php(3): PDO->__construct('db', 'app', 'hunter2')",
    [[child 7 said into stderr: "#1 [internal function]: Db::open('hunter2')"]], "PHP   2. open($p = 'hunter2') a:3",
    "Stack trace: #0 a.php(3): open('hunter2') #1 {main}",
    "PHP Fatal error: PDOException in a.php:3\\nStack trace:\\n#0 a.php(3): PDO->__construct('db', 'app', 'hunter2')",
    nginx("error", REFUSED, nil, "/a?sig=hunter2"), "ERROR " .. ("x"):rep(1377) .. " db://app:hunter2-and-more@db" } do
    local problem = {}
    require("triage.lib.last_lines").add(problem, { text })
    t.equal(problem.evidence, { evidence(text) })
    t.truthy(not evidence(text):find("hunter"), text)
  end
  local crashed = {}
  require("triage.lib.last_lines").add(crashed, { "cannot open mysql://app:hunter2@db/shop" })
  t.equal(crashed.evidence, { "cannot open mysql://app:***@db/shop" })
  require("triage.lib.last_lines").add(crashed, { "cannot connect as app:123456@db:3306" })
  t.equal(crashed.needs, { "address:db:3306" })
end)

t.test("the evidence of a failed DNS lookup is masked", function()
  local outputs = { "2026-03-01T10:00:00+0000 web1 app[7]: Could not resolve host: db for mysql://app:hunter2@db/a\n",
    "1 192.0.2.53\n", "" }
  local host = { survey = { has = { systemd = true } },
    read = function() return { exit_code = 0, stdout = table.remove(outputs, 1) } end }
  local report = require("triage.lib.report").new("services.dns", "web1")
  require "triage.checks.services.dns"(host, report)
  t.equal(report.findings[1].evidence, { "app[7]: Could not resolve host: db for mysql://app:***@db/a" })
end)

t.test("a scanner's line in Apache's log is not the evidence for a failed request", function()
  local server = { title = "Apache", sites = {}, ports = {}, closed = {} }
  require("triage.lib.web.others").apache(server, { { "listen", "127.0.0.1:80" } })
  local function evidence_of(...)
    local output = "answer 1 28 0 \nfile /var/log/apache2/error.log\n"
    for _, text in ipairs { ... } do
      output = output .. "log [Sun Mar 01 10:00:00.1 2026] [core:error] [pid 3] [client 192.0.2.1:4] " .. text .. "\n"
    end
    local host = { reachable = true, processes = { apache2 = 1 }, listeners = {}, vars = {},
      once = function() return { server } end, read = function() return { stdout = output } end }
    local report = require("triage.lib.report").new("web.requests", "web1")
    require "triage.lib.web.sites"(host, report, { hosts = {} })
    return report.findings[1].evidence
  end
  local denied, reason = "AH01630: client denied by server configuration: /a", "AH01075: Error dispatching request"
  t.equal(evidence_of(denied), {})
  t.equal(evidence_of(reason, denied), { reason })
end)

t.test("the zone of a time is removed with it", function()
  t.equal(evidence "[2026-03-01 10:00:00 +0000] [7] [ERROR] no", "[7] [ERROR] no")
  t.equal(evidence "2026-03-01 10:00:00.123 UTC [7] FATAL: no", "[7] FATAL: no")
  t.equal(evidence "2026-03-01 10:00:00 ERR no", "ERR no")
end)
