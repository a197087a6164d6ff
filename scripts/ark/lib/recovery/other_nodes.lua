-- The other nodes of a component that keeps its data on several hosts.
local health = require "ark.lib.health"
local run_scripts = require "ark.lib.run_scripts"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local zookeepers = require "ark.lib.recovery.zookeepers"

local M = {}

--- The names of those that are not well: they fail, do not run, or are gone. Those on hosts that do not answer count as
--- gone.
function M.unwell(world, container)
  local containers, names = survey.containers(world.swarm), {}
  local is_zookeeper = container.component == site.components.zookeeper
  local alike = { component = container.component, product = is_zookeeper and container.product or nil }
  local nodes = survey.select(containers, alike)
  for index, check in ipairs(health.check_all(world.swarm, nodes)) do
    local is_bad = check.state == "failing" or check.state == "not running"
      or is_zookeeper and check.state == "no probe" and zookeepers.settled_state(world, nodes[index]).is ~= "well"
    if is_bad and nodes[index].name ~= container.name then names[#names + 1] = nodes[index].name end
  end
  for _, lost in ipairs(survey.select(run_scripts.lost(world, containers) or {}, alike)) do
    if lost.name ~= container.name then names[#names + 1] = lost.name end
  end
  return names
end

return M
