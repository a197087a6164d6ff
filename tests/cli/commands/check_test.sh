#!/usr/bin/env bash
# What can be known before the first change is told before it: `check`, and run and plan, which ask it first.
# shellcheck disable=SC2016  # Lua and its `names` inside of quotes
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

# found TEXT LUA: what check says of the script behind its name and line.
found() {
  printf '%s\n' "$2" >script.lua
  run check script.lua
  exits "$([[ -z $1 || $1 == *"perhaps a mistake"* ]] && echo 0 || echo 1)" "check: $2"
  same stderr "$1" "$(sed -E 's/^script.lua:[0-9]+:[0-9]+: //' "$TMPDIR/stderr")"
}
machine='local machine = require "local" '
found '"options.mode" of local.write_file: expected string, got number 755; write "0755"' \
  "$machine"'machine.write_file("x", "", { mode = 0755 })'
found '' "$machine"'machine.read { "sleep", 5 }'
found '"command[1]" of local.read: expected string, got number 5; write "5"' "$machine"'machine.read { 5 }'
found '"command" of local.read: expected a program and its arguments ({"ls", "-l"}) or ops.shell "a | b", got string "docker ps | wc"' \
  "$machine"'machine.read("docker ps | wc")'
found '"options.timeout" of local.read: expected duration ("30s", or seconds as a number), got string "90"' \
  "$machine"'machine.read({ "ls" }, { timeout = "90" })'
found '"options.password" of ssh.connect: expected secret (ops.secret.env, .file, .command or .input), got string ***' \
  'require("ssh").connect { host = "h", password = "hunter2hunter2" }'
found '"options.env.PATH" of local.read: expected string|integer|secret, got boolean true' \
  "$machine"'machine.read({ "ls" }, { env = { PATH = true } })'
found '"options.on_error" of ops.each: expected "stop" or "collect", got string "ignore"' \
  'require("ops").each({}, { on_error = "ignore" }, print)'
found 'unknown field "check" of RunOptions; to allow a failure, list the expected codes in "accept"' \
  "$machine"'machine.read({ "ls" }, { check = false })'
found 'a Database has no method "exec"; did you mean "execute"?' 'require("mysql").connect("db1"):exec "DO 1"'
found 'local.read_file needs an argument 1, "path" (the file)' "$machine"'machine.read_file()'
found '' "$machine"'machine.read({ "ls" }, { timeout = 5, env = { A = "1", B = 2 }, accept = { 0, 1 } })
machine.read({ "ls" }, { timeout = "1m", accept = "any" }) machine.write_file("x", "", nil)'
found 'a CommandResult has no field "exitcode"; did you mean "exit_code"?' \
  "$machine"'if machine.read({ "ls" }).exitcode ~= 0 then print("failed") end'
found 'perhaps a mistake: lists begin at [1], and [0] is nil' \
  'local hosts = { "web1", "web2" } print(hosts[0])'
found 'a ContainerSummary is plain data and has no method "read"; a Container has one, from Engine:container' \
  'for _, c in ipairs(require("docker").connect():containers()) do c:read { "ls" } end'

# Rows of SQL.
db='local db = require("mysql").connect "db1" '
digits='perhaps a mistake: the column "n" is compared with the string "0", which no number equals. Remove the quotes, or if the column has text, use tostring'
found "$digits" "$db"'print(db:one("SELECT SUM(x) AS n FROM t").n == "0")'
found "$digits" "$db"'local rows = db:query "SELECT n FROM t" print(rows[1] and "0" ~= rows[1]["n"])'
found "$digits" "$db"'for _, row in ipairs(db:query "SELECT n FROM t") do print(row.n == "0" or row.n == "x") end'
found "$digits" "$db"'for row in db:rows "SELECT n FROM t" do local n = row.n print(n == "0") end'
found '' "$db"'local row = db:one "SELECT n FROM t"
print(row.n == 0, tostring(row.n) == "0", row.n == "0.5", "" .. row.n == "0", row.n == "0" .. "x", #row.n == "0")
print(db:one([[SHOW STATUS LIKE "Uptime"]]).Value == "0", db:variables().port == "3306")'

# Of a procedure: its context, its parameters, what it may do.
procedure() {
  printf 'return require("ops.procedure").define { summary = "x", uses = { ["local"] = "observe" },
  params = { target = require("ops.procedure").param.host {} }, run = function(ctx, p)\n%s\nend }' "$1"
}
found '' "$(procedure 'ctx:fact(p.target, function() return require("local").exists("x") ~= nil end)')"
found 'a Context has no method "setp"; did you mean "step"?' "$(procedure 'ctx:setp("x", {})')"
found '' "$(procedure 'ctx:each({}, function() end) ctx:each({}, print)')"
found 'Context:each needs an argument 3, "fn" (called as fn(item, index))' "$(procedure 'ctx:each({}, {})')"
found 'Context:each takes the function as its last argument; put the options before it' \
  "$(procedure 'ctx:each({}, function() end, {})')"
found 'StepOptions needs a field "run"' "$(procedure 'ctx:step("x", { done = function() return true end })')"
found 'unknown field "tiemout" of StepOptions; did you mean "timeout"?' \
  "$(procedure 'ctx:step("x", { run = function() end, tiemout = 5 })')"
found 'the procedure declares no parameter "tagret"; did you mean "target"?' "$(procedure 'print(p.tagret)')"
found 'local.run is a change, but the procedure declares local = "observe" in `uses`; add ["local"] = "change" there if it may do this' \
  "$(procedure 'ctx:step("x", { run = function() require("local").run { "true" } end })')"
found 'zk.connect is an observe, but the procedure declares no zk in `uses`; add zk = "observe" there if it may do this' \
  "$(procedure 'require("zk").connect { hosts = "h" }')"
# Calls to the host are checked, not the functions of keepalived that make them.
found '' "$(procedure 'ctx:step("x", { run = function() require("keepalived").node(require "local"):start() end })')"
found 'perhaps a mistake: a Context has no method "setp"; did you mean "step"?' \
  'require "ops.procedure" return function(ctx) ctx:setp("x", {}) end'

found 'Host:run is a method; call it with a colon: write ":run", not ".run"' \
  'local host = require("ssh").connect "web1" host.run { "true" }'
found '' 'local host = require("ssh").connect "web1" host.run(host, { "true" }) pcall(host.run, host, { "true" })'
found 'local.read is not a method; call it with a dot: write ".read", not ":read"' "$machine"'machine:read { "true" }'
exists='require("local").exists("x")'
found '"done" of Context:step must return a boolean, not a FileInfo; compare it, as in `value ~= nil`' \
  "$(procedure "ctx:step('x', { run = print, done = function() return $exists end })")"
found '"fn" of Context:require must return a boolean, not a CommandResult; compare it, as in `value ~= nil`' \
  "$(procedure 'ctx:require("x", function() return require("local").read { "true" } end)')"
found '' "$(procedure "ctx:fact('x', function() return $exists end)
ctx:wait('a', function() local function file() return $exists end return file() ~= nil, $exists end)
ctx:wait('b', function() local file = $exists file = file ~= nil return file end)
ctx:wait('c', function() return $exists and true or false end)")"
param='local param = require("ops.procedure").param '
found 'param.integer has a wrong default: expected integer, got string "3"' "$param"'param.integer { default = "3" }'
found 'param.strings has a wrong default: expected string, got number 2' "$param"'param.strings { default = { "a", 2 } }'
found 'param.choice has a wrong default: expected "on" or "off", got "of"' \
  "$param"'param.choice { default = "of", choices = { "on", "off" } }'
found 'unknown field "defualt" of ParamOptions; did you mean "default"?' "$param"'param.string { defualt = "x" }'
found '' "$param"'local n = 1 param.integer { default = n } param.integer { default = -1, doc = "a" .. n }
param.hosts { default = "@web" } param.boolean { default = false } param.duration { default = 5 } param.host()'
on='local on = require("ops.ensure").on(ctx, require "local") '
mkdir templates
touch templates/motd.j2
found 'the template "templates/mtod.j2" does not exist; a relative path starts at the procedure'"'s file" \
  "$(procedure "$on"'on:template("templates/motd.j2", "a") on:template("templates/mtod.j2", "b")')"
found 'perhaps a mistake: the source "app.bin" does not exist; a relative path starts at the procedure'"'s file" \
  "$(procedure "$on"'on:copy("app.bin", "a")')"
found '' "$(procedure "$on"'on:file("made.j2", "") on:template("made.j2", "a") on:template(p.target .. ".j2", "b")')"
found '' 'return function(ctx) '"$on"'on:template("of-the-caller.j2", "a") end'
cat >unused.lua <<LUA
$param
return require("ops.procedure").define { summary = "x", uses = {}, params = { n = param.integer { default = "3" } },
  run = function(ctx, p) if p.n == 0 then $on on:template("missing.j2", "a") ctx.log("x") end end }
LUA
OPSHOST_STATE=$PWD/other run run unused.lua --n 1
exits 1 "a procedure with mistakes in what it does not use"
same "mistakes" 3 "$(grep -c 'unused.lua:[0-9]' "$TMPDIR/stderr")"
cat >helper.lua <<'LUA'
local machine = require "local"
local function twice(fn) fn() fn() end
machine.write_file("changed.txt", "x")
twice(function() machine:read { "true" } end)
LUA
run run helper.lua
exits 1 "a mistake in a function that nothing catches"
holds "it is refused before the first change" test ! -e changed.txt

# run and plan look first: nothing has happened when the mistake in the last line is told.
cat >late.lua <<'LUA'
local machine = require "local"
machine.write_file("changed.txt", "x")
local result = machine.read({ "true" }, { tiemout = "5s" })
print(result.exitcode)
LUA
for command in run plan; do
  run $command late.lua
  exits 1 "$command of a script with mistakes"
  prints ""
  says <<'END'
opshost: late.lua:3:43: unknown field "tiemout" of RunOptions; did you mean "timeout"?
  late.lua:4:14: a CommandResult has no field "exitcode"; did you mean "exit_code"? [script.mistake]
What to do: correct them, or run it unchanged with --unchecked before its name.
END
done
holds "nothing was changed" test ! -e changed.txt -a ! -e state/runs
run run --json late.lua
exits 1 "the same as JSON"
holds "it has the error" grep -q '^{"error":{"code":"script.mistake",' "$TMPDIR/stdout"

# As it is: the mistake ends it where it stands.
run run --unchecked late.lua
exits 1 "--unchecked"
holds "what stands before was done" test -e changed.txt

# What may be meant, and what may be caught, are warnings.
cat >unsure.lua <<'LUA'
local machine = require "local"
print(pcall(function() machine.raed { "true" } end))
LUA
run run unsure.lua
exits 0 "a mistake that the script catches"
says <<'END'
HH:MM:SS warning: unsure.lua:2:32: "local" has no function "raed"; did you mean "read"?
END

# A field that only the run sees.
cat >only_run.lua <<'LUA'
local machine = require "local"
local function misspelt(result) return result.exitcode end
print(misspelt(machine.read { "true" }))
LUA
run run only_run.lua
exits 1 "a field that no check can see"
holds "a similar name is suggested" grep -qF \
  'only_run.lua:2: a CommandResult has no field "exitcode"; did you mean "exit_code"? [usage.unknown_name]' "$TMPDIR/stderr"
run eval '(function(result) return result.signal or result.rc end)(require("local").read { "true" })'
exits 1 "a name that is not similar"
holds "the fields are listed" grep -qF 'a CommandResult has no field "rc"; it has stdout, stdout_tail, ' "$TMPDIR/stderr"
run eval 'select(2, pcall(require("local").read, { "sh", "-c", "sleep 2 & exit 1" })).detail.left_behind'
exits 1 "a former field of an error's detail"
holds "has its present name" grep -qF 'has no field "left_behind"; did you mean "output_open"?' "$TMPDIR/stderr"

# The order of calls.
define='return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" },'
echo "$define"' api = 1, run = print }' >script.lua
run check script.lua
exits 1 "api = 1"
says <<'END'
script.lua:1:96: api = 1 is not supported any more. Finish the procedure's runs with opshost 0.7.0, then remove `api = 1`. Give a step `trust_done = true` if its `done` may finish it after an interruption, and a check `recheck = false` if the next change makes it false
END
found 'unknown field "api" of StepOptions; replace api = 1 by whole = true' \
  "$define"' run = function(ctx) ctx:step("s", { api = 1, run = print }) end }'
found 'perhaps a mistake: this handler has a ctx:during block in its body, so its `run` comes after the block'"'"'s `leave`, for example a restart after the host is back in its pool; put the handler inside the block' \
  "$define"' run = function(ctx)
  ctx:handler("h", { run = print }, function() ctx:during("out", { enter = print, leave = print }, print) end) end }'
run describe script.lua
holds "describe lists a block" grep -qF 'during "out"' "$TMPDIR/stdout"

cat >undo.lua <<'END'
local machine = require "local"
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" }, run = function(ctx)
  local old
  ctx:step("s", { run = function() old = "a" machine.write_file("ran", "") end,
    undo = function() machine.run("rm " .. old) end })
end }
END
run check undo.lua
exits 1 "an undo that cannot work"
says <<'END'
undo.lua:5:35: "command" of local.run: expected a program and its arguments ({"ls", "-l"}) or ops.shell "a | b", got a string
END
for command in plan run; do
  run "$command" undo.lua
  exits 1 "$command refuses it"
  holds "and names the place" grep -qF 'undo.lua:5:35:' "$TMPDIR/stderr"
done
holds "before its first change" test ! -e ran
found 'perhaps a mistake: a reboot command returns before the shutdown, so `verify` can pass too early; use the ready step on:rebooted(), which waits for the new boot' \
  'return function(ctx, host) ctx:step("s", function() host:run { "reboot" } end) end'
prints "1 warning"
found 'perhaps a mistake: no shell reads this command, so the program gets "*" as plain text; use ops.shell' \
  "$machine"'machine.read { "ls", "*.log" }'
found 'unknown global "arg"; the arguments of a script are in ops.args' 'print(arg[1])'

# Lua's traps, in the words of who wrote the line.
syntax() {
  printf '%s\n' "$2" >script.lua
  run run script.lua
  exits 1 "$2"
  alike stderr "opshost: script.lua:1: $1 [script.syntax]
What to do: <*>opshost check<*>" "$(seen_stderr)"
}
syntax "'then' expected near '!'; \"is not\" is written ~=" 'if 1 != 2 then end'
syntax "'then' expected near '='; \"equals\" is written ==" 'local x if x = 1 then end'
syntax "'=' expected near '+'; Lua has no +=: write x = x + ..." 'local x = 1 x += 1'
syntax "'then' expected near '&'; \"and\" is written and" 'if true && true then end'
syntax "'then' expected near '|'; \"or\" is written or" 'if true || true then end'
syntax "unexpected symbol near '/'; a comment begins with --" '// a comment'
syntax "unfinished string near '***'" 'local password = "hunter2hunter2'
run eval 'local hosts = { "web1" } print("first: " .. hosts[0])'
exits 1 "the first of a list"
says <<'END'
opshost: eval:1: attempt to concatenate a nil value
What to do: check the named line for a misspelt or unset name; lists begin at [1].
END
finish
