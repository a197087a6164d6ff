-- Run a Kubernetes Job, such as a database migration, and wait for its end.
local data, library, ops, text = require "data", require "ops.library", require "ops", require "ops.text"
local find_secret, param = require "everyday.lib.find_secret", require("ops.procedure").param

-- The annotation with the checksum of the manifest.
local MARK = "opshost/manifest"
-- The annotation with the checksum of the result of `pod`.
local POD_MARK = "opshost/pod"
-- The annotation of a Job that the clean-up has suspended.
local SUSPENDED = "opshost/suspended"

---@param ctx any
---@param manifest any
---@return table  a copy of the Job, with the annotation MARK
local function marked(ctx, manifest)
  local documents = {}
  for _, document in ipairs(type(manifest) == "string" and data.from_yaml_all(manifest) or { manifest }) do
    if document ~= ops.null then documents[#documents + 1] = document end
  end
  local job = #documents == 1 and type(documents[1]) == "table" and documents[1] or {}
  if job.kind ~= "Job" or type(job.metadata) ~= "table" or type(job.metadata.name) ~= "string" then
    ctx:fail("job.run: `manifest` must be exactly one Job with metadata.name; apply other objects with "
      .. "ensure.manifests")
  end
  local secret = find_secret(job, "manifest")
  if secret then
    ctx:fail(("job.run: %s is a secret or no plain value, and everyone who can read Jobs would see it. Put it into a "
      .. "Secret with ensure.manifests, and use secretKeyRef"):format(secret))
  end
  job = data.from_json(data.to_json(job))
  local checksum = text.checksum(data.to_json(job.spec or {}))
  if type(job.metadata.annotations) ~= "table" then job.metadata.annotations = {} end
  job.metadata.annotations[MARK] = checksum:sub(1, 16)
  return job
end

--- MARK stays, because a clean-up in another process has to recognise the Job without `pod`.
---@param ctx any
---@param job table  of `marked`
---@param pod table
local function set_pod(ctx, job, pod)
  job.spec = job.spec or {}
  job.spec.template = job.spec.template or {}
  job.spec.template.spec = pod
  job.metadata.annotations[POD_MARK] = marked(ctx, job).metadata.annotations[MARK]
end

---@param cluster any
---@param job table
---@return any  nil: it does not exist
local function find(cluster, job)
  return cluster:find_object("jobs.batch", job.metadata.name, { namespace = job.metadata.namespace })
end

---@param cluster any
---@param document table  a Job of the cluster
---@return "complete"|"failed"|"running"|"waiting"  waiting: it is active, but nothing runs or has succeeded
local function state_of(cluster, document)
  for _, condition in ipairs((document.status or {}).conditions or {}) do
    local kind = condition.status == "True" and condition.type
    if kind == "Complete" then return "complete" end
    if kind == "Failed" or kind == "FailureTarget" then return "failed" end
  end
  if document.spec.suspend then
    return (document.metadata.annotations or {})[SUSPENDED] and "failed" or "running"
  end
  if ((document.status or {}).succeeded or 0) > 0 then return "running" end
  local selector = document.spec.selector
  local where = { namespace = document.metadata.namespace,
    labels = selector.matchExpressions and selector or selector.matchLabels }
  for _, pod in ipairs(cluster:pods(where)) do
    local problem = pod.problem or ""
    local cannot_start = problem:find("^%S+: %a*Image") or problem:find("^%S+: CreateContainer")
    if pod.phase ~= "Pending" and pod.phase ~= "Failed" then return "running" end
    -- A pod is still pending while an init container works.
    local handle = pod.phase == "Pending" and not cannot_start
      and cluster:find_pod(pod.name, { namespace = pod.namespace })
    for _, container in ipairs(handle and handle:inspect().status.initContainerStatuses or {}) do
      if (container.state or {}).running then return "running" end
    end
  end
  return "waiting"
end

--- Keeps a Job from starting after the run has ended, or has been rolled back.
---@param cluster any
---@param job table
local function suspend_if_waiting(cluster, job)
  local handle = find(cluster, job)
  local document = handle and ops.try(function() return handle:inspect() end, { "k8s.not_found" })
  if not document or (document.metadata.annotations or {})[MARK] ~= job.metadata.annotations[MARK] then return end
  if state_of(cluster, document) ~= "waiting" then return end
  handle:set { metadata = { annotations = { [SUSPENDED] = "true" } }, spec = { suspend = true } }
end

--- Records an event of an attempt. Without `value`, reads the event of an earlier attempt.
---@param ctx any
---@param attempt integer
---@param event "cleared"|"sent"|"failed"
---@param value boolean?
---@return boolean
local function noted(ctx, attempt, event, value)
  return ctx:fact(("attempt %d: %s"):format(attempt, event), function() return value == true end)
end

--- For a Job that does not exist: asks the operator if an earlier attempt has started it, and has not seen its end.
---@param ctx any
---@param name string
---@param attempt integer
---@return boolean
local function has_completed_unseen(ctx, name, attempt)
  for earlier = attempt - 1, 1, -1 do
    if noted(ctx, earlier, "failed") then return false end
    if noted(ctx, earlier, "sent") then
      return ctx:choose("attempt " .. earlier, { choices = { "completed", "again" },
        text = ("The %s was deleted before its result was seen, for example by ttlSecondsAfterFinished. Check its "
          .. "work. Has it completed, or should it run again?"):format(name) }) == "completed"
    end
    if noted(ctx, earlier, "cleared") then return false end
  end
  return false
end

---@param ctx any
---@param cluster any
---@param name string  of the step
---@param job table
---@param waits table  JobOptions
---@param attempt integer
local function complete(ctx, cluster, name, job, waits, attempt)
  local function await(handle)
    noted(ctx, attempt, "sent", true)
    if ctx.planning then return end
    handle = handle or find(cluster, job)
      or ctx:fail(("the %s was deleted before its result was seen; check its work, then resume"):format(name))
    local _, failure = ops.try(function() return handle:wait_completed(waits) end, { "k8s.job_failed" })
    if not failure then return end
    noted(ctx, attempt, "failed", true)
    error(failure, 0)
  end
  local old = find(cluster, job)
  if old then
    local document = old:inspect()
    local state = state_of(cluster, document)
    local has, wanted = document.metadata.annotations or {}, job.metadata.annotations
    local is_same = has[MARK] == wanted[MARK] and has[POD_MARK] == wanted[POD_MARK]
    if is_same and state == "complete" then return end
    if is_same and state ~= "failed" then
      await(old)
      return
    end
    -- A running migration is never interrupted, not even by a newer one.
    if state == "running" and not ctx.planning then
      ops.try(function() return old:wait_completed(waits) end, { "k8s.job_failed", "k8s.not_found" })
    end
    noted(ctx, attempt, "cleared", true)
    old:delete { dependents = "foreground", again = true }
    if not ctx.planning then old:wait_gone { timeout = waits.timeout } end
  elseif has_completed_unseen(ctx, name, attempt) then
    return
  end
  -- A Job with a time to live can be gone without a trace after a lost reply to `apply`. The dry run raises for an
  -- invalid Job, which needs no question.
  if (job.spec or {}).ttlSecondsAfterFinished then
    if not ctx.planning then cluster:diff(job) end
    noted(ctx, attempt, "sent", true)
  end
  cluster:apply(job)
  await()
end

return { run = library.fn {
  name = "job.run", arguments = { "ctx", "cluster", "options" },
  doc = [[
Run a Job until it has completed. If it fails, or its pod cannot start, the step fails with the end of the pod's log.
`uses` needs `k8s = "destroy"`. A rollback does not undo the Job's work, and leaves the Job.

- The step changes nothing if the Job has completed with the same `spec`. After any change of `spec`, such as a new
  image, the step deletes the old Job and runs the new one. It first waits for an old Job that is still running.
- A resume recreates a Job that has failed, also from a corrected manifest. It waits for a Job that is still running.
- A resume asks you if the Job was deleted before its result was seen.
- A new run repeats a Job that `ttlSecondsAfterFinished` has deleted.
- A clean-up suspends a Job that has no running pod, so that it cannot start after a failure or a rollback. A resume
  recreates it. A pod that is running is never stopped, also after `timeout`.
]],
  options = {
    manifest = { type = "any", doc = "one Job with a name, as YAML or a table" },
    pod = { type = "function", optional = true,
      doc = "returns the `spec` of the Job's pod; it is called in each attempt, and never in a rollback" },
    timeout = param.duration { default = "30m", doc = "how long to wait for the Job" },
    patience = param.duration { default = "1m", doc = "how long its pod may be unable to start" },
    needs_no_undo = param.boolean { default = true, doc = "false: the old release cannot work after the Job, so a"
      .. " rollback asks before it undoes earlier steps" },
  },
  example = [[
local cluster = require("k8s").connect { context = "prod", namespace = "shop" }
require("everyday.job").run(ctx, cluster, { manifest = require("local").read_file "migrate.yaml" })]],
  run = function(ctx, cluster, options)
    local job = marked(ctx, options.manifest)
    local waits = { timeout = options.timeout, patience = options.patience }
    local name = "job " .. (job.metadata.namespace and job.metadata.namespace .. "/" or "") .. job.metadata.name
    local has_completed = false
    ctx:cleanup(name .. " (suspend if it has not started)", function()
      if not has_completed then suspend_if_waiting(cluster, job) end
    end)
    return ctx:step(name, { repeatable = true, irreversible = "the work of the Job " .. job.metadata.name,
      needs_no_undo = options.needs_no_undo,
      run = function(s)
        if options.pod then set_pod(ctx, job, options.pod()) end
        complete(ctx, cluster, name, job, waits, s.attempt)
        has_completed = true
      end })
  end,
} }
