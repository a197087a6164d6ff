-- mysql.restore
local native = ...

local client = native.internal("mysql/dump/client")
local is_reverting = native.internal("mysql/is_reverting")
local replaced = native.internal("mysql/dump/replaced")
local replication = native.internal("mysql/replication")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")
local hidden = native.hidden("mysql")
local database_of, refuse_plain = hidden["Database:database"], hidden["Database:refuse_plain"]
local fail, said = client.fail, client.said

local SCRIPT = native.internal("mysql/dump/large_values") .. native.internal("mysql/dump/restore_script")

module.record("RestoreOptions", "How to restore", {
  { "database", "string", "the only database to restore into; a dump that names another one is refused. Default: "
    .. "the connection's, except for a seed. Without either, those that the dump names" },
  { "replace", "boolean", "true: drop each database that the dump creates before loading it, so that newer tables are "
    .. "removed too. Nothing is dropped until all checks have passed; only `sha256` finds all damage in a plain "
    .. "file. Needs a dump that was made with `databases` or `all_databases`. System databases such as `mysql` are "
    .. "never dropped. Such a restore is repeatable, unless it is a seed", default = false },
  { "position", '"seed"|"ignore"|"keep"', "seed: make the server ready for replicate_from. The dump is loaded "
    .. "without the binary log and with its events disabled, and the server gets its GTID position. ignore: skip the "
    .. "dump's statements that set a position or switch the binary log off. keep: run these statements, although "
    .. "replicas then do not get the data. Default: refuse such a dump if the server has a binary log" },
  { "drop_definers", "boolean", "true: views, triggers, routines and events belong to the account that restores them, "
    .. "and run with its privileges", default = false },
  { "compact", "boolean", "true: the dump was made with --compact, so it has no last line that shows it to be "
    .. "complete. It is loaded as UTF-8, in UTC, and without checks of foreign keys", default = false },
  { "discard_history", "boolean", "true: a seed may delete the server's binary logs and GTIDs", default = false },
  { "check_only", "boolean", "true: make the checks of this restore, and change nothing. The server may still be a "
    .. "replica", default = false },
  { "size", "integer", "expected size of the file in bytes, from its DumpResult" },
  { "sha256", "string", "expected checksum" },
  { "ca", "string", "file with trusted certificates, on the `via` host; default is that of the connection" },
  { "client_folder", "string", "the folder with mysql and mysqldump, searched before PATH" },
  { "local_file", "boolean", "true: the file is on this machine. A `via` host has a temporary copy in /var/tmp" },
  { "timeout", "duration", "timeout for the whole operation", default = "1h" },
  { "repeatable", "boolean", "true: a second restore ends in the same state, because the dump drops each table first",
    default = false },
  { "on_progress", "function", "called with the bytes read and the total, about once a second" },
})
module.record("RestoreResult", "The result of a restore", {
  { "size", "integer", "bytes of the file", required = true },
  { "binary_log", "boolean", "false: a seed, or the dump switches the binary log off (SET sql_log_bin = 0), as "
    .. "mysqldump does with GTIDs; then replicas do not get the restored data", required = true },
  { "replaced", "string[]", "with `replace`: the first 200 dropped databases; `check_only` lists them too" },
  { "position", "string", "after a seed: the GTIDs that the server has now" },
  { "duration", "duration", "how long it took", required = true },
})

module.error("mysql.restore", "mysql stopped in the middle of a dump",
  "fix the statement at err.detail.line; everything before that line was executed", "ClientFailure")
module.error("mysql.incomplete_dump", "a dump is incomplete, or has another size or checksum; nothing was sent",
  "create or copy the dump again; for an SQL file that is not from mysqldump, use db:script")
module.error("mysql.incompatible_dump", "the server would refuse a part of the dump; nothing was sent",
  "change the dump, the server's setting or the account, as the message says")
module.error("mysql.other_database", "the dump changes another database than the selected one; nothing was sent",
  "for a copy, dump without `databases`, and remove the original's name from triggers, routines, events and views; to "
    .. "restore the databases that the dump names, connect without `database`")
module.error("mysql.cannot_seed", "the dump has no position for this server, or the server is in use; nothing was sent",
  "dump with `position = true`; call reset_replica() first; pass `discard_history = true` to replace a server's GTIDs")
module.error("mysql.has_replicas", "the dump bypasses the binary log, so replicas would differ; nothing was sent",
  'pass `position = "ignore"`, so that replicas get the data, or "keep" to restore on this server alone')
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

local REFUSALS = native.internal("mysql/dump/refusals")
local UNREADABLE, NOT_SEEDED = 66, 80

--- Raises the error of a restore that has begun, or could not log in.
---@param db table
---@param path string
---@param result table
---@param options table
local function report_failure(db, path, result, options)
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
      .. "ones were not %s"):format(text, failure.line, failure.lines, failure.tables_done, failure.tables, name,
      options.replace and "loaded" or "touched")
  elseif failure.line and failure.lines then
    text = ("%s; it stopped in line %d of %d%s"):format(text, failure.line, failure.lines,
      failure.tables > 0 and ", before the first table" or "")
  else
    text = text .. client.progress_of(result)
  end
  if options.replace then text = text .. replaced.after_failure(result, failure.line) end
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
    report_failure(db, path, result, options)
  end
end

--- The options that a saved plan holds the run to.
---@param options table
---@return string?
local function purpose_of(options)
  if options.check_only then return "check only" end
  -- "keep" is what the plans of earlier versions have without a purpose.
  local parts = { options.position ~= "keep" and options.position or nil }
  for _, name in ipairs { "discard_history", "drop_definers", "compact", "replace" } do
    parts[#parts + 1] = options[name] and name:gsub("_", " ") or nil
  end
  return parts[1] and table.concat(parts, ", ")
end

return module.fn { "restore",
  runs_commands = true,
  params = {
    { "db", "Database", "the server" },
    { "path", "string", "the dump, on this machine or on the `via` host; plain or compressed, whatever its name" },
    { "options", "RestoreOptions?", "database, position, expected size and checksum" },
  },
  says = "[check_only?only check that it is possible to ]run the SQL file {path}[ in {database}]"
    .. "[, and {position} its GTID position][discard_history?, after deleting the server's binary logs]"
    .. "[drop_definers?, without its DEFINER clauses][replace?, after dropping the databases that it creates]",
  returns = "RestoreResult", effect = "change", touches = "the server", waits = true, timeout = "1h",
  raises = { "mysql.restore", "mysql.incomplete_dump", "mysql.incompatible_dump", "mysql.other_database",
    "mysql.cannot_seed", "mysql.has_replicas", "mysql.no_gtid", "mysql.dump_file", "mysql.no_client", "mysql.timeout" },
  doc = "Restore a dump with the mysql client, until the first error. It first reads the whole file, and refuses an "
    .. "incomplete dump, or one that needs a collation, an SQL mode, a packet size or a privilege that the server "
    .. "would refuse. It also refuses a dump that names another database than the connection's, or that bypasses the "
    .. "binary log. Tables that the dump does not have stay, unless `replace` is set",
  run = function(db, path, options)
    refuse_plain(db, "restore")
    if not native.is_unknown(options.sha256) and options.sha256 == "" then
      fail(db, "usage.argument", "`sha256` is empty, so nothing would be checked; pass the checksum, or nil")
    end
    if not options.check_only then native.internal("mysql/redirects").check(db) end
    local is_seed = options.position == "seed"
    if options.discard_history and not is_seed then
      fail(db, "usage.argument", '`discard_history` needs `position = "seed"`; without it the server gets no position')
    end
    if options.replace and options.compact and not (options.size or options.sha256) then
      fail(db, "usage.argument", "`replace` with `compact` needs `size` or `sha256`: such a dump has no last line that "
        .. "shows it to be complete")
    end
    local database = options.database or database_of(db)
    -- After a crash the database may be missing, and a login that selects it would fail.
    local selected = options.replace and "" or database
    local variables = is_seed and seed_variables(db, options.check_only) or {}
    for _, name in ipairs { "check_only", "discard_history", "drop_definers", "compact", "replace" } do
      variables[name] = options[name] and "yes" or ""
    end
    variables.only_database = options.database or not is_seed and database or ""
    variables.position = options.position or is_reverting() and "ignore" or ""
    variables.database = selected
    local result = client.read_file(db, { program = "mysql", script = SCRIPT, variables = variables,
      purpose = purpose_of(options),
      plan_note = options.replace and not options.check_only and native.is_plan()
        and replaced.plan_note(db, path, options) or nil,
      before = { path, options.size and ("%d"):format(options.size) or "", options.sha256 or "",
        "--default-character-set=utf8mb4", "--binary-mode", "--batch", "--max-allowed-packet=1G" },
      after = { selected ~= "" and "--database=" .. selected or nil },
      repeatable = options.repeatable or options.check_only or options.replace and not is_seed }, options)
    if native.is_plan() then return native.unknown("what was restored") end
    check_result(db, path, result, options, database)
    local size, log = said(result, "done"):match("^(%d+)(.*)$")
    return { size = tonumber(size), binary_log = log == "", duration = result.duration,
      replaced = options.replace and replaced.names(result) or nil,
      position = is_seed and not options.check_only and native.internal("mysql/gtid").union(said(result, "position"))
        or nil }
  end,
}
