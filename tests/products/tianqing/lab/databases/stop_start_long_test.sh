#!/usr/bin/env bash
# The data of real Redis and PostgreSQL servers survives a stop and a start, by units and by the product's scripts. Each server
# has data that only a clean shutdown keeps, and one needs longer for it than its unit allows.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/stop.sh"

client() { on data1 "cd / && LD_LIBRARY_PATH=/opt/databases/usr/lib/x86_64-linux-gnu /opt/databases/usr/$*"; }
redis() { client "bin/redis-cli -p $*"; }
postgres() { client "lib/postgresql/15/bin/psql -h /tmp -p 25432 -U postgres -qAtc \"$1\""; }
# write NAME: PostgreSQL empties an unlogged table after a crash. The delay makes Redis save for at least 4 s.
write() {
  redis 16379 DEBUG POPULATE 100 "$1"
  redis 16379 CONFIG SET rdb-key-save-delay 40000
  redis 16380 RPUSH names "$1"
  postgres "CREATE UNLOGGED TABLE IF NOT EXISTS note (text TEXT); INSERT INTO note VALUES ('$1')"
} >/dev/null
contents() { echo "$(redis 16379 DBSIZE) keys; $(redis 16380 LRANGE names 0 -1 | paste -sd ,); $(postgres 'TABLE note' | paste -sd ,)"; }

what="a plain stop by systemd"
write lost
on data1 'systemctl stop redis16379; systemctl kill --signal KILL postgres25432; systemctl stop postgres25432
  systemctl start redis16379 postgres25432'
same "what a kill leaves" "0 keys; lost; " "$(contents)"

write units
procedure run stop --way units
exits 0 "a stop by units"
same "what runs" "$stopped" "$(running)"
procedure run start
exits 0 "the start"
same "the data" "100 keys; lost,units; units" "$(contents)"

write scripts
procedure run stop --way scripts
exits 0 "a stop by scripts"
same "what runs" "$stopped" "$(running)"
procedure run start
exits 0 "the start after it"
same "the data" "200 keys; lost,units,scripts; units,scripts" "$(contents)"

# Redis refuses to exit while it cannot save.
write unsaved
on data1 chmod 0555 /qaxdata/s/services/redis16379
procedure run stop --way units
exits 2 "a Redis that cannot save"
holds "it names the unit" grep -qF 'stop redis16379" waited' "$TMPDIR/stderr"
same "its keys" 300 "$(redis 16379 DBSIZE)"
on data1 chmod 0755 /qaxdata/s/services/redis16379
redis 16379 CONFIG SET rdb-key-save-delay 0 >/dev/null
redis 16379 SHUTDOWN
long resume --yes last
exits 0 "the resume after the repair"
procedure run start
exits 0 "the last start"
same "the data" "300 keys; lost,units,scripts,unsaved; units,scripts,unsaved" "$(contents)"
same "what runs in the end" "$before" "$(running)"
finish
