-- The user's login shell on one host, at this terminal. Its command lines go into the record of the incident.
local native = ...

local access = native.internal("prompt/access")
local hosts = native.internal("prompt/hosts")
local only_reads = native.internal("prompt/commands/sh/only_reads")
local sending = native.internal("prompt/commands/sh/sending")
local text = native.internal("front/text")
local waiting = native.internal("waiting")

local require = native.globals.require

--- $1 is startup.sh, which bash reads from a descriptor, so the host gets no file. $2 is the user after a switch.
local START = [[
if [ -n "$2" ]; then
  entry=$(getent passwd "$2" || grep "^$2:" /etc/passwd)
  SHELL=${entry##*:}; entry=${entry%:*}; HOME=${entry##*:}
  export SHELL HOME USER="$2" LOGNAME="$2"
  cd 2>/dev/null || cd /
fi
case $SHELL in "" | */nologin | */false) export SHELL="$(command -v bash || echo /bin/sh)" ;; esac
unset OPSHOST_COMMAND SUDO_COMMAND
case $SHELL in */bash) ;; *) exec "$SHELL" -l ;; esac
exec 3<<END
$1
END
ENV=/dev/fd/3 exec "$SHELL" --norc -c 'exec -a -bash "$SHELL" --posix']]

--- Seconds between two reads of the reports on this machine, and the bytes of one read.
local INTERVAL, MOST_BYTES = 1, 1024 * 1024

---@class prompt.Login
---@field host prompt.Host
---@field user string
---@field switches_to string?  nil: it is the login's shell
---@field mark string  begins each report of startup.sh, after ESC ]
---@field last_entry string?  of the history; nil: the shell has not reported
---@field lines string[]  masked
local Login = {}
Login.__index = Login

---@param event "start"|"read"|"change"|"omitted"|"end"
---@param detail string
---@return string masked
function Login:record(event, detail) return native.add_incident_shell(event, self.host.name, self.user, detail) end

--- A line that leaves the history unchanged is a repetition, or is private: bash's HISTCONTROL decides that.
---@param report string  see startup.sh
function Login:take(report)
  local kind, entry = report:sub(1, 1), report:sub(2)
  local is_new = self.last_entry ~= nil and entry ~= self.last_entry
  self.last_entry = entry
  if is_new and kind ~= "P" then
    local line = entry:gsub("^%s*%d+[ *] ", ""):gsub("\30", "\n")
    if line:find("^%s") then line = "" end
    local is_harmless = only_reads(line)
      or text.find({ "exit", "logout", "clear", "history" }, line:match("^(%a+) *%d*$"))
    table.insert(self.lines, self:record(line == "" and "omitted" or is_harmless and "read" or "change", line))
  elseif kind == "L" then
    table.insert(self.lines, self:record("omitted", ""))
  end
end

---@param reports string  a file; empty: the terminal
---@return string[]
function Login:command(reports)
  local startup = native.embedded_below("internal/prompt/commands/sh/startup.sh")[1].text
  local settings = ("opshost_mark=%s opshost_reports=%s"):format(self.mark, reports)
  return { "/bin/sh", "-c", START, "sh", settings .. ("\n" .. startup):gsub("\n#[^\n]*", ""), self.switches_to or "" }
end

---@return integer exit_code
function Login:run_here()
  local path, offset, ended = native.new_file_in_memory(), 0, native.latch()
  local function take_reports()
    local bytes = (native.file_bytes(path, offset, MOST_BYTES) or ""):match("^.*\a") or ""
    offset = offset + #bytes
    for report in bytes:gmatch("\27%]" .. self.mark .. "([^\a]*)\a") do self:take(report) end
  end
  local argv = text.append(self.switches_to and { "/usr/bin/env", "sudo", "-u", self.switches_to, "--" } or {},
    self:command(path))
  -- The gate and the journal see no program at this terminal, so this stands for it.
  require("local").run { "sh", "-c", ": an interactive shell" }
  local exit_code
  local ok, failure = native.pcall(require("ops").group, function(group)
    group:spawn(function()
      while not waiting.bounded(INTERVAL, native.wait_latch, ended, "the shell") do take_reports() end
    end)
    exit_code = native.run_at_terminal(argv)
    native.open_latch(ended)
  end)
  take_reports() -- also if the terminal was closed
  if not ok then error(failure, 0) end
  return exit_code
end

--- Connects, and finds the user. Returns what runs the shell.
---@param user string?  nil: the login
---@return fun(): integer
function Login:prepare(user)
  if self.host.is_local then
    self.user = user or native.surroundings(true).user
    self.switches_to = user ~= native.surroundings(true).user and user or nil
    return function() return self:run_here() end
  end
  local at, hidden = sending.connect(self.host, user), native.hidden("ssh")
  -- A login with ForceCommand or a restricted shell runs no command, but may still open its shell.
  local answer = access.try(function()
    return at:read({ "sh", "-c", 'echo "$(id -un) $SHELL"' }, { as_user = false })
  end, { "ssh.shell", "ssh.exit" })
  local login, shell = (answer and answer.stdout or ""):match("^(%S+) (%S*)")
  self.user, self.switches_to = user or login or "the login", user ~= login and user or nil
  if not self.switches_to and not (shell or ""):find("/bash$") then
    return function() return hidden["Host:open_terminal"](at) end
  end
  return function()
    return hidden["Host:run_at_terminal"](at, self:command(""), { as_user = self.switches_to }, "\27]" .. self.mark,
      function(report) self:take(report) end)
  end
end

--- A script cannot repeat a session: its lines may depend on answers, editors and aliases. The question for a
--- secret is the only one that a plain script has, and it fails without a terminal.
---@return string
function Login:manual_task()
  local lines = { ("Manual task: repeat the shell session on %s as %s."):format(self.host.name, self.user) }
  for _, line in ipairs(self.lines) do table.insert(lines, line == "" and "  (not recorded)" or "  $ " .. line) end
  return table.concat(text.map(lines, function(line) return ("print(%s)\n"):format(native.lua_string(line)) end))
    .. 'require("ops").try(function()\n  require("ops").secret.input("Press Enter when that is done")\n'
    .. 'end, { "secret.empty" })'
end

---@param host prompt.Host
---@param user string?  of -u
---@return prompt.Done
return function(host, user)
  user = user or hosts.default_user(host)
  sending.confirm("open a shell", { host }, user)
  local login = setmetatable({ host = host, lines = {},
    mark = "opshost" .. native.sha256(tostring(native.now()) .. tostring(host)):sub(1, 16) }, Login)
  local run = login:prepare(user)
  native.flush_output()
  login:record("start", "")
  local ok, result = native.pcall(run)
  local ending = text.join("; ", ok and "with exit code " .. result or "with an error",
    not login.last_entry and "its command lines are not recorded")
  login:record("end", ending)
  if not ok and (native.is_stop(result) or not native.to_error(result).maybe_applied) then error(result, 0) end
  native.say(ok and native.printable(("(the shell on %s ended %s)"):format(host.name, ending)) .. "\n"
    or "\n" .. hosts.failure_text(result))
  return { script = login:manual_task() }
end
