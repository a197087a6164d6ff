-- Gives the pod of a Job the settings of a workload's pod, without what would disturb the workload or the Job.
local list, ops = require "ops.list", require "ops"

local settings = {}

--- The Job gets all other fields. It has no labels, so that no Service selects it, and nothing that refers to labels,
--- to the workload's name in DNS, or to serving requests.
local NOT_OF_POD = { "ephemeralContainers", "hostname", "hostnameOverride", "readinessGates", "restartPolicy",
  "schedulingGates", "setHostnameAsFQDN", "subdomain", "terminationGracePeriodSeconds", "topologySpreadConstraints",
  "workloadRef" }
local NOT_OF_CONTAINER = { "args", "command", "lifecycle", "livenessProbe", "ports", "readinessProbe", "resizePolicy",
  "restartPolicy", "restartPolicyRules", "startupProbe", "stdin", "stdinOnce", "tty", "volumeDevices" }

--- A copy without nulls, which charts render for empty values.
---@param value any
---@return any
function settings.without_nulls(value)
  if value == ops.null then return nil end
  -- An empty list stays a list.
  if type(value) ~= "table" or next(value) == nil then return value end
  local copy = {}
  for key, inner in pairs(value) do copy[key] = settings.without_nulls(inner) end
  return copy
end

---@param source table
---@param fields string[]
---@return table
local function without(source, fields)
  local result = {}
  for field, value in pairs(source) do
    if not list.contains(fields, field) then result[field] = value end
  end
  return result
end

--- An empty Lua table would be sent as an object.
---@param items table[]?
---@param keeps fun(item: table): any
---@return table[]?
local function kept(items, keeps)
  local result = list.filter(items or {}, keeps)
  return result[1] and result or nil
end

---@param items table[]?
---@return table<string, table?>
local function by_name(items)
  local found = {}
  for _, item in ipairs(items or {}) do found[item.name] = item end
  return found
end

--- An init container that fills a volume of the container often writes its configuration. Others often wait for the
--- migration, or make it.
---@param pod table
---@param container table
---@return table[]?
local function init_containers(pod, container)
  local volumes, mounted = by_name(pod.volumes), by_name(container.volumeMounts)
  return kept(pod.initContainers, function(init)
    local is_sidecar = init.restartPolicy == "Always"
    return not is_sidecar and kept(init.volumeMounts, function(mount)
      return mounted[mount.name] and not mount.readOnly and (volumes[mount.name] or {}).emptyDir
    end)
  end)
end

--- Removes the volumes that fail the test or are unused, and the mounts without a volume.
---@param spec table  of `settings.of`
---@param keeps fun(volume: table): any
---@return string[]  the paths that the container has lost
function settings.keep_volumes(spec, keeps)
  local volumes, used, lost = by_name(kept(spec.volumes, keeps)), {}, {}
  for i, container in ipairs { spec.containers[1], unpack(spec.initContainers or {}) } do
    container.volumeMounts = kept(container.volumeMounts, function(mount)
      used[mount.name] = volumes[mount.name]
      if i == 1 and not used[mount.name] then table.insert(lost, mount.mountPath) end
      return used[mount.name]
    end)
  end
  spec.volumes = kept(spec.volumes, function(volume) return used[volume.name] end)
  return lost
end

---@param spec table  of `settings.of`
---@param keeps fun(part: table): any  gets each entry of `env` and `envFrom`
function settings.keep_variables(spec, keeps)
  for _, container in ipairs { spec.containers[1], unpack(spec.initContainers or {}) } do
    container.env, container.envFrom = kept(container.env, keeps), kept(container.envFrom, keeps)
  end
end

---@param pod table  the spec of a pod template, without nulls
---@param container table  one of its containers
---@return table  the spec of a pod with only that container; a copy
function settings.of(pod, container)
  local spec, node_affinity = without(pod, NOT_OF_POD), (pod.affinity or {}).nodeAffinity
  spec.affinity = node_affinity and { nodeAffinity = node_affinity }
  spec.containers, spec.initContainers = { without(container, NOT_OF_CONTAINER) }, init_containers(pod, container)
  local mounted = {}
  for _, each in ipairs { container, unpack(spec.initContainers or {}) } do
    for name in pairs(by_name(each.volumeMounts)) do mounted[name] = true end
  end
  spec.volumes = kept(pod.volumes, function(volume) return mounted[volume.name] end)
  return settings.without_nulls(spec)
end

---@class everyday.Reference
---@field kind string
---@field name string
---@field key string?

--- By field: the kind of the object that it refers to, and the field with that object's name.
local REFERENCES = {
  configMap = { "ConfigMap", "name" }, configMapKeyRef = { "ConfigMap", "name" },
  configMapRef = { "ConfigMap", "name" }, persistentVolumeClaim = { "PersistentVolumeClaim", "claimName" },
  secret = { "Secret", "secretName" }, secretKeyRef = { "Secret", "name" }, secretRef = { "Secret", "name" },
}

--- The objects that a part of a pod's spec needs.
---@param part table
---@param found everyday.Reference[]?
---@return everyday.Reference[]
function settings.references(part, found)
  found = found or {}
  for field, value in pairs(part) do
    if field == "serviceAccountName" or field == "serviceAccount" then
      table.insert(found, { kind = "ServiceAccount", name = value })
    elseif type(value) == "table" and REFERENCES[field] then
      -- A projected volume has `name` in place of `secretName`.
      local name = value[REFERENCES[field][2]] or value.name
      table.insert(found, { kind = REFERENCES[field][1], name = name, key = value.key })
    elseif type(value) == "table" then
      settings.references(value, found)
    end
  end
  return found
end

return settings
