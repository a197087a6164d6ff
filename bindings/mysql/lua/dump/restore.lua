-- mysql.restore
local native = ...

local client = native.internal("mysql/dump/client")
local replication = native.internal("mysql/replication")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")
local hidden = native.hidden("mysql")
local database_of, refuse_plain = hidden["Database:database"], hidden["Database:refuse_plain"]
local fail, said = client.fail, client.said

-- Arguments: FILE SIZE SHA256, then those of mysql. An empty SIZE or SHA256 is not checked. Variables: database,
-- only_database, position, check_only, and those of seed_variables. All checks are made here, because a resume that
-- finds the script's result must not repeat them on the restored server.
local SCRIPT = [==[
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
  gzip | zstd) need "$format" ;;
  *) echo "format $format"; exit 67
esac
read_dump "$file"
[ -z "$(fact damaged)" ] || exit 68
[ -n "$(fact complete)" ] || exit 65
if [ -n "$sum" ]; then
  read=$(sha256sum <"$file")
  [ "${read%% *}" = "$(printf %s "$sum" | tr A-F a-f)" ] || { echo "sum ${read%% *}"; exit 71; }
fi
refuse() { printf '%s\n' "$2"; exit "$1"; }
[ -z "$(fact foreign)" ] || refuse 75 "foreign $(fact foreign)"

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
[ -z "$longest" ] || [ "${longest% *}" -le "$packet" ] || refuse 76 "longest $longest $packet"
if [ -n "$(fact setting)" ]; then
  answer=$(ask "$(fact setting | sed 's/.*/SET &;/')" "$@" 2>&1) || case $answer in
    *'ERROR 1273 '* | *'ERROR 1231 '*)
      refuse 77 "$(printf '%s\n' "$answer" | sed -n 's/^ERROR [^:]*:/setting/p')"
  esac
fi
if [ -n "$(fact definer)" ]; then
  grants=$(ask 'SELECT CURRENT_USER(); SHOW GRANTS' "$@")
  if ! printf '%s\n' "$grants" |
    grep -E '^GRANT .*(ALL PRIVILEGES|SUPER|SET USER|SET_USER_ID|SET_ANY_DEFINER).* ON \*\.\*' >/dev/null; then
    other=$(fact definer | grep -Fvx -e "$(printf '%s\n' "$grants" | head -n 1)" | head -n 1)
    [ -z "$other" ] || refuse 78 "definer $other"
    [ -z "$(fact program)" ] || [ "$(ask 'SELECT @@log_bin AND NOT @@log_bin_trust_function_creators' "$@")" != 1 ] ||
      exit 81
  fi
fi

log=$(fact unlogged | sed 's/yes/ unlogged/') edits= session=
[ -z "$position" ] || log= edits=$without_position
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
[ -z "$check_only" ] || { echo "done $seen$log"; exit; }
# The position is set last: after a failure the server must not claim the dump's transactions, nor its earlier ones.
[ "$position" != seed ] || ask "$forget" "$@"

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
send() { "$client" --defaults-file=/dev/fd/9 $no_tls --init-command="$session" "$@"; }
load() {
  if [ -n "$edits" ]; then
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
    printf 'lines %s\ntables %s\n' "$(fact lines)" "$(fact tables)"
    stop_at=$(printf '%s\n' "$answer" | sed -n 's/^ERROR [0-9]* ([0-9A-Z]*) at line \([0-9]*\).*/\1/p' | tail -n 1)
    if [ -n "$stop_at" ]; then read_dump "$file" 2>/dev/null; fact reached | sed 's/^/reached /'; fi
    exit "$code"
esac
fact database | head -n 200 | sed 's/^/database /'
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

module.record("RestoreOptions", "How to restore", {
  { "database", "string", "the only database to restore into; a dump that names another one (USE) is refused. Default: "
    .. "those that the dump names, else the connection's" },
  { "position", '"seed"|"ignore"', "seed: make the server ready for replicate_from. The dump is loaded without the "
    .. "binary log and with its events disabled, and the server gets its GTID position. ignore: skip the dump's "
    .. "statements that set a position or switch the binary log off. Default: run the dump as it is" },
  { "discard_history", "boolean", "true: a seed may delete the server's binary logs and GTIDs", default = false },
  { "check_only", "boolean", "true: make the checks of this restore, and change nothing. The server may still be a "
    .. "replica", default = false },
  { "size", "integer", "expected size of the file in bytes, from its DumpResult" },
  { "sha256", "string", "expected checksum" },
  { "ca", "string", "file with trusted certificates, on the `via` host; required there with `tls`" },
  { "timeout", "duration", "timeout for the whole operation", default = "1h" },
  { "repeatable", "boolean", "true: a second restore ends in the same state, because the dump drops each table first",
    default = false },
  { "on_progress", "function", "called with the bytes read and the total, about once a second" },
})
module.record("RestoreResult", "The result of a restore", {
  { "size", "integer", "bytes of the file", required = true },
  { "binary_log", "boolean", "false: a seed, or the dump switches the binary log off (SET sql_log_bin = 0), as "
    .. "mysqldump does with GTIDs; then replicas do not get the restored data", required = true },
  { "position", "string", "after a seed: the GTIDs that the server has now" },
  { "duration", "duration", "how long it took", required = true },
})

module.error("mysql.restore", "mysql stopped in the middle of a dump",
  "fix the statement at err.detail.line; everything before that line was executed", "ClientFailure")
module.error("mysql.incomplete_dump", "a dump is incomplete, or has another size or checksum; nothing was sent",
  "create or copy the dump again")
module.error("mysql.incompatible_dump", "the server would refuse a part of the dump; nothing was sent",
  "change the dump, the server's setting or the account, as the message says")
module.error("mysql.other_database", "the dump changes another database than `database`; nothing was sent",
  "dump from a connection with that `database` and without `databases`, so that the dump names none")
module.error("mysql.cannot_seed", "the dump has no position for this server, or the server is in use; nothing was sent",
  "dump with `position = true`; call reset_replica() first; pass `discard_history = true` to replace a server's GTIDs")
module.error("mysql.dump_file", "a dump cannot be read", "check the path; with `via`, the file must be on that host")

--- Refuses a server that takes part in replication, and returns the variables of the script in its dialect.
---@param db table
---@param check_only boolean
---@return table<string, string>
local function seed_variables(db, check_only)
  local server = replication.server_of(db, {})
  if not replication.is_state_unknown() then
    local channel = not check_only and db:replica_channels()[1]
    if channel then
      fail(db, "mysql.cannot_seed", ("the server is a replica of %s:%s, and would apply its relay log to the restored "
        .. "data; nothing was sent. Call reset_replica() first"):format(channel.primary_host,
        tostring(channel.primary_port)))
    end
    local reader = db:query("SELECT host AS address FROM information_schema.processlist "
      .. "WHERE command LIKE 'Binlog Dump%'")[1]
    if reader then
      fail(db, "mysql.cannot_seed", ("the server is the primary of %s, which would not get the restored data; nothing "
        .. "was sent. Point that replica to another server first"):format(reader.address))
    end
  end
  if server.mariadb then
    local logs = db:one("SELECT @@log_bin AS logs").logs == 1
    return { replica_word = "SLAVE", logs = logs and "yes" or "",
      history_query = "SELECT CONCAT_WS(',', NULLIF(@@gtid_binlog_state, ''), NULLIF(@@gtid_slave_pos, ''))",
      forget = (logs and "RESET MASTER; " or "") .. "SET GLOBAL gtid_slave_pos = ''" }
  end
  local mode, is_new = db:one("SELECT @@GLOBAL.gtid_mode AS mode").mode, server.number >= 80200
  if mode ~= "ON" and not replication.is_state_unknown() then
    fail(db, "mysql.no_gtid", "gtid_mode is " .. mode .. "; nothing was sent")
  end
  return { replica_word = is_new and "REPLICA" or "SLAVE", history_query = "SELECT @@GLOBAL.gtid_executed",
    forget = is_new and "RESET BINARY LOGS AND GTIDS" or "RESET MASTER" }
end

local NO_POSITION = {
  [""] = "has no GTID position", late = "has a GTID position that was read after its data",
  mysql = "has a position of MySQL, which MariaDB cannot use",
  mariadb = "has a position of MariaDB, which MySQL cannot use",
}

--- By the script's exit code: the error code, what is wrong with the dump, and advice.
---@type table<integer, fun(result: table, options: table, database: string): string, string, string?>
local REFUSALS = {
  [65] = function()
    return "mysql.incomplete_dump", "is incomplete: its last line is not mysqldump's \"-- Dump completed\""
  end,
  [67] = function(result)
    return "mysql.dump_file", "has the format " .. said(result, "format"),
      "Convert it to plain UTF-8 text, gzip or zstd"
  end,
  [68] = function(result)
    return "mysql.incomplete_dump", "is truncated or damaged: " .. result.stderr:gsub("%s+", " "):match("^ ?(.-) ?$")
  end,
  [70] = function(result, options)
    return "mysql.incomplete_dump", ("has %s bytes instead of %d"):format(said(result, "size"), options.size)
  end,
  [71] = function(result, options)
    return "mysql.incomplete_dump", ("has the SHA-256 %s instead of %s"):format(said(result, "sum"), options.sha256)
  end,
  [72] = function(result)
    return "mysql.incompatible_dump", ("has values for the generated column %s, which MySQL refuses")
      :format(said(result, "fault generated")), "Create the dump with MySQL's own mysqldump"
  end,
  [74] = function(result)
    return "mysql.cannot_seed", NO_POSITION[said(result, "product")],
      "Dump a server of the same product with `position = true`"
  end,
  [75] = function(result, _, database)
    local line, name = said(result, "foreign"):match("^(%d+) (.*)$")
    return "mysql.other_database", ("names the database %q in line %s, and would change it instead of %q")
      :format(name, line, database), "Remove the name there; a dump without `databases` has no USE"
  end,
  [76] = function(result)
    return "mysql.incompatible_dump", ("has a statement of %s bytes in line %s, and the server's max_allowed_packet "
      .. "is %s"):format(said(result, "longest"):match("^(%d+) (%d+) (%d+)")), "Raise it with set_global"
  end,
  [77] = function(result)
    return "mysql.incompatible_dump", "needs a collation or SQL mode that the server lacks: "
      .. said(result, "setting"),
      "Replace it in the dump, or restore on the dump's product and version"
  end,
  [78] = function(result)
    return "mysql.incompatible_dump", ("has views, triggers or routines of %s, which this account may not create")
      :format(said(result, "definer")), "Restore as that account or as an administrator, or remove the DEFINER clauses"
  end,
  [79] = function(result)
    return "mysql.cannot_seed", ("would replace the server's binary logs and GTIDs (%s)")
      :format((said(result, "history"):gsub("\\n", ""))), "If they are not needed, pass `discard_history = true`"
  end,
  [81] = function()
    return "mysql.incompatible_dump", "has triggers or functions, which need the SUPER privilege while the binary log "
      .. "is on", "Restore as an administrator, or set log_bin_trust_function_creators"
  end,
}
local UNREADABLE, NOT_SEEDED = 66, 80

--- Raises the error of a restore that has begun, or could not log in.
---@param db table
---@param path string
---@param result table
local function report_failure(db, path, result)
  local failure = client.failure_of(result)
  if result.exit_code == NOT_SEEDED then
    failure.line = nil
    fail(db, "mysql.restore", ("the dump %q was loaded, but the server did not take its position: %s"):format(path,
      failure.message), { detail = failure, maybe_applied = true })
  end
  local text = ("mysql %s in the dump %q: %s"):format(client.how_it_ended(result), path, failure.message)
  -- The line of a check is none of the dump.
  if said(result, "checking") == "yes" then failure.line = nil end
  local begun = said(result, "checking") == "no" or failure.line ~= nil or failure.errno == nil
  local number, name = (said(result, "reached") or ""):match("^(%d+) (.*)$")
  failure.lines, failure.tables = tonumber(said(result, "lines")), tonumber(said(result, "tables"))
  if number then
    failure.table, failure.tables_done = name:sub(2, -2):gsub("``", "`"), tonumber(number) - 1
    text = ("%s; it stopped in line %d of %d. Restored tables: %d of %d; %s may be missing or incomplete, and later "
      .. "ones were not touched"):format(text, failure.line, failure.lines, failure.tables_done, failure.tables, name)
  elseif failure.line and failure.lines then
    text = ("%s; it stopped in line %d of %d%s"):format(text, failure.line, failure.lines,
      failure.tables > 0 and ", before the first table" or "")
  else
    text = text .. client.progress_of(result)
  end
  if failure.message:find("GTID_PURGED", 1, true) or failure.message:find("gtid_slave_pos", 1, true) then
    text = text .. '. The dump sets a GTID position: pass `position = "ignore"`, or "seed" for a new replica'
  end
  fail(db, "mysql.restore", text, { detail = failure, maybe_applied = begun })
end

---@param db table
---@param path string
---@param result table
---@param options table
---@param database string
local function check_result(db, path, result, options, database)
  local code = result.exit_code
  if code == UNREADABLE or code == 2 and result.stderr:find("cannot open", 1, true) then
    -- "sh: 26: cannot open ..."; "sh: line 26: ..."
    local why = result.stderr:gsub("%s+$", ""):gsub("^sh: [line ]*%d+: ", "")
    fail(db, "mysql.dump_file", ("the dump %q cannot be read: %s"):format(path, why))
  elseif REFUSALS[code] then
    local name, what, advice = REFUSALS[code](result, options, database)
    fail(db, name, ("the dump %q %s; nothing was sent%s"):format(path, what, advice and ". " .. advice or ""))
  elseif code ~= 0 or not said(result, "done") then
    report_failure(db, path, result)
  end
end

return module.fn { "restore",
  params = {
    { "db", "Database", "the server" },
    { "path", "string", "the dump, on this machine or on the `via` host; plain, gzip or zstd, whatever its name" },
    { "options", "RestoreOptions?", "database, position, expected size and checksum" },
  },
  says = "[check_only?only check that it is possible to ]run the SQL file {path}[ in {database}]"
    .. "[, and {position} its GTID position][discard_history?, after deleting the server's binary logs]",
  returns = "RestoreResult", effect = "change", touches = "the server", waits = true, timeout = "1h",
  raises = { "mysql.restore", "mysql.incomplete_dump", "mysql.incompatible_dump", "mysql.other_database",
    "mysql.cannot_seed", "mysql.no_gtid", "mysql.dump_file", "mysql.no_client", "mysql.timeout" },
  doc = "Restore a dump with the mysql client, until the first error. It first reads the whole file, and refuses an "
    .. "incomplete dump, or one that needs a collation, an SQL mode, a packet size or a privilege that the server "
    .. "would refuse. Tables that the dump does not have stay",
  run = function(db, path, options)
    refuse_plain(db, "restore")
    if not native.is_unknown(options.sha256) and options.sha256 == "" then
      fail(db, "usage.argument", "`sha256` is empty, so nothing would be checked; pass the checksum, or nil")
    end
    local is_seed = options.position == "seed"
    if options.discard_history and not is_seed then
      fail(db, "usage.argument", '`discard_history` needs `position = "seed"`; without it the server gets no position')
    end
    local database = options.database or database_of(db)
    local variables = is_seed and seed_variables(db, options.check_only) or {}
    variables.check_only = options.check_only and "yes" or ""
    variables.only_database, variables.position = options.database or "", options.position or ""
    variables.database, variables.discard_history = database, options.discard_history and "yes" or ""
    local result = client.run(db, { program = "mysql", script = SCRIPT, variables = variables,
      purpose = options.check_only and "check only"
        or options.position and options.position .. (options.discard_history and ", discard history" or ""),
      before = { path, options.size and ("%d"):format(options.size) or "", options.sha256 or "",
        "--default-character-set=utf8mb4", "--binary-mode", "--batch", "--max-allowed-packet=1G" },
      after = { database ~= "" and "--database=" .. database or nil },
      repeatable = options.repeatable or options.check_only }, options)
    if native.is_plan() then return native.unknown("what was restored") end
    check_result(db, path, result, options, database)
    local named = said(result, "database")
    if named and database ~= "" and not ("\n" .. result.stdout):find("\ndatabase " .. database .. "\n", 1, true) then
      native.warn(("%s: %s was restored into %q, which it names, not into the connection's %q. Pass `database` to "
        .. "refuse such dumps"):format(tostring(db), path, named, database))
    end
    local size, log = said(result, "done"):match("^(%d+)(.*)$")
    return { size = tonumber(size), binary_log = log == "", duration = result.duration,
      position = is_seed and not options.check_only and native.internal("mysql/gtid").union(said(result, "position"))
        or nil }
  end,
}
