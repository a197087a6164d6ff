-- opshost run mysql_ha.restart: restarts all servers, for example after a change of their option files.
local group, member = require "mysql_ha.lib.group", require "mysql_ha.lib.member"
local procedure, rolling = require "ops.procedure", require "mysql_ha.lib.rolling"

return procedure.define {
  summary = "Restart the replicas one at a time, switch over, then restart the former primary",
  command_timeout = "60s",
  forbid_skips = "the primary could lose its last replica",
  params = rolling.params {},
  uses = group.USES,
  run = function(ctx, p)
    local servers = group.open(p.servers)
    local names, primary = rolling.check(ctx, servers, p)
    primary = rolling.run(ctx, servers, p, names, primary, function(server)
      member.stop(ctx, servers, server, p.allow_stall)
      member.start(ctx, server, false)
    end)
    return { restarted = names, primary = primary }
  end,
}
