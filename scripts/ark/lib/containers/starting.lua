-- A server whose probe fails may still be starting. The probe's label only delays the first probe, and is no limit for
-- a start.
local container_types = require "ark.lib.containers.types"
local health = require "ark.lib.health"
local ops = require "ops"
local patience = require "shared.patience"
local site = require "ark.site"

local M = {}

--- The seconds that are left of `limit` since a container's start.
---@param handle docker.Container
---@param limit string|number
---@return number
function M.time_left(handle, limit)
  local started, most = health.seconds(handle:status().started_at), ops.seconds(limit)
  return started and math.max(0, math.min(most, started + most - os.time())) or 0
end

--- Polls while the server may be starting, at most for `time`. Returns the last state.
---@param world any
---@param container table
---@param look function  as `look` of ark.steps.revival
---@param state table  its first result
---@param time string|number
---@return table
function M.outlast(world, container, look, state, time)
  if not state.may_be_starting then return state end
  return (select(2, patience.look(time, function()
    local now = look(world, container)
    return not now.may_be_starting, now
  end)))
end

--- The result of `look`. A server that Docker or a person has just started gets time to come up, except in a plan, with
--- --force, or if it needs a command to start.
---@param ctx any
---@param world any
---@param container table
---@param look function
---@return table
function M.look(ctx, world, container, look)
  local state = look(world, container)
  if not state.may_be_starting or ctx.planning or world.force or container_types.start_command(container) then
    return state
  end
  local left = M.time_left(world.machine:container(container.name), site.times.found_starting or site.times.start)
  return left > 0 and M.outlast(world, container, look, state, left) or state
end

return M
