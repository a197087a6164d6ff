-- Secrets and configs of Swarm: files that a container has and the engine does not see.
-- opshost: any version
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local function docker_command(...)
  return machine.run({ "docker", "-H", lab.endpoint, ... }, { timeout = "2m" })
end

local function task_of(engine, service)
  local found
  ops.wait_until(function()
    found = engine:containers({ label = "com.docker.swarm.service.name=" .. service, status = "running" })[1]
    return found ~= nil, "no task runs yet"
  end, { timeout = "60s", every = "100ms" })
  return engine:container(found.id)
end

local function check(container)
  local where = " in container " .. container:name() .. " is a secret or config of Swarm, or an empty file that "
    .. "looks the same, which the engine cannot access: use a program in the container"
  for _, path in ipairs({ "/run/secrets/pw", "/etc/app.conf", "/alias/secrets/pw" }) do
    t.raises("docker.in_memory", '"' .. path .. '"' .. where, function() container:read_file(path) end)
    t.raises("docker.in_memory", '"' .. path .. '"' .. where, function() container:write_file(path, "x") end)
    t.raises("docker.in_memory", nil, function() container:edit(path, function() return "x" end) end)
  end
  t.equal(container:read({ "cat", "/run/secrets/pw", "/etc/app.conf" }).stdout, "s3cretport = 1\n")
  t.equal(container:checksum("/etc/app.conf"), container:read(ops.shell "sha256sum /etc/app.conf").stdout:match("^%x+"))
  -- What is no such file is as anywhere, also where it is empty.
  container:write_file("/etc/empty", "")
  t.equal(container:read_file("/etc/empty"), "")
  container:write_file("/run/secrets/beside", "x")
  t.equal(container:read_file("/run/secrets/beside"), "x")
end

test("they are refused, and not read as empty or written over", function()
  local engine = lab.engine()
  docker_command("swarm", "init", "--advertise-addr", "127.0.0.1")
  local ok, failure = pcall(function()
    machine.run(ops.shell("printf s3cret | docker -H " .. lab.endpoint .. " secret create pw -; echo port = 1 | "
      .. "docker -H " .. lab.endpoint .. " config create app -"))
    docker_command("service", "create", "-d", "--name", "svc", "--network", "host", "--secret", "pw", "--config",
      "source=app,target=/etc/app.conf", lab.image, "sh", "-c", "ln -s /run /alias; exec sleep 10000")
    local container = task_of(engine, "svc")
    ops.wait_until(function() return container:exists("/alias") ~= nil, "no link yet" end, { timeout = "30s" })
    check(container)
  end)
  pcall(docker_command, "service", "rm", "svc")
  docker_command("swarm", "leave", "--force")
  if not ok then error(failure, 0) end
end)
