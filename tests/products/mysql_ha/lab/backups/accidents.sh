# shellcheck shell=bash
# Takes generated accidents back, and lets the model judge.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/traps.sh"

accidents() { /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/accidents.py" "$@"; }
listing() { sql "$1" "SELECT COUNT(*), SUM(CRC32(CONCAT_WS(',', reason, row_now))) FROM $2.left_rows"; }
replica_follows() {
  add db1 last >/dev/null
  holds "the replica has applied it" wait_until have_same_rows db1 db2
}

# take_generated_back FIRST LAST [plain]: these seeds share one run. It needs a backup.
take_generated_back() {
  local gtids command schema review
  # MySQL's applier computes generated columns again, so the private server needs the same zone.
  options "default_time_zone = '+08:00'"
  sql db1 "SET GLOBAL time_zone = '+08:00'"
  gtids=$(accidents cause "$@")
  ha recover --target db3 --into /var/lib --take-back "$gtids"
  exits 2 "the run, which leaves rows"
  command=$(cat "$TMPDIR/stdout" "$TMPDIR/stderr" | sed -n 's/^.*  on db1: //p')
  schema=$(grep -o 'take_back_[0-9]*' <<<"$command")
  holds "the list of the run" accidents listed "$schema"
  accidents disturb
  accidents beside "$LAB_HA_ON" db1 sh -c "$command"
  holds "the result" accidents restored "$schema"
  accidents beside "$LAB_HA_ON" db1 sh -c "$command"
  holds "a second time" accidents restored "$schema"
  review=/var/lib/opshost-$schema/review.sql
  [[ ! -e $LAB_HA_DIR/db1$review ]] || on db1 sh -c "${command%<*}<$review"
  holds "the statements for review" accidents reviewed
  replica_follows
  same "the list on the replica" "$(listing db1 "$schema")" "$(listing db2 "$schema")"
  same "leftovers" "" "$(leftovers db3)"
  sql db1 "SET GLOBAL time_zone = SYSTEM"
}
