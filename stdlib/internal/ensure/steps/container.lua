-- ensure.container: a container runs this image, and is healthy. The container that it replaces stays, stopped, as
-- NAME.old-ID, so an undo needs neither the old image's name nor its settings.
local native = ...

local dependents = native.internal("ensure/containers/container_dependents")
local health = native.internal("ensure/containers/container_health")
local is_as_set = native.internal("ensure/containers/container_comparison")
local make_step = native.internal("ensure/step")
local mounts = native.internal("ensure/containers/container_mounts")
local networks = native.internal("ensure/containers/container_networks")
local restoring = native.internal("ensure/containers/container_obstacles")
local replacement = native.internal("docker/replacement")
local settings = native.internal("ensure/containers/container_settings")
local target_of = native.internal("ensure/handle_target")
local text = native.internal("front/text")

---@class ensure.SeenContainer
---@field handle any
---@field id string
---@field name string
---@field inspected table

--- The fact of the step.
---@class ensure.ContainerBefore
---@field id string?  nil: there was no container
---@field was_running boolean?
---@field was_healthy boolean?
---@field restart string?
---@field engine table?  for ensure/paths/prune.lua

---@class ensure.Container
---@field engine any
---@field target ensure.Target
---@field name string
---@field options table
---@field now ensure.SeenContainer?
---@field image table?  the wanted image, as inspected; nil: it has to be pulled
---@field has_pulled boolean?
---@field probation number?  the present one has crashed recently, and has to stay up for so many seconds
---@field is_cut_off boolean?  the container whose network it uses has been restarted since
---@field changes string[]  what a new container gets; empty: the present one is right
---@field needs_creation boolean  Container:recreate cannot make these changes
local Container = {}
Container.__index = Container

--- In a plan, what earlier steps do: engine and name of a container -> "replaced" or "started"
local planned = {}

---@param code string
---@param verb string
---@param reason string
function Container:fail(code, verb, reason)
  self.target:fail(code, ("%s the container %s"):format(verb, self.name), reason)
end

---@param key string  a name or a whole id
---@return ensure.SeenContainer?
function Container:find(key)
  local handle = self.engine:find_container(key)
  native.stop_if_unknown(handle)
  local inspected = handle and handle:inspect()
  local name = inspected and inspected.Name:gsub("^/", "")
  -- The engine also takes a name such as "db" for the start of an id.
  if not name or name ~= key and inspected.Id ~= key then return nil end
  return { handle = handle, id = inspected.Id, name = name, inspected = inspected }
end

---@return table?
function Container:find_image()
  local options = self.options
  local image = self.engine:find_image(options.image)
  native.stop_if_unknown(image)
  local inspected = image and image:inspect()
  if not inspected or options.pull ~= "always" or self.has_pulled then return inspected end
  local digest = self.engine:registry_digest(options.image, { user = options.user, password = options.password })
  local digests = text.map(inspected.RepoDigests or {}, function(name) return name:match("[^@]*$") end)
  return text.find(digests, digest) and inspected or nil
end

---@param seen ensure.SeenContainer
---@return boolean
local function is_running(seen) return text.find({ "running", "restarting" }, seen.inspected.State.Status) ~= nil end

function Container:compare()
  local options = self.options
  self.image = self:find_image()
  self.now, self.changes, self.needs_creation = self:find(self.name), {}, true
  self.probation, self.is_cut_off = nil, nil
  if not self.now then return end
  local inspected = self.now.inspected
  local variables, others = settings.differences(options, inspected, {
    is_replaced = function(name) return planned[self.target.id .. " " .. name] == "replaced" end,
    id_of = function(name)
      local other = self:find(name)
      self.is_cut_off = self.is_cut_off or other and is_running(self.now) and (planned[self.target.id .. " " .. name]
        or health.started_at(other.inspected) > health.started_at(inspected)) and true
      return other and other.id
    end,
  })
  if inspected.Image ~= (self.image or {}).Id then
    self.changes[1] = inspected.Config.Image == options.image and "a newer image " .. options.image
      or ("image %s -> %s"):format(inspected.Config.Image, options.image)
  end
  text.append(text.append(self.changes, variables), others)
  self.needs_creation, self.probation = others[1] ~= nil, health.probation(self.engine, inspected, options)
end

---@param step ensure.Step
function Container:refuse_unsafe(step)
  local options, inspected = self.options, self.now and self.now.inspected
  if not inspected then return end
  if inspected.State.Status == "paused" then self:fail("ensure.refused", "manage", "it is paused; unpause it first") end
  if not self.changes[1] then return end
  if inspected.HostConfig.AutoRemove then
    self:fail("ensure.refused", "replace", "it is removed when it exits (--rm), so a rollback could not start it again")
  end
  -- A step that has begun has to be able to finish.
  local owner = not options.ignore_owner and not step:recall("container") and replacement.owner(inspected)
  if owner then
    self:fail("ensure.refused", "replace", ("%s. %s, or give `ignore_owner = true`"):format(
      replacement.conflict(owner, true), owner.remedy))
  end
  if not self.needs_creation then return end
  local lost = settings.lost(options, inspected)
  if not options.replace and (not lost or lost[1]) then
    self:fail("ensure.refused", "replace", ("%s needs a new container with only the settings of this step, and %s. Name"
      .. " all settings that it needs, and give `replace = true`"):format(table.concat(self.changes, ", "),
      lost and "that would drop " .. table.concat(lost, ", ") or "no such step has made the present one"))
  end
  local path, old_path = mounts.moved_volume(options, inspected, self.image or {})
  if path and not options.empty_volumes then
    self:fail("ensure.refused", "replace", ("its data is in %s, but the new image has a VOLUME %s, which would be"
      .. " empty. Migrate the data and name that mount in `volumes`, or give `empty_volumes = true`"):format(
      native.describe(old_path), native.describe(path)))
  end
end

--- The step records "image N" before it makes its Nth container, and "id N" afterwards.
---@param step ensure.Step
---@return integer  the last N; 0: there is none
local function last_made(step)
  local count = 0
  while step:recall("image " .. count + 1) do count = count + 1 end
  return count
end

--- An interrupted attempt has yet to see that the container stays up. A finished step runs again if it was edited.
---@param step ensure.Step
---@return boolean
local function is_unverified(step)
  return step:recall("container") and not step:recall("verified")
    or step:recall("repeated " .. last_made(step)) and not step:recall("verified " .. last_made(step))
end

---@param step ensure.Step
---@return boolean
---@return string?
function Container:check(step)
  -- A finished step is compared with the image that it has pulled. It refuses only if it runs again.
  local has_finished = step:recall("verified")
  self.has_pulled = self.has_pulled
    or has_finished and step:recall("image " .. last_made(step)) == native.sha256(self.options.image)
  self:compare()
  local now = self.now
  if not now then return false, "it does not exist" end
  if not has_finished then self:refuse_unsafe(step) end
  local state, checked = now.inspected.State.Status, health.of(now.inspected)
  local problem = self.changes[1] or state ~= "running" and state or self.probation and "it has crashed recently"
    or self.is_cut_off and "the container that it depends on has been restarted" or checked ~= "healthy" and checked
  return not problem and not is_unverified(step), problem or checked or state
end

---@param handle any
---@param verb string
---@param probation number?
function Container:await(handle, verb, probation)
  local problem = health.await(handle, self.name, self.options, probation)
  if problem then self:fail("ensure.failed", verb, problem) end
end

--- A container that the step has made. If the step has not heard its id, it is known by its image.
---@param step ensure.Step
---@param seen ensure.SeenContainer
---@return boolean
local function is_own(step, seen)
  local id, image = step:recall("id " .. last_made(step)), step:recall("image " .. last_made(step))
  return id == seen.id or not id and image == native.sha256(seen.inspected.Config.Image)
end

--- Removes the step's container, and gives the old one its name and its restart policy again.
---@param before ensure.ContainerBefore
---@param now ensure.SeenContainer?
---@param old ensure.SeenContainer?
function Container:put_back(before, now, old)
  if now and now.id ~= before.id then
    if is_running(now) then now.handle:stop { grace = self.options.grace } end
    now.handle:delete()
  end
  if old and old.name ~= self.name then old.handle:rename(self.name) end
  if old and settings.restart_policy(old.inspected.HostConfig) ~= before.restart then
    old.handle:update { restart = before.restart }
  end
end

--- Connects the new container to the further networks of the old one.
---@param old ensure.SeenContainer?
---@param new table?  as inspected, if an earlier attempt has created it
function Container:connect(old, new)
  for _, network in ipairs(old and networks.further(self.options, old.inspected, new) or {}) do
    self.engine:network(network.name):connect(self.name, { endpoint_config = network.endpoint })
  end
end

--- Makes a container with only the step's settings. The calls are those that Container:recreate makes.
---@param step ensure.Step
---@param old ensure.SeenContainer?
---@return any
function Container:create(step, old)
  local volumes = old and mounts.to_keep(self.options, old.inspected, function(name) return self:find(name) end) or {}
  -- The container of an earlier attempt may have had data, too.
  for i = last_made(step), 1, -1 do text.append(volumes, step:recall("volumes " .. i) or {}) end
  local create = settings.for_create(self.name, self.options, volumes)
  if not old then return self.engine:create(create) end
  -- A refusal has to come while the old container still runs.
  if not native.is_plan() then native.hidden("docker").check_create(create) end
  replacement.review(old.handle, old.inspected, { keep_old = true, ignore_owner = true })
  dependents.hand_over(old, self.name, create.labels)
  if is_running(old) then old.handle:stop { grace = self.options.grace } end
  if settings.restart_policy(old.inspected.HostConfig) ~= "no" then old.handle:update { restart = "no" } end
  if old.name == self.name then old.handle:rename(self.name .. ".old-" .. old.id:sub(1, 12)) end
  local handle = self.engine:create(create)
  self:connect(old, nil)
  return handle
end

--- Brings what an earlier attempt has left to a state from which the step can continue.
---@param step ensure.Step
---@param before ensure.ContainerBefore
function Container:tidy(step, before)
  local now = self.now
  local is_new = now and now.id ~= before.id
  -- Container:recreate connects the networks after the creation, so one that it has not started may be incomplete.
  -- It also copies the restart policy, which the old one may have lost already.
  local is_partial = step:recall("recreates") and not (now and is_new and now.inspected.State.Status ~= "created")
  if is_partial or is_new and self.changes[1] then
    if now and is_new then step:remember("volumes " .. last_made(step), mounts.anonymous(now.inspected)) end
    local present, old = self:find(self.name), before.id and self:find(before.id) or nil
    local code, reason = restoring.problem(before, present, old, present ~= nil and is_own(step, present))
    if code and reason then self:fail(code, "replace", reason) end
    local planned_before = native.planned_changes()
    self:put_back(before, present, old)
    if native.planned_changes() > planned_before then
      error(native.new_stop("plan.unknown", "the new container depends on what these changes put back"), 0)
    end
    self:compare()
    self:refuse_unsafe(step)
  end
end

function Container:pull()
  local options = self.options
  local login = { user = options.user, password = options.password }
  -- This finds a wrong name or login. An earlier change may load the image instead.
  if native.is_plan() and native.planned_changes() == 0 then self.engine:registry_digest(options.image, login) end
  login.on_progress = native.internal("ensure/content/fetch").progress("pull " .. options.image, native.step_path())
  self.engine:pull(options.image, login)
  self.has_pulled = true
  if not native.is_plan() then self:compare() end
end

--- Replaces the container, or makes the first one.
---@param step ensure.Step
---@param before ensure.ContainerBefore
---@return any handle  started
function Container:make(step, before)
  local options, now, last, image = self.options, self.now, last_made(step), native.sha256(self.options.image)
  if step:recall("id " .. last) or step:recall("image " .. last) ~= image then
    step:remember("image " .. last + 1, image)
  end
  if step:recall("verified") then step:remember("repeated " .. last_made(step), true) end
  local old = now or before.id and self:find(before.id) or nil
  local is_recreated = now and not self.needs_creation
  local handle
  if now and is_recreated then
    step:remember("recreates", true)
    handle = now.handle:recreate { image = options.image, env = options.env, start = true, keep_old = true,
      grace = options.grace, empty_volumes = options.empty_volumes or nil, keep_settings = options.keep_settings or nil,
      ignore_owner = replacement.owner(now.inspected) and true, ignore_dependents = true }
  else
    handle = self:create(step, old)
  end
  if not native.is_plan() then
    local made = handle:inspect()
    step:remember("id " .. last_made(step), made.Id)
    local dropped = old and not is_recreated and settings.dropped(options, old.inspected, made, before.restart) or {}
    local warning = "the new container %s lacks what the old one has and the step does not name: %s"
    if dropped[1] then self.target:warn(warning:format(self.name, table.concat(dropped, ", "))) end
  end
  if not is_recreated then handle:start() end
  return handle
end

---@param step ensure.Step
function Container:apply(step)
  local now = self.now
  if native.is_plan() then
    local note = native.internal("plan/notes").steps[step.path]
    -- The old container stays for put_back, and refuse_unsafe refuses one that would not.
    note.restores_all, note.title = true, text.join(": ", "container " .. self.name,
      not now and "create from " .. self.options.image or self.changes[1] and table.concat(self.changes, ", "))
  end
  if not self.image then self:pull() end
  self:refuse_unsafe(step)
  local before = step:remember("container", now and { id = now.id, was_running = is_running(now),
    was_healthy = health.of(now.inspected) ~= "unhealthy" and now.inspected.State.Status == "running"
      and not self.probation,
    engine = native.internal("docker/endpoints").route_of(self.engine),
    restart = settings.restart_policy(now.inspected.HostConfig) } or { was_running = false })
  self:tidy(step, before)
  now = self.now
  local handle, effect = now and now.handle, now and (not is_running(now) or self.is_cut_off) and "started"
  if not now or self.changes[1] then
    handle, effect = self:make(step, before), "replaced"
  else
    if is_own(step, now) then
      step:remember("id " .. last_made(step), handle:inspect().Id)
      self:connect(now.inspected.State.Status == "created" and before.id and self:find(before.id) or nil, now.inspected)
    end
    if not is_running(now) then handle:start() end
    if self.is_cut_off then handle:restart { grace = self.options.grace } end
  end
  if native.is_plan() then
    local key = self.target.id .. " " .. self.name
    if effect and planned[key] ~= "replaced" then planned[key] = effect end
    local is_waiting = now and not effect and (self.probation or (health.of(now.inspected) or "healthy") ~= "healthy")
    if is_waiting then native.plan_remark(step.path, "waits until the container is healthy") end
    return
  end
  self:await(handle, "start", not effect and self.probation or nil)
  self:compare()
  if self.changes[1] then
    self:fail("ensure.failed", "change", "this had no effect: " .. table.concat(self.changes, ", "))
  end
  step:remember("verified", true)
  if step:recall("repeated " .. last_made(step)) then step:remember("verified " .. last_made(step), true) end
end

---@param step ensure.Step
function Container:undo(step)
  local before = step:recall("container")
  if not before then return end
  local now, old = self:find(self.name), before.id and self:find(before.id) or nil
  local answer = restoring.settle(self, before, now, old, now ~= nil and is_own(step, now))
  if answer == "keep" then return end
  self:put_back(before, answer ~= "set aside" and now or nil, old)
  if not old then return end
  if not before.was_running and is_running(old) then old.handle:stop { grace = self.options.grace } end
  if not before.was_running then return end
  local provider = not is_running(old) and dependents.replaced_provider(self, old)
  if provider then
    dependents.defer(self, provider.id, old.id)
    restoring.report_stopped(self, provider)
    return
  end
  if not is_running(old) then old.handle:start() end
  -- Before the wait, because a health check may need the dependents.
  dependents.reconnect(self, old, not is_running(old))
  if before.was_healthy and not native.is_plan() then
    self:await(old.handle, "restore", health.probation(self.engine, old.inspected, self.options))
  end
end

---@param step ensure.Step
---@return boolean
---@return string?
function Container:is_undone(step)
  local before = step:recall("container")
  if not before then return true end
  local now = self:find(self.name)
  if not now then return not before.id, "it does not exist" end
  if now.id ~= before.id then return false, "it is another container, " .. now.id:sub(1, 12) end
  local state, policy = now.inspected.State.Status, settings.restart_policy(now.inspected.HostConfig)
  if policy ~= before.restart then return false, "its restart policy is " .. policy end
  if not before.was_running then return not is_running(now), state end
  -- A container that was crashing before may have ended again.
  if not before.was_healthy then return true end
  if state ~= "running" then return not is_running(now) and dependents.replaced_provider(self, now) ~= nil, state end
  if health.probation(self.engine, now.inspected, self.options) then return false, "it has crashed recently" end
  return health.of(now.inspected) ~= "unhealthy", health.of(now.inspected) or state
end

---@param engine any
---@param name string
---@param options table  EnsureContainerOptions
---@return table  StepResult
return function(engine, name, options)
  local self = setmetatable({ engine = engine, target = target_of(engine), name = name, options = options }, Container)
  if not name:find("^%w[%w_.-]+$") then self:fail("usage.argument", "manage", "this is not a valid name") end
  return make_step(self.target, "container " .. name, { name = options.name }, { subject = "container " .. name,
    check = function(step) return self:check(step) end, apply = function(step) self:apply(step) end,
    compare = function(step) return is_as_set(self, last_made(step) > 0 and step:recall("container") or {}) end,
    undo = function(step) self:undo(step) end, is_undone = function(step) return self:is_undone(step) end })
end
