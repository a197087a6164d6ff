-- Records the containers of a Compose project, and returns to them in a rollback.
local data, list = require "data", require "ops.list"
local keys = require("ops.table").keys

local rollback = {}

rollback.UP = { "up", "--detach", "--no-build", "--pull", "never" }

--- Runs Compose with its own configuration, and with $1 as a further YAML document that overrides it.
local WITH_OVERRIDE = [[config=$(docker compose config) && override=$1 && shift &&
printf '%s\n---\n%s\n' "$config" "$override" | docker compose --file - "$@"]]

---@param project everyday.ComposeProject
---@return table<string, table>  by service
function rollback.snapshot(project)
  local found = {}
  for _, it in ipairs(project:containers()) do
    local service = found[it.service] or { count = 0, started = "" }
    if it.state == "running" or not service.state then
      service.image_id, service.state, service.health = it.image_id, it.state, it.health
      service.exit_code = it.exit_code
    end
    if it.started > service.started then service.started = it.started end
    service.count = service.count + 1
    found[it.service] = service
  end
  return found
end

--- The volumes and directories that these services can write, and the one-shot services among them.
---@param project everyday.ComposeProject
---@param names table<string, any>  by service
---@return string  for "does not restore ..."; empty: there are none
function rollback.describe_unrestored(project, names)
  local volumes, one_shots, parts = {}, {}, {}
  for _, it in ipairs(project:containers()) do
    if names[it.service] then
      if project.ended[it.service] then one_shots[it.service] = true end
      for _, mount in ipairs(it.mounts) do
        if mount.RW and mount.Type == "volume" then volumes[mount.Name] = true end
        if mount.RW and mount.Type == "bind" and not mount.Source:find("%.sock$") then volumes[mount.Source] = true end
      end
    end
  end
  if next(volumes) then table.insert(parts, "the volumes " .. table.concat(keys(volumes), ", ")) end
  if next(one_shots) then
    table.insert(parts, "the work of the one-shot services " .. table.concat(keys(one_shots), ", "))
  end
  return table.concat(parts, ", or ")
end

---@param project everyday.ComposeProject
---@param before table<string, table>
---@return table<string, true>  the services that the release has started: with a new image, or once more as a one-shot
local function have_run_since(project, before)
  local found = {}
  for name, now in pairs(rollback.snapshot(project)) do
    local old = before[name]
    local is_new = old and (now.image_id ~= old.image_id or project.ended[name])
    if is_new and now.started > (old.started or "") then found[name] = true end
  end
  return found
end

--- Starts the services that ran before, each with its old image and scale.
---@param project everyday.ComposeProject
---@param before table<string, table>
---@param timeout number
function rollback.restore(project, before, timeout)
  local running, pinned, healthy, args = {}, {}, {}, { unpack(rollback.UP) }
  local services = next(before) and project:services() or {}
  for _, name in ipairs(keys(before)) do
    local old = before[name]
    if old.state == "running" and services[name] then
      table.insert(running, name)
      healthy[name] = old.health ~= "unhealthy" or nil
      if project:image_id(services[name].image) ~= old.image_id then
        pinned[name] = { image = old.image_id, labels = project.layout.labels }
      end
      if old.count and old.count ~= (services[name].count or 1) then
        table.insert(args, ("--scale=%s=%d"):format(name, old.count))
      end
    end
  end
  if not running[1] then return end
  local unrestored = rollback.describe_unrestored(project, have_run_since(project, before))
  for _, word in ipairs { "--no-deps", "--", unpack(running) } do table.insert(args, word) end
  local command = project:command(args)
  if next(pinned) then
    command = { "sh", "-c", project:script(WITH_OVERRIDE), "compose", data.to_json { services = pinned }, unpack(args) }
  end
  project.host:run(command, { cwd = project.directory, repeatable = true })
  project:await_health(timeout, healthy)
  -- ctx:log is silent in a rollback.
  if unrestored ~= "" then print("warning: the rollback does not restore " .. unrestored) end
  for _, it in ipairs(project.ctx.planning and {} or project:containers()) do
    local is_new = before[it.service] and it.image_id ~= before[it.service].image_id
    if is_new and list.contains(running, it.service) then
      project.ctx:fail(("after the rollback, %s runs %s instead of its old image; remove that container, and resume")
        :format(it.name, it.image))
    elseif is_new then
      print(("warning: the stopped container %s keeps the image %s. If it has to run with the old one, use"
        .. " `docker compose up`, not `start`"):format(it.name, it.image))
    end
  end
end

--- True if one of the stopped services has been started since, or is gone. An unhealthy one can accept writes too.
---@param project everyday.ComposeProject
---@param before table<string, table>
---@param stopped string[]
---@return boolean
function rollback.may_have_served(project, before, stopped)
  local now = rollback.snapshot(project)
  for _, name in ipairs(stopped) do
    -- A container that was never started has the year 1.
    local since = (before[name] or {}).started or "1970"
    if now[name] and now[name].started > since or before[name] and not now[name] then return true end
  end
  return false
end

--- Asks while the new release still serves. Without a default, --yes is no answer.
---@param project everyday.ComposeProject
function rollback.confirm(project)
  local answer = project.ctx:choose("later writes", { choices = { "discard", "stop" },
    text = ("The new release in %s may have served. The rollback also undoes the steps before its start, such as a "
      .. "migration. Restoring a backup discards all later writes. Discard them, or stop?"):format(project.directory) })
  if answer == "stop" then
    project.ctx:refuse("the new release keeps running; to keep its data, release the old image in a new run")
  end
end

return rollback
