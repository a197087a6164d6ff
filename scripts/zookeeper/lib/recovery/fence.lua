-- Has a member fenced that cannot be reached, by the operator or by the site's hook.
local health = require "zookeeper.lib.health"

---@param ctx ops.procedure.Context
---@param member zookeeper.Member
return function(ctx, member)
  ctx:manual("fence " .. member.name, { answer = "fenced", hook = "zookeeper.fence",
    text = ("Make sure that ZooKeeper on %s is down, and does not start at a boot"):format(member.name),
    args = { server = member.name, address = member.address } })
  -- A separate check: as `done` of the question, it would let --yes confirm the fence. A member that does not answer
  -- may still run.
  ctx:require(member.name .. " does not answer", function()
    local mode = health.state_of(member).mode
    return mode == "unreachable", mode
  end)
end
