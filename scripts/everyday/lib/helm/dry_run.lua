-- Finds the objects of an upgrade that the API server would reject. Helm's own dry run does not send them.
local manifests, workloads = require "everyday.lib.helm.manifests", require "everyday.lib.helm.workloads"
local list, warn_operator = require "ops.list", require "everyday.lib.warn_operator"

--- How the API server reports a field that cannot change.
local IMMUTABLE = { "immutable", "may not change once set", "cannot change roleRef", "updates to statefulset spec" }

---@param object table
---@return string
local function name_of(object)
  local metadata = type(object.metadata) == "table" and object.metadata or {}
  local namespace = type(metadata.namespace) == "string" and " in " .. metadata.namespace or ""
  return ("%s/%s%s"):format(object.kind:lower(), tostring(metadata.name), namespace)
end

---@param old any
---@param new any
---@return boolean
local function removes_a_field(old, new)
  if type(old) ~= "table" then return false end
  if type(new) ~= "table" or old.name ~= new.name then return true end
  for key, value in pairs(old) do
    if new[key] == nil or removes_a_field(value, new[key]) then return true end
  end
  return false
end

---@param release everyday.HelmRelease
---@param old table?
---@param new table
---@return string? problem
---@return boolean? is_certain
local function problem_of(release, old, new)
  local failure = workloads.dry_run(release, new)
  if not failure then
    -- The dry run keeps a label that the new selector omits.
    local has_selector = old and new.apiVersion == "apps/v1" and type(old.spec) == "table" and type(new.spec) == "table"
    if not has_selector or not removes_a_field((old or {}).spec.selector, new.spec.selector) then return nil end
    local live = workloads.live(release, new)
    local differs = live and not manifests.same(live.spec.selector, new.spec.selector)
    return differs and "spec.selector is immutable" or nil, true
  end
  local is_immutable = list.filter(IMMUTABLE, function(words) return failure.message:find(words, 1, true) end)[1]
  -- A field that the upgrade removes may conflict with its replacement only in the dry run.
  local is_invalid = (failure.detail or {}).status == 422 and not removes_a_field(old, new)
  return failure.message, failure.code == "k8s.invalid" and (is_immutable ~= nil or is_invalid)
end

---@param release everyday.HelmRelease
---@param latest table
---@param rendered table
return function(release, latest, rendered)
  local before, has_hook = {}, false
  for _, object in ipairs(manifests.of { manifest = latest.manifest }) do before[name_of(object)] = object end
  -- Such a hook may delete the object for exactly this reason.
  for _, hook in ipairs(rendered.hooks or {}) do
    has_hook = has_hook or list.contains(hook.events or {}, "pre-upgrade")
  end
  for _, object in ipairs(manifests.of { manifest = rendered.manifest }) do
    local name = name_of(object)
    -- A failed revision may have objects that the server has rejected.
    local is_applied = latest.info.status == "deployed" and manifests.same(before[name], object)
    local problem, is_certain
    if not is_applied then problem, is_certain = problem_of(release, before[name], object) end
    if problem and is_certain and not has_hook then
      release.ctx:refuse(("the cluster would reject %s of the Helm release %s: %s. Correct the chart or its values; to"
        .. " change an immutable field, delete the object first"):format(name, release.name, problem))
    elseif problem then
      warn_operator(release.ctx, ("the dry run of %s has failed, and the upgrade may too: %s"):format(name, problem))
    end
  end
end
