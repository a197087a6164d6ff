#!/usr/bin/env bash
# A resume checks the finished ready steps that it skips: for another wanted state, and inside an unfinished handler
# against the target.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

# fails_on_b BODY [SETUP]: a rolling run whose handler fails on b. The failure is repaired afterwards.
fails_on_b() {
  scenario "local value = os.getenv('VALUE') or 'new'
    local function sh(name, line) ctx:step(name, { run = function() machine.run { 'sh', '-c', line } end }) end
    ctx:rolling(p.hosts, { serial = 1 }, function(host)
      ctx:handler('restart', { repeatable = true, run = function()
        machine.run { 'sh', '-c', 'cd \$0 && test ! -e fails && cp conf served && echo >>restarts', host }
      end }, function() $1 end)
    end)"
  touch b/fails
  eval "${2:-}"
  run run p.lua
  exits 2 "the run fails: $1"
  rm b/fails
}
json() { same "$1" "$2" "$(jq -cr "$1" "$TMPDIR/stdout")"; }
CONF="on:file(host .. '/conf', value .. '\n', { name = 'conf' })"

fails_on_b "$CONF"
VALUE=right run resume last
exits 3 "another value needs a confirmation"
same "the question" "opshost: These inputs have changed after finished steps had used them:
  a value of the script, of its settings or of its environment
    a/conf
    b/conf
A resume applies your edit only where the step's handler is unfinished. The other steps need a new run.
There is no terminal to confirm this; restore the inputs, or resume with --edited [answer.needed]" \
  "$(head -n 6 "$TMPDIR/stderr" | sed -E '1s|/.*p.lua:[0-9]+: ||')"
holds "the command that answers it" grep -qx 'To continue anyway: opshost resume last --edited' "$TMPDIR/stderr"
shown .state failed
touch b/fails
VALUE=right on_terminal resume last <<<yes
exits 2 "a person accepts, and the handler fails again"
rm b/fails
VALUE=right run resume last --json
exits 7 "an accepted value needs no second answer"
says <<'END'
opshost: these steps keep the old content of edited inputs; a new run will update them:
  a value of the script, of its settings or of its environment
    a/conf
END
json '[.old_content, .differences]' '[[{"path":"a/conf"}],[]]'
serves "new right right"
restarts "1 1 1"
VALUE=right run resume last --rollback
exits 0 "the backup from before the run has stayed"
serves "old old old"

fails_on_b "on:line(host .. '/conf', 'key=' .. value, { match = '^key=', mode = os.getenv('MODE') })"
MODE=0644 run resume last
exits 0 "another argument that asks for the same state is no edit"
says_nothing

export SECRET=hunter2
fails_on_b "on:file(host .. '/conf', require('ops').secret.env 'SECRET', { mode = '0644' })" "printf hunter2 >a/conf"
same "the secret or its checksum in the journal" "" \
  "$(grep -e hunter2 -e "$(printf hunter2 | sha256sum | cut -c 1-12)" state/runs/*/journal.jsonl)"
SECRET=hunter3 run resume last
exits 3 "a rotated secret is noticed"
rm state/runs/*/digest-key
SECRET=hunter3 run resume last
said "a/file a/conf: "

# The later step depends on the repeated one, so its undo still comes first.
fails_on_b "on:link(host .. '/current', value) on:file(host .. '/conf', 'new\n')"
VALUE=right run resume last --edited
VALUE=right run resume last --rollback
shown '[.records[] | select(.k == "attempt").path | select(startswith("undo: b/"))] | join(",")' \
  "undo: b/file b/conf,undo: b/link b/current,undo: b/restart"

fails_on_b "$CONF"
echo old >b/conf
run resume last --verbose
exits 0 "a host that was reverted by hand"
said 'the step "b/conf" runs again, because b/conf is back in the state before it'
serves "new new new"
restarts "1 1 1"

fails_on_b "$CONF on:line(host .. '/conf', 'more')"
run resume last --skip-host b --answer 'half changed=yes'
exits 7 "the host is skipped"
echo old >b/conf
run resume last
exits 0 "it returns with its old file, which two steps have changed"
serves "new more new more new more"
run resume last --rollback
exits 0 "the rollback after that"
serves "old old old"

fails_on_b "$CONF"
echo repaired >b/conf
resume_anyway last
exits 0 "a repair by hand stays"
said 'the handler "b/restart" has yet to run, and b/conf is not as the step "b/conf" has left it: its content differs'
json '[.differences[] | [.path, .is_warning]]' '[["b/conf",true]]'
serves "new repaired new"

for removal in "on:absent(host .. '/flag')" "sh('remove', 'rm ' .. host .. '/flag')"; do
  fails_on_b "on:file(host .. '/flag', '') $removal $CONF"
  run resume last
  exits 0 "a later step has restored the old state on purpose"
  shown '[.records[] | select(.k == "attempt" and .path == "b/file b/flag")] | length' 1
done

fails_on_b "on:absent(host .. '/data', { recursive = true }) $CONF" "mkdir b/data"
mkdir b/data
touch b/data/rows
resume_anyway last
exits 0 "a directory that has come back"
holds "is not deleted again" test -e b/data/rows
finish
