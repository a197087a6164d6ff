-- opshost run tianqing.edge_limit --inventory FILE --target CLUSTER --connections N: limits the connections of clients
-- to Edge2, for emergencies after an upgrade. A rollback of the run takes the limit back.
local arguments = require "tianqing.lib.arguments"
local emergency = require "tianqing.steps.emergency"
local health = require "tianqing.lib.checks.health"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local param = procedure.param

local FLAG = "edge2_max_clientnum"

local function run(ctx, p)
  if p.connections < 1 then ctx:refuse("--connections has to be 1 or more") end
  local world = site_access.open(ctx, p.target)
  site_access.check_nodes(ctx, world)
  local name, namespace = site.deployments.edge[1], site.deployments.edge[2]
  local edge, wanted = emergency.find(ctx, world, name, namespace), ("%d"):format(p.connections)
  local before = ctx:fact("limit before", function() return arguments.get(edge:inspect(), FLAG) or false end)
  ctx:section("6.1", function()
    if before == wanted then
      -- An earlier run may have ended before its pods had it.
      emergency.await_rollout(ctx, edge, name)
      return ctx:log(("%s has this limit already"):format(name))
    end
    ctx:confirm("limit", {
      text = ("All pods of %s are replaced, so clients reconnect. Beyond %d connections Edge2 refuses them: port "
        .. "30080 (6781) then looks dead, which is expected. Limit it?"):format(name, p.connections),
    })
    emergency.set_flag(ctx, edge, name, FLAG, wanted)
    health.report(ctx, world)
  end)
end

return procedure.define {
  summary = "Limit the connections of clients to Edge2 of Tianqing",
  source = "Tianqing V10 cluster upgrade guide 6.1",
  command_timeout = "60s",
  params = {
    target = param.host { doc = "the cluster: a host of the inventory" },
    connections = param.integer { doc = "maximum connections to one pod" },
  },
  uses = { ssh = "observe", k8s = "change", ["local"] = "observe" },
  run = run,
}
