#!/usr/bin/env bash
# The door: a first procedure, the manual page, and the right word for habits of other tools.
# opshost: not portable
# shellcheck disable=SC2016  # the backticks of messages
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

run new restart_web
exits 0 "a new procedure"
prints 'wrote restart_web.lua; see what it would change with: opshost plan restart_web.lua
wrote restart_web_test.lua; run it with: opshost test restart_web_test.lua
`opshost help procedures` explains its parts.'
same "its lines" 27 "$(wc -l <restart_web.lua)"
sed '/-- ctx:during(/,/^    -- end)/s/-- //' restart_web.lua >uncommented.lua
run plan uncommented.lua
holds "the block in its comment works" grep -q '^5 changes' "$TMPDIR/stdout"
run check restart_web.lua
exits 0 "checked"
run plan restart_web.lua
exits 10 "planned"
prints 'write the notice:
  1. local.run({"ops.ensure", "file", "restart_web.txt", "from=absent", "to=cad278b6dd39944f"})  (restart_web.lua:14)
     --- restart_web.txt
     +++ restart_web.txt (new)
     @@ -0,0 +1 @@
     +under maintenance
1 change; the plan is exact'
run run restart_web.lua --notice "back at 5"
exits 0 "run as it is"
says_nothing
same "what it wrote" "back at 5" "$(cat restart_web.txt)"
run run restart_web.lua --notice "back at 5"
exits 0 "run again"
run show last
holds "nothing was to do" grep -q 'write the notice: already' "$TMPDIR/stdout"
run resume --rollback "$(find state/runs -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | head -n 1)"
exits 0 "rolled back"
holds "the file is as before: not there" test ! -e restart_web.txt

run new restart_web.lua
exits 1 "one that is there"
says <<'END'
opshost: restart_web.lua exists already; it was left as it is
END
run new restart-web
exits 1 "a name that no script could call"
says <<'END'
opshost: the name of a procedure has letters, digits and _, so that other scripts can call it; got "restart-web"; did you mean "restart_web"?
`opshost new --help` shows the usage.
END
run new site/web/stop
exits 0 "in a folder that is not there yet"
holds "it is there" test -f site/web/stop.lua

# habit "TEXT" WORDS...: the last word is not opshost's.
habit() {
  run "${@:2}"
  exits 1 "a habit: ${*:2}"
  same "the first line" "opshost: $1" "$(head -n 1 "$TMPDIR/stderr")"
}
habit 'unknown command "apply"; `opshost run SCRIPT` runs a procedure, and `opshost plan SCRIPT` shows its changes first' apply x.yml
habit 'unknown command "get"; `opshost runs` lists the runs, `opshost scripts` the procedures' get pods
habit 'unknown command "rollback"; `opshost resume RUN --rollback` undoes a run' rollback
plan='`opshost plan SCRIPT` shows what a run would change, and changes nothing'
habit "unknown option \"--check\" of run; $plan" run --check restart_web.lua
habit 'unknown option "--inventory-file" of run; `--inventory FILE` names the hosts of a site' \
  run --inventory-file hosts restart_web.lua
habit 'unknown option "-v" of plan; `--verbose` shows more; put it directly after the command' plan -v restart_web.lua
habit 'unknown option "-o" of runs; `--json` prints JSON; put it directly after the command' runs -o json
habit 'unknown option "-i" of runs' runs -i hosts
habit 'unknown option "-t" of show' show -t last
habit 'there is no parameter "--verbose"; `--verbose` shows more; put it directly after the command [usage.parameter]' \
  run restart_web.lua --verbose
habit "there is no parameter \"--dry-run\"; $plan [usage.parameter]" run restart_web.lua --dry-run
habit "there is no parameter \"--check\"; $plan [usage.parameter]" run restart_web.lua --check

run man
exits 0 "the manual page"
cp "$TMPDIR/stdout" opshost.1
for line in '.TH OPSHOST 1 "" "opshost' '.SS runs' '.SH COMMON OPTIONS' '.SH EXIT STATUS'; do
  holds "it has: $line" grep -qF -- "$line" opshost.1
done
holds "it describes each command" test \
  "$(grep -c '^\.SS ' opshost.1)" = "$("$OPSHOST" --help | grep -c '^  [a-z]')"
same "what groff says of it" "" "$(groff -ww -man -Tutf8 opshost.1 2>&1 >/dev/null)"
holds "a common option is explained once" test "$(grep -cF '\-\-memory' opshost.1)" = 1

finish
