-- A handler inside a block without `active`, and an undo that drops and restores a database.
local files = require "files"
local machines = require "machines"
local procedure = require "ops.procedure"

return procedure.define { summary = "Release the shop", uses = { ssh = "change" },
  params = { hosts = procedure.param.hosts { doc = "the servers" } },
  run = function(ctx, p)
    local lb = machines.connect "lb1"
    ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host = machines.connect(name)
      ctx:during("out of the pool", {
        enter = function() lb:run { "pool", "remove", name } end,
        verify = function() return host:is_healthy() end,
        leave = function() lb:run { "pool", "add", name } end,
        timeout = machines.HEALTH_TIMEOUT,
      }, function()
        ctx:step("dump", function() host:run { "db", "dump" } end)
        ctx:handler("restart", { run = function() host:run { "systemctl", "restart", "shop" } end }, function()
          files.install(ctx, host, name)
          ctx:step("link", {
            run = function() host:run { "release", "link", "new" } end,
            undo = function() host:run { "release", "link", "old" } end })
          ctx:step("migrate", {
            run = function() host:run { "db", "migrate" } end,
            undo = function()
              host:run { "db", "drop" }
              host:run { "db", "restore" }
            end })
        end)
      end)
    end)
  end }
