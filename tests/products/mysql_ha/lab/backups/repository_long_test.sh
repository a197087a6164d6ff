#!/usr/bin/env bash
# Gaps, damaged files and retention, and servers whose files cannot simply be copied.
# shellcheck disable=SC2317  # run_cases calls the functions
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/traps.sh"

gap_and_damage() {
  local d in_gap after log backup
  succeeds backup
  add db1 c >/dev/null
  succeeds archive_logs
  d=$(add db1 d)
  succeeds archive_logs
  cp -a "$REPOSITORY" intact
  log=$(grep -l "VALUES ('c')" "$REPOSITORY"/logs/* || find "$REPOSITORY"/logs -type f ! -name '*.json' -printf '%T@ %p\n' |
    sort | tail -n 2 | head -n 1 | cut -d ' ' -f 2)
  backup=$(echo "$REPOSITORY"/backups/*/data.*)
  damaged() {
    refuses "$1" --before "$d"
    cp -a intact/. "$REPOSITORY"
  }
  printf XXXX | dd of="$log" bs=1 seek=300 conv=notrunc status=none && damaged "is damaged"
  rm "$log" && damaged "is missing"
  rm "$log.json" && damaged "has a gap"
  truncate -s 20 "$log.json" && damaged "is damaged"
  echo '{}' >"$log.json" && damaged "is damaged"
  truncate -s -1 "$backup" && damaged "is damaged"

  in_gap=$(add db1 e)
  wait_until has_items db2 a,b,c,d,e
  purge db1 && purge db2
  after=$(add db1 f)
  ha archive_logs
  exits 2 "a gap that nobody can fill"
  mentions "no backup leads to the present state"
  ha backups --json
  exits 2 "backups with that gap"
  same "windows and gaps" "1 1" "$(json '"\(.windows | length) \(.gaps | length)"')"
  refuses "no usable log" --before "$in_gap"
  refuses "has a gap" --before "$after"
  refuses "has a gap" --until latest
  ha status --prometheus
  holds "the gauge of the gap" grep -q '^mysql_ha_archive_gap.* 1$' "$TMPDIR/stdout"
  ha status
  exits 2 "status with that gap"
  succeeds backup
  succeeds status
  add db1 g >/dev/null
  succeeds archive_logs
  succeeds backups --json
  same "windows and gaps" "2 1" "$(json '"\(.windows | length) \(.gaps | length)"')"
  recovers a,b,c --before "$d"
}

retention() {
  local tested d
  use_repository "keep = '1s'"
  succeeds backup
  add db1 c >/dev/null
  next_second >/dev/null
  succeeds backup
  tested=$(backup_names | tail -n 1)
  recover --until latest --test
  exits 0 "a restore test"
  d=$(add db1 d)
  succeeds backup
  add db1 e >/dev/null
  wait_until is_after $(($(date +%s) + 1))
  succeeds backup
  same "the kept backups" "3 $tested" "$(backup_names | wc -l) $(backup_names | head -n 1)"
  add db1 f >/dev/null
  recovers a,b,c,d,e,f --until latest
  recovers a,b,c,d,e,f --until latest --backup "$tested"
  succeeds backups --table app.item --json
  same "the oldest kept transaction" "$d" "$(json '.transactions[0].gtid')"
}

myisam() {
  allow_dumps
  sql db1 "CREATE TABLE app.old (id INT PRIMARY KEY) ENGINE = MyISAM; INSERT INTO app.old VALUES (1)"
  add db1 c >/dev/null
  wait_until has_items db2 a,b,c
  if ! is_mariadb; then
    ha backup --method clone
    exits 5 "a clone with a MyISAM table"
  fi
  succeeds backup
  sql db1 "INSERT INTO app.old VALUES (2)"
  recovers a,b,c --until latest
  same "its rows" 3 "$(sql db3 'SELECT SUM(id) FROM app.old')"
}

encrypted() {
  # The lab's other servers do not start with such a plugin.
  [[ $LAB_HA_VERSION == 10.11 ]] || return 0
  local host
  allow_dumps
  options plugin_load_add=file_key_management file_key_management_filename=/etc/mysql/keys encrypt_binlog
  for host in db3 db2 db1; do
    echo "1;$(printf '%064d' 7)" >"$LAB_HA_DIR/$host/etc/mysql/keys"
    on $host service mysql restart
  done
  sql db1 'SET GLOBAL read_only = OFF'
  sql db2 'STOP SLAVE; START SLAVE'
  sql db1 'ALTER TABLE app.item ENCRYPTED = YES'
  ha backup
  exits 5 "a backup of an encrypted server"
  mentions "plain_text"
  use_repository "plain_text = true"
  succeeds backup
  add db1 c >/dev/null
  recovers a,b,c --before "$(add db1 d)"
  "$LAB_COMMAND" mend
}

run_cases gap_and_damage retention myisam encrypted
