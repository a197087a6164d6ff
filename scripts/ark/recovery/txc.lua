-- opshost run ark.recovery.txc --inventory FILE --target HOST: recovers a TXC server.
local component = require "ark.lib.recovery.component"
local other_nodes = require "ark.lib.recovery.other_nodes"
local revival = require "ark.steps.revival"

-- Each node has a copy of the others' running transactions on its disk.
local function ask_about_transactions(ctx, world, container)
  container.is_asked_about = true
  local down = ctx:fact("other nodes that are not well", function() return other_nodes.unwell(world, container) end)
  if #down == 0 then return end
  local answer = ctx:choose("transactions", {
    text = ("TXC on %s lost its disk, and %s is not healthy either. If both disks are lost, the transactions that ran "
      .. "then can neither be committed nor rolled back: the application team has to check and repair its data, with "
      .. "the support of GTS. Continue?"):format(world.machine.name, table.concat(down, ", ")),
    choices = { "go on", "leave it" },
    assume = "go on",
  })
  if answer == "leave it" then
    ctx:fail(container.name .. " was not changed, because you chose not to risk its open transactions")
  end
end

return component.define {
  name = "txc",
  summary = "Recover a TXC server of an Ark site",
  source = "Ark fault recovery guide 1.5, 2.5, 3.5, 3.6",
  can_be_remade = true,
  prepare = ask_about_transactions,
  recover = function(ctx, world, container, fault)
    if fault == "hardware" and not container.is_asked_about then ask_about_transactions(ctx, world, container) end
    ctx:section("recovery 1.5", {
      deviation = "The container is restarted only if its probe fails; --force restart does it in any case.",
    }, function() revival.revive(ctx, world, container) end)
  end,
}
