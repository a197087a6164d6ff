-- A first draft on purpose: no guard protects the switch, so only the resume can notice a stale check.
local inventory, procedure, ssh = require "ops.inventory", require "ops.procedure", require "ssh"

local function replication(server, field)
  local report = server:read { "redis-cli", "info", "replication" }
  return report.stdout:match("\n" .. field .. ":(%w+)")
end

local function reports(server, field, value)
  return function() return replication(server, field) == value end
end

local function sends(server, ...)
  local command = { "redis-cli", ... }
  return function() server:run(command) end
end

return procedure.define {
  summary = "Swap the roles of two Redis servers", uses = { ssh = "change" },
  params = {
    from = procedure.param.host { doc = "takes the writes now" },
    to = procedure.param.host { doc = "takes the writes afterwards" },
  },
  run = function(ctx, p)
    local source, target = ssh.connect { host = p.from }, ssh.connect { host = p.to }
    ctx:require("the source leads", reports(source, "role", "master"))
    ctx:require("the target replicates", reports(target, "master_link_status", "up"))
    ctx:during("no writes", {
      on_failure = "leave",
      enter = sends(source, "client", "pause", "300000", "write"),
      leave = sends(source, "client", "unpause"),
    }, function()
      ctx:wait("equal offsets", function()
        return replication(source, "master_repl_offset") == replication(target, "master_repl_offset")
      end, { timeout = "5s" })
      ctx:step("detach the target", {
        run = sends(target, "replicaof", "no", "one"),
        done = reports(target, "role", "master"),
        undo = sends(target, "replicaof", inventory.host(p.from).address, "6379"),
      })
      ctx:step("attach the source", {
        run = sends(source, "replicaof", inventory.host(p.to).address, "6379"),
        done = reports(source, "role", "slave"),
        undo = sends(source, "replicaof", "no", "one"),
      })
    end)
    ctx:wait("the source replicates", reports(source, "master_link_status", "up"))
    ctx:step("save the roles", function()
      for _, server in ipairs { source, target } do server:run { "redis-cli", "config", "rewrite" } end
    end)
  end,
}
