#!/usr/bin/env bash
# Options of opshost after the name of a plain script: they are followed, or the script makes no change.
# shellcheck disable=SC2016 # backticks in expected messages
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

umask 022
printf 'prod1\nprod2\n' >production.ini
echo stage1 >stage.ini
echo 'inventory = ["production.ini"]' >opshost.toml
cat >restart.lua <<'LUA'
-- Restarts the shop.
local function show(...) print(...) end
for _, host in ipairs(require("ops").inventory.hosts()) do
  require("local").append_file("restarted", host.name .. " ")
  show(host.name)
end
return 0
LUA

run run restart.lua --limit prod1
exits 0 "--limit"
prints prod1
says </dev/null
run run restart.lua -i stage.ini
prints stage1
run run restart.lua -istage.ini
prints stage1
run run restart.lua --limit=prod2
prints prod2
rm restarted
run run restart.lua --limit=prod2 --limt x
exits 1 "a word that nothing reads"
says <<'END'
opshost: restart.lua takes no arguments, so it would ignore --limt x; check the spelling of options, and select hosts with --limit
`opshost run --help` shows the usage.
END
run plan restart.lua -- --limit prod1
exits 1 "words after -- are not for opshost"
run run --on-failure rollback restart.lua
exits 1 "an option for procedures"
says <<'END'
opshost: --on-failure is for procedures, and restart.lua is a plain script; omit the option
`opshost run --help` shows the usage.
END
run run --until 05:00 restart.lua
exits 1 "a deadline that no step would keep"
# Only its end shows that this file is no procedure.
echo 'require "ops.procedure" return require("local").append_file("restarted", "x")' >ambiguous.lua
run run ambiguous.lua prod1
exits 1 "a word for a script that looks like a procedure"
run plan restart.lua --limit prod2
holds "the plan has the selected host" grep -q 'append_file("restarted", "prod2 ")' "$TMPDIR/stdout"
holds "and no other" test "$(grep -c prod1 "$TMPDIR/stdout")" = 0
run run restart.lua --observe-only
exits 5 "--observe-only"
run run restart.lua --limit nosuch
exits 2 "a selection of nothing"
run run restart.lua --help
exits 0 "--help"
prints 'Restarts the shop.

restart.lua is a plain script that takes no arguments. `opshost run --help` shows the options.'
run run restart.lua --project none
exits 1 "an option that comes too late"
run run restart.lua --dry-run
exits 1 "--dry-run"
holds "none of these has changed a host" test ! -e restarted

echo 'return table.concat(require("ops").args, " ")' >words.lua
echo 'print((require "words"))' >module.lua
echo 'print(table.concat({ ... }, " "))' >dots.lua
echo 'print((require("wor" .. "ds")))' >computed.lua
for script in module.lua dots.lua computed.lua; do
  run run "$script" web --limit 5
  exits 0 "$script keeps its words"
  prints "web --limit 5"
  says_nothing
done

cat >reads.lua <<'LUA'
local ops = require "ops"
print(table.concat(ops.args, " "))
if ops.args[1] == "list" then print(#ops.inventory.hosts()) end
if ops.args[1] == "name" then print(require("ssh").connect "prod2") end
pcall(require("local").append_file, "restarted", "caught")
require("local").append_file("restarted", "x")
LUA
for word in -i -istage.ini -i=stage.ini --inventory=stage.ini --project --project=stage.toml; do
  run run reads.lua list "$word"
  exits 1 "the inventory after a late $word"
  prints "list $word"
done
holds "the refusal has both ways out" grep -qF 'reads.lua:3: reads.lua gets --project as an argument, so opshost cannot follow it; nothing was changed. Put the option before the name of the script. If it is the script'"'s own option, write -- directly after the name [usage.option]" "$TMPDIR/stderr"
run run --project none reads.lua name -i stage.ini
exits 1 "the name of a host after a late -i"
prints "name -i stage.ini"
for word in --limit=prod1 -istage.ini --project=x --scripts --sudo --sudo-user=app --on-failure --journal-copy --until; do
  run run reads.lua x "$word"
  exits 1 "a change after a late $word"
done
holds "an option for procedures cannot be moved" grep -qF 'The option is for procedures, so omit it. If it' "$TMPDIR/stderr"
echo 'local ops = require "ops" print(ops.args[2], #ops.inventory.hosts())' >report.lua
for word in --limit -l --until --sudo-user; do
  run run report.lua "$word" 3
  exits 0 "a report with its own $word"
  prints $'3\t2'
done
run run reads.lua x -l prod1
exits 1 "Ansible's -l"
run plan reads.lua x --limit prod1
exits 1 "its plan fails too"
for word in --help -h --dry-run --observe-only --check; do
  run run reads.lua x "$word"
  exits 5 "a change after $word"
  prints "x $word"
done
holds "the refusal names the word" grep -qF 'reads.lua was started with --check, so its change was not sent; `opshost plan SCRIPT` shows what a run would change, and changes nothing. If it is' "$TMPDIR/stderr"
echo 'require "ops.procedure" local ops = require "ops" return print(ops.args[1], #ops.inventory.hosts())' >ambiguous.lua
run run ambiguous.lua -i stage.ini
exits 1 "the inventory in a script that looks like a procedure"
holds "none of these has made a change" test ! -e restarted

run run reads.lua -- list --limit 5 --dry-run
exits 0 "words after -- are the script's alone"
prints $'list --limit 5 --dry-run\n2'
own=(--namespace shop --image web:2 --parallel 3 --verbose --json --yes --note x --memory 2G --rollback --save)
run run reads.lua "${own[@]}"
exits 0 "options that are harmless to ignore"
prints "${own[*]}"
run plan reads.lua "${own[@]}"
exits 10 "their plan"
run run reads.lua x -- grep -i y
exits 0 "a later -- is passed on"
prints "x -- grep -i y"
run plan --save own.json reads.lua -- x --limit 5
run run --as-planned own.json
exits 0 "a saved plan keeps the --"

for option in --observe-only --limit=prod1 -i --dry-run; do
  run eval 'require("local").write_file("evaluated", "")' x "$option"
  exits 1 "$option after the code of eval"
  says <<END
opshost: eval would pass ${option%=*} to the Lua code, and not follow it; put the option before the code. If the code reads it, write -- directly after the code
\`opshost eval --help\` shows the usage.
END
done
holds "none of them has made a change" test ! -e evaluated
run eval 'table.concat({ ... }, " ")' -- --limit 5
prints "--limit 5"
run eval 'table.concat({ ... }, " ")' -5 - -- -i
prints "-5 - -- -i"

printf '\xff\xfep\0r\0' >wide.lua
run run wide.lua
holds "UTF-16 is named" grep -q 'cannot run wide.lua:1:1: the text is UTF-16; save it as UTF-8' "$TMPDIR/stderr"
: >empty.ini
run run restart.lua -i empty.ini
says <<'END'
opshost: the inventory empty.ini has no hosts [inventory.limit]
What to do: add hosts to it, or name another inventory with --inventory.
END

finish
