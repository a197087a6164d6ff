#!/usr/bin/env bash
# If the client's error does not show which statements have run, the operator names the line.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/failed_sql/files.sh"

allowing() { procedure run upgrade.config_db --target hotdb1 --to 2.5.4 --sql "$file" --allow "$1"; }
question="run $file/where attempt 1 of $file stopped"

# --- a lost connection, and a resume ----------------------------------------------------------------------------------

write 'KILL CONNECTION_ID();' "$good"
allowing $file:4
exits 2 "the connection ends"
resume
exits 3 "--yes does not answer"
holds "it says why" grep -q "the statement was interrupted" "$TMPDIR/stdout" "$TMPDIR/stderr"
long resume --yes last --answer "$question=5"
exits 0 "the answer"
has_rows "each statement once" "1 2 9"
reset

# --- a stored procedure that fails halfway, and a new run -------------------------------------------------------------

write 'DELIMITER $$' "CREATE PROCEDURE half() BEGIN $good $bad END\$\$" 'DELIMITER ;' 'CALL half();'
allowing $file:5,$file:7
exits 2 "the call fails"
long abandon last --reason "a new run continues it"
exits 0 "abandoned"
allowing $file:5,$file:7
exits 3 "a new run asks"
long resume --yes last --answer "where $file stopped=8"
exits 0 "the answer"
has_rows "each statement once" "1 2 9"
config_sql hotdb1 'DROP PROCEDURE half'
reset

# --- a comment without a space, which the client skips ----------------------------------------------------------------

write '--（1）' "$bad"
allowing $file:4
exits 2 "the statement after the comment fails"
write '--（1）' "$good"
resume
exits 0 "the corrected file"
has_rows "it is not skipped" "1 2 9"
reset

# --- skip, for the failed statement and for the whole file ------------------------------------------------------------

write "$bad" "$good"
alone
same "offers to skip" 0 "$(grep -c -e =skip -e 'doubt skip' "$TMPDIR/stderr")"
long resume --yes last --in-doubt skip
exits 3 "skip asks what is left"
resume
exits 3 "the question stays"
long resume --yes last --answer "run $file/rest of $file after attempt 1=5"
exits 0 "the line after the failed statement"
has_rows "the rest has run" "1 2 9"
reset

alone
config_sql hotdb1 "$good INSERT INTO steps VALUES (9); INSERT INTO hotdb_schema_version VALUES (\"2.5.4\")"
long resume --yes last --answer "run $file=skip" --answer "run $file/rest of $file after attempt 1=end"
exits 0 "the rest was run by hand"
has_rows "each statement once" "1 2 9"
finish
