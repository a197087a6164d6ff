-- One machine of the site: services through ssh, containers through its own engine. Trap: a connection to Docker's
-- socket starts Docker. So systemd is asked first whether Docker runs.
local answers = require "ark.lib.answers"
local connection_vars = require "shared.lib.connection_vars"
local docker = require "docker"
local ops = require "ops"
local service = require "ops.service"
local site = require "ark.site"
local ssh = require "ssh"

local M = {}
local Machine = {}
Machine.__index = Machine

--- `host`: a record from the inventory. `options.may_be_down`: how long to wait for a machine that counts as one whose
--- Docker is stopped if it does not answer; by default that is an error.
function M.open(host, options)
  local timeout = options and options.may_be_down
  -- The guides use `sudo docker`. With a connection of its own, the engine cannot use up sshd's sessions for commands.
  local is_behind_ssh = not connection_vars(host).docker_endpoint
    and not (host.vars.ansible_connection or ""):find("local$")
  local via = is_behind_ssh and ssh.connect { host = host, as_user = false, socket_user = site.docker.as_user } or nil
  return setmetatable({
    name = host.name, address = host.address, host = host, may_be_down = timeout ~= nil, handles = {},
    ssh = ssh.connect({ host = host, as_user = false, connect_timeout = timeout }),
    engine = docker.connect(host, { connect_timeout = timeout, via = via }),
  }, Machine)
end

--- Whether the machine answers over ssh, from here: not if its jump host is down.
function Machine:answers() return ops.try(function() return self.ssh:alive() end, { "ssh.unreachable" }) or false end

--- The state of a systemd unit ("running", "stopped", "failed", "changing"); nil if it does not exist; "unreachable" if
--- the machine may be down and does not answer.
function Machine:unit(name)
  if self.may_be_down and not self:answers() then return "unreachable" end
  local status = ops.try(function() return service.status(self.ssh, name) end, { "service.not_found" })
  return status and status.state
end

--- Whether Docker runs. A positive answer is cached until one of the units is started or stopped here. False while
--- `awaits_restart` is set: what that engine tells would not hold afterwards.
function Machine:docker_runs()
  if self.awaits_restart then return false end
  self.docker_ran = self.docker_ran or self:unit(site.docker.service) == "running"
  return self.docker_ran
end

function Machine:start_unit(name)
  self.docker_ran = nil
  service.start(self.ssh, name, { as_user = site.docker.as_user, timeout = site.times.docker })
end

function Machine:stop_unit(name)
  self.docker_ran = nil
  service.stop(self.ssh, name, { as_user = site.docker.as_user, timeout = site.times.docker })
end

--- The pids of Docker daemons in a process list with lines "PID WORDS...": "dockerd ...", or "docker daemon" in old
--- versions.
function M.daemons(text)
  local found = {}
  for line in text:gmatch("[^\n]+") do
    local pid, program, first = line:match("^%s*(%d+)%s+(%S+)%s*(%S*)")
    -- CentOS 7 has dockerd-current and docker-latest.
    program = program and program:match("[^/]*$"):gsub("%-current$", ""):gsub("%-latest$", "")
    if program == "dockerd" or program == "docker" and (first == "daemon" or first == "-d") then
      found[#found + 1] = pid
    end
  end
  return found
end

--- The running containers in a process list, found by their shims, which survive the daemon: a list of {pid, id}. `id`
--- is nil if the line does not show it. Skips zombies, and containers of other containerd users (`-namespace k8s.io`).
function M.shims(text)
  local found = {}
  for line in text:gmatch("[^\n]+") do
    local pid, program, arguments = line:match("^%s*(%d+)%s+(%S+)(.*)$")
    program = program and program:match("[^/]+$")
    local namespace = arguments and arguments:match("%-namespace%s+(%S+)")
    local is_shim = program and program:find("containerd-shim", 1, true) and not arguments:find("<defunct>", 1, true)
    if is_shim and (namespace == nil or namespace == "moby") then
      found[#found + 1] = { pid = pid, id = arguments:match(("%x"):rep(64)) }
    end
  end
  return found
end

--- The process list; nil and the problem if it lacks process 1, as it does where /proc hides other users' processes.
function M.processes(machine)
  local command = { "ps", "-eo", "pid,args", "-ww" }
  local result = machine.ssh:read(command, { as_user = site.docker.as_user })
  if not result.stdout_tail and result.stdout:find("\n%s*1%s.*\n$") then return result.stdout end
  return nil, ("the processes of %s are unknown: %s"):format(machine.name, answers.unexpected(command, result))
end

local function processes(self)
  local text, problem = M.processes(self)
  return text or error(problem, 0)
end

--- The running containers, in the format of M.shims, even without a Docker daemon.
function Machine:shims() return M.shims(processes(self)) end

function Machine:daemons() return M.daemons(processes(self)) end

--- Whether a kernel module is available, loaded or built in.
function Machine:has_module(name) return self.ssh:exists("/sys/module/" .. name) ~= nil end

local FIRST_PATH = 'IFS=; for pattern; do for path in $pattern; do [ ! -e "$path" ] || exec echo "$path"; done; done'

--- The first path that exists. A path may have wildcards, and be in another account's home.
function Machine:first_path(paths)
  local result = self.ssh:read({ "sh", "-c", FIRST_PATH, "sh", unpack(paths) }, { as_user = site.docker.as_user })
  return result.stdout:match("[^\n]+")
end

--- The handle of a container, by name. Its id is looked up once.
function Machine:container(name)
  self.handles[name] = self.handles[name] or self.engine:container(name)
  return self.handles[name]
end

--- Forgets the id of a container, because another one has its name now.
function Machine:forget(name) self.handles[name] = nil end

--- Looks up the ids of all these containers while Docker runs, so that later steps need no lookup.
function Machine:know(names)
  if not self:docker_runs() then return end
  ops.each(names, {}, function(name) self.handles[name] = self.engine:find_container(name) end)
end

--- The engine's state of a container ("running", "exited", ...); "gone" if it does not exist; "stopped with Docker" if
--- Docker does not run.
function Machine:container_state(name)
  if not self:docker_runs() then return "stopped with Docker" end
  local status, failure = ops.try(function() return self:container(name):status() end, { "docker.not_found" })
  if failure then return "gone" end
  return status.status
end

function Machine:runs(name)
  local state = self:container_state(name)
  return state == "running", state
end

--- The result of a command in a container; nil and the container's state if it does not run.
function Machine:ask(name, command, options)
  local runs, state = self:runs(name)
  if not runs then return nil, state end
  local result, failure = ops.try(function() return self:container(name):read(command, options) end,
    { "docker.not_running", "docker.not_found" })
  if failure then return nil, failure.message end
  return result
end

return M
