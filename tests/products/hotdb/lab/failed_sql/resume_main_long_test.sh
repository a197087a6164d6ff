#!/usr/bin/env bash
# SQL that fails halfway continues at the failed statement in a resume, also after a kill.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/failed_sql/files.sh"

# --- a resume ---------------------------------------------------------------------------------------------------------

write "$bad" "${bad/2/3}"
alone
exits 2 "SQL that fails halfway"
write "$good" && sed -i 's/(@one);/(7);/' $file
resume
exits 5 "a statement that has run is edited"
says "statement 3 in line 3 is not the same any more"
write 'DELETE FROM steps;'
resume
exits 5 "a correction that breaks running nodes"
write '-- corrected' "$good" 'BEGIN;' "${good/2/3}" "${bad/2/4}" 'COMMIT;'
resume
exits 2 "a second mistake, in a transaction"
sed -i 's/(m)/(n)/' $file
cp $file hotdb_config_2.5.4.old.sql
long plan --resume last
exits 10 "the plan of the resume"
resume
exits 0 "the corrected file"
has_rows "each statement once" "1 2 3 4 9"
rm hotdb_config_2.5.4.old.sql
reset

# --- encodings --------------------------------------------------------------------------------------------------------

write "INSERT INTO steps VALUES ('中文');"
iconv -f UTF-8 -t GBK $file >gbk && mv $file utf8 && mv gbk $file
alone
exits 5 "GBK"
says "$file:4 is not UTF-8"
same "its changes" "" "$(changes_of last)"
mv utf8 $file
resume
exits 0 "the converted file"
has_rows "its text" "1 9 中文"
reset

# --- a kill while the client runs -------------------------------------------------------------------------------------

# killed_in_sql: the file waits for a lock that is released after the kill.
killed_in_sql() {
  on hotdb1 "mariadb -e 'DO GET_LOCK(\"gate\", 60), SLEEP(600)'" 2>/dev/null &
  wait_until is_running 'DO GET_LOCK'
  "$OPSHOST" run --yes --inventory "$LAB_HOTDB_INVENTORY" hotdb.upgrade.config_db --target hotdb1 --to 2.5.4 \
    --sql $file --allow $file:4 </dev/null >/dev/null 2>&1 &
  local run=$!
  until is_running 'SELECT GET_LOCK'; do kill -0 $run; done
  kill -KILL $run
  config_sql hotdb1 "KILL $(session_of 'DO GET_LOCK')"
  wait 2>/dev/null
}
session_of() { config_sql hotdb1 "SELECT id FROM information_schema.processlist WHERE info LIKE \"$1%\""; }
is_running() { [[ -n $(session_of "$1") ]]; }
gate="SELECT GET_LOCK('gate', 600);"

write "$gate" "$bad"
killed_in_sql
write "$gate" "$good"
resume
exits 0 "a failure that the journal lacks"
has_rows "each statement once" "1 2 9"
reset

write "$gate" "$good"
killed_in_sql
echo "${good/2/5}" >>$file
resume
exits 5 "an edit of a file that has run"
write "$gate" "$good"
resume
exits 0 "a success that the journal lacks"
has_rows "each statement once" "1 2 9"
finish
