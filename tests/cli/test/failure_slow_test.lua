-- t.failure_test: its four faults, the mistakes that it finds, and the clock before a resume.
local procedures = require "procedures"
local t = require "ops.test"

local write, failure = procedures.write, procedures.failure

local function kind_of(site) return (site:fault() or { kind = "none" }).kind end

--- The points that a failing test describes.
local function failed_points(text)
  local found = {}
  for point in text:gmatch("%-%-point (%d+, .-) %(p%.lua") do found[#found + 1] = point end
  return found
end

local PAY = 'ctx:step("pay", { run = function() require("http").post "http://bank/" end })'
local BANK = 'site:at("http"):on("post", { status = 200 }) site:run(P) '

local pays = write(PAY .. ' ctx:step("next", { run = function() end })')
t.failure_test("each fault has its effect and its ending", function(site)
  local payments = 0
  site:at("http"):on("post", function() payments = payments + 1 end)
  t.equal(site:fault(), nil)
  local result = site:run(pays)
  t.equal({ payments, result.error and result.error.code }, ({ none = { 1 }, error = { 0, "http.status" },
    lost_reply = { 1, "answer.needed" }, unreachable = { 0, "http.unreachable" },
    pause = { 1, "procedure.paused" } })[kind_of(site)])
  site:reconnect()
  t.equal({ site:resume { in_doubt = "correct" }.state, payments }, { "done", 1 })
end)

t.test("each change has four points, and a local one has three", function()
  t.equal(failed_points(failure(PAY .. 'ctx:step("note", { run = function() require("local").run { "note" } end })',
    'site:at("local"):on("run", {}) ' .. BANK .. "t.equal(site:fault(), nil)", "failure_test", "--verbose")), {
    '1, an error from http: post "http://bank/"', '2, a lost reply to http: post "http://bank/"',
    '3, an unreachable host at http: post "http://bank/"', '4, a pause during http: post "http://bank/"',
    '5, an error from local: run {"note"}', '6, a lost reply to local: run {"note"}',
    '7, a pause during local: run {"note"}' })
end)

local probes = write [[
  local http, mysql, reached = require "http", require "mysql", {}
  local container = require("docker").connect("unix:///d", { via = host }):container "shop"
  ctx:try("change", function() ctx:step("stop", { run = function() container:stop() end }) end,
    { "docker.server", "docker.connection_lost", "docker.unreachable" })
  for name, probe in pairs {
    ssh = function() host:read { "true" } end,
    alive = function() assert(host:alive()) end,
    http = function() http.get "http://web1:8080/" end,
    mysql = function() mysql.connect { host = "web1" }:query "SELECT 1" end,
    tunnel = function() mysql.connect { host = "db1", via = host }:query "SELECT 1" end,
    other = function() http.get "http://web10/web1" end,
  } do reached[#reached + 1] = pcall(probe) and name or nil end
  table.sort(reached)
  return table.concat(reached, " ")]]
t.failure_test("an unreachable host answers no binding, and other hosts do", function(site)
  site:at("engine unix:///d via web1"):on("container", site:at "container shop")
  site:at("container shop"):on("stop", {})
  site:at("host web1"):on("read", {})
  site:at("host web1"):on("alive", true)
  site:at("http"):on("get", { status = 200 })
  site:at("mysql web1"):on("query", {})
  site:at("mysql db1"):on("query", {})
  local reached = site:run(probes).value
  t.equal(reached, kind_of(site) == "unreachable" and "other" or "alive http mysql other ssh tunnel")
  if site:fault() then t.equal({ site:fault().host, site:fault().step }, { "web1", "change/stop" }) end
end)

local accepts = write 'ctx:step("sync", { run = function() host:run({ "sync" }, { accept = { 0, 1 } }) end })'
t.failure_test("a command fails with an exit code that it does not accept, and only in the last run", function(site)
  site:at("host web1"):on("run", {})
  t.equal({ site:run(accepts).state, site:fault() }, { "done" })
  local result = site:run(accepts, { on_failure = "rollback" })
  if kind_of(site) == "error" then t.equal(result.error.detail.exit_code, 2) end
  site:reconnect()
  t.equal(site:rollback().state, "rolled_back")
end)

t.test("it finds data that a resume deletes after a clean-up", function()
  local IMPORT = [[ctx:cleanup("log", function() host:write_file("/srv/log", "ended") end)
    ctx:step("empty", { run = function() host:write_file("/srv/data", "") end,
      done = function() return host:read_file "/srv/data" == "" end })
    ctx:step("import", { done = function() return host:read_file "/srv/queue" == "" end,
      run = function() host:run { "import" } end })
    ctx:step("publish", { run = function() host:write_file("/srv/ready", "") end })]]
  local BODY = [[local host = site:host "web1"
    host.files = { ["/srv/data"] = "old", ["/srv/queue"] = "rows" }
    host:on("run", { "import" }, function() host.files["/srv/data"], host.files["/srv/queue"] = "rows", "" end)
    site:run(P) site:resume { answers = { ["empty (reopened)@1"] = "retry" } }
    t.equal(host.files["/srv/data"], "rows")]]
  for _, point in ipairs { "8", "9" } do  -- a pause during the import; an error from the step after it
    t.equal(failure(IMPORT, BODY, "failure_test", "--point", point):match('expected (%b"")%s+got ""'), '"rows"')
  end
end)

t.test("it finds a change that is applied twice, and a mistake in error handling", function()
  t.equal(failure(PAY, BANK .. 'site:reconnect() site:resume { in_doubt = "retry" }', "failure_test"):match("^.-twice"),
    '--point 2, a lost reply to http: post "http://bank/" (p.lua:2, step "pay"):\n'
    .. '  p.lua:2, step "pay": this change is not repeatable, and was applied twice')
  t.truthy(failure("local _, e = ctx:try('t', function() " .. PAY .. " end, { 'http.status' }) return e and e.a.b",
    BANK, "failure_test", "--point", "1"):find("the run failed: p.lua:2: attempt to index"))
end)

t.test("mistakes in the test are explained", function()
  t.equal(failure(PAY, BANK .. "site:resume()", "failure_test", "--point", "3"):match("[^\n]*$"),
    "  bank is still unreachable. Call site:reconnect() first, or pass skip_host or skip_step.")
  t.equal(failure("", "", "failure_test"), "without a fault: a failure test must call site:run")
  t.equal(failure("", "site:run(P)", "failure_test"),
    "without a fault: the run makes no change at which these faults can be injected")
  t.equal(failure("", 'end, { faults = { "fire" } }) t.truthy(function()', "failure_test"),
    'there is no fault "fire"; use error, lost_reply, unreachable, pause')
  t.equal(failure('if os.getenv "PASS" == "1" then ' .. PAY .. " end", [[site:at("http"):on("post", {})
    rawset(_G, "pass", (rawget(_G, "pass") or 0) + 1) site:run(P, { env = { PASS = tostring(pass) } })]],
    "failure_test", "--point", "1"):match("[^\n]*$"),
    "  the run has not reached this change again; keep all state inside the test's function")
end)

local SNAPSHOT = [[ctx:step("save", { run = function() host:write_file("/srv/" .. name, "data") end })
  ctx:step("keep", { run = function() host:write_file("/srv/kept", host:read_file("/srv/" .. name)) end })]]
for _, kind in ipairs { "crash_test", "failure_test" } do
  t.test("a " .. kind .. " finds a name from the clock or the random generator", function()
    for _, value in ipairs { 'os.date "%F"', 'os.date "%S"', "math.random(1e9)" } do
      local text = failure("local name = " .. value .. SNAPSHOT, 'site:host "web1" site:run(P) site:resume()', kind,
        "--point", "4")
      t.truthy(text:find("[ssh.not_found]", 1, true), text)
    end
  end)
end

local timed = write("local began = ctx:fact('began', function() return os.time() end) " .. PAY
  .. " return os.time() - began")
t.crash_test("`after` sets the time before a resume, for the procedure and the stubs", function(site)
  site:at("http"):on("post", {})
  local has_crashed = site:run(timed).exit_code ~= 0
  t.equal(site:resume { after = "10m", in_doubt = "correct" }.value, has_crashed and 600 or 0)
  t.equal(math.floor(site:now()), 600)
end)
