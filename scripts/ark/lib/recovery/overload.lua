-- Whether a host of ARMS was overloaded, and by which containers. The guide has no repair for that.
local kinds = require "ark.lib.recovery.kinds"
local metrics = require "ark.lib.recovery.metrics"
local ops = require "ops"
local survey = require "ark.lib.survey"
local worlds = require "ark.lib.recovery.world"

local M = {}

-- The containers that are beyond a limit, and the number of those without metrics.
local function culprits(world, machine)
  local found, without = {}, 0
  local containers = survey.select(survey.containers(world.swarm), { host = machine.name, running = true })
  local looks = ops.each(containers, {}, function(container)
    local result = survey.ask(world.swarm, container, metrics.command(1))
    return { metrics = result and result.exit_code == 0 and metrics.parse(result.stdout) or nil }
  end)
  for index, container in ipairs(containers) do
    local read = looks[index].value.metrics
    local over = read and metrics.overload(read)
    if not read then without = without + 1 end
    if over then found[#found + 1] = ("%s (%s)"):format(container.name, over) end
  end
  return found, without
end

--- What the metrics of a machine say, as text, and whether it was overloaded.
function M.describe(world, machine)
  local read = metrics.parse(machine.ssh:read(metrics.command(3), { accept = "any" }).stdout)
  if not read then
    return ("%s has no metrics: `%s` there prints none"):format(machine.name, table.concat(metrics.command(3), " "))
  end
  local over = metrics.overload(read)
  if not over then return machine.name .. " was not overloaded in the last three days, by its metrics" end
  local found, without = culprits(world, machine)
  return ("%s was overloaded: %s. Likely cause, by the containers' metrics: %s (%d containers have "
    .. "none)"):format(machine.name,
    over, #found > 0 and table.concat(found, ", ") or "no container; check its other programs and its disks",
    without), true
end

--- For ark.lib.recovery.diagnosis: a note, if the alarm names a container of ARMS or its host, and that was overloaded.
function M.look(world, containers, found)
  local target = world.target
  if not target or not target.host or target.port then return end
  for _, container in ipairs(survey.select(containers, { host = target.host, name = target.container })) do
    if kinds.of(container) == "arms" then
      local text, is_over = M.describe(world, worlds.machine(world, target.host))
      if is_over then found:note(text) end
      return
    end
  end
end

return M
