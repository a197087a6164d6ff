#!/usr/bin/env bash
# A resume tells the work of its own steps and commands from that of somebody else.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"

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

# Values that the run itself has changed are no edits.
edited=()
for read in "machine.read_file(host .. '/conf')" "machine.read({ 'cat', host .. '/conf' }).stdout"; do
  fails_on_b "on:file(host .. '/bak', $read) on:file(host .. '/conf', $read .. 'more\n')"
  run resume last "${edited[@]}"
  exits 7 "a step that has used $read"
  said 'the step "b/file b/bak" wants another state now, but does not run again'
  same "the copy" old "$(cat b/bak)"
  serves "old more old more old more"
  edited=(--edited)
done

echo '{{ old }}' >copy.tpl
fails_on_b "on:template('copy.tpl', host .. '/bak', { vars = { old = machine.read_file(host .. '/conf') } }) $CONF"
echo 'was {{ old }}' >copy.tpl
run resume last --edited
same "such a value in an edited template" old "$(cat b/bak)"

fails_on_b "machine.read { 'cat', 'p.lua' } $CONF"
VALUE=right run resume last --edited --verbose
said 'the step "b/conf" runs again, because it wants another state now'
serves "new right right"

for answer in retry:two skip:one; do
  fails_on_b "on:link(host .. '/current', 'two') sh('reload', 'true')" "ln -s one b/current"
  ln -sfn one b/current
  run resume last
  exits 3 "a link that is back after a command of the body"
  said "its target is back in the state before it"
  restarts "1 0 0"
  answers "${answer%:*}"
  exits "$([[ $answer == retry:* ]] && echo 7 || echo 0)" "the answer $answer"
  same "the link" "${answer#*:}" "$(readlink b/current)"
done

fails_on_b "on:line(host .. '/conf', 'a=1') on:line(host .. '/conf', 'b=2')"
sed -i /a=1/d b/conf
resume_anyway last
said 'has yet to run, and b/conf is not as the step "b/line b/conf a=1" has left it'
json '[.differences[].path]' '["b/line b/conf a=1"]'

# resumes STEPS INCIDENT DIFFERENCES [LATER_STEPS]
resumes() {
  scenario "$1 need('repaired') ${4:-}"
  ln -s one a/current
  run run p.lua
  touch repaired
  eval "$2"
  run resume last --json
  if ((status == 3)); then resume_anyway last; fi
  json '[.state, .differences[].path] | join(",")' "done${3:+,$3}"
}
resumes "on:line('a/conf', 'a=1')" "sed -i /a=1/d a/conf" "line a/conf a=1" "on:line('a/conf', 'b=2')"
exits 2 "an edit of another key explains nothing"
resumes "on:line('a/conf', 'a=1') on:line('a/conf', 'a=2', { match = '^a=' })
  on:line('b/conf', 'x') on:line('b/conf', 'x', { absent = true })" "echo y=1 >>a/conf" ""
resumes "on:file('a/conf', 'one\\n') on:line('a/conf', 'two')" "sed -i /one/d a/conf" "file a/conf"
resumes "on:file('a/flag', '')" "rm a/flag" "" "on:absent('a/flag')"
exits 0 "a later step that found nothing to do"
resumes "on:file('a/conf', 'new', { mode = '0600' }) on:file('a/conf', 'new', { name = 'again' })" "chmod 0644 a/conf" \
  "file a/conf"

cleanup() { echo "ctx:cleanup('tidy', function() machine.run({ 'sh', '-c', '$1' }, { repeatable = true }) end)"; }
resumes "$(cleanup 'rm -rf shared/temp') on:link('a/current', 'two')" : "link a/current" \
  "ctx:step('revert', { run = function() machine.run { 'sh', '-c', 'ln -sfn one a/current' } end })"
resumes "$(cleanup 'ln -sfn one a/current') on:link('a/current', 'two')" : ""
resumes "$(cleanup 'cd a && rm -f flag') on:file('a/flag', '')" : ""
finish
