-- mysql.dump
local native = ...

local client = native.internal("mysql/dump/client")
local gtid = native.internal("mysql/gtid")
local losses = native.internal("mysql/dump/losses")
local replication = native.internal("mysql/replication")
local script = native.internal("mysql/dump/dump_script")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")
local hidden = native.hidden("mysql")
local database_of, refuse_plain = hidden["Database:database"], hidden["Database:refuse_plain"]
local fail = client.fail

local INCOMPLETE, COLUMN_FAULT, UNWRITABLE, NO_POSITION = 65, 72, 73, 74

module.record("DumpOptions", "What to dump", {
  { "tables", "string[]", "only these tables of the connection's database, with their triggers", default = {} },
  { "databases", "string[]", "these databases instead of the connection's; a restore creates them if missing",
    default = {} },
  { "all_databases", "boolean", "true: all databases, with the accounts in `mysql`", default = false },
  { "position", "boolean", "true: record the GTID position in comments, so that the dump can seed a replica. On MySQL, "
    .. "writes wait at the start until running statements have ended", default = false },
  { "history", "boolean", "false: leave out the earlier row versions of MariaDB's system-versioned tables",
    default = true },
  { "check_values", "boolean", "false: do not search for values that mysqldump changes. The search reads the tables "
    .. "with FLOAT, JSON or legacy character sets a second time", default = true },
  { "allow_inexact", "boolean", "true: return the `losses` of a dump that is not exact, instead of raising",
    default = false },
  { "arguments", "string[]", 'further options of mysqldump, each as "--NAME" or "--NAME=VALUE". They follow the usual '
    .. "ones, and so override them. `losses` does not list what they leave out" },
  { "ca", "string", "file with trusted certificates, on the `via` host; default is that of the connection" },
  { "client_folder", "string", "the folder with mysql and mysqldump, searched before PATH" },
  { "local_file", "boolean", "true: the file is on this machine. A `via` host has a temporary copy in /var/tmp" },
  { "timeout", "duration", "timeout for the whole operation", default = "1h" },
  { "on_progress", "function", "called with the bytes written, about once a second" },
})
module.record("DumpResult", "A complete dump", {
  { "path", "string", "the file, on this machine or on the `via` host", required = true },
  { "size", "integer", "bytes of the file", required = true },
  { "sha256", "string", "its checksum", required = true },
  { "position", "string", "with `position`: the GTIDs that the dump contains" },
  { "warnings", "string[]", "the `losses`; tables that may not match the position; why the account's grants could "
    .. "not be checked. They are also logged" },
  { "losses", "string[]", "with `allow_inexact`: the tables that a restore would not give back exactly, by cause; or "
    .. "why they are unknown" },
  { "duration", "duration", "how long it took", required = true },
})

module.error("mysql.dump", "mysqldump failed, or its dump would be incomplete; no file was left behind",
  "fix the cause that the message names", "ClientFailure")

module.error("mysql.inexact_dump", "a restore of the dump would change values or lose row versions; the file is kept",
  "change these tables (DOUBLE is exact), or accept that with `allow_inexact = true`")

--- The options of mysqldump that `arguments` must not have, by the advice.
local RESERVED = {
  ["set it in mysql.connect"] = " password password1 password2 password3 user host port socket protocol login-path"
    .. " defaults-file defaults-extra-file no-defaults ",
  ["the dump is always SQL in `path`"] = " result-file tab dir xml ",
  ["the check of the dump needs its comments"] = " compact skip-comments ",
}

---@param db table
---@param argument string
local function check_argument(db, argument)
  local name = argument:match("^%-%-(%a[%w_-]*)$") or argument:match("^%-%-(%a[%w_-]*)=")
  if not name then fail(db, "usage.argument", 'write each of `arguments` as "--NAME" or "--NAME=VALUE"') end
  -- mysqldump accepts the beginning of a name.
  local start = " " .. name:gsub("_", "-"):gsub("^loose%-", "")
  for advice, names in pairs(RESERVED) do
    if names:find(start, 1, true) then
      fail(db, "usage.argument", ("remove --%s from `arguments`: %s"):format(name, advice))
    end
  end
end

---@param db table
---@param options table
---@return string[] arguments
---@return string[] databases empty: all
local function dump_arguments(db, options)
  local arguments = {}
  for option in script.options:gmatch("%S+") do arguments[#arguments + 1] = option end
  for _, argument in ipairs(options.arguments or {}) do
    check_argument(db, argument)
    arguments[#arguments + 1] = argument
  end
  local database, databases = database_of(db), options.databases
  if options.all_databases then
    if #databases + #options.tables > 0 then
      fail(db, "usage.argument", "give `all_databases` without `tables` and `databases`")
    end
    arguments[#arguments + 1] = "--all-databases"
  elseif #databases > 0 then
    if #options.tables > 0 then fail(db, "usage.argument", "give `tables`, or `databases`: not both") end
    arguments[#arguments + 1] = "--databases"
  elseif database == "" then
    fail(db, "usage.argument", "no database is selected: give `databases`, or connect with a `database`")
  else
    databases = { database }
  end
  arguments[#arguments + 1] = "--"
  for _, list in ipairs { databases, options.tables } do
    for _, name in ipairs(list) do arguments[#arguments + 1] = name end
  end
  return arguments, databases
end

--- Raises unless the server's binary log has a position for its data.
---@param db table
---@return string history MariaDB: the last GTID of each server, which its position does not have
local function check_position(db)
  local server = replication.server_of(db, {})
  local row = db:one(server.mariadb
    and "SELECT @@log_bin AS logs, @@log_slave_updates AS logs_applied, @@GLOBAL.gtid_binlog_state AS history, "
      .. "@@GLOBAL.gtid_binlog_pos AS written, @@GLOBAL.gtid_slave_pos AS applied"
    or "SELECT @@log_bin AS logs, @@GLOBAL.gtid_mode AS mode")
  local unlogged = false
  if row.logs_applied == 0 then
    -- A promoted replica has written after what it has applied.
    local written = gtid.by_domain(row.written)
    for domain, applied in pairs(gtid.by_domain(row.applied)) do
      unlogged = unlogged or not written[domain] or written[domain].number < applied.number
    end
    unlogged = unlogged or db:replica_channels()[1] ~= nil
  end
  local why = row.logs == 0 and "log_bin is OFF" or row.mode and row.mode ~= "ON" and "gtid_mode is " .. row.mode
    or unlogged and "log_slave_updates is OFF, so its binary log lacks what it has applied"
  if why and not replication.is_state_unknown() then
    fail(db, "mysql.no_gtid", "the dump would have no valid position: " .. why .. "; dump another server")
  end
  return server.mariadb and gtid.union(row.history) or ""
end

---@param db table
---@param path string
---@param result table
local function check_result(db, path, result)
  local code = result.exit_code
  local function refuse(said)
    fail(db, "mysql.dump", said
      .. ", so the dump was deleted; install the mysqldump of the server's product and version",
      { detail = { exit_code = 0, message = said } })
  end
  if code == INCOMPLETE then
    fail(db, "mysql.incomplete_dump", ("the dump is incomplete (%q) and was deleted"):format(path))
  elseif code == COLUMN_FAULT then
    local kind, column = result.stdout:match("fault (%a+) ([^\n]*)")
    refuse((kind == "generated"
      and "mysqldump wrote values for the generated column %s, which MySQL refuses in a restore"
      or "mysqldump left out the values of the column %s"):format(column))
  elseif code == NO_POSITION then
    refuse("mysqldump wrote no GTID position that matches the data")
  elseif code ~= 0 then
    local failure = client.failure_of(result)
    fail(db, "mysql.dump", (code == UNWRITABLE and ("the dump %q cannot be written"):format(path)
      or "mysqldump " .. client.how_it_ended(result)) .. ": " .. failure.message, { detail = failure })
  end
end

return module.fn { "dump",
  runs_commands = true,
  params = {
    { "db", "Database", "the server" },
    { "path", "string", "the file to write, compressed if it ends with .gz, .zst, .xz, .bz2 or .lz4; an existing "
      .. "file is replaced when the dump is complete" },
    { "options", "DumpOptions?", "what to dump" },
  },
  says = "dump databases or tables to {path}[position? with their GTID position]",
  returns = "DumpResult", effect = "change", repeatable = true, touches = "the dump", waits = true, timeout = "1h",
  raises = { "mysql.dump", "mysql.incomplete_dump", "mysql.inexact_dump", "mysql.no_gtid", "mysql.no_client",
    "mysql.timeout" },
  doc = "Dump databases or tables with mysqldump. Tables with transactions are consistent. If the "
    .. "connection has a `via`, the file is on that machine. Unlike mysqldump, it raises if the dump lacks a column's "
    .. "values or has values that the server would refuse, as happens with the client of another product or version. "
    .. "It refuses an account that cannot see all tables, triggers and routines. It keeps the file, but raises, "
    .. "if it cannot copy a table exactly, such as one with FLOAT values of more than 6 digits",
  run = function(db, path, options)
    refuse_plain(db, "dump")
    local arguments, databases = dump_arguments(db, options)
    local history = options.position and check_position(db) or ""
    local before = losses.before(db, databases, options)
    local result = client.write_file(db, { program = "mysqldump",
      purpose = options.position and "with position" or nil, script = script.text, before = { path },
      after = arguments, repeatable = true,
      variables = { only_tables = options.tables[1] and "yes" or "", with_position = options.position and "yes" or "",
        history = history, with_versions = before.can_dump_versions and "yes" or "" } }, options)
    if native.is_plan() then return native.unknown("the dump") end
    check_result(db, path, result)
    local warnings, lost, is_inexact = losses.after(db, databases, options, before, result)
    if is_inexact and not options.allow_inexact then
      fail(db, "mysql.inexact_dump", ("%q is written, but %s. To accept that, give `allow_inexact = true`")
        :format(path, table.concat(lost, "; ")))
    end
    for _, warning in ipairs(warnings) do native.warn(("%s: %s: %s"):format(tostring(db), path, warning)) end
    local size, sum = result.stdout:match("done (%d+) (%x+)\n")
    return { path = path, size = tonumber(size), sha256 = sum, duration = result.duration, warnings = warnings,
      losses = lost,
      position = options.position and gtid.union((client.said(result, "position"):gsub("^%a+", ""))) or nil }
  end,
}
