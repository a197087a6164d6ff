-- Ends the wait for a server that has exited after its start, with its last error. A server that lives is waited for.
-- A watch judges only a start that it has sent in this process. A resume checks a step's goal before it repeats the
-- step, and a failure at that point would keep it from starting the server again.
local ops, server_log = require "ops", require "shared.lib.server.log"

local start_failure = {}

local PROBE_EVERY, TIMEOUT = 1, 15
-- Seconds without a process, after which a start has failed. A wrapper may take its time before it runs the server,
-- and a supervisor's second attempt may succeed.
local PATIENCE = { with_error = 2, with_supervisor = 10, without_error = 30 }
-- So many restarts are a crash loop.
local RESTARTS = 2

-- Arguments: the kind of service, its name, then a command that prints process ids. The state is "alive", "ended",
-- "pausing" between two attempts, "absent", or "claimed" if only an init script says that it runs. A unit that wraps a
-- daemon stays "active (exited)" after the daemon's end.
local PROBE = [[
kind=$1 name=$2 state=absent pids= restarts=; shift 2
if [ "$kind" = container ]; then
  shown=$(docker inspect --type container --format '{{.State.Status}} {{.RestartCount}}' -- "$name") || exit
  restarts=${shown#* }
  case ${shown% *} in exited | dead) state=ended ;; restarting) state=pausing ;; *) state=alive ;; esac
else
  pids=$("$@") || exit
fi
if [ "$kind" = service ] && [ -d /run/systemd/system ]; then
  shown=$(systemctl show -p ActiveState,SubState,NRestarts,ControlGroup -- "$name") || exit
  field() { printf '%s\n' "$shown" | sed -n "s/^$1=//p"; }
  restarts=$(field NRestarts) group=$(field ControlGroup)
  case $(field ActiveState)/$(field SubState) in
    */*auto-restart*) state=pausing ;;
    failed/*) state=ended ;;
    inactive/*) ;;
    active/exited) [ -z "$group" ] || ! grep -qsE ":$(printf %s "$group" | sed 's/[^[:alnum:]/_-]/./g')(/|$)" \
      /proc/[0-9]*/cgroup || state=alive ;;
    *) state=alive ;;
  esac
elif [ "$kind" = service ] && [ -z "$pids" ]; then
  ! PATH=$PATH:/usr/sbin:/sbin service "$name" status >/dev/null 2>&1 || state=claimed
fi
[ -z "$pids" ] || state=alive
echo "probed $state ${restarts:-0}" $pids]]

---@class shared.StartWatch
---@field ctx ops.procedure.Context
---@field name string  of the server, for errors
---@field control shared.Service
---@field format shared.LogFormat
---@field mark string?  the end of the logs before the start; nil: it has sent none, or cannot read the host
---@field seen { next_probe: number, pids: string?, changes: integer, restarts: integer?, gone_since: number? }
local Watch = {}
Watch.__index = Watch

---@param found shared.LastError?
---@return string
local function quoted(found)
  if not found then return "Its logs have nothing new, or were not found" end
  return ("Its last %s in %s:\n  %s"):format(found.is_error and "error" or "lines", found.source, found.text)
end

---@param self shared.StartWatch
---@return shared.LastError?
local function last_error(self) return server_log.last_error(self.control, self.format, self.mark) end

--- The state, the supervisor's count of restarts, and the process ids; nil: unknown.
---@param control shared.Service
---@return string?, string, string
local function probe(control)
  local name = control.kind == "container" and (control --[[@as shared.Container]]).container or control.name
  local result = ops.try(function()
    return control.host:read({ "sh", "-c", PROBE, "sh", control.kind, name, unpack(control.pids()) },
      { timeout = TIMEOUT })
  end, { "ssh.*" })
  return (result and result.stdout or ""):match("^probed (%l+) (%d+) ?([%d ]*)\n")
end

--- Why the start has failed; nil: the server lives, or may still come.
---@param self shared.StartWatch
---@return string?
local function failure_of(self)
  local seen = self.seen
  if ops.now() < seen.next_probe then return nil end
  local state, restarts, pids = probe(self.control)
  seen.next_probe = ops.now() + PROBE_EVERY
  if not state then return nil end
  if pids ~= "" and seen.pids and pids ~= seen.pids then seen.changes = seen.changes + 1 end
  seen.pids, seen.restarts = pids ~= "" and pids or seen.pids, seen.restarts or tonumber(restarts)
  seen.gone_since = state ~= "alive" and (seen.gone_since or ops.now()) or nil
  local gone, is_looping = seen.gone_since and ops.now() - seen.gone_since, restarts - seen.restarts >= RESTARTS
  if not (is_looping or state == "ended" or seen.changes > RESTARTS or gone and gone >= PATIENCE.with_error) then
    return nil
  end
  local found = last_error(self)
  local has_error = found ~= nil and found.is_error
  -- A wrapper such as mysqld_safe also runs the server's program for other purposes, so new ids alone prove nothing.
  if is_looping or seen.changes > RESTARTS and has_error then
    return ("%s exits after each start, and is restarted. %s"):format(self.name, quoted(found))
  end
  -- The status of some init scripts always succeeds; that of others counts a wrapper that is still at work.
  if state == "claimed" and not has_error then return nil end
  local patience = state == "ended" and 0 or not has_error and PATIENCE.without_error
    or state == "absent" and PATIENCE.with_error or PATIENCE.with_supervisor
  if gone and gone >= patience then return ("%s has exited after its start. %s"):format(self.name, quoted(found)) end
  return nil
end

--- Fails the run if the server has exited since the start that this watch has sent.
function Watch:check()
  local failure = self.mark and failure_of(self)
  if failure then self.ctx:fail(failure) end
end

--- The command around a site's own start waits for a process, and misses one that exits within a moment.
---@param self shared.StartWatch
---@param send function
local function send_watched(self, send)
  local is_sent, failure, exit = false, nil, nil
  ops.group(function(group)
    group:spawn(function()
      while not is_sent and not exit do
        ops.sleep(PROBE_EVERY)
        -- Without an error, the site's command may just be slow.
        local found = not is_sent and last_error(self)
        exit = found and found.is_error and failure_of(self) or nil
      end
      if is_sent then return end
      -- A run that follows a saved plan refuses the next change, and then ends with that error.
      self.ctx:log(exit --[[@as string]])
      local control = self.control --[[@as shared.Commands]]
      control:end_wait()
    end)
    failure = select(2, ops.try(send, { "ssh.*" }))
    is_sent = true
  end)
  if failure and exit then self.ctx:fail(exit) end
  if failure then error(failure, 0) end
end

--- Calls a function that starts the server. The error of its command keeps its code, and gets the server's last error.
---@param send function
function Watch:send(send)
  self.mark = not self.ctx.planning and server_log.mark(self.control, self.format) or nil
  self.seen = { next_probe = 0, changes = 0 }
  if not self.mark then
    send()
    return
  end
  local _, failure = ops.try(function()
    if self.control.kind == "commands" then send_watched(self, send) else send() end
  end, { "ssh.exit", "ssh.timeout" })
  if not failure then return end
  local found = last_error(self)
  local without_log = ((failure.detail or {}).internal or {}).without_log
  if found and (found.is_error or without_log) then
    -- This replaces the journal's last lines, which ops.service has added, and which include earlier starts.
    failure.message = ("%s\nThe service on %s did not start. %s"):format(without_log or failure.message,
      self.name, quoted(found))
    failure.detail = failure.detail or {}
    failure.detail.internal = { hints = { has_service_log = true } }
  end
  error(failure, 0)
end

---@param timeout number
function Watch:start(timeout) self:send(function() self.control:start(timeout) end) end

---@param timeout number
function Watch:restart(timeout)
  if self.control.kind == "commands" then
    self.control:stop(timeout)
    self:start(timeout)
  else
    self:send(function() self.control:restart(timeout) end)
  end
end

--- The same condition, for `done`, `verify` or a wait. While it is false, it calls `check`.
---@param condition fun(): boolean, any
---@return fun(): boolean, any
function Watch:checking(condition)
  return function()
    local holds, seen = condition()
    if not holds then self:check() end
    return holds, seen
  end
end

--- True if it has sent a start, and can see whether the server exits.
---@return boolean
function Watch:is_watching() return self.mark ~= nil end

---@param ctx ops.procedure.Context
---@param name string  of the server
---@param control shared.Service
---@param format shared.LogFormat
---@return shared.StartWatch
function start_failure.watch(ctx, name, control, format)
  return setmetatable({ ctx = ctx, name = name, control = control, format = format }, Watch)
end

return start_failure
