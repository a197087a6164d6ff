-- The Jobs among the objects of ensure.manifests. The step succeeds only when each one is complete.
local native = ...

local text = native.internal("front/text")
local waiting = native.internal("waiting")

local jobs = {
  --- Set in a test, whose stubs or older recording answer "not found" for a Job that they do not know.
  may_be_unanswered = false,
}

-- In seconds.
local FIRST_PAUSE, LONGEST_PAUSE, LEAST_TTL = 0.25, 2, 10

---@param object ensure.AppliedObject
---@return boolean
function jobs.is_job(object) return object.kind == "Job" and text.starts(object.apiVersion, "batch/") end

--- Tests recognise this read by the spelling "jobs.batch", because older recordings and stubs lack it.
---@param cluster any
---@param object ensure.AppliedObject
---@return any
local function find(cluster, object)
  return cluster:find_object("jobs.batch", object.metadata.name, { namespace = object.metadata.namespace })
end

---@param cluster any
---@param object ensure.AppliedObject
---@return "failed"|"complete"|"suspended"|"running"|"gone"|nil  nil: it is not a Job
function jobs.state(cluster, object)
  if not jobs.is_job(object) then return nil end
  local document = waiting.try(function()
    local handle = find(cluster, object)
    return handle and handle:inspect()
  end, { "k8s.not_found" })
  if not document then return "gone" end
  local job = native.internal("k8s/workloads/job")
  return job.failure(document) and "failed" or job.completion(document) and "complete"
    or document.spec.suspend and "suspended" or "running"
end

--- Raises k8s.job_failed with the log of its pod. A plan continues if an earlier change may replace the Job.
---@param cluster any
---@param object ensure.AppliedObject  it has failed
function jobs.raise_failure(cluster, object)
  local handle = find(cluster, object)
  if handle then
    handle:wait_completed()
    return
  end
  error(native.new_error("k8s.job_failed", ("job/%s has failed, and was deleted since"):format(object.metadata.name),
    { detail = { reason = "Failed", lines = {} } }), 0)
end

--- Refuses a new Job that Kubernetes may delete before a poll has seen its result.
---@param target ensure.Target
---@param document table
function jobs.check_ttl(target, document)
  local ttl = (document.spec or {}).ttlSecondsAfterFinished
  if type(ttl) ~= "number" or ttl >= LEAST_TTL then return end
  target:fail("ensure.refused", "wait for job/" .. document.metadata.name, ("with ttlSecondsAfterFinished %d it is"
    .. " deleted before its result can be read; set at least %d, or give `wait = false`"):format(ttl, LEAST_TTL), true)
end

--- Polls the Jobs until they have ended, and raises for one that does not complete.
---@param target ensure.Target
---@param objects ensure.AppliedObject[]
---@param timeout number
function jobs.await(target, objects, timeout)
  local give_up, pause = native.now() + timeout, FIRST_PAUSE
  while true do
    objects = text.map(objects, function(object)
      local state = jobs.state(target.place, object)
      if state == "failed" then jobs.raise_failure(target.place, object) end
      if state == "gone" and not jobs.may_be_unanswered then
        target:fail("ensure.failed", "wait for job/" .. object.metadata.name,
          "it was deleted before its result could be read; a resume creates it again")
      end
      return state == "running" and object
    end)
    if not objects[1] then return end
    if native.now() >= give_up then
      target:fail("ensure.failed", "wait for job/" .. objects[1].metadata.name, ("it is still running after %s; a"
        .. " resume waits again, and `timeout` allows more time"):format(native.duration_text(timeout)))
    end
    native.sleep(pause)
    pause = math.min(pause * 2, LONGEST_PAUSE)
  end
end

return jobs
