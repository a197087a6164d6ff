-- The resource limits of a container. They need cgroup controllers.
-- opshost: any version
local lab = require "bindings.docker.lab.support"
local t = require "testing"
local test = t.test

local missing = assert(os.getenv "LAB_MISSING_CONTROLLERS")
if missing ~= "" then
  print("skipped: this machine lacks the cgroup controllers " .. missing)
  os.exit(77)
end

test("update sets processors, weight and processes", function()
  lab.with_container({}, function(container)
    container:update({ cpus = 0.5, cpu_shares = 512, cpuset = "0", pids = 99 })
    local host = container:inspect().HostConfig
    t.equal({ host.NanoCpus, host.CpuShares, host.CpusetCpus, host.PidsLimit }, { 500000000, 512, "0", 99 })
  end)
end)

test("update sets memory together with a restart policy, and recreate keeps it", function()
  lab.with_container({ memory = "32MiB" }, function(container)
    t.equal(container:inspect().HostConfig.Memory, 32 * 1024 * 1024)
    container:update({ memory = "64MiB", memory_swap = "64MiB", restart = "on-failure:3" })
    local again = container:recreate({ grace = 0 })
    local host = again:inspect().HostConfig
    again:delete({ force = true })
    t.equal({ host.Memory, host.RestartPolicy.Name }, { 64 * 1024 * 1024, "on-failure" })
  end)
end)
