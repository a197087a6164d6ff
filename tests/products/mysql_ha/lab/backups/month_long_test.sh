#!/usr/bin/env bash
# 30 days of timers without an operator, with kills, a full disk and restarts: one MariaDB server, or the aged MySQL
# cluster. A day lasts as long as its jobs, and `keep` follows, so that it always covers the last seven days.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/traps.sh"
RANDOM=${MONTH_SEED:-1}
new_cluster
host=db2
if is_mariadb; then host=db1 && single_server log_bin=bin; fi
mkdir repository
mount -t tmpfs -o size=2g repository repository
trap 'umount -l "$REPOSITORY"' EXIT
sql db1 'CREATE TABLE app.place (id INT PRIMARY KEY AUTO_INCREMENT, x FLOAT, seen DATETIME(6))'
CONTENTS="SELECT CONCAT(COUNT(*), ' ', COALESCE(SUM(CRC32(CONCAT(id, x * 1e0, seen))), 0)) FROM app.place"
TEST=(--if-locked replace mysql_ha.restore_test --target "$host" --into /var/lib)
began=() points=()

work() {
  local before gtid
  before=$(sql db1 "$CONTENTS")
  gtid=$(commit db1 "BEGIN; UPDATE app.place SET x = x / 3 WHERE id % 4 = $((RANDOM % 4));
    INSERT INTO app.place (x, seen) VALUES ($RANDOM / 7e0, NOW(6)); COMMIT")
  ((day < 24)) || points+=("$gtid $before")
}
changes_in() { grep -rhs --include=journal.jsonl '"k":"intent"' state | grep -cF "\"step\":\"$1\"" || true; }
# kill_in STEP WORDS...: unlike killed_in, it keeps the earlier runs.
kill_in() {
  local known
  known=$(changes_in "$1")
  start run "${@:2}"
  while [[ $(changes_in "$1") == "$known" ]]; do kill -0 "$started" && sleep 0.02 || return 1; done
  kill_started
}
# The transfer of a killed backup runs to its end, and the next backup is refused meanwhile.
nothing_is_received() { ! pgrep -f 'exec 9>>backup.lock' >/dev/null; }

for day in {1..30}; do
  echo "== day $day, at $SECONDS s"
  began[day]=$(date +%s)
  ((day < 8)) || use_repository "keep = '$((began[day] - began[day - 7]))s'"
  ! is_mariadb || sed -i 's/lossless = true, //' site.lua
  work
  case $day in
    3 | 17 | 26) kill_in copy mysql_ha.backup ;;
    9 | 23) kill_in publish mysql_ha.backup ;;
    12 | 28)
      cat /dev/zero >repository/filler 2>/dev/null && not_ok "the disk is not full"
      ha archive_logs
      exits 2 "archive_logs on a full disk"
      # Whether it succeeds depends on what has expired.
      ha backup
      rm repository/filler
      ;;
    *) succeeds backup ;;
  esac
  work
  case $day in
    5 | 25)
      on db1 service mysql restart
      succeeds heal
      ;;
    7 | 21) kill_in replay "${TEST[@]}" ;;
    14 | 29)
      long run "${TEST[@]}"
      exits 0 "the restore test"
      ;;
  esac
  succeeds archive_logs
  wait_until nothing_is_received
done

succeeds status
holds "old backups have expired" test "$(backup_names | wc -l)" -le 10
same "leftovers" "" "$(leftovers "$host")$(find repository -name '*.part*')"
for _ in {1..10}; do
  index=$((RANDOM % ${#points[@]}))
  read -r gtid expected <<<"${points[index]}"
  points=("${points[@]:0:index}" "${points[@]:index+1}")
  succeeds recover --target "$host" --into /var/lib --before "$gtid"
  same "the rows before $gtid" "$expected" "$(privately "$host" "$CONTENTS")"
  follow "$host" shutdown
done
finish
