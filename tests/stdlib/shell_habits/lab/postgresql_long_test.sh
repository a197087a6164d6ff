#!/usr/bin/env bash
# A PostgreSQL promotion fails, and the operator starts the old primary. The resume does not promote beside it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/stdlib/shell_habits/lab/incident.sh"

unit=postgresql@15-main data=/var/lib/postgresql/15/main
sql() { on "$1" 'cd /; runuser -u postgres -- psql -qAt -v ON_ERROR_STOP=1' <<<"$2"; }
rows() { sql "$1" 'select count(*) from orders'; }
standbys() { for server in node1 node2; do sql "$server" 'select pg_is_in_recovery()'; done | xargs; }
is_streaming() { [[ $(sql node2 'select status from pg_stat_wal_receiver') == streaming ]]; }

install_on_nodes postgresql
trap 'for name in node1 node2; do on "$name" "systemctl stop $unit; pg_dropcluster 15 main"; done' EXIT
for name in node1 node2; do
  on "$name" "[ -d $data ] || pg_createcluster 15 main >/dev/null
    pg_conftool set listen_addresses '*'
    echo 'host replication repl samenet trust' >>/etc/postgresql/15/main/pg_hba.conf
    systemctl restart $unit"
done
sql node1 'create role repl login replication; create table orders as select generate_series(1, 3) as id'
on node2 "cd /; systemctl stop $unit; rm -r $data
  runuser -u postgres -- pg_basebackup -h $LAB_NODE1 -U repl -D $data -R --checkpoint fast; systemctl start $unit"
eventually is_streaming

fail_once node2 pg_ctlcluster '*promote'
failing_run pg.lua --from node1 --to node2
on node1 "systemctl start $unit"
sql node1 'insert into orders select generate_series(4, 103)'
follow resume retry
asks continue
same "which servers are standbys while the old primary runs" "f t" "$(standbys)"
[[ $(standbys) == "f t" ]] || exit 1

# A clean shutdown sends all remaining WAL to a connected standby.
eventually is_streaming
on node1 "systemctl stop $unit"
follow resume retry
exits 0 "the resume after the old primary has stopped again"
same "which servers are standbys at the end" "t f" "$(standbys)"
same "the rows of both servers" "103 103" "$(rows node1) $(rows node2)"
finish
