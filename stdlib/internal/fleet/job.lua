-- The manifests of a fleet's Jobs.
local native = ...

local documents = native.internal("k8s/documents")
local manifests = native.internal("k8s/changes/manifests")
local with_local_reads = native.internal("with_local_reads")

local job = {}

job.RUN_LABEL = "opshost/run"

-- For a Job whose coordinator is lost; its pods end by themselves.
local KEPT_FOR = 600
-- A new pod does nothing until the coordinator serves it, so replacing one is always safe.
local REPLACEMENTS = 20

local function read_template(path)
  if not path then return { spec = {} } end
  local list = manifests.from_yaml(with_local_reads(native.globals.require("local").read_file, path), path)
  if #list ~= 1 or type(list[1]) ~= "table" or list[1].kind ~= "Pod" or type(list[1].spec) ~= "table" then
    error(native.new_error("usage.option", "--pod-template takes one document with `kind: Pod` and a `spec`, which "
      .. path .. " is not"), 0)
  end
  return documents.without_nulls(list[1])
end

local function add_volume(spec, container, folder)
  local name = "opshost-" .. #container.volumeMounts + 1
  table.insert(spec.volumes, { name = name, emptyDir = { medium = "Memory" } })
  table.insert(container.volumeMounts, { name = name, mountPath = folder })
end

--- The template of the pods, and their container with opshost. `folders` get volumes in memory.
function job.pod(options, folders)
  local template = read_template(options.pod_template)
  local spec, metadata = template.spec, template.metadata or {}
  spec.containers = spec.containers or {}
  spec.containers[1] = spec.containers[1] or {}
  local container = spec.containers[1]
  container.name, container.image = container.name or "opshost", options.image or container.image
  if not container.image then
    error(native.new_error("usage.option", options.pod_template .. " names no image; add --image IMAGE"), 0)
  end
  container.command, container.args = { container.command and container.command[1] or "opshost" }, { "shard", "wait" }
  spec.restartPolicy = "Never"
  if spec.automountServiceAccountToken == nil and not spec.serviceAccountName then
    spec.automountServiceAccountToken = false
  end
  spec.volumes, container.volumeMounts = spec.volumes or {}, container.volumeMounts or {}
  add_volume(spec, container, native.fleet_terms().folder)
  for _, folder in ipairs(folders) do add_volume(spec, container, folder) end
  return { metadata = { labels = metadata.labels or {}, annotations = metadata.annotations }, spec = spec }, container
end

--- A Job with `count` pods; without `count` it is not indexed and has one.
function job.manifest(name, run_id, pod, count)
  pod = documents.copy(pod)
  pod.metadata.labels[job.RUN_LABEL] = run_id
  return { apiVersion = "batch/v1", kind = "Job", metadata = { name = name, labels = { [job.RUN_LABEL] = run_id } },
    spec = { completionMode = count and "Indexed", completions = count or 1, parallelism = count or 1,
      backoffLimit = REPLACEMENTS * (count or 1), ttlSecondsAfterFinished = KEPT_FOR, template = pod } }
end

return job
