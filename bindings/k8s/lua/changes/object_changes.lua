-- set, patch, edit and delete: of every object.
local native = ...

local change = native.internal("k8s/changes/change")
local documents = native.internal("k8s/documents")
local handles = native.internal("k8s/handles")
local module = native.internal("k8s/records")
local nulls = native.internal("k8s/changes/nulls")
local objects = native.internal("k8s/objects")
local preview = native.internal("k8s/changes/preview")
local set_lists = native.internal("k8s/changes/set_lists")
local step_kind = native.internal("step_kind")
local waiting = native.internal("waiting")

local raw_pcall, raw_error = native.pcall, error

local object_changes = {}

-- set and patch -------------------------------------------------------------------------------------------------------

module.record("SetOptions", "Options for setting fields", {
  { "lists", '"replace"|"merge"',
    "replace: a given list replaces the old one; merge: strategic merge by key, such as the `name` of containers, only "
      .. "for built-in kinds. Default: merge; for a custom resource replace, unless a list would lose named entries" },
  { "timeout", "duration", "default: the connection's" },
})

--- Merges fields into an object.
function object_changes.set(self, fields, options)
  local object = handles.state_of(self)
  local more = (options.lists == "merge" or options.timeout)
    and { lists = options.lists == "merge" and "merge" or nil, timeout = options.timeout } or nil
  change.send(self, "set", documents.for_server(fields, object.kind, object.name), more)
end

local function set(self, fields, options)
  local object = handles.state_of(self)
  change.admit(object)
  fields = documents.with_deleted_keys(fields, object.kind)
  local has_lists = set_lists.are_in(fields)
  if has_lists then set_lists.note(self) end
  if options.lists or not has_lists or not set_lists.should_merge(self, fields) then
    return object_changes.set(self, fields, options)
  end
  local body = documents.for_server(fields, object.kind, object.name)
  local more = { lists = "merge", timeout = options.timeout }
  if not native.is_plan() then
    native.internal("process/frame").scoped({ filled = { "lists" } }, change.send, self, "set", body, more)
    return
  end
  -- A plan has the call without `lists`, because a value that only the run knows may be a list.
  local diff = preview.text(self, "set", body, more)
  change.transmit(self, "set", body, options.timeout and { timeout = options.timeout })
  native.plan_diff(diff)
end

module.record("PatchOptions", "How long to wait", {
  { "timeout", "duration", "default: the connection's" },
})

local function patch(self, operations, options)
  local object = handles.state_of(self)
  set_lists.note(self)
  change.send(self, "patch", documents.operations_for_server(operations, object.kind, object.name),
    options.timeout and { timeout = options.timeout } or nil)
end

-- edit ----------------------------------------------------------------------------------------------------------------

-- Others may change the object between our read and our write.
local EDITS = 5

module.record("EditResult", "The result of an edit", {
  { "changed", "boolean", "false: the document needed no change, so nothing was written", required = true },
  { "diff", "string", "the diff in the format of `diff -u`; nil without differences" },
})

local function edited(self, fn)
  local document = objects.document(self, documents.has_nulls(handles.state_of(self).kind) and { keep_nulls = true }
    or nil)
  local copy, with_nulls = nulls.hide(document)
  local result = fn(copy)
  if type(result) ~= "table" then
    raw_error(native.new_error("usage.argument", "edit: the function returned " .. type(result)
      .. ", not the new document (a missing return?)"), 0)
  end
  result = with_nulls(result)
  return not documents.same(document, result) and result or nil
end

-- Unrepeatable, because the function would be applied to its own result. Returns nil and the conflict if somebody has
-- changed the object.
local function write(self, body)
  return waiting.try(function()
    native.push_scope { edits = true }
    local ok, failure = raw_pcall(change.send, self, "replace", body)
    native.pop_scope()
    if not ok then raw_error(failure, 0) end
    return true
  end, { "k8s.conflict" })
end

local function edit(self, fn)
  local object = handles.state_of(self)
  change.admit(object)
  set_lists.note(self)
  for attempt = 1, EDITS do
    local document = edited(self, fn)
    if not document then return { changed = false } end
    -- With its version, which the server compares.
    local body = change.body(documents.for_server(document, object.kind), "the edited " .. object.kind.kind:lower())
    local before = not native.is_plan() and preview.current(self)
    local written, failure = write(self, body)
    if written then
      -- The change is made: a failure of this look must not pass for one of the edit.
      local after = before and waiting.try(function() return preview.current(self) end, { "k8s.*" })
      local diff = after and documents.difference(before, after, handles.name_of(object))
      return { changed = true, diff = diff ~= "" and diff or nil }
    end
    if attempt == EDITS then raw_error(failure, 0) end
  end
end

-- delete --------------------------------------------------------------------------------------------------------------

module.record("DeleteOptions", "Options for deleting an object", {
  { "dependents", '"background"|"foreground"|"keep"',
    "cascading deletion: its dependents are deleted after it, before it, or kept; default: background" },
  { "grace", "duration", "for a pod: termination grace period; default: its own" },
  { "again", "boolean", "true: also delete it if an earlier attempt of the step has deleted an object with its name" },
  { "timeout", "duration", "default: the connection's" },
})

local POLICIES = { background = "Background", foreground = "Foreground", keep = "Orphan" }
-- Without a policy the server keeps the dependents of these, and deletes those of all other kinds in the background.
local ORPHANING = { ["batch/jobs"] = true, ["batch/cronjobs"] = true, ["/replicationcontrollers"] = true }

-- In seconds, for a pod without terminationGracePeriodSeconds.
local DEFAULT_GRACE = 30

--- The server passes `grace` on to no dependents. An undo or a clean-up deletes the object all the same.
local function check_grace(self, options)
  local object = handles.state_of(self)
  if not options.grace or object.kind.group == "" and object.kind.name == "pods" then return end
  if step_kind.reverts(native.step_path() or "") then return end
  local text = "`grace` has no effect on " .. handles.name_of(object)
  local has_pods = (object.kind.group == "apps" or object.kind.group == "batch") and options.dependents ~= "keep"
  local spec = has_pods and (preview.current(self, "show") or {}).spec or {}
  local template = (spec.jobTemplate and spec.jobTemplate.spec or spec).template
  local own = template and (template.spec.terminationGracePeriodSeconds or DEFAULT_GRACE)
  local reason = (not own or own >= options.grace) and "only pods have a grace period; leave it out"
    or ('its pods would be killed after their own %s. Delete it with dependents = "keep", then delete its pods with '
      .. "`grace`"):format(native.duration_text(own))
  raw_error(native.new_error("usage.argument", text .. ": " .. reason, { target = object.cluster.name }), 0)
end

--- Deletes what the handle was made for. An object that is gone, or has another one in its place, needs no change.
function object_changes.delete(self, options)
  local object = handles.state_of(self)
  change.admit(object)
  if not options.again and change.has_come_back(object) then return end
  check_grace(self, options)
  local dependents = options.dependents or ORPHANING[object.kind.group .. "/" .. object.kind.name] and "background"
  local body = change.body({
    apiVersion = "v1", kind = "DeleteOptions", propagationPolicy = POLICIES[dependents],
    gracePeriodSeconds = change.grace(options),
    preconditions = object.uid and { uid = object.uid } or nil,
  }, change.which(object, options))
  local _, failure = waiting.try(function()
    change.send(self, "delete", body, options.timeout and { timeout = options.timeout } or nil)
    return true
  end, { "k8s.not_found", "k8s.conflict" })
  if not failure or failure.code == "k8s.not_found" then return end
  local now = preview.current(self)
  if now and now.metadata.uid == object.uid then raw_error(failure, 0) end
end

-- Declarations --------------------------------------------------------------------------------------------------------

local RAISES = module.raises("k8s.not_found", "k8s.invalid", "k8s.conflict", "k8s.no_context", "k8s.no_namespace",
  "k8s.other_cluster")

for _, type_name in ipairs { "Object", "Workload", "Pod", "Node" } do
  local function method(spec)
    spec.waits, spec.timeout, spec.raises = true, "60s", RAISES
    module.method(type_name, spec)
  end
  method { "set",
    params = { { "fields", "any", "{ spec = { replicas = 3 } }; ops.null deletes a field" },
      { "options", "SetOptions?", "what happens to lists" } },
    effect = "change",
    repeatable = true,
    doc = "Set some of its fields, and keep the others. Like `kubectl patch`, it merges lists such as `containers` and "
      .. '`env` by their keys; give lists = "replace" to remove entries',
    run = set,
  }
  method { "patch",
    params = { { "operations", "any[]", "{ { op = \"test\", path = \"/spec/replicas\", value = 2 }, ... }, RFC 6902" },
      { "options", "PatchOptions?", "the timeout" } },
    effect = "change",
    doc = "Apply a JSON patch: all its operations, or none",
    run = patch,
  }
  method { "edit",
    params = { { "change", "function", "called as change(document), returns the new document" } },
    returns = "EditResult",
    effect = "change",
    doc = "Edit its document with a function; after a conflicting update, the object is read and "
      .. "edited again. A null of a custom resource looks like an absent field, and stays unless that is assigned",
    run = edit,
  }
  method { "delete",
    params = { { "options", "DeleteOptions?", "what happens to its dependents" } },
    effect = "destroy",
    repeatable = true,
    doc = "Delete it, but never a newer object with the same name; wait_gone waits until it is gone",
    run = object_changes.delete,
  }
end

return object_changes
