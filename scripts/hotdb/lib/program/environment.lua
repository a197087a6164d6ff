-- The variables and limits that a program has from the login that started it. sudo gives a start none of them.
local commands = require "hotdb.lib.program.commands"
local ops = require "ops"
local output = require "hotdb.lib.output"
local secret = require "ops.secret"
local secrets = require "hotdb.lib.secrets"
local keys = require("ops.table").keys

local M = {}

---@class hotdb.Environment what a start needs beyond that which it gets anyway; plain data for the journal
---@field variables table<string, string>
---@field limits table<string, string> soft limits as /proc shows them, by their names in LIMITS
---@field lost string[] what cannot be kept, and why

-- `unit`: of `ulimit`, in bytes. dash and bash have different options for processes. `is_minimum`: a higher one stays,
-- because a site raises it in limits.conf and expects the next start to have it.
local LIMITS = {
  { name = "open files", options = { "-n" }, is_minimum = true },
  { name = "processes", options = { "-u", "-p" }, is_minimum = true },
  { name = "stack size", options = { "-s" }, unit = 1024 },
  { name = "locked memory", options = { "-l" }, unit = 1024 },
  { name = "address space", options = { "-v" }, unit = 1024 },
  { name = "core file size", options = { "-c" }, unit = 512 },
}

-- Variables that describe one session or one shell.
local OF_SESSION = { "_", "PWD", "OLDPWD", "SHLVL", "SHELL", "HOME", "USER", "USERNAME", "LOGNAME", "MAIL", "HOSTNAME",
  "TERM", "COLORTERM", "DISPLAY", "LINES", "COLUMNS", "PS%d", "PROMPT_COMMAND", "LS_COLORS", "LESS.*", "HIST.*",
  "TMOUT", "SSH_.*", "SUDO_.*", "XDG_.*", "DBUS_.*", "SELINUX_.*", "TMUX.*", "STY", "WINDOW", "MOTD_SHOWN", "BASH_.*",
  "INVOCATION_ID", "JOURNAL_STREAM", "NOTIFY_SOCKET", "SYSTEMD_.*", "OPSHOST_.*", "XAUTHORITY" }

-- A login may export any credentials. `secrets` knows only the names that settings have, and only URLs with a scheme.
local CREDENTIALS = { "^[%w_]*KEY=", "^[%w_]*AUTH=", "^[%w_]*_[AS]K=", "^[%w_]*ACCESS_?KEY", "^[%w_]*MIMA",
  "[=%s][%w_.]+[:/][^%s/]+@" }

-- Arguments: the pid, the start script. Prints the process's variables and limits, then the start script with the files
-- beside it that it names.
local OF_PROCESS = [[
cat "/proc/$1/environ" && printf '\0==\0' && cat "/proc/$1/limits" && printf '\0==\0' || exit 0
for file in "${2%/*}"/*; do
  if [ "$file" = "$2" ] || grep -v '^ *#' "$2" | grep -qF "/${file##*/}"; then grep -I = "$file"; fi
done 2>/dev/null
printf '\0==\0']]
local OF_NEW_SHELL = [[cat /proc/$$/environ && printf '\0==\0' && cat /proc/$$/limits && printf '\0==\0\0==\0']]

---@param text string
---@return {variables: table<string, string>, soft: table<string, string>, hard: table<string, string>, script: string}?
local function parse(text)
  local environ, limits, script = text:match("^(.-)%z==%z(.-)%z==%z(.-)%z==%z$")
  if not environ then return nil end
  local seen = { variables = {}, soft = {}, hard = {}, script = ("\n" .. script):gsub("\n%s*#[^\n]*", "") }
  for entry in environ:gmatch("%Z+") do
    local name, value = entry:match("^([%a_][%w_]*)=(.*)$")
    if name then seen.variables[name] = value end
  end
  for name, soft, hard in limits:gmatch("Max ([%a ]-)  +(%w+) +(%w+)") do
    seen.soft[name], seen.hard[name] = soft, hard
  end
  return seen
end

---@param program any
---@param pid integer
---@return table? seen nil: the process has ended
local function read_process(program, pid)
  return parse(program.machine:read({ "sh", "-c", OF_PROCESS, "sh", tostring(pid),
    program:path(program.about.control) }).stdout)
end

-- What the start script sets belongs to its version, such as a class path. It may extend PATH, or give a default.
---@param name string
---@param script string
---@return boolean
local function is_of_login(name, script)
  for _, pattern in ipairs(OF_SESSION) do
    if name:find("^" .. pattern .. "$") then return false end
  end
  return name == "PATH" or name == "LD_LIBRARY_PATH" or script:find("${" .. name .. ":?[-=]") ~= nil
    or script:find('%-z "?${?' .. name .. "%f[^%w_]") ~= nil or not script:find("%f[%w_]" .. name .. "=")
end

---@param line string NAME=VALUE
---@return boolean
local function may_be_secret(line)
  for _, pattern in ipairs(CREDENTIALS) do
    if line:upper():find(pattern) then return true end
  end
  return secrets.hide(line) ~= line or secret.mask(line) ~= line
end

---@param limit string
---@return number
local function amount(limit) return tonumber(limit) or math.huge end

--- Reads the environment of a running program.
---@param program any
---@param process {pid: integer, user: string}
---@return hotdb.Environment? environment nil: the process has ended, or a service manager sets its environment
function M.read(program, process)
  if commands.is_managed(program.kind, "start") then return nil end
  local old = read_process(program, process.pid)
  if not old then return nil end
  local text = program.machine.ssh:read({ "sh", "-c", OF_NEW_SHELL }, { as_user = process.user }).stdout
  local new = parse(text)
  if not new then return output.unknown(program.name, "cat /proc/self/environ", "") end
  local found = { variables = {}, limits = {}, lost = {} }
  for _, name in ipairs(keys(old.variables)) do
    local value = old.variables[name]
    local line = name .. "=" .. value
    if value ~= new.variables[name] and is_of_login(name, old.script) then
      -- The journal and the plan would show it.
      if may_be_secret(line) then
        found.lost[#found.lost + 1] = name .. ", which may hold a password; export it in the start script"
      else
        found.variables[name] = value
      end
    end
  end
  for _, limit in ipairs(LIMITS) do
    local wanted, most = old.soft[limit.name], new.hard[limit.name]
    if amount(wanted) > amount(most) then
      found.lost[#found.lost + 1] = ("the limit of %s for %s, because sudo allows %s only %s; raise the hard limit in "
        .. "/etc/security/limits.conf"):format(wanted, limit.name, process.user, most)
      wanted = most
    end
    local has_more = limit.is_minimum and amount(new.soft[limit.name]) > amount(wanted)
    if wanted ~= new.soft[limit.name] and not has_more then found.limits[limit.name] = wanted end
  end
  return found
end

--- What a start gets, for people: "JAVA_HOME, LANG, open files 16000"; "": nothing.
---@param environment hotdb.Environment?
---@return string
function M.summary(environment)
  if not environment then return "" end
  local parts = keys(environment.variables)
  for _, name in ipairs(keys(environment.limits)) do parts[#parts + 1] = name .. " " .. environment.limits[name] end
  return table.concat(parts, ", ")
end

--- Warns of what a restart of these programs cannot keep.
---@param ctx any
---@param programs any[]
---@return string[]? section for the page; nil: there is nothing to say
function M.review(ctx, programs)
  local lines = {}
  for _, program in ipairs(programs) do
    local summary = M.summary(program.environment)
    if summary ~= "" then lines[#lines + 1] = ("%s keeps %s"):format(program.name, summary) end
    for _, text in ipairs(program.environment and program.environment.lost or {}) do
      lines[#lines + 1] = ("%s LOSES %s"):format(program.name, text)
      ctx:log(("warning: in a restart, the %s on %s loses %s"):format(program.title, program.name, text))
    end
  end
  return lines[1] and { "Variables and limits of the running process:", table.concat(lines, "\n") }
end

--- A command with the limits, and the value for its option `env`. A limit that cannot be set does not prevent the
--- command; `missing` reports it.
---@param environment hotdb.Environment?
---@param command string[]
---@return string[] command
---@return table<string, string>? variables
function M.apply(environment, command)
  if not environment then return command, nil end
  local lines = {}
  for _, limit in ipairs(LIMITS) do
    local value, tries = environment.limits[limit.name], {}
    if value then
      if tonumber(value) then value = ("%d"):format(tonumber(value) / (limit.unit or 1)) end
      for i, option in ipairs(limit.options) do tries[i] = ("ulimit -S %s %s"):format(option, value) end
      lines[#lines + 1] = table.concat(tries, " 2>/dev/null || ") .. "; "
    end
  end
  return #lines > 0 and { "sh", "-c", table.concat(lines) .. 'exec "$@"', "sh", unpack(command) } or command,
    next(environment.variables) and environment.variables or nil
end

--- What a restarted program lacks of `program.environment`. A start script may set other values.
---@param program any
---@param pid integer
---@return string[]
function M.missing(program, pid)
  local wanted = program.environment
  local now = wanted and read_process(program, pid)
  if not now then return {} end
  local missing = ops.list.filter(keys(wanted.variables), function(name) return not now.variables[name] end)
  for _, name in ipairs(keys(wanted.limits)) do
    if amount(now.soft[name]) < amount(wanted.limits[name]) then
      missing[#missing + 1] = ("the limit of %s for %s (now %s)"):format(wanted.limits[name], name, now.soft[name])
    end
  end
  return missing
end

return M
