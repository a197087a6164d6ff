#!/usr/bin/env bash
# A shard is killed once at each of its points, and the coordinator at each point at which a record has become durable.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 1
fleet=("${mark[@]}" "${on[@]}" --shards 1)
is_done() { [[ $("$OPSHOST" show --json last 2>/dev/null | jq -r .state) == "done" ]]; }
# As an operator does, who looks at the host if the journal cannot tell.
take_on() {
  for _ in 1 2 3 4 5; do
    ! is_done || return 0
    run resume last --in-doubt "$(has_marked h1 && echo skip || echo retry)"
  done
  is_done || cat "$TMPDIR/stderr"
}

fresh
OPSHOST_KILL_LOG=$PWD/points run run "${fleet[@]}"
exits 0 "an undisturbed run"
mapfile -t numbers < <(grep -nE '^(journal\.synced|shard\.|change\.answered)' points | cut -d: -f1)
holds "it has points" test "${#numbers[@]}" -gt 20
killed=0
for number in "${numbers[@]}"; do
  fresh
  OPSHOST_KILL_AT=$number run run "${fleet[@]}" 2>/dev/null
  [[ $status != 137 ]] || killed=$((killed + 1))
  take_on
  holds "the coordinator is killed at point $number" is_done
  are_marked h1
  holds "its Jobs are gone" has_no_job
done
holds "it was killed $killed times" test "$killed" -gt 20

fresh
mkdir -m 777 "$mounted/points"
sed -i -e 's#^      volumeMounts:#      env: [{name: OPSHOST_KILL_NEW, value: /points/passed}]\n&\n        - {name: points, mountPath: /points}#' \
  -e "s#^  volumes:#&\n    - {name: points, hostPath: {path: $mounted/points}}#" pod.yml
begin run "${fleet[@]}"
ends
take_on
holds "the shard is killed at each point" is_done
are_marked h1
holds "these were $(wc -l <"$mounted/points/passed")" test "$(wc -l <"$mounted/points/passed")" -gt 15
finish
