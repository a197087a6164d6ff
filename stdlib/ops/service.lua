-- Services of a machine, managed by systemd or by init scripts (`service`).
local native = ...

local declare = native.internal("declare")
local default_timeout = native.internal("default_timeout")
local in_place = native.internal("place")
local service_log = native.internal("service_log")
local start_limit = native.internal("start_limit")
local waiting = native.internal("waiting")

local module = declare.module("ops.service", "Services of a machine: start, stop, restart, reload, status, wait", {
  doc = [[
`place` is a connection from `ssh.connect`, or the module `local`. Services are managed with `systemctl` on machines
with systemd, on others with `service`. `start` and `restart` reset systemd's start limit of a unit that has crashed.
The unit of an init script is "failed" if it is active but its script reports a dead daemon; this check needs root.
The error of a failed command or wait ends with the unit's last log lines, if the user may read the journal.
A start or restart first runs `systemctl daemon-reload` if the unit file has changed since the last one.
A start, restart or reload fails if the service is dead afterwards. With systemd it waits a second for that.]],
})

module.error("service.not_found", "the machine has no such service", "correct the name: systemctl list-units")
module.error("service.failed", "the service has died right after its start, restart or reload",
  "correct the cause that its log names, then {resume} or roll back")
module.error("service.stale_unit", "the unit file has changed, and systemd cannot be made to read it",
  "run `systemctl daemon-reload` on the machine, then {resume}")
module.error("service.no_manager", "the machine has neither systemctl nor service",
  "use the commands of its own service manager")

module.record("ServiceStatus", "The state of a service", {
  { "state", '"running"|"stopped"|"failed"|"changing"|"unknown"',
    "its current state; unknown: its script does not report it, see `seen` (the query often needs root)",
    required = true },
  { "manager", '"systemd"|"service"', "the service manager", required = true },
  { "seen", "string", "the answer of the manager: \"active (running)\"", required = true },
})
module.record("ServiceOptions", "How to manage a service", {
  { "as_user", "string|boolean", "run as this user: \"root\"; false: as the login of a host" },
  { "as_user_password", "secret", "the password for sudo" },
  { "timeout", "duration", "timeout of each command; a step may raise the default", default = "60s" },
})
module.record("ServiceWaitOptions", "How to wait for a service", {
  { "as_user", "string|boolean", "run as this user: \"root\"; false: as the login of a host" },
  { "as_user_password", "secret", "the password for sudo" },
  { "timeout", "duration", "how long to wait", default = "60s" },
  { "every", "duration", "pause between two polls", default = "1s" },
})

local function call(place, verb, command, options, more)
  local how = { as_user = options.as_user, as_user_password = options.as_user_password, timeout = options.timeout }
  for name, value in pairs(more or {}) do how[name] = value end
  return in_place.call(place, verb, command, default_timeout.pass_on(options, how))
end

-- The PATH of a login without privileges often lacks the sbin directories.
local FIND_MANAGER = "if [ -d /run/systemd/system ]; then echo systemd; "
  .. "elif command -v service >/dev/null; then echo service; "
  .. "else PATH=/usr/local/sbin:/usr/sbin:/sbin; command -v service || echo none; fi"

-- Returns "systemd", or the program `service`: with its path if it is not in the PATH.
local function manager_of(place, options)
  -- It needs no other user, and only `as_user = false` is passed on.
  local access = options.as_user == false and { as_user = false } or {}
  local found = call(place, "read", { "sh", "-c", FIND_MANAGER }, access).stdout
  found = found:gsub("%s+$", "")
  if found == "none" then
    error(native.new_error("service.no_manager", "the machine has neither systemctl nor service"), 0)
  end
  return found
end

local function not_found(name)
  error(native.new_error("service.not_found", "the machine has no service " .. name), 0)
end

local kStates = { active = "running", reloading = "running", refreshing = "running", inactive = "stopped",
  failed = "failed", activating = "changing", deactivating = "changing", maintenance = "changing" }

-- Exit codes of "status" by LSB, "Init Script Actions". 1 and 2: dead, but a pid or lock file exists. Others, such as
-- 4, mean "unknown".
local SCRIPT_STATES = { [0] = "running", [1] = "failed", [2] = "failed", [3] = "stopped" }
-- OpenRC has other exit codes, so parse its output ("status: stopping"). Upstart always returns 0.
local OPENRC_STATES = { started = "running", stopped = "stopped", crashed = "failed", starting = "changing",
  stopping = "changing", inactive = "changing" }

local function script_state(exit_code, said)
  local openrc = said:match("^%s*%*%s*status: (%l+)$")
  if OPENRC_STATES[openrc] then return OPENRC_STATES[openrc] end
  local goal, phase = said:match("^%S+ (st%l+)/([%l-]+)")
  if goal == "start" or goal == "stop" then
    return phase == "running" and "running" or phase == "waiting" and "stopped" or "changing"
  end
  -- A script without "status" prints its usage, with any exit code.
  if said:find("^%s*[Uu]sage:") or said:find("\n%s*[Uu]sage:") then return "unknown" end
  return SCRIPT_STATES[exit_code] or "unknown"
end

-- Without these variables the script would call systemctl. Without root it may not see its daemon.
local SCRIPT_STATUS = '[ "$(id -u)" = 0 ] || exit 0; LC_ALL=C SYSTEMCTL_SKIP_REDIRECT=1 _SYSTEMCTL_SKIP_REDIRECT=1'
  .. ' exec "$0" status 2>&1'
local DEAD = "active (exited), but the status of its init script says that it does not run"

-- The unit of an init script stays "active (exited)" after its daemon has died.
local function has_dead_daemon(unit)
  local shown = start_limit.try(unit, "read", { "systemctl", "--property=SourcePath", "show", "--", unit.name })
  local script = shown and shown.stdout:match("SourcePath=(/etc/%S*init%.d/%S+)")
  local result = script and start_limit.try(unit, "read", { "sh", "-c", SCRIPT_STATUS, script })
  local state = result and script_state(result.exit_code, (result.stdout:gsub("%s+$", "")))
  return state == "failed" or state == "stopped"
end

local function systemd_status(place, name, options)
  local command = { "systemctl", "show", "-p", "LoadState,ActiveState,SubState", "--", name }
  local shown = call(place, "read", command, options).stdout
  local active, sub = shown:match("ActiveState=(%S+)"), shown:match("SubState=(%S+)")
  if shown:match("LoadState=(%S+)") == "not-found" then not_found(name) end
  if active == "active" and sub == "exited" and has_dead_daemon { place = place, name = name, options = options } then
    return { state = "failed", manager = "systemd", seen = DEAD }
  end
  return { state = kStates[active] or "unknown", manager = "systemd", seen = active .. " (" .. (sub or "") .. ")" }
end

local function script_status(place, program, name, options)
  -- Such a name would be taken as an option, and `service` does not support "--".
  if name:sub(1, 1) == "-" then not_found(name) end
  local result = call(place, "read", { program, name, "status" }, options,
    { accept = "any", env = { LC_ALL = "C" } })
  local said = (result.stdout .. result.stderr):gsub("%s+$", "")
  if said:find("unrecognized service", 1, true) or said:find("does not exist", 1, true) then not_found(name) end
  return { state = script_state(result.exit_code, said), manager = "service", seen = said }
end

local function status(place, name, options)
  local manager = manager_of(place, options)
  if manager == "systemd" then return systemd_status(place, name, options) end
  return script_status(place, manager, name, options)
end

local RESET = "reset the start limit of the service "

-- The description of a function covers only one change, so each of two needs its own.
local function described(text, fn, ...)
  if not native.is_plan() then return fn(...) end
  return native.internal("process/frame").scoped({ caller = text, caller_says_all = true }, fn, ...)
end

local function start_after_crash(unit, verb, send)
  if native.step_path() then
    described(RESET .. unit.name, start_limit.reset, unit)
    return described(verb .. " the service " .. unit.name, send)
  end
  -- The saved plan of a plain script is not available here, and may lack the reset. So only a failure leads to one.
  local ok, failure = native.pcall(send)
  if ok then return end
  if not native.is_error(failure) or not failure.code:find("%.exit$") then error(failure, 0) end
  start_limit.reset(unit)
  send()
end

-- An old systemd does not show a crash loop, so only its refusal leads to a reset.
local function start_without_counter(unit, send)
  local ok, failure = native.pcall(send)
  if ok then return end
  local is_refused = native.is_error(failure) and failure.code:find("%.exit$") and start_limit.is_hit(unit)
  if not is_refused or not start_limit.reset(unit) then error(failure, 0) end
  send()
end

-- systemctl succeeds as soon as the process of a simple unit is forked, before that has read its configuration.
local SURVIVAL_SECONDS = 1

local function has_died(found) return found.state == "failed" or found.seen == "activating (auto-restart)" end

local function act(requested)
  return function(place, name, options)
    local manager = manager_of(place, options)
    local systemd, state, is_dead = manager == "systemd", nil, false
    -- Check the status first: otherwise the error for an unknown service depends on systemctl's version or on the
    -- script.
    local function current()
      local found = systemd and systemd_status(place, name, options) or script_status(place, manager, name, options)
      state, is_dead = found.state, found.seen == DEAD
      return found
    end
    local handled = native.internal("engine/handled_services")
    local skipped = handled.before_change(place, name, options, current)
    if skipped then return skipped end
    local is_down = state ~= "running" and state ~= "unknown"
    -- A service that the new configuration has killed cannot reload the old one.
    local verb = requested == "reload" and is_down and handled.must_run_again(place, name) and "restart" or requested
    -- systemd ignores the start of an active unit.
    local command = systemd and { "systemctl", is_dead and verb == "start" and "restart" or verb, "--", name }
      or { manager, name, verb }
    local restarted = verb == "restart" and handled.has_restarted(place, command) and current()
    if restarted and restarted.state ~= "stopped" and not has_died(restarted) then return restarted end
    local function send() call(place, "run", command, options, { repeatable = verb ~= "restart" }) end
    local unit = { place = place, name = name, options = options }
    local has_crashed, lacks_counter, has_reloaded
    if systemd and (verb == "restart" or verb == "start" and is_down) then
      has_crashed, lacks_counter = start_limit.has_crashed(unit)
      has_reloaded = native.internal("ensure/unit_files").refresh(unit, verb)
    end
    service_log.on_failure(unit, verb, has_crashed and function() start_after_crash(unit, verb, send) end
      or lacks_counter and function() start_without_counter(unit, send) end
      or has_reloaded and function() described(verb .. " the service " .. name, send) end or send)
    if native.is_plan() then return native.unknown("the status of " .. name) end
    if verb == "stop" or verb == "start" and not is_down then return status(place, name, options) end
    local after = not systemd and status(place, name, options)
    -- The daemon of an init script may have yet to write its pid file.
    if not after or has_died(after) then
      waiting.sleep(SURVIVAL_SECONDS)
      after = status(place, name, options)
    end
    if has_died(after) then
      error(native.new_error("service.failed", ("the service %s on %s has failed after its %s%s"):format(name,
        start_limit.machine_of(unit), verb, systemd and service_log.tail(unit) or ": " .. after.seen)), 0)
    end
    return after
  end
end

local name_params = {
  { "place", "any", "a connection from ssh.connect, or the module `local`" },
  { "name", "string", "name of the service" },
  { "options", "ServiceOptions?", "user and timeout" },
}

local function verb(name, doc, says)
  module.fn { name,
    says = says,
    params = name_params,
    returns = "ServiceStatus",
    effect = "change",
    repeatable = name ~= "restart",
    touches = "the machine",
    waits = true,
    raises = { "service.not_found", "service.no_manager", name ~= "stop" and "service.failed" or nil,
      (name == "start" or name == "restart") and "service.stale_unit" or nil },
    runs_commands = true,
    doc = doc,
    run = act(name),
  }
end
verb("start", "Start a service if it is not running", "start the service {name}")
verb("stop", "Stop a service if it is running", "stop the service {name}")
verb("restart", "Stop and start a service", "restart the service {name}")
verb("reload", "Reload the configuration of a running service",
  "reload the service {name}")

module.fn { "reset_start_limit",
  says = RESET .. "{name}",
  params = name_params,
  effect = "change",
  repeatable = true,
  touches = "the machine",
  waits = true,
  runs_commands = true,
  doc = "Run `systemctl reset-failed` if a systemd unit has crashed. Call it before your own command starts the unit",
  run = function(place, name, options)
    local unit = { place = place, name = name, options = options }
    if start_limit.has_crashed(unit) then start_limit.reset(unit) end
  end,
}

module.fn { "with_log",
  params = { name_params[1], name_params[2], { "fn", "function", "starts the service, or waits until it works" },
    name_params[3] },
  returns = "any",
  returns_doc = "the result of `fn`",
  waits = true,
  doc = "Call your own function that starts a service. If a command in it fails or times out, the error gets the unit's"
    .. " last log lines",
  example = [[
local service = require "ops.service"
local host = require("ssh").connect { host = "web1", as_user = "root" }
service.with_log(host, "shop", function() host:run { "shopctl", "start" } end)]],
  run = function(place, name, fn, options)
    return service_log.on_failure({ place = place, name = name, options = options }, "start", fn)
  end,
}

module.fn { "status",
  params = name_params,
  returns = "ServiceStatus",
  waits = true,
  raises = { "service.not_found", "service.no_manager" },
  runs_commands = true,
  doc = "Query the state of a service",
  run = status,
}

local function wait_function(wanted)
  module.fn { "wait_" .. wanted,
    params = { name_params[1], name_params[2], { "options", "ServiceWaitOptions?", "timeout and interval" } },
    returns = "ServiceStatus",
    waits = true,
    raises = { "service.not_found", "service.no_manager", "wait.timeout" },
    doc = "Wait until a service is " .. wanted,
    run = function(place, name, options)
      local seen
      local unit = { place = place, name = name, options = options }
      local waited = service_log.on_failure(unit, wanted == "running" and "start" or "stop", function()
        return waiting.wait_until(function()
          seen = status(place, name, { as_user = options.as_user, as_user_password = options.as_user_password })
          return seen.state == wanted, seen.seen
        end, { timeout = options.timeout, every = options.every, what = "service " .. name .. " " .. wanted })
      end)
      return seen or waited
    end,
  }
end
wait_function("running")
wait_function("stopped")

return module.seal()
