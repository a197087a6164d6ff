-- A clean-up that starts a service, around a migration of two commands.
local files = require "files"
local machines = require "machines"
local procedure = require "ops.procedure"

return procedure.define { summary = "Migrate the shop offline", uses = { ssh = "change" },
  params = { hosts = procedure.param.hosts { doc = "the servers" } },
  run = function(ctx, p)
    ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host = machines.connect(name)
      files.install(ctx, host, name)
      ctx:group("offline", function()
        ctx:cleanup("start", function() host:run({ "systemctl", "start", "shop" }, { repeatable = true }) end)
        ctx:step("stop", { repeatable = true,
          done = function() return not host:succeeds { "systemctl", "is-active", "shop" } end,
          run = function() host:run { "systemctl", "stop", "shop" } end })
        ctx:step("migrate", {
          run = function()
            host:run { "shop", "migrate-schema" }
            host:run { "shop", "migrate-data" }
          end,
          undo = function() host:run { "shop", "downgrade" } end })
      end)
      ctx:wait("healthy", function() return host:is_healthy() end, { timeout = machines.HEALTH_TIMEOUT })
    end)
  end }
