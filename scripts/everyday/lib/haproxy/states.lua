-- Takes one entry of a backend out of service, and returns it.
local ops = require "ops"
local layout, socket = require "everyday.lib.haproxy.layout", require "everyday.lib.haproxy.socket"

local states = {}

--- Waits for the end of the sessions, with those of HAProxy's process before a reload.
---@param ctx any
---@param entry everyday.HaproxyEntry
---@param options table
---@param requests integer?  the wait also ends when the server has got more than these
---@return boolean has_timed_out
local function await_sessions(ctx, entry, options, requests)
  if ctx.planning then return false end
  local seen
  local function have_ended()
    local server = entry.read()
    local old = socket.old_sessions(entry.balancer, options.socket, server)
    local count = server.sessions + (old or 0)
    seen = ("%s has %d open sessions"):format(layout.label(entry.balancer, server), count)
    if not old then seen = seen .. ", and HAProxy's old process may have more; to count them, install ss (iproute2)" end
    return old and count == 0 or server.requests > (requests or math.huge),
      seen .. "; for streams that never end, set `open_sessions` to continue"
  end
  local _, failure = ops.try(function()
    return ops.wait_until(have_ended, { timeout = options.drain_timeout, what = "no open sessions" })
  end, { "wait.timeout" })
  if not failure then return false end
  if options.open_sessions ~= "continue" then error(failure, 0) end
  -- ctx:log is silent in a rollback.
  print("warning: continuing, although " .. seen)
  return true
end

--- A resume and a rollback call this again, but do not repeat a finished ctx:wait. So it waits itself.
---@param ctx any
---@param entry everyday.HaproxyEntry
---@param server everyday.HaproxyServer
---@param options table
function states.take_out(ctx, entry, server, options)
  -- A drain comes first, because `on-marked-down shutdown-sessions` cuts the sessions of a server in maintenance.
  if server.state ~= "maint" then socket.set(ctx, entry.balancer, options.socket, server, "state drain") end
  local has_timed_out = await_sessions(ctx, entry, options, entry.needs_maint and entry.read().requests or nil)
  if not entry.needs_maint then return end
  socket.set(ctx, entry.balancer, options.socket, server, "state maint")
  if not has_timed_out then await_sessions(ctx, entry, options) end
end

--- HAProxy does not check a server in maintenance.
---@param server everyday.HaproxyServer
---@param entry everyday.HaproxyEntry
---@return string|false
function states.failed_check(server, entry)
  if server.is_healthy or server.in_maintenance or entry.was_down and entry.may_stay_down then return false end
  local advice = entry.was_down and "; it was down before too. If that is normal, give `may_stay_down`" or ""
  return ("is %s (%s)%s"):format(server.status, server.check, advice)
end

--- Changes the run's own `maint` to `drain`, and waits for the health check.
---@param ctx any
---@param entry everyday.HaproxyEntry
---@param options table
---@param attempt integer
function states.end_maint(ctx, entry, options, attempt)
  local function noted(number, value)
    return ctx:fact(("attempt %d: maint has ended"):format(number), function() return value end)
  end
  -- After that, a `maint` is a colleague's.
  local has_ended = false
  for earlier = 1, attempt - 1 do has_ended = has_ended or noted(earlier, false) end
  if not has_ended then
    local server = entry.read()
    -- HAProxy assumes that a server is up after its maintenance.
    local reset = server.is_checked and not server.tracks and "health down" or nil
    socket.set(ctx, entry.balancer, options.socket, server, "state drain", reset)
    noted(attempt, true)
  end
  if ctx.planning then return end
  ops.wait_until(function()
    local server = entry.read()
    local problem = states.failed_check(server, entry)
    return not problem, layout.label(entry.balancer, server) .. " " .. (problem or "is healthy")
  end, { timeout = options.timeout, what = "HAProxy's health check" })
end

return states
