#!/usr/bin/env bash
# Promotion rules in an inventory, and the metrics of status, which Prometheus' own client library parses.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
fresh
ORIGINAL=$LAB_HA_INVENTORY LAB_HA_INVENTORY=$PWD/hosts.ini
# rules DB1 DB2 DB3
rules() { sed "s/^db1 .*/& $1/; s/^db2 .*/& $2/; s/^db3 .*/& $3/" "$ORIGINAL" >hosts.ini; }
# metric NAME: SERVER=VALUE for each sample
metric() {
  /usr/bin/python3 -c 'import sys; from prometheus_client.parser import text_string_to_metric_families as parse
print(*[f"""{sample.labels.get("server", sample.labels["cluster"])}={sample.value:g}""" for family in parse(sys.stdin.read())
        for sample in family.samples if sample.name == "mysql_ha_" + sys.argv[1] and family.type == "gauge"])' "$1" <"$TMPDIR/stdout"
}

rules '' mysql_promotion=nevr ''
ha status
exits 1 "a misspelt rule"
mentions 'mysql_promotion of db2 is "nevr"; use prefer, avoid or never'

rules mysql_location=a 'mysql_location=b mysql_promotion=never' mysql_location=a
ha status
mentions "acknowledges, at b, promotion: never"
ha status --prometheus
exits 0 "metrics"
same "metrics" "@mysql=1 db1=1 db2=0 db3=0 db2=0 db3=0 db1=2 db2=0 db3=0" \
  "$(metric healthy) $(metric primary) $(metric errant) $(metric semi_sync_replicas)"
refuses "a switchover to an excluded server" "db2 has mysql_promotion=never" switchover --to db2
ha switchover
exits 0 "a switchover"
serves db3 1 db1 db2

rules '' mysql_maintenance=true ''
"$LAB_COMMAND" kill db2
ha status --prometheus
exits 0 "metrics of a problem"
same "metrics" "@mysql=0 db1=1 db2=0 db3=1 db1=0 db2=1 db3=0 db1=0 db3=1" \
  "$(metric healthy) $(metric up) $(metric maintenance) $(metric writable)"
ha switchover
exits 0 "a switchover while a host is off for maintenance"
serves db1 1 db3

fresh
rules '' '' mysql_promotion=prefer
q db3 'STOP SLAVE IO_THREAD'
insert db1 2
primary_dies
ha failover --yes
exits 0 "a failover to a preferred replica that lacks a write"
serves db3 1,2 db2

finish
