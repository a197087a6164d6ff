#!/usr/bin/env bash
# hotdb.doctor confirms the lab's site, and names what differs or is unknown. A procedure refuses the same.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

doctor() { long run --inventory "${1:-$LAB_HOTDB_INVENTORY}" hotdb.doctor; }
reports() { holds "it reports: $1" grep -qF -- "- $1" "$TMPDIR/stdout"; }

doctor
exits 0 "the lab's site"
holds "all is confirmed" grep -qxF 'All assumptions that can be checked without a change are confirmed.' "$TMPDIR/stdout"

grep -v hotdb_config_ "$LAB_HOTDB_INVENTORY" >default_accounts.yml
long run --inventory default_accounts.yml hotdb.facts
exits 0 "hotdb.facts with the accounts of a default installation"
holds "it shows the pair" grep -qF "Pair: $LAB_HOTDB_VIP is on hotdb1" "$TMPDIR/stdout"

mkdir -p own/hotdb
echo 'return { times = { node_start = "20 minutes" }, programs = { listener = { process = "Other" } } }' >own/hotdb/site.lua
"$LAB_COMMAND" break hotdb foreign-answers hotdb2 >/dev/null
"$LAB_COMMAND" break hotdb sudo-password hotdb3 >/dev/null
OPSHOST_SCRIPTS=$PWD/own doctor default_accounts.yml
exits 2 "a site that differs"
reports 'timeouts differs: times.node_start is "20 minutes" (change times in hotdb.site)'
reports 'root on hotdb3 is unknown'
reports 'processes on hotdb4 differs: listener: no process of it is left, but its listener port 3330 answers'
reports 'manager port on hotdb2 is unknown: hotdb2: the output of show @@session has an unknown format: "columns session, state"'
reports 'config account on hotdb1 is unknown: the password of config'
reports 'config account on hotdb4 differs'

procedure run pair.switch --nodes hotdb1,hotdb2
exits 5 "a procedure that depends on the manager port"
holds "it names the assumption" grep -qF 'manager port on hotdb2 is unknown' "$TMPDIR/stderr"
same "its changes" "" "$(changes_of last)"
finish
