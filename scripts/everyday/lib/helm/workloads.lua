-- Compares the images of a Helm release with those in the cluster, and explains pods that are not ready.
local list, ops = require "ops.list", require "ops"
local manifests, keys = require "everyday.lib.helm.manifests", require("ops.table").keys
local warn_operator = require "everyday.lib.warn_operator"

local workloads = {}

local KINDS = { Deployment = "deployments.apps", StatefulSet = "statefulsets.apps", DaemonSet = "daemonsets.apps" }

--- A chart or an admission webhook may add a registry or a digest.
---@param seen string
---@param wanted string
---@return boolean
local function is_image(seen, wanted)
  local digest = wanted:match("@.*")
  if digest then return seen:match("@.*") == digest end
  local name = "/" .. wanted:gsub("^[^/]*[.:][^/]*/", "")
  return ("/" .. seen:gsub("@.*", "")):sub(-#name) == name
end
workloads.is_image = is_image

---@param value any
---@param found table<string, boolean>
---@return table<string, boolean>
local function images_in(value, found)
  for key, inner in pairs(type(value) == "table" and value or {}) do
    if key == "image" and type(inner) == "string" then found[inner] = true else images_in(inner, found) end
  end
  return found
end

--- Hooks do not count, because they do not serve.
---@param release everyday.HelmRelease
---@param rendered table
function workloads.require_image(release, rendered)
  local wanted = release.options.image
  if not wanted then return end
  local images = keys(images_in(manifests.of { manifest = rendered.manifest }, {}))
  if list.filter(images, function(image) return is_image(image, wanted) end)[1] then return end
  release.ctx:refuse(("the Helm release %s would not run the image %s, but: %s. Find the chart's key with `helm show"
    .. " values`, and give it as `image_key`"):format(release.name, wanted, table.concat(images, ", ")))
end

--- Calls visit(object, namespace) for each workload. A read that fails is a warning.
---@param release everyday.HelmRelease
---@param revision table
---@param codes string[]  of such reads
---@param visit fun(object: table, namespace: string)
local function each(release, revision, codes, visit)
  for _, object in ipairs(manifests.of { manifest = revision.manifest }) do
    if KINDS[object.kind] and object.apiVersion == "apps/v1" then
      local own = object.metadata.namespace
      local namespace = type(own) == "string" and own ~= "" and own or release.namespace
      local _, failure = ops.try(function() visit(object, namespace) end, codes)
      if failure then
        warn_operator(release.ctx, ("cannot check %s: %s"):format(object.metadata.name, failure.message))
      end
    end
  end
end

---@param release everyday.HelmRelease
---@param revision table
---@return string?  how the images in the cluster differ from those of the revision
function workloads.drift(release, revision)
  local found = {}
  each(release, revision, { "k8s.forbidden" }, function(object, namespace)
    local name = object.kind:lower() .. "/" .. object.metadata.name
    local handle = release.cluster:find_object(KINDS[object.kind], object.metadata.name, { namespace = namespace })
    local live, images = handle and handle:inspect(), {}
    for _, it in ipairs(live and live.spec.template.spec.containers or {}) do images[it.name] = it.image end
    for _, it in ipairs(object.spec.template.spec.containers) do
      if type(it.image) == "string" and not is_image(images[it.name] or "", it.image) then
        table.insert(found, ("%s runs %s instead of %s"):format(name, images[it.name] or "nothing", it.image))
      end
    end
    -- Helm does not wait for the pods of a paused Deployment, or with the strategy OnDelete.
    local status = live and live.status or {}
    local outdated = (status.replicas or status.currentNumberScheduled or 0)
      - (status.updatedReplicas or status.updatedNumberScheduled or 0)
    if live and outdated > 0 and (live.spec.paused or (live.spec.updateStrategy or {}).type == "OnDelete") then
      table.insert(found, ("%s has %d old pods, which it does not replace by itself"):format(name, outdated))
    end
  end)
  return found[1] and table.concat(found, "; ")
end

--- Reads an object in the release's namespace. A missing permission is a warning.
---@param release everyday.HelmRelease
---@param kind string
---@param name string
---@return table?
function workloads.read(release, kind, name)
  local object, failure = ops.try(function()
    local handle = release.cluster:find_object(kind, name, { namespace = release.namespace })
    return handle and handle:inspect()
  end, { "k8s.forbidden" })
  if failure then warn_operator(release.ctx, ("cannot check %s: %s"):format(name, failure.message)) end
  return object
end

---@param release everyday.HelmRelease
---@param object table  of a manifest
---@return table?  nil: it is gone, or of a custom kind
function workloads.live(release, object)
  return KINDS[object.kind] and workloads.read(release, KINDS[object.kind], object.metadata.name)
end

--- Has the API server validate an object. The manager is not Helm's, so the fields that the object omits stay.
---@param release everyday.HelmRelease
---@param object table
---@return table?  the failure
function workloads.dry_run(release, object)
  local options = { namespace = release.namespace, manager = "opshost-check", force = true }
  local _, failure = ops.try(function() release.cluster:diff(object, options) end, { "k8s.*", "usage.argument" })
  return failure
end

--- Logs the state and the last lines of one failing pod of each workload. Helm reports only its deadline.
---@param release everyday.HelmRelease
---@param revision table
function workloads.explain(release, revision)
  each(release, revision, { "k8s.*" }, function(object, namespace)
    local labels = (object.spec.selector or {}).matchLabels
    local pods = labels and release.cluster:pods { namespace = namespace, labels = labels } or {}
    local pod = list.filter(pods, function(it) return it.problem and not it.ending end)[1]
    if not pod then return end
    release.ctx:log(("the pod %s is not ready after %d restarts: %s"):format(pod.name, pod.restarts, pod.problem))
    if pod.phase == "Pending" and pod.restarts == 0 then return end
    local container = pod.problem:match("^([%l%d-]+): ") or object.spec.template.spec.containers[1].name
    for line in release.cluster:pod(pod.name, { namespace = namespace }):logs { container = container, tail = 10 } do
      release.ctx:log("  " .. line.text)
    end
  end)
end

return workloads
