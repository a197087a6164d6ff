-- The shell mode: each line runs on the same hosts as the same user, with the directory and the variables so far.
local native = ...

local hosts = native.internal("prompt/hosts")
local obvious_change = native.internal("prompt/commands/sh/obvious_change")
local output = native.internal("prompt/output")
local place = native.internal("place")
local sending = native.internal("prompt/commands/sh/sending")
local session = native.internal("prompt/session")
local ShellState = native.internal("prompt/commands/sh/shell_state")
local terminal = native.internal("prompt/commands/sh/terminal")
local text = native.internal("front/text")

local require = native.globals.require

local mode = {}

---@class prompt.Shell
---@field request prompt.Request  that has started the mode
---@field hosts prompt.Host[]
---@field user string?  of -u
---@field places table<prompt.Host, any>  they keep the connections
---@field states table<prompt.Host, prompt.ShellState>
---@field mark string  for the reports of the state
---@field version integer  counts the lines that may have changed the state

---@type prompt.Shell
local shell

--- Runs what stdin has. The shell has read all of it before the line starts, so the line gets an empty stdin.
local FROM_STDIN = 'eval "$(cat)"; '

---@param request prompt.Request
---@return prompt.Done
function mode.enter(request)
  if session.is_watching then request.usage("Name a shell line") end
  if request.options["--diff"] then request.usage("--diff needs a shell line") end
  if session.mode and session.mode.has_session then
    text.fail("usage.command", "Leave the SQL mode first, with Ctrl-D; that rolls back an open transaction")
  end
  local user, places, states = request.options["-u"] --[[@as string?]], {}, {}
  local selected = hosts.select(request.hosts --[[@as string]])
  local results = hosts.each(selected, function(host) return sending.connect(host, user) end, function(at, host)
    local directory = place.call(at, "read", { "sh", "-c", "pwd" }, { as_user = user }).stdout:gsub("\n$", "")
    places[host], states[host] = at, ShellState.new(directory)
  end)
  local failed = text.map(results, function(result) return result.error and result end)
  if failed[1] then
    native.write(sending.grouped(failed))
    local hint = selected[#failed + 1] and (" To leave out a host: %s %s,!%s"):format(request.name, request.hosts,
      failed[1].item)
    native.say("The shell mode has not started." .. (hint or "") .. "\n")
    return { failed = true }
  end
  shell = { request = request, hosts = selected, user = user, places = places, states = states,
    mark = "opshost-" .. native.sha256(tostring(native.now()) .. tostring(states)):sub(1, 16), version = 0 }
  session.mode = mode --[[@as prompt.Mode]]
  native.say(("%s Ctrl-C stops a command, and Ctrl-D returns to Lua.\n"):format(request.name == ":sh!"
    and "Each line is recorded as a change." or "An obvious change asks first."))
  return {}
end

---@return string
function mode.label()
  local directories = text.unique(text.map(shell.hosts, function(host)
    local state = shell.states[host]
    return state.directory == state.home and "" or ":" .. state.directory
  end))
  local user = shell.user and shell.user .. "@" or ""
  return ("%s:%s%s%s"):format(shell.request.name:sub(2), user, shell.request.hosts,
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
    return place.call(shell.places[host], "read", { "sh", "-c", command },
      { accept = "any", as_user = shell.user, stdin = input }).stdout
  end
  return native.internal("prompt/live/commands").complete_shell({ selection = shell.request.hosts --[[@as string]],
    key = shell.mark .. " " .. shell.version, read = read }, line)
end

--- The rest of a pasted text must not answer a question.
local function discard_pasted_input()
  if native.has_typed_ahead() then native.say("A question follows, so the input after this line was discarded.\n") end
  native.discard_typed_ahead()
end

--- Asks before a line that looks like a change. In production the gate asks instead; with --observe-only it refuses.
---@param change string?  the part that looks like one; nil: the mode takes each line for a change
local function confirm(change)
  if native.is_observe_only() then return end
  local is_production = shell.request.prompt.is_production
  if is_production or change then discard_pasted_input() end
  if is_production or not change then return end
  local names = text.map(shell.hosts, function(host) return host.name end)
  local where = names[4] and #names .. " hosts" or table.concat(names, ", ")
  native.flush_output()
  native.show(native.printable(("`%s` changes something on %s. Run the line? [y/N] "):format(change, where)))
  local answer = (native.read_line() or ""):lower()
  local is_confirmed = answer == "y" or answer == "yes"
  if not is_confirmed then text.fail("usage.command", "The line was not confirmed; nothing was run") end
  native.add_to_record("(confirmed as a change)\n")
end

--- One host needs no name above its output, and silence is success, as in a shell.
---@param results prompt.Result[]
---@return string
local function describe(results)
  local is_silent = not text.map(results, function(result)
    local answer = result.value
    return result.error or answer.stdout_tail or answer.stdout .. (answer.stderr or "") ~= "" or answer.exit_code ~= 0
  end)[1]
  if is_silent then return "" end
  local answer = not results[2] and results[1].value
  if not answer then return sending.grouped(results) end
  local streams = text.map({ answer.stdout_tail or answer.stdout, answer.stderr }, function(stream)
    return stream ~= "" and native.safe_lines(stream, 0).text
  end)
  return table.concat(streams) .. sending.ending(answer)
end

--- The hosts of a group stay in step: a directory counts only if each of them has entered its own.
---@param line string
---@param parts table<prompt.Host, table<string, string>>  of the reports
local function keep_state(line, parts)
  local reports, stayed, has_moved = {}, {}, false
  for _, host in ipairs(shell.hosts) do
    local report, state = ShellState.report_of(parts[host] or {}), shell.states[host]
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

---@param line string
---@param program string
---@return prompt.Done
local function run_at_terminal(line, program)
  if shell.hosts[2] then
    text.fail("usage.command", "`%s` needs a terminal, which only one host can have; nothing was run. Use :sh HOST",
      program)
  end
  confirm(shell.request.name == ":sh" and obvious_change(line) or nil)
  local host = shell.hosts[1]
  local state, user = shell.states[host], shell.user
  if not user and not host.is_local then
    user = native.chosen_sudo() or type(host.entry) == "table" and require("ssh").default_user(host.entry) or nil
  end
  local exit_code = terminal.run { host = host, at = shell.places[host], user = user,
    variables = state:variables_script(), line = state:place_script(line) .. line }
  native.write(sending.ending { exit_code = exit_code })
  native.add_to_record("(it ran with a terminal, whose session is not recorded)\n")
  return { failed = exit_code ~= 0, script = ("-- with a terminal on %s: %s\n%s"):format(host.name,
    (native.redact(line):gsub("[\r\n]", "\n-- ")), native.internal("prompt/stop_line")) }
end

---@param line string
---@return prompt.Done
local function run_on_hosts(line)
  local is_change_mode = shell.request.name == ":sh!"
  local change = not is_change_mode and obvious_change(line) or nil
  local verb = (is_change_mode or change) and "run" or "read"
  if verb == "run" then confirm(change) end
  local mark, parts, saved = ShellState.may_change(line) and shell.mark or nil, {}, {}
  for _, host in ipairs(shell.hosts) do
    parts[host], saved[host] = {}, { shell.states[host]:saved(line) }
  end
  ---@type prompt.ShellLine
  local sent = { selection = shell.request.hosts --[[@as string]], hosts = shell.hosts, user = shell.user, verb = verb,
    timeout = shell.request.options["-t"] --[[@as string?]], has_no_timeout = true,
    connect = function(host) return shell.places[host] end,
    command_for = function(host) return command_of(shell.states[host], line, verb, mark) end,
    take_report = mark and function(host, printed) return ShellState.take_report(parts[host], printed, mark) end }
  local results = sending.run(sent, describe)
  if mark then keep_state(line, parts) end
  -- Each saved line has the state in its own text, so an assignment needs no call.
  local assignments = ShellState.assignments_of(line)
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
  local label, program = mode.label(), terminal.needed_by(line)
  local done = program and run_at_terminal(line, program) or run_on_hosts(line)
  done.typed = label .. "> " .. (done.typed or line)
  return done
end

return mode
