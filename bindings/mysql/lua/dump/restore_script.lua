-- The shell script of mysql.restore.

-- Arguments: FILE SIZE SHA256, then those of mysql. An empty SIZE or SHA256 is not checked. Variables: database,
-- only_database, position, check_only, compact, drop_definers, replace, and those of seed_variables. All checks are
-- made here, because a resume that finds the script's result must not repeat them on the restored server.
return [==[
client=$(command -v mysql || command -v mariadb) || exit 69
file=$1 size=$2 sum=$3
shift 3
[ ! -e "$file" ] || [ -f "$file" ] || { echo "it is not a regular file" >&2; exit 66; }
exec 8<"$file" || exit 66
seen=$(stat -Lc %s "$file")
[ -z "$size" ] || [ "$seen" = "$size" ] || { echo "size $seen"; exit 70; }
format=$(format_of "$file")
case $format in
  plain) ;;
  gzip | zstd | xz | bzip2 | lz4) need "$format" ;;
  *) echo "format $format"; exit 67
esac
read_dump "$file"
[ -z "$(fact damaged)" ] || exit 68
[ -n "$(fact complete)" ] || { echo "header $(fact header)"; exit 65; }
if [ -n "$sum" ]; then
  read=$(sha256sum <"$file")
  [ "${read%% *}" = "$(printf %s "$sum" | tr A-F a-f)" ] || { echo "sum ${read%% *}"; exit 71; }
fi
refuse() { printf '%s\n' "$2"; exit "$1"; }
[ -z "$(fact foreign)" ] || refuse 75 "$(printf '%s\n' "$facts" | grep -E '^(foreign|qualified) ')"
if [ -n "$replace" ]; then
  [ -z "$(fact restarts)" ] || refuse 86 "restarts $(fact restarts | head -n 1)"
  # mysqldump escapes NUL bytes. A crash or a sparse copy leaves them in place of the data.
  [ -n "$sum" ] || [ "$(unpack <"$file" 2>/dev/null | tr -cd '\000' | head -c 1 | wc -c)" -eq 0 ] || exit 86
  [ -n "$(fact drop)" ] && [ -z "$(fact not_created)" ] || refuse 87 "not_created $(fact not_created | head -n 1)"
fi

# A table is dropped before it is created, so a statement that the server refuses loses it. Find those first.
echo "checking yes"
server=$(read_by_client "$@" --skip-column-names --execute='SELECT VERSION(), @@max_allowed_packet' &&
  echo "tls $no_tls") || exit
no_tls=${server##*tls }
ask() { sql=$1; shift; read_by_client "$@" --skip-column-names --execute="$sql"; }
case $server in
  *MariaDB*) product=mariadb ;;
  *) product=mysql; [ -z "$(fact generated)" ] || refuse 72 "fault generated $(fact generated)"
esac
longest=$(fact longest) packet=$(printf '%s\n' "$server" | head -n 1 | cut -f 2)
splits=
if [ -n "$longest" ] && [ "${longest% *}" -gt "$packet" ]; then
  longest=$(unpack <"$file" | split_values measure)
  [ "${longest% *}" -le "$packet" ] || refuse 76 "longest $longest $packet"
  splits=yes
fi
if [ -n "$(fact setting)" ]; then
  answer=$(ask "$(fact setting | sed 's/.*/SET &;/')" "$@" 2>&1) || case $answer in
    *'ERROR 1273 '* | *'ERROR 1231 '*)
      refuse 77 "$(printf '%s\n' "$answer" | sed -n 's/^ERROR [^:]*:/setting/p')"
  esac
fi
repairs=$(fact repair)
if [ -n "$(fact versions)" ]; then
  # The server accepts the times of rows only from a session that may set its clock.
  answer=$(ask 'SET system_versioning_insert_history = 1, timestamp = 1' "$@" 2>&1) ||
    refuse 82 "$(printf '%s\n' "$answer" | sed -n 's/^ERROR [^:]*:/versions/p')"
  # A row is current if it ends at the server's last TIMESTAMP, which MariaDB 11.5 has moved. A newer server would
  # take all rows of an older one for deleted.
  own='2038-01-19 03:14:07' other='2106-02-07 06:28:15'
  is_newer=$(ask 'SELECT FROM_UNIXTIME(4294967295) IS NOT NULL' "$@")
  [ "$is_newer" = 0 ] || { older=$own own=$other; other=$older; }
  # A dump without a time zone is read in that of the session. The conversion below is right only in UTC.
  if [ -n "$(fact local_end)" ]; then
    limit=$own
    [ -n "$compact" ] && [ -z "$(fact header)" ] ||
      limit=$(ask 'SELECT COALESCE(FROM_UNIXTIME(4294967295), FROM_UNIXTIME(2147483647))' "$@")
    convertible=$limit
    [ "$limit" != "$own" ] || convertible=$other
    wrong=$(fact local_end | sed -e "/^$limit /d" -e "/^$convertible /d" | head -n 1)
    [ -z "$wrong" ] || refuse 85 "local_end $limit $wrong"
  fi
  inner=$(fact "inner_end ${other%%-*}" | head -n 1)
  [ -z "$inner" ] || refuse 84 "inner_end $inner"
  repairs=$(echo "$repairs"; fact "last_end ${other%%-*}" | sed "s|\$|s/,'$other.999999')/,'$own.999999')/g|")
fi
if [ -n "$(fact definer)" ]; then
  grants=$(ask 'SELECT CURRENT_USER(); SHOW GRANTS' "$@")
  if ! printf '%s\n' "$grants" |
    grep -E '^GRANT .*(ALL PRIVILEGES|SUPER|SET USER|SET_USER_ID|SET_ANY_DEFINER).* ON \*\.\*' >/dev/null; then
    other=$(fact definer | grep -Fvx -e "$(printf '%s\n' "$grants" | head -n 1)" | head -n 1)
    [ -z "$other" ] || [ -n "$drop_definers" ] || refuse 78 "definer $other"
    [ -z "$(fact program)" ] || [ "$(ask 'SELECT @@log_bin AND NOT @@log_bin_trust_function_creators' "$@")" != 1 ] ||
      exit 81
  fi
fi

log=$(fact unlogged | sed 's/yes/ unlogged/') edits= session=
unreplicated=$(fact unlogged)$(fact purges)
case $position in seed | ignore)
  edits="$(fact switch | sed 's|$|s/^/-- /|')
$without_position"
  unreplicated=$(fact inseparable)
  [ -n "$unreplicated" ] || log=
esac
case $position in seed | keep) unreplicated=; esac
[ -z "$unreplicated" ] || [ "$(ask 'SELECT @@log_bin' "$@")" = 0 ] ||
  refuse 83 "unlogged $(fact inseparable | sed 's/yes/inseparable/')"
if [ "$position" = seed ]; then
  gtids=$(fact position | head -n 1)
  [ "${gtids%% *}" = "$product" ] || refuse 74 "product ${gtids%% *}"
  [ -z "$(fact late)" ] || refuse 74 "product late"
  gtids=${gtids#* } history=$(fact history | head -n 1)
  had=$(ask "$history_query" "$@")
  [ -z "$had" ] || [ -n "$discard_history" ] || refuse 79 "history $had"
  # Events must run only on the primary.
  edits="/^\\/\\*!50106 CREATE/s/ PRESERVE ENABLE / PRESERVE DISABLE ON $replica_word /
$edits"
  log=" unlogged" session="sql_log_bin = 0,"
fi
list_replaced() { fact drop | head -n 200 | sed 's/^[0-9]* /replaced /'; }
[ -z "$check_only" ] || { list_replaced; echo "done $seen$log"; exit; }
# The position is set last: after a failure the server must not claim the dump's transactions, nor its earlier ones.
[ "$position" != seed ] || ask "$forget" "$@"

# Each database is dropped in the line that creates it: with the dump's settings for foreign keys and the binary log,
# and only after the databases before it were loaded. The first CREATE fails if the account could not create it again.
drop='s/^CREATE DATABASE [^`]*\(\(`[^`]*`\)\{1,\}\)/CREATE DATABASE IF NOT EXISTS \1; DROP DATABASE \1; &/'
[ -z "$replace" ] || edits="$(fact drop | while read -r line _; do printf '%s%s\n' "$line" "$drop"; done)
$edits"
# The client of a killed run may still be loading, and would add its rows to the new tables. Galera has no such locks.
if [ -n "$replace" ] && ! ask "SHOW VARIABLES LIKE 'wsrep_on'" "$@" | grep 'ON$' >/dev/null; then
  lock=$(fact drop | sed 's/^[0-9]* //' | cksum)
  session="$session @opshost_lock = GET_LOCK('opshost restore $lock', 31536000),"
fi
[ -z "$repairs" ] || edits="$repairs
$edits"
if [ -n "$drop_definers" ]; then
  for name in '`[^`]*`' '"[^"]*"'; do
    for start in 'CREATE ' '/\*!50013 ' '/\*!50[0-9]* CREATE\*/ /\*!50[0-9]* '; do
      edits="s|^\\($start\\)DEFINER=$name\\(@$name\\)\\{0,1\\}|\\1|
$edits"
    done
  done
fi
# MySQL 8.4 keeps a foreign key to a non-unique key in an upgrade, but by default refuses to create it.
if [ "$product" = mysql ] && ask 'SET restrict_fk_on_non_standard_key = OFF' "$@" >/dev/null 2>&1; then
  session="$session restrict_fk_on_non_standard_key = OFF,"
fi
# By default the client removes the comments from triggers, routines and events.
[ -z "$(fact bodies)" ] || set -- --comments "$@"
# --compact leaves out these settings, but its values still need them.
[ -z "$compact" ] || [ -n "$(fact header)" ] || session="$session time_zone = '+00:00', foreign_key_checks = 0,
  sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES',"
# MariaDB's dumps of 2024 begin with a command that other clients refuse. It forbids client commands, as --binary-mode
# does too.
sandbox='/*!999999\- enable the sandbox mode */'
if unpack <"$file" 2>/dev/null | head -c 64 | grep -F -e "$sandbox" >/dev/null; then
  edits="1s/^[^ ]*999999.- enable the sandbox mode ..//
$edits"
fi
# With --binary-mode the client keeps the CR of a line's end, also in a DELIMITER.
[ -z "$(fact crlf)" ] || edits="s/$(printf '\r')\$//
$edits"
# The server's init_connect may replace the character set, and not every file has a SET NAMES of its own.
session="SET $session character_set_client = utf8mb4, character_set_results = utf8mb4, collation_connection =
  IF(@@character_set_connection = 'utf8mb4', @@collation_connection, COLLATION(_utf8mb4''))"
unread='the dump could not be read to its end'
send() { run_client --init-command="$session" "$@"; }
load() {
  if [ -n "$splits" ]; then
    { unpack <&8 || echo "$unread" >&2; } | { sed -e "$edits" || echo "$unread" >&2; } |
      { split_values write || echo "$unread" >&2; } | send "$@"
  elif [ -n "$edits" ]; then
    { unpack <&8 || echo "$unread" >&2; } | { sed -e "$edits" || echo "$unread" >&2; } | send "$@"
  elif [ "$format" != plain ]; then
    { unpack <&8 || echo "$unread" >&2; } | send "$@"
  else
    send "$@" <&8
  fi
}
place() { sed -n "s/^pos:[^0-9]*\\([0-9]*\\)/\\1 $seen/p" /proc/self/fdinfo/8; }
echo "checking no"
begin_report
trap end_report EXIT
code=0
answer=$(load "$@" 2>&1 >/dev/null) || code=$?
case $code:$answer in
  0:*"$unread"*) printf '%s\n' "$answer" >&2; echo "at $(place)"; exit 1 ;;
  0:*) ;;
  *)
    printf '%s\n' "$answer" | grep -av -e "$unread" -e ': Broken pipe' >&2 || :
    echo "at $(place)"
    fact drop | head -n 200 | sed 's/^/drop /'
    printf 'lines %s\ntables %s\n' "$(fact lines)" "$(fact tables)"
    stop_at=$(printf '%s\n' "$answer" | sed -n 's/^ERROR [0-9]* ([0-9A-Z]*) at line \([0-9]*\).*/\1/p' | tail -n 1)
    if [ -n "$stop_at" ]; then read_dump "$file" 2>/dev/null; fact reached | sed 's/^/reached /'; fi
    exit "$code"
esac
list_replaced
if [ "$position" = seed ]; then
  # A dump of the database mysql has the accounts, and the table in which the server keeps its GTIDs.
  # Before MySQL 8 it also has the table of events, with their status on the primary.
  if fact database | grep -x mysql >/dev/null; then
    case $product:$server in mariadb:* | *:5.*)
      forget="UPDATE mysql.event SET status = 'SLAVESIDE_DISABLED' WHERE status = 'ENABLED'; $forget"
    esac
    forget="SET sql_log_bin = 0; FLUSH PRIVILEGES; $forget"
  fi
  if [ "$product" = mysql ]; then
    claim=${gtids:+"SET GLOBAL gtid_purged = '$gtids'"}
  else
    claim="${logs:+"SET GLOBAL gtid_binlog_state = '$history${history:+${gtids:+,}}$gtids';"}
      SET GLOBAL gtid_slave_pos = '$gtids'"
  fi
  ask "$forget; $claim" "$@" || exit 80
  echo "position $gtids"
fi
echo "done $seen$log"
]==]
