-- Runs health probes: the command or URL in a container's label, run inside it. Exit code 0 means healthy.
local answers = require "ark.lib.answers"
local container_command = require "ark.lib.containers.command"
local container_types = require "ark.lib.containers.types"
local lists = require "ark.lib.lists"
local ops = require "ops"
local patience = require "shared.patience"
local probe_url = require "ark.lib.containers.probe_url"
local server_text = require "shared.lib.server.text"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local site_hooks = require "shared.site_hooks"
local survey = require "ark.lib.survey"

local M = {}

local function is_empty(command) return ops.list.contains(site.empty_probes, command) end

--- Converts "2026-03-01T10:00:05.25Z" to whole seconds since 1970; nil for other texts.
function M.seconds(text)
  local seconds = ops.try(function() return ops.parse_time(text, { zone = "UTC" }) end, { "time.syntax" })
  return seconds and math.floor(seconds)
end

-- Seconds until a failing probe counts: the platform gives a server this time to start.
local function time_to_come_up(engine, container)
  local delay = tonumber(container.labels[site.labels.probe_delay]) or 0
  local started = M.seconds(engine:container(container.id):status().started_at)
  return started and math.max(0, started + delay - os.time()) or 0
end

-- `command`: the text of a label, or the argv for a URL.
local function argv_of(command) return type(command) == "table" and command or answers.probe_words(command) end

local function probe_timeout(container)
  return tonumber(container.labels[site.labels.probe_timeout]) or site.times.probe
end

-- Exit codes of `site.commands.connect` from this one on mean that nothing was checked.
local CANNOT_TELL = 125
-- The exit code for a missing program.
local NOT_FOUND = 127

-- The result of a probe that connects to a port.
local function probe_port(handle, port)
  local command = lists.with(site.commands.connect, "127.0.0.1", port)
  local result = container_command.read(handle, command)
  local is_unknown = result.exit_code >= CANNOT_TELL
  return { exit_code = result.exit_code, is_unknown = is_unknown, stderr = "",
    stdout = is_unknown and answers.unexpected(command, result)
      or ("port %s %s"):format(port, result.exit_code == 0 and "answers" or "does not answer") }
end

-- Any reply counts, and so does a closed connection: that is how a server with TLS replies.
local REQUEST = [[exec 3<>"/dev/tcp/$1/$2" || exit; echo connected; printf 'GET %s HTTP/1.0\r\n\r\n' "$3" >&3
read -r -n 1 <&3; exit 0]]
local TIMED_OUT = 124

--- Sends an HTTP request with read(command). Returns "answers", "hangs" or "unreachable", and what was seen. The kernel
--- accepts connections also for a server that hangs.
function M.request_state(address, port, path, read)
  local result = read({ "timeout", tostring(ops.seconds(site.times.request)), "bash", "-c", REQUEST,
    "bash", address, tostring(port), path })
  if result.exit_code == 0 then return "answers", ("port %s answers"):format(port) end
  if result.exit_code == TIMED_OUT and result.stdout:find("connected", 1, true) then
    return "hangs", ("port %s is open, but a request got no reply within %s"):format(port, site.times.request)
  end
  return "unreachable", ("no connection to %s:%s"):format(address, port)
end

local function run(engine, container, command, port)
  local handle = engine:container(container.id)
  local result = port and is_empty(command) and probe_port(handle, port)
    or handle:read(argv_of(command), { accept = "any", timeout = probe_timeout(container) })
  if result.exit_code ~= 0 or not (port and settings.consoles[container.component]) then return result end
  local state, seen = M.request_state("127.0.0.1", port, "/", function(request)
    return container_command.read(handle, request)
  end)
  return state == "hangs" and { exit_code = 1, stdout = seen, stderr = "" } or result
end

-- Repeats the probe until it succeeds or the container's start time is over. `first`: its first result, if it was run.
local function run_until_due(engine, container, command, port, first)
  local function look()
    local result = first or run(engine, container, command, port)
    first = nil
    return result.exit_code == 0, result
  end
  local passed, result = look()
  local left = passed and 0 or time_to_come_up(engine, container)
  return left > 0 and select(2, patience.look(left, look)) or result
end

local function last_line(text)
  return text:match("([^\n]+)%s*$")
end

-- The state by the site's own checks, and what the first bad one saw; nil: none applies. A check that raises an error
-- gives "unknown", so that a broken check restarts nothing.
local function site_state(engine, container, checks)
  local state
  local about = { name = container.name, host = container.host, labels = container.labels,
    component = container.component, product = container.product }
  -- A handle may cost a request, and most checks apply to few containers.
  setmetatable(about, { __index = function(_, key)
    return key == "handle" and engine:container(container.id) or nil
  end })
  for _, name in ipairs(ops.table.keys(checks)) do
    local ok, healthy, seen = pcall(checks[name], about)
    local prefix = ("the site's check %q "):format(name)
    if not ok then return "unknown", prefix .. "raised an error: " .. tostring(healthy) end
    if healthy == false then return "failing", prefix .. "fails" .. (seen and ": " .. tostring(seen) or "") end
    if healthy and healthy ~= true then
      return "unknown", prefix .. "returned a " .. type(healthy) .. ", not a boolean"
    end
    state = healthy and "healthy" or state
  end
  return state
end

-- Like a probe, a check of the site counts only after the container's start time.
local function add_site_checks(engine, container, check)
  local checks, state, says = site_hooks.checks("ark"), nil, nil
  local function passes()
    state, says = site_state(engine, container, checks)
    return says == nil
  end
  local left = next(checks) and not passes() and time_to_come_up(engine, container) or 0
  if left > 0 then patience.look(left, passes) end
  if state then check.lacks_probe, check.state, check.says = check.state == "no probe", state, says end
  if state then check.is_empty = nil end
end

--- Returns {container, host, state, says, timed_out}. `state` is "healthy", "failing", "no probe", "not running" or
--- "unknown". `says` is the last output of the probe, or why there is no result. A failure counts only after the delay
--- in the container's label. `port_label`: optional label with a port that stands in for a probe that says nothing.
--- `more`: optional command to run after the probe, in the same program; `said` has the result, if the probe succeeded.
function M.check(engine, container, port_label, more)
  local check = { container = container.name, host = container.host }
  local command, port = container_types.probe(container), port_label and container.labels[port_label]
  local url = not command and container_types.of(container).probe == nil and container.labels[site.labels.probe_url]
  if url then command = probe_url.command(url) end
  if container.is_host_down then
    check.state, check.says = "unknown", "Swarm does not reach its host"
  elseif not container.running then
    check.state = "not running"
  elseif not command then
    check.state, check.says = "no probe", url and "its probe URL is not supported: " .. url or nil
  else
    -- A port that stands in for the probe is asked for by itself.
    local is_alone = not more or port and is_empty(command)
    local both = not is_alone and survey.ask_in_turn(engine, container, { argv_of(command), more }) or {}
    check.said = both[2]
    local result, failure = ops.try(function() return run_until_due(engine, container, command, port, both[1]) end,
      { "docker.exit", "docker.timeout", "docker.not_running", "docker.not_found" })
    check.state = result and (result.exit_code == 0 and "healthy" or rawget(result, "is_unknown") and "unknown")
      or "failing"
    local said = failure and failure.message or last_line(result.stderr) or last_line(result.stdout)
    check.says = server_text.message(said)
    check.timed_out = failure and failure.code == "docker.timeout" or nil
    if check.state == "healthy" and is_empty(command) and not port then
      check.says = "its probe is " .. command .. ", which says nothing about the server"
      check.is_empty = true
    elseif url and result and result.exit_code >= CANNOT_TELL and result.exit_code <= NOT_FOUND then
      check.state, check.says = "no probe", "its probe URL needs bash in the container"
    end
  end
  if check.state == "healthy" or check.state == "no probe" then add_site_checks(engine, container, check) end
  return check
end

--- Checks all containers at once; returns the results in the same order. `port_label`, `more`: see M.check.
function M.check_all(engine, containers, port_label, more)
  local results = ops.each(containers, {}, function(container) return M.check(engine, container, port_label, more) end)
  return ops.list.map(results, function(result) return result.value end)
end

return M
