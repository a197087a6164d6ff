-- The shell mode of a group: each line runs on its hosts as the same user, with the directory and the variables so far.
local native = ...

local only_reads = native.internal("prompt/commands/sh/only_reads")
local output = native.internal("prompt/output")
local place = native.internal("place")
local sending = native.internal("prompt/commands/sh/sending")
local session = native.internal("prompt/session")
local ShellState = native.internal("prompt/commands/sh/shell_state")
local text = native.internal("front/text")

local require = native.globals.require

local mode = {}

---@class prompt.Shell
---@field request prompt.Request  that has started the mode
---@field selection string  without the hosts that were left out
---@field hosts prompt.Host[]
---@field user string?  of -u
---@field states table<prompt.Host, prompt.ShellState>
---@field mark string  for the reports of the state
---@field version integer  counts the lines that may have changed the state

---@type prompt.Shell
local shell

--- Runs what stdin has. The shell has read all of it before the line starts, so the line gets an empty stdin.
local FROM_STDIN = 'eval "$(cat)"; '

--- `$?` after Ctrl-C, and after a timeout, a signal or a lost connection.
local INTERRUPTED, FAILED = 130, 255
--- Lines that only set what the next line's shell would lack.
local NOT_KEPT = { "^alias +[^ ]+=[^;&|]*$", "^shopt +%-[su][%w_ ]*$", "^set +[-+][%w +-]*$", "^[%w_]+%+?=%b()$" }

---@param request prompt.Request
---@param selected prompt.Host[]
---@return prompt.Done
function mode.enter(request, selected)
  if session.mode and session.mode.has_session then
    text.fail("usage.command", "Leave the SQL mode first, with Ctrl-D; that rolls back an open transaction")
  end
  local states = {}
  for _, host in ipairs(selected) do states[host] = ShellState.new() end
  shell = { request = request, selection = request.hosts --[[@as string]], hosts = selected, states = states,
    user = request.options["-u"] --[[@as string?]], version = 0,
    mark = "opshost-" .. native.sha256(tostring(native.now()) .. tostring(states)):sub(1, 16) }
  session.mode = mode --[[@as prompt.Mode]]
  native.say(("Each line runs on %d hosts, without a terminal. Ctrl-C stops it, and Ctrl-D returns to Lua.\n")
    :format(#selected))
  return {}
end

---@return string
function mode.label()
  local directories = text.unique(text.map(shell.hosts, function(host)
    local state = shell.states[host]
    return state.directory == state.home and "" or ":" .. state.directory
  end))
  local user = shell.user and shell.user .. "@" or ""
  return ("%s:%s%s%s"):format(shell.request.name:sub(2), user, shell.selection,
    directories[2] and ":..." or directories[1])
end

---@param typed string
---@return boolean
function mode.is_unfinished(typed) return native.internal("prompt/commands/sh/is_unfinished")(typed) end

--- Variables may be secret, so they travel over stdin, and with them a line that sets one. The text of a change stays
--- in the command, which the question and the journal show.
---@param state prompt.ShellState
---@param line string
---@param verb "read"|"run"
---@param mark string?  the shell reports its state
---@return string command
---@return any stdin
local function command_of(state, line, verb, mark)
  local hide, variables = require("ops").secret.hide, state:variables_script()
  if mark then
    local script = hide("set --; " .. variables .. state:place_script(line) .. ShellState.with_report(line, mark))
    local shown = ShellState.assignments_of(line) or native.redact(state:place_script(line) .. line)
    return FROM_STDIN .. (verb == "run" and "# " .. shown:gsub("\n", "\n# ") or ""), script
  end
  if variables == "" then return state:place_script(line) .. line, nil end
  return FROM_STDIN .. state:place_script(line) .. line, hide(variables)
end

--- Tab offers the names of the first host.
---@param line string
---@return string[] names
---@return string typed
function mode.complete(line)
  local host = shell.hosts[1]
  local function read(script)
    local command, input = command_of(shell.states[host], script, "read")
    return place.call(sending.connect(host, shell.user), "read", { "sh", "-c", command },
      { accept = "any", as_user = shell.user, stdin = input }).stdout
  end
  return native.internal("prompt/live/commands").complete_shell({ selection = shell.selection,
    key = shell.mark .. " " .. shell.version, read = read }, line)
end

--- The rest of a pasted text must not answer the question.
---@param line string
local function confirm(line)
  if shell.request.prompt.is_production and not native.is_observe_only() then
    if native.has_typed_ahead() then native.say("A question follows, so the input after this line was discarded.\n") end
    native.discard_typed_ahead()
  end
  sending.confirm(line, shell.hosts, shell.user)
end

--- Silence is success, as in a shell.
---@param results prompt.Result[]
---@return string
local function describe(results)
  local has_news = text.any(results, function(result)
    local answer = result.value
    return result.error or answer.stdout_tail or answer.stderr_tail or answer.stdout .. (answer.stderr or "") ~= ""
      or answer.exit_code ~= 0
  end)
  return has_news and sending.grouped(results) or ""
end

--- A host that has missed a line is out of step, and would delay each later line.
---@param was_sent table<prompt.Host, true?>
local function leave_out_unreached(was_sent)
  local reached = text.map(shell.hosts, function(host) return was_sent[host] and host end)
  local names = text.map(shell.hosts, function(host) return not was_sent[host] and host.name end)
  if not reached[1] or not names[1] then return end
  shell.hosts, shell.selection = reached, shell.selection .. ",!" .. table.concat(names, ",!")
  native.write(output.note(native.printable(("the mode continues without %s; %s %s starts it again with all hosts")
    :format(table.concat(names, ", "), shell.request.name, shell.request.hosts))))
end

--- The hosts of a group stay in step: a directory counts only if each of them has entered its own.
---@param line string
---@param parts table<prompt.Host, table<string, string>>  of the reports
local function keep_state(line, parts)
  local reports, stayed, has_moved = {}, {}, false
  for _, host in ipairs(shell.hosts) do
    local report, state = ShellState.report_of(parts[host] or {}), shell.states[host]
    if report and not state.home then state.home, state.directory = report.start, report.start end
    -- Such a line starts in the login's directory, so that is where a failed one ends.
    local has_not_left = report and report.has_failed_cd and ShellState.only_leaves(line)
    local moves = report and report.directory ~= state.directory and not has_not_left
    if report then state:keep_variables(report, line) end
    if not report or report.has_failed_cd and not moves then table.insert(stayed, host.name) end
    reports[host], has_moved = report, has_moved or moves
  end
  shell.version = shell.version + 1
  if has_moved and stayed[1] then
    native.write(output.note(native.printable("no host has changed its directory, because that failed on "
      .. table.concat(stayed, ", "))))
  elseif has_moved then
    for host, report in pairs(reports) do shell.states[host]:move_to(report.directory) end
  end
end

---@param typed string
---@return prompt.Done
local function run_on_hosts(typed)
  if text.any(NOT_KEPT, function(pattern) return typed:find(pattern) end) then
    text.fail("usage.command", "Each line has a new shell, which keeps no alias, array or option; nothing was run. "
      .. "Put this before its command, on the same line")
  end
  local verb = shell.request.name == ":sh" and only_reads(typed) and "read" or "run"
  if verb == "run" then confirm(typed) end
  local mark, parts, lines, saved = ShellState.may_change(typed) and shell.mark or nil, {}, {}, {}
  for _, host in ipairs(shell.hosts) do
    parts[host], lines[host] = {}, shell.states[host]:with_exit_code(typed)
    saved[host] = { shell.states[host]:saved(lines[host]) }
  end
  ---@type prompt.ShellLine
  local sent = { selection = shell.selection, hosts = shell.hosts, user = shell.user, verb = verb,
    has_pipe = not mark and typed:find("|") ~= nil, timeout = shell.request.options["-t"] --[[@as string?]],
    has_no_timeout = true,
    command_for = function(host) return command_of(shell.states[host], lines[host], verb, mark) end,
    take_report = mark and function(host, printed) return ShellState.take_report(parts[host], printed, mark) end }
  for _, host in ipairs(shell.hosts) do shell.states[host].exit_code = INTERRUPTED end
  local results, was_sent = sending.run(sent, describe)
  for _, result in ipairs(results) do shell.states[result.host].exit_code = (result.value or {}).exit_code or FAILED end
  leave_out_unreached(was_sent)
  if mark then keep_state(typed, parts) end
  -- Each saved line has the state in its own text, so an assignment needs no call.
  local assignments = ShellState.assignments_of(typed)
  local script = assignments and "-- " .. assignments
    or sending.script_of(sent, results, function(host) return unpack(saved[host], 1, 2) end)
  return { failed = sending.has_failed(results), script = script, typed = assignments }
end

---@param line string
---@return prompt.Done
function mode.run(line)
  if line == "\\q" or line == "exit" or line == "logout" or line == "quit" then
    session.mode = nil
    return {}
  end
  local label = mode.label()
  local done = run_on_hosts(line)
  done.typed = label .. "> " .. (done.typed or line)
  return done
end

return mode
