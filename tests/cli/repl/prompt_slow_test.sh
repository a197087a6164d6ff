#!/usr/bin/env bash
# What the prompt of a terminal has beyond plain Lua.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export TERM=xterm OPSHOST_STATE=$PWD/state TOKEN=correct-horse-battery
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
answers() { holds "it answers $1" grep -qxF -- "$1" "$TMPDIR/stdout"; }

on_terminal repl <<'END'
local x = 40
x + 2
_ * 2
local.read{"echo", "by its name"}.stdout
local found
found
local function double(n) return 2 * n end
double(x) + 3
for i = 1, 2 do local x = "inner" end
x .. " is kept"
END
exits 0 "variables"
answers 42
answers 84
answers "by its name"
answers nil
answers 83
answers "40 is kept"

on_terminal repl <<'END'
!echo shell-$((40 + 2)) >&2; exit 3
!test -t 0 && echo a terminal
:sav
!
hosts = {"a"}
hosts[0]
row = {name = "n"}
row.nmae
row.nmae:upper()
rwo
x != 1
uname -r
help(row)
double?
END
exits 0 "lines that are no Lua, and some that nearly are"
answers shell-42
shows "exit code 3"
answers "a terminal"
answers "Unknown command :sav. The commands are:"
shows ':save [--changes] FILE'
answers "Lists begin at [1]."
answers "row has no nmae, but name."
answers 'there is no variable "rwo"; did you mean "row"?'
shows '"is not" is written ~='
shows '; to run a shell command, start it with !: !uname -r'
answers "row is your variable, with the fields name"

# The session as a script: it does the same again.
on_terminal repl <<'END'
secret = require("ops").secret.env("TOKEN")
local list = {3, 4}
function sum() local all = 0 for _, n in ipairs(list) do all = all + n end return all end
sum()
_ + 1
!echo by a shell
summ()
password = "correct-horse-battery"
:save session.lua
:save session.lua
END
exits 0 "a session to save"
holds "it is written twice" test "$(grep -cx 'Written to session.lua' "$TMPDIR/stdout")" = 2
same "the script" "$(
  cat <<'LUA'
-- A session of `opshost repl`. Run it again with: opshost run session.lua
local ops = require "ops"
local _  -- the last value that was shown

local secret = require("ops").secret.env("TOKEN")
local list = {3, 4}
local function sum() local all = 0 for _, n in ipairs(list) do all = all + n end return all end
_ = sum()
ops.print(_)
_ = _ + 1
ops.print(_)
io.write(require("local").run(require("ops").shell("echo by a shell")).stdout)
-- failed:
--   summ()
local password = require("ops").secret.input("password")
LUA
)" "$(cat session.lua)"
sed -i '/secret.input/d' session.lua
run run session.lua
exits 0 "the saved script"
prints $'7\n8\nby a shell'
on_terminal repl <<'END'
:save session.lua
END
shows "Nothing was written to session.lua: it exists already"

# The site ------------------------------------------------------------------------------------------------------------

mkdir -p shop/ansible
printf '[defaults]\ninventory = hosts\n' >shop/ansible/ansible.cfg
echo web1 >shop/ansible/hosts
on_terminal repl -i shop/ansible/ansible.cfg <<<'1 + 1'
exits 0 "an Ansible project has the name of its repository"
shows 'shop> '

cat >north.yml <<'END'
all:
  vars: { opshost_site: north }
  hosts:
    web1: {}
    web2: { opshost_production: true }
END
on_terminal repl --inventory north.yml <<'END'
for i = 1, 2 do local.write_file("file" .. i, "") end
yes
local.write_file("refused", "")
no
local.mkdir("refused")
no
ops.each({1, 2, 3}, {}, function(i) local.write_file("each" .. i, "") end)
yes
END
exits 0 "a site in production"
shows "north is in production: each line asks before it changes something."
shows $'\e[31mnorth> \e[0m'
shows 'north is in production. This line starts with these changes:'
holds "one question for each line" test "$(grep -c 'Run the whole line? \[y/N\]' "$TMPDIR/stdout")" = 4
holds "with what begins at the same time" grep -qF 'local.write_file("each3", "")' "$TMPDIR/stdout"
holds "a yes is for the whole line" test -e file1 -a -e file2 -a -e each1 -a -e each2 -a -e each3
holds "a no is a no" test ! -e refused
shows 'local.write_file("refused", "") was not confirmed; nothing was sent [gate.not_confirmed]'
on_terminal repl --inventory north.yml <<'END'
!touch by-shell
perhaps
yes
!touch refused
no
END
exits 0 "lines for the shell"
same "ask, too" 'north is in production. A shell command may change it:
  !touch refused
Run it? [y/N] The line was not confirmed; nothing was run.' "$(grep -B 1 -A 1 -x '  !touch refused' "$TMPDIR/stdout")"
holds "and run after a yes alone" test -e by-shell -a ! -e refused
on_terminal repl --inventory north.yml --limit web1 <<<$'local.write_file("other", "")\n!touch other-by-shell'
exits 0 "a selection without production"
shows "north> "
holds "asks nothing" test -e other -a -e other-by-shell
run repl --inventory north.yml <<<'require("local").write_file("piped", "")'
exits 0 "no terminal"
holds "asks nothing, as before" test -e piped
says_nothing

mkdir south
echo 'web1' >south/hosts
on_terminal repl --inventory south/hosts <<<'1'
shows "south> "
# A name with two dots in a row is refused without a question to a name server.
echo 'app.one' >south/hosts
on_terminal repl --inventory south/hosts <<<'ssh.connect { host = "app..one", config = "none" }:read { "id" }'
shows 'The inventory has no host "app..one"; did you mean "app.one"?'
on_terminal repl --inventory nowhere.yml <<'END'
local.write_file("unknown", "")
no
END
shows "The site is unknown, so changes need confirmation."
holds "and so they do" test ! -e unknown

TERM=dumb on_terminal repl <<<'40 + 2'
holds "a terminal that cannot move its cursor has the value in a line of its own" grep -qx 42 "$TMPDIR/stdout"
finish
