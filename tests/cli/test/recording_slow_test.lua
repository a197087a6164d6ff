-- run --record and plan --record on this machine, and their replay.
local machine = require "local"
local procedures = require "procedures"
local t = require "ops.test"

local write = procedures.write

local function record(verb, body, ...)
  local procedure, words = write(body), { ... }
  words[#words + 1] = procedure
  local result = procedures.opshost(verb, "--record", procedure .. ".rec", unpack(words))
  t.truthy(machine.exists(procedure .. ".rec"), result.stderr)
  return procedure .. ".rec", procedure, result
end

local function steps(names, parallel)
  return ([[ctx:each({ %s }, { parallel = %d }, function(name)
    local machine = require "local"
    ctx:step("make", { done = function() return machine.exists(name) ~= nil end,
      run = function() machine.mkdir(name) end })
  end)]]):format(names:gsub("%w+", '"%0",'), parallel or 1)
end

local planned = record("plan", steps "a b c d")
local recorded, original = record("run", steps "a b c d")

t.crash_test("the recorded procedure has no differences", function(site)
  site:replay(recorded)
  site:run(original)
  site:resume()
  t.equal(site:differences(), {})
end)

for verb, file in pairs { run = recorded, plan = planned } do
  t.test("an edit's " .. verb .. " shows what it adds, drops and moves", function(site)
    site:replay(file)
    site:at("local"):on("exists", "e", {})
    site:at("local"):once("exists", "e", nil)
    site:at("local"):on("mkdir", "e", {})
    site[verb](site, write(steps "c d e a"))
    t.equal(site:differences(),
      { 'added: e/make: local: mkdir "e"', 'moved: a/make: local: mkdir "a"', 'dropped: b/make: local: mkdir "b"' })
    site:plan(write 'require("local").exists "e"')
  end)
end

local with_mode = write((steps("a b c d"):gsub("mkdir%(name%)",
  'mkdir(name, name == "b" and { mode = "0700" } or nil)')))

t.crash_test("an equivalent change advances the recording", function(site)
  site:replay(recorded)
  site:equivalent("local", "mkdir", "b")
  site:run(with_mode)
  site:resume()
  t.equal(site:differences(), { 'changed: b/make: local: mkdir "b"' })
end)

t.test("the order of parallel changes is no difference", function(site)
  site:replay((record("run", steps("p q r", 3))))
  site:run(write(steps("r q p", 3)))
  t.equal(site:differences(), {})
end)

t.test("a read that the recording has only for another state is not guessed", function()
  local BODY = 'require("local").exists "z"\n' .. steps "y"
  local text = procedures.failure(BODY, ("site:replay %q site:run(P) site:resume()"):format((record("run", BODY))),
    "crash_test")
  t.equal({ text:match("^%-%-point (%d)"), text:match("site:unchanged[^\n]*") },
    { "2", 'site:unchanged("local", "exists", "z")' })
end)

t.test("known secrets are left out, and a replay still matches", function(site)
  machine.write_file("app.conf", [[
password=Secret01
db.passwd: "Secret02 with a space"
<property name="password">Secret03</property>
<add key="apiKey" value="Secret04"/>
{"token":"Secret05"}
  auth_pass Secret06
requirepass Secret07
url = mysql://app:Secret08@db/shop
CREATE USER a IDENTIFIED BY 'Secret09';
Authorization: Bearer Secret10
-----BEGIN RSA PRIVATE KEY-----
Secret11AAAABBBBCCCC
-----END RSA PRIVATE KEY-----
root:$6$Secret12$abcdefgh:19000
licence Secret13
again Secret01, in base64 U2VjcmV0MDE= and unlabelled Secret14
<name>fs.secret</name><value>Secret16</value>
mysql -uroot -pSecret17 shop
pass = correct Secret20 battery
PASSWORD=Secret21; export PASSWORD; echo Secret21
masterauth Secret22 # a comment
machine db login app password Secret23
secret: |
  Secret24
  Secret25
PasswordAuthentication no
workers = 4
]])
  machine.write_file("late", "Secret14", { mode = "0600" })
  local file, procedure = record("run", [[
    local machine = require "local"
    local text = machine.read_file "app.conf"
    ops.secret.file "late"
    machine.read { "true", text:match("password=(%S+)"), "--password", "Secret18", "mysql", "-pSecret19" }
    ctx:step("copy", { run = function() machine.write_file("copy", text .. "x") end })
    ctx:step("private", { sensitive = true, run = function() machine.run { "echo", "Secret15" } end })
    return text:match("PasswordAuthentication.*")]], "--record-hide", "licence (%S+)")
  local text = machine.read_file(file)
  t.equal({ machine.stat(file).mode, text:match("Secret%d+") or text:match("U2VjcmV0") }, { "0600" })
  site:replay(file)
  t.equal({ site:run(procedure).value, site:differences() }, { "PasswordAuthentication no\nworkers = 4\n", {} })
end)

t.test("a placeholder or a time does not hide an edit beside it", function(site)
  local BODY = [[ctx:step("x", { run = function()
    require("local").run { "true", "--password=Tiger99x", "2020-01-01T00:00:00Z", tostring(os.time() - 3600),
      "20190101-000000" } end })]]
  local file, procedure = record("plan", BODY)
  site:replay(file)
  site:plan(procedure)
  t.equal(site:differences(), {})
  for old, new in pairs { ['99x"'] = '99x", "--drop-all"', ["2020"] = "2035", ["%- 3600"] = "+ 3600",
    ["2019"] = "2018" } do
    site:plan(write((BODY:gsub(old, new))))
    t.equal(#site:differences(), 2)
  end
end)

local stamped, stamping = record("run", [[ctx:step("dump", { repeatable = true, run = function()
  require("local").run { "true", os.date("shop-%Y%m%d-%H%M%S.sql", os.time() + math.random(3600)) } end })]])
t.crash_test("a stamp in a file's name matches a later one", function(site)
  site:replay(stamped)
  site:run(stamping)
  site:resume()
  t.equal(site:differences(), {})
end)

t.test("a read that version 0.4.0 has marked gets its answer", function(site)
  local file, procedure = record("run", [[local machine = require "local"
    return machine.read({ "sh", "-c", "echo first", "sh" }).stdout
      .. machine.read({ "sh", "-c", "echo $0", "sh" }).stdout .. machine.read({ "echo", "last" }).stdout]])
  local text, marks = machine.read_file(file), { ['"echo first"'] = '"# opshost: health check\\necho first"',
    ['"echo $0","sh"'] = '"echo $0","opshost: health check"', ['"last"]'] = '"last","opshost: health check"]' }
  for plain, marked in pairs(marks) do
    local from, to = text:find(plain, 1, true)
    text = text:sub(1, from - 1) .. marked .. text:sub(to + 1)
  end
  machine.write_file(file, text)
  site:replay(file)
  t.equal(site:run(procedure).value, "first\nsh\nlast\n")
end)

t.test("a missing call fails the test, and names the recording's version", function()
  local file = record("run", "return 1")
  machine.write_file(file, (machine.read_file(file):gsub('"opshost":"[^"]*"', '"opshost":"0.1.0"')))
  local report = procedures.failure('require("local").read { "uptime" }', ("site:replay %q site:run(P)"):format(file))
  t.truthy(report:find("The recording has no such call.\nIt is from opshost 0.1.0. If this opshost or its libraries "
    .. "send other calls, record it again with --record.", 1, true), report)
end)

t.test("a damaged or newer recording is refused, and one from another editor is read", function(site)
  local text, path = machine.read_file(recorded), recorded .. "2"
  for changed, message in pairs {
    [""] = "does not begin with the header that `opshost run --record` writes",
    [text:gsub('"version":1', '"version":2')] = "has the format version 2",
    [text:gsub("[^\n]*\n$", "")] = "is damaged: it has 12 calls, and its header says 13",
    [text:sub(1, -20)] = "it is not a JSON object",
    [text:gsub('"on":', '"in":')] = "line 2: its `on` is missing",
    [text:gsub('{"id":1,', '{"id":99,')] = "it refers to a value that is missing",
  } do
    machine.write_file(path, changed)
    local _, problem = pcall(site.replay, site, path)
    t.truthy(tostring(problem):find(message, 1, true), message .. " in " .. tostring(problem))
  end
  machine.write_file(path, "\239\187\191" .. text:gsub("\n", "\r\n") .. "\r\n")
  site:replay(path)
  t.equal(#site:run(original).changes, 4)
end)

t.test("wrong options are refused before the run, and a failure of the recorder does not fail it", function()
  local procedure = write(steps "never")
  for _, words in ipairs { { "--record", "no/such.rec" }, { "--record=x.rec", "--record-hide=a[" },
    { "--record-hide", "a" }, { "--record", procedure } } do
    t.equal({ procedures.opshost("run", words[1], words[2], procedure).exit_code, machine.exists "never" }, { 1 })
  end
  local result = procedures.opshost("run", "--memory=32MiB", "--record=big.rec",
    write 'require("local").read { "head", "-c", "500000", "/dev/zero" }')
  t.equal({ result.exit_code, result.stderr:match("the recording [^\n]*") },
    { 0, "the recording big.rec was not written: the calls are larger than the limit of 2MiB" })
end)
