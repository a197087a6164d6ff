-- Stubs, the virtual clock and crash tests, with the messages of tests that fail.
local procedures = require "procedures"
local t = require "ops.test"

local failure, write = procedures.failure, procedures.write
local APPEND = 'ctx:step("append", { run = function() host:run { "append" } end })'

t.test("a call without an answer prints its stub, and no pcall hides it", function()
  t.equal(failure('ctx:fact("state", function() return (pcall(host.read, host, { "ctl", "status" })) end)',
    'site:at("host web1"):on("read", { "ctl", "state" }, {})\npcall(site.run, site, P)'), [[
p.lua:2, step "state": no answer for this call. Add:
  site:at("host web1"):on("read", {"ctl", "status"}, {stdout = TODO})
The nearest stub is at inner_test.lua:2:
  site:at("host web1"):on("read", {"ctl", "state"}, ...)]])
  t.equal(failure('host:read_file "/x"', "site:run(P)"),
    'p.lua:2: no answer for host web1: read_file "/x". Add a model of this machine:\n  site:host("web1")')
  t.equal(failure('require("mysql").connect({ host = "db1" }):replica_status()', "site:run(P)"):match("site:at.-,"),
    'site:at("mysql db1"):on("replica_status",')
end)

t.test("the records of a stub raise for unknown names, also in a fact; its rows do not", function(site)
  site:at("host web1"):on("read", { "date" }, { stdout = "now" })
  site:at("http"):on("get", { status = 200 })
  site:at("mysql db1"):on("query", { { id = 1 } })
  local result = site:run(write [[local errors = {}
    local response = require("http").get "http://web1/"
    for i, record in ipairs { host:read { "date" }, response, ctx:fact("response", function() return response end) } do
      errors[i] = select(2, pcall(function() return record.mood end)).message:match "^[^;]*"
    end
    return { errors, require("mysql").connect({ host = "db1" }):one("SELECT id, phone FROM t").phone == nil }]])
  t.equal(result.value, { { 'a CommandResult has no field "mood"', 'a Response has no field "mood"',
    'a Response has no field "mood"' }, true })
end)

t.test("mistakes in a test are named", function()
  local GET = 'print(require("http").get("http://web1/").body)'
  for answer, message in pairs {
    ["{ statos = 200 }"] = 'the answer at inner_test.lua:2: a Response has no field "statos"; did you mean "status"?',
    ['{ status = "200" }'] = 'the answer at inner_test.lua:2, at .status: expected integer, got "200"',
    ["{ status = 200 }"] = "p.lua:2 reads the field `body`, which is not in the answer at inner_test.lua:2",
    ['t.error "ssh.lost"'] = "the answer at inner_test.lua:2: http.get does not raise ssh.lost",
  } do
    t.equal(failure(GET, 'site:at("http"):on("get", ' .. answer .. ") site:run(P)"), message)
  end
  t.equal(failure("", 'site:at("http"):on("get", {}) site:run(P)'),
    'inner_test.lua:2: no call has used this stub; write `allow` if that is right:\n  site:at("http"):on("get", ...)')
  t.equal(failure('print(ctx:fact("f", function() return require("http").get "http://web1/" end).body)',
    'site:at("http"):on("get", { status = 200 }) site:run(P)'):match("reads the field `body`"),
      "reads the field `body`")
  t.equal(failure("", 'site:run(P, { fails = "ssh.exit" })'),
    "inner_test.lua:2: the run should fail with ssh.exit, but it succeeded")
  t.equal(failure("", 'site:host("web1").file = {} site:run(P)'),
    'the model of host web1: it has no field "file"; did you mean "files"?')
  t.equal(failure("", 'site:run { P, journal_copy = "127.0.0.1" }'),
    "a test cannot run a fleet or keep a copy of its journal")
end)

t.test("the gate and the checks of arguments are real", function(site)
  site:run(write 'host:run { "reboot" }', { fails = "gate.outside_step" })
  site:run(write 'local how = { timout = 1 } host:read({ "ls" }, how)', { fails = "usage.argument" })
  site:run(write 'host:close() host:read { "ls" }', { fails = "closed" })
  site:run(write 'require("z" .. "k").connect { hosts = "zk1" }', { fails = "gate.undeclared" })
  site:run(write 'require("mysql").connect {}:query "/* ? */ delete from t"', { fails = "mysql.not_a_query" })
  site:run(write [[require("mysql").connect {}:query("SELECT ?, '?'", { 1, 2 })]], { fails = "usage.argument" })
end)

t.test("a plan passes unknown values on", function(site)
  local changes = site:plan(write [[
    ctx:step("a", { repeatable = true, run = function() host:write_file("/tmp/x", host:run { "make" }.stdout) end })
  ]]).changes
  t.equal(changes[2].text, 'host web1: write_file "/tmp/x" <unknown>')
end)

t.test("a wait ends whatever the rounding of its remaining time", function(site)
  t.equal(site:run(write [[
    local polls = 0
    for _ = 1, 50 do
      pcall(ops.wait_until, function()
        polls = polls + 1
        return polls > 1000
      end, { timeout = "300ms", every = "100ms" })
    end
    return polls <= 250]]).value, true)
end)

t.test("time is virtual, also for dates, parallel calls and timeouts", function(site)
  site:at("host web1"):on("read", { "slow" }, t.after("40s", {}))
  site:at("host web1"):on("read", { "stuck" }, t.hang)
  t.equal(site:run(write [[
    ops.each({ 1, 2, 3 }, { parallel = 3 }, function() host:read { "slow" } end)
    local _, late = pcall(host.read, host, { "stuck" }, { timeout = "1h" })
    ops.sleep "24h"
    return { late.code, os.date("!%F %T") }]]).value, { "ssh.timeout", "2030-01-02 01:00:40" })
  t.equal(math.floor(site:now() + 0.5), 90040)
end)

t.test("bytes, secrets, rows, transactions and streams pass the seam", function(site)
  local bytes, db = ("\0\255\n\"é"):rep(300000), site:at "mysql db1"
  site:host("web1").files["/tmp/big"] = bytes
  db:on("query", t.like "^SELECT", { 7 }, { { id = 7, name = "a" } })
  db:on("execute", "DELETE FROM t", {})
  site:at("engine unix:///run/d"):on("events", { { action = "die" }, t.after("5s", { action = "start" }) })
  local result = site:run(write [[
    local db, seen = require("mysql").connect { host = "db1" }, {}
    ctx:step("x", { run = function()
      host:write_file("/tmp/copy", host:read_file "/tmp/big")
      host:write_file("/tmp/conf", ops.secret.format("%s", ops.secret.env "PW"))
      db:transaction(function(tx) tx:execute "DELETE FROM t" end)
    end })
    for event in require("docker").connect("unix:///run/d"):events() do seen[#seen + 1] = event.action end
    return { db:one("SELECT * FROM t WHERE id = ?", { 7 }).columns, seen }]], { env = { PW = "given" } })
  t.equal(result.value, { { "id", "name" }, { "die", "start" } })
  t.truthy(site:host("web1").files["/tmp/copy"] == bytes, "the copy")
  t.equal({ site:host("web1").files["/tmp/conf"], result.changes[3].text },
    { "given", 'mysql db1: commit {"DELETE FROM t"}' })
end)

t.test("a tracked command whose reply is lost is not sent again", function(site)
  local count = 0
  site:at("host web1"):on("run", function() count = count + 1 end)
  site:at("host web1"):once("run", t.error("ssh.lost", { applied = true }))
  site:run(write(APPEND))
  t.equal(count, 1)
end)

local append = write(APPEND)
t.crash_test("a resume waits for a tracked command that still runs", function(site)
  local count = 0
  site:at("host web1"):on("run", t.after("30s", function() count = count + 1 end))
  site:run(append)
  site:resume()
  t.equal(count, 1)
end)

local job = write [[
  ctx:step("index", { run = function() host:start_job("index", { "reindex" }):wait_exited() end })
  ctx:step("stop", { run = function() require("docker").connect("unix:///d"):container("web"):stop() end })]]
t.crash_test("a resume finds its job again, and a stop needs only its own stub", function(site)
  site:at("host web1"):once("start_job", site:at "job index")
  site:at("job index"):on("wait_exited", {})
  site:at("engine unix:///d"):on("container", site:at "container web")
  site:at("container web"):on("stop", {})
  site:run(job)
  site:resume()
end)

t.test("a package and its service are installed, survive a reboot only if enabled, and are rolled back", function(site)
  local host = site:host "web1"
  host.services.old = "running"
  host.on_package = function(name, installed) host.services[name] = installed and "stopped" or nil end
  site:run(write [[local on = require("ops.ensure").on(ctx, host)
    on:package "nginx" on:service("nginx.service", { enabled = true }) on:rebooted()]])
  t.equal(host.services, { nginx = "running", old = "stopped" })
  site:rollback()
  t.equal({ host.packages, host.enabled }, { {}, {} })
end)

t.test("a removed user keeps its files, and a rollback restores the account", function(site)
  local host = site:host "web1"
  host.groups.ann, host.groups.staff = { gid = 1200 }, {}
  host.users.ann = { uid = 1200, groups = { "staff" } }
  host.files["/home/ann/notes"] = "a"
  site:run(write 'require("ops.ensure").on(ctx, host):user("ann", { absent = true })')
  t.equal({ host.files["/home/ann/notes"], host.users.ann, host.groups.ann }, { "a" })
  site:rollback()
  t.equal({ host.users.ann, host.groups.ann }, { { uid = 1200, groups = { "staff" } }, { gid = 1200 } })
end)

t.test("a plan on the model knows which directories its earlier steps empty", function(site)
  local host = site:host("web1")
  host.files = { ["/srv/old/a"] = "" }
  local procedure = write 'local on = require("ops.ensure").on(ctx, host) on:absent "/srv/old/a" on:absent "/srv/old"'
  t.equal(#site:plan(procedure).changes, 2)
  host.files["/srv/old/b"] = ""
  site:plan(procedure, { fails = "ensure.refused" })
end)

t.test("a crash point fails if it needs an operator or repeats a change, and can run alone", function()
  local POST = 'ctx:step("pay", { run = function() require("http").post "http://bank/" end })'
  local BODY = 'site:at("http"):on("post", { status = 200 }) site:run(P) site:resume '
  t.equal(failure(POST, BODY .. "{}", "crash_test", "--point", "1"):match("^.-operator"),
    '--point 1, before http: post "http://bank/" (p.lua:2, step "pay"):\n'
    .. "  inner_test.lua:2: the resume asks an operator")
  t.equal(failure(POST, BODY .. '{ in_doubt = "retry" }', "crash_test"):match("^.-twice"),
    '--point 2, before the reply to http: post "http://bank/" (p.lua:2, step "pay"):\n'
    .. '  p.lua:2, step "pay": this change is not repeatable, and was applied twice')
  t.equal(failure(POST, BODY .. "{}", "crash_test", "--point", "4"), "there is no point 4; this test has 3")
  t.equal(failure("", "site:run(P) site:resume()", "crash_test"),
    "without a crash: the run makes no change in a step, so it has no crash point")
end)
