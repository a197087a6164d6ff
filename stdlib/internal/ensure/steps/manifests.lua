-- ensure.manifests: Kubernetes objects are applied, and their workloads are rolled out. Cluster:apply records what
-- Cluster:undo_apply needs; this step adds the waits, and the list of objects, so that an undo needs no manifest.
local native = ...

local jobs = native.internal("ensure/steps/manifest_jobs")
local make_step = native.internal("ensure/step")
local obstacles = native.internal("process/obstacles")
local ready_steps = native.internal("process/ready_steps")
local step_kind = native.internal("step_kind")
local target_of = native.internal("ensure/handle_target")
local text = native.internal("front/text")
local waiting = native.internal("waiting")

--- An object of the manifest, as the journal has it.
---@class ensure.AppliedObject
---@field apiVersion string
---@field kind string
---@field metadata { name: string, namespace: string? }
---@field was_rolled_out boolean?
---@field is_new_job boolean?
---@field is_lost boolean?  an undo cannot revert all that the step changes in it

---@class ensure.Manifests
---@field cluster any
---@field target ensure.Target
---@field manifest any
---@field options table
---@field documents table[]?  those of the manifest that the step applies
---@field objects ensure.AppliedObject[]
---@field failed_job ensure.AppliedObject?  it had failed before the step
---@field obstacles table<ensure.AppliedObject, string>  why an undo would not revert the change of an object
local Manifests = {}
Manifests.__index = Manifests

local WORKLOADS = { Deployment = true, StatefulSet = true, DaemonSet = true }

---@param object ensure.AppliedObject
---@return string
local function name_of(object) return object.kind:lower() .. "/" .. object.metadata.name end

---@param object ensure.AppliedObject
---@return string
local function key_of(object) return (object.metadata.namespace or "") .. "/" .. name_of(object) end

---@param object ensure.AppliedObject
---@return table
local function document_of(object)
  return { apiVersion = object.apiVersion, kind = object.kind, metadata = object.metadata }
end

--- The events of a Helm hook that belongs to no installation or upgrade; nil for any other object.
---@param document table
---@return string?
local function other_helm_events(document)
  local annotations = document.metadata.annotations
  local events = type(annotations) == "table" and annotations["helm.sh/hook"]
  if type(events) ~= "string" or events:lower():find("install") or events:lower():find("upgrade") then return nil end
  return events
end

--- Reads the manifest once, and drops Helm's delete, rollback and test hooks from it. A manifest with nothing else
--- is kept whole, because the script has then chosen these hooks, such as a chart's test.
---@return table[]
function Manifests:read()
  if self.documents then return self.documents end
  local all, documents, hooks = native.internal("k8s/changes/manifests").read(self.manifest), {}, {}
  for _, document in ipairs(all) do
    local events = other_helm_events(document)
    table.insert(events and hooks or documents, events and ("%s/%s (%s)"):format(document.kind:lower(),
      document.metadata.name or document.metadata.generateName, events) or document)
  end
  if not documents[1] then
    documents = all
  elseif hooks[1] then
    native.log("info", "these Helm hooks are left out, because they are not part of an installation: "
      .. table.concat(hooks, ", "))
    self.manifest = documents
  end
  self.documents = documents
  return documents
end

---@return table  ApplyOptions
function Manifests:apply_options()
  local options = self.options
  return { namespace = options.namespace, manager = options.manager, take_over = options.take_over,
    force = options.force }
end

---@param object ensure.AppliedObject
---@return any  nil: it does not exist, or the step does not wait for it
function Manifests:workload(object)
  local is_workload = WORKLOADS[object.kind] and text.starts(object.apiVersion, "apps/")
  if not self.options.wait or not is_workload then return nil end
  return self.cluster:find_workload(name_of(object), { namespace = object.metadata.namespace })
end

---@param step ensure.Step
---@return boolean
---@return string?
function Manifests:check(step)
  local documents, open = self:read(), {}
  -- An earlier change of the plan may bring a namespace or a kind, which only Cluster:apply takes into account.
  local is_foreseeable = not native.is_plan() or native.planned_changes() == 0
  local results = waiting.try(function() return self.cluster:diff(self.manifest, self:apply_options()) end,
    is_foreseeable and {} or { "k8s.not_found", "k8s.no_kind" })
  self.objects, self.obstacles, self.leftovers, self.failed_job = {}, {}, {}, nil
  if not results then return false, "it needs an earlier change" end
  for i, result in ipairs(results) do
    local document = documents[i]
    local object = { apiVersion = document.apiVersion, kind = document.kind,
      metadata = { name = result.name, namespace = result.namespace } }
    self.leftovers[object] = result.leftovers
    local workload = result.action ~= "created" and self:workload(object)
    object.was_rolled_out = workload and workload:status().rolled_out or nil
    object.is_lost = result.action == "configured" and result.no_undo ~= nil or nil
    self.obstacles[object] = result.no_undo
    local job = self.options.wait and result.action ~= "created" and jobs.state(self.cluster, object)
    if job == "failed" then self.failed_job = object end
    object.is_new_job = result.action == "created" and jobs.is_job(object) or nil
    open[#open + 1] = result.action ~= "unchanged" and name_of(object) .. " differs"
      or job == "failed" and name_of(object) .. " has failed"
      or job == "running" and name_of(object) .. " is running"
      or workload and not object.was_rolled_out and name_of(object) .. " is not rolled out" or nil
    self.objects[i] = object
  end
  -- An interrupted attempt has yet to see the old pods end.
  local is_unverified = step:recall("objects 1") and not step:recall("verified")
  return not open[1] and not is_unverified, open[1]
end

--- A rollout in progress is no difference, and neither is a Job that its time to live has removed.
---@return boolean
---@return string?
function Manifests:compare()
  local documents = self:read()
  local open = text.map(self.cluster:diff(self.manifest, self:apply_options()), function(result, i)
    local document, is_missing = documents[i], result.action == "created"
    local has_expired = is_missing and document.kind == "Job" and (document.spec or {}).ttlSecondsAfterFinished
    return result.action ~= "unchanged" and not has_expired
      and ("%s/%s %s"):format(document.kind:lower(), result.name, is_missing and "does not exist" or "differs")
  end)
  return not open[1], table.concat(open, ", ")
end

--- The objects of all attempts; the manifest may have been edited between them.
---@param step ensure.Step
---@return ensure.AppliedObject[]
---@return integer  the number of records
local function recorded(step)
  local objects, by_key, count = {}, {}, 0
  while step:recall("objects " .. count + 1) do
    count = count + 1
    for _, object in ipairs(step:recall("objects " .. count)) do
      local first = by_key[key_of(object)]
      if first then first.is_lost = true else objects[#objects + 1], by_key[key_of(object)] = object, object end
    end
  end
  return objects, count
end

--- Says what a rollback will not revert. A new namespace or volume that stays is no loss, so only the plan names it.
---@param step ensure.Step
function Manifests:report_obstacles(step)
  local sentences = {}
  for _, object in ipairs(self.objects) do
    local obstacle = self.obstacles[object]
    if obstacle and obstacle:find(native.internal("k8s/changes/kept_secrets").NOT_IN_FLEET, 1, true) then
      self.target:fail("ensure.refused", "change " .. name_of(object), "a rollback could not restore its secret values,"
        .. " because the pods of a fleet keep no files; apply this manifest in a run without --on")
    end
    sentences[#sentences + 1] = obstacle and ("a rollback %s %s: %s"):format(
      object.is_lost and "cannot restore" or "does not delete", name_of(object), obstacle)
    if object.is_lost then self.target:warn(sentences[#sentences]) end
    sentences[#sentences + 1] = object.is_new_job
      and ("a rollback deletes %s, but does not undo its work"):format(name_of(object)) or nil
  end
  if sentences[1] and native.is_plan() then
    local note = native.internal("plan/notes").steps[step.path]
    note.irreversible, note.restores_part = table.concat(sentences, "; "), true
  end
end

---@param step ensure.Step
function Manifests:apply(step)
  if self.failed_job then jobs.raise_failure(self.cluster, self.failed_job) end
  for i, object in ipairs(self.objects) do
    if self.options.wait and object.is_new_job then jobs.check_ttl(self.target, self:read()[i]) end
    if self.leftovers[object] then
      self.target:fail("ensure.refused", "change " .. name_of(object), ("it would keep fields that `kubectl apply` set "
        .. "and this manifest lacks: %s. To remove them, run `kubectl apply` with this manifest once. To keep them, "
        .. "add them to it, or give a partial manifest a `manager` of its own"):format(self.leftovers[object]))
    end
  end
  self:report_obstacles(step)
  local known, count = recorded(step)
  local by_key = {}
  for _, object in ipairs(known) do by_key[key_of(object)] = object end
  -- An object is recorded once, and once more if only a later attempt loses its old state.
  local added = text.map(self.objects, function(object)
    local first = by_key[key_of(object)]
    return (not first or object.is_lost and not first.is_lost) and object
  end)
  if added[1] then step:remember("objects " .. count + 1, added) end
  local changes = native.planned_changes()
  self.cluster:apply(self.manifest, self:apply_options())
  if native.is_plan() then
    if changes == 0 and native.planned_changes() == 0 then native.plan_remark(step.path, "waits for the rollout") end
    return
  end
  -- First, because a finished Job may be deleted during a long rollout.
  if self.options.wait then jobs.await(self.target, self.objects, self.options.timeout) end
  for _, object in ipairs(self.objects) do
    local workload = self:workload(object)
    if workload then workload:wait_rolled_out { timeout = self.options.timeout, patience = self.options.patience } end
  end
  step:remember("verified", true)
end

--- A StatefulSet does not replace a pod that has never become ready, so such a pod of the step is deleted.
---@param object ensure.AppliedObject
---@param workload any
function Manifests:await_old(object, workload)
  local how = { timeout = self.options.timeout, patience = self.options.patience }
  local _, failure = waiting.try(function() return workload:wait_rolled_out(how) end, { "k8s.rollout_failed" })
  if not failure then return end
  local blocking = text.map(object.kind == "StatefulSet" and (failure.detail or {}).pods or {}, function(pod)
    return pod.problem:find("^of an earlier template, and blocks") and pod.name
  end)
  if not blocking[1] then error(failure, 0) end
  for _, name in ipairs(blocking) do self.cluster:pod(name, { namespace = object.metadata.namespace }):delete() end
  workload:wait_rolled_out(how)
end

--- Restores every object that can be restored, before it raises for one that cannot.
---@param step ensure.Step
function Manifests:undo(step)
  local objects, refusal, is_partial = recorded(step), nil, false
  for i = #objects, 1, -1 do
    local object = objects[i]
    local kept, failure = waiting.try(function()
      return self.cluster:undo_apply(document_of(object), { manager = self.options.manager })
    end, { "k8s.conflict" })
    refusal = refusal or failure
    if kept ~= nil then is_partial = true end
  end
  if refusal then error(refusal, 0) end
  for _, object in ipairs(native.is_plan() and {} or objects) do
    local workload = object.was_rolled_out and self:workload(object)
    -- What the rollback keeps may break the pods for good, and then no repetition would finish this undo.
    local _, failure = waiting.try(function() return workload and self:await_old(object, workload) end,
      is_partial and { "k8s.rollout_failed" } or {})
    if failure then
      obstacles.cannot_restore(("the pods of %s on %s"):format(name_of(object), self.target.name), failure.message)
    end
  end
end

--- The steps of this kind whose undos have sent changes after the undo of that step. They may share its objects.
---@param path string
---@return string[]
local function undone_after(path)
  local own = native.step_state(step_kind.undo_of(path))
  return text.map(own and ready_steps.all or {}, function(ready)
    local state = ready.kind == "manifests" and native.step_state(step_kind.undo_of(ready.step.path))
    return state and state.changed and state.last_change > (own.changed and own.last_change or own.first_begun)
      and ready.step.path
  end)
end

--- Reads whether each object is as it was before the step.
---@param step ensure.Step
---@return boolean
---@return string?
---@return boolean?  true: it is unknown
function Manifests:is_restored(step)
  local undo_apply, unknown = native.internal("k8s/changes/undo_apply"), nil
  local later = undone_after(step.path)
  for _, object in ipairs((recorded(step))) do
    if object.is_lost then
      unknown = "a rollback cannot restore all of " .. name_of(object)
    elseif not undo_apply.is_restored(self.cluster, document_of(object), self.options.manager, step.path, later) then
      return false, name_of(object) .. " is not as it was before the step"
    end
  end
  return not unknown, unknown, unknown ~= nil
end

---@param cluster any
---@param name string
---@param manifest any
---@param options table  EnsureManifestsOptions
---@return table  StepResult
return function(cluster, name, manifest, options)
  local self = setmetatable({ cluster = cluster, target = target_of(cluster), manifest = manifest, options = options },
    Manifests)
  local has_undone = false
  return make_step(self.target, "manifests " .. name, { name = options.name }, { subject = "manifests " .. name,
    check = function(step) return self:check(step) end, apply = function(step) self:apply(step) end,
    compare = function() return self:compare() end, is_as_before = function(step) return self:is_restored(step) end,
    undo = function(step)
      self:undo(step)
      has_undone = not native.is_plan()
    end,
    is_undone = function(step)
      if not step:recall("objects 1") then return true end
      -- Until then the undo has to run, for its waits. It compares each object itself, and can be repeated.
      if not (native.step_state(step_kind.undo_of(step.path)) or {}).finished then return has_undone end
      return self:is_restored(step)
    end })
end
