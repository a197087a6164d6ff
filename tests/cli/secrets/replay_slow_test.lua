-- A recording has placeholders for secrets. Its replay still decides as the run did.
local machine = require "local"
local procedures = require "cli.test.procedures"
local t = require "ops.test"

local KEY = "-----BEGIN PRIVATE KEY-----\nVq0%sAAAABBBB\nVq0CCCCDDDD==\n-----END PRIVATE KEY-----\n"
local CONF = "port 1\nbindpw Vq0%s\npassword = Vq0 two %s\ntoken=Vq0;%s\n"
local START = 'local machine = require "local" local on = require("ops.ensure").on(ctx, machine) '

local function conf(word) return (CONF:gsub("%%s", word)) end

machine.write_file("site.key", KEY:format "new", { mode = "0600" })
machine.write_file("app.conf", conf "new")
machine.write_file("app.j2", conf "new" .. "pin {{ pin }}\n")
machine.write_file("pin", "Vq0pin", { mode = "0600" })
machine.write_file("pin.new", "Vq0-other-pin", { mode = "0600" })

local function edit(from, to)
  return ('ctx:step("s", { run = function() machine.edit("f", function(text) return (text:gsub(%q, %q)) end) end })')
    :format(from, to)
end

--- The steps, a text that they leave as it is, and one that they change.
local CASES = {
  ["a key"] = { 'on:copy("site.key", "f")', KEY:format "new", KEY:format "old" },
  ["a copy"] = { 'on:copy("app.conf", "f")', conf "new", conf "old" },
  ["a literal"] = { ("on:file('f', %q)"):format(conf "new"), conf "new", conf "old" },
  ["a hidden literal"] = { 'on:file("f", ops.secret.hide "Vq0new one\\n")', "Vq0new one\n", "Vq0old one\n" },
  ["a template"] = { 'on:template("app.j2", "f", { vars = { pin = ops.secret.file "pin.new" } })',
    conf "new" .. "pin Vq0-other-pin\n", conf "new" .. "pin Vq0unlabelled\n" },
  ["a line beside secrets"] = { 'on:line("f", "port 1", { match = "^port" })', conf "new",
    (conf("new"):gsub("1", "2")) },
  ["a line with one"] = { 'on:line("f", "bindpw Vq0new", { name = "l" })', conf "new", conf "old" },
  ["a secret line"] = { 'on:line("f", ops.secret.format("pin %s", ops.secret.file "pin"), { match = "^pin " })',
    "a 1\npin Vq0pin\n", "a 1\npin Vq0unlabelled\n" },
  ["a setting"] = { 'on:setting("f", "db.password", "Vq0new", { format = "json" })',
    '{"db": {"password": "Vq0new"}}\n', '{"db": {"password": "Vq0old"}}\n' },
  ["a secret setting"] = { 'on:setting("f", "db.word", ops.secret.file "pin", { format = "json" })',
    '{"db": {"word": "Vq0pin"}}\n', '{"db": {"word": "Vq0unlabelled"}}\n' },
  ["an edit"] = { edit("bindpw %S+", "bindpw Vq0new"), conf "new", conf "old" },
  ["a removal"] = { 'on:absent("f")', nil, conf "old" },
}

local function record(verb, body, text)
  machine.run { "rm", "-rf", "f", "state" }
  if text then machine.write_file("f", text, { mode = body:find("ops.secret") and "0640" }) end
  local procedure = procedures.write(START .. body)
  local result = procedures.opshost(verb, "--verbose", "--record", procedure .. ".rec", procedure)
  t.truthy(result.stderr:find("review the file before you share it"), result.stderr)
  t.equal({ machine.read_file(procedure .. ".rec"):match("Vq0[%w ]*") }, {})
  return procedure
end

for name, case in pairs(CASES) do
  for _, verb in ipairs { "run", "plan" } do
    for changes = 0, 1 do
      t.test(("%s: a %s with %d changes"):format(name, verb, changes), function(site)
        local procedure = record(verb, case[1], case[changes + 2])
        site:replay(procedure .. ".rec")
        t.equal({ #site[verb](site, procedure).changes, site:differences() }, { changes, {} })
      end)
    end
  end
end

t.test("an edit beside a secret is a difference", function(site)
  local body = CASES["a literal"][1]
  site:replay(record("plan", body, conf "new") .. ".rec")
  for from, to in pairs { ["port 1"] = "port 2", ["bindpw Vq0new"] = "%0 more", bindpw = "rootpw" } do
    site:plan(procedures.write(START .. body:gsub(from, to)))
    t.equal({ from, #site:differences() }, { from, 1 })
  end
end)

t.test("a recording has no checksum against which a password can be guessed", function()
  machine.write_file("f", "bindpw Vq0old\n")
  local checksum = machine.checksum("f"):sub(1, 16)
  local recording = machine.read_file(record("run", 'on:line("f", "port 1")', "bindpw Vq0old\n") .. ".rec")
  t.equal({ recording:find(checksum, 1, true) }, {})
end)

t.test("a file of passwords that the script reads", function()
  machine.write_file("token", "Vq0abcdefg\n")
  record("run", 'machine.read_file "token"')
end)

t.test("JSON with a variable's password, as of docker inspect, is still JSON", function()
  machine.write_file("inspect.json", '[\n  "DB_PASSWORD=Vq0first",\n  "API_TOKEN=Vq0second"\n]\n')
  local name = record("run", 'require("data").from_json(machine.read { "cat", "inspect.json" }.stdout)')
  t.equal(select(2, machine.read_file(name .. ".rec"):gsub('=hidden%d+\\"', "")), 2)
end)
