-- Containers that use the namespaces of another one, their provider, or link to it. The engine binds them to the
-- provider's id. They start only while it runs, and they lose its network when it stops.
local native = ...

local facts = native.internal("process/step_facts")
local health = native.internal("ensure/containers/container_health")
local model = native.internal("ensure/model")
local notes = native.internal("journal/notes")
local replacement = native.internal("docker/replacement")
local resource_obstacles = native.internal("ensure/resource_obstacles")
local text = native.internal("front/text")

local dependents = {}

--- Read by Container:recreate, which connects a recreated dependent to the container that has this label.
local LABEL = "opshost.dependents"

---@param value any
---@return table
local function table_of(value) return type(value) == "table" and value or {} end

--- Warns of the dependents of a container that is replaced, and lists them in the labels of the new one.
---@param old ensure.SeenContainer
---@param name string
---@param labels table<string, string>
function dependents.hand_over(old, name, labels)
  local running = replacement.dependents(old.handle)
  local entries = text.words(table_of(old.inspected.Config.Labels)[LABEL] or "")
  for _, dependent in ipairs(running) do
    entries[#entries + 1] = dependent.shares[1] == "NetworkMode" and dependent.id or nil
    text.append(entries, text.map(dependent.aliases, function(alias) return dependent.id .. ":" .. alias end))
  end
  table.sort(entries)
  labels[LABEL] = entries[1] and table.concat(text.unique(entries), " ") or nil
  replacement.warn_of_dependents(name, running)
end

--- The ids or names of the containers whose namespaces a container uses, and of the replaced ones that it links to.
---@param seen ensure.SeenContainer
---@return string[]
function dependents.providers(seen)
  local host = seen.inspected.HostConfig
  local keys = text.map({ "NetworkMode", "IpcMode", "PidMode" }, function(mode)
    return (host[mode] or ""):match("^container:(.+)")
  end)
  text.append(keys, text.map(table_of(host.Links), function(link) return link:match("^/(.-%.old%-%x+):") end))
  return text.unique(keys)
end

--- The provider that keeps a container from starting, because a step has replaced it.
---@param step ensure.Container
---@param seen ensure.SeenContainer
---@return ensure.SeenContainer?
function dependents.replaced_provider(step, seen)
  return text.map(dependents.providers(seen), function(key)
    local provider = step:find(key)
    return provider and provider.name:find("%.old%-%x+$") and provider.inspected.State.Status ~= "running" and provider
  end)[1]
end

--- The ids of the containers that wait for this provider. A plan records no facts, and has them in its model.
---@param step ensure.Container
---@param provider string
---@return string[]
function dependents.deferred(step, provider)
  local ids = model.of(step.target).resources["dependents of " .. provider] or {}
  while not native.is_plan() do
    local id = facts.read("container " .. provider, "dependent " .. #ids + 1)
    if not id then break end
    ids[#ids + 1] = id
  end
  return ids
end

--- A rollback restores a dependent before its provider. So the provider's undo has to start it.
---@param step ensure.Container
---@param provider string
---@param id string
function dependents.defer(step, provider, id)
  local ids = dependents.deferred(step, provider)
  if text.find(ids, id) then return end
  if native.is_plan() then
    model.of(step.target).resources["dependents of " .. provider] = text.append(ids, { id })
  else
    notes.step_memory("container " .. provider, "dependent " .. #ids + 1):record_value(id)
  end
end

--- After a provider has started again: restarts the dependents that are still in its former namespaces, and starts the
--- deferred ones.
---@param step ensure.Container
---@param provider ensure.SeenContainer
---@param was_stopped boolean  a plan has not really started it
function dependents.reconnect(step, provider, was_stopped)
  local ids = text.append(text.map(replacement.dependents(provider.handle), function(dependent)
    return dependent.shares[1] and dependent.id
  end), dependents.deferred(step, provider.id))
  if not ids[1] then return end
  local since = native.is_plan() and was_stopped and math.huge or health.started_at(provider.handle:inspect())
  for _, id in ipairs(text.unique(ids)) do
    local dependent = step:find(id)
    local other = dependent and not native.is_plan() and dependents.replaced_provider(step, dependent)
    if other then
      dependents.defer(step, other.id, id)
    elseif dependent and health.started_at(dependent.inspected) < since then
      dependent.handle:restart()
      local problem = not native.is_plan() and health.await(dependent.handle, dependent.name, step.options)
      if problem then
        resource_obstacles.cannot_restore(step.target, "the container " .. dependent.name,
          ("it was restarted, because it depends on %s, but %s"):format(step.name, problem))
      end
    end
  end
end

return dependents
