#!/usr/bin/env bash
# The rollback of ensure.container finds what others have deleted or replaced before it removes a running container.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/replacement/replacement.sh"

picture() { docker ps -a --filter name=rep- --format '{{.Names}} {{.Image}} {{.State}}' | sed 's/old-[0-9a-f]*/old/' | sort | xargs; }
docker network create rep-net >/dev/null
start rep-a
start rep-b --network rep-net
start rep-c
start rep-d
steps "$(container rep-a "image = 'rep:2'") $(container rep-b "image = 'rep:2', network = 'bridge', replace = true")
  $(container rep-c "image = 'rep:2'") $(container rep-d "image = 'rep:2'")"
long run p.lua
exits 0 "four upgrades"
docker rm "$(docker ps -aq --filter name=rep-a.old)" >/dev/null
docker network rm rep-net >/dev/null
docker rm -f rep-c >/dev/null
start rep-c --label theirs
found=$(picture)

long resume --rollback last
exits 2 "the rollback"
mentions "was deleted"
mentions "the network rep-net of the old container was deleted"
mentions "somebody else has replaced it"
same "the containers" "$found" "$(picture)"

long resume --rollback --obstacles restore last
exits 7 "the rollback of what can come back"
same "the containers" "rep-a rep:2 running rep-b rep:2 running rep-b.old rep:1 exited rep-c rep:1 running rep-c.old rep:1 exited \
rep-d rep:1 running" "$(picture)"
same "the other container" exited "$(docker ps -a --filter label=theirs --format '{{.State}}')"
finish
