-- Starts and stops a container inside a step: with the site's command on the host, or else through Docker's API.
local library = require "ark.library"
local ops = require "ops"
local planned_containers = require "ark.lib.planned_containers"
local site = require "ark.site"

local M = {}

---@return boolean
function M.has_commands() return (site.commands.container_start[1] or site.commands.container_stop[1]) ~= nil end

---@param machine any
---@param name string
function M.start(machine, name)
  local command = library:command("commands.container_start", { CONTAINER = name })
  if command[1] then
    machine.ssh:run(command, { as_user = site.docker.as_user, repeatable = true, timeout = site.times.start })
  else
    local container = planned_containers.handle(machine, name)
    container:start()
  end
end

---@param machine any
---@param name string
---@param grace string|number|nil
function M.stop(machine, name, grace)
  local seconds = math.ceil(ops.seconds(grace or site.times.grace))
  local command = library:command("commands.container_stop", { CONTAINER = name, GRACE = tostring(seconds) })
  if command[1] then
    machine.ssh:run(command,
      { as_user = site.docker.as_user, repeatable = true, timeout = seconds + ops.seconds(site.times.docker) })
  else
    local container = planned_containers.handle(machine, name)
    container:stop({ grace = grace })
  end
end

return M
