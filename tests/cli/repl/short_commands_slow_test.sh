#!/usr/bin/env bash
# Names, short commands, the production question of one-liners, and the record of an incident, on this machine.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export TERM=dumb OPSHOST_STATE=$PWD/state
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
lacks() { holds "it lacks: $1" test "$(grep -cF -- "$1" "$TMPDIR/stdout")" = 0; }
printf '%s\n' '[web]' 'here ansible_connection=local' 'there ansible_connection=local' 'web-1 address=127.0.0.1' >shop.ini
printf '%s\n' 'here ansible_connection=local opshost_production=true' >north.ini
chmod go-w ./*.ini

run eval -i shop.ini 'print(here:read{"echo", "hi"}.stdout, host["web-1"], web, type(ops.service.status))'
prints $'hi\n\t<host 127.0.0.1 (web-1)>\t<hosts here, there, web-1>\tfunction'
run eval -i shop.ini 'here = 1'
exits 1 "eval stays strict"
printf '%s\n' '[os]' 'print ansible_connection=local' >standard_names.ini
chmod go-w standard_names.ini
run eval -i standard_names.ini 'print(type(os.time()), host["@os"])'
prints $'number\t<hosts print>'
echo 'print(here)' >strict.lua
run run -i shop.ini strict.lua
exits 1 "a script has no hosts as variables"

on_terminal repl -i shop.ini <<'END'
:sh here,there printf '<b>\033[2J ```\npassword: hunter%s\n' 2
:watch :sh here touch watched
END
shows 'here, there (2):'
shows '<b>\x1b[2J'
shows ':watch repeats only reads'
holds "nothing was changed or recorded" test ! -e watched -a ! -e state/runs -a ! -e state/incidents
on_terminal repl -i shop.ini <<'END'
:sh -t 2s here echo stre''amed; sleep 60
:sh -t 2s here,there echo par''tial; sleep 60
END
same "one host's output streams, and several keep theirs after a timeout" "1 2" \
  "$(grep -c streamed "$TMPDIR/stdout") $(grep -c partial "$TMPDIR/stdout")"
shows '-t TIMEOUT allows more time'
# The first host that runs the line differs from the other one.
on_terminal repl -i shop.ini <<'END'
:sh here,there --diff echo same; "mkdir" first 2>/dev/null && echo password=one || echo password=two
:sh --diff here,there cat missing
:sh here --diff true
END
same "a host that differs only in a secret is not equal, and neither are two failures" 1 \
  "$(grep -cF '[the most common output]' "$TMPDIR/stdout")"
shows '@@ -1,2 +1,2 @@'
shows '[exit code 1]'
shows '--diff needs two or more hosts'
on_terminal repl -i shop.ini --observe-only <<<':sh! here touch refused'
shows '[gate.observe_only]'

on_terminal eval -i north.ini 'here:run{"touch", "refused"}' <<<no
shows 'north is in production.'
on_terminal eval -i north.ini --yes 'here:run{"touch", "agreed"}'
run eval -i north.ini 'here:run{"touch", "unattended"}'
holds "eval asks only at a terminal, and without --yes" test ! -e refused -a -e agreed -a -e unattended

on_terminal repl -i shop.ini <<'END'
:sh here printf '<b>\033[2J ```\npassword: hunter%s\n' 2
:sh! here touch repaired
here:exists("repaired").type
:sh! here,there exit 3
for _, name in ipairs { "a", "b" } do local.mkdir(name) end error("later")
:note it was <i>the disk</i>
:note the password of app is hunter2; tried -phunter2, pass=hunter2 and curl -u admin:hunter2. The key is duplicate
:save session.lua
:sh here true DB_PASSWORD=hunter2; true curl -u admin:hunter2; true sshpass -p hunter2
END
shows 'masked: the password *** app is *** tried *** pass=*** and curl -u *** The key is duplicate'
name=$(ls state/incidents)
run eval --incident "$name" 'for i = 1, 100000 do print("line " .. i) end'
run incident "$name"
exits 0 "the report as Markdown"
shows '````text'
shows "shop> :sh! here touch repaired"
shows $'` :sh! here touch repaired ` succeeded'
shows $'` :sh! here,there exit 3 ` ended with exit code 3'
shows 'error("later") ` succeeded; but then the line failed'
shows '3 changes, 2 notes'
shows '> it was \<i\>the disk\</i\>'
shows 'bytes left out'
shows 'line 100000'
lacks $'\e'
holds "the record has no password" test -z "$(grep -r hunter2 state/incidents)"
holds "the history masks a shell line" grep -qF 'DB_PASSWORD=***' state/repl_history
run incident "$name" report.html
holds "markup is text in HTML" test "$(grep -c '<[bi]>' report.html)" = 0 -a "$(grep -c '&lt;b&gt;' report.html)" = 2
run eval --incident ../x 1
exits 1 "a name with a slash"
rm -r repaired a b
run run session.lua
holds "the saved session has the real calls, and stops at the failed change" test "$status" = 1 -a -e repaired

for first in ':sh! here cp orders archive/' ':sh! here,there touch archive/x' ':sh here test -d archive' \
  ':sh here,there test -d archive' '!cp orders archive/'; do
  rm -f session.lua
  mkdir archive
  touch orders
  on_terminal repl -i shop.ini <<<"$first"$'\n:sh! here rm orders\n:save session.lua'
  touch orders
  run run -i shop.ini session.lua
  exits 0 "the saved $first"
  rm -r archive
  touch orders
  run run -i shop.ini session.lua
  holds "the script stops when $first fails" test "$status" != 0 -a -e orders
done
finish
