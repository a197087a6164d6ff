-- After the start of a node, its host keeps the lower priority until keepalived has run the checks again. If the
-- backup's keepalived started meanwhile, it would take the virtual address and keep it: the primary has `nopreempt`.
local site = require "hotdb.site"

local M = {}

--- Waits until the host of a node has its full priority.
---@param ctx ops.procedure.Context
---@param name string  of the host
---@param daemon keepalived.Node
function M.await_full(ctx, name, daemon)
  ctx:wait("the checks of keepalived pass on " .. name, function()
    daemon:wait_scripts_passing { timeout = site.times.switch }
    return true
  end, { timeout = site.times.switch, recheck = false })
end

return M
