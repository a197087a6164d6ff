-- opshost run ark.recovery.adha --inventory FILE --target HOST: recovers the console of ADHA, which switches business
-- databases over.
local component = require "ark.lib.recovery.component"
local library = require "ark.library"
local revival = require "ark.steps.revival"
local settings = require "ark.recovery.settings"

local function recover(ctx, world, container)
  revival.revive(ctx, world, container)
  ctx:step("its monitor runs", {
    host = world.machine.name, subject = container.name,
    trust_done = true,
    done = function() return revival.has_process(world, container, settings.commands.adha_monitor) end,
    run = function()
      world.machine:container(container.name):run(library:command("commands.after_start." .. container.component),
        { repeatable = true })
    end,
  })
end

return component.define {
  name = "adha",
  summary = "Recover the console of the databases' high availability (ADHA)",
  source = "Ark fault recovery guide 4.3",
  can_be_remade = true,
  recover = function(ctx, world, container)
    ctx:section("recovery 4.3.2", function() recover(ctx, world, container) end)
  end,
}
