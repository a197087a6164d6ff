-- What a change would do: the server is asked by a dry run.
local native = ...

local documents = native.internal("k8s/documents")
local handles = native.internal("k8s/handles")
local owners = native.internal("k8s/changes/owners")
local requests = native.internal("k8s/connection/requests")
local waiting = native.internal("waiting")

local raw_error = error

local preview = {}

-- After this many attempts the last one counts. It may show a change too many, but never one too few.
local COMPARISONS = 10

--- The document as the server has it, with plain values; nil: there is none. For comparisons only.
--- `name`: as in requests.ask, default "get".
function preview.current(handle, name)
  local object = handles.state_of(handle)
  return waiting.try(function()
    local options = documents.has_nulls(object.kind) and { keep_nulls = true } or nil
    return requests.ask(object.cluster, name or "get", object.path, options, handle).content
  end, requests.missing())
end

--- True if a change was refused because another object has the name by now.
local function is_for_another(handle, verb, failure)
  for _, cause in ipairs(failure.detail and failure.detail.causes or {}) do
    if cause.field == "metadata.uid" then return true end
  end
  -- Of a JSON patch the server only says that one of its tests fails.
  local uid = handles.state_of(handle).uid
  if verb ~= "patch" or failure.code ~= "k8s.invalid" or not uid then return false end
  local now = preview.current(handle)
  return now ~= nil and now.metadata.uid ~= uid
end

-- How servers refuse an object in place of a list: for built-in kinds, for `apply`, for custom resources, and
-- for a merge.
local NOT_A_LIST = { "cannot unmarshal object into .* of type %[%]", "expect %[ or n, but found {",
  "expected list, got &{map%[%]}", 'must be of type array: "object"', "cannot restore slice from map" }

--- Lua has one form for an empty list and an empty map.
local function with_list_advice(failure)
  local said = failure.message .. tostring(failure.detail and failure.detail.message)
  for _, pattern in ipairs(NOT_A_LIST) do
    if said:find(pattern) then
      return native.new_error(failure.code, failure.message .. "; Lua's {} is sent as a map: write data.list {} for "
        .. "an empty list", { target = failure.target, op = failure.op, detail = failure.detail })
    end
  end
  return nil
end

--- The error of a change, in words that name what is in its way.
function preview.explain(handle, verb, failure)
  local object = handles.state_of(handle)
  if not is_for_another(handle, verb, failure) then
    return with_list_advice(failure) or owners.explain(object, failure)
  end
  return native.new_error("k8s.conflict", handles.name_of(object) .. " was deleted, and another one has its name; get "
    .. "that one, and repeat the change if it still applies", { target = failure.target, op = failure.op,
    detail = failure.detail })
end

--- True if an earlier change of the plan alters this object.
function preview.is_planned(object) return native.is_plan() and object.cluster.planned[object.path] ~= nil end

--- For an object that an earlier change of the plan alters: the server only knows it as it is now.
function preview.age(object)
  local change = object.cluster.planned[object.path]
  return change and ("as it is before change %d:\n"):format(change) or ""
end

--- True for the message of a server that makes no dry run of this object, as with a webhook that has side effects.
function preview.is_refused_dry_run(message)
  return (message:find("dry run", 1, true) or message:find("dryRun", 1, true)) ~= nil
end

--- True if the server's own validation has rejected a change. A webhook or a policy may decide otherwise tomorrow.
function preview.is_invalid(failure)
  return failure.code == "k8s.invalid" and (failure.detail or {}).status == 422
    and not failure.message:find("admission webhook", 1, true)
    and not failure.message:find("ValidatingAdmissionPolicy", 1, true)
end

--- Why there is no preview, where that says nothing against the change itself. Behind another change of a plan each
--- refusal may be due to the state before it: a namespace that is not there yet. Owners of fields stay what they are,
--- unless the object itself is changed before.
local function excuse(object, failure)
  if not failure.detail or not failure.detail.status then return nil end
  local is_behind = native.planned_changes() > 0 and (#owners.of(failure) == 0 or object.cluster.planned[object.path])
  if native.is_plan() and (failure.code == "k8s.forbidden" or is_behind) then
    return "the server refuses it now: " .. failure.message
  end
  if preview.is_refused_dry_run(failure.message) then return failure.message end
end

--- The object as it would be after the change; nil and the reason where nobody can tell. With `is_strict`, a plan
--- raises for an invalid object too, unless it has changed that object before.
function preview.of(handle, verb, body, options, is_strict)
  local object = handles.state_of(handle)
  local all = documents.copy(options or {})
  all.keep_nulls = documents.has_nulls(object.kind) or nil
  local answer, failure = waiting.try(function()
    return requests.send(object.cluster, "preview", handle, verb, body, all)
  end, { "k8s.*" })
  if native.is_unknown(answer) then return nil, "an earlier change gives a part of it" end
  if answer then
    requests.warnings(object.cluster, answer)
    return answer.content
  end
  local is_certain = is_strict and preview.is_invalid(failure) and not preview.is_planned(object)
  local reason = not is_certain and excuse(object, failure)
  if not reason then raw_error(preview.explain(handle, verb, failure), 0) end
  return nil, reason
end

--- Calls compare() until it has read the object and made its dry run on the same version. If a controller writes the
--- object between the two, its change would look like a part of ours.
---@generic T: {before: table?, after: table?}
---@param compare fun(): T
---@return T
function preview.of_one_version(compare)
  local states
  for _ = 1, COMPARISONS do
    states = compare()
    local before, after = states.before, states.after
    if not before or not after or before.metadata.resourceVersion == after.metadata.resourceVersion then break end
  end
  return states
end

--- For the plan: the difference that a change makes, or why it is not known.
function preview.text(handle, verb, body, options, manifest)
  local object = handles.state_of(handle)
  local states = preview.of_one_version(function()
    local before = verb ~= "create" and preview.current(handle, "show") or nil
    local after, reason = preview.of(handle, verb, body, options)
    return { before = before, after = after, reason = reason }
  end)
  if not states.after then return "no preview: " .. states.reason .. "\n" end
  local text = documents.difference(states.before, states.after, handles.name_of(object), manifest)
  local age = preview.age(object)
  return text ~= "" and age .. text or age == "" and "it is so already\n" or age .. "no difference\n"
end

return preview
