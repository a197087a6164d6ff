-- The handbook's stop and start of a program, which are the same in all chapters; the commands are settings. Process,
-- ports and version show whether they have worked, and a start is sent again only if no process is left. A rollback
-- starts again what was stopped, and stops what was started.
local commands = require "hotdb.lib.program.commands"
local environment = require "hotdb.lib.program.environment"
local library = require "hotdb.library"
local ops = require "ops"
local probes = require "hotdb.lib.program.probes"
local service = require "ops.service"
local site = require "hotdb.site"
local start_failure = require "hotdb.lib.program.start_failure"
local way_back = require "hotdb.lib.program.way_back"

local M = {}

--- Sends a program's command of `site.commands` for an action: "start" or "stop". Call it in a step. A start gets the
--- variables and limits of `one.environment`, unless a service manager makes it. `options`:
---   arguments    for the script; a service manager gets none
---   user         who runs it; default is the owner of the program's files
---   repeatable   true if the caller sees from the processes whether it is still needed
---   plain        true: without `one.environment`
---   accept       exit codes, as for `run`
function M.control(one, action, options)
  local folder, script = one:path(one.about.control):match("^(.*)/([^/]+)$")
  local name = one.kind .. "_" .. action
  -- A site's own procedure may have further programs.
  local command = site.commands[name] and library:command("commands." .. name, { SCRIPT = script })
    or { "sh", script, action }
  local how = { cwd = folder, timeout = site.times[one.about[action]], repeatable = options.repeatable == true,
    accept = options.accept }
  if commands.is_managed(one.kind, action) then
    -- After a crash loop of the new version, systemd would refuse to start the old one.
    for _, unit in ipairs(action == "start" and commands.units(command) or {}) do
      service.reset_start_limit(one.machine.ssh, unit, { as_user = one.machine.root })
    end
    command, how.as_user = commands.without_sudo(command), one.machine.root
  else
    for _, argument in ipairs(options.arguments or {}) do command[#command + 1] = argument end
    command, how.env = environment.apply(action == "start" and not options.plain and one.environment or nil, command)
    how.as_user = options.user or site.owner.user
  end
  one.last_control = one.machine.ssh:run(command, how)
end

-- Only its own user may end a process.
local function stop(one, options)
  local process = one:processes()[1]
  M.control(one, "stop", { user = process and process.user, repeatable = options and options.repeatable })
end

-- Whether a start gets `one.environment`.
local function try_environment(ctx, one, goal)
  if environment.summary(one.environment) == "" then return false end
  return ctx:step(("try the environment of the %s on %s"):format(one.title, one.name), {
    host = one.name,
    title = "try the environment of the start: " .. environment.summary(one.environment),
    run = function()
      local command, variables = environment.apply(one.environment, { "true" })
      one.machine.ssh:run(command, { as_user = goal.user or site.owner.user, env = variables })
    end,
    undo = way_back.undo(one, { keep = goal.keep }),
    impact = "none", repeatable = true,
  }).changed
end

local function stop_now(one, ports)
  if #one:processes() > 0 then
    stop(one, { repeatable = true })
  elseif commands.is_managed(one.kind, "stop") then
    -- The service manager may be about to restart a crashed program. Some call it an error that nothing runs.
    M.control(one, "stop", { repeatable = true, accept = "any" })
  end
  ops.wait_until(function() return probes.is_stopped(one, ports) end,
    { timeout = site.times[one.about.stop], what = ("the end of the %s on %s"):format(one.title, one.name) })
end

local function start_now(ctx, one, goal)
  -- A stop that took too long may end the program only now.
  ops.try(function()
    ops.wait_until(function() return #one:processes() == 0 or probes.serves(one, goal), "it is ending" end,
      { timeout = site.times[one.about.stop] })
  end, { "wait.timeout" })
  local with_new_logs = setmetatable({ log_sizes = one:log_sizes() }, { __index = goal })
  if not way_back.runs(one) then
    M.control(one, "start", { arguments = goal.arguments, user = goal.user, repeatable = true })
  end
  ops.wait_until(start_failure.watch(ctx, one, with_new_logs),
    { timeout = site.times[one.about.start], what = ("the %s on %s"):format(one.title, one.name) })
end

--- Starts a program and waits until it serves as `goal` says (see `probes.serves`). Further fields of `goal`:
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
  return ctx:step(goal.step or ("start the %s on %s"):format(one.title, one.name), {
    host = one.name, subject = one.title,
    title = "start the " .. one.title,
    trust_done = true,
    done = start_failure.watch(ctx, one, goal, function() return is_undone end),
    run = function(s)
      if s.in_doubt and start_failure.has_left_process(one) then return end
      M.control(one, "start", { arguments = goal.arguments, user = goal.user, plain = plain })
    end,
    may_continue = function() return true end,
    undo_title = goal.undo_title or "stop the " .. one.title,
    undo = way_back.undo(one, goal, function()
      is_undone = true
      way_back.note_stop(ctx, one)
      stop_now(one, goal.ports)
    end),
    timeout = site.times[one.about.start],
  })
end

--- Stops a program and waits until its process and ports are gone. `goal`: how it serves now (see `probes.serves` and
--- `start`); a rollback brings it back to that, if `goal.may_undo` does not raise. `title`, `undo_title`, `impact` and
--- `irreversible` are for the page.
function M.stop(ctx, one, goal)
  return ctx:step(("stop the %s on %s"):format(one.title, one.name), {
    host = one.name, subject = one.title,
    title = goal.title or "stop the " .. one.title,
    impact = goal.impact,
    irreversible = goal.irreversible,
    trust_done = true,
    done = function() return probes.is_stopped(one, goal.ports) end,
    run = function() stop(one) end,
    undo_title = goal.undo_title or ("start the %s with its old version"):format(one.title),
    undo = way_back.undo(one, goal, function() start_now(ctx, one, goal) end),
    timeout = site.times[one.about.stop],
  })
end

return M
