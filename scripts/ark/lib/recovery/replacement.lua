-- Replaces a lost or damaged container of any component by a new one from its run script.
local container_types = require "ark.lib.containers.types"
local ops = require "ops"
local other_nodes = require "ark.lib.recovery.other_nodes"
local remake = require "ark.lib.recovery.remake"
local settings = require "ark.recovery.settings"
local volumes = require "ark.lib.recovery.volumes"

local M = {}

-- The data of a lost node is on the others only while they are well. New nodes without data that make a quorum would
-- even have the last one drop its data. What is in a volume is not lost.
---@param ctx any
---@param world any
---@param container table
local function require_others(ctx, world, container)
  if not settings.replicated[container.component] then return end
  local bad = ctx:fact("other nodes that are not well", function()
    return volumes.has_data(world.machine, container) and {} or other_nodes.unwell(world, container)
  end)
  -- They may be back when a resume comes here.
  if #bad == 0 or world.force == "recreate" or #other_nodes.unwell(world, container) == 0 then return end
  local answer = ctx:choose("without its peers", {
    text = ("%s has lost its data, and %s is unhealthy or lost too: together they may have the only copy of some data. "
      .. "If a peer still has its data, recover that peer first, then resume. Recreate %s empty now, and accept the "
      .. "loss?"):format(container.name, table.concat(bad, ", "), container.name),
    choices = { "recreate it", "leave it" },
    assume = "recreate it",
  })
  if answer == "leave it" then
    ctx:fail(("%s was not recreated, because you chose to wait for %s"):format(container.name, table.concat(bad, ", ")))
  end
end

--- A new container with the same name and address, and what could be saved of the data.
---@param ctx any
---@param world any
---@param container table
---@param about table  see `define` in ark.lib.recovery.component
function M.replace(ctx, world, container, about)
  if not about.can_be_remade then
    ctx:fail(("%s has no container %s, and the vendor's guide has no procedure that recreates "
      .. "it"):format(world.machine.name, container.name))
  end
  container.mounts = ctx:fact("its volumes", function() return remake.volumes(ctx, world, container) end)
  require_others(ctx, world, container)
  local grace = container_types.of(container).grace or about.grace or world.grace
  local data = {
    prepare = about.prepare and function(is_begun) return about.prepare(ctx, world, container, is_begun) end,
    restore = about.restore and function(...) about.restore(ctx, world, container, ...) end,
  }
  local kept = ctx:section("recovery 2.4", {
    deviation = "The guide deletes the old container first. This keeps it until the new one is healthy, and after a "
      .. "crash it tries a restart first.",
  }, function() return remake.make(ctx, world, container, grace, data) end)
  about.recover(ctx, world, container, "hardware")
  if about.after then about.after(ctx, world, container) end
  remake.discard(ctx, world, container, kept)
end

-- What a container raises that does not come back, although its engine answers.
local NOT_WELL = { "procedure.goal", "procedure.failed", "docker.server", "docker.conflict" }

--- After a crash a container may be damaged: offers a new one if it does not recover.
---@param ctx any
---@param world any
---@param container table
---@param about table  see `define` in ark.lib.recovery.component
function M.recover_after_crash(ctx, world, container, about)
  local _, failure = ctx:try("as it is", function() about.recover(ctx, world, container, "crash") end, NOT_WELL)
  if not failure then return end
  if not about.can_be_remade or container.class == "database" then ctx:fail(failure.message) end
  local differs = ctx:fact("differences from its run script", function()
    local text, problem = ops.try(function() return remake.differences(ctx, world, container) end,
      { "procedure.failed" })
    return text or { problem = problem.message }
  end)
  if type(differs) == "table" then ctx:fail(("%s\n%s"):format(failure.message, differs.problem)) end
  local answer = ctx:choose("make it anew", {
    text = ("%s on %s does not recover: %s\nRecreate it from its run script? The old one is kept beside it.%s")
      :format(container.name, world.machine.name, failure.message, differs == "" and ""
      or " It differs from the script: " .. differs .. "."),
    choices = { "make it anew", "leave it" },
    assume = "leave it",
  })
  if answer == "leave it" then ctx:fail(failure.message) end
  ctx:group("new container", function() M.replace(ctx, world, container, about) end)
end

return M
