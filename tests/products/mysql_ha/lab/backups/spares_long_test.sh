#!/usr/bin/env bash
# mysql_ha.recover refuses before it touches a spare, and works on spares in unusual states.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/support.sh"
DB3=$LAB_HA_DIR/db3
backed_up

refusals() {
  local pid manifest
  pid=$(on db3 cat /run/mysqld/mysqld.pid) manifest=$(echo "$REPOSITORY"/backups/*/manifest.json)
  refused() { exits 5 "$1" && mentions "$1"; }
  # with_manifest FILTER WORDS
  with_manifest() {
    cp "$manifest" manifest.json && jq "$1" manifest.json >"$manifest"
    recover --before "$D"
    cp manifest.json "$manifest"
    refused "$2"
  }
  long run --yes mysql_ha.recover --target db1 --before "$D"
  refused "db1 is a writable member"
  long run --yes mysql_ha.recover --target db2 --before "$D"
  refused "db2 is a replica"
  long run --yes mysql_ha.recover --target db1 --servers db2 --before "$D"
  refused "db1 is no spare"
  recover --until "2027-03-01 14:05:00"
  refused "has no time zone"
  recover --before "$D" --backup none
  refused "has no backup none"
  with_manifest '.version = "5.6.1"' "Install that version"
  with_manifest '.data_size = 1e13' "Free space there"
  with_manifest '.checksum = "1"' "is damaged"
  with_manifest '.utc_offsets = "+0545 +0545"' "its time zone has the offsets"
  with_manifest '.variables.lower_case_table_names = "1"' "needs lower_case_table_names = 1"
  echo '{"the data of the spare": "keep it"}' >keep.json
  long run --answers keep.json mysql_ha.recover --target db3 --before "$D"
  refused "db3 keeps its data"
  same "the spare" "$pid a,b " "$(on db3 cat /run/mysqld/mysqld.pid) $(items db3) $(leftovers db3)"
}

stopped() {
  on db3 service mysql stop
  recover --before "$D"
  is_recovered "a stopped spare" a,b,c
}

without_data() {
  on db3 sh -c 'service mysql stop && find /var/lib/mysql -mindepth 1 -delete'
  long run mysql_ha.recover --target db3 --until latest
  is_recovered "an empty data directory, without a question" a,b,c,d
  on db3 sh -c 'service mysql stop && rm -r /var/lib/mysql'
  long run mysql_ha.recover --target db3 --before "$D"
  is_recovered "a missing data directory" a,b,c
}

without_login() {
  cp hosts.ini with-login.ini
  { grep -vE '^(db3|mysql_|\[hosts:vars)' with-login.ini | sed '/^user=/i [hosts:vars]' && grep ^db3 with-login.ini | sed '1i [hosts]' &&
    echo '[mysql:vars]' && grep ^mysql_ with-login.ini; } >hosts.ini
  recover --until latest
  is_recovered "a spare without a database login" a,b,c,d
  mv with-login.ini hosts.ini
}

other_options() {
  on db3 sh -c 'service mysql stop && install -d -o mysql /var/log/binary'
  printf '%s\n' '[mysqld]' 'log_bin = /var/log/binary/bin' 'event_scheduler = ON' 'replicate_ignore_table = app.item' \
    'replicate-wild-ignore-table = app.%' >"$DB3/etc/mysql/conf.d/test.cnf"
  sed -i '/^read_only/d; /^super_read_only/d' "$DB3/etc/mysql/my.cnf"
  on db3 service mysql start
  sql db3 'SET GLOBAL read_only = OFF; CREATE DATABASE errant'
  local old
  old=$(commit db3 'DROP DATABASE errant')
  sql db1 "SET GLOBAL event_scheduler = OFF;
    CREATE DEFINER = app EVENT app.tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO app.item (text) VALUES ('tick')"
  ha backup --from db1
  exits 0 "a backup of the primary, with an enabled event"
  add db1 e >/dev/null
  recover --until latest
  is_recovered "filters, the scheduler, an outer log and no read_only" a,b,c,d,e
  same "enabled events" 0/1 "$(sql db3 "SELECT CONCAT(SUM(status = 'ENABLED'), '/', COUNT(*)) FROM information_schema.events")"
  same "the GTID of the old log" "" "$(sql db3 "SELECT @@GLOBAL.$(is_mariadb && echo gtid_binlog_state || echo gtid_executed)" | grep -F "$old")"
}

run_cases refusals stopped without_data without_login other_options
