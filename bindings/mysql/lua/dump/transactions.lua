-- mysql.dump_transactions
local native = ...

local client = native.internal("mysql/dump/client")
local gtid = native.internal("mysql/gtid")
local replication = native.internal("mysql/replication")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")
local refuse_plain = native.hidden("mysql")["Database:refuse_plain"]

-- Arguments: FILE, then those of mysqlbinlog. Variable: preferred.
local SCRIPT = [[
client=$(command -v "$preferred" || command -v mysqlbinlog) || exit 69
file=$1 part=$1.part
shift
[ ! -d "$file" ] || { echo "$file is a directory" >&2; exit 73; }
# Without gtid_strict_mode, a replica's own transaction has the number of the primary's next one, or a higher one.
if knows gtid-strict-mode; then set -- --skip-gtid-strict-mode "$@"; fi
trap 'rm -f "$part"' EXIT
rm -f "$part"
format_for "$file"
code=$({ { read_by_client "$@" || echo "$?" >&4; } | { pack >"$part" || echo 73 >&4; }; } 4>&1 | tail -n 1)
[ -z "$code" ] || exit "$code"
sync "$part"
mv -f "$part" "$file"
]]

module.record("DumpTransactionsOptions", "How to save transactions", {
  { "ca", "string", "file with trusted certificates, on the `via` host; default is that of the connection" },
  { "local_file", "boolean", "true: the file is on this machine. A `via` host has a temporary copy in /var/tmp" },
  { "allow_missing", "boolean", "true: if the binary logs have only some of the transactions, save those",
    default = false },
  { "timeout", "duration", "timeout of mysqlbinlog", default = "1h" },
})
module.record("DumpTransactionsResult", "Saved transactions", {
  { "missing", "string", "with `allow_missing`: GTIDs that are not saved, because the binary logs were purged, or the "
    .. "server got them by a seed or without log_slave_updates; empty: none", required = true },
})

--- The wanted GTIDs that were never in the binary log, which its first event does not list.
---@param db table
---@param wanted string
---@param mariadb boolean
---@return string
local function never_logged(db, wanted, mariadb)
  local rows = replication.check(db, ("SELECT @@GLOBAL.%s AS gtids"):format(mariadb and "gtid_binlog_state"
    or "gtid_purged"), {})
  if not rows then return "" end
  local rest = gtid.subtract(wanted, rows[1].gtids)
  return mariadb and rest or gtid.subtract(wanted, rest)
end

--- Finds where the transactions begin, from the newest binary log backwards.
---@param db table
---@param wanted string
---@param had string? MariaDB: the earlier GTIDs of the same servers, which `wanted` does not mean
---@return {file: string, position: integer}? start nil: the logs have none of them
---@return string missing those that are older than the first log
local function find_start(db, wanted, had)
  local logs, missing, start = db:query("SHOW BINARY LOGS"), wanted, nil
  local origins = gtid.parse(wanted)
  for i = #logs, 1, -1 do
    local file, first, before = logs[i].Log_name, nil, ""
    for event in db:rows("SHOW BINLOG EVENTS IN " .. replication.quoted(file)) do
      local kind, info = event.Event_type, event.Info or ""
      if kind == "Previous_gtids" or kind == "Gtid_list" then before = info:gsub("[%[%]]", "") end
      local id = not first and kind:find("^Gtid")
        and (info:match("GTID_NEXT= '(.*)'") or info:match("GTID (%d+%-%d+%-%d+)"))
      if id and gtid.subtract(id, wanted) == "" and (not had or gtid.subtract(id, had) ~= "") then first = event.Pos end
    end
    start = first and { file = file, position = first } or start
    -- What earlier logs have of the wanted ones.
    missing = had and gtid.subtract(gtid.filter(before, function(origin) return origins[origin] ~= nil end), had)
      or gtid.subtract(wanted, gtid.subtract(wanted, before))
    if missing == "" then break end
  end
  return start, missing
end

return module.fn { "dump_transactions",
  runs_commands = true,
  params = {
    { "db", "Database", "the server" },
    { "path", "string", "the file to write, compressed by its name as in `dump`; an existing one is replaced when the "
      .. "new one is complete" },
    { "others", "string", "the GTIDs of another server, as Database:gtids returns them" },
    { "options", "DumpTransactionsOptions?", "certificates and timeout" },
  },
  returns = "DumpTransactionsResult",
  says = "save transactions from the binary log to {path}",
  effect = "change", repeatable = true, touches = "the dump", waits = true, timeout = "1h",
  raises = { "mysql.dump", "mysql.bad_gtid", "mysql.no_client", "mysql.timeout" },
  doc = "Save the transactions that a server has and `others` lacks, as mysqlbinlog prints them with the values of "
    .. "their rows. For MariaDB the file has everything from the first of them on. If the connection has a `via`, the "
    .. "file is on that machine",
  run = function(db, path, others, options)
    refuse_plain(db, "dump_transactions")
    local mariadb = replication.server_of(db, {}).mariadb
    local wanted = gtid.subtract(db:gtids().executed, others)
    if wanted == "" then
      client.fail(db, "mysql.dump", "all transactions of the server are in `others`, so there is nothing to dump")
    end
    local start, purged = find_start(db, wanted, mariadb and others or nil)
    local missing = gtid.union(purged, never_logged(db, wanted, mariadb))
    if not start or missing ~= "" and not options.allow_missing then
      client.fail(db, "mysql.dump", ("the binary logs do not have %s%s"):format(start and missing or wanted,
        start and "; pass `allow_missing = true` to save the other transactions" or ""))
    end
    ---@cast start -?
    local arguments = { "--read-from-remote-server", "--to-last-log", "--verbose",
      "--start-position=" .. start.position }
    arguments[#arguments + 1] = not mariadb and "--include-gtids=" .. wanted or nil
    arguments[#arguments + 1] = start.file
    local result = client.write_file(db, { program = "mysqlbinlog", script = SCRIPT, before = { path },
      after = arguments, repeatable = true, variables = { preferred = mariadb and "mariadb-binlog" or "mysqlbinlog" } },
      options)
    if native.is_plan() or result.exit_code == 0 then return { missing = missing } end
    local failure = client.failure_of(result)
    client.fail(db, "mysql.dump", "mysqlbinlog " .. client.how_it_ended(result) .. ": " .. failure.message,
      { detail = failure })
  end,
}
