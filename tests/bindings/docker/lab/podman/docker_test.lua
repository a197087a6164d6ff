-- Podman answers the API of Docker, in some places otherwise.
local docker = require "docker"
local lab = require "bindings.docker.lab.support"
local ops = require "ops"
local t = require "testing"
local test = t.test

local engine = docker.connect("unix://" .. os.getenv("LAB_PODMAN_SOCKET"), { timeout = "4m" })

local function with_container(options, fn)
  options.engine, options.image = engine, "lab/busybox:1"
  lab.with_container(options, fn)
end

test("a file keeps its owner, which only the container itself knows", function()
  with_container({}, function(container)
    local function owner() return container:read({ "stat", "-c", "%u:%g %a", "/tmp/conf" }).stdout end
    container:run(ops.shell "echo old >/tmp/conf; chown 33:44 /tmp/conf; chmod 640 /tmp/conf")
    container:edit("/tmp/conf", function(text) return text .. "more\n" end)
    t.equal({ container:read_file("/tmp/conf"), owner() }, { "old\nmore\n", "33:44 640\n" })
    container:write_file("/tmp/conf", "new", { group = "7" })
    t.equal(owner(), "33:7 640\n")
    container:stop({ grace = 0 })
    t.raises("docker.not_running", 'nothing was written: Podman does not report whose "/tmp/conf" in container '
      .. container:name() .. " is, and the container does not run, so it cannot be queried; give `owner` and `group`",
      function() container:write_file("/tmp/conf", "newer") end)
    container:write_file("/tmp/conf", "newer", { owner = "5", group = "6" })
    container:write_file("/tmp/new", "x")
    container:start()
    t.equal({ container:read_file("/tmp/conf"), owner() }, { "newer", "5:6 640\n" })
  end)
end)

test("a file whose description has every letter of base64", function()
  with_container({}, function(container)
    for _, name in ipairs({ "~", "a~", "ab~", "abc~", ">", "a>", "ab>" }) do
      container:write_file("/tmp/" .. name, name)
      t.equal({ container:read_file("/tmp/" .. name), container:stat("/tmp/" .. name).name }, { name, name })
    end
  end)
end)

test("what needs a container that runs says that it does not", function()
  with_container({ create_only = true }, function(container)
    t.raises("docker.not_running", nil, function() container:kill() end)
    t.raises("docker.not_running", nil, function() container:run({ "true" }) end)
  end)
end)

test("the life of a container", function()
  local steady = { "sh", "-c", "trap 'exit 7' TERM; echo ready; while :; do sleep 0.1; done" }
  with_container({ create_only = true, command = steady }, function(container)
    t.equal(container:status().status, "created")
    container:start()
    container:start()
    t.equal(container:logs({ follow = true, timeout = "30s" })().text, "ready")
    container:pause()
    t.equal(container:status().status, "paused")
    container:unpause()
    container:stop({ grace = "20s" })
    container:stop()
    t.equal({ container:status().status, container:status().exit_code }, { "exited", 7 })
    container:restart({ grace = 0 })
    local name = lab.name("renamed")
    container:rename(name)
    t.equal(container:name(), name)
    if os.getenv "LAB_MISSING_CONTROLLERS" == "" then
      container:update({ memory = "64MiB", memory_swap = "64MiB" })
      t.equal(container:inspect().HostConfig.Memory, 64 * 1024 * 1024)
    end
    container:kill({ signal = "SIGKILL" })
    t.equal(container:wait_exited({ timeout = "20s" }).exit_code, 137)
  end)
end)

test("programs: both outputs, stdin, environment, folder, exit code", function()
  with_container({}, function(container)
    local result = container:read(ops.shell "echo $WORD; pwd; cat; printf err >&2; exit 3", { env = { WORD = "word" },
      cwd = "/tmp", stdin = "in", accept = { 3 } })
    t.equal({ result.stdout, result.stderr, result.exit_code }, { "word\n/tmp\nin", "err", 3 })
  end)
end)

test("a program that ends with Docker's words for an unknown user may have run", function()
  with_container({}, function(container)
    local failure = t.raises("docker.invalid", nil, function()
      container:run(ops.shell "echo unable to find user app; exit 126")
    end)
    t.equal(failure.maybe_applied, true)
  end)
end)

test("a container is found, and made anew with what it had", function()
  local role = lab.name("role")
  with_container({ labels = { role = role }, env = { A = "b" } }, function(container)
    local name = container:name()
    local again = container:recreate({ grace = 0 })
    local found = engine:containers({ label = "role=" .. role, status = "running" })
    -- Podman puts the registry before the names of images.
    t.equal({ #found, found[1].id, found[1].name, found[1].image }, { 1, again:id(), name,
      "docker.io/lab/busybox:1" })
    t.truthy(again:id() ~= container:id(), "the same container")
    t.equal(again:read(ops.shell "echo $A").stdout, "b\n")
    again:delete({ force = true })
  end)
end)

test("recreate of a paused container keeps its limits, adds none, and clears the kept one's restart policy", function()
  local limited = os.getenv "LAB_MISSING_CONTROLLERS" == ""
  local limits = ops.shell "cd /sys/fs/cgroup; cat cpu.max cpu/cpu.cfs_quota_us memory/memory.swappiness; true"
  with_container({ restart = "always", cpus = limited and 0.5 or nil }, function(container)
    local before = container:read(limits).stdout
    t.truthy(not limited or before:find("^50000"), before)
    container:pause()
    local again = container:recreate({ grace = 0, keep_old = true })
    local after = again:read(limits).stdout
    again:delete({ force = true })
    t.equal({ after, container:inspect().HostConfig.RestartPolicy.Name }, { before, "no" })
  end)
end)

test("a program runs in a container without a shell", function()
  with_container({}, function(container)
    container:run { "rm", "/bin/sh" }
    local result = container:run({ "cat" }, { stdin = "in" })
    t.equal({ result.stdout, result.stderr }, { "in", "" })
  end)
end)
