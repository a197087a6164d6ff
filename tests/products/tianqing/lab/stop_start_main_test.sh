#!/usr/bin/env bash
# A site is stopped by its units and started again: level by level, without the API server, which stops too, and with the same
# workloads as before. What does not end is waited for, and never killed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/stop.sh"

procedure plan stop --way units
exits 10 "a plan"
same "the units in it" 13 "$(grep -cE '^(application servers|databases and big data)/[a-z0-9]+/stop ' "$TMPDIR/stdout")"
same "what runs after it" "$before" "$(running)"

# A service of the BM platform stays. Meanwhile the API server has gone, as it does on a real site.
lab break tianqing bm-leaves-one
procedure run stop --way units
exits 2 "a service of the BM platform stays"
holds "it says which" grep -qF 'not closed: port 8123 on data1' "$TMPDIR/stderr"
same "databases that run meanwhile" "data1: mongodb27017 redis16379 redis16380 postgres25432 bm-clickhouse" "$(running | tail -n 1)"
lab mend tianqing bm-leaves-one
lab kill k8s-api

# A database that does not end, though its unit allows it a second.
lab break tianqing 27017-hangs
long resume --yes last
exits 2 "a database does not end"
holds "it says which" grep -qE 'the step "databases and big data/data1/stop mongodb27017" waited 15s for its .done. to be true; last seen: "changing"' "$TMPDIR/stderr"
lab mend tianqing 27017-hangs
long resume --yes last
exits 0 "a resume"
same "what runs" "$stopped" "$(running)"
same "how the database ended" "in peace" "$(on data1 cat /var/lib/port-27017.ended)"
procedure run stop --way units
exits 0 "a stop of a site that is stopped"
prints "tianqing is stopped already"

sed '/^        app3: /d' "$LAB_TIANQING_INVENTORY" >other.yml
LAB_TIANQING_INVENTORY=other.yml procedure run start
refusal "a start of a part" "the inventory differs from the one that tianqing.stop used: app3 is missing; give the same one, without --limit [procedure.refused]"
start_cluster
procedure run start
exits 0 "the start"
same "what runs after it" "$before" "$(running)"
holds "the console answers" on app1 nc -z 127.0.0.1 8080
same "settings that are left" "" "$(on data1 'find /run/systemd/system -name "*opshost*"')"
run_id=$(last_run)
procedure run start
exits 0 "once more"
prints "not checked: services of the BM platform other than port 8123 on data1, 9200 on data1; queries to the databases; a login to the console; the connections of clients
tianqing runs; run $run_id has brought it back"

# Machines that boot from snapshots do not start the services of the BM platform.
on data1 systemctl stop bm-elasticsearch
procedure run start
exits 0 "a start after a restore of snapshots"
holds "Elasticsearch listens" on data1 nc -z 127.0.0.1 9200
finish
