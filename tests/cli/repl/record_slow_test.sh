#!/usr/bin/env bash
# A prompt or `eval` that changes something leaves a run, which is only a record.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

runs() { "$OPSHOST" runs --json | jq -r "$1"; }
newest() { runs '.[0].run'; }
# The changes that `show` lists, with a time each.
timeline() { "$OPSHOST" show "$(newest)" | sed -nE 's/^  [0-9]{2}:[0-9]{2}:[0-9]{2}  //p'; }

run eval 'require("local").read { "true" }'
run repl <<<'require("local").exists("x")'
on_terminal repl <<<$'local.exists("x")\n!true'
run eval --observe-only 'require("local").write_file("refused", "")'
holds "reads, shell lines and refused changes leave no run" test ! -e state/runs

run eval 'local m = require "local" m.write_file("a", "top secret") m.run({ "cat" }, { stdin = "" }) m.mkdir("no/such")'
exits 2 "eval fails after two changes"
same "runs" "eval failed false" "$(runs '.[] | "\(.procedure) \(.state) \(.unfinished)"')"
same "show" 3 "$(timeline | wc -l)"
holds "neither the code nor the content is recorded" test -z "$(grep -r "top secret" state)"
run show last
exits 1 "eval is never the last run"
said "there is no run \"last\", because prompts and \`eval\` do not count; the latest of them is $(newest)"
run resume "$(newest)" --rollback
said "is the record of a prompt or \`eval\`, which cannot be resumed or rolled back"

run repl < <(seq -f 'require("local").mkdir("d%g")' 12)
exits 0 "a piped prompt"
says_nothing
same "show lists all changes in order" "$(seq -f 'local.mkdir("d%g"): sent' 12)" "$(timeline)"

printf '%s\n' 'web1 opshost_production=true' >north.ini
on_terminal repl -i north.ini <<'END'
local.mkdir("refused")
no
!touch by-shell; : --password hunter2hunter2
yes
local.delete("a")
yes
yes
END
exits 0 "a prompt in production"
same "the confirmed lines" '!touch by-shell; : --password ***
local.delete("a"): sent' "$(timeline)"
run report "$(newest)" report.html
same "the report has each with its time" 2 "$(grep -c '<p class="note">[0-9:]* UTC</p>' report.html)"

# The journal is in the file while the prompt waits, and a killed prompt is not an unfinished run.
mkfifo lines
"$OPSHOST" repl <lines >/dev/null &
prompt=$!
exec 3>lines
echo 'require("local").mkdir("killed")' >&3
is_recorded() { [[ $(timeline) == 'local.mkdir("killed"): sent' ]]; }
holds "an open prompt" wait_until is_recorded
kill -KILL "$prompt"
wait "$prompt" 2>/dev/null || true
exec 3>&-
same "killed" "killed while running, false" "$(runs '.[0] | "\(.state), \(.unfinished)"')"

scenario "ctx:each(p.hosts, {}, deploy)"
run run p.lua --hosts a
id=$(last_id)
run eval 'require("local").write_file("shared/by-hand", "")'
same "last passes over it" "$id" "$(last_id)"
run resume last --rollback
exits 0 "a later eval does not block the rollback of a finished run"
said "the run $(newest) of \`opshost eval\` (done), for example: local.write_file(\"shared/by-hand\""
serves "old old old"

scenario "ctx:each(p.hosts, {}, deploy)"
run run p.lua --hosts a
run eval 'require("local").write_file("shared/by-hand", "")'
run runs --prune 2999-01-01 --procedure eval --yes
run resume last --rollback
exits 0 "and neither does its deletion"

touch file
OPSHOST_STATE=$PWD/file/state run repl <<<$'require("local").mkdir("one")\nrequire("local").mkdir("two")'
exits 0 "a state directory that cannot be written"
holds "the changes are made" test -d one -a -d two
says <<END
HH:MM:SS warning: changes are sent, but not recorded: the journal's folder $PWD/file/state cannot be used (Not a directory); free disk space, take ownership of the folder, or set another one with OPSHOST_STATE
END
finish
