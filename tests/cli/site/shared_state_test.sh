#!/usr/bin/env bash
# Two accounts share a state directory, and hand a killed run over to each other.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

steps 'ctx:fact("long", function() return ("x "):rep(40000) end) mark(ctx, "a") mark(ctx, "b")' \
  'params = { target = require("ops.procedure").param.host { default = "web1" } },'
chmod 2770 .
run run p.lua
exits 0 "a new state directory is private, also below a shared one"
same "what the group may use" "" "$(find state -perm /077)"
chmod 2770 state
rm -r state/runs/*
run run p.lua
exits 0 "with the setgid bit"
same "what the group may not write" "" "$(find state ! -perm -060 -o -perm /007)"

if ((EUID != 0)); then
  echo "only root can test with two accounts"
  finish
  exit
fi
fresh
chmod go+x .. "$HOME"
install -m 755 "$OPSHOST" opshost
install -d -m 2770 -g 61000 state
install -m 660 -g 61000 /dev/null trace
chgrp 61000 . ./*.lua
chmod g+r ./*.lua
for account in 61001:61000 61002:61000 61003:61003; do
  printf '#!/bin/sh\numask 077\nexec setpriv --reuid %s --regid %s --groups %s ./opshost "$@"\n' \
    "${account%:*}" "${account%:*}" "${account#*:}" >"as${account%:*}"
done
chmod +x as6100?
chmod o+x .

touch hold.b
OPSHOST=./as61001 begin run p.lua
wait_until test -e in.b
OPSHOST=./as61002
run run p.lua
said "[procedure.target_busy]"
kill -KILL "$background"
await
rm hold.b
run runs
printed "killed while running"
run run p.lua
said "[procedure.unfinished]"
run resume last
exits 0 "the colleague resumes"
OPSHOST=./as61001
run resume last --rollback
exits 0 "the first account rolls back"
traced "+a +b -b -a"
run show last
printed "resume by uid 61002"
printed "rollback by uid 61001"

OPSHOST=./as61003 run runs
exits 1 "an account outside of the group"
says <<END
opshost: cannot read $PWD/state/runs: Permission denied; use the account that owns it, or share the state directory (\`opshost help teams\`)
END
chmod g= state/runs/*
OPSHOST=./as61002 run runs
exits 1 "a run that cannot be read"
prints ""
finish
