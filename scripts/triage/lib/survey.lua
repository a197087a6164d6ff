-- Reads the state of a host, and what it runs, with one command. Checks send more only for what looks wrong here.
local hosts, script = require "triage.lib.hosts", require "triage.lib.survey_script"
local listeners, ops = require "triage.lib.host.listeners", require "ops"
local settings = require("triage.library").settings

---@class triage.Survey
---@field has table<string, boolean>  systemd, docker_socket, docker_access, own_cgroup
---@field files table<string, string>  path -> the lines that were kept of that file, joined by blanks
---@field lines table<string, string[]>  the suspects of each kind, as lib/survey_script.lua prints them
---@field now number  seconds since the kernel's boot
---@field uptime number?  seconds since the start of PID 1; nil: /proc hides the processes of other users
---@field shares_kernel boolean  a container: the kernel's counters include other hosts
---@field time integer  its wall clock, in seconds since 1970
---@field clock_offset integer  how far its clock is certainly ahead of ours; negative: behind
---@field ssh_port integer?

local survey = {}

local NO_LINES = { __index = function() return {} end }

---@param output string
---@return table<string, string[]>
local function lines_by_kind(output)
  local lines = {}
  for line in output:gmatch("[^\n]+") do
    local kind, rest = line:match("^(%S*) ?(.*)")
    lines[kind] = lines[kind] or {}
    table.insert(lines[kind], rest)
  end
  return setmetatable(lines, NO_LINES)
end

--- Parses the output of the survey. nil: it is incomplete, and must not pass as a host without problems.
---@param output string
---@param before integer  our time when the command was sent
---@param after integer  our time when it had ended
---@return triage.Survey?
function survey.parse(output, before, after)
  local lines = lines_by_kind(output)
  local now, init, kernel = (lines.now[1] or ""):match("^(%d+) (%S+) (%d)$")
  local time = tonumber(lines.time[1] or "")
  if not (now and time and lines["end"][1]) then return nil end
  local has, files = {}, {}
  for _, name in ipairs(lines.has) do has[name] = true end
  for _, line in ipairs(lines.file) do
    local path, text = line:match("^(%S*) ?(.*)")
    files[path] = (files[path] and files[path] .. " " or "") .. text
  end
  return { has = has, files = files, lines = lines, now = now / 100, uptime = tonumber(init) and (now - init) / 100,
    shares_kernel = init ~= "-" and kernel == "0", time = time, ssh_port = tonumber(lines.login[1] or ""),
    -- The host read its clock between `before` and `after`, so a slow connection is never taken for an offset.
    clock_offset = time > after and time - after or time < before and time - before or 0 }
end

---@param host triage.Host
---@param report triage.Report
---@param reason string
local function report_failed_sudo(host, report, reason)
  if host.wants_root or settings.sudo then
    report:unknown { text = "sudo has failed, so the checks ran as the login", evidence = { reason } }
  else
    report:not_seen("what needs root: " .. reason, nil, host.sudo_remedy)
  end
end

--- Connects, and sends the survey. If the switch to another user fails, the login still sees most of the host.
---@param host triage.Host
---@param report triage.Report
---@return local.CommandResult
local function send(host, report)
  local command = script(settings.host.limit_percent)
  if host.ssh then return host:read(command) end
  local result, failure = ops.try(function()
    hosts.connect(host)
    return host:read(command)
  end, { "ssh.as_user", "inventory.value" })
  if result then return result end
  -- An invalid variable of the login itself raises again here.
  hosts.connect(host, true)
  result = host:read(command)
  host.sudo_remedy = "allow sudo, or set ssh_as_user_password=input"
  report_failed_sudo(host, report, failure.message)
  return result
end

---@param state triage.Survey
---@return boolean
local function is_of_root(state) return (state.files["/proc/self/status"] or ""):find("Uid: 0$") ~= nil end

--- Repeats the survey of this machine with sudo, if that is wanted and works.
---@param host triage.Host
---@param report triage.Report
---@param own triage.Survey  that of the user of opshost
---@return triage.Survey
local function with_local_sudo(host, report, own)
  host.as_user = hosts.local_user(host)
  if not host.as_user then return own end
  local reason
  for _ = 1, 2 do
    local before = os.time()
    local result, failure = ops.try(function() return send(host, report) end, { "local.*" })
    local state = result and result.stdout_dropped == 0 and survey.parse(result.stdout, before, os.time())
    if state then
      host.has_local_sudo, state.has.docker_access = true, own.has.docker_access
      return state
    end
    reason = result and (result.stderr:match("[^\n]+") or "no error message") or failure.message
    if not result or result.stdout_tail or result.stdout == "" then break end -- sudo has refused
  end
  host.as_user, host.sudo_remedy = nil, "run opshost as root, or allow sudo without a password"
  report_failed_sudo(host, report, reason)
  return own
end

--- Fills in what the checks of a host know about it.
---@param host triage.Host
---@param report triage.Report
---@return nil
function survey.read(host, report)
  local state, result
  -- awk reads a few files itself, and fails if their process exits at that moment.
  for _ = 1, 2 do
    local before = os.time()
    result = send(host, report)
    state = result.stdout_dropped == 0 and survey.parse(result.stdout, before, os.time())
    if state then break end
  end
  if not state then
    return report:unknown { text = "the survey has failed; it needs Linux with /proc, sh, grep, awk, date and stat",
      evidence = { result.stderr:match("[^\n]+") or "no error message" } }
  end
  if host.is_local and not is_of_root(state) then state = with_local_sudo(host, report, state) end
  host.survey, host.reachable = state, true
  host.is_root = is_of_root(state)
  for _, line in ipairs(state.lines.process) do
    local count, name = line:match("^(%d+) (.*)")
    host.processes[name] = tonumber(count)
  end
  for _, line in ipairs(state.lines.port) do host.ports[tonumber(line:match("^%x+"), 16)] = true end
  host.listeners, host.clock_offset = listeners.parse(state.lines), state.clock_offset
  for _, kind in ipairs(state.lines.cut) do report:not_seen(("more than 500 entries of the kind %q"):format(kind)) end
  if not state.uptime then report:not_seen("the processes of other users, because /proc hides them") end
end

return survey
