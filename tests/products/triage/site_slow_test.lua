-- `opshost run triage.site` on this machine. Only checks whose result the test controls are run.
local data, machine, ops, t = require "data", require "local", require "ops", require "testing"
local OPSHOST = require("products.triage.catalogue").OPSHOST

local function triage(site, args, env)
  local folder = machine.temp()
  machine.write_file(folder .. "/site.lua", site)
  local result = machine.read({ OPSHOST, "run", "--observe-only", "--scripts", folder, "triage.site", unpack(args) },
    { accept = "any", env = env })
  return result.exit_code, (result.stdout:gsub(" %([%d.]+ s%)\n$", "")), result.stderr
end

--- The environment with a stand-in for a program.
local function replaced(program, script)
  local folder = machine.temp()
  machine.write_file(folder .. "/" .. program, "#!/bin/sh\n" .. script, { mode = "0755" })
  return { PATH = folder .. ":" .. os.getenv("PATH") }
end

t.test("the check of the guide runs, and gives its evidence and next command", function()
  local site = machine.read_file(t.path("../docs/guides/triage.md")):match("```lua\n(return.-)```")
  local code, output = triage(site, { "--only", "site" }, replaced("find", "seq 1001"))
  t.equal(output, [[
local  1001 mails are waiting
         next: ls -lt /var/spool/shop | head
1 problem; 0 checks on 1 host passed]])
  t.equal(code, 2)
  t.equal({ triage(site, { "--only=site.mail" }, replaced("find", ":")) },
    { 0, "no problem found; 1 check on 1 host passed", "" })
end)

t.test("a check that fails or hangs is unknown, keeps its findings, and does not stop the others", function()
  local began = ops.now()
  local code, output = triage([[return { settings = { triage = { timeout = "5s" } }, checks = { triage = {
    broken = function() error("no such table", 0) end,
    flood = function(_, report) for n = 1, 1000 do report:problem { text = "pod " .. n } end end,
    slow = function(host, report) report:problem { text = "seen" }; host:read { "sleep", "600" } end,
  } } }]], { "--only", "site", "--json" })
  t.truthy(ops.now() - began < 60)
  local result = data.from_json(output)
  t.equal({ code, result.healthy, result.problems, result.unknown, result.passed }, { 2, false, 21, 2, 0 })
  t.equal(result.findings[20].evidence[1], "and 980 more findings")
  t.equal(result.findings[22].text, "site.broken: no such table")
  t.equal(result.findings[23].text, "site.slow: no answer within 5s")
end)

t.test("a wrong clock is found, unless the site allows or skips it", function()
  local env = replaced("date", ("echo time %d"):format(os.time() + 3 * 3600 + 600))
  local _, output = triage("return {}", { "--only", "host.clock" }, env)
  t.equal(output:match("[^\n]*"), "local  its clock is 3 h ahead of the clock of this machine")
  for _, settings in ipairs { 'host = { clock_offset = "4h" }', 'skip = { "host.clock" }' } do
    local site = ("return { settings = { triage = { %s } } }"):format(settings)
    t.equal(triage(site, { "--only", "host.clock,host.reboot" }, env), 0)
  end
end)

t.test("a host without a working tool is unknown", function()
  local code, output = triage("return {}", { "--only", "host" }, replaced("grep", "echo 'grep: broken' >&2"))
  t.equal({ code, output }, { 2, [[
local  unknown: the survey has failed; it needs Linux with /proc, sh, grep, awk, date and stat
         | grep: broken
0 problems, 1 unknown; 0 checks on 1 host passed]] })
end)

t.test("a host without systemd has no gap, and one line says what was checked", function()
  local site = [[return { settings = { triage = { skip = { "docker", "mysql", "zookeeper", "keepalived", "kubernetes",
    "postgresql", "redis",
    "web", "tls", "logs", "host.space", "host.read_only", "host.mounts", "host.memory", "host.oom", "host.throttling",
    "host.pressure", "host.descriptors", "host.tasks", "host.network" } } } }]]
  local code, output = triage(site, {}, replaced("sh", '/bin/sh "$@" | grep -vx "has systemd"'))
  t.equal({ code, output:match("%f[^\n%z]checked: .*") }, { 0, [[
checked: clock, reboots
no problem found; 2 checks on 1 host passed]] })
end)

t.test("the line of what was checked counts the hosts with systemd, if some lack it", function()
  local hosts = { { reachable = true, survey = { has = { systemd = true } } },
    { reachable = true, survey = { has = {} } }, { reachable = false } }
  local reports = {}
  for index, check in ipairs { "host.space", "host.mounts", "services.units", "docker.containers", "logs.host" } do
    reports[index] = require("triage.lib.report").new(check, "web1")
  end
  reports[4]:not_seen("Docker (needs root)")
  reports[5]:unknown { text = "no answer within 10s" }
  t.equal(table.concat(require "triage.lib.result.coverage"(reports, hosts), ", "), "disks, services (1 of 2 hosts)")
end)

t.test("a gap keeps the exit code 0, but is in the last line and in the JSON", function()
  local site = [[return { checks = { triage = { fine = function() end,
    mail = function(_, report) report:not_seen("the mail queue", nil, "set mail_user") end } } }]]
  local code, output = triage(site, { "--only", "site,zookeeper" })
  t.equal({ code, (output:gsub(" %([%d.]+ s%)", "")) }, { 0, [[
not seen on local: the mail queue
incomplete, with 0 problems; 1 check on 1 host passed
not fully checked: site (set mail_user); zookeeper
]] })
  local result = data.from_json((select(2, triage(site, { "--only", "site", "--json" }))))
  t.equal({ result.healthy, result.complete, result.gaps },
    { true, false, { { check = "site.mail", hosts = { "local" }, remedy = "set mail_user" } } })
  for _, only in ipairs { "site.mail", "zookeeper" } do
    code, output = triage(site, { "--only", only })
    t.equal({ code, output:match("[^\n]*") }, { 2, ("triage  unknown: --only %s has checked nothing"):format(only) })
  end
end)

t.test("a kubeconfig is named with its flag, and its cluster is checked only by name", function()
  local folder = machine.temp()
  -- Nothing can listen on port 0.
  machine.write_file(folder .. "/config", [[{ "current-context": "prod", "users": [{ "name": "u", "user": {} }],
    "clusters": [{ "name": "c", "cluster": { "server": "https://127.0.0.1:0" } }],
    "contexts": [{ "name": "prod", "context": { "cluster": "c", "user": "u" } }] }]], { mode = "0600" })
  machine.write_file(folder .. "/hosts.ini", "here ansible_connection=local\n", { mode = "0600" })
  local env = { KUBECONFIG = folder .. "/config", OPSHOST_INVENTORY = folder .. "/hosts.ini" }
  local code, output = triage("return {}", { "--only", "kubernetes" }, env)
  t.equal({ code, output:match("[^\n]*\n$") }, { 2, "not fully checked: kubernetes (add --context prod)\n" })
  for _, args in ipairs { { "--only", "kubernetes", "--context", "prod", "--json" }, { "prod", "--json" } } do
    local finding = data.from_json((select(2, triage("return {}", args, env)))).findings[1]
    t.equal({ finding.host, finding.check }, { "prod", "kubernetes.api" })
  end
end)

t.test("a next command repeats an inventory that it would not find by itself", function()
  local file = machine.temp() .. "/my hosts.ini"
  machine.write_file(file, "here ansible_connection=local\n", { mode = "0600" })
  local folder = machine.temp()
  machine.write_file(folder .. "/site.lua", [[return { checks = { triage = {
    lock = function(_, report) report:problem { text = "a lock", next = { sql = "KILL 11" } } end } } }]])
  local function command(env)
    return machine.read({ OPSHOST, "run", "--scripts", folder, "-i", file, "triage.site", "--only", "site" },
      { accept = { 2 }, env = env }).stdout:match("next: (.-)\n")
  end
  t.equal(command { OPSHOST_INVENTORY = "other.ini" }, ("opshost sql -i '%s' here 'KILL 11'"):format(file))
  t.equal(command { OPSHOST_INVENTORY = file }, "opshost sql here 'KILL 11'")
end)

t.test("a misspelt check or option is refused", function()
  for _, args in ipairs { { "--only", "hots" }, { "--only", "," }, { "--only" }, { "--jsno" }, { "@web" },
    { "-i" }, { "--context" }, { "--context", "--json" } } do
    local code, output, errors = triage("return {}", args)
    t.truthy(code ~= 0 and output == "" and not errors:find("%.lua:"), table.concat(args, " ") .. ": " .. errors)
  end
end)
