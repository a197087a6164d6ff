-- The shell script of mysql.dump, and the usual options of mysqldump.

-- Arguments: FILE, then those of mysqldump. Variables: only_tables, with_position, history, with_versions.
local SCRIPT = [[
client=$(command -v mysqldump || command -v mariadb-dump) || exit 69
file=$1 part=$1.part
shift
[ ! -d "$file" ] || { echo "$file is a directory" >&2; exit 73; }
format_for "$file"
# Routines and events belong to the database. A restore of some tables must not replace them.
[ -z "$only_tables" ] || for word; do
  shift
  case $only_tables:$word in
    yes:--routines | yes:--events) continue ;;
    yes:--) only_tables=names
  esac
  set -- "$@" "$word"
done
if [ -z "$with_position" ]; then
  # With GTIDs, MySQL's mysqldump writes them into the dump and switches the binary log off for the restore. That fails
  # on the original server, and on others the replicas would not get the data.
  if knows set-gtid-purged; then set -- --set-gtid-purged=OFF "$@"; fi
# MySQL's GTIDs match the snapshot only under the short global lock that --source-data takes.
elif knows source-data; then set -- --set-gtid-purged=ON --source-data=2 "$@"
elif knows set-gtid-purged; then set -- --set-gtid-purged=ON --master-data=2 "$@"
else set -- --gtid --master-data=2 "$@"
fi
# MariaDB and MySQL before 8.0 have no column statistics.
if knows column-statistics; then set -- --skip-column-statistics "$@"; fi
if [ -n "$with_versions" ] && knows dump-history; then set -- --dump-history "$@"; echo "versions yes"; fi
place() { stat -c %s "$part" 2>/dev/null || echo 0; }
note_position() {
  if [ -z "$with_position" ]; then cat; else sed -e "$without_position" -e "/^-- SET GLOBAL gtid_slave_pos=/a\\
-- SET GLOBAL gtid_binlog_state='$history';"; fi
}
begin_report
trap 'end_report; rm -f "$part"' EXIT
rm -f "$part"
if [ "$format$with_position" = plain ]; then
  read_by_client --result-file="$part" "$@"
else
  # Without pipefail, each stage reports its own failure. The last stage counts first, because it ends the others.
  codes=$({ { read_by_client "$@" || echo "$?" >&4; } | { note_position || echo 73 >&4; } |
    { pack >"$part" || echo 73 >&4; }; } 4>&1)
  case $codes in *73*) exit 73 ;; ?*) exit "$codes"; esac
fi
read_dump "$part"
[ "$(fact complete)$(fact damaged)" = yes ] || exit 65
# MariaDB ignores values for generated columns, MySQL refuses them.
kinds='missing generated'
if unpack <"$part" 2>/dev/null | head -n 8 | grep '^-- Server version.*MariaDB' >/dev/null; then kinds=missing; fi
for kind in $kinds; do
  [ -z "$(fact "$kind")" ] || { echo "fault $kind $(fact "$kind")"; exit 72; }
done
if [ -n "$with_position" ]; then
  # Some versions of MySQL's mysqldump read the GTIDs after the data.
  [ -n "$(fact position)" ] && [ -z "$(fact late)" ] || exit 74
  echo "position $(fact position | head -n 1)"
fi
sum=$(sha256sum <"$part")
size=$(stat -c %s "$part")
sync "$part"
mv -f "$part" "$file"
echo "done $size ${sum%% *}"
]]

return { text = SCRIPT, options = "--single-transaction --quick --routines --events --triggers --hex-blob "
  .. "--no-tablespaces --default-character-set=utf8mb4 --max-allowed-packet=1G" }
