-- Runs mysqldump and mysql in a shell script, on this machine or on the jump host (`via`) of the connection.
local native = ...

local default_timeout = native.internal("default_timeout")
local is_reverting = native.internal("mysql/is_reverting")
local route = native.internal("mysql/route")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")
local hidden = native.hidden("mysql")
local client_arguments, client_options = hidden["Database:client_arguments"], hidden["Database:client_options"]

module.record("ClientFailure", "The error of mysql or mysqldump", {
  { "exit_code", "integer", "its exit code" },
  { "errno", "integer", "the server's error number, if given" },
  { "sqlstate", "string", "the server's SQLSTATE" },
  { "line", "integer", "line of the failed statement in the dump" },
  { "lines", "integer", "number of lines in the dump" },
  { "table", "string", "the last table that the restore began; it may be missing or incomplete" },
  { "tables_done", "integer", "number of tables before it, which are restored" },
  { "tables", "integer", "number of tables in the dump" },
  { "message", "string", "the whole error text", required = true },
})
module.error("mysql.no_client", "mysql, mysqldump, a compressor or python3 is missing on the machine that needs it",
  "install the client of the server's product and version (mysql-client, mariadb-client), or the named program")

local client = {}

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
unset MYSQL_HOST MYSQL_PWD LIBMYSQL_ENABLE_CLEARTEXT_PLUGIN
# Clean up after signals, too: not every shell runs the EXIT trap then.
trap 'exit 143' HUP INT TERM
options=$(mktemp "${TMPDIR:-/tmp}/opshost-options.XXXXXXXX")
trap 'rm -f "$options"' EXIT
cat >"$options" <<'end of the options'
%s
end of the options
exec 9<"$options"
rm "$options"
if grep -q '^#identity ' /dev/fd/9; then
  options=$(mktemp "${TMPDIR:-/tmp}/opshost-options.XXXXXXXX")
  sed -n 's/^#identity //p' /dev/fd/9 >"$options"
  exec 6<"$options"
  rm "$options"
fi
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
has_option() { grep -q "^$1" /dev/fd/9; }
# $no_tls has the options that switch the client's TLS off. If the connection has a TLS setting, the relay then adds it.
no_tls=
stop_own_tls() {
  if knows ssl-mode; then no_tls=--ssl-mode=DISABLED; else no_tls='--skip-ssl --skip-ssl-verify-server-cert'; fi
}
run_client() {
  set -- "$client" --defaults-file=/dev/fd/9 $no_tls "$@"
  if [ -n "$no_tls" ] && has_option loose-ssl-mode=; then python3 -ISc "$relay" "$@"; else "$@"; fi
}
# Clients try TLS unasked, and give up if the handshake fails, as it does with the TLS 1.1 of old servers. MariaDB's
# also refuse a name that the connection does not check. So there is a second attempt, unless the client had logged in.
read_by_client() {
  if [ -z "$no_tls" ] && has_option 'always$'; then stop_own_tls; fi
  code=0
  { said=$(run_client "$@" </dev/null 2>&1 >&7) || code=$?; } 7>&1
  case $code:$no_tls:$said in
    [1-9]::*'ERROR 2026 (HY000):'* | [1-9]::*'error: 2026:'*'trying to connect'* | [1-9]::*'Failed on connect: '*SSL*)
      if ! has_option loose-ssl-mode= || { has_option ssl-ca= && command -v python3 >/dev/null; }; then
        stop_own_tls
        read_by_client "$@"
        return
      fi
  esac
  [ -z "$said" ] || printf '%s\n' "$said" >&2
  return "$code"
}
]]

local NO_PROGRAM = 69
local UNWRITTEN_FORMATS = {}
for ending in ("zip 7z rar tar tgz tbz tbz2 txz bz lz lzma lzo br z gpg pgp age enc"):gmatch("%S+") do
  UNWRITTEN_FORMATS[ending] = true
end
local TIMEOUTS = { ["local.timeout"] = true, ["ssh.timeout"] = true }
local FAILURES = { ["local.exit"] = true, ["ssh.exit"] = true, ["local.signal"] = true, ["ssh.signal"] = true }

---@param db table
---@param code string
---@param message string
---@param more table? further fields of the error
function client.fail(db, code, message, more)
  more = more or {}
  more.target = tostring(db)
  error(native.new_error(code, message, more), 0)
end

---@param text string
---@return string
local function quoted(text) return "'" .. text:gsub("'", [['\'']]) .. "'" end

---@class mysql.ClientCall
---@field program string "mysql" or "mysqldump"
---@field purpose string? added to its name, so that a saved plan holds the run to it
---@field plan_note string? shown below its line in a plan
---@field script string
---@field before string[] arguments before those of the connection
---@field after string[]
---@field variables table<string, string> for the script; new arguments would not match older recordings and plans
---@field repeatable boolean

---@param db table
---@param call mysql.ClientCall
---@param options table
---@return string
local function script_of(db, call, options)
  local file, assignments = client_options(db, options.ca), {}
  if options.ca and not file:find("\nssl-ca=", 1, true) and file:find("\npassword=", 1, true) then
    local is_socket = client_arguments(db)[1] == "--protocol=socket"
    if not (is_socket and is_reverting()) then
      client.fail(db, "usage.argument", "`ca` has no effect, because the connection has no `tls`"
        .. (is_socket and "; remove `ca`"
          or "; the data would be sent unencrypted. Connect with `tls`, or remove `ca`"))
    end
  end
  if file:find("\nloose-ssl-mode=REQUIRED", 1, true) then
    -- MariaDB's clients would continue unencrypted, and send the password in plain text if the server asks for it. The
    -- query raises unless the server offers TLS. After it, client_options raises if the login needs that password.
    db:query("SELECT 1")
    client_options(db, options.ca)
  end
  local is_verified = file:find("\nloose-ssl-mode=VERIFY_", 1, true)
  -- MariaDB's clients would print a warning for the option.
  if is_verified or client_arguments(db)[1] == "--protocol=socket" then
    assignments[1] = "export LIBMYSQL_ENABLE_CLEARTEXT_PLUGIN=1"
  end
  if is_verified then assignments[2] = "relay=" .. quoted(native.internal("mysql/dump/tls_relay")) end
  if options.client_folder then
    assignments[#assignments + 1] = "PATH=" .. quoted(options.client_folder) .. ':"$PATH"'
  end
  for name, value in pairs(call.variables) do
    if not native.is_unknown(value) then
      assignments[#assignments + 1] = name .. "=" .. quoted(value)
    end
  end
  return BEGIN:gsub("%%s", function() return file end, 1) .. table.concat(assignments, "\n") .. "\n"
    .. native.internal("mysql/dump/reader") .. "if has_option 'always$'; then need python3; fi\n"
    .. call.script .. "exit\n}\n"
end

--- Calls fn(...), which starts MySQL's programs here. A procedure that may change MySQL need not declare `local`:
--- it has not called `local`, and would learn of it only in the middle of its run.
---@param fn function
---@param ... any
---@return any ...
function client.on_this_machine(fn, ...)
  if native.frame() == 0 or not native.pcall(native.check_callee_uses, { mysql = "change" }) then return fn(...) end
  local frames = native.internal("process/frame")
  -- A guard is checked within the call, and needs the procedure's own modules.
  local uses = { mysql = "change" }
  for name, effect in pairs(frames.current().uses or {}) do uses[name] = effect end
  uses["local"] = "destroy"
  return frames.scoped({ uses = uses }, fn, ...)
end

--- Returns also the result of a program that failed. To the journal that is a failure: if opshost is killed meanwhile,
--- a resume must not take it for a success.
---@param db table
---@param call mysql.ClientCall
---@param options table with `ca`, `timeout` and `on_progress`
---@return table result
function client.run(db, call, options)
  local argv = { "sh", "-s", call.program .. (call.purpose and " " .. call.purpose or "") }
  for _, list in ipairs { call.before, client_arguments(db), call.after } do
    for _, argument in ipairs(list) do argv[#argv + 1] = argument end
  end
  local settings = { stdin = native.hidden_text(script_of(db, call, options), "the script"), timeout = options.timeout,
    repeatable = call.repeatable, max_output = 65536, as_user = route.user(db) }
  default_timeout.pass_on(options, settings)
  local notify = options.on_progress
  if notify then
    settings.on_line = function(line, stream)
      local at, whole = line:match("^at (%d+) ?(%d*)$")
      if stream == "stdout" and at then notify(tonumber(at), tonumber(whole)) end
    end
  end
  local via = route.via(db)
  local ok, result = native.pcall(function()
    if via then return via:run(argv, settings) end
    return client.on_this_machine(native.globals.require("local").run, argv, settings)
  end)
  if ok and call.plan_note then native.plan_diff(call.plan_note) end
  -- Hours of progress lines exceed max_output. The answer of the script follows them.
  local answer = ok and result or native.is_error(result) and result.detail
  if not native.is_unknown(answer) and answer then
    if rawget(answer, "stdout_tail") and not rawget(answer, "disk_full") then answer.stdout = answer.stdout_tail end
    if rawget(answer, "stderr_tail") then answer.stderr = answer.stderr_tail end
  end
  if ok then return result end
  if not native.is_error(result) or not (FAILURES[result.code] or TIMEOUTS[result.code]) then error(result, 0) end
  if TIMEOUTS[result.code] then
    client.fail(db, "mysql.timeout", ("%s did not end within %s and was stopped%s"):format(call.program,
      native.duration_text(default_timeout.of_change(options)), client.progress_of(result.detail)),
      { maybe_applied = result.maybe_applied, cause = result })
  elseif result.detail.exit_code == NO_PROGRAM then
    client.fail(db, "mysql.no_client", ("there is no %s on %s"):format(client.said(result.detail, "program")
      or call.program, via and tostring(via) or "this machine"))
  end
  return result.detail
end

--- The `via` host, if files can be copied to it.
---@param db table
---@return table?
function client.host_for_copies(db)
  local via = route.via(db)
  if via and not via.put then
    client.fail(db, "usage.argument", "files cannot be copied through a pod; use an SSH host")
  end
  return via
end

--- `run` for a program that reads or writes the file before[1]. Follows the option `local_file`. The name of the copy
--- is in no argument, because a plan does not know it and would end there.
---@param db table
---@param call mysql.ClientCall
---@param options table
---@param is_output boolean
---@return table result
local function run_with_file(db, call, options, is_output)
  local via, user, path = options.local_file and client.host_for_copies(db), route.user(db), call.before[1]
  if is_output and not route.via(db) then native.internal("plan/downloads").note(path) end
  if not via then return client.run(db, call, options) end
  -- /tmp is often in memory.
  local folder = via:temp { type = "directory", parent = "/var/tmp", as_user = user }
  local is_known = not native.is_unknown(folder)
  local copy = is_known and folder .. "/" .. path:match("[^/]*$") or native.unknown("the copy")
  call.variables.copy = copy
  call.script = 'shift\nset -- "$copy" "$@"\n' .. call.script
  local function remove()
    local script = is_known and "rm -rf -- " .. quoted(folder) or ":"
    via:run({ "sh", "-s", "remove the copy" }, { stdin = native.hidden_text(script, "the script"), repeatable = true,
      as_user = user })
  end
  return native.internal("waiting").with({ close = remove }, function()
    if not is_output then via:put(path, copy, { mode = "0600", as_user = user, timeout = options.timeout }) end
    local result = client.run(db, call, options)
    if is_output and (native.is_plan() or result.exit_code == 0) then
      via:get(copy, path, { as_user = user, timeout = options.timeout })
    end
    return result
  end)
end

---@param db table
---@param call mysql.ClientCall
---@param options table
---@return table result
function client.write_file(db, call, options)
  local path = call.before[1]
  local ending = type(path) == "string" and path:lower():match("%.(%w+)$")
  if UNWRITTEN_FORMATS[ending] and not is_reverting() then
    client.fail(db, "usage.argument", ("%s would be plain SQL text, although its name ends with .%s; end it with .sql, "
      .. "or for compression with .gz, .zst, .xz, .bz2 or .lz4"):format(path, ending))
  end
  return run_with_file(db, call, options, true)
end

---@param db table
---@param call mysql.ClientCall
---@param options table
---@return table result
function client.read_file(db, call, options) return run_with_file(db, call, options, false) end

--- What the script has printed after `name`, in the last such line.
---@param result table
---@param name string
---@return string?
function client.said(result, name) return ("\n" .. result.stdout):match(".*\n" .. name .. " ([^\n]*)") end

--- How far a restore got, for the end of a message.
---@param result table?
---@return string
function client.progress_of(result)
  local at, whole = (result and result.stdout and client.said(result, "at") or ""):match("^(%d+) (%d+)$")
  return at and ("; it had read %s of %s bytes, so the restore may be partly done"):format(at, whole) or ""
end

-- "ERROR 1050 (42S01) at line 25: Table 't' already exists"; "mysqldump: Got error: 1045: ..."
---@param result table
---@return table ClientFailure
function client.failure_of(result)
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

---@param result table
---@return string
function client.how_it_ended(result)
  if result.signal then return "was killed by " .. result.signal end
  return "ended with exit code " .. result.exit_code
end

return client
