#!/usr/bin/env bash
# release.lua with Compose and MariaDB. Its undo drops the database and then restores it; no order is ever lost.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/shop.sh"

readonly OLD="orders; 1 kettle 2 lamp 3 chair" NEW="invoices orders; 1 KETTLE 2 LAMP 3 CHAIR"
database() { echo "$(sql 'SHOW TABLES FROM shop' | xargs); $(sql 'SELECT * FROM shop.orders' | xargs)"; }
health() { get -f "http://$LAB_DK1:8080/cgi-bin/health" || echo down; }
# serves RELEASE DATABASE
serves() {
  same "the application" "release $1" "$(health)"
  same "the database" "$2" "$(database)"
  same "the tag" "TAG=$1" "$(on dk1 'cat /srv/shop/.env')"
}

fault dk1 migration-fails
long run release.lua --tag 2 --on-failure rollback
holds "a failed migration fails the run" test "$status" != 0
mentions "lock wait timeout"
serves 1 "$OLD"
repair dk1 migration-fails
long plan --save plan.json release.lua --tag 2
exits 10 "the plan of the next attempt"
long run --as-planned plan.json
exits 0 "it meets no table of the failed one"
serves 2 "$NEW"
long resume last --rollback --yes
exits 0 "the rollback of a finished release"
serves 1 "$OLD"

afresh
fault dk1 release-2-unhealthy
long run release.lua --tag 2
exits 2 "the new release is not healthy"
repair dk1 release-2-unhealthy
long resume last
exits 0 "the resume does not migrate again"
serves 2 "$NEW"

# The restore fails after the drop.
on node1 'mv /var/backups /var/hidden'
long resume last --rollback --yes
exits 2 "a rollback without its dump"
same "the application" down "$(health)"
on node1 'mv /var/hidden /var/backups'
long resume last --rollback --yes --in-doubt retry
exits 0 "the rollback with its dump"
serves 1 "$OLD"

migrates() { [[ -n $(sql "SHOW TABLES FROM shop LIKE 'invoices'") ]]; }
for signal in TERM KILL; do
  afresh
  fault dk1 migration-hangs
  interrupted $signal migrates run release.lua --tag 2
  holds "SIG$signal ends the run" test "$status" != 0
  same "the application during the migration" down "$(health)"
  repair dk1 migration-hangs
  long resume last
  exits 0 "the resume after SIG$signal asks nothing"
  serves 2 "$NEW"
done
finish
