-- The checks of ark.lib.assumptions that concern hosts. Each returns true, false or nil (unknown), and what was seen.
local machines = require "ark.lib.machine"
local ops = require "ops"
local run_scripts = require "ark.lib.run_scripts"
local site = require "ark.site"
local site_access = require "ark.lib.site_access"
local survey = require "ark.lib.survey"
local swarm = require "ark.lib.swarm"
local tools = require "shared.tools"

local M = {}

local TOOLS = "bash df find grep pgrep ps stat systemctl tar timeout"

---@param world any
---@return any[] machines
function M.all(world) return world.machine and { world.machine } or world.machines end

---@param machine any
---@return boolean, string
function M.sudo(machine)
  local result, failure = ops.try(function()
    return machine.ssh:read({ "id", "-un" }, { as_user = site.docker.as_user })
  end, { "ssh.as_user" })
  if failure then return false, failure.message end
  return true, "commands run as " .. result.stdout:gsub("%s+$", "")
end

---@param machine any
---@return boolean, string
function M.tools(machine)
  local missing = tools.missing(machine.ssh, TOOLS)
  if missing then return false, missing end
  local processes, problem = machines.processes(machine)
  return processes ~= nil, problem or ""
end

---@param machine any
---@return boolean?, string
function M.docker(machine)
  local state = machine:unit(site.docker.service)
  if not state then
    return #machine:daemons() == 0, ("there is no service %s; only a host for databases needs none"):format(
      site.docker.service)
  end
  if state ~= "running" then return nil, "the service is " .. state end
  local version = machine.engine:version()
  return #machine:daemons() > 0, ("Docker %s, API %s; daemons in the process list: %d"):format(version.version,
    version.spoken, #machine:daemons())
end

--- A host that Swarm does not see would seem to have no containers.
---@param world any
---@return boolean, string
function M.swarm(world)
  local manager = world.swarm
  if world.machines then
    local endpoint, tried = site_access.find_swarm(world.hosts, {})
    if not endpoint then return false, "no manager answers: " .. tried end
    manager = swarm.connect(endpoint, world.hosts[1])
  end
  local healthy = {}
  for _, node in ipairs(survey.hosts(manager)) do
    healthy[node.name], healthy[node.address or ""] = node.healthy, node.healthy
  end
  for _, machine in ipairs(M.all(world)) do
    if not healthy[machine.name] and not healthy[machine.address] and machine:docker_runs() then
      return false, ("Swarm has no healthy node with the name %s or the address %s"):format(machine.name,
        machine.address)
    end
  end
  local version = manager:version()
  return true, ("%s, API %s"):format(version.version, version.spoken)
end

---@param world any
---@return boolean, string
function M.client_node(world)
  for _, machine in ipairs(world.machines) do
    local path = machine:first_path(site.client_node)
    if path then return true, ("%s has %s"):format(machine.name, path) end
  end
  return false, "no host has " .. table.concat(site.client_node, " or ")
end

---@param world any
---@return boolean?, string?
function M.run_scripts(world)
  local scripts, problem = run_scripts.read(world)
  if not scripts then return nil, problem end
  for _, script in ipairs(scripts) do
    if script.problem then return false, ("%s: %s"):format(script.path, script.problem) end
  end
  return #scripts > 0, #scripts .. " containers"
end

return M
