-- The passwords of chpasswd and its kind, in shell lines and in the standard input of a command.
local machine = require "local"
local procedures = require "cli.test.procedures"
local t = require "ops.test"

--- A shell line, and how output shows it.
local LINES = {
  { "echo 'bob:Vq0 two' | chpasswd", "echo 'bob:***' | chpasswd" },
  { 'echo "bob:Vq0" | sudo -n /usr/sbin/chpasswd -e', 'echo "bob:***" | sudo -n /usr/sbin/chpasswd -e' },
  { "echo bob:'Vq0|a' |chpasswd && id bob", "echo bob:*** |chpasswd && id bob" },
  { [[printf 'a:Vq0\nb:Vq0\n' | chpasswd]], [[printf 'a:***\nb:***\n' | chpasswd]] },
  { [[printf '%s:%s\n' bob Vq0 | chpasswd]], [[printf '%s:%s\n' bob *** | chpasswd]] },
  { "echo start; echo '$Vq0' | passwd --stdin bob", "echo start; echo '***' | passwd --stdin bob" },
  { [[echo -e "Vq0\nVq0" | passwd bob]], [[echo -e "***\n***" | passwd bob]] },
  { "(echo Vq0; echo Vq0) | smbpasswd -s -a bob", "(echo ***; echo ***) | smbpasswd -s -a bob" },
  { "echo Vq0 | htpasswd -i users bob", "echo *** | htpasswd -i users bob" },
  { "echo Vq0 | sudo -S id", "echo *** | sudo -S id" },
  { "chpasswd <<< 'bob:Vq0'", "chpasswd <<< 'bob:***'" },
  { "chpasswd <<END\na:Vq0\nb:Vq0\nEND\nid a:b", "chpasswd <<END\na:***\nb:***\nEND\nid a:b" },
  { "htpasswd -cb users bob 'Vq0 two' && id", "htpasswd -cb users bob '***' && id" },
  { [[sh -c 'echo '\''bob:Vq0'\'' | chpasswd']], [[sh -c 'echo '\''bob:***'\'' | chpasswd']] },
  { "sh -c 'htpasswd -b users bob Vq0' 'next'", "sh -c 'htpasswd -b users bob ***' 'next'" },
  { "usermod -p $(openssl passwd -6 Vq0) bob", "usermod -p $(openssl passwd -6 ***) bob" },
  { 'echo "bob:$PASS" | chpasswd', 'echo "bob:$PASS" | chpasswd' },
  { "echo bob | tee -a /etc/passwd", "echo bob | tee -a /etc/passwd" },
}

t.test("output masks the password in a shell line, and nothing else", function()
  local script, wanted = {}, {}
  for i, pair in ipairs(LINES) do script[i], wanted[i] = ("print(%q)"):format(pair[1]), pair[2] .. "\n" end
  machine.write_file("lines.lua", table.concat(script, "\n"))
  t.equal(procedures.opshost("run", "--masked", "lines.lua").stdout, table.concat(wanted))
end)

local BODY = [[local machine, word = require "local", os.getenv "WORD" or "Vq0 two"
  local function send(name, ...)
    local arguments = { ... }
    ctx:step(name, { run = function() machine.run(unpack(arguments)) end })
  end
  send("pairs", { "true", "sudo", "chpasswd" }, { stdin = "bob:" .. word .. "a\neve:" .. word .. "b\n" })
  send("lines", { "true", "smbpasswd", "-s" }, { stdin = word .. "c\n" .. word .. "c\n" })
  send("sudo", { "true", "sudo", "-S", "id" }, { stdin = word .. "d" })
  send("shell", ops.shell "true htpasswd -i users bob", { stdin = word .. "e" })
  send("piped", ops.shell("echo 'bob:" .. word .. "f' | true chpasswd"))
  ctx:try("fails", function() send("words", { "false", "htpasswd", "-b", "users", "bob", word .. "g" }) end,
    { "local.exit" })]]

t.test("no output has a password that a command reads, and plans and recordings still compare it", function(site)
  local procedure, found = procedures.write(BODY), {}
  local program = machine.stat("/proc/self/exe", { follow = false }).target
  local function run(name, code, word, ...)
    local result = machine.read({ program, ... }, { accept = "any", env = { OPSHOST_STATE = "state", WORD = word } })
    t.truthy(result.exit_code == code, name .. ": " .. result.stderr)
    found[name] = result.stdout .. result.stderr
  end
  run("details", 10, "Vq1 two", "plan", "--details", procedure)
  run("json", 10, "Vq1 two", "plan", "--json", procedure)
  run("page", 10, "Vq1 two", "plan", "--page", "--save", "plan.json", procedure)
  run("review", 0, "", "show", "plan.json")
  run("run", 0, "Vq1 two", "run", "--verbose", "--log", "log", "--events", "events", "--record", "run.rec",
    "--as-planned", "plan.json")
  run("show", 0, "", "show", "--json", "last")
  run("report", 0, "", "report", "last", "report.html")
  run("new plan", 10, "Vq1 two", "plan", "--save", "plan.json", procedure)
  run("refusal", 5, "Vq1 other", "run", "--as-planned", "plan.json")
  for _, path in ipairs { "plan.json", "log", "events", "report.html", "run.rec" } do
    found[path] = machine.read_file(path)
  end
  found.journal = machine.read({ "sh", "-c", "cat state/runs/*/journal.jsonl" }).stdout
  local leaks = {}
  for output, text in pairs(found) do leaks[#leaks + 1] = text:find("Vq1") and output .. text:match(".?.?.?Vq1....") end
  t.equal(leaks, {})
  t.truthy(found.page:find("< bob:***\n", 1, true), found.page)
  site:replay(procedure:gsub("[^/]*$", "", 1) .. "run.rec")
  t.equal(site:run(procedure).exit_code, 0)
end)
