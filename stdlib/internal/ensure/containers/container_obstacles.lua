-- What keeps the undo of ensure.container from bringing back the old container. The undo asks before it removes the
-- running one.
local native = ...

local dependents = native.internal("ensure/containers/container_dependents")
local facts = native.internal("process/step_facts")
local model = native.internal("ensure/model")
local obstacles = native.internal("process/obstacles")
local resource_obstacles = native.internal("ensure/resource_obstacles")
local run = native.internal("process/run")
local settings = native.internal("ensure/containers/container_settings")
local text = native.internal("front/text")

local container_obstacles = {}

local BUILT_IN_NETWORKS = { bridge = true, host = true, none = true, podman = true }

--- The error code and the reason, if the step's container cannot be exchanged for the old one.
---@param before ensure.ContainerBefore
---@param now ensure.SeenContainer?
---@param old ensure.SeenContainer?
---@param is_own boolean  the step has made `now`
---@return string?
---@return string?
function container_obstacles.problem(before, now, old, is_own)
  if before.id and not old then
    return "ensure.no_backup", ("the old container %s was deleted"):format(before.id:sub(1, 12))
  elseif now and now.id ~= before.id and not is_own then
    return "ensure.changed", "somebody else has replaced it since the step"
  end
  return nil, nil
end

--- True if a step of this run has replaced that container, so that the rollback starts it again.
---@param provider ensure.SeenContainer
---@return boolean
local function is_replaced_by_run(provider)
  for path in pairs(run.undos) do
    local before = facts.read(path, "container")
    if type(before) == "table" and before.id == provider.id then return true end
  end
  return false
end

---@param seen ensure.SeenContainer?
---@return table<string, table>
local function networks_of(seen)
  local networks = seen and (seen.inspected.NetworkSettings or {}).Networks
  return type(networks) == "table" and networks or {}
end

--- Why the old container would not start. `docker network prune` ignores stopped containers.
---@param step ensure.Container
---@param now ensure.SeenContainer?
---@param old ensure.SeenContainer
---@return string?
local function start_problem(step, now, old)
  local status = old.inspected.State.Status
  if status == "dead" or status == "removing" then return "the old container is " .. status end
  -- Tests and older recordings have no answers for the following reads.
  if native.seam or status == "running" then return nil end
  local networks = networks_of(old)
  for _, name in ipairs(text.keys(networks)) do
    local id = networks[name].NetworkID or ""
    local is_there = BUILT_IN_NETWORKS[name] or (networks_of(now)[name] or {}).NetworkID == id
    if not is_there and not step.engine:find_network(id ~= "" and id or name) then
      return ("the network %s of the old container was deleted"):format(name)
    end
  end
  for _, key in ipairs(dependents.providers(old)) do
    if not step.engine:find_container(key) then
      return ("the old container depends on %s, which was deleted"):format(key:sub(1, 12))
    end
  end
  local provider = dependents.replaced_provider(step, old)
  return provider and not is_replaced_by_run(provider)
    and ("the old container depends on %s, which another run has replaced; start that one first"):format(provider.name)
    or nil
end

--- Keeps somebody else's container in the way that the step keeps an old one.
---@param step ensure.Container
---@param now ensure.SeenContainer
local function set_aside(step, now)
  local name, policy = step.name .. ".old-" .. now.id:sub(1, 12), settings.restart_policy(now.inspected.HostConfig)
  if now.inspected.State.Running then now.handle:stop { grace = step.options.grace } end
  if policy ~= "no" then now.handle:update { restart = "no" } end
  now.handle:rename(name)
  obstacles.saved(resource_obstacles.what(step.target, "the container " .. step.name),
    ("the stopped container %s, without its restart policy (%s)"):format(name, policy))
end

--- Returns "keep": the undo changes nothing; "set aside": `now` has another name; or nil: there is no obstacle.
---@param step ensure.Container
---@param before ensure.ContainerBefore
---@param now ensure.SeenContainer?
---@param old ensure.SeenContainer?
---@param is_own boolean  the step has made `now`
---@return "keep"|"set aside"|nil
function container_obstacles.settle(step, before, now, old, is_own)
  local planned, subject = model.of(step.target).resources, "the container " .. step.name
  -- In a plan, the undo of a later step has not yet put back the container of this one.
  is_own = is_own or planned[subject] ~= nil
  local code, reason = container_obstacles.problem(before, now, old, is_own)
  local blocked = old and now and now.id ~= old.id and before.was_running and start_problem(step, now, old)
  if blocked then code, reason = "ensure.no_backup", blocked end
  local answer
  if code and reason then
    -- A container with --rm would be gone after its stop.
    local can_restore = code == "ensure.changed" and now and not now.inspected.HostConfig.AutoRemove
    answer = resource_obstacles.meet(step.target, subject, code,
      { reason = reason, can_restore = can_restore, is_in_effect = now ~= nil }) and "set aside" or "keep"
  end
  if answer == "set aside" and now then set_aside(step, now) end
  if answer ~= "keep" then planned[subject] = {} end
  for _, id in ipairs(answer == "keep" and old and dependents.deferred(step, old.id) or {}) do
    resource_obstacles.cannot_restore(step.target, "the container " .. (step:find(id) or { name = id }).name,
      ("it stays stopped, because it depends on the old container of %s"):format(step.name))
  end
  return answer
end

--- Reports a restored container that cannot start before its provider does.
---@param step ensure.Container
---@param provider ensure.SeenContainer
function container_obstacles.report_stopped(step, provider)
  local reason = ("depends on %s, and stays stopped until a rollback restores that one"):format(provider.name)
  if is_replaced_by_run(provider) then
    native.log("info", ("the container %s %s"):format(step.name, reason))
  else
    resource_obstacles.cannot_restore(step.target, "the container " .. step.name, "it " .. reason)
  end
end

return container_obstacles
