-- Runs a shell line on hosts, shows its output, and writes it as Lua for `:save`.
local native = ...

local hosts = native.internal("prompt/hosts")
local LiveOutput = native.internal("prompt/commands/sh/live_output")
local output = native.internal("prompt/output")
local place = native.internal("place")
local screen = native.internal("screen")
local text = native.internal("front/text")

local sending = {}

---@class prompt.ShellLine
---@field selection string
---@field hosts prompt.Host[]
---@field user string?  of -u
---@field verb "read"|"run"
---@field has_pipe boolean
---@field timeout string?  of -t
---@field needs_all boolean?  nothing is shown before all hosts have ended
---@field has_no_timeout boolean?  without -t
---@field command_for fun(host: prompt.Host): string, any  for `bash -c`, and its stdin
---@field take_report (fun(host: prompt.Host, line: string): string?)?  gets each line; returns its part of the output

--- A timeout cannot be switched off.
local UNLIMITED = "365d"
--- How long a group waits for the probe of a host that was tried before. The first probe also has to log in.
local PATIENCE = "5s"
local PROBE = "command -v bash; command -v stdbuf; :"

--- By the host's name: the answer to the last probe; false: none has been answered.
---@type table<string, string|false|nil>
local programs = {}
--- The handles stay, and with them their connections.
local places = {}

---@param host prompt.Host
---@param user string?
---@return any place
function sending.connect(host, user)
  local key = text.join(" ", host.name, user)
  places[key] = places[key] or user and native.internal("prompt/access").place(host, user) or hosts.place(host)
  return places[key]
end

--- Refuses a change under --observe-only and :watch, and asks in production. The gate would do both, but with the words
--- of the call, and only for the hosts that connect first.
---@param action string
---@param selected prompt.Host[]
---@param user string?
function sending.confirm(action, selected, user)
  local names = text.map(selected, function(host) return host.name end)
  local users = text.unique(text.map(selected, function(host)
    return user or hosts.default_user(host) or "the login"
  end))
  local change = text.join(" as ", text.named(names, ", ", 10),
    (users[2] or users[1] ~= "the login") and table.concat(users, " or ")) .. ": " .. native.redact(action)
  if native.is_observe_only() then
    text.fail("gate.observe_only", "%s: this is not known to only read, so --observe-only refuses it", change)
  end
  if not native.confirm_line(native.printable(change)) then
    text.fail("gate.not_confirmed", "%s was not confirmed; nothing was sent", change)
  end
end

--- Finds the host's shell. In a group it runs before each line, so that a frozen host fails soon, and before a change.
---@param line prompt.ShellLine
---@param at any
---@param host prompt.Host
local function probe(line, at, host)
  local known = programs[host.name]
  if known and (host.is_local or not line.hosts[2]) then return end
  programs[host.name] = known or false
  local timeout = known ~= nil and line.hosts[2] and (line.timeout or PATIENCE) or nil
  programs[host.name] = host.is_local and native.globals.require("local").read({ "sh", "-c", PROBE }).stdout
    or at:read({ "sh", "-c", PROBE }, { as_user = false, timeout = timeout }).stdout
end

--- Without --norc, bash reads ~/.bashrc if it finds that sshd has started it.
---@param host prompt.Host
---@return string[]
local function shell_of(host)
  return (programs[host.name] or ""):find("/bash\n") and { "bash", "--norc", "-c" } or { "sh", "-c" }
end

--- The output is on the screen already, so the message need not quote it.
---@param result prompt.Result
local function without_output(result)
  if not result.error or not result.error.code:find("%.timeout$") then return end
  result.error = { code = result.error.code, maybe_applied = result.error.maybe_applied,
    message = result.error.message:gsub("; std%a+: .*", "") .. "; -t TIMEOUT allows more time" }
end

--- A report may have secrets, and the journal would store it with the output. So the result then keeps one byte.
---@param line prompt.ShellLine
---@param at any
---@param host prompt.Host
---@param live prompt.LiveOutput
---@return table  CommandResult
local function send(line, at, host, live)
  local command, input = line.command_for(host)
  local function on_line(printed)
    local shown = printed
    if line.take_report then shown = line.take_report(host, printed) end
    if shown then live:add(host, shown) end
  end
  -- grep would hold back the lines of `tail -f`. A change does not get stdbuf, which a daemon would inherit.
  local unbuffers = line.verb == "read" and line.has_pipe and (programs[host.name] or ""):find("/stdbuf\n")
  local argv = text.append(text.append(unbuffers and { "stdbuf", "-oL" } or {}, shell_of(host)), { command })
  local answer = place.call(at, line.verb, argv, { accept = "any", as_user = line.user,
    stdin = input, timeout = line.timeout or line.has_no_timeout and UNLIMITED or nil, on_line = on_line,
    max_output = line.take_report and 1 or LiveOutput.MOST_BYTES })
  if not line.take_report then return answer end
  return { stdout = live:text(host), exit_code = answer.exit_code, signal = answer.signal }
end

---@param answer table  CommandResult
---@return string
local function answer_text(answer)
  local terminal = native.screen() or {}
  return screen.text(answer, { width = terminal.width, color = terminal.color, is_part = true })
end

--- Each different output once, under the names of its hosts.
---@param results prompt.Result[]
---@return string
function sending.grouped(results) return output.grouped(results, answer_text) end

---@param line prompt.ShellLine
---@param describe (fun(results: prompt.Result[]): string)?  for output that has not streamed; default: sending.grouped
---@return prompt.Result[]
---@return table<prompt.Host, true?>  the hosts that were sent the line
function sending.run(line, describe)
  local may_stream = not line.needs_all and not native.internal("prompt/session").is_watching
  local live, was_sent = LiveOutput.new(line.hosts, describe or sending.grouped, may_stream), {}
  local function connect(host) return sending.connect(host, line.user) end
  local function use(at, host)
    probe(line, at, host)
    was_sent[host] = true
    return send(line, at, host, live)
  end
  local function on_result(result)
    without_output(result)
    live:add_result(result)
  end
  return live:show(function() return hosts.each(line.hosts, connect, use, on_result) end), was_sent
end

---@param results prompt.Result[]
---@return boolean
function sending.has_failed(results)
  return text.map(results, function(result) return result.error or result.value.exit_code ~= 0 end)[1] ~= nil
end

--- Any failure stops the script, also that of a read: it may be the check before a change.
---@param line prompt.ShellLine
---@param results prompt.Result[]
---@param saved_for (fun(host: prompt.Host): string, string?)?  the command, and a further option as Lua source
---@return string
function sending.script_of(line, results, saved_for)
  local statements, calls, remote = {}, {}, {}
  ---@param host prompt.Host
  ---@param user string?
  ---@return string
  local function call_of(host, user)
    local command, option = (saved_for or line.command_for)(host)
    local options = text.join(", ", user and "as_user = " .. native.lua_string(user),
      line.timeout and "timeout = " .. native.lua_string(line.timeout), saved_for and option)
    return ('%s({ "%s", %s }%s)'):format(line.verb, table.concat(shell_of(host), '", "'), native.lua_string(command),
      options == "" and "" or ", { " .. options .. " }")
  end
  for _, result in ipairs(results) do
    local host = result.host
    if host.is_local then
      -- The module `local` has no default user.
      local user = line.user or not result.error and hosts.local_user(host) or nil
      table.insert(statements, ('require("ops").print(require("local").%s)'):format(call_of(host, user)))
    else
      local call = call_of(host, line.user)
      if not remote[call] then table.insert(calls, call) end
      remote[call] = text.append(remote[call] or {}, { type(host.entry) == "string" and host.entry or host.name })
    end
  end
  for _, call in ipairs(calls) do
    local selection = #remote[call] == #results and line.selection or table.concat(remote[call], ",")
    table.insert(statements, ('require("ops").print(require("ssh").hosts(%s, { on_error = "stop" }):%s)')
      :format(native.lua_string(selection), call))
  end
  return table.concat(statements, "\n")
end

return sending
