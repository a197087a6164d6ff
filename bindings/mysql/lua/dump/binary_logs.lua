-- mysql.copy_binary_logs and mysql.replay
local native = ...

local client = native.internal("mysql/dump/client")
local replication = native.internal("mysql/replication")
local route = native.internal("mysql/route")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")
local refuse_plain = native.hidden("mysql")["Database:refuse_plain"]

-- Arguments: FOLDER, then those of mysqlbinlog. Variables: preferred, first.
local COPY = [[
client=$(command -v "$preferred" || command -v mysqlbinlog) || exit 69
folder=$1
shift
read_by_client "$@" --read-from-remote-server --raw --to-last-log --result-file="$folder/" -- "$first"
]]

-- Arguments: FILE, then those of mysql. Variable: preferred. The query finds out whether TLS works.
local REPLAY = [[
client=$(command -v "$preferred" || command -v mysql || command -v mariadb) || exit 69
file=$1
shift
format=$(format_of "$file")
case $format in
  gzip | zstd | xz | bzip2 | lz4) need "$format"; unpack <"$file" >/dev/null ;;
  *) format=plain
esac
read_by_client "$@" --execute='DO 0'
send() { run_client "$@" --binary-mode --batch --skip-reconnect --max-allowed-packet=1G --comments >/dev/null; }
if [ "$format" = plain ]; then send "$@" <"$file"; else unpack <"$file" | send "$@"; fi
]]

module.record("CopyBinaryLogsOptions", "How to copy binary logs", {
  { "first", "string", "name of the first file; default is the oldest" },
  { "ca", "string", "file with trusted certificates, on the `via` host; default is that of the connection" },
  { "timeout", "duration", "timeout of mysqlbinlog", default = "1h" },
})
module.record("ReplayOptions", "How to replay transactions", {
  { "repeatable", "boolean", "true: the file is idempotent, so a resume may send it again", default = false },
  { "plannable", "boolean", "true: with `via`, a plan continues after this call, because no argument has the name of "
    .. "the temporary copy", default = false },
  { "ca", "string", "file with trusted certificates, on the `via` host; default is that of the connection" },
  { "timeout", "duration", "timeout of mysql", default = "1h" },
})

--- Runs the client. On a jump host it works in a temporary folder.
---@param db table
---@param call mysql.ClientCall  before[1] is a path on this machine
---@param options table
---@param hooks table<"before"|"after", fun(via: table, path: string, user: string?)>
---@return table? ClientFailure
local function run_client(db, call, options, hooks)
  local via, user = client.host_for_copies(db), route.user(db)
  local result
  if not via then
    result = client.run(db, call, options)
  elseif options.plannable then
    options.local_file = true
    result = client.read_file(db, call, options)
  else
    local path = via:temp { type = hooks.before and "file" or "directory", as_user = user }
    call.before[1] = path
    local function remove() via:run({ "rm", "-rf", "--", path }, { repeatable = true, as_user = user }) end
    native.internal("waiting").with({ close = remove }, function()
      if hooks.before then hooks.before(via, path, user) end
      result = client.run(db, call, options)
      if hooks.after and not native.is_plan() then hooks.after(via, path, user) end
    end)
  end
  if native.is_plan() or result.exit_code == 0 then return nil end
  local failure = client.failure_of(result)
  failure.message = ("%s %s: %s"):format(call.program, client.how_it_ended(result), failure.message)
  return failure
end

local exports = {}

exports.copy_binary_logs = module.fn { "copy_binary_logs",
  runs_commands = true,
  params = {
    { "db", "Database", "the server" },
    { "folder", "string", "an existing directory on this machine" },
    { "options", "CopyBinaryLogsOptions?", "first file, certificates and timeout" },
  },
  says = "copy binary logs to {folder}",
  effect = "change", repeatable = true, touches = "the copies", waits = true, timeout = "1h",
  raises = { "mysql.dump", "mysql.no_client", "mysql.timeout" },
  doc = "Copy the binary logs of a running server under their names, with mysqlbinlog. The copies of encrypted logs "
    .. "are not encrypted. The account needs REPLICATION SLAVE",
  run = function(db, folder, options)
    refuse_plain(db, "copy_binary_logs")
    if not route.via(db) then native.internal("plan/downloads").note(folder) end
    local variables = { first = options.first or db:query("SHOW BINARY LOGS")[1].Log_name,
      preferred = replication.server_of(db, {}).mariadb and "mariadb-binlog" or "mysqlbinlog" }
    local failure = run_client(db, { program = "mysqlbinlog", script = COPY, before = { folder }, after = {},
      repeatable = true, variables = variables }, options, { after = function(via, path, user)
      local as_user = user and { as_user = user }
      for _, file in ipairs(via:list(path, as_user)) do
        via:get(path .. "/" .. file.name, folder .. "/" .. file.name, as_user)
      end
    end })
    if failure then client.fail(db, "mysql.dump", failure.message, { detail = failure }) end
  end,
}

exports.replay = module.fn { "replay",
  runs_commands = true,
  params = {
    { "db", "Database", "the server" },
    { "path", "string", "a file on this machine" },
    { "options", "ReplayOptions?", "certificates and timeout" },
  },
  says = "replay {path}",
  effect = "change", touches = "the server", waits = true, timeout = "1h",
  raises = { "mysql.restore", "mysql.no_client", "mysql.timeout" },
  doc = "Send the output of mysqlbinlog to a server with the mysql client, up to the first error. MySQL skips the "
    .. "transactions that it has executed; MariaDB applies them again",
  run = function(db, path, options)
    refuse_plain(db, "replay")
    native.internal("mysql/redirects").check(db)
    local variables = { preferred = replication.server_of(db, {}).mariadb and "mariadb" or "mysql" }
    local failure = run_client(db, { program = "mysql", script = REPLAY, before = { path }, after = {},
      repeatable = options.repeatable, variables = variables }, options,
      { before = function(via, copy, user) via:put(path, copy, { mode = "0600", as_user = user }) end })
    if failure then client.fail(db, "mysql.restore", failure.message, { detail = failure, maybe_applied = true }) end
  end,
}

return exports
