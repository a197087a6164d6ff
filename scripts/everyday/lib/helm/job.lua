-- The pod of a Job that runs before a Helm upgrade, made of the workload that will run the new image.
local list, keys = require "ops.list", require("ops.table").keys
local manifests, settings = require "everyday.lib.helm.manifests", require "everyday.lib.helm.job_settings"
local warn_operator, workloads = require "everyday.lib.warn_operator", require "everyday.lib.helm.workloads"

local BATCH = { Job = true, CronJob = true }

---@param release everyday.HelmRelease
---@param revision table?
---@return table<string, table?>  its objects in the release's namespace, by "KIND/NAME"
local function objects_of(release, revision)
  local found = {}
  for _, object in ipairs(manifests.of(revision)) do
    local plain = settings.without_nulls(object)
    local metadata = plain.metadata or {}
    local is_here = not metadata.namespace or metadata.namespace == "" or metadata.namespace == release.namespace
    if metadata.name and is_here then found[plain.kind .. "/" .. metadata.name] = plain end
  end
  return found
end

---@param object table?
---@param matches fun(container: table): boolean
---@return table? container
---@return table pod
local function container_of(object, matches)
  local pod = (((object or {}).spec or {}).template or {}).spec or {}
  return list.filter(pod.containers or {}, matches)[1], pod
end

--- The settings of an object with a pod template, also of a custom one such as an Argo Rollout.
---@param object table?
---@param image string
---@return table?  nil: it does not run the image
local function settings_for(object, image)
  local container, pod = container_of(object, function(it) return workloads.is_image(it.image or "", image) end)
  return container and settings.of(pod, container)
end

---@param release everyday.HelmRelease
---@param objects table<string, table?>
---@param options table
---@return string?  "KIND/NAME"; nil: there is none, and `secrets` has the settings
local function choose(release, objects, options)
  local image = release.options.image
  local all = list.filter(keys(objects), function(key)
    return not BATCH[objects[key].kind] and settings_for(objects[key], image) ~= nil
  end)
  local named = list.filter(all, function(key) return key:match("/(.*)") == (options.workload or release.name) end)
  if named[1] then return named[1] end
  local differing = list.filter(all, function(key)
    local one, other = settings_for(objects[all[1]], image) or {}, settings_for(objects[key], image) or {}
    one.containers[1].name, one.containers[1].resources = other.containers[1].name, other.containers[1].resources
    one.resources = other.resources
    return not manifests.same(one, other)
  end)
  if not options.workload and not differing[1] and (all[1] or options.secrets[1]) then return all[1] end
  return release.ctx:refuse(("the Job needs the settings of one workload of the Helm release %s, and these run %s: %s. "
    .. (all[1] and "Give the name of one as `workload`" or "Give its variables in `secrets`"))
    :format(release.name, image, all[1] and table.concat(all, ", ") or "none"))
end

--- Finds what a part of a pod needs of the chart, and does not get before the upgrade.
---@param part table
---@param old table<string, table?>
---@param new table<string, table?>
---@return string[] missing
---@return string[] changing
local function not_yet(part, old, new)
  local missing, changing = {}, {}
  for _, reference in ipairs(settings.references(part)) do
    local name = reference.kind .. "/" .. tostring(reference.name)
    local function content(object)
      local all = {}
      for _, field in ipairs { "data", "binaryData", "stringData" } do
        for key, value in pairs(object[field] or {}) do all[key] = value end
      end
      return reference.key and { all[reference.key] } or all
    end
    local is_in_both = new[name] and old[name]
    local has_new_key = is_in_both and reference.key and content(new[name])[1] and not content(old[name])[1]
    if new[name] and not old[name] or has_new_key then
      missing[name] = true
    elseif new[name] and not manifests.same(content(old[name]), content(new[name])) then
      changing[name] = true
    end
  end
  return keys(missing), keys(changing)
end

--- Helm keeps a variable that somebody has added with kubectl, so the new pods will have it.
---@param container table  of the Job
---@param deployed table?  the same in the latest revision
---@param live table?  and in the cluster
local function add_unmanaged_variables(container, deployed, live)
  local known = {}
  for _, source in ipairs { container, deployed } do
    for _, variable in ipairs(source.env or {}) do known[variable.name] = true end
  end
  for _, variable in ipairs((live or {}).env or {}) do
    if not known[variable.name] then
      container.env = container.env or {}
      table.insert(container.env, variable)
    end
  end
end

--- A claim for one node may keep the Job from starting, or give the workload's files a second writer.
---@param release everyday.HelmRelease
---@param spec table
local function drop_claims(release, spec)
  local lost = settings.keep_volumes(spec, function(volume)
    if not volume.persistentVolumeClaim then return true end
    local claim = workloads.read(release, "persistentvolumeclaims", volume.persistentVolumeClaim.claimName)
    local modes = claim and claim.spec.accessModes or {}
    return list.contains(modes, "ReadWriteMany") or list.contains(modes, "ReadOnlyMany")
  end)
  for _, path in ipairs(lost) do
    for _, variable in ipairs(spec.containers[1].env or {}) do
      local value = tostring(variable.value)
      if value:find(path, 1, true) and (value:lower():find("sqlite") or value:find("%.db$")) then
        release.ctx:refuse(("the database in %s is a file in %s, and a Job cannot share that volume. Migrate in an init"
          .. " container of the workload instead"):format(variable.name, path))
      end
    end
    warn_operator(release.ctx, ("the Job runs without %s, because it cannot share that volume"):format(path))
  end
end

--- A variable in `env` would override one from a Secret.
---@param release everyday.HelmRelease
---@param container table
---@param secrets string[]
local function add_secrets(release, container, secrets)
  for _, name in ipairs(secrets) do
    local secret = container.env and workloads.read(release, "secrets", name) or {}
    local others = list.filter(container.env or {}, function(it) return (secret.data or {})[it.name] == nil end)
    container.env, container.envFrom = others[1] and others or nil, container.envFrom or {}
    table.insert(container.envFrom, { secretRef = { name = name } })
  end
end

--- Before a first installation, the chart's objects do not exist.
---@param release everyday.HelmRelease
---@param spec table
---@param old table<string, table?>
---@param new table<string, table?>
---@param has_secrets boolean
local function drop_missing(release, spec, old, new, has_secrets)
  local function exists(part) return not not_yet(part, old, new)[1] end
  local missing = not_yet(spec, old, new)
  local needed = list.filter(missing, function(name) return name:find("^Secret/") or name:find("^ConfigMap/") end)
  if needed[1] and not has_secrets then
    release.ctx:refuse(("the Job needs %s, which the Helm release %s has yet to create. Give the Job's variables in"
      .. " `secrets`, or install the chart with helm first"):format(table.concat(needed, ", "), release.name))
  end
  warn_operator(release.ctx, "the Job runs without what the chart has yet to create: " .. table.concat(missing, ", "))
  if not exists { serviceAccountName = spec.serviceAccountName or spec.serviceAccount } then
    spec.serviceAccountName, spec.serviceAccount = nil, nil
  end
  settings.keep_volumes(spec, exists)
  settings.keep_variables(spec, exists)
end

---@param release everyday.HelmRelease
---@param options table  of helm.job
---@return table  the spec of the pod, without its command
return function(release, options)
  local latest, image = release:status(), release.options.image
  local old = objects_of(release, latest and latest.info.status ~= "uninstalled" and latest or nil)
  local new, again = objects_of(release, release:render()), objects_of(release, release:render())
  local key = choose(release, new, options)
  local spec = key and settings_for(new[key], image) or { containers = { { name = options.name, image = image } } }
  local name, new_image = spec.containers[1].name, spec.containers[1].image
  local function is_own(container) return container.name == name end
  local deployed, deployed_pod = container_of(old[key], is_own)
  -- A random value would make each attempt another Job, which a saved plan does not allow.
  local is_random = key and not manifests.same(spec, settings_for(again[key], image))
  local missing = not_yet(spec, old, new)
  -- With an old address of the database, a migration would succeed on the wrong one.
  local function allow_old(reason)
    if options.allow_old_settings then return end
    release.ctx:refuse(reason .. ". If the command works with the old settings, give allow_old_settings."
      .. " Otherwise release the new settings first, with the old image")
  end
  if deployed and (missing[1] or is_random) then
    local wanted = manifests.without_random(settings_for(again[key], image), spec)
    spec = settings.of(deployed_pod, deployed)
    for _, container in ipairs { spec.containers[1], unpack(spec.initContainers or {}) } do
      if container.image == deployed.image then container.image = new_image end
    end
    if not manifests.same(spec, wanted) then
      allow_old(("the Job would get the old settings of %s, because the new ones %s"):format(key,
        missing[1] and "need " .. table.concat(missing, ", ") .. " from the upgrade" or "differ in each rendering"))
    end
  elseif missing[1] then
    drop_missing(release, spec, old, new, options.secrets[1] ~= nil)
  end
  if deployed then
    add_unmanaged_variables(spec.containers[1], deployed, (container_of(workloads.live(release, old[key]), is_own)))
  end
  drop_claims(release, spec)
  local _, changing = not_yet(spec, old, manifests.without_random(new, again))
  if changing[1] then
    allow_old(("the Job would read %s before the upgrade changes it"):format(table.concat(changing, ", ")))
  end
  add_secrets(release, spec.containers[1], options.secrets)
  return spec
end
