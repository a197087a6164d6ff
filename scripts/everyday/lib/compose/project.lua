-- Reads a Compose project: its services, its containers, their differences and their health.
local data, ensure, list, ops = require "data", require "ops.ensure", require "ops.list", require "ops"
local keys = require("ops.table").keys

---@class everyday.ComposeProject
---@field ctx any
---@field host any
---@field directory string
---@field one_shot string[]
---@field layout everyday.ComposeLayout
---@field ended table<string, string>  the start times of the services that had exited with code 0 before the run
---@field ports table<string, integer[]>  on which a service without a health check has to listen
---@field broken table<string, true>  the services whose health does not count
---@field max_restarts integer?  while a container is not ready; nil: no limit
---@field planned_images table<string, string>?  in a plan: the images that the edited files will give
local Project = {}
Project.__index = Project

--- A container without a health check is healthy after so many seconds.
local STABLE_AFTER = 5
local END_OF_FILE = "-- opshost: end of the file --"

--- Prints the configuration of a temporary directory that has the files of stdin, and links to all other files.
local PREVIEW = [[
set -eu; top=$(mktemp -d); trap 'rm -rf "$top"' EXIT; copy=$top/${1##*/}; mkdir "$copy"; cd "$copy"
while IFS= read -r name; do
  while IFS= read -r line && [ "$line" != "$2" ]; do printf '%s\n' "$line"; done >"./$name"
done
for path in "$1"/* "$1"/.[!.]*; do [ ! -e "$path" ] || [ -e "${path##*/}" ] || ln -s "$path" .; done
printf '%s\n' "$copy"; docker compose config --format json]]

local DRY_RUN = { "--dry-run", "--progress", "plain", "create", "--no-build", "--pull", "missing" }

---@param layout everyday.ComposeLayout
---@return everyday.ComposeProject
function Project:with(layout) return setmetatable({ layout = layout }, { __index = self }) end

---@param ... string[]
---@return string[]
function Project:command(...)
  local argv = { "docker", "compose", unpack(self.layout.flags or {}) }
  for _, part in ipairs { ... } do
    for _, word in ipairs(part) do table.insert(argv, word) end
  end
  return argv
end

--- Adds the project's flags to each `docker compose` of a shell script.
---@param script string
---@return string
function Project:script(script)
  local function quoted(word) return " '" .. word:gsub("'", [['\'']]) .. "'" end
  local flags = self.layout.flags or {}
  local profiles = list.filter(flags, function(flag) return flag:find("^%-%-profile=") end)
  return (script:gsub("docker compose( %S+)", function(following)
    -- A configuration from stdin has the name and the files in it.
    local needed = following == " --file" and profiles or flags
    return "docker compose" .. table.concat(list.map(needed, quoted)) .. following
  end))
end

---@param args string[]
---@param accept "any"?
---@return table  CommandResult
function Project:read(args, accept)
  return self.host:read(self:command(args), { cwd = self.directory, accept = accept })
end

---@param ... string[]
function Project:send(...) self.host:run(self:command(...), { cwd = self.directory, repeatable = true }) end

---@return string[]  the containers that `up` would recreate
function Project:outdated()
  local dry, names = self:read(DRY_RUN, "any"), {}
  for name in (dry.stdout .. dry.stderr):gmatch("(%S+) +Recreate%f[%W]") do names[name] = true end
  return keys(names)
end

---@return boolean
---@return string
function Project:has_compose()
  local result = self.host:read({ "sh", "-c", "docker compose version --short" }, { accept = "any" })
  local major, minor = result.stdout:match("^v?(%d+)%.(%d+)")
  -- Some distributions build it with the version "dev".
  if result.exit_code == 0 and (not major or major * 1000 + minor >= 2024) then return true, "installed" end
  return false, ("`docker compose version` printed %q; install Docker's Compose plugin. The old program docker-compose"
    .. " 1.x is not supported"):format((result.stdout .. result.stderr):match("[^\n]*"))
end

--- Compose names the image of a service that has only `build` after the project.
---@param text string  the output of `config`
---@return table<string, table>
function Project:parse_services(text)
  local config, enabled = data.from_json(text), self.layout.enabled
  for name, service in pairs(config.services) do
    service.image = (self.planned_images or {})[name] or service.image or config.name .. "-" .. name
    service.count = service.scale or (service.deploy or {}).replicas
    service.kept_count = not service.count and (self.layout.scale or {})[name] or nil
    if enabled and service.profiles and not enabled[name] then config.services[name] = nil end
  end
  return config.services
end

--- The arguments with which `up` and `create` keep the scale, and start no further service of a profile.
---@return string[]
function Project:selection()
  if not self.layout.enabled and not next(self.layout.scale or {}) then return {} end
  local services, args = self:services(), {}
  for _, name in ipairs(keys(services)) do
    local count = services[name].kept_count
    if count then table.insert(args, ("--scale=%s=%d"):format(name, count)) end
  end
  for _, word in ipairs(self.layout.enabled and { "--", unpack(keys(services)) } or {}) do table.insert(args, word) end
  return args
end

--- The configuration. In a plan it is the one that the planned files will give.
---@return table<string, table> services
---@return boolean is_planned
function Project:services()
  local input
  local files = ensure.planned_files(self.host, self.directory)
  for _, name in ipairs(keys(files)) do
    if files[name] and not name:find("[/\n]") then
      input = ops.secret.format("%s%s\n%s\n%s\n", input or "", name, files[name], END_OF_FILE)
    end
  end
  if not input then return self:parse_services(self:read { "config", "--format", "json" }.stdout), false end
  local script = self:script(PREVIEW)
  local result = self.host:read({ "sh", "-c", script, "preview", self.directory, END_OF_FILE }, { stdin = input })
  local copy, text = result.stdout:match("^(.-)\n(.*)")
  return self:parse_services((text:gsub(copy:gsub("%p", "%%%0"), function() return self.directory end))), true
end

---@param services table<string, table>
---@param names string[]
function Project:check_names(services, names)
  for _, name in ipairs(names) do
    if not services[name] then
      self.ctx:fail(("%s has no service %q, only %s"):format(self.directory, name, table.concat(keys(services), ", ")))
    end
  end
end

---@param value any  of JSON; it may be null
---@return table
local function table_or_empty(value) return type(value) == "table" and value or {} end

--- Without the containers of `compose run`. A project that is not installed yet has none.
---@return table[]
function Project:containers()
  if not self.host:exists(self.directory) then return {} end
  local listed = self:read({ "ps", "--all", "--quiet" }, "any")
  if listed.stderr:find("no configuration file provided", 1, true) then return {} end
  if listed.exit_code ~= 0 then
    self.ctx:fail(("cannot list the containers of %s: %s"):format(self.directory, listed.stderr))
  end
  local command, containers = { "docker", "container", "inspect" }, {}
  for id in listed.stdout:gmatch("%x+") do table.insert(command, id) end
  for _, found in ipairs(command[4] and data.from_json(self.host:read(command).stdout) or {}) do
    local labels, state = found.Config.Labels, found.State
    if labels["com.docker.compose.oneoff"] ~= "True" then
      table.insert(containers, { name = found.Name:sub(2), service = labels["com.docker.compose.service"],
        image = found.Config.Image, image_id = found.Image, state = state.Status, exit_code = state.ExitCode,
        started = state.StartedAt, health = table_or_empty(state.Health).Status, pid = state.Pid,
        restarts = found.RestartCount or 0,
        exposed = table_or_empty(found.Config.ExposedPorts), mounts = table_or_empty(found.Mounts) })
    end
  end
  return containers
end

---@param services string[]
---@return table<string, boolean>  for each of them that runs: whether it is healthy or starting
function Project:running(services)
  local found = {}
  for _, it in ipairs(self:containers()) do
    if list.contains(services, it.service) and (it.state == "running" or it.state == "restarting") then
      found[it.service] = found[it.service] ~= false and it.state == "running" and it.health ~= "unhealthy"
    end
  end
  return found
end

--- Reads them on the host, because an image may have no programs. The state 0A is LISTEN.
---@param container table
---@return integer[]  its exposed TCP ports on which it listens
function Project:listening_ports(container)
  if not next(container.exposed) then return {} end
  local sockets = ("/proc/%d/net/tcp"):format(container.pid)
  local listed = self.host:read({ "grep", "-hs", " 0A ", sockets, sockets .. "6" }, { accept = "any" })
  local ports = {}
  for hex in listed.stdout:gmatch("%d+: %x+:(%x+) ") do
    local port = tonumber(hex, 16)
    if container.exposed[port .. "/tcp"] and not list.contains(ports, port) then table.insert(ports, port) end
  end
  return ports
end

---@param container table
---@return integer?  a port on which its service listened before the run, and which it still exposes
function Project:missing_port(container)
  local expected = self.ports[container.service] or {}
  if not expected[1] then return nil end
  local listening = self:listening_ports(container)
  return list.filter(expected, function(port)
    return container.exposed[port .. "/tcp"] ~= nil and not list.contains(listening, port)
  end)[1]
end

---@param image string
---@return string?  nil: the host does not have it
function Project:image_id(image)
  local result = self.host:read({ "docker", "image", "inspect", "--format", "{{.Id}}", "--", image },
    { accept = { 0, 1 } })
  if result.exit_code == 0 then return result.stdout:match("%S+") end
  if result.stderr:lower():find("no such image") then return nil end
  self.ctx:fail(("cannot inspect the image %s: %s"):format(image, result.stderr))
end

---@param services table<string, table>
---@param name string
---@return boolean
function Project:is_one_shot(services, name)
  for _, service in pairs(services) do
    if ((service.depends_on or {})[name] or {}).condition == "service_completed_successfully" then return true end
  end
  return list.contains(self.one_shot, name)
end

--- A service that had exited before the run may be an init service, or a server that somebody has stopped. So it is
--- started once, and may then exit again, unless it has the settings of a server.
---@param services table<string, table>
---@param container table
---@return boolean
function Project:has_completed(services, container)
  if container.state ~= "exited" or container.exit_code ~= 0 then return false end
  if self:is_one_shot(services, container.service) then return true end
  local service, started = services[container.service] or {}, self.ended[container.service]
  local is_server = service.ports or service.restart == "always" or service.restart == "unless-stopped"
  return started ~= nil and container.started > started and not is_server
end

--- What `up` would do.
---@return table<string, string> changes  by service: "shop:1 -> shop:2"
---@return table<string, true> new_images  by service
function Project:changes()
  local services, is_planned = self:services()
  local containers, changes, new_images = self:containers(), {}, {}
  -- Compose's own decision: `config --hash` differs from the label for services with env_file or a shared network.
  local dry = containers[1]
    and self.host:read(self:command(DRY_RUN, self:selection()), { cwd = self.directory, accept = "any" })
  local now = is_planned and containers[1]
    and self:parse_services(self:read { "config", "--format", "json" }.stdout)
  for _, name in ipairs(keys(services)) do
    local service = services[name]
    local own = list.filter(containers, function(container) return container.service == name end)
    local id, count = self:image_id(service.image), service.count or service.kept_count or 1
    if #own ~= count then
      changes[name] = own[1] and ("%d -> %d containers"):format(#own, count) or "create with " .. service.image
      new_images[name] = not own[1] or nil
    end
    for _, container in ipairs(own) do
      local has_ended = self:has_completed(services, container)
      if container.image_id ~= id then
        local old, new = container.image, service.image
        if old == new then old, new = old .. " " .. container.image_id:sub(8, 19), id and id:sub(8, 19) or "pulled" end
        changes[name], new_images[name] = old .. " -> " .. new, true
      elseif now and data.to_json(now[name] or {}) ~= data.to_json(service)
        or (dry.stdout .. dry.stderr):find(" " .. container.name:gsub("%p", "%%%0") .. " +Recreate") then
        changes[name] = changes[name] or "recreate with new settings"
      elseif container.state ~= "running" and not has_ended and not self.broken[name] then
        changes[name] = changes[name] or "start"
      end
    end
  end
  -- With other changes, `up` runs anyway and reports the error.
  if dry and dry.exit_code ~= 0 and not next(changes) then
    self.ctx:fail(("`docker compose --dry-run create` failed in %s: %s"):format(self.directory, dry.stderr))
  end
  return changes, new_images
end

--- The first container that has failed, or else one that is not ready yet.
---@param only table<string, any>?  by service; default: all
---@return table? container
---@return string? problem
---@return boolean? has_failed
function Project:problem(only)
  local services, waiting = self:services(), nil
  local stable = os.date("!%Y-%m-%dT%H:%M:%S", tonumber(self.host:read { "date", "+%s" }.stdout) - STABLE_AFTER)
  local function counts(it) return (only or services)[it.service] and not self.broken[it.service] end
  local containers = list.filter(self:containers(), counts)
  for _, it in ipairs(containers) do
    local is_one_shot = self:is_one_shot(services, it.service)
    if it.state == "restarting" then return it, ("is in a crash loop (exit code %d)"):format(it.exit_code), true end
    if it.state == "running" then
      if it.health == "unhealthy" then return it, "is unhealthy", true end
      local is_starting = it.health == "starting" or not it.health and it.started > stable
      if is_one_shot or is_starting then waiting = waiting or it end
    elseif it.state == "exited" then
      local advice = it.exit_code == 0 and " (if that is normal, list it in `one_shot`)" or ""
      if not self:has_completed(services, it) then
        return it, "has exited with code " .. it.exit_code .. advice, true
      end
    else
      waiting = waiting or it
    end
  end
  if waiting then return waiting, ("is not ready (%s)"):format(waiting.health or waiting.state), false end
  for _, it in ipairs(containers) do
    local port = it.state == "running" and self:missing_port(it)
    if port then return it, ("does not listen on port %d again"):format(port), false end
  end
  return nil, nil, false
end

--- Waits until the containers are healthy, or fails with the last log lines of one.
---@param timeout number
---@param only table<string, any>?
function Project:await_health(timeout, only)
  local first_restarts = {}
  for waited = 0, self.ctx.planning and -1 or math.huge do
    local container, problem, has_failed = self:problem(only)
    if not container then return end
    -- Docker restarts a container at once if it has run for 10 seconds, so a poll misses the state "restarting".
    first_restarts[container.name] = first_restarts[container.name] or container.restarts
    local restarts = container.restarts - first_restarts[container.name]
    if not has_failed and restarts > (self.max_restarts or math.huge) then
      problem, has_failed = ("is in a crash loop (%d restarts)"):format(restarts), true
    end
    if has_failed or waited >= timeout then
      local log = self.host:read { "docker", "logs", "--tail", "10", container.name }
      local lines = (log.stdout .. log.stderr):gsub("\n$", "")
      self.ctx:fail(("the service %s of %s %s%s; its log %s"):format(container.service, self.directory, problem,
        has_failed and "" or (" after %gs"):format(timeout), lines == "" and "is empty" or "ends with:\n" .. lines))
    end
    ops.sleep(1)
  end
end

---@param ctx any
---@param host any
---@param directory string
---@param one_shot string[]?
---@return everyday.ComposeProject
return function(ctx, host, directory, one_shot)
  if type(directory) ~= "string" or not directory:find("^/.") then
    ctx:fail(("the directory of a Compose project must be an absolute path, got %q"):format(tostring(directory)))
  end
  return setmetatable({ ctx = ctx, host = host, directory = directory:gsub("/+$", ""), one_shot = one_shot or {},
    layout = {}, ended = {}, ports = {}, broken = {} }, Project)
end
