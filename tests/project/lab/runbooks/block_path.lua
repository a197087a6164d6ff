-- Blocks a path at the balancer. A person does every task; opshost keeps the order, and checks what it can.
local http, inventory, procedure = require "http", require "ops.inventory", require "ops.procedure"

return procedure.define {
  summary = "Block a path at the balancer",
  params = { path = procedure.param.string { doc = "the beginning of the paths to block" } },
  uses = { http = "observe" },
  run = function(ctx, p)
    local site = "http://" .. inventory.host("dk1").address
    local ticket = ctx:input("ticket", { text = "Which ticket is this for?" })
    ctx:manual("announce", { text = "Tell the on-call engineer about " .. ticket .. "." })
    ctx:manual("pause", { text = "On dk1, create /etc/agent.paused.", undo = "On dk1, delete /etc/agent.paused." })
    ctx:manual("deny", {
      text = "Deny " .. p.path .. " in the frontend of HAProxy, and reload it.",
      undo = "Delete the rule for " .. p.path .. ", and reload HAProxy.",
      done = function() return http.answers(site .. "/") and not http.answers(site .. p.path) end, timeout = "3s",
    })
    ctx:manual("watch", { text = "Watch the error rate." })
    ctx:manual("close", { text = "On dk1, delete /etc/agent.paused. Close " .. ticket .. "." })
  end,
}
