#!/usr/bin/env bash
# An installation is killed while it sends changes, in each of its five steps, and resumed each time.
# Nobody has to decide what was sent, nothing is there twice, and the site is well.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment_bare/site.sh"

# One of each kind of step, in their order. To kill at all the thousands of points of host/runtime/base/os/fault_point.hpp would take
# more than an hour.
targets=(
  'trust/a key' 'trust/[^"]* may log in'
  'hosts/[^"]*/keep vm.max_map_count' 'hosts/[^"]*/time from'
  'base/[^"]*/certificates' 'base/[^"]*/settings of Docker' 'base/[^"]*/start Docker' 'base/[^"]*/unpack'
  'base/[^"]*/fetch images' 'base/[^"]*/run swarm-agent' 'base/[^"]*/make the network'
  'network/[^"]*/ping'
  'middleware/keep the run scripts' 'middleware/metadata databases/containers/' 'middleware/[^"]*/start the server'
  'middleware/[^"]*/join' 'middleware/[^"]*/replicate in' 'middleware/[^"]* writable' 'middleware/middleware/containers/'
)

has_journal() { compgen -G 'state/runs/*/journal.jsonl' >/dev/null; }
# The step of the guide that the run has come to.
step_now() { sed -nE 's/.*"k":"step".*"path":"([a-z]+)\/.*/\1/p' state/runs/*/journal.jsonl | tail -n 1; }

# killed_in STEP WORDS...: runs opshost, and kills it as soon as its journal has a change of such a step.
killed_in() {
  local pid
  "$OPSHOST" "${@:2}" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  pid=$!
  wait_until has_journal
  if grep -aq "\"k\":\"intent\".*\"step\":\"$1" <(tail -n +1 -f --pid "$pid" state/runs/*/journal.jsonl); then
    kill -KILL "$pid"
  fi
  status=0
  # Without the shell's report of the kill.
  wait "$pid" 2>/dev/null || status=$?
  exits 137 "killed in $1"
  step_now >>steps.txt
}

killed_in "${targets[0]}" run "${INSTALL[@]}"
for target in "${targets[@]:1}"; do killed_in "$target" resume last; done
long resume last
exits 0 "resumed to its end"
same "the steps in which it was killed" "trust hosts base network middleware" "$(uniq steps.txt | paste -sd ' ')"
((failures == 0)) || finish

holds "the site is well" site_is_well
same "its containers" "$(of_task)" "$(installed)"
for machine in "${MACHINES[@]}"; do
  for file in /etc/hosts /etc/chrony/chrony.conf /etc/modules-load.d/ark.conf /home/admin/.ssh/authorized_keys; do
    on_machine "$machine" cat "$file" >file.txt
    same "lines that are twice in $file of $machine" "" "$(sort file.txt | uniq -d)"
  done
done

install run
exits 0 "once more"
same "changes" "" "$(changes_of last)"
finish
