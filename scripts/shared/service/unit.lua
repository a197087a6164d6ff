-- A server that a systemd unit or an init script runs.
local ensure, list, ops, service = require "ops.ensure", require "ops.list", require "ops", require "ops.service"
local common = require "shared.service.common"

---@class shared.Unit : shared.Service
local Unit = { kind = "service" }
Unit.__index = Unit

-- Arguments: the service, then process ids. An init script has no list of its processes, but a trace of its status
-- shows the pid that it checks, or the pid file.
local OWNED = [[
name=$1; shift
if [ -d /run/systemd/system ]; then
  group=$(systemctl show -p ControlGroup -- "$name"); group=${group#*=}
  for pid; do [ -z "$group" ] || ! sed 's,$,/,' "/proc/$pid/cgroup" | grep -qF ":$group/" || echo "$pid"; done
  exit 0
fi
shell=$(sed -n '1s/^#! *\(.*[/ ]\(ba\|da\|\)sh\)\( .*\)\{0,1\}$/\1/p' "/etc/init.d/$name")
[ -n "$shell" ] && trace=$($shell -x "/etc/init.d/$name" status 2>&1) || exit 0
for file in $(printf '%s\n' "$trace" | grep -oE '/[A-Za-z0-9_./@-]*\.pid\>' | sort -u); do
  [ ! -f "$file" ] || trace="$trace $(head -n 1 "$file")"
done
for pid; do ! printf '%s\n' "$trace" | grep -qw "$pid" || echo "$pid"; done]]

-- With a stop job in its queue, systemd does not restart the unit after the signal.
local QUEUE_STOP = '[ ! -d /run/systemd/system ] || { systemctl --no-block stop -- "$1" || exit\n'
  .. 'systemctl kill --signal=KILL -- "$1" || :; }'

---@return "running"|"stopped"|"unknown"
---@return string seen
function Unit:state()
  local status = service.status(self.host, self.name)
  local is_idle = status.state == "stopped" or status.state == "failed" or status.seen:find("auto-restart", 1, true)
  return is_idle and "stopped" or status.state == "running" and "running" or "unknown",
    ("the service %s is %s%s"):format(self.name, status.state, status.seen ~= "" and ": " .. status.seen or "")
end

--- The caller waits for the server, and finds the cause of a failure in the server's own log.
---@param verb "start"|"restart"
---@param timeout number
function Unit:launch(verb, timeout)
  ops.try(function() service[verb](self.host, self.name, { timeout = timeout }) end, { "service.failed" })
end

---@param timeout number
function Unit:start(timeout) self:launch("start", timeout) end

---@param timeout number
function Unit:stop(timeout) service.stop(self.host, self.name, { timeout = timeout }) end

---@param timeout number
function Unit:restart(timeout) self:launch("restart", timeout) end

---@param timeout number
function Unit:kill(timeout)
  self.host:run({ "sh", "-c", QUEUE_STOP, "sh", self.name }, { timeout = timeout, repeatable = true })
  common.kill_processes(self, timeout)
  self:stop(timeout)
end

---@param ctx ops.procedure.Context
---@param timeout number
function Unit:ensure_stopped(ctx, timeout)
  ensure.on(ctx, self.host):service(self.name, { state = "stopped", name = "stop", timeout = timeout })
end

--- Those of these processes that are known to belong to the service. An empty list proves nothing.
---@param pids string[]
---@return string[]
function Unit:owned(pids)
  local shown = "\n" .. self.host:read({ "sh", "-c", OWNED, "sh", self.name, unpack(pids) }).stdout
  return list.filter(pids, function(pid) return shown:find("\n" .. pid .. "\n", 1, true) ~= nil end)
end

---@param host any
---@param name string
---@param pids fun(): string[]
---@return shared.Unit
local function open(host, name, pids) return setmetatable({ host = host, name = name, pids = pids }, Unit) end

return { open = open }
