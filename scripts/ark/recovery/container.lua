-- opshost run ark.recovery.container --inventory FILE --target HOST --container NAME: recovers a container that keeps
-- no data and has no procedure of its own.
local component = require "ark.lib.recovery.component"
local revival = require "ark.steps.revival"

return component.define {
  name = "container",
  summary = "Recover a container of an Ark site that has no procedure of its own",
  source = "Ark fault recovery guide 1.12, 2.13, 3.14",
  can_be_remade = true,
  recover = function(ctx, world, container)
    ctx:section("recovery 1.12", {
      deviation = "The container is restarted only if its probe fails; --force restart does it in any case.",
    }, function() revival.revive(ctx, world, container) end)
  end,
}
