-- The pods of a fleet in their cluster: starts them, finds the one for a shard, and knows when a shard has ended there.
local native = ...

local handles = native.internal("k8s/handles")
local job = native.internal("fleet/job")
local k8s_pods = native.internal("k8s/pods/pod")
local pod_status = native.internal("k8s/pods/pod_status")
local requests = native.internal("k8s/connection/requests")
local change = native.internal("k8s/changes/change")
local waiting = native.internal("waiting")

local raw_pcall, raw_error = native.pcall, error

local LEASE = native.fleet_terms().lease
local FIRST_WITH_INDEXES = 22
local LIST_LASTS = 0.25

local Pods = {}
Pods.__index = Pods

local pods = {}

local function fail(code, text) raw_error(native.new_error(code, text), 0) end

-- An exec over WebSocket is a GET, so the server asks for `get`, where the older protocol of kubectl needs `create`.
local RIGHTS = { { "create", "jobs" }, { "get", "jobs" }, { "list", "jobs" }, { "delete", "jobs" }, { "get", "pods" },
  { "list", "pods" }, { "create", "pods/exec" }, { "get", "pods/exec" } }

--- Connects, and raises for all that can be known before a pod starts. Sets `options.namespace`.
function pods.connect(options, folders)
  local context = options.on:match("^k8s:(.+)$")
  local cluster = native.globals.require("k8s").connect { context = context, namespace = options.namespace }
  options.namespace = handles.state_of(cluster).namespace
    or fail("usage.option", ("the context %s has no namespace; choose one with --namespace"):format(context))
  local self = setmetatable({ cluster = cluster, places = {}, listed = {}, listed_at = -math.huge, removed = {} },
    Pods)
  self.template, self.container = job.pod(options, folders)
  self.is_indexed = cluster:version().minor >= FIRST_WITH_INDEXES
  local lacking = {}
  for _, right in ipairs(RIGHTS) do
    if not cluster:can(right[1], right[2]).allowed then lacking[#lacking + 1] = right[1] .. " " .. right[2] end
  end
  if #lacking == 0 then return self end
  fail("fleet.refused", ("the user of %s may not %s in the namespace %s"):format(context, table.concat(lacking, ", "),
    options.namespace))
end

--- True for an error after which the same or another pod may serve.
function pods.may_pass(failure)
  if native.is_stop(failure) or not native.is_error(failure) then return false end
  for _, code in ipairs { "fleet.lost", "k8s.unreachable", "k8s.connection_lost", "k8s.timeout", "k8s.busy",
    "k8s.server", "k8s.not_found", "k8s.not_running", "k8s.cannot_start" } do
    if failure.code == code then return true end
  end
  return false
end

--- Starts a pod for each of the shards with these numbers.
function Pods:start(run_id, round, numbers)
  local name = ("opshost-%s-%d"):format(run_id, round)
  self.name, self.has_had_pod = name, false
  if self.is_indexed then self.cluster:create(job.manifest(name, run_id, self.template, #numbers)) end
  for i, number in ipairs(numbers) do
    self.places[number] = self.is_indexed and { job = name, index = tostring(i - 1) } or { job = name .. "-" .. number }
    if not self.is_indexed then self.cluster:create(job.manifest(self.places[number].job, run_id, self.template)) end
  end
end

--- Deletes all Jobs of the run, with their pods.
function Pods:delete(run_id)
  for _, document in ipairs(self.cluster:objects("jobs", { labels = { [job.RUN_LABEL] = run_id } })) do
    local found = self.cluster:find_object("jobs", document.metadata.name)
    if found then found:delete { dependents = "background" } end
  end
end

--- The pods of the run. All shards share one recent list; an old one only has pods that are gone by now.
function Pods:list(run_id)
  if native.now() - self.listed_at > LIST_LASTS or not self.has_list then
    self.listed_at = native.now()
    self.listed = self.cluster:objects("pods", { labels = { [job.RUN_LABEL] = run_id } })
    self.has_list = true
  end
  return self.listed
end

function Pods:state_of(document)
  for _, status in ipairs(document.status and document.status.containerStatuses or {}) do
    if status.name == self.container.name then return status.state or {} end
  end
  return {}
end

local HOPELESS = { ImagePullBackOff = true, ErrImageNeverPull = true, InvalidImageName = true,
  CreateContainerConfigError = true, CreateContainerError = true, RunContainerError = true }
-- Dismissed, killed, deleted.
local ORDINARY_ENDS = { [0] = true, [137] = true, [143] = true }

local function cannot_run(state)
  return state.terminated and not ORDINARY_ENDS[state.terminated.exitCode]
    or state.waiting and HOPELESS[state.waiting.reason]
end

function Pods:check_can_run(document)
  local status = document.status or {}
  local is_hopeless = cannot_run(self:state_of(document))
  -- The container waits for the init containers. One that stays beside it is restarted, or ends with the pod.
  for i, one in ipairs(status.initContainerStatuses or {}) do
    local state, is_sidecar = one.state or {}, (document.spec.initContainers[i] or {}).restartPolicy == "Always"
    is_hopeless = is_hopeless or not (is_sidecar and state.terminated) and cannot_run(state)
  end
  if document.metadata.deletionTimestamp or not is_hopeless then return end
  fail("fleet.image", ("the pod %s does not run `%s shard wait`: %s"):format(document.metadata.name,
    self.container.command[1], pod_status.of(document).problem or "it has ended"))
end

--- Deletes a pod that only its sidecars keep running. Its Job would not replace it.
function Pods:remove_if_dead(document)
  local metadata = document.metadata
  local is_dead = #document.spec.containers > 1 and self:state_of(document).terminated
    and document.status.phase ~= "Failed" and document.status.phase ~= "Succeeded"
  if not is_dead or metadata.deletionTimestamp or self.removed[metadata.uid] then return end
  local _, refusal = waiting.try(function()
    k8s_pods.handle(handles.state_of(self.cluster), document):delete()
  end, { "k8s.forbidden" })
  if refusal then
    fail("fleet.no_pod", ("opshost has ended in the pod %s, which a sidecar keeps running, and the user may not delete "
      .. "pods"):format(metadata.name))
  end
  self.removed[metadata.uid] = true
end

-- A quota or a policy that refuses the pods shows only in the events of the Job.
function Pods:refusal_of(place)
  local events = waiting.try(function()
    return self.cluster:objects("events", { fields = "reason=FailedCreate,involvedObject.name=" .. place.job })
  end, { "k8s.forbidden" })
  return events and events[1] and ("no pod can be created: %s (Job %s)"):format(events[1].message or "?", place.job)
end

function Pods:why_none(place)
  place.asked_at = place.asked_at or native.now()
  if native.now() - place.asked_at > 2 then place.asked_at, place.refusal = native.now(), self:refusal_of(place) end
  -- Else the quota may have room when another shard has ended.
  if place.refusal and not self.has_had_pod then fail("fleet.no_pod", place.refusal) end
  return place.refusal or "no pod yet (Job " .. place.job .. ")"
end

--- The pod that can serve the shard now: { name, uid }. Else nil, and what is seen.
function Pods:find(run_id, number)
  local place, seen = self.places[number], nil
  for _, document in ipairs(self:list(run_id)) do
    local metadata = document.metadata
    local index = (metadata.annotations or {})["batch.kubernetes.io/job-completion-index"]
    self.has_had_pod = self.has_had_pod or metadata.labels["job-name"]:sub(1, #self.name) == self.name
    if metadata.labels["job-name"] == place.job and index == place.index then
      -- Once the image has worked, a pod that fails has other reasons, such as the reboot of its node.
      if not self.has_served then self:check_can_run(document) end
      local is_running = self:state_of(document).running and not metadata.deletionTimestamp
      if is_running then return { name = metadata.name, uid = metadata.uid } end
      self:remove_if_dead(document)
      seen = ("%s (pod %s)"):format(pod_status.of(document).problem or "its pod has ended", metadata.name)
    end
  end
  return nil, seen or self:why_none(place)
end

--- True if no shard can still run in that pod; else false, and what is seen. `last_word`: when it last heard from us.
function Pods:has_ended(run_id, pod, last_word)
  for _, document in ipairs(self:list(run_id)) do
    if document.metadata.uid == pod.uid then
      if self:state_of(document).terminated then return true end
      local is_idle, failure = raw_pcall(function()
        self.cluster:pod(pod.name):read({ self.container.command[1], "shard", "idle" },
          { container = self.container.name, timeout = LEASE * 1.5 })
      end)
      if is_idle then return true end
      if not pods.may_pass(failure) and failure.code ~= "k8s.exit" then raw_error(failure, 0) end
      return false, ("the shard may still run in the pod %s, which does not respond: %s"):format(pod.name,
        failure.message)
    end
  end
  -- A pod that is deleted by force is gone from the list before its programs have ended.
  return native.now() > last_word + LEASE * 1.25, ("the pod %s is gone, and its lease has not expired"):format(pod.name)
end

--- Runs the process of a shard in the pod, and returns how it ended: bindings/k8s/shard.hpp.
function Pods:serve(pod, process, on_event)
  local handle = self.cluster:pod(pod.name)
  local object = handles.state_of(handle)
  change.admit(object)
  return requests.send(object.cluster, "serve", handle, process,
    { container = self.container.name, on_event = on_event })
end

return pods
