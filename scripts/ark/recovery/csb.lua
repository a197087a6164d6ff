-- opshost run ark.recovery.csb --inventory FILE --target HOST: recovers a CSB broker.
local component = require "ark.lib.recovery.component"
local revival = require "ark.steps.revival"

return component.define {
  name = "csb",
  summary = "Recover a CSB broker of an Ark site",
  source = "Ark fault recovery guide 2.6, 3.7",
  can_be_remade = true,
  recover = function(ctx, world, container)
    ctx:section("recovery 2.6", {
      deviation = "The container is restarted only if its probe fails; --force restart does it in any case.",
    }, function() revival.revive(ctx, world, container) end)
  end,
}
