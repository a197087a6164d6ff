-- Not in the handbook: takes a member of a cluster out of the load balancer for its restart, also in a rollback.
-- A task that a person has done has no undo. The undos of the node's start and stop then include the opposite task.
local site_hooks = require "shared.site_hooks"

local M = {}

---@class hotdb.BalancerMember
---@field node any
---@field out table  ManualOptions
---@field back table  ManualOptions
---@field guard fun(body: fun())
---@field start table?  the goal of the node's latest start

---@param node any  a `hotdb.program`
---@param port integer  its service port
---@param guard fun(body: fun())  runs an undo that takes the node out of service
---@return hotdb.BalancerMember
function M.member(node, port, guard)
  local args = { host = node.name, address = node.machine.internal_address, port = port }
  local name = ("%s (%s:%d)"):format(args.host, args.address, args.port)
  return {
    node = node, guard = guard,
    out = { host = node.name, answer = "out", hook = "hotdb.balancer.drain", args = args,
      text = ("Have the load balancer send no new connections to %s, and wait until the clients' sessions there have "
        .. "ended or no longer decrease."):format(name) },
    back = { host = node.name, answer = "back", hook = "hotdb.balancer.restore", args = args,
      text = ("Have the load balancer send connections to %s again."):format(name) },
  }
end

--- Takes the node out. A rollback puts it back when its old version serves.
---@param ctx any
---@param member hotdb.BalancerMember
---@param stop table  the goal for the `program_steps.stop` that follows
function M.drain(ctx, member, stop)
  local args = member.out.args
  local function put_back() site_hooks.manual_in_undo(ctx, "back in the balancer", member.back) end
  local function serves()
    local answers = member.node.machine:port_answers(args.port)
    return answers, ("port %d of %s is %s"):format(args.port, args.host, answers and "open" or "closed; start the node")
  end
  local by_hook = site_hooks.step(ctx, "out of the balancer", member.out, {
    title = ("put %s back into the load balancer"):format(args.host),
    run = function() ctx:guard(args.host .. " serves", serves, put_back, { in_rollback = false }) end })
  if not by_hook then ctx:manual("out of the balancer", member.out) end
  if by_hook and by_hook.changed then return end
  stop.undo_title = "start the compute node with its old version, and put it back into the load balancer"
  function stop.around_undo(start)
    start()
    put_back()
  end
end

--- Puts the guard around the undo of a start.
---@param member hotdb.BalancerMember
---@param start table  the goal for `program_steps.start`
function M.guard_start(member, start) member.start, start.around_undo = start, member.guard end

--- Puts the node back after its start. A rollback takes it out again before it stops the node.
---@param ctx any
---@param member any
function M.restore(ctx, member)
  local function take_out() site_hooks.manual_in_undo(ctx, "out of the balancer", member.out) end
  local by_hook = site_hooks.step(ctx, "back in the balancer", member.back, {
    title = ("take %s out of the load balancer"):format(member.out.args.host),
    run = function() member.guard(take_out) end })
  if not by_hook then ctx:manual("back in the balancer", member.back) end
  if by_hook and by_hook.changed then return end
  member.start.undo_title = "take the compute node out of the load balancer, and stop it"
  member.start.around_undo = function(stop)
    member.guard(function()
      take_out()
      stop()
    end)
  end
end

return M
