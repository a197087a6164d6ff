-- Finds the Redis and Valkey servers of a host, and reads each one once for all checks.
local list, ops = require "ops.list", require "ops"
local joined = require "triage.lib.joined"

local servers = {}

---@class triage.RedisServer
---@field name string  "Redis", with the place if that is not the usual one
---@field options string[]  with which redis-cli reaches it
---@field subjects string[]
---@field unit string?
---@field info table<string, string>?  the fields of INFO, and "config:NAME"; nil: it was not read
---@field failure string?  then the reason

local PROGRAMS = { "redis-server", "valkey-server" }
local USUAL_PORT = 6379
local SETTINGS = { "dir", "save", "stop-writes-on-bgsave-error", "min-replicas-to-write" }

-- The arguments are the unit, and the options of the client. If the server wants a password, the `requirepass` of the
-- unit's own file is tried. It stays on the host, and out of command lines.
local REDIS_CLI = [[
export LC_ALL=C
unit=$1; shift
cli=$(command -v redis-cli || command -v valkey-cli) || { echo "redis-cli is not installed" >&2; exit 1; }
ask() { { echo INFO; printf 'CONFIG GET %s\n' ]] .. table.concat(SETTINGS, " ") .. [[; } | timeout 3 "$cli" "$@"; }
answer=$(ask "$@")
code=$?
case $answer in NOAUTH*)
  file=$(systemctl show -p ExecStart -- "$unit" 2>/dev/null | grep -o '/[^ ;]*\.conf' | head -n 1)
  password=$(sed -n 's/^ *requirepass  *//p' "${file:-/dev/null}" 2>/dev/null | tail -n 1 | sed 's/^"\(.*\)"$/\1/')
  [ -z "$password" ] || { answer=$(export REDISCLI_AUTH="$password"; ask "$@"); code=$?; } ;;
esac
printf '%s\n' "$answer"
[ "$code" != 124 ] || echo "no answer within 3 s" >&2]]

--- Refusals that clients get too, and the stage of each.
local REFUSALS = {
  { "max number of clients", "resource", "has used up its connections" },
  { "^BUSY", "state", "is busy with a script, and refuses commands" },
  { "no answer within", "process", "does not answer" },
}

---@param host triage.Host
---@return boolean
function servers.run_on(host) return list.filter(PROGRAMS, function(name) return host.processes[name] end)[1] ~= nil end

--- One place for each server. Ports come first and ascend, so the port of a cluster's bus is left out.
---@param host triage.Host
---@return triage.Listener[]
local function places_of(host)
  local is_known = {}
  return list.filter(host.listeners, function(listener)
    -- Without root, the owner of a port is unknown.
    local is_guessed = not listener.process and listener.port == USUAL_PORT
    local key = is_guessed and USUAL_PORT or list.contains(PROGRAMS, listener.process or "") and listener.pid
    if not key or is_known[key] then return false end
    is_known[key] = true
    return true
  end)
end

---@param listener triage.Listener
---@return string[]
local function options_of(listener)
  if listener.socket then return { "-s", listener.socket } end
  local options = listener.port == USUAL_PORT and {} or { "-p", tostring(listener.port) }
  if listener.address == "0.0.0.0" or listener.address == "127.0.0.1" then return options end
  return joined({ "-h", listener.address == "::" and "::1" or listener.address }, options)
end

---@param host triage.Host
---@param listener triage.Listener
---@return triage.RedisServer
local function read(host, listener)
  local options, place = options_of(listener), listener.socket or ("port " .. listener.port)
  local result = host:read(joined({ "sh", "-c", REDIS_CLI, "opshost-triage", listener.unit or "" }, options))
  local server = { name = listener.port == USUAL_PORT and "Redis" or "Redis on " .. place, options = options,
    unit = listener.unit, subjects = { listener.socket and "socket:" .. listener.socket or "port:" .. listener.port,
      listener.unit and "unit:" .. listener.unit } }
  local output, info = result.stdout:gsub("\r", ""), {}
  for name, value in output:gmatch("\n([%w_]+):([^\n]*)") do info[name] = value end
  for _, name in ipairs(SETTINGS) do
    info["config:" .. name] = output:match("\n" .. name:gsub("%-", "%%-") .. "\n([^\n]*)")
  end
  server.info = info.redis_version and info or nil
  if not server.info then
    server.failure = output:match("^%u%u%u+ [^\n]*") or result.stderr:match("[^\n]+") or "redis-cli has given no answer"
  end
  return server
end

---@param host triage.Host
---@return triage.RedisServer[]
local function all_of(host)
  return host:once(servers, function()
    local found = {}
    ops.each(places_of(host), function(listener, index) found[index] = read(host, listener) end)
    return found
  end)
end

--- The next command that shows one section of INFO.
---@param server triage.RedisServer
---@param section string
---@return triage.Next
function servers.info(server, section)
  return { sh = joined({ "redis-cli" }, server.options, { "info", section }) }
end

--- Reports the servers that refuse commands, and notes those that were not read.
---@param host triage.Host
---@param report triage.Report
function servers.status(host, report)
  local all, has_read = all_of(host), false
  if not all[1] then report:unchecked("Redis", "its port is unknown" .. (host.is_root and "" or "; add --sudo")) end
  for _, server in ipairs(all) do
    local refusal = list.filter(REFUSALS, function(one) return (server.failure or ""):find(one[1]) end)[1]
    if server.info and server.info.loading == "1" then
      refusal = { "", "process", "is loading its data, and refuses commands" }
    end
    has_read = has_read or server.info ~= nil
    if refusal then
      report:problem { stage = refusal[2], cause = refusal[2] == "resource" and "connections" or nil, harms = true,
        text = server.name .. " " .. refusal[3], evidence = { server.failure }, subjects = server.subjects,
        next = server.unit and { logs = server.unit } or nil }
    elseif server.failure then
      report:unchecked(server.name, server.failure)
    end
  end
  report.is_skipped = not has_read and not report.findings[1]
end

--- A check of each server that was read.
---@param fn fun(server: triage.RedisServer, report: triage.Report)
---@return fun(host: triage.Host, report: triage.Report)
function servers.check(fn)
  return function(host, report)
    local answering = list.filter(all_of(host), function(server) return server.info ~= nil end)
    report.is_skipped = not answering[1]
    for _, server in ipairs(answering) do fn(server, report) end
  end
end

return servers
