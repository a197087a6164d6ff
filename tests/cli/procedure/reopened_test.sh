#!/usr/bin/env bash
# A step that was done before a clean-up ran is sent again only if the operator says so about that step: the answer about
# a step that was cut off does not count for it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

log_is() { same log "$1" "$(paste -sd' ' log)"; }

# sends NAME [SHELL [FIELDS]]: a step that writes its name to `log`, and then runs SHELL.
sends() { printf 'ctx:step("%s", { run = function() machine.run({ "sh", "-c", "echo %s >>log%s" }) end%s })\n' "$1" "$1" "${2:-}" "${3:-}"; }
off='ctx:cleanup("mode off", function() machine.write_file("mode", "off") end)'
fails='; test -e repaired'

begin() {
  rm -f log repaired
  procedure "$1"
  run run p.lua
  exits 2 "a step sends its change and fails"
  touch repaired
}

begin "$off
$(sends first)
$(sends second)
$(sends third "$fails")"
log_is "first second third"
run resume last --in-doubt=retry
exits 3 "the answer for the third says nothing about the first"
mentions 'The step "first" was done, but a clean-up ran since and may have undone it'
mentions " --answer third@1=retry --answer 'first (reopened)@1=skip' --answer 'second (reopened)@1=skip'"
log_is "first second third"
run resume last --in-doubt=retry --answer 'first (reopened)@1=skip' --answer 'second (reopened)@1=skip'
exits 0 "each kind has its answer"
log_is "first second third third"
run show last
holds "what is still done is shown as done" grep -q '^  first: done' "$TMPDIR/stdout"

begin "$off
$(sends first)
$(sends second "$fails")"
run resume last --answer 'first (reopened)@1=retry'
exits 3 "the answer for the first says nothing about the second"
mentions " --answer second@1=skip"
log_is "first second"
run resume last --answer 'first (reopened)@1=retry' --answer second=skip-rest
exits 0 "both are done"
log_is "first second first"
holds "the clean-up ran" grep -qx off mode

begin "$off
$(sends first)
$(sends second "$fails")"
run resume last --answer 'first (reopened)@1=stop'
exits 5 "stop"
run resume last --in-doubt=restart
exits 1 "a wrong answer"
first_line 'opshost: --in-doubt takes retry, skip or stop, got "restart"'

# A value that a step returned is kept, and so is its undo.
begin "$off
local made = ctx:step('make', { run = function() machine.run({ 'sh', '-c', 'echo made >>log' }) return 'db7' end,
  undo = function(value) machine.run({ 'sh', '-c', 'echo unmade ' .. value .. ' >>log' }) end })
$(sends second "$fails")
ctx:step('use', { run = function() machine.write_file('used', made.value) end })"
run resume last --answer 'make (reopened)@1=skip' --answer second=skip-rest
exits 0 "taken as done"
holds "its value is there" grep -qx db7 used
run resume last --rollback
exits 7 "rolled back"
log_is "made second unmade db7"

# A step that read only is not asked about, nor does it run again.
begin "$off
ctx:step('look', { run = function() machine.read({ 'sh', '-c', 'echo looked >>looks' }) end })
$(sends second "$fails")"
run resume last --answer second=skip-rest
exits 0 "resumed"
same looks looked "$(cat looks)"
finish
