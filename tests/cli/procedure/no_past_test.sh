#!/usr/bin/env bash
# A run that has changed nothing reads its facts again, and keeps only the answers whose questions are the same.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

RELEASE="local release = ctx:fact('release', function() return machine.read_file 'shared/release' end)
  local mode = ctx:choose('mode', { text = 'How to leave ' .. machine.read_file 'a/served' .. '?', choices = { 'fast', 'slow' } })
  ctx:confirm('go', { text = 'Go?' })
  on:file('a/conf', release .. ' ' .. mode)"

scenario "$RELEASE"
printf 1 >shared/release
run run p.lua --answer mode=slow
exits 3 "the run waits before its first change"
printf 2 >shared/release
run resume last --yes
exits 0 "its resume"
same "the new fact, and the old answer" "2 slow" "$(cat a/conf)"

scenario "$RELEASE"
printf 1 >shared/release
run run p.lua --answer mode=slow
echo other >a/served
run resume last --yes
exits 3 "a question with another text is asked again"
same "the file" old "$(cat a/conf)"

scenario "on:file('b/conf', 'new') $RELEASE"
printf 1 >shared/release
run run p.lua --answer mode=slow
printf 2 >shared/release
run resume last --yes --answer mode=slow
same "after a change, the fact is kept" "1 slow" "$(cat a/conf)"

scenario "ctx:step('replace', function()
  local old = machine.read_file 'a/conf'
  machine.delete 'a/conf'
  machine.run({ 'test', '-e', 'repaired' }, { repeatable = true })
  machine.write_file('a/conf', 'was ' .. old)
end)"
run run p.lua
exits 2 "a step fails after it has deleted what it has read"
touch repaired
run resume last
exits 0 "it continues from its record"
same "the file" "was old" "$(cat a/conf)"

scenario "ctx:step('send', function()
  local folder = machine.temp()
  machine.write_file('shared/temp', folder)
  machine.run { 'test', '-e', 'repaired' }
end)"
run run p.lua
holds "a temporary folder outlives a failure" test -d "$(cat shared/temp)"
run abandon last --reason test
holds "but not its run" test ! -e "$(cat shared/temp)"
finish
