-- Nested blocks, a value from `enter`, and two commands in a step without an undo.
local files = require "files"
local machines = require "machines"
local procedure = require "ops.procedure"

return procedure.define { summary = "Patch the web servers", uses = { ssh = "change" },
  params = { hosts = procedure.param.hosts { doc = "the servers" } },
  run = function(ctx, p)
    local lb, monitor = machines.connect "lb1", machines.connect "monitor1"
    ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host = machines.connect(name)
      ctx:during("silenced", {
        enter = function() return monitor:run({ "silence", "add", name }).stdout end,
        leave = function(id) monitor:run({ "silence", "expire", name }, { stdin = id }) end,
        on_failure = "leave",
      }, function()
        ctx:during("out of the pool", {
          active = function() return not lb:succeeds { "pool", "has", name } end,
          enter = function() lb:run { "pool", "remove", name } end,
          verify = function() return host:is_healthy() end,
          leave = function() lb:run { "pool", "add", name } end,
          timeout = machines.HEALTH_TIMEOUT,
        }, function()
          files.install(ctx, host, name)
          ctx:step("upgrade", function()
            host:run { "apt-get", "update" }
            host:run { "apt-get", "dist-upgrade" }
          end)
        end)
      end)
    end)
  end }
