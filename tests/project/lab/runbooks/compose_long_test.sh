#!/usr/bin/env bash
# The Compose runbook with bad releases and kills. The migration never runs twice, and no order is lost.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/compose.sh"

add_health_check
long run "${RELEASE[@]}" --tag 9
exits 2 "an image that cannot be pulled"
same "the application" "release 1" "$(health)"
long resume last --rollback --yes
exits 0 "its rollback"

fault dk1 migration-fails
long run "${RELEASE[@]}" --tag 2
exits 2 "a failed migration"
mentions "lock wait timeout"
long resume last
mentions "--in-doubt"
long resume last --rollback --yes
exits 0 "its rollback"
serves 1 "$OLD"
repair dk1 migration-fails

fault dk1 release-2-unhealthy
long run "${RELEASE[@]}" --tag 2 --on-failure rollback --answer "$DISCARD"
mentions "the service web of /srv/shop is unhealthy"
serves 1 "$OLD"
repair dk1 release-2-unhealthy

migrates() { [[ -n $(sql "SHOW TABLES FROM shop LIKE 'invoices'") ]]; }
fault dk1 migration-hangs
interrupted KILL migrates run "${RELEASE[@]}" --tag 2
exits 137 "a kill during the migration"
same "the application" down "$(health)"
repair dk1 migration-hangs
long resume last
exits 0 "the resume asks nothing"
serves 2 "$NEW"

sql "INSERT INTO shop.orders VALUES (4, 'late order')"
on node1 'mv /var/backups /var/hidden'
long resume last --rollback --yes
exits 3 "a rollback asks about the late order"
same "the application" "release 2" "$(health)"
long resume last --rollback --answer "$DISCARD"
exits 2 "a rollback without its dump"
same "the database" "$NEW 4 late order" "$(database)"
on node1 'mv /var/hidden /var/backups'
long resume last --rollback --answer "$DISCARD"
exits 0 "the rollback with its dump"
serves 1 "$OLD"
holds "a dump has the late order" on node1 'zcat /var/backups/*-rollback.sql.gz | grep -q "late order"'
finish
