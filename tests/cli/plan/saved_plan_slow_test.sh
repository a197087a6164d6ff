#!/usr/bin/env bash
# A saved plan: what was signed is what runs. Each kind of deviation ends the run before the change is sent.
# shellcheck disable=SC2016  # for Lua
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# refused "what" "the end of the first line": the run ends with 5, and says why.
refused() {
  exits 5 "$1"
  hide_ids
  same "the refusal" "$2" "$(grep -m 1 '^opshost: ' "$TMPDIR/stderr" | sed 's/^opshost: //; s/ \[gate.not_planned\]$//')"
}

two='ctx:step("one", { run = function() machine.write_file("one", "1") end })
ctx:step("two", { run = function() machine.write_file("two", "2") end })'

# What was signed runs -----------------------------------------------------------------------------------------------------

procedure "$two"
run plan --save plan.json p.lua
exits 10 "a plan that is saved"
prints 'one:
  1. local.write_file("one", "1")  (p.lua:4)
two:
  2. local.write_file("two", "2")  (p.lua:5)
2 changes; the plan is exact'
says <<'END'
The plan is saved. `opshost run --as-planned plan.json` stops before the first change that is not in it.
END
holds "only its owner reads it" test "$(stat -c %a plan.json)" = 600
run plan --save again.json p.lua
timeless() { jq 'del(.command.saved, .checksums.command, .sha256)' "$1"; }
same "two plans of the same state differ only in their time" "$(timeless plan.json)" "$(timeless again.json)"
holds "its format" python3 - plan.json <<'END'
import json, sys
plan = json.load(open(sys.argv[1]))
assert (plan["format"], plan["version"], plan["summary"], plan["exact"]) == ("opshost plan", 3, "x", True), plan
two = plan["changes"][1]
assert (two["says"], two["comes_after"], two["step"]) == ("write two", [1], "two"), two
assert two["arguments"][0] == "two" and two["arguments"][1]["bytes"] == 1, two
assert two["path"].endswith("/two") and two["path"].startswith("/"), two
assert plan["page"][0]["text"] == "x" and plan["page"][-1]["text"].startswith("2 changes. A rollback"), plan["page"]
END
mkfifo pipe
cat pipe >read.json &
run plan --save pipe p.lua
wait $!
holds "a pipe gets the plan, and stays one" test -p pipe
same "it is the same plan" "$(timeless plan.json)" "$(timeless read.json)"
run run --as-planned plan.json p.lua
exits 0 "the run that was signed"
says_nothing
holds "it made both changes" test "$(cat one two)" = 12

# Deviations -----------------------------------------------------------------------------------------------------------------

rm one two
procedure "${two/\"2\"/\"3\"}"
run run --as-planned plan.json p.lua
refused "other content" 'p.lua:5: local.write_file: the new content of the file two differs from change 2 of the plan plan.json; it was not sent'
holds "the change before it was made" test "$(cat one)" = 1
holds "the other one was not" test ! -e two
run abandon last --reason test

procedure "${two/write_file(\"two\", \"2\")/mkdir(\"two\")}"
run run --as-planned plan.json p.lua
refused "another change" 'p.lua:5: local.mkdir: the change differs from change 2 of the plan plan.json: planned local.write_file("two", <1 bytes>), now local.mkdir("two"); it was not sent'
run abandon last --reason test

procedure "$two
ctx:step(\"three\", { run = function() machine.mkdir(\"three\") end })"
run run --as-planned plan.json p.lua
refused "one more step" 'p.lua:6: local.mkdir: the plan plan.json has no change in the step "three", and this is local.mkdir("three"); it was not sent'
holds "no more than was signed" test ! -e three
run abandon last --reason test

procedure "${two/machine.write_file(\"two\", \"2\")/machine.write_file(\"two\", \"2\") machine.write_file(\"two\", \"2\")}"
run run --as-planned plan.json p.lua
refused "the same change twice" 'p.lua:5: local.write_file: the plan plan.json has local.write_file("two", "2") as change 2 and no more, and that was made already; it was not sent again'
run abandon last --reason test

procedure 'ctx:step("two", { run = function() machine.write_file("two", "2") end })
ctx:step("one", { run = function() machine.write_file("one", "1") end })'
run run --as-planned plan.json p.lua
refused "another order" 'p.lua:5: local.write_file: the plan plan.json has local.write_file("one", "1") as change 1, but the run has already made a later one, so the order of hosts or steps differs; it was not sent'
mentions "opshost plan --resume RUN --save RUN.json"
run resume last
refused "and a resume does not make up for it" '/PWD/p.lua:5: local.write_file: the plan plan.json has local.write_file("one", "1") as change 1, but the run has already made a later one, so the order of hosts or steps differs; it was not sent'
run abandon last --reason test

procedure "$two"
rm -f one two
mkdir elsewhere
cp p.lua elsewhere
cd elsewhere
run run --as-planned ../plan.json p.lua
refused "another place" 'p.lua:4: local.write_file: the plan plan.json has local.write_file("one", "1") as change 1 of '"${PWD%/elsewhere}"'/one, and this is /PWD/one; it was not sent'
holds "nothing was written there" test ! -e one
run abandon last --reason test
cd ..

# A script that catches the refusal gets nothing more sent.
procedure 'ctx:each({ "a", "b" }, { parallel = 1, on_error = "collect" }, function(name)
  ctx:step("write", { run = function() machine.write_file(name, "x") end })
end)'
run plan --save plan.json p.lua
sed -i 's/"x")/name == "a" and "y" or "x")/' p.lua
run run --as-planned plan.json p.lua
exits 5 "a refusal that the script collects"
holds "nothing was sent after it" test ! -e a -a ! -e b
run abandon last --reason test

# Hosts at the same time may overtake each other: in the run the first one waits for the second.
procedure 'ctx:each({ 2, 1 }, {}, function(name)
  if name == 2 and machine.exists("running") then
    ops.wait_until(function() return machine.exists("f1") ~= nil end, { every = "10ms" })
  end
  ctx:step("write", { run = function() machine.write_file("f" .. name, "x") end })
end)'
run plan --save plan.json p.lua
touch running
run run --as-planned plan.json p.lua
exits 0 "items that overtake each other"
holds "both are done" test -e f1 -a -e f2

# One host after the other, as signed.
procedure 'ctx:rolling({ "a", "b" }, { serial = tonumber(machine.read_file("serial")) }, function(name)
  ctx:step("stop", { run = function() machine.write_file(name .. "-stopped", "") end })
  ctx:step("start", { run = function() machine.delete(name .. "-stopped") end })
end)'
printf 1 >serial
run plan --save plan.json p.lua
printf 2 >serial
run run --as-planned plan.json p.lua
refused "two hosts at the same time" 'p.lua:5: local.write_file: the plan plan.json has local.write_file("b-stopped", "") as change 3, after the end of "a", which is still running; it was not sent'
holds "the second one was left alone" test ! -e b-stopped
run abandon last --reason test
printf 1 >serial
run run --as-planned plan.json p.lua
exits 0 "one after the other"

# A step that is tried again, and a run that takes back what it did.
procedure 'ctx:step("first", { run = function() machine.write_file("first", "") end,
  undo = function() machine.write_file("undone", "") end })
ctx:step("shaky", { retry = { times = 2, wait = 0 }, repeatable = true,
  run = function() machine.run({ "sh", "-c", "test -e tried || { touch tried; exit 1; }" }) end })
ctx:step("last", { run = function() machine.run({ "sh", "-c", "exit " .. machine.read_file("code") }) end })' 'on_failure = "rollback",'
printf 0 >code
run plan --save plan.json p.lua
run run --as-planned plan.json p.lua
exits 0 "a step that needs two attempts"
procedure 'ctx:step("first", { run = function() machine.write_file("first", "") end,
  undo = function() machine.write_file("undone", "") end })
ctx:step("last", { run = function() machine.run({ "false" }) end })' 'on_failure = "rollback",'
run plan --save plan.json p.lua
run run --as-planned plan.json p.lua
exits 2 "a run that fails as signed"
holds "is rolled back" test -e undone

# Values that only the run knows ---------------------------------------------------------------------------------------------

procedure 'local pid = ctx:step("start", { run = function() return machine.run({ "echo", "71" }).stdout end }).value
ctx:step("note", { run = function() machine.run({ "touch", "pid-" .. pid }) end })
ctx:step("temporary", { run = function() machine.run({ "touch", machine.temp() .. "/x" }) end })'
run plan --save plan.json p.lua
exits 10 "a plan with values that only the run knows"
says <<'END'
<*>`opshost run --as-planned plan.json`<*>
These values are unknown until run time, so they match any value:
  in the step "note": stdout of change 1
  in the step "temporary": a name that differs in each run
END
run run --as-planned plan.json p.lua
exits 0 "they fit"

# Parameters -----------------------------------------------------------------------------------------------------------------

params='params = { save = require("ops.procedure").param.string { default = "a" },
  as_planned = require("ops.procedure").param.boolean { default = false } },'
procedure 'ctx:step("write", { run = function() machine.write_file(p.save, "x") end })' "$params"
sed -i 's/run = function(ctx)$/run = function(ctx, p)/' p.lua
run plan --save plan.json p.lua --save b
exits 10 "a parameter with the name of a younger option"
prints 'write:
  1. local.write_file("b", "x")  (p.lua:5)
1 change; the plan is exact'
run run --as-planned plan.json p.lua --save c --as-planned
exits 5 "other parameters"
same "what is told first" 'HH:MM:SS warning: the plan plan.json: it was made with --no-as-planned, and this run is without --no-as-planned
HH:MM:SS warning: the plan plan.json: it was made with --save "b", and this run is with --save "c"
HH:MM:SS warning: the plan plan.json: it was made without --as-planned, and this run is with --as-planned' "$(seen_stderr | head -n 3)"
run abandon last --reason test

# A run that was killed ------------------------------------------------------------------------------------------------------

rm -f one two
procedure "$two"
run plan --save plan.json p.lua
OPSHOST_KILL_AT=6 run run p.lua --as-planned plan.json
exits 137 "a run that is killed"
sed -i 's/"2"/"3"/' p.lua
rm plan.json
run resume last --edited
refused "a resume with other content, without the file of the plan" '/PWD/p.lua:5: local.write_file: the new content of the file two differs from change 2 of the plan plan.json; it was not sent'
run plan --save new.json p.lua
run resume last --edited --as-planned new.json
exits 0 "a resume with a new plan"
holds "it is whole" test "$(cat one two)" = 13

# Undo and clean-ups put things back -----------------------------------------------------------------------------------------

procedure 'ctx:cleanup("tidy", function() if machine.exists("made") then machine.delete("made", { recursive = true }) end end)
ctx:step("make", { run = function() machine.mkdir("made") end, undo = function() machine.write_file("undone", "") end })
ctx:step("last", { run = function() machine.run({ machine.read_file("program") }) end })'
printf true >program
run plan --save plan.json p.lua
printf false >program
run run --as-planned plan.json p.lua
exits 5 "a run that leaves its plan"
holds "its clean-up ran" test ! -e made
run resume last --rollback
holds "and its undo" test -e undone
printf true >program
sed -i 's/machine.delete("made"/machine.mkdir("unsigned") machine.delete("made"/' p.lua
run run --as-planned plan.json p.lua
holds "a clean-up that was edited since changes nothing" test -e made -a ! -e unsigned
holds "and says why" grep -q 'lets "clean-up: tidy" make further changes only with unchanged files and parameters, but .*/p.lua has changed since the plan' "$TMPDIR/stderr"
run abandon last --reason test

# Secrets --------------------------------------------------------------------------------------------------------------------

printf 'port: 1\npassword: hunter2\n' >settings.yml
procedure 'ctx:step("edit", { run = function()
  machine.edit("settings.yml", function(text) return (text:gsub("port: 1", "port: 2")) end)
end })
ctx:step("new", { run = function() machine.write_file("redis.conf", "requirepass hunter2\n") end })
ctx:step("tell", { run = function() machine.run({ "echo", "--password", "hunter2" }) end })
ctx:step("give", { run = function() machine.run({ "sh", "-c", "cat >chpasswd" }, { stdin = "root:hunter2" }) end })'
run plan --save plan.json p.lua
exits 10 "a plan with passwords"
holds "its file has none" test -z "$(grep hunter2 plan.json)"
run run --as-planned plan.json p.lua
exits 0 "it runs"

# What a clean-up has to put back depends on where the run fails.
procedure 'local is_stopped = false
ctx:cleanup("start again", function() if is_stopped then machine.write_file("started", "") end end)
ctx:step("stop", { run = function() machine.write_file("stopped", "") is_stopped = true end })
ctx:step("work", { run = function() machine.read_file("needed") end })
ctx:step("start", { run = function() machine.write_file("started", "") is_stopped = false end })'
touch needed
run plan --save plan.json p.lua
rm needed
run run --as-planned plan.json p.lua
exits 2 "a run that fails behind the stop"
holds "the clean-up does what the plan did not have" test -e started
run abandon last --reason test

# A name with the time in it.
procedure 'ctx:step("back up", { run = function() machine.write_file("backup-" .. os.time(), "") end })'
run plan --save plan.json p.lua
planned_at=$(grep -o 'backup-[0-9]*' "$TMPDIR/stdout" | head -n 1 | cut -c 8-)
is_later() { (($(date +%s) > planned_at)); }
wait_until is_later
run run --as-planned plan.json p.lua
exits 0 "another time"

# Files that are no plans ----------------------------------------------------------------------------------------------------

echo '{}' >other.json
run run --as-planned other.json p.lua
exits 1 "a file that is no plan"
says <<END
opshost: --as-planned: $PWD/other.json is not a saved plan, or is truncated; make one with \`opshost plan --save FILE PROCEDURE\`
\`opshost run --help\` shows the usage.
END
echo '{"format": "opshost plan", "version": 5}' >other.json
run run --as-planned other.json p.lua
says <<END
opshost: --as-planned: $PWD/other.json has the format 5, and this opshost knows the formats up to 4; make the plan and the run with the same opshost
\`opshost run --help\` shows the usage.
END
procedure "$two"
rm -f one two
run plan --save plan.json p.lua
head -c 700 plan.json >other.json
run run --as-planned other.json p.lua
exits 1 "half a plan"
holds "is told" grep -q 'other.json is not a saved plan, or is truncated;' "$TMPDIR/stderr"
sed 's/write two/write three/' plan.json >other.json
run run --as-planned other.json p.lua
exits 1 "a plan whose page was edited"
says <<END
opshost: --as-planned: $PWD/other.json was edited or damaged since it was saved (in "changes", "page"), so it is not what was signed; make a new plan with \`opshost plan --save FILE PROCEDURE\`
\`opshost run --help\` shows the usage.
END
python3 -m json.tool --sort-keys plan.json other.json
run run p.lua --as-planned other.json
exits 1 "a plan with sorted keys"
holds "names the order" grep -qF 'other.json has its keys in another order than when it was saved' "$TMPDIR/stderr"
iconv -t UTF-16BE plan.json >other.json
run run p.lua --as-planned other.json
holds "UTF-16 without a mark is named" grep -qF 'UTF-16' "$TMPDIR/stderr"
python3 -c 'import json, sys; json.dump(json.load(open("plan.json")), open("other.json", "w", encoding="utf-16"), indent=1)'
run run --as-planned other.json p.lua
exits 0 "a plan that was only laid out anew, and saved as UTF-16"
procedure 'ctx:step("one", { run = function() machine.mkdir("x") end }) ctx:fail("no")'
run plan --save failed.json p.lua
exits 2 "a plan that ends with an error"
holds "is not saved" test ! -e failed.json
holds "and says so" grep -qx 'The plan is not saved in failed.json, because an error ended it.' "$TMPDIR/stderr"

# A plain script -------------------------------------------------------------------------------------------------------------

echo 'local machine = require "local" machine.mkdir(ops.args[1]) machine.mkdir("more")' >script.lua
sed -i 's/^/local ops = require "ops" /' script.lua
run plan --save plan.json script.lua folder
run run --as-planned plan.json script.lua folder
exits 0 "a plain script as planned"
run run --as-planned plan.json script.lua other
exits 5 "with another argument"
holds "it changed nothing" test ! -e other
rmdir folder more
run run script.lua folder --as-planned plan.json
exits 0 "the option behind the name of a plain script"
run run script.lua other --as-planned=plan.json
exits 5 "it counts there, too"
run plan --json script.lua other
cp "$TMPDIR/stdout" shown.json
for words in no.json shown.json ""; do
  # shellcheck disable=SC2086  # the last one is no word
  run run script.lua other --as-planned $words
  exits 1 "what is no plan: ${words:-nothing}"
  holds "the script did not run" test ! -e other
done
says <<'END'
opshost: --as-planned needs a value: --as-planned FILE
`opshost run --help` shows the usage.
END

# A file of a procedure that makes changes while it is loaded.
procedure "$two"
sed -i '2i machine.write_file("loaded", "1")' p.lua
run plan --save plan.json p.lua
sed -i 's/"loaded", "1"/"loaded", "2"/' p.lua
run run p.lua --as-planned plan.json
exits 5 "another change before the procedure"
holds "it was not made" test ! -e loaded

# Names in GBK are no UTF-8, which JSON needs: a folder, a parameter, a step, a file and a key. ---------------------------
gbk=$'\xc5\xe4\xd6\xc3' other=$'\xc5\xe4\xd6\xc4'
mkdir "$gbk"
cd "$gbk"
procedure 'ctx:step(p.name, { run = function() machine.write_file(p.name, "1") end })
ctx:step("key", { run = function()
  machine.run({ "test", "-e", "go" }, { env = { [machine.read_file "key"] = "1" } })
end })' 'params = { name = require("ops.procedure").param.string {} },'
sed -i 's/run = function(ctx)$/run = function(ctx, p)/' p.lua
printf %s "$gbk" >key
run plan --save plan.json p.lua --name "$gbk"
exits 10 "a plan with names in GBK"
run run p.lua --as-planned plan.json --name "$other"
exits 5 "a parameter that differs in a byte of GBK"
holds "it was not written" test ! -e "$other"
holds "the parameter is named" grep -q 'warning: the plan plan.json: it was made with --name' "$TMPDIR/stderr"
run run p.lua --as-planned plan.json --name "$gbk"
exits 2 "the run comes to its failing command"
holds "the file with a name in GBK is written" test -e "$gbk"
same "procedure, folder and parameter are those of the plan" "" "$(grep -a 'warning: the plan' "$TMPDIR/stderr" || true)"
touch go
printf %s "$other" >key
run resume last --in-doubt retry
exits 3 "a key that differs in a byte of GBK is not the recorded call"
run resume last --answer key=restart
exits 5 "nor the planned one"
printf %s "$gbk" >key
run resume last --in-doubt retry
exits 0 "the resume finds its script unedited, and the key as planned"
finish
