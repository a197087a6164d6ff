-- Changes of objects: only in a cluster that somebody named, and seen in a plan before.
local native = ...

local handles = native.internal("k8s/handles")
local identity = native.internal("k8s/connection/identity")
local module = native.internal("k8s/records")
local noted = native.internal("k8s/changes/noted")
local permissions = native.internal("k8s/connection/permissions")
local preview = native.internal("k8s/changes/preview")
local requests = native.internal("k8s/connection/requests")

local raw_pcall, raw_error = native.pcall, error
local hidden = native.hidden("k8s")

local change = {}

module.error("k8s.no_namespace", "a change has no explicit namespace",
  "name it in the call or in k8s.connect: { namespace = \"default\" }")

--- Raises unless this object of this cluster may be changed. `object` is the state of a handle.
function change.admit(object)
  local cluster = object.cluster
  if not cluster.is_named then
    requests.fail(cluster, "no_context", ("a change needs an explicit cluster. The current context is %s now, and may "
      .. "change at any time: write k8s.connect { context = %q }"):format(cluster.name, cluster.name))
  end
  if object.is_assumed then
    requests.fail(cluster, "no_namespace", ("no namespace was given for %s %s. If it is the one in %s, write { "
      .. "namespace = %q }"):format(object.kind.kind:lower(), object.name, object.namespace, object.namespace))
  end
  identity.confirm(cluster)
end

--- A long body, of which plans show only this name. The journal has all of it, but for secrets. `written`: the
--- same content as the script has spelled it, for journals and saved plans.
function change.body(content, name, written) return hidden.manifest(content, written or content, name) end

--- Which instance of an object is meant, and how it ends: "uid 41f3, grace 30s".
function change.which(object, options)
  if native.is_plan() and not object.uid then native.plan_differs("whoever has the name") end
  local parts = { object.uid and "uid " .. object.uid or "whoever has the name" }
  if options.dependents then parts[#parts + 1] = "dependents " .. options.dependents end
  if options.grace then parts[#parts + 1] = "grace " .. native.duration_text(options.grace) end
  return table.concat(parts, ", ")
end

--- Seconds for the programs of a pod to end. With 0 the server forgets the pod at once, while its programs still run.
function change.grace(options) return options.grace and math.max(math.ceil(options.grace), 1) or nil end

--- True if an earlier attempt of the step has ended this object, and another one has its name now, as pods of a
--- StatefulSet do. Call it once before an object is deleted or evicted.
function change.has_come_back(object)
  if not object.uid then return false end
  local uid = noted.value(("the ended %s in %s"):format(handles.name_of(object), object.cluster.name),
    function() return object.uid end)
  return uid ~= object.uid
end

-- Sending -------------------------------------------------------------------------------------------------------------

--- Notes a change of a plan, for later looks at the same object. A new object has no path before it has its name.
function change.note_planned(object)
  if object.path then object.cluster.planned[object.path] = native.planned_changes() end
  if object.whole_path then object.cluster.planned[object.whole_path] = native.planned_changes() end
end

--- Sends a change without a preview; `verb` is a function of bindings/k8s/object.hpp. In a plan the result is unknown.
function change.transmit(handle, verb, body, options)
  local object = handles.state_of(handle)
  -- Without options there is no argument, not even nil, which plans would show.
  local ok, result = raw_pcall(requests.send, object.cluster, verb, handle, unpack { body, options })
  if not ok then
    if native.is_stop(result) or not native.is_error(result) then raw_error(result, 0) end
    raw_error(preview.explain(handle, verb, result), 0)
  end
  if native.is_plan() then
    change.note_planned(object)
  else
    identity.remember(object.cluster)
    requests.warnings(object.cluster, result)
  end
  return result
end

--- Sends a change. In a plan it is listed with what it would alter. `manifest`: for a new object, what the script gave.
function change.send(handle, verb, body, options, manifest)
  change.admit(handles.state_of(handle))
  local has_dry_run = verb ~= "delete" and verb ~= "evict"
  if native.is_plan() and not has_dry_run then permissions.foresee(handles.state_of(handle), verb) end
  local text = native.is_plan() and has_dry_run and preview.text(handle, verb, body, options, manifest)
  local result = change.transmit(handle, verb, body, options)
  if text then native.plan_diff(text) end
  return result
end

return change
