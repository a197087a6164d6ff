-- Functions for products.driver, where a test needs more than one call of a library.
local folder_steps = require "hotdb.steps.folder"
local recovery_room = require "hotdb.steps.recovery_room"

local drivers = {}

--- Replaces the folder of a node by one change, `node.update(version)`.
function drivers.upgrade_room(ctx, upgrade, world)
  function folder_steps.replace_node(_, _, node)
    ctx:step("replace " .. node.name, { run = function() node.update(upgrade.to) end })
  end
  recovery_room.upgrade(ctx, upgrade, world)
end

return drivers
