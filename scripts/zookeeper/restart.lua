-- opshost plan zookeeper.restart --set maxClientCnxns=200
local procedure = require "ops.procedure"
local group, layout = require "zookeeper.lib.group", require "zookeeper.lib.layout"
local rolling = require "zookeeper.lib.rolling"

return procedure.define {
  summary = "Restart the members one at a time, the leader last",
  command_timeout = "60s",
  forbid_skips = "the ensemble could lose its quorum",
  params = {
    servers = group.PARAM, set = rolling.SET, unset = rolling.UNSET,
    target = procedure.param.string { optional = true, doc = "only this member, which may be down" },
  },
  uses = { ssh = "change", zk = "observe" },
  run = function(ctx, p)
    local edit = rolling.edits(ctx, p)
    local ensemble = layout.require(ctx, group.open(p.servers),
      { controls = p.target and { p.target }, edits = p.set ~= nil or p.unset ~= nil })
    rolling.keep_tls_port(ctx, ensemble, p)
    rolling.restart(ctx, ensemble, rolling.turns(ctx, ensemble, p.target), { change = edit })
  end,
}
