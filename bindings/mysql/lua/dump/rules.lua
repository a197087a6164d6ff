-- mysql.dump_rules
local native = ...

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")

--- What client.lua gives the scripts. Here the caller's functions log in.
local PRELUDE = [[
LC_ALL=C no_tls=
export LC_ALL
begin_report() { :; }
end_report() { :; }
knows() { "$client" --help </dev/null | grep -e "--$1" >/dev/null; }
run_client() { "$client" "$@"; }
read_by_client() { "$client" "$@" </dev/null; }
]]

local FUNCTIONS = [[
dump_database() (
only_tables= with_position= history= with_versions=%s
set -- "$2" %s --databases -- "$1"
%s)
restore_database() (
database= only_database=$1 position=ignore compact= replace=yes check_only= drop_definers=
[ $# = 2 ] || eval "$3=yes"
set -- "$2" '' '' --default-character-set=utf8mb4 --binary-mode --batch --max-allowed-packet=1G
%s)
]]

---@param with_versions boolean?
---@return any
local function shell(with_versions)
  local dump = native.internal("mysql/dump/dump_script")
  return native.hidden_text(PRELUDE .. native.internal("mysql/dump/reader")
    .. native.internal("mysql/dump/large_values") .. FUNCTIONS:format(with_versions and "yes" or "", dump.options,
      dump.text, native.internal("mysql/dump/restore_script")), "the script")
end

---@param result table
---@param database string
---@return string?
local function refusal(result, database)
  local column = native.internal("mysql/dump/client").said(result, "fault missing")
  if column then return "lacks the values of the column " .. column end
  local describe = native.internal("mysql/dump/refusals")[result.exit_code]
  return describe and (select(2, describe(result, {}, database)))
end

---@param db table
---@param path string  as for mysql.dump
---@param host table
---@param target string
---@param timeout string|number
local function copy(db, path, host, target, timeout)
  local route, client = native.internal("mysql/route"), native.internal("mysql/dump/client")
  local function put(source) host:put(source, target, { mode = "0600", timeout = timeout }) end
  local via = client.host_for_copies(db)
  if not via then
    put(path)
    return
  end
  local here = native.globals.require("local")
  local folder = client.on_this_machine(here.temp, { parent = "/var/tmp" })
  local function remove() client.on_this_machine(here.delete, folder, { recursive = true }) end
  native.internal("waiting").with({ close = remove }, function()
    local file = folder .. "/dump"
    via:get(path, file, { as_user = route.user(db), timeout = timeout })
    put(file)
  end)
end

module.record("DumpRules", "The parts of `dump` and `restore` that work on another server", {
  { "losses", "function", "losses(query, database, check_values): what a dump would change, and whether it needs "
    .. "`history`. query(sql, values) returns rows", required = true },
  { "shell", "function", "shell(history): a script that defines `dump_database NAME FILE` and `restore_database NAME "
    .. "FILE [check_only|drop_definers]`, which drops the database. They need `set -eu`, and call your shell "
    .. "functions mysqldump and mysql", required = true },
  { "refusal", "function", "refusal(result, database): what their exit code says about the dump, or nil",
    required = true },
  { "copy", "function", "copy(db, path, host, target, timeout): puts a dump of that connection on an SSH host, with "
    .. "mode 0600. From a `via` host, it passes through /var/tmp of this machine", required = true },
})

return module.fn { "dump_rules", params = {}, returns = "DumpRules",
  doc = "For libraries: dump and restore a database that only its own clients can reach, as in a container",
  run = function()
    return { losses = native.internal("mysql/dump/losses").predict, shell = shell, refusal = refusal,
      copy = copy }
  end,
}
