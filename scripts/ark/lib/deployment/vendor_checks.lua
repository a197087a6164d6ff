-- What each menu step of Ark's own installer has to leave behind. The checks use only what the guides print, and
-- return a boolean and what was seen.
local health = require "ark.lib.health"
local lists = require "ark.lib.lists"
local network = require "ark.lib.network"
local readiness = require "ark.lib.deployment.readiness"
local recovery_settings = require "ark.recovery.settings"
local settings = require "ark.deployment.site"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local task = require "ark.lib.deployment.task"
local trust_steps = require "ark.steps.deployment.trust"

local M = {}

---@param world any
---@return boolean, string
function M.files(world)
  local folder, properties = world.folder, {}
  for index, name in ipairs(settings.properties_files) do properties[index] = folder .. "/" .. name end
  if not world.client:first_path(properties) then return false, "there is no ark.properties below " .. folder end
  local tasks = folder .. "/" .. settings.tasks
  local archive = world.client:first_path { tasks .. "/*.tgz", tasks .. "/*.tar.gz" }
  return archive ~= nil, archive or ("there is no archive in " .. tasks)
end

--- Reads only the names from the run scripts, so they may use all that a shell can do.
---@param ctx any
---@param world any
---@param wanted string? the task
---@return {name: string, containers: string[]}
function M.read_task(ctx, world, wanted)
  local name, archive = task.find(ctx, world.client, world.folder, wanted)
  local script = [[set -o pipefail; tar -xOf "$0" | grep -av '^ *#' | grep -aoE -e '--name[= ]+[^ ]+']]
  local result, containers = world.client.ssh:read({ "bash", "-c", script, archive }, { accept = "any" }), {}
  for container in result.stdout:gmatch("%-%-name[= ]+['\"]?([%w_.-]+)['\"]?%s") do
    containers[#containers + 1] = container
  end
  if result.exit_code ~= 0 or #containers == 0 then
    ctx:refuse(archive .. " is damaged, or names no container with --name; download it again", result.stderr)
  end
  return { name = name, containers = containers }
end

---@param world any
---@return boolean, string
function M.trust(world)
  for _, machine in ipairs(world.machines) do
    local reaches, seen = trust_steps.is_done(world, machine)
    if not reaches then return false, ("%s: %s"):format(machine.name, seen) end
  end
  return true, world.client.name .. " logs in on all hosts"
end

---@param world any
---@return boolean, string
function M.hosts(world) return readiness.are_met(world.sorted, world.about, world.accepted) end

---@param world any
---@return boolean, string
function M.base(world)
  local base = survey.select(survey.containers(world.swarm), { class = "base", running = true })
  for _, machine in ipairs(world.machines) do
    if not world.swarm.answered[machine.name] then
      return false, ("%s: %s"):format(machine.name, world.swarm.problems[machine.name] or "Docker does not run")
    end
    for _, word in ipairs(world.about.mode == "physical" and site.base.words or { "swarm" }) do
      local function has_word(one) return (one.name .. " " .. one.image .. " " .. one.command):find(word, 1, true) end
      if not lists.find(survey.select(base, { host = machine.name }), has_word) then
        return false, ("%s runs no container with %s"):format(machine.name, word)
      end
    end
  end
  local managers = #survey.managers(world.swarm, base)
  local needed = #world.machines < site.swarm_manager.count and 1 or site.swarm_manager.count
  return managers >= needed, ("%d of %d Swarm managers run"):format(managers, needed)
end

--- The gateway is checked after the last step, when there are containers in this network.
---@param world any
---@return boolean, string
function M.network(world)
  if world.about.mode == "virtual" then return true, "the containers use the network of their host" end
  for _, machine in ipairs(world.machines) do
    local networks = machine:docker_runs() and machine.engine:networks() or {}
    local exists = lists.find(networks, function(one) return one.name:find(site.vlan) end)
    if not exists then return false, ("%s has no network that matches %s"):format(machine.name, site.vlan) end
  end
  return true, "all hosts have the containers' network"
end

---@param world any
---@return boolean, string
function M.middleware(world)
  local containers, of_task, witnesses = survey.containers(world.swarm), {}, {}
  for index, name in ipairs(world.expected) do
    local one = survey.select(containers, { name = name, running = true })[1]
    if not one then return false, name .. " does not run" end
    of_task[index] = one
    witnesses[one.host] = witnesses[one.host] or network.witness { one }
  end
  for _, check in ipairs(health.check_all(world.swarm, of_task, recovery_settings.labels.port)) do
    if check.state ~= "healthy" and check.state ~= "no probe" then
      return false, ("%s is %s: %s"):format(check.container, check.state, check.says or "its probe prints nothing")
    end
  end
  for _, machine in ipairs(world.machines) do
    if witnesses[machine.name] then
      local reached, seen = network.reaches_gateway(machine, witnesses[machine.name])
      if not reached then return false, seen end
    end
  end
  return true, #of_task .. " containers run, and no probe fails"
end

return M
