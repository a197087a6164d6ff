-- ensure.container: a container runs this image, and is healthy. The container that it replaces stays, stopped, as
-- NAME.old-ID, so an undo needs neither the old image's name nor its settings.
local native = ...

local make_step = native.internal("ensure/step")
local settings = native.internal("ensure/container_settings")
local target_of = native.internal("ensure/handle_target")
local text = native.internal("front/text")
local waiting = native.internal("waiting")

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

---@class ensure.Container
---@field engine any
---@field target ensure.Target
---@field name string
---@field options table
---@field now ensure.SeenContainer?
---@field needs_pull boolean
---@field has_pulled boolean?
---@field changes string[]  what a new container gets; empty: the present one is right
---@field needs_creation boolean  Container:recreate cannot make these changes
local Container = {}
Container.__index = Container

local LOG_LINES = 10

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

---@return string?  the id of the wanted image; nil: it has to be pulled
function Container:image_id()
  local options = self.options
  local image = self.engine:find_image(options.image)
  native.stop_if_unknown(image)
  local inspected = image and image:inspect()
  if not inspected or options.pull ~= "always" or self.has_pulled then return inspected and inspected.Id end
  local digest = self.engine:registry_digest(options.image, { user = options.user, password = options.password })
  local digests = text.map(inspected.RepoDigests or {}, function(name) return name:match("[^@]*$") end)
  return text.find(digests, digest) and inspected.Id or nil
end

---@param seen ensure.SeenContainer
---@return string?  nil: it has no health check
local function health_of(seen)
  local health = (seen.inspected.State.Health or {}).Status
  return health ~= "" and health ~= "none" and health or nil
end

---@param seen ensure.SeenContainer
---@return boolean
local function is_running(seen) return text.find({ "running", "restarting" }, seen.inspected.State.Status) ~= nil end

function Container:compare()
  local options, image = self.options, self:image_id()
  self.now, self.needs_pull, self.changes, self.needs_creation = self:find(self.name), not image, {}, true
  if not self.now then return end
  local inspected = self.now.inspected
  local variables, others = settings.differences(options, inspected)
  if inspected.Image ~= image then
    self.changes[1] = inspected.Config.Image == options.image and "a newer image " .. options.image
      or ("image %s -> %s"):format(inspected.Config.Image, options.image)
  end
  text.append(text.append(self.changes, variables), others)
  self.needs_creation = others[1] ~= nil
end

---@param step ensure.Step
---@return boolean
---@return string?
function Container:check(step)
  self:compare()
  local now = self.now
  if not now then return false, "it does not exist" end
  local state, lost = now.inspected.State.Status, settings.lost(self.options, now.inspected)
  if state == "paused" then self:fail("ensure.refused", "manage", "it is paused; unpause it first") end
  if self.changes[1] and now.inspected.HostConfig.AutoRemove then
    self:fail("ensure.refused", "replace", "it is removed when it exits (--rm), so a rollback could not start it again")
  end
  if self.needs_creation and not self.options.replace and (not lost or lost[1]) then
    self:fail("ensure.refused", "replace", ("%s needs a new container with only the settings of this step, and %s. Name"
      .. " all settings that it needs, and give `replace = true`"):format(table.concat(self.changes, ", "),
      lost and "that would drop " .. table.concat(lost, ", ") or "no such step has made the present one"))
  end
  -- An interrupted attempt has yet to see that the container stays up.
  local is_unverified = not native.is_plan() and step:recall("container") and not step:recall("verified")
  local is_healthy = state == "running" and (health_of(now) or "healthy") == "healthy"
  return not self.changes[1] and is_healthy and not is_unverified, self.changes[1] or health_of(now) or state
end

--- Waits until the container is healthy; without a health check, until it has stayed up for `stable`.
---@param handle any
---@param verb string
function Container:await(handle, verb)
  local options, began, first, problem = self.options, native.now(), nil, nil
  waiting.wait_until(function()
    local status = handle:status()
    first = first or status
    if status.status ~= "running" then
      problem = ("it has ended with exit code %s"):format(status.exit_code or "unknown")
    elseif status.started_at ~= first.started_at then
      problem = "it has ended, and its restart policy has started it again"
    elseif status.health == "unhealthy" then
      problem = "its health check fails: " .. ((status.health_output or ""):match("%S.*%S") or "no output")
    end
    return problem ~= nil or status.health == "healthy" or not status.health and native.now() - began >= options.stable,
      status.health or status.status
  end, { timeout = options.timeout, every = 0.25, what = "the container " .. self.name .. " to be healthy" })
  if not problem then return end
  local lines = {}
  -- The engine cannot read the logs of every driver.
  waiting.try(function()
    for line in handle:logs { tail = LOG_LINES } do lines[#lines + 1] = "\n  " .. line.text end
  end, { "docker.server", "docker.invalid" })
  self:fail("ensure.failed", verb, problem .. (lines[1] and ". Its last output:" .. table.concat(lines) or ""))
end

--- The step records "image N" before it makes its Nth container, and "id N" afterwards.
---@param step ensure.Step
---@return integer  the last N; 0: there is none
local function last_made(step)
  local count = 0
  while step:recall("image " .. count + 1) do count = count + 1 end
  return count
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
---@param step ensure.Step
---@param before ensure.ContainerBefore
---@param verb string
---@return ensure.SeenContainer?  the old one
function Container:put_back(step, before, verb)
  local now, old = self:find(self.name), before.id and self:find(before.id) or nil
  local is_other = now and now.id ~= before.id
  if before.id and not old then
    self:fail("ensure.no_backup", verb, ("the old container %s was deleted"):format(before.id:sub(1, 12)))
  end
  if now and is_other then
    -- In a plan, the undo of a later step has not yet put back the container of this one.
    if not is_own(step, now) and not (native.is_plan() and native.planned_changes() > 0) then
      self:fail("ensure.changed", verb, "somebody else has replaced it since the step; rename the present one")
    end
    if is_running(now) then now.handle:stop { grace = self.options.grace } end
    now.handle:delete()
  end
  if old and old.name ~= self.name then old.handle:rename(self.name) end
  if old and settings.restart_policy(old.inspected.HostConfig) ~= before.restart then
    old.handle:update { restart = before.restart }
  end
  return old
end

--- Makes a container with only the step's settings. The calls are those that Container:recreate makes.
---@param old ensure.SeenContainer?
---@return any
function Container:create(old)
  if old and is_running(old) then old.handle:stop { grace = self.options.grace } end
  if old and settings.restart_policy(old.inspected.HostConfig) ~= "no" then old.handle:update { restart = "no" } end
  if old and old.name == self.name then old.handle:rename(self.name .. ".old-" .. old.id:sub(1, 12)) end
  return self.engine:create(settings.for_create(self.name, self.options, old and old.inspected))
end

--- Brings what an earlier attempt has left to a state from which the step can continue.
---@param step ensure.Step
---@param before ensure.ContainerBefore
function Container:tidy(step, before)
  local now = self.now
  local is_new = now and now.id ~= before.id
  -- Container:recreate connects the networks after the creation, so one that it has not started may be incomplete.
  -- It also copies the restart policy, which the old one may have lost already.
  local is_cut_off = step:recall("recreates") and not (now and is_new and now.inspected.State.Status ~= "created")
  if is_cut_off or is_new and self.changes[1] then
    self:put_back(step, before, "replace")
    self:check(step)
  end
end

function Container:pull()
  local options = self.options
  local login = { user = options.user, password = options.password }
  -- This finds a wrong name or login. An earlier change may load the image instead.
  if native.is_plan() and native.planned_changes() == 0 then self.engine:registry_digest(options.image, login) end
  login.on_progress = native.internal("ensure/fetch").progress("pull " .. options.image, native.step_path())
  self.engine:pull(options.image, login)
  self.has_pulled = true
  if not native.is_plan() then self:compare() end
end

---@param step ensure.Step
function Container:apply(step)
  local options, now = self.options, self.now
  if native.is_plan() then
    native.internal("plan/notes").steps[step.path].title = text.join(": ", "container " .. self.name,
      not now and "create from " .. options.image or self.changes[1] and table.concat(self.changes, ", "))
  end
  if self.needs_pull then self:pull() end
  local before = step:remember("container", now and { id = now.id, was_running = is_running(now),
    was_healthy = health_of(now) ~= "unhealthy" and now.inspected.State.Status == "running",
    restart = settings.restart_policy(now.inspected.HostConfig) } or { was_running = false })
  if not native.is_plan() then self:tidy(step, before) end
  now = self.now
  local handle, needs_start = now and now.handle, not now or not is_running(now)
  if not now or self.changes[1] then
    local last, image = last_made(step), native.sha256(options.image)
    if step:recall("id " .. last) or step:recall("image " .. last) ~= image then
      step:remember("image " .. last + 1, image)
    end
    if now and not self.needs_creation then
      step:remember("recreates", true)
      handle, needs_start = handle:recreate { image = options.image, env = options.env, start = true, keep_old = true,
        grace = options.grace }, false
    else
      handle, needs_start = self:create(now or before.id and self:find(before.id) or nil), true
    end
  end
  if not native.is_plan() and (not now or self.changes[1] or is_own(step, now)) then
    step:remember("id " .. last_made(step), handle:inspect().Id)
  end
  if needs_start then handle:start() end
  if native.is_plan() then
    local is_waiting = now and not self.changes[1] and not needs_start and (health_of(now) or "healthy") ~= "healthy"
    if is_waiting then native.plan_remark(step.path, "waits until the container is healthy") end
    return
  end
  self:await(handle, "start")
  self:compare()
  if self.changes[1] then
    self:fail("ensure.failed", "change", "this had no effect: " .. table.concat(self.changes, ", "))
  end
  step:remember("verified", true)
end

---@param step ensure.Step
function Container:undo(step)
  local before = step:recall("container")
  local old = before and self:put_back(step, before, "restore")
  if not old then return end
  if before.was_running and not is_running(old) then old.handle:start() end
  if not before.was_running and is_running(old) then old.handle:stop { grace = self.options.grace } end
  if before.was_healthy and not native.is_plan() then self:await(old.handle, "restore") end
end

---@param step ensure.Step
---@return boolean
---@return string?
function Container:is_undone(step)
  local before = step:recall("container")
  if not before then return true end
  local now = self:find(self.name)
  if not now then return not before.id, "it does not exist" end
  -- A container that was crashing before may have ended again.
  local has_state = is_running(now) == before.was_running or before.was_running and not before.was_healthy
  return now.id == before.id and has_state and settings.restart_policy(now.inspected.HostConfig) == before.restart,
    now.inspected.State.Status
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
    undo = function(step) self:undo(step) end, is_undone = function(step) return self:is_undone(step) end })
end
