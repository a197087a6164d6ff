#!/usr/bin/env bash
# ensure.container after an earlier attempt: one that was killed, one that left a crash loop, and one that was edited.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/replacement/replacement.sh"

docker network create rep-further >/dev/null
reset() {
  remove_all
  start rep-main --restart always
  start rep-peer --network rep-further
  docker network connect --alias main rep-further rep-main
}
picture() { reaches rep-peer main && docker inspect -f '{{.State.Status}} {{.Config.WorkingDir}}' rep-main; }
steps "$(container rep-main "image = 'rep:1', cwd = '/bin', replace = true")"
keeps_promises true
same "a further network" "running /bin" "$after"
survives_every_kill

CRASHES="image = 'rep:1', restart = 'always', command = { 'sh', '-c', 'sleep 3; echo no licence; exit 3' }"
steps "$(container rep-loop "$CRASHES")"
long run p.lua
has_crashed() { [[ $(docker inspect -f '{{.State.Status}} {{.RestartCount}}' rep-loop) == "running "[1-9]* ]]; }
for attempt in 1 2 3; do
  wait_until has_crashed
  long run p.lua
  holds "run $attempt fails for a crash loop" test "$status" != 0
  mentions "no licence"
done

remove_all
first() { container rep-db "image = 'rep:1', volumes = { '/data' }, command = { 'sh', '-c', '$1' }"; }
steps "$(first 'echo orders >/data/file; exit 3')"
long run p.lua
mentions "exit code 3"
steps "$(first 'sleep 3000')"
long resume --edited last
exits 0 "a corrected second attempt"
same "the data of the first" orders "$(docker exec rep-db cat /data/file)"
finish
