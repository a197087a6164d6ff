-- The error of a failed Job has the end of its log, from a real kubelet.
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local IMAGE = os.getenv "LAB_K8S_IMAGE"

local function failing(name, script)
  local job = support.job(name, IMAGE)
  job.spec.template.spec.containers[1].command = { "sh", "-c", script }
  job.spec.template.spec.terminationGracePeriodSeconds = 1
  return job
end

test("the last lines of the container that failed, also if the controller deletes its pod", function()
  support.in_namespace(function(cluster, namespace)
    local plain, restarted = failing("plain", "seq 30; printf 'no \\033[2Jtable\\n'; exit 3"),
      failing("restarted", "echo cannot connect; exit 1")
    local spec = plain.spec.template.spec
    spec.initContainers, spec.containers = spec.containers, { { name = "later", image = IMAGE, command = { "true" } } }
    -- The back-off before the second restart is the time in which the log can be read.
    restarted.spec.backoffLimit, restarted.spec.template.spec.restartPolicy = 2, "OnFailure"
    plain, restarted = cluster:create(plain), cluster:create(restarted)
    t.equal(t.raises("k8s.job_failed", nil, function() restarted:wait_completed() end).detail.lines,
      { "cannot connect" })
    local failure = t.raises("k8s.job_failed", nil, function() plain:wait_completed { lines = 2 } end)
    t.equal(failure.message, ("job plain in %s has failed: BackoffLimitExceeded (Job has reached the specified backoff "
      .. "limit); pod %s: main: Error, exit code 3; the log of main ends with:\n  30\n  no  [2Jtable"):format(namespace,
      failure.detail.pod))
    t.equal(#t.raises("k8s.job_failed", nil, function() plain:wait_condition "Complete" end).detail.lines, 20)
  end)
end)
