-- What the setting `container_types` declares about a container: its probe, and how its server starts and stops.
local answers = require "ark.lib.answers"
local library = require "ark.library"
local ops = require "ops"
local site = require "ark.site"

local M = {}

-- The exit code of a command whose container ends.
local KILLED = 137

---@class ark.ContainerType
---@field name string?
---@field probe string|boolean|nil
---@field start string?
---@field stop string?
---@field grace string|number|nil
---@field recover_before string?

--- Empty for a container without a declared type.
---@param container table
---@return ark.ContainerType
function M.of(container) return site.container_types[container.component] or {} end

--- The component whose `name` matches the name of a container.
---@param name string
---@return string?
function M.component_named(name)
  for _, component in ipairs(ops.table.keys(site.container_types)) do
    local pattern = site.container_types[component].name
    if pattern and name:find("^" .. pattern:gsub("%p", "%%%0"):gsub("%%%*", ".*") .. "$") then return component end
  end
  return nil
end

--- The command of a container's probe: the declared one, or else the one in its label.
---@param container table
---@return string?
function M.probe(container)
  local declared = M.of(container).probe
  if declared == nil then return container.labels[site.labels.probe] end
  return type(declared) == "string" and declared or nil
end

--- The command that starts the server in a running container; nil: the server starts with the container.
---@param container table
---@return string[]?
function M.start_command(container)
  local declared = M.of(container).start
  local component = container.component
  if declared then return answers.probe_words(library:command(("container_types.%s.start"):format(component))) end
  return site.commands.after_start[component] and library:command("commands.after_start." .. component)
end

--- Runs the type's stop command, inside a step. Returns the timeout for Docker's stop.
---@param ctx any
---@param machine any
---@param container table
---@param grace any unless the type has its own
---@param is_broken boolean? the stop command of a broken server may fail or hang, which must not prevent its restart
---@return any
function M.prepare_stop(ctx, machine, container, grace, is_broken)
  local declared = M.of(container)
  grace = declared.grace or grace
  if not (declared.stop and machine:runs(container.name)) then return grace end
  local _, failure = ops.try(function()
    local command = library:command(("container_types.%s.stop"):format(container.component))
    machine:container(container.name):run(answers.probe_words(command), { timeout = grace, repeatable = true })
  end, { "docker.exit", "docker.timeout", "docker.not_running" })
  -- The server may be the container's main process, whose end kills the command.
  if not failure or failure.code == "docker.not_running"
    or failure.code == "docker.exit" and failure.detail.exit_code == KILLED then
    return grace
  end
  if not is_broken then
    ctx:fail(("the stop command of %s on %s failed: %s. Remove the cause, or stop the container by hand; then resume")
      :format(container.name, machine.name, failure.message))
  end
  ctx:log(("stopping %s although its stop command failed: %s"):format(container.name, failure.message))
  return grace
end

return M
