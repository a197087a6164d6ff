-- Puts containers into starting states, and judges them, with the docker command.
local data = require "data"
local differential = require "bindings.docker.lab.differential"
local docker_module = require "docker"
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local t = require "testing"

local docker = differential.docker
local states = { ALL = { "created", "exited", "paused", "restarting" } }

function states.inspect(name) return data.from_json(docker { "inspect", name })[1] end

--- The directory of its volume /data on this machine.
function states.volume(inspected)
  for _, mount in ipairs(inspected.Mounts) do
    if mount.Destination == "/data" then return mount.Source end
  end
end

function states.has_data(inspected) return machine.exists(states.volume(inspected) .. "/orders") ~= nil end

--- Creates a container with data in an unnamed volume, and brings it into that state. `flags`: of `docker create`.
function states.make(name, state, flags)
  local words = { "create", "--name", name, "--restart", "always", "--stop-signal", "KILL", "-v", "/data",
    unpack(flags or { "--network", "none" }) }
  for _, word in ipairs { lab.image, "sh", "-c", state == "restarting" and "exit 3" or "exec sleep 1000" } do
    words[#words + 1] = word
  end
  docker(words)
  machine.write_file(states.volume(states.inspect(name)) .. "/orders", "17")
  if state ~= "created" then docker { "start", name } end
  if state == "exited" then docker { "stop", name } end
  if state == "paused" then docker { "pause", name } end
  if state == "restarting" then differential.wait_for(name, "{{gt .RestartCount 0}}", "true") end
end

--- Its status. A container in a crash loop runs for moments, which count as "restarting".
function states.status(inspected)
  local crashes = inspected.Args[2] == "exit 3" and inspected.State.Status == "running"
  return crashes and "restarting" or inspected.State.Status
end

--- The containers whose names contain `name`, as sorted lines "NAME STATE".
function states.named(name)
  local lines = {}
  local listed = docker { "ps", "-a", "--filter", "name=" .. name, "--format", "{{.Names}} {{.State}}" }
  for line in listed:gmatch("[^\n]+") do lines[#lines + 1] = line end
  table.sort(lines)
  return lines
end

--- Calls fn(engine) with the lab's engine behind front_1_11.py.
function states.with_docker_1_11(fn)
  local port = machine.temp() .. "/port"
  local ok, failure
  local _, ended = pcall(ops.group, function(group)
    group:spawn(function()
      machine.read({ "python3", t.path("bindings/docker/lab/front_1_11.py"), lab.socket, port },
        { timeout = "10m", grace = 0 })
    end)
    group:spawn(function()
      ops.wait_until(function() return machine.exists(port) ~= nil, "no port yet" end, { every = "20ms" })
      ok, failure = pcall(fn, docker_module.connect("tcp://127.0.0.1:" .. machine.read_file(port), { tls = false }))
      error("that ends the front", 0)
    end)
  end)
  if not ok then error(failure or ended, 0) end
end

--- Runs Lua in another opshost, with `engine` set, and returns its stderr.
function states.warnings_of(code)
  return machine.run({ lab.opshost(), "eval",
    ("local engine = require('docker').connect(%q) %s"):format(lab.endpoint, code) }, { timeout = "4m" }).stderr
end

return states
