-- Finds the Redis and Valkey servers of a host, and reads them. It is a triage.DatastoreKind.
local joined, list = require "triage.lib.joined", require "ops.list"

local servers = { name = "Redis" }

---@class triage.RedisServer: triage.Datastore
---@field options string[]  with which redis-cli reaches it
---@field unit string?
---@field info table<string, string>?  the fields of INFO and CLUSTER INFO, "config:NAME" and "client"; nil: not read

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
  [ -z "$password" ] || { export REDISCLI_AUTH="$password"; answer=$(ask "$@"); code=$?; } ;;
esac
printf '%s\n' "$answer" "client:${cli##*/}"
case $answer in *cluster_enabled:1*) timeout 3 "$cli" "$@" CLUSTER INFO ;; esac
[ "$code" != 124 ] || echo "no answer within 3 s" >&2]]

servers.refusals = {
  { "max number of clients", "resource", "has used up its connections" },
  { "^BUSY", "state", "is busy with a script, and refuses commands" },
  { "^CLUSTERDOWN", "state", "refuses commands, because its cluster is down" },
  { "^LOADING", "process", "is loading its data, and refuses commands" },
  { "no answer within", "process", "does not answer" },
}

---@param host triage.Host
---@return boolean
function servers.run_on(host) return list.filter(PROGRAMS, function(name) return host.processes[name] end)[1] ~= nil end

--- One place for each server. Ports come first and ascend, so the port of a cluster's bus is left out.
---@param host triage.Host
---@return triage.Listener[], string
function servers.find(host)
  local is_known = {}
  return list.filter(host.listeners, function(listener)
    -- Without root, the owner of a port is unknown.
    local is_guessed = not listener.process and listener.port == USUAL_PORT
    local key = is_guessed and USUAL_PORT or list.contains(PROGRAMS, listener.process or "") and listener.pid
    if not key or is_known[key] then return false end
    is_known[key] = true
    return true
  end), "its port is unknown" .. (host.is_root and "" or "; add --sudo")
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
function servers.read(host, listener)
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
  server.is_read, server.next = server.info ~= nil, server.unit and { logs = server.unit }
  if not server.info then
    server.failure = output:match("^%u%u%u+ [^\n]*") or result.stderr:match("[^\n]+") or "redis-cli has given no answer"
  elseif info.loading == "1" then
    server.failure = ("LOADING: %s%% are loaded"):format(info.loading_loaded_perc)
  elseif info.cluster_state == "fail" then
    server.failure = ("CLUSTERDOWN: %s of 16384 slots are served"):format(info.cluster_slots_ok)
    server.next = servers.cli(server, "cluster", "nodes")
  end
  return server
end

--- The next command, with the client that the host has.
---@param server triage.RedisServer
---@param ... string
---@return triage.Next
function servers.cli(server, ...) return { sh = joined({ assert(server.info).client }, server.options, { ... }) } end

return servers
