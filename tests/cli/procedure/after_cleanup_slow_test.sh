#!/usr/bin/env bash
# A resume after a clean-up repeats what the clean-up has reverted, and keeps the work of later steps.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"

IMPORT="ctx:step('import', { done = function() return machine.exists('shared/imported') ~= nil end,
  run = function() machine.run { 'sh', '-c', 'mkdir -p shared/data; touch shared/data/rows shared/imported' } end })"
# fail_below CLEANUP BODY [SETUP]: a run that fails after BODY, ready for its resume.
fail_below() {
  scenario "ctx:cleanup('leave', function() $1 end) $2 need('repaired')"
  eval "${3:-}"
  run run p.lua
  exits 2 "the run fails"
  touch repaired
}

TYPED="machine.write_file('shared/left', '')"
for cleanup in "$TYPED" "machine.run({ 'sh', '-c', ':' }, { repeatable = true })"; do
  for setup in "" "mkdir shared/data"; do
    fail_below "$cleanup" "on:absent('shared/data', { recursive = true }) on:directory('shared/data') $IMPORT" "$setup"
    run resume last
    exits 0 "only the last step on a path is compared"
    holds "the import stays" test -e shared/data/rows
  done

  fail_below "$cleanup" "on:copy('a/conf', 'a/conf.bak') ctx:rolling(p.hosts, {}, deploy)"
  run resume last
  exits 0 "a source that a later step has changed"
  same "the copy" old "$(cat a/conf.bak)"
  restarts "1 1 1"

  fail_below "$cleanup" "on:copy('a/conf', 'a/conf.bak', { mode = '0600' }) on:file('a/conf', 'new')"
  run resume last
  exits 0 "a private copy, whose checksum is only in the backup"
  same "the copy" old "$(cat a/conf.bak)"

  fail_below "$cleanup" "on:directory('shared/tmp') on:file('shared/tmp/x', '') on:absent('shared/tmp', { recursive = true })"
  run resume last
  exits 0 "a file in a directory that a later step has removed"
  shown '[.records[] | select(.k == "intent" and .description)] | length' 3

  fail_below "$cleanup" "ctx:step('empty', { repeatable = true, run = function() machine.run { 'rm', '-rf', 'shared/data' } end }) $IMPORT"
  run resume last
  holds "an own step that deletes is not repeated unasked" test -e shared/data/rows
done

for way in "skip new 0" "rollback old 7"; do
  read -r word served code <<<"$way"
  fail_below "$TYPED" "on:absent('shared/data', { recursive = true }) $IMPORT deploy('a')"
  run resume last
  exits 3 "a later step may have changed the path, so the resume asks"
  said "Running it again may delete or overwrite the work of later steps."
  if [[ $word == skip ]]; then answers skip; else run resume last --rollback; fi
  exits "$code" "after the question: $word"
  holds "the import stays" test -e shared/data/rows
  serves "$served old old"
done

for cleanup in "machine.delete('shared/flag')" "machine.run({ 'rm', '-f', 'shared/flag' }, { repeatable = true })"; do
  fail_below "$cleanup" "on:file('shared/flag', '') $IMPORT ctx:group('late', function() need('repaired') need('shared/flag') end)"
  run resume last
  exits 0 "a step is repeated if the clean-up has changed exactly its path"
done

fail_below "machine.write_file('a/conf', 'old\n')" "ctx:handler('reload', { run = function() machine.run { 'sh', '-c',
  'cp a/conf a/served; echo >>a/restarts' } end }, function() on:line('a/conf', 'one') on:line('a/conf', 'two') end)"
run resume last
exits 0 "all edits of a reverted file are repeated"
serves "old one two old old"
restarts "2 0 0"

fail_below "machine.run({ 'sh', '-c', 'rm -f shared/flag' }, { repeatable = true })" \
  "on:file('shared/flag', '') on:absent('shared/data', { recursive = true }) $IMPORT"
run resume last
answers retry
exits 3 "the answer about one step does not cover another one that deletes"
holds "the import stays" test -e shared/data/rows
answers retry
exits 0 "the answer about that step does"
holds "as the operator has asked" test ! -e shared/data

APPEND="ctx:step('import', { done = function() return machine.read_file('a/conf'):find('rows') ~= nil end,
  run = function() machine.run { 'sh', '-c', 'echo rows >>a/conf' } end })"
for cleanup in "machine.run({ 'true' }, { repeatable = true })" "machine.chmod('a/conf', '0664')"; do
  for write in "on:file('a/conf', '')" "ctx:step('empty', { run = function() machine.write_file('a/conf', '') end })"; do
    fail_below "$cleanup" "$write $APPEND"
    run resume last
    exits 3 "a file with later content is not overwritten unasked"
    same "the file" rows "$(cat a/conf)"
  done
done

scenario "ctx:cleanup('leave', function()
  machine.run({ 'sh', '-c', 'rm shared/flag; [ -e repaired ] || kill -KILL \$PPID' }, { repeatable = true }) end)
  on:file('shared/flag', '') need('repaired') need('shared/flag')"
run run p.lua
exits 137 "a clean-up is killed after its effect"
touch repaired
run resume last
exits 0 "it reopens the steps all the same"

START="machine.run({ 'sh', '-c', ': >shared/running' }, { repeatable = true })"
fail_below "$START" "ctx:step('stop', { run = function() machine.delete('shared/running') end, undo = function() $START end })
  on:file('a/conf', 'new')" "touch shared/running"
run resume last --rollback
exits 7 "undos after their clean-up"
said 'the clean-up "leave" had run before the undo of "file a/conf"'

for way in cleanup "resume --rollback"; do
  procedure_2 "ctx:cleanup('leave', function() sh('leave', { repeatable = true }) end)
    ctx:step('work', { repeatable = true, run = function() sh 'work' end })"
  fails_at work
  touch kill-work
  run resume last
  exits 137 "a resume is killed"
  # shellcheck disable=SC2086  # a command and its option
  run $way last
  exits "$([[ $way == cleanup ]] && echo 0 || echo 7)" "$way: the clean-up that had run is owed again"
  logged "leave work leave"
done
finish
