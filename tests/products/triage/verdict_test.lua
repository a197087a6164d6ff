-- How the findings of a site are linked, merged, ordered and turned into notes.
local list, t = require "ops.list", require "testing"
local last_lines, layout = require "triage.lib.last_lines", require "triage.lib.layout"
local reports, survey = require "triage.lib.report", require "triage.lib.survey"
local verdict = require "triage.lib.result.verdict"

local NOW, changes = os.time(), require "triage.lib.changes"
local function no_changes() return {}, {} end
changes.before = no_changes

local function host(name, address, listeners)
  local ports = {}
  for _, one in ipairs(listeners) do ports[one.port or 0] = true end
  return { name = name, address = name .. ".test", listeners = listeners, ports = ports, reachable = true, vars = {},
    once = function(_, _, fn) return fn() end, read = function() return { stdout = "10.0.0.3  db.internal\n" } end,
    survey = survey.parse(("address %s\naddress 172.17.0.1\nmount / ext4 8:1 / rw rw - 0\n"):format(address)
      .. "mount /var ext4 8:2 / rw rw - 0\nnow 9 1 1\nend\ntime 1\n", 1, 1) }
end

local function server(port, unit, at) return { address = at or "::", port = port, unit = unit, pid = port } end

local SITE = { hosts = { host("web1", "10.0.0.1", { server(80, "nginx.service"), server(443, "nginx.service") }),
  host("web2", "10.0.0.2", { server(80, "nginx.service") }),
  host("db1", "10.0.0.3", { server(6379, "redis.service", "127.0.0.1") }) } }

--- The text for findings, each given as { HOST, CHECK, TEXT, FIELD = VALUE }.
local function printed(findings, site)
  local result = verdict.of(site or SITE, {}, list.map(findings, function(finding)
    local report = reports.new(finding[2], finding[1])
    finding.text = finding[3]
    report:problem(finding)
    return report
  end), {})
  result.seconds = 0
  return (layout.text(result):gsub("; 0 checks.*", "")), result
end

local function unit(where, name, fields)
  fields[1], fields[2], fields[3], fields.stage = where, "services.units", name .. " failed", "process"
  fields.subjects, fields.cause = { ("unit:%s.service"):format(name) }, "service"
  return fields
end

local function errors(where, needs)
  return { where, "web.pages", "port 80 answers 502", stage = "symptom", harms = true, subjects = { "port:80" },
    needs = needs }
end

t.test("an old cause on another host leads, and equal effects are printed once", function()
  local text, result = printed { errors("web1", { "address:10.0.0.3:3306" }),
    errors("web2", { "address:db.internal:3306" }), unit("web1", "backup", { since = NOW - 9e4 }),
    { "web1", "logs.host", "nginx logs errors", stage = "symptom", subjects = { "unit:nginx.service" } },
    unit("db1", "mariadb", { since = NOW - 9e4, may_serve = { "port:3306" } }) }
  t.equal(text, [[
db1        mariadb failed
web1,web2  so probably: port 80 answers 502
             also: nginx logs errors
note on web1: backup failed
1 problem with 1 effect]])
  t.equal(list.map(result.findings, function(one) return { one.host, one.effect_of or 0, one.part_of or 0 } end),
    { { "db1", 0, 0 }, { "web1", 1, 0 }, { "web1", 0, 2 }, { "web2", 1, 0 } })
  t.equal({ result.problems, result.findings[2].follows }, { 4, "services.units" })
end)

t.test("a word, another port, another mount or an address of several hosts links nothing", function()
  local _, result = printed {
    { "web1", "tls.servers", "expired", stage = "resource", cause = "certificate",
      subjects = { "port:443", "unit:nginx.service" } },
    { "web1", "host.space", "full", stage = "resource", cause = "disk", subjects = { "mount:/var", "resource:disk" } },
    unit("web1", "app", { because = { "certificate", "disk" }, needs = { "file:/variable/x" } }), errors("web1", {}),
    unit("db1", "worker", { needs = { "address:172.17.0.1:80" } }) }
  t.equal(list.filter(result.findings, function(one) return one.follows end), {})
end)

t.test("a file follows its mount, and a site's own check the word that it names", function()
  t.equal(printed { unit("web1", "app", { needs = { "file:/var/lib/x" } }),
    { "web1", "site.mail", "mails wait", stage = "symptom", because = { "service" } },
    { "web1", "host.space", "full", stage = "resource", cause = "disk", subjects = { "mount:/var" } } }, [[
web1  full
      so probably: app failed
      so probably: mails wait
1 problem with 2 effects]])
end)

t.test("new problems come first, and an old one stays if it harms", function()
  t.equal(printed { unit("web1", "old", { since = NOW - 9e4, harms = true }),
    { "web2", "host.space", "full", stage = "resource" }, unit("db1", "new", { since = NOW - 5 }),
    unit("db1", "worker", { since = NOW, harmless = true }) }, [[
db1   new failed
web2  full
web1  old failed
note on db1: worker failed
3 problems]])
end)

t.test("one unit that has failed for different reasons is two problems", function()
  t.equal(printed { unit("web1", "app", { evidence = { "pid 4: no key" } }),
    unit("web2", "app", { evidence = { "pid 75: no key" } }), unit("db1", "app", { evidence = { "bad port" } }) }, [[
web1,web2  app failed
             | pid 4: no key
db1        app failed
             | bad port
2 problems]])
end)

t.test("a needed port that is closed, or open only to its own host, is named", function()
  t.equal(printed { errors("web1", { "address:db1:6379" }), errors("web2", { "address:127.0.0.1:8000" }) }, [[
db1   redis.service listens on port 6379 only at 127.0.0.1, but a client uses another address
        next: opshost hosts read db1 -- ss -ltnp sport = :6379
web1  so probably: port 80 answers 502
web2  port 80 answers 502
        | nothing listens on port 8000 of web2
2 problems with 1 effect]])
end)

t.test("two upstreams of one proxy keep their own causes, and its certificate explains neither", function()
  t.equal(printed { errors("web1", { "port:8000" }), errors("web1", { "socket:/run/b.sock" }),
    unit("web1", "a", { may_serve = { "port:8000" } }),
    { "web1", "tls.servers", "expired", stage = "resource", cause = "certificate", subjects = { "port:80" } } }, [[
web1  a failed
      so probably: port 80 answers 502
      port 80 answers 502
      expired
3 problems with 1 effect]])
end)

t.test("hosts are not merged if they need different servers, or if their certificates end on different days", function()
  local function expires(where, days) return { where, "tls.servers", ("it expires in %d days"):format(days) } end
  local text = printed { unit("web1", "app", { needs = { "address:10.9.0.1:25" } }), expires("web1", 13),
    unit("web2", "app", { needs = { "address:10.9.0.2:25" } }), expires("web2", 2) }
  t.equal(text:match("[^\n]*$"), "4 problems")
end)

t.test("an old job that needed a port on the loopback address makes no problem", function()
  local _, result = printed { unit("web1", "job", { since = NOW - 9e4, needs = { "address:db1:6379" } }) }
  t.equal({ result.healthy, #result.notes }, { true, 2 })
end)

t.test("many old findings of a check do not push out the one that harms", function()
  local report = reports.new("services.units", "web1")
  for number = 1, 25 do report:problem { text = "job " .. number, since = NOW - 9e4 } end
  report:problem { text = "nginx is down", since = NOW - 1e5, harms = true }
  t.equal(list.map(verdict.of(SITE, {}, { report }, {}).findings, function(one) return one.text end),
    { "nginx is down" })
end)

t.test("what a skipped check would have explained is a gap", function()
  local report = reports.new("mysql.locks", "db1")
  report:not_seen("the sessions of MySQL, because it cannot be queried", nil, false)
  t.equal(verdict.of(SITE, {}, { report }, {}).complete, false)
end)

t.test("a failure that a silent host explains counts as a problem", function()
  local site = { hosts = { SITE.hosts[1], { name = "db9", address = "10.0.0.9", listeners = {}, ports = {} } } }
  local login, web = reports.new("ssh", "db9"), reports.new("web.requests", "web1")
  login:unknown { text = "no answer" }
  web:problem { text = "502", stage = "symptom", needs = { "address:10.0.0.9:80" } }
  local result = verdict.of(site, { login }, { web }, {})
  result.seconds = 0
  t.equal({ result.findings[2].follows, layout.text(result):match("\n([^\n;]*);") }, { "ssh", "1 problem, 1 unknown" })
end)

t.test("findings that need each other are all printed", function()
  local _, result = printed { errors("web1", { "address:web2:80" }), errors("web2", { "address:web1:80" }) }
  t.equal(result.problems, 2)
end)

t.test("a cause shows the changes before its start, and a failure there does not hide it", function()
  local function failed() return printed { unit("web1", "app", { since = NOW - 7 }) } end
  function changes.before(_, since) return { ("%d s ago: /etc/app"):format(NOW - since) }, {} end
  t.equal(failed(), "web1  app failed\n        changed: 7 s ago: /etc/app\n1 problem")
  function changes.before() error("no find", 0) end
  t.equal(failed(), "web1  app failed\n        changed: not seen: no find\n1 problem")
  changes.before = no_changes
end)

local function logged(where, name, fields)
  fields[1], fields[2], fields[3] = where, "logs.host", name .. " logs errors"
  fields.subjects, fields.harms = { ("unit:%s.service"):format(name) }, true
  return fields
end

t.test("an error that had stopped before a failure began is not its cause, but a note", function()
  local function stopped()
    return logged("web1", "nginx", { since = NOW - 90, last_seen = NOW - 60, has_stopped = true })
  end
  local repaired = stopped()
  repaired.evidence = { "refused" }
  local _, result = printed { repaired }
  t.equal({ result.healthy, result.notes[1].text }, { true, "nginx logs errors: refused" })
  local earlier = errors("web2", { "address:web1:80" })
  earlier.since = NOW - 80
  t.equal(printed { stopped(), errors("web2", { "address:web1:80" }) },
    "web2  port 80 answers 502\nnote on web1: nginx logs errors\n1 problem")
  t.equal(printed { stopped(), earlier },
    "web1  nginx logs errors\nweb2  so probably: port 80 answers 502\n1 problem with 1 effect")
  earlier.since = NOW - 900
  t.equal(printed { stopped(), earlier }, "web2  port 80 answers 502\nnote on web1: nginx logs errors\n1 problem")
  t.equal(printed { stopped(), logged("web2", "app", { since = NOW - 9 }) },
    "web2  app logs errors\nnote on web1: nginx logs errors\n1 problem")
end)

t.test("nothing has to listen on a temporary port in a log line", function()
  local function closed(finding) return printed { finding }:match("nothing listens on port (%d+)") end
  t.equal(closed(logged("web1", "app", { needs = { "address:db1:40112" } })), nil)
  t.equal(closed(logged("web1", "app", { needs = { "address:db1:5432" } })), "5432")
  t.equal(closed(errors("web1", { "address:db1:40112" })), "40112")
end)

t.test("a hint is shown only for a failure without a reason", function()
  local failure = errors("web1", { "address:web2:80" })
  failure.hint = "list the log"
  t.equal(printed { failure }, "web1  port 80 answers 502\nnote on web1: list the log\n1 problem")
  t.equal(printed { failure, logged("web1", "nginx", {}) }:match("list the log"), nil)
  t.equal(printed { failure, unit("web2", "nginx", {}) }:match("list the log"), nil)
end)

t.test("a client without an address follows the database that it uses", function()
  local mysql, answer = { address = "::", port = 3306, unit = "mariadb.service", pid = 9, process = "mariadbd" }, nil
  local site = { hosts = { host("web1", "10.0.0.1", {}), host("db1", "10.0.0.3", { mysql }),
    host("db2", "10.0.0.4", { mysql }) } }
  site.hosts[1].evidence = function() return answer end
  local function follows(output, of_mysql, explains)
    answer = output
    local _, result = printed({ { "db1", "mysql.locks", "locked", subjects = { "port:3306" }, harms = true,
      explains = explains }, logged("web1", "app", { client = { unit = "app.service", of_mysql = of_mysql },
      evidence = { "Out of range value" } }) }, site)
    return result.findings[2].follows ~= nil
  end
  t.equal({ follows "peer 0300000A:0CEA\n", follows "peer 0300000A:0050\n", follows "peer 0400000A:0CEA\n" },
    { true, false, false })
  t.equal({ follows("name db1\n", true), follows("name db2\n", true), follows("", true) }, { true, false, false })
  t.equal({ follows("name db1\n", true, { "out of range" }), follows("name db1\n", true, { "duplicate" }) },
    { true, false })
  site.hosts[3] = nil
  t.equal({ follows("", true), follows("name -\n", true), follows "" }, { true, false, false })
end)

t.test("a server on the loopback address explains a client of its own host that uses the outer address", function()
  local _, result = printed { logged("db1", "app", { needs = { "address:10.0.0.3:6379" } }) }
  t.equal(result.findings[2].follows, "host.network")
end)

t.test("a change and a command are printed once", function()
  function changes.before(_, since) return { ("10:00:00 UTC, %d s before: /etc/app"):format(NOW - since) }, {} end
  local text = printed { unit("web1", "a", { since = NOW - 7, next = { sh = { "df" } } }),
    unit("web1", "b", { since = NOW - 9, next = { sh = { "df" } } }) }
  changes.before = no_changes
  t.equal(text:match("next: .*"), "next: opshost hosts read web1 -- df\n      b failed\n2 problems")
end)

t.test("the last lines of a log name what it needs", function()
  for line, need in pairs {
    ["dial tcp 10.0.0.5:5432: connect: connection refused"] = "address:10.0.0.5:5432",
    ["(2003, \"Can't connect to MySQL server on 'db1' ([Errno 111] Connection refused)\")"] = "address:db1:3306",
    ['connection to server at "db" (10.0.0.5), port 5432 failed'] = "address:10.0.0.5:5432",
    ["12:30:01 Error 111 connecting to cache:6379."] = "address:cache:6379",
    ["Can't connect to local server through socket '/run/mysqld/mysqld.sock' (2)"] = "socket:/run/mysqld/mysqld.sock",
    ["cp: error writing '/srv/spool/new': No space left on device"] = "file:/srv/spool/new",
    ["write: no space left on device"] = "resource:disk", ["connected to 10.0.0.5:5432"] = false,
  } do
    local problem = {}
    last_lines.add(problem, { line })
    t.equal(problem.needs, { need or nil })
  end
end)

t.test("all that needs root shares a line, and the last line names no area twice", function()
  local result = verdict.of(SITE, {}, list.map({ { "host.oom", "the kernel log (needs root)" },
    { "host.mounts", "a mount" }, { "logs.host", "the journal (needs root, or the group adm)" } }, function(case)
    local report = reports.new(case[1], "web1")
    report:not_seen(case[2])
    return report
  end), {})
  result.seconds = 0
  t.equal(layout.text(result), [[
not seen on web1 without root: the kernel log; the journal (or join the group adm)
not seen on web1: a mount
incomplete, with 0 problems; 0 checks on 3 hosts passed (0.0 s)
not fully checked: host.oom, logs (add --sudo); host.mounts]])
end)

t.test("a failed request leads only if its own log gives the reason", function()
  local function first(log)
    local _, result = printed { errors("web1", {}), logged("web1", "nginx", log), unit("db1", "app", { since = NOW }) }
    return result.findings[1].text
  end
  t.equal(first { stage = "symptom" }, "app failed")
  t.equal(first { needs = { "address:db1:8000" } }, "app failed")
  t.equal(first { needs = { "file:/srv/index.php" } }, "port 80 answers 502")
end)

t.test("the errors of an earlier incident are no details of a process that is down", function()
  local function with(since, last_seen)
    return (printed { unit("web1", "app", { since = since }),
      logged("web1", "app", { since = last_seen - 20, last_seen = last_seen, has_stopped = true }) })
  end
  local apart = "web1  app failed\nnote on web1: app logs errors\n1 problem"
  t.equal({ with(NOW - 5, NOW - 400), with(nil, NOW - 400) }, { apart, apart })
  t.equal(with(NOW - 370, NOW - 400), "web1  app failed\n        also: app logs errors\n1 problem")
end)

t.test("a manual start ends a loop of restarts, once the unit keeps running", function()
  local function is_quiet(seconds, ...)
    local journal = "manager " .. table.concat({ ... }, "\nmanager ")
    local shown = "Id=app.service\nActiveState=active\nNRestarts=5\nExecMainStartTimestampMonotonic=0\n"
    local report = reports.new("services.units", "web1")
    require("triage.checks.services").checks[1].host({ survey = { now = seconds, time = NOW, clock_offset = 0 },
      read = function() return { exit_code = 0, stdout = shown, stdout_dropped = 0 } end,
      evidence = function() return journal end }, report)
    return reports.is_quiet(report.findings[1])
  end
  local killed, started = "app.service: Main process exited, code=killed, status=9/KILL", "Started app.service."
  local scheduled = "app.service: Scheduled restart job, restart counter is at 5."
  t.equal(is_quiet(15, scheduled, started, killed, started), true)
  t.equal({ is_quiet(2, killed, started), is_quiet(15, killed, scheduled, started), is_quiet(15, started) },
    { false, false, false })
end)

t.test("a crash that harms nothing any more comes after a failed request", function()
  local function first(fields) return printed { unit("db1", "app", fields), errors("web1", {}) }:match("%S+") end
  t.equal({ first { since = NOW - 200 }, first { since = NOW - 200, harms = true }, first { since = NOW } },
    { "web1", "db1", "db1" })
end)

t.test("the evidence has the reason, although other lines follow it", function()
  local problem = {}
  last_lines.add(problem, { "LOG:  starting", "FATAL:  could not load pg_hba.conf",
    "LOG:  database system is shut down", "pg_ctl: could not start server", "Examine the log output." })
  t.equal(problem.evidence,
    { "FATAL:  could not load pg_hba.conf", "pg_ctl: could not start server", "Examine the log output." })
end)

t.test("a server without a check is a note, and leaves the result complete", function()
  local report = reports.new("ssh", "db1")
  require "triage.lib.result.unchecked"({ processes = { mongod = 1, nginx = 2 } }, report)
  local result = verdict.of(SITE, { report }, {}, {})
  t.equal({ result.healthy, result.complete, #result.notes }, { true, true, 1 })
  t.equal(result.notes[1].text, "MongoDB runs here, and was not checked: triage has no check of its state")
end)

t.test("at most a third of the lines are notes, and none from before the problem", function()
  local report = reports.new("logs.host", "web1")
  report:problem { text = "app fails", since = NOW - 100, evidence = { "a", "b", "c", "d", "e", "f" } }
  report:note("an earlier fault", nil, { age = 900, is_over = true })
  for number = 1, 5 do report:note("hint " .. ("i"):rep(number), nil, { age = 60 - number }) end
  report:unchecked("MongoDB", "no check")
  local result = verdict.of(SITE, {}, { report }, {})
  result.seconds = 0
  t.equal(layout.text(result):match("\n(note.*)\n1 problem"), [[
note on web1: MongoDB runs here, and was not checked: no check
note on web1: hint iiiii
note on web1: hint iiii
notes: --verbose shows 4 more, 1 of them about errors that have stopped]])
  t.equal({ select(2, layout.text(result, true):gsub("\nnote on", "")), #result.notes }, { 7, 7 })
end)

t.test("the reason for failed requests is shown, however many notes there are", function()
  local report = reports.new("logs.host", "web1")
  report:problem { text = "requests fail", stage = "symptom" }
  for _, text in ipairs { "one", "two", "three", "four" } do report:note(text) end
  report:note("the reason", nil, { age = 9, is_reason = true })
  local result = verdict.of(SITE, {}, { report }, {})
  result.seconds = 0
  t.truthy(layout.text(result):find("\nnote on web1: the reason\nnotes: --verbose shows 4 more\n", 1, true))
end)
