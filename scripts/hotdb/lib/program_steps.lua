-- Steps that start and stop a program. Process, ports and version tell whether the vendor's scripts have worked, and a
-- start is sent again only if no process is left. A rollback starts again what was stopped, and stops what was started.
local commands = require "hotdb.lib.program.commands"
local environment = require "hotdb.lib.program.environment"
local library = require "hotdb.library"
local ops = require "ops"
local program = require "hotdb.lib.program"
local service = require "ops.service"
local site = require "hotdb.site"
local start_failure = require "hotdb.lib.program.start_failure"

local M = {}

--- The ports of a compute node that serves clients, and of the backup of a pair: fields of a `goal`.
M.SERVING = { open = { "service", "manager" }, closed = {} }
M.WAITING = { open = { "manager" }, closed = { "service" } }
--- The ports of a compute node whose service port opens only after further steps.
M.STARTED = { open = { "manager" } }

-- A site's own procedure may have further programs and actions.
local function command_of(one, action, script)
  local name = one.kind .. "_" .. action
  return site.commands[name] and library:command("commands." .. name, { SCRIPT = script }) or { "sh", script, action }
end

local function control_as_root(one, action, options)
  local folder, script = one:path(one.about.control):match("^(.*)/([^/]+)$")
  -- After a crash loop of the new version, systemd would refuse to start the old one.
  for _, unit in ipairs(action == "start" and commands.units(site.commands[one.kind .. "_start"]) or {}) do
    service.reset_start_limit(one.machine.ssh, unit, { as_user = one.machine.root })
  end
  one.last_control = one.machine:run(commands.without_sudo(command_of(one, action, script)), { cwd = folder,
    timeout = site.times[one.about[action]], repeatable = options.repeatable == true, accept = options.accept })
end

--- Sends a program's command of `site.commands` for an action: "start" or "stop". Call it in a step. A start gets the
--- variables and limits of `one.environment`, unless a service manager makes it. `options`:
---   user         who runs it; default is the owner of the program's files
---   repeatable   true if the caller sees from the processes whether it is still needed
---   plain        true: without `one.environment`
function M.control(one, action, arguments, options)
  options = options or {}
  if commands.is_managed(one.kind, action) then return control_as_root(one, action, options) end
  local folder, script = one:path(one.about.control):match("^(.*)/([^/]+)$")
  local command = command_of(one, action, script)
  for _, argument in ipairs(arguments or {}) do command[#command + 1] = argument end
  local line, variables = environment.apply(action == "start" and not options.plain and one.environment or nil, command)
  one.last_control = one.machine.ssh:run(line, { as_user = options.user or site.owner.user, cwd = folder,
    env = variables, timeout = site.times[one.about[action]], repeatable = options.repeatable == true })
end

-- Only its own user may end a process.
local function stop(one, options)
  local process = one:processes()[1]
  M.control(one, "stop", {}, { user = process and process.user, repeatable = options and options.repeatable })
end

-- Programs that a rollback must not touch as they are, by kind and host: lists of functions that raise then.
local protected = {}
-- Programs whose stop the plan of a rollback has listed, by the same key.
local stopped_in_plan = {}

local function key_of(one) return one.kind .. " on " .. one.name end

--- Whether a process of the program runs at this point of a rollback, or of its plan.
function M.runs(one) return #one:processes() > 0 and not stopped_in_plan[key_of(one)] end

--- From now on a rollback calls `check()` before each undo of a program, and ends there if that raises. The latest
--- check comes first. A rollback replays the procedure as far as it had come, so it comes by here, too.
function M.protect(one, check)
  protected[key_of(one)] = { check, unpack(protected[key_of(one)] or {}) }
end

--- Raises if a rollback must not touch a program (`protect`). Call it first in an `undo`.
function M.require_way_back(one)
  for _, check in ipairs(protected[key_of(one)] or {}) do check() end
end

-- The undo of a start or a stop, with the checks and guards of its goal.
local function undo_of(one, goal, action)
  return not goal.keep and function()
    M.require_way_back(one)
    if goal.may_undo then goal.may_undo() end
    if goal.around_undo then goal.around_undo(action) else action() end
  end or nil
end

local function is_open(one, goal, name) return (one.machine:port_answers(goal.ports[name])) end

--- Whether a program serves as `goal` says. Returns a boolean and what was seen. Fields of `goal`:
---   ports      from `program:ports()`, or the snapshot: the file may be moved away meanwhile
---   open       names of the ports that have to answer; default is none
---   closed     names of the ports that must not answer; default is none
---   version    of a compute node: the version that has to answer at the manager port; default is any
---   check      of other programs: called last; returns a boolean and what was seen
function M.serves(one, goal)
  local processes = one:processes()
  if #processes == 0 then return false, "no process of it runs" end
  for _, name in ipairs(goal.open or {}) do
    if not is_open(one, goal, name) then return false, ("port %d does not answer"):format(goal.ports[name]) end
  end
  for _, name in ipairs(goal.closed or {}) do
    if is_open(one, goal, name) then return false, ("port %d answers"):format(goal.ports[name]) end
  end
  if goal.check then return goal.check() end
  if not goal.version then return true, ("process %d"):format(processes[1].pid) end
  local version, problem = one:running_version(goal.ports.manager)
  if not version then return false, problem end
  return program.is_same_version(version, goal.version), "version " .. version
end

--- Whether a program is stopped: no process is left, and none of `ports` answers. Returns a boolean and what was seen.
function M.is_stopped(one, ports)
  local processes = one:processes()
  if #processes > 0 then return false, ("process %d runs"):format(processes[1].pid) end
  for name, port in pairs(ports) do
    if one.machine:port_answers(port) then
      return false, ("no process of it is left, but its %s port %d answers: another program has it"):format(name, port)
    end
  end
  return true, "it is stopped"
end

--- Whether a program is known to have no process. A resume repeats the question before an interrupted stop, which is
--- pointless once the program has ended.
function M.is_gone(one) return ops.try(function() return start_failure.has_ended(one) end, { "ssh.*" }) == true end

-- Whether a start gets `one.environment`.
local function try_environment(ctx, one, goal)
  if environment.summary(one.environment) == "" then return false end
  return ctx:step(("try the environment of the %s on %s"):format(one.title, one.name), {
    title = "try the environment of the start: " .. environment.summary(one.environment),
    run = function()
      local command, variables = environment.apply(one.environment, { "true" })
      one.machine.ssh:run(command, { as_user = goal.user or site.owner.user, env = variables })
    end,
    undo = not goal.keep and function() M.require_way_back(one) end or nil,
    impact = "none", repeatable = true,
  }).changed
end

local function stop_now(one, ports)
  if #one:processes() > 0 then
    stop(one, { repeatable = true })
  elseif commands.is_managed(one.kind, "stop") then
    -- The service manager may be about to restart a crashed program. Some call it an error that nothing runs.
    control_as_root(one, "stop", { repeatable = true, accept = "any" })
  end
  ops.wait_until(function() return M.is_stopped(one, ports) end,
    { timeout = site.times[one.about.stop], what = ("the end of the %s on %s"):format(one.title, one.name) })
end

-- A stop that took too long may end the program only now.
local function await_end_of_stop(one, goal)
  ops.try(function()
    ops.wait_until(function() return #one:processes() == 0 or M.serves(one, goal), "it is ending" end,
      { timeout = site.times[one.about.stop] })
  end, { "wait.timeout" })
end

local function start_now(ctx, one, goal)
  await_end_of_stop(one, goal)
  local since, looks = one:log_sizes(), 0
  if not M.runs(one) then
    M.control(one, "start", goal.arguments, { user = goal.user, repeatable = true })
  end
  ops.wait_until(function()
    local serves, seen = M.serves(one, goal)
    looks = looks + 1
    if serves then return serves, seen end
    local message, reason = start_failure.why_ended(one, since, looks)
    if message then ctx:fail(message, reason) end
    return serves, seen
  end, { timeout = site.times[one.about.start], what = ("the %s on %s"):format(one.title, one.name) })
end

-- The advice names the rollback only if its checks would pass now.
local function advice_of(one, goal)
  if not goal.advice then return "" end
  local is_possible = not goal.keep and ops.try(function()
    M.require_way_back(one)
    return true
  end, { "procedure.refused", "ssh.*", "mysql.*", "keepalived.*" })
  return ". " .. goal.advice .. (is_possible and ", or return to the old version with `opshost resume RUN --rollback`"
    or "; a rollback is not possible in this state")
end

--- The `run` of a step that starts a program, and whose `may_continue` returns true. `s`: the step's state.
function M.send_start(one, goal, s, plain)
  if s.in_doubt and start_failure.has_left_process(one) then return end
  M.control(one, "start", goal.arguments, { user = goal.user, plain = plain })
end

--- Starts a program and waits until it serves as `goal` says (see `serves`). Further fields of `goal`:
---   arguments   for the start script, behind "start"
---   log_sizes   sizes of the logs before (`program:log_sizes`), if the folder is not new: older errors do not count
---   step        the step's name; default is "start the compute node on HOST"
---   user        who runs the start script; default is the owner of the program's files
---   may_undo    called before a rollback stops it again; raises if that must not happen
---   around_undo called as around_undo(stop) in a rollback, for the guards and hooks that a stop of it needs
---   keep        true: a rollback does not touch it
---   advice      added to the message of a failed start
function M.start(ctx, one, goal)
  local is_undone = false
  local plain = not try_environment(ctx, one, goal)
  -- Step names: start the compute node on *; start the management platform on *; start the backup program on *;
  --   start the listener on *; start the old version again
  return ctx:step(goal.step or ("start the %s on %s"):format(one.title, one.name), {
    host = one.name, subject = one.title,
    title = "start the " .. one.title,
    trust_done = true,
    done = start_failure.watch(ctx, one, goal, M.serves, function() return is_undone end,
      function() return advice_of(one, goal) end),
    run = function(s) M.send_start(one, goal, s, plain) end,
    may_continue = function() return true end,
    undo_title = goal.undo_title or "stop the " .. one.title,
    undo = undo_of(one, goal, function()
      is_undone = true
      stopped_in_plan[key_of(one)] = ctx.planning
      stop_now(one, goal.ports)
    end),
    timeout = site.times[one.about.start],
  })
end

--- Stops a program and waits until its process and ports are gone. `goal`: how it serves now (see `serves` and
--- `start`); a rollback brings it back to that, if `goal.may_undo` does not raise. `goal.step`: the step's name;
--- default is "stop the compute node on HOST". `title`, `undo_title`, `impact` and `irreversible` are for the page.
function M.stop(ctx, one, goal)
  -- Step names: stop the compute node on *; stop the management platform on *; stop the backup program on *;
  --   stop the listener on *
  return ctx:step(goal.step or ("stop the %s on %s"):format(one.title, one.name), {
    host = one.name, subject = one.title,
    title = goal.title or "stop the " .. one.title,
    impact = goal.impact,
    irreversible = goal.irreversible,
    trust_done = true,
    done = function() return M.is_stopped(one, goal.ports) end,
    run = function() stop(one) end,
    undo_title = goal.undo_title or ("start the %s with its old version"):format(one.title),
    undo = undo_of(one, goal, function() start_now(ctx, one, goal) end),
    timeout = site.times[one.about.stop],
  })
end

return M
