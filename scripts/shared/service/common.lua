-- What the kinds of shared.service have in common.
local common = {}

--- Kills the processes in $pids, and waits for their end. A process may have ended already.
common.KILL_PIDS = [[
for pid in $pids; do kill -KILL "$pid" 2>/dev/null || [ ! -e "/proc/$pid" ] || exit; done
for pid in $pids; do while grep -qs '^State:[^Z]*$' "/proc/$pid"/task/*/status; do sleep 0.1; done; done]]

-- The arguments are a command that prints process ids.
local KILL = 'pids=$("$@") || exit\n' .. common.KILL_PIDS

--- Sends SIGKILL to the server's processes, and waits for their end.
---@param self shared.Service
---@param timeout number
function common.kill_processes(self, timeout)
  self.host:run({ "sh", "-c", KILL, "sh", unpack(self.pids()) }, { timeout = timeout, repeatable = true })
end

---@param self shared.Service
---@param ctx ops.procedure.Context
---@param timeout number
function common.ensure_stopped(self, ctx, timeout)
  local ran = ctx:fact("state before the stop", function()
    local state, seen = self:state()
    if state == "unknown" then ctx:refuse(("the state of %s is unknown"):format(self.name), seen) end
    return state == "running"
  end)
  -- It has no `done`: a server that has crashed needs the stop too, or its supervisor starts it again.
  ctx:step("stop", { title = "stop " .. self.name, repeatable = true,
    undo_title = ran and "start " .. self.name or nil,
    run = function() self:stop(timeout) end,
    undo = function() if ran then self:start(timeout) end end })
end

return common
