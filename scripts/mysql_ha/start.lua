-- opshost plan mysql_ha.start --target db1
-- Removes the fence of a server, and starts it read-only, while there is no primary. That is the way back if a failover
-- has promoted no server. It ends with the next command, usually a repair that reopens this server.
local boot, procedure = require "mysql_ha.lib.boot", require "ops.procedure"
local decision, evidence = require "mysql_ha.lib.decision", require "mysql_ha.lib.evidence"
local fence, groups = require "mysql_ha.lib.fence", require "mysql_ha.lib.group"
local param, settings = procedure.param, require("mysql_ha.library").settings

--- Beside a primary, replicas that still point to the target would fetch transactions that the primary lacks.
---@param group mysql_ha.Group
---@param target string
---@return boolean
---@return string seen
local function has_no_primary(group, target)
  for _, name in ipairs(group:survey().writable) do
    if name ~= target then
      return false, ("%s is writable. Beside a primary, start %s with `%s`"):format(name, target,
        group:command("rejoin --target " .. target))
    end
  end
  return true, "no other server is writable"
end

---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
local function start(ctx, server)
  local has_host = ctx:fact("its host answers", function() return server.service ~= nil and server:host():alive() end)
  -- The site's hook may start the server before fence.lift has checked this.
  ctx:require("it starts read-only", function()
    if not has_host or server:answers() then return true, "not checked" end
    local is_read_only, seen = boot.is_read_only(server)
    return is_read_only == true, seen .. ". Add read_only to its option file, or start it yourself with --read-only"
  end)
  fence.lift(ctx, server, nil, has_host)
end

return procedure.define {
  summary = "Remove the fence of a server and start it read-only, while there is no primary",
  command_timeout = "60s",
  forbid_skips = "a server could start writable",
  params = {
    servers = groups.PARAM,
    target = param.strings { doc = "the servers to start" },
  },
  uses = groups.USES,
  run = function(ctx, p)
    local group = groups.open(p.servers)
    for _, name in ipairs(p.target) do group:get(name) end
    group:locked(function()
      for _, name in ipairs(p.target) do
        ctx:require("there is no primary beside " .. name, function() return has_no_primary(group, name) end,
          { recheck = false })
        ctx:group(name, function()
          ctx:guard("there is no primary", function() return has_no_primary(group, name) end, function()
            start(ctx, group:get(name))
          end, { in_rollback = false })
          fence.restore_keepalived(ctx, group:get(name))
        end)
      end
    end)
    if ctx.planning then return end
    local first = decision.decide(evidence.read(group), settings).findings[1]
    ctx:log(first and ("Now %s."):format(decision.sentence(first)) or "The servers are healthy.")
  end,
}
