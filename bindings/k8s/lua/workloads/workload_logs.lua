-- Workload:logs: the logs of its pods, one after the other, or followed as their lines come.
--
-- When they are followed, a fiber reads the log of each pod, and another one watches for new pods. They go on between
-- two calls of the iterator. A deadline of the script ends them too, so each call begins those again that are not done.
local native = ...

local default_timeout = native.internal("default_timeout")
local documents = native.internal("k8s/documents")
local handles = native.internal("k8s/handles")
local kinds = native.internal("k8s/kinds")
local labels = native.internal("k8s/labels")
local module = native.internal("k8s/records")
local objects = native.internal("k8s/objects")
local pod_status = native.internal("k8s/pods/pod_status")
local pods = native.internal("k8s/pods/pod")
local preview = native.internal("k8s/changes/preview")
local requests = native.internal("k8s/connection/requests")
local waiting = native.internal("waiting")
local waits = native.internal("k8s/waits")
local watch = native.internal("k8s/watch")

local raw_pcall, raw_error = native.pcall, error

-- Lines that wait for the script. More make the pods wait.
local MOST = 1000
-- Seconds after which a fiber looks whether the script still has the iterator.
local LOOK = 30
-- The same for one that waits for a line, which has to ask for the log again afterwards.
local SILENCE = 300

-- Which container -----------------------------------------------------------------------------------------------------

--- As for kubectl: the named one, the pod's default, or the first.
local function container_of(document, options)
  return pods.container_of(document, options) or document.spec.containers[1].name
end

--- The status of a container that has written something, or may have; else nil.
local function started(document, container)
  local status = document.status or {}
  for _, list in ipairs { "containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses" } do
    for _, one in ipairs(status[list] or {}) do
      local state = one.state or {}
      if one.name == container and (state.running or state.terminated or (one.restartCount or 0) > 0) then
        return one
      end
    end
  end
end

--- Raises for a container that neither the template nor a pod has. Pods may have more: a webhook injects sidecars.
local function check_container(workload, container)
  local object, document, names, known = handles.state_of(workload), objects.document(workload), {}, {}
  local all = objects.list(object.cluster, kinds.named(object.cluster, "pods"),
    { namespace = object.namespace, labels = labels.query(document.spec.selector) })
  if #all == 0 then return end
  table.insert(all, 1, document.spec.template)
  for _, pod in ipairs(all) do
    for _, list in ipairs { "containers", "initContainers", "ephemeralContainers" } do
      for _, one in ipairs(pod.spec[list] or {}) do
        if not known[one.name] then names[#names + 1], known[one.name] = one.name, true end
      end
    end
  end
  if known[container] then return end
  requests.fail(object.cluster, "invalid", ("%s has no container %q%s; it has %s"):format(handles.name_of(object),
    container, native.nearest(container, names), table.concat(names, ", ")))
end

-- One after the other -------------------------------------------------------------------------------------------------

--- The lines of a pod's log. One that is gone or never started has none, which should not hide the others.
local function with_a_log(pod, options)
  local document, own = preview.current(pod, "read"), documents.copy(options)
  own.container = document and container_of(document, options)
  local status = document and started(document, own.container)
  local has_log = status and document.status.phase ~= "Failed" and not document.metadata.deletionTimestamp
    and (not options.previous or (status.lastState or {}).terminated)
  local lines, is_begun = pods.logs(pod, own), false
  local first, failure = waiting.try(lines, has_log and { "k8s.not_found" } or { "k8s.invalid", "k8s.not_found" })
  if failure then native.warn(handles.name_of(handles.state_of(pod)) .. ": " .. failure.message) end
  return function()
    if is_begun then return lines() end
    is_begun = true
    return first
  end
end

local function in_turn(self, options)
  local cluster, list, i, lines = handles.state_of(self).cluster, self:pods(), 0, nil
  return function()
    while true do
      local line = lines and lines()
      if line then
        line.pod = list[i].name
        return line
      end
      i = i + 1
      if not list[i] then return nil end
      local handle = pods.handle(cluster, { metadata = { name = list[i].name, namespace = list[i].namespace } })
      lines = with_a_log(handle, options)
    end
  end
end

-- Followed ------------------------------------------------------------------------------------------------------------

--- Runs fn() in a fiber until it returns, across the deadlines of the script. An error ends the whole.
local function keep_running(self, task)
  if task.is_running or task.is_done then return end
  task.is_running = true
  native.spawn(self.group, function()
    local ok, failure = raw_pcall(task.run)
    task.is_running, task.is_done = false, ok
    if not ok and not native.is_stop(failure) then self.failure = failure end
    self.came.ring()
  end)
end

--- Waits while there are too many lines. False: the script has dropped the iterator.
local function await_room(self, held)
  while held.iterator and self.last - self.taken >= MOST do
    waits.within(LOOK, native.wait_latch, self.room.latch, "room for more lines")
  end
  return held.iterator ~= nil
end

local function reader_of(self, held, document)
  -- Of a pod that came later, all is new.
  local options = { follow = true, container = container_of(document, self.options), timeout = SILENCE,
    since = not self.is_listed and self.options.since or nil, tail = not self.is_listed and self.options.tail or nil }
  local lines, name = pods.logs(pods.handle(self.cluster, document), options), document.metadata.name
  return function()
    while held.iterator do
      local line, failure = waiting.try(lines, { "k8s.timeout", "k8s.not_found" })
      if failure and failure.code == "k8s.not_found" then native.warn(failure.message) end
      if not line and (not failure or failure.code == "k8s.not_found") then return end
      if line then
        line.pod = name
        self.last = self.last + 1
        self.lines[self.last] = line
        self.came.ring()
        await_room(self, held)
      end
    end
  end
end

--- Notes a change of the pods.
local function take(self, held, event)
  if event.type == "listed" then self.is_listed = true end
  if event.type == "listed" or event.type == "gap" then return end
  local document = event.object
  local uid = document.metadata.uid
  if event.type == "deleted" then
    self.there[uid] = nil
  elseif pod_status.owner(document) == self.owner then
    if not self.readers[uid] and started(document, container_of(document, self.options)) then
      self.readers[uid] = { run = reader_of(self, held, document) }
      keep_running(self, self.readers[uid])
    end
    -- A deleted pod may stay long after its log has ended.
    self.there[uid] = document.metadata.deletionTimestamp and "ending" or "staying"
  end
end

--- True if no line can come any more: the workload is gone, and its pods are deleted and read to their end.
local function is_over(self, workload)
  if not self.is_listed then return false end
  for _, state in pairs(self.there) do
    if state == "staying" then return false end
  end
  for uid, reader in pairs(self.readers) do
    if not reader.is_done then return false end
    if not self.there[uid] then self.readers[uid] = nil end
  end
  local now = preview.current(workload, "read")
  return not now or now.metadata.uid ~= self.uid
end

--- The next line, or nil at the end.
local function next_line(self, workload)
  local timeout = default_timeout.of_following(self.options)
  local give_up = native.now() + (timeout or math.huge)
  while true do
    local latch = self.came.latch  -- taken before the look, which may wait
    if self.failure then raw_error(self.failure, 0) end
    keep_running(self, self.watcher)
    for _, reader in pairs(self.readers) do keep_running(self, reader) end
    if self.taken < self.last then
      self.taken = self.taken + 1
      local line = self.lines[self.taken]
      self.lines[self.taken] = nil
      self.room.ring()
      return line
    end
    if is_over(self, workload) then return nil end
    local left = give_up - native.now()
    if left <= 0 then
      raw_error(native.new_error("k8s.timeout", ("no line of %s within %s"):format(handles.name_of(
        handles.state_of(workload)), native.duration_text(timeout)), { target = self.cluster.name }), 0)
    end
    waits.within(math.min(left, SILENCE), native.wait_latch, latch, "a line of the logs")
  end
end

local function follow(workload, options)
  local object, document = handles.state_of(workload), objects.document(workload)
  local self = {
    cluster = object.cluster, options = options, uid = document.metadata.uid,
    owner = object.kind.kind:lower() .. "/" .. object.name, group = native.group(),
    lines = {}, taken = 0, last = 0, there = {}, readers = {}, came = waits.new_signal(), room = waits.new_signal(),
  }
  -- The fibers must not keep the iterator, or they would never notice that nobody has it.
  local held = setmetatable({}, { __mode = "v" })
  local reader = watch.open(object.cluster, kinds.named(object.cluster, "pods"),
    { namespace = object.namespace, labels = labels.query(document.spec.selector) })
  self.watcher = { run = function()
    while held.iterator do
      local came, event = waits.within(LOOK, reader.next, reader)
      if came then
        take(self, held, event)
        self.came.ring()
      end
    end
  end }
  local function iterator()
    -- No tail call: this frame may be the only reference to the iterator while it waits.
    local line = next_line(self, workload)
    return line
  end
  held.iterator = iterator
  return iterator
end

module.method("Workload", { "logs",
  params = { { "options", "LogOptions?", "which lines, and the timeout" } },
  returns = "function",
  returns_doc = "an iterator of lines: `text`, `time` and `pod`. Pods are read in turn. With `follow`, lines are "
    .. "returned as they arrive, also from new pods, until the workload is deleted",
  waits = true,
  raises = module.raises("k8s.not_found", "k8s.invalid", "k8s.timeout"),
  doc = "Iterate over the log lines of all its pods. Without `container`, it reads the default container, or else the "
    .. "first one",
  run = function(self, options)
    if options.container then check_container(self, options.container) end
    return (options.follow and follow or in_turn)(self, options)
  end,
})

return {}
