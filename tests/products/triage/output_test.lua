-- What a server sends stays text: in a finding, in JSON, and in the next command.
local data, machine, t = require "data", require "local", require "testing"
local commands, reports = require "triage.lib.commands", require "triage.lib.report"

t.test("control characters, invalid UTF-8 and bidirectional overrides are escaped", function()
  t.equal(reports.line("a\27[2J\r\nweb1  b\0\127"), [[a\x1b[2J web1  b\x00\x7f]])
  t.equal(reports.line("é日本😀"), "é日本😀")
  t.equal(reports.line("\194\155 \226\128\174 \255 \237\160\128 é\128 \192\175"),
    [[\xc2\x9b \xe2\x80\xae \xff \xed\xa0\x80 é\x80 \xc0\xaf]])
  for byte = 0, 255 do data.to_json { reports.line(string.char(byte, 0x9f, byte, 0x80, 0x80)) } end
end)

t.test("a long line is cut between characters", function()
  t.equal(reports.line(("日"):rep(1e6)), ("日"):rep(133) .. "...")
end)

t.test("a shell gets each word of a next command unchanged", function()
  local words = { "plain", "two words", "it's", [["it's" $HOME `id` \ !]], "*", "", "a;b", "~", "{a,b}", "#" }
  local line = commands.text({ sh = { "printf", "%s\\n", unpack(words) } }, "local")
  t.equal(machine.read({ "sh", "-c", line }).stdout, table.concat(words, "\n") .. "\n")
end)

t.test("a next command has a form for the prompt, and one for a shell", function()
  for _, case in ipairs {
    { { sh = { "du", "/a b" } }, ":sh db1 du '/a b'", "opshost hosts read db1 -- du '/a b'" },
    { { sh = "dmesg | tail" }, ":sh db1 dmesg | tail", "opshost hosts read db1 -- 'dmesg | tail'" },
    { { change = { "kill", "7" }, host = "db2" }, ":sh! db2 kill 7", "opshost hosts run db2 -- kill 7" },
    { { sql = "KILL 11" }, ":sql db1 KILL 11", "opshost sql db1 'KILL 11'" },
    { { logs = "a.service" }, ":logs db1 a.service", "opshost hosts read db1 -- journalctl -u a.service -n 50" },
    { { container_logs = "a" }, ":logs db1 -c a", "opshost hosts read db1 -- docker logs --tail 50 a" },
    { { lua = "HOST.mysql:blockers()" }, "db1.mysql:blockers()", "opshost eval 'db1.mysql:blockers()'" },
    { { lua = "HOST.zk", host = "zk-1" }, 'host["zk-1"].zk', [[opshost eval 'host["zk-1"].zk']] },
    { { run = { "mysql_ha.rebuild", "--allow-stall", "--target", "db3" } },
      'mysql_ha.rebuild{allow_stall = true, target = "db3"}',
      "opshost run mysql_ha.rebuild --allow-stall --target db3" },
  } do
    t.equal({ commands.text(case[1], "db1", true), commands.text(case[1], "db1", false) }, { case[2], case[3] })
  end
end)

t.test("a next command reaches its host as triage did", function()
  local ways = { here = { is_local = true }, db1 = { as_root = true }, lb = { address = "lb" },
    me = { is_local = true, as_user = "root" },
    db2 = { as_user = "root", mysql = { path = "/run/s", client = "mariadb" } } }
  for _, case in ipairs {
    { { sh = { "df" } }, "here", ":sh here df", "df" },
    { { sh = { "df" } }, "db1", ":sh db1 -u root df", "opshost hosts read db1 --as-user root -- df" },
    { { container_logs = "a" }, "db1", ":logs db1 -u root -c a",
      "opshost hosts read db1 --as-user root -- docker logs --tail 50 a" },
    { { sql = "KILL 7" }, "db2", ":sql db2 -u root KILL 7", "opshost sql --sudo db2 'KILL 7'" },
    { { lua = "HOST.mysql:blockers()" }, "db2", "db2.mysql:blockers()", "opshost eval --sudo 'db2.mysql:blockers()'" },
    { { sh = "df | head" }, "me", ":sh me -u root df | head", "sudo sh -c 'df | head'" },
    { { logs = [[a\x2db]] }, "here", [[:logs here a\x2db]], [[journalctl -u 'a\x2db' -n 50]] },
    { { lua = "HOST.zk:clients()" }, "lb", 'zk.connect("lb"):clients()',
      [[opshost eval 'zk.connect("lb"):clients()']] },
  } do
    t.equal({ commands.text(case[1], case[2], true, ways), commands.text(case[1], case[2], false, ways) },
      { case[3], case[4] })
  end
end)

t.test("an effect follows its cause, and unknowns come last", function()
  local report = reports.new("check", "db1")
  report:unknown { text = "silent", stage = "resource" }
  report:problem { text = "lag", stage = "symptom", because = { "applier" } }
  report:problem { text = "crash", stage = "process", because = { "memory" } }
  report:problem { text = "applier", cause = "applier", because = { "disk" } }
  report:problem { text = "disk", stage = "resource", cause = "disk", because = { "disk", "applier" } }
  local texts = {}
  local function append(entry)
    for _, finding in ipairs(entry.findings) do texts[#texts + 1] = (entry.cause and "so " or "") .. finding.text end
    for _, effect in ipairs(entry.effects) do append(effect) end
  end
  local roots = require("triage.lib.result.links").arrange({ hosts = {}, has_inventory = false }, report.findings, 0)
  for _, root in ipairs(roots) do append(root) end
  t.equal(texts, { "disk", "so applier", "so lag", "crash", "silent" })
end)

t.test("a script that moves to stdin keeps its arguments, its input and its exit code", function()
  local through_stdin = require("triage.lib.commands").through_stdin
  local argv = { "sh", "-c", 'printf "<%s>" "$0" "$@"; cat; exit 3', "name", "", "it's $(a) `b` \\n", "%s\n\255" }
  for _, input in ipairs { false, "a'b\n%d\\", ("x"):rep(200000) } do
    local command, stdin = through_stdin(argv, input or nil)
    local result = machine.read(command, { stdin = stdin, accept = { 3 } })
    t.equal({ command, result.stdout }, { { "sh", "-s", "opshost-read" },
      "<" .. table.concat(argv, "><", 4) .. ">" .. (input or "") })
  end
end)
