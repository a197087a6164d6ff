-- Dumps with mysqldump and mysql, on this machine or on the jump host (`via`) of the connection.
local native = ...

local declare = native.internal("declare")

local module = declare.module("mysql", "MySQL and MariaDB: queries, changes, replication")
local hidden = native.hidden("mysql")
local client_arguments, client_options = hidden["Database:client_arguments"], hidden["Database:client_options"]
local database_of, refuse_plain = hidden["Database:database"], hidden["Database:refuse_plain"]

-- The script is passed on stdin, so that plans and reports show a short command, and the password no process list. The
-- braces make the shell read all of it first. The password is stored in a private file, which is unlinked before the
-- program starts. Our exit codes begin at 64, those of the programs are lower. %s is what the file gets.
local BEGIN = [[
{
shift  # the name of the program, which is for people
set -eu
umask 077
LC_ALL=C
export LC_ALL
# MySQL's clients read ~/.mylogin.cnf last, so its server and user would override ours.
MYSQL_TEST_LOGIN_FILE=/dev/null
export MYSQL_TEST_LOGIN_FILE
unset MYSQL_HOST MYSQL_PWD
# Clean up after signals, too: not every shell runs the EXIT trap then.
trap 'exit 143' HUP INT TERM
options=$(mktemp "${TMPDIR:-/tmp}/opshost-options.XXXXXXXX")
trap 'rm -f "$options"' EXIT
cat >"$options" <<'end of the options'
%s
end of the options
exec 9<"$options"
rm "$options"
trap - EXIT HUP INT TERM
report() { while :; do sleep 1 >/dev/null 2>&1 8<&- 9<&-; echo "at $(place)"; done; }
# Start the reporter before the traps are set: dash loses a signal that reaches a child before it has reset its parent's
# traps, and a reporter that is not killed keeps the output open forever.
begin_report() {
  report &
  reporter=$!
  trap 'exit 143' HUP INT TERM
}
end_report() { kill "$reporter" 2>/dev/null || :; }
knows() { "$client" --no-defaults --help 2>/dev/null | grep -e "--$1" >/dev/null; }
is_complete() { tail -c 256 "$1" | grep -q '^-- Dump completed'; }
# Clients try TLS unasked, and give up if the handshake fails, as it does with the TLS 1.1 of old servers. Unless the
# connection has TLS, a second attempt goes without it; $no_tls then has the option. Only for calls that change nothing.
no_tls=
read_by_client() {
  code=0
  { said=$("$client" --defaults-file=/dev/fd/9 $no_tls "$@" </dev/null 2>&1 >&7) || code=$?; } 7>&1
  case $code:$no_tls:$said in
    [1-9]::*'ERROR 2026 '* | [1-9]::*'Got error: 2026:'*)
      if ! grep -q '^ssl-ca=' /dev/fd/9; then
        if knows ssl-mode; then no_tls=--ssl-mode=DISABLED; else no_tls=--skip-ssl; fi
        read_by_client "$@"
        return
      fi
  esac
  [ -z "$said" ] || printf '%s\n' "$said" >&2
  return "$code"
}
# column_faults FILE: prints "generated TABLE.COLUMN" where the dump has values for a generated column, and "missing
# TABLE.COLUMN" where it has none for a stored one. A mysqldump of another product or an older version does both.
column_faults() {
  awk '
    function name_in(text) { match(text, /`([^`]|``)*`/); return substr(text, RSTART, RLENGTH) }
    NR == 4 && !is_dump { exit }
    NR < 4 && /^-- (MySQL|MariaDB) dump / { is_dump = 1 }
    /^CREATE TABLE .*[(]$/ { table = name_in($0); count = 0; in_table = 1; next }
    in_table && /^  `/ {
      columns[++count] = name_in($0)
      rest = substr($0, RSTART + RLENGTH)
      gsub(/\047[^\047]*\047/, "", rest)
      generated[count] = rest ~ / GENERATED ALWAYS AS /
      invisible[count] = rest ~ / INVISIBLE/
    }
    /^[)]/ { in_table = 0 }
    count && index($0, "INSERT INTO " table " ") == 1 {
      listed = ""
      rest = substr($0, length(table) + 14)
      if (match(rest, /^[(](`([^`]|``)*`(, )?)+[)]/)) listed = ", " substr(rest, 2, RLENGTH - 2) ", "
      for (i = 1; i <= count; i++) {
        has_values = listed == "" ? !invisible[i] : index(listed, ", " columns[i] ", ") > 0
        if (has_values == generated[i]) print (has_values ? "generated " : "missing ") table "." columns[i]
      }
      count = 0
    }' <"$1"
}
]]

-- Arguments: FILE, then those of mysqldump.
local DUMP = BEGIN .. [[
client=$(command -v mysqldump || command -v mariadb-dump) || exit 69
file=$1 part=$1.part
shift
# With GTIDs, MySQL's mysqldump writes them into the dump and switches the binary log off for the restore. That fails on
# the original server, and on others the replicas would not get the data.
if knows set-gtid-purged; then set -- --set-gtid-purged=OFF "$@"; fi
# MariaDB and MySQL before 8.0 have no column statistics.
if knows column-statistics; then set -- --skip-column-statistics "$@"; fi
place() { stat -c %s "$part" 2>/dev/null || echo 0; }
begin_report
trap 'end_report; rm -f "$part"' EXIT
read_by_client --result-file="$part" "$@"
is_complete "$part" || exit 65
faults=$(column_faults "$part")
# MariaDB ignores values for generated columns, MySQL refuses them.
if head -n 8 "$part" | grep '^-- Server version.*MariaDB' >/dev/null; then
  faults=$(echo "$faults" | sed '/^generated/d')
fi
[ -z "$faults" ] || { printf 'fault %s\n' "$faults" | head -n 1; exit 72; }
sum=$(sha256sum <"$part")
size=$(stat -c %s "$part")
sync "$part"
mv -f "$part" "$file"
echo "done $size ${sum%% *}"
exit
}
]]

-- Arguments: FILE SIZE SHA256, then those of mysql. An empty SIZE or SHA256 is not checked.
local RESTORE = BEGIN .. [[
client=$(command -v mysql || command -v mariadb) || exit 69
file=$1 size=$2 sum=$3
shift 3
exec 8<"$file" || exit 66
seen=$(stat -Lc %s "$file")
[ -z "$size" ] || [ "$seen" = "$size" ] || { echo "size $seen"; exit 70; }
is_complete "$file" || exit 65
if [ -n "$sum" ]; then
  read=$(sha256sum <"$file")
  [ "${read%% *}" = "$sum" ] || { echo "sum ${read%% *}"; exit 71; }
fi
# Dumps of a MySQL server with GTIDs begin with this line by default.
log=
if head -c 65536 "$file" | grep -i '^SET @@SESSION.SQL_LOG_BIN *= *0' >/dev/null; then log=" unlogged"; fi
version=$(read_by_client "$@" --skip-column-names --execute='SELECT VERSION()' && echo "tls $no_tls") || exit
no_tls=${version##*tls }
case $version in
  *MariaDB*) ;;
  *)
    faults=$(column_faults "$file")
    if printf '%s\n' "$faults" | sed -n 's/^generated/fault &/p' | head -n 1 | grep .; then exit 72; fi
esac
# MariaDB's dumps of 2024 begin with a command that other clients refuse. It forbids client commands, as --binary-mode
# does too.
sandbox='/*!999999\- enable the sandbox mode */'
if [ "$(head -c ${#sandbox} "$file")" = "$sandbox" ]; then dd bs=1 count=${#sandbox} <&8 >/dev/null 2>&1; fi
# The server's init_connect may replace the character set, and not every file has a SET NAMES of its own.
charset="SET character_set_client = utf8mb4, character_set_results = utf8mb4, collation_connection =
  IF(@@character_set_connection = 'utf8mb4', @@collation_connection, COLLATION(_utf8mb4''))"
place() { sed -n "s/^pos:[^0-9]*\\([0-9]*\\)/\\1 $seen/p" /proc/self/fdinfo/8; }
begin_report
trap end_report EXIT
"$client" --defaults-file=/dev/fd/9 $no_tls --init-command="$charset" "$@" <&8
echo "done $seen$log"
exit
}
]]

local NO_CLIENT, INCOMPLETE, UNREADABLE, OTHER_SIZE, OTHER_SUM, COLUMN_FAULT = 69, 65, 66, 70, 71, 72

module.record("DumpOptions", "What to dump", {
  { "tables", "string[]", "only these tables of the connection's database", default = {} },
  { "databases", "string[]", "these databases instead of the connection's; a restore creates them if missing",
    default = {} },
  { "ca", "string", "file with trusted certificates, on the `via` host; required there with `tls`" },
  { "timeout", "duration", "timeout for the whole operation", default = "1h" },
  { "on_progress", "function", "called with the bytes written, about once a second" },
})
module.record("DumpResult", "A complete dump", {
  { "path", "string", "the file, on this machine or on the `via` host", required = true },
  { "size", "integer", "bytes", required = true },
  { "sha256", "string", "its checksum", required = true },
  { "duration", "duration", "how long it took", required = true },
})
module.record("RestoreOptions", "How to restore", {
  { "database", "string", "database for tables without one in the dump; default: the connection's" },
  { "size", "integer", "expected size of the dump in bytes, from its DumpResult" },
  { "sha256", "string", "expected checksum" },
  { "ca", "string", "file with trusted certificates, on the `via` host; required there with `tls`" },
  { "timeout", "duration", "timeout for the whole operation", default = "1h" },
  { "repeatable", "boolean", "true: a second restore ends in the same state, because the dump drops each table first",
    default = false },
  { "on_progress", "function", "called with the bytes read and the total, about once a second" },
})
module.record("RestoreResult", "The result of a restore", {
  { "size", "integer", "bytes of the dump", required = true },
  { "binary_log", "boolean", "false: the dump switches the binary log off (SET sql_log_bin = 0), as mysqldump does "
    .. "with GTIDs; then replicas do not get the restored data", required = true },
  { "duration", "duration", "how long it took", required = true },
})
module.record("ClientFailure", "The error of mysql or mysqldump", {
  { "exit_code", "integer", "its exit code" },
  { "errno", "integer", "the server's error number, if given" },
  { "sqlstate", "string", "the server's SQLSTATE" },
  { "line", "integer", "line of the failed statement in the dump" },
  { "message", "string", "the whole error text", required = true },
})

module.error("mysql.dump", "mysqldump failed, and no file was left behind",
  "fix the cause that mysqldump reports in the message",
  "ClientFailure")
module.error("mysql.restore", "mysql stopped in the middle of a dump",
  "fix the statement at err.detail.line; everything before that line was executed", "ClientFailure")
module.error("mysql.incomplete_dump", "a dump is incomplete, or has another size or checksum; nothing was sent",
  "create or copy the dump again")
module.error("mysql.incompatible_dump",
  "a dump has values for a generated column, which MySQL refuses; nothing was sent",
  "create the dump with MySQL's own mysqldump, or restore it on MariaDB")
module.error("mysql.dump_file", "a dump cannot be read", "check the path; with `via`, the file must be on that host")
module.error("mysql.no_client", "mysql or mysqldump is missing on the machine that needs it",
  "install the client of the server's product and version (mysql-client, mariadb-client)")

-- Where the programs run ---------------------------------------------------------------------------------------------

local way_of = setmetatable({}, { __mode = "k" })

--- Wraps `connect` to remember the jump host of each database.
local function remembering_way(connect)
  return function(options, ...)
    local db = connect(options, ...)
    if type(options) == "table" then way_of[db] = options.via end
    return db
  end
end

local TIMEOUTS = { ["local.timeout"] = true, ["ssh.timeout"] = true }
local FAILURES = { ["local.exit"] = true, ["ssh.exit"] = true, ["local.signal"] = true, ["ssh.signal"] = true }

local function fail(db, code, message, more)
  more = more or {}
  more.target = tostring(db)
  error(native.new_error(code, message, more), 0)
end

-- Returns also the result of a program that failed. To the journal that is a failure: if opshost is killed meanwhile, a
-- resume must not take it for a success.
local function shell(db, program, script, arguments, options)
  local argv = { "sh", "-s", program }
  for _, argument in ipairs(arguments) do argv[#argv + 1] = argument end
  local text = script:gsub("%%s", function() return client_options(db, options.ca) end, 1)
  local settings = {
    stdin = native.hidden_text(text, "the script"), timeout = options.timeout,
    repeatable = options.repeatable, max_output = 65536,
  }
  local notify = options.on_progress
  if notify then
    settings.on_line = function(line, stream)
      local at, whole = line:match("^at (%d+) ?(%d*)$")
      if stream == "stdout" and at then notify(tonumber(at), tonumber(whole)) end
    end
  end
  local via = way_of[db]
  local ok, result = native.pcall(function()
    if via then return via:run(argv, settings) end
    return native.globals.require("local").run(argv, settings)
  end)
  if ok then return result end
  if native.is_error(result) and FAILURES[result.code] then return result.detail end
  if not native.is_error(result) or not TIMEOUTS[result.code] then error(result, 0) end
  fail(db, "mysql.timeout", ("%s did not end within %s and was stopped"):format(program,
    native.duration_text(options.timeout)), { maybe_applied = result.maybe_applied, cause = result })
end

local function check_client(db, result, program)
  if result.exit_code ~= NO_CLIENT then return end
  local via = way_of[db]
  fail(db, "mysql.no_client", "there is no " .. program .. " on " .. (via and tostring(via) or "this machine"))
end

-- "ERROR 1050 (42S01) at line 25: Table 't' already exists"; "mysqldump: Got error: 1045: ..."
local function failure_of(result)
  -- Drop the statement that the client prints before the error.
  local said = result.stderr:gsub("%s+$", ""):gsub("^.*\n(ERROR %d+ )", "%1")
  -- Drop warnings about options that only the other client (MySQL or MariaDB) knows.
  said = said:gsub("[^\n]*unknown [^\n]*loose%-[^\n]*\n", "")
  local errno, sqlstate, line = said:match("ERROR (%d+) %((%w+)%) at line (%d+)")
  if not errno then errno, sqlstate = said:match("ERROR (%d+) %((%w+)%)") end
  errno = errno or said:match("[Ee]rror:? (%d+):")
  return { exit_code = result.exit_code, errno = tonumber(errno), sqlstate = sqlstate, line = tonumber(line),
    message = said }
end

local function how_it_ended(result)
  if result.signal then return "was killed by " .. result.signal end
  return "ended with exit code " .. result.exit_code
end

-- Dump ---------------------------------------------------------------------------------------------------------------

local function dump_arguments(db, options)
  local arguments = {
    "--single-transaction", "--quick", "--routines", "--events", "--triggers", "--hex-blob", "--no-tablespaces",
    "--default-character-set=utf8mb4", "--max-allowed-packet=1G",
  }
  local database = database_of(db)
  if #options.databases > 0 then
    if #options.tables > 0 then fail(db, "usage.argument", "give `tables`, or `databases`: not both") end
    arguments[#arguments + 1] = "--databases"
  elseif database == "" then
    fail(db, "usage.argument", "no database is selected: give `databases`, or connect with a `database`")
  end
  arguments[#arguments + 1] = "--"
  if #options.databases == 0 then arguments[#arguments + 1] = database end
  for _, list in ipairs { options.databases, options.tables } do
    for _, name in ipairs(list) do arguments[#arguments + 1] = name end
  end
  return arguments
end

module.fn { "dump",
  params = {
    { "db", "Database", "the server" },
    { "path", "string", "the file to write; an existing file is replaced when the dump is complete" },
    { "options", "DumpOptions?", "what to dump" },
  },
  says = "dump databases or tables to {path}",
  returns = "DumpResult", effect = "change", repeatable = true, touches = "the dump", waits = true, timeout = "1h",
  raises = { "mysql.dump", "mysql.incomplete_dump", "mysql.no_client", "mysql.timeout" },
  doc = "Dump databases or tables with mysqldump. Tables with transactions are consistent. If the "
    .. "connection has a `via`, the file is on that machine. Unlike mysqldump, it raises if the dump lacks a column's "
    .. "values or has values that the server would refuse, as happens with the client of another product or version",
  run = function(db, path, options)
    refuse_plain(db, "dump")
    local settings = {
      ca = options.ca, timeout = options.timeout, on_progress = options.on_progress, repeatable = true,
    }
    local arguments = { path }
    for _, list in ipairs { client_arguments(db), dump_arguments(db, options) } do
      for _, argument in ipairs(list) do arguments[#arguments + 1] = argument end
    end
    local result = shell(db, "mysqldump", DUMP, arguments, settings)
    if native.is_plan() then return native.unknown("the dump") end
    check_client(db, result, "mysqldump")
    if result.exit_code == INCOMPLETE then
      fail(db, "mysql.incomplete_dump", ("the dump is incomplete (%q) and was deleted"):format(path))
    elseif result.exit_code == COLUMN_FAULT then
      local kind, column = result.stdout:match("fault (%a+) ([^\n]*)")
      local said = (kind == "generated"
        and "mysqldump wrote values for the generated column %s, which MySQL refuses in "
        .. "a restore" or "mysqldump left out the values of the column %s"):format(column)
      fail(db, "mysql.dump", said
        .. ", so the dump was deleted; install the mysqldump of the server's product and version",
        { detail = { exit_code = 0, message = said } })
    elseif result.exit_code ~= 0 then
      local failure = failure_of(result)
      fail(db, "mysql.dump", "mysqldump " .. how_it_ended(result) .. ": " .. failure.message, { detail = failure })
    end
    local size, sum = result.stdout:match("done (%d+) (%x+)\n$")
    return { path = path, size = tonumber(size), sha256 = sum, duration = result.duration }
  end,
}

-- Restore ------------------------------------------------------------------------------------------------------------

local function check_whole(db, path, result, options)
  local code = result.exit_code
  local named = ("the dump %q "):format(path)
  if code == UNREADABLE or code == 2 and result.stderr:find("cannot open", 1, true) then
    -- "sh: 26: cannot open ..."; "sh: line 26: ..."
    local said = result.stderr:gsub("%s+$", ""):gsub("^sh: [line ]*%d+: ", "")
    fail(db, "mysql.dump_file", named .. "cannot be read: " .. said)
  elseif code == INCOMPLETE then
    fail(db, "mysql.incomplete_dump", named .. "is incomplete: its last line is not mysqldump's \"-- Dump completed\"; "
      .. "nothing was sent")
  elseif code == OTHER_SIZE then
    fail(db, "mysql.incomplete_dump", ("%shas %s bytes instead of %d; nothing was sent"):format(named,
      result.stdout:match("size (%d+)"), options.size))
  elseif code == OTHER_SUM then
    fail(db, "mysql.incomplete_dump", ("%shas the SHA-256 %s instead of %s; nothing was sent"):format(named,
      result.stdout:match("sum (%x+)"), options.sha256))
  elseif code == COLUMN_FAULT then
    fail(db, "mysql.incompatible_dump", ("%shas values for the generated column %s, which MySQL refuses; nothing was "
      .. "sent. Create the dump with MySQL's own mysqldump"):format(named, result.stdout:match("fault %a+ ([^\n]*)")))
  end
end

module.fn { "restore",
  params = {
    { "db", "Database", "the server" },
    { "path", "string", "the dump, on this machine or on the `via` host" },
    { "options", "RestoreOptions?", "database, expected size and checksum" },
  },
  says = "run the SQL file {path}[ in {database}]",
  returns = "RestoreResult", effect = "change", touches = "the server", waits = true, timeout = "1h",
  raises = { "mysql.restore", "mysql.incomplete_dump", "mysql.incompatible_dump", "mysql.dump_file",
    "mysql.no_client", "mysql.timeout" },
  doc = "Restore a dump with the mysql client, until the first error; an incomplete dump is refused",
  run = function(db, path, options)
    refuse_plain(db, "restore")
    local database = options.database or database_of(db)
    local arguments = { path, options.size and ("%d"):format(options.size) or "", options.sha256 or "",
      "--default-character-set=utf8mb4", "--binary-mode", "--batch", "--max-allowed-packet=1G" }
    for _, argument in ipairs(client_arguments(db)) do arguments[#arguments + 1] = argument end
    if database ~= "" then arguments[#arguments + 1] = "--database=" .. database end
    local result = shell(db, "mysql", RESTORE, arguments, options)
    if native.is_plan() then return native.unknown("what was restored") end
    check_client(db, result, "mysql")
    check_whole(db, path, result, options)
    if result.exit_code ~= 0 then
      local failure = failure_of(result)
      local begun = failure.line ~= nil or failure.errno == nil
      fail(db, "mysql.restore", ("mysql %s in the dump %q: %s"):format(how_it_ended(result), path, failure.message),
        { detail = failure, maybe_applied = begun })
    end
    local size, log = result.stdout:match("done (%d+)( ?%a*)\n$")
    return { size = tonumber(size), binary_log = log == "", duration = result.duration }
  end,
}

return { remembering_way = remembering_way, dump = module.exports.dump, restore = module.exports.restore }
