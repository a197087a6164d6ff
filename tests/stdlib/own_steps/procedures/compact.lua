-- Stop and start in one step, on both hosts at the same time.
local files = require "files"
local machines = require "machines"
local procedure = require "ops.procedure"

return procedure.define { summary = "Compact the agents' files", uses = { ssh = "change" },
  params = { hosts = procedure.param.hosts { doc = "the servers" } },
  run = function(ctx, p)
    ctx:each(p.hosts, { parallel = 2 }, function(name)
      local host = machines.connect(name)
      files.install(ctx, host, name)
      ctx:step("compact", {
        run = function()
          host:run { "systemctl", "stop", "agent" }
          host:run { "agent", "compact" }
          host:run { "systemctl", "start", "agent" }
        end,
        undo = function()
          host:run { "agent", "expand" }
          host:run { "systemctl", "restart", "agent" }
        end })
      ctx:wait("healthy", function() return host:is_healthy() end, { timeout = machines.HEALTH_TIMEOUT })
    end)
  end }
