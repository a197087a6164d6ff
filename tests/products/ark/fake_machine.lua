-- A made-up machine with units, kernel modules and containers, for tests of maintenance steps.
local fake = {}

--- A machine as ark.machine has it. `containers` is name -> {status, answers}, answers being results of commands by
--- their words; `did` gets what was changed: "start x", "exec x: myadm start". A container's `on_run(words)` is called
--- with each program that is run.
function fake.machine(options)
  local machine = {
    name = options.name or "h1", address = "10.0.0.1", did = {}, containers = options.containers or {},
    units = options.units or { docker = "running", ["docker.socket"] = "running" },
    processes = options.processes or "", modules = options.modules or {},
  }
  local function did(text) machine.did[#machine.did + 1] = text end
  local function container_of(name) return machine.containers[name] end

  function machine:unit(name) return self.units[name] end
  function machine:docker_runs() return self.units.docker == "running" end
  function machine:start_unit(name)
    did("start unit " .. name)
    self.units[name] = "running"
  end
  function machine:stop_unit(name)
    did("stop unit " .. name)
    self.units[name] = "stopped"
  end
  function machine:has_module(name) return self.modules[name] == true end
  function machine:daemons() return require("ark.lib.machine").daemons(self.processes) end
  function machine:shims() return require("ark.lib.machine").shims(self.processes) end
  function machine:container_state(name)
    if not self:docker_runs() then return "stopped with Docker" end
    return container_of(name) and container_of(name).status or "gone"
  end
  function machine:runs(name)
    local state = self:container_state(name)
    return state == "running", state
  end
  local function answer(name, command)
    local words = table.concat(command, " ")
    local one = (container_of(name).answers or {})[words]
    if type(one) == "function" then one = one() end
    return one or { exit_code = 127, stdout = "", stderr = "no answer to " .. words }
  end
  function machine:ask(name, command)
    local runs, state = self:runs(name)
    if not runs then return nil, state end
    return answer(name, command)
  end
  function machine:container(name)
    local handle = { id = function() return name end }
    function handle.start()
      did("start " .. name)
      container_of(name).status = "running"
    end
    function handle.stop(_, how)
      did("stop " .. name .. " " .. tostring(how and how.grace))
      container_of(name).status = "exited"
    end
    function handle.restart(_, how) did("restart " .. name .. " " .. tostring(how and how.grace)) end
    function handle.update(_, how)
      did("policy of " .. name .. " " .. how.restart)
      container_of(name).policy = how.restart
    end
    function handle.run(_, command)
      did("exec " .. name .. ": " .. table.concat(command, " "))
      if container_of(name).on_run then container_of(name).on_run(table.concat(command, " ")) end
    end
    function handle.status()
      return { status = container_of(name).status, started_at = "2020-01-01T00:00:00Z" }
    end
    function handle.read(_, command) return answer(name, command) end
    function handle.inspect()
      return { HostConfig = { RestartPolicy = { Name = container_of(name).policy or "always" } } }
    end
    return handle
  end
  machine.engine = { container = function(_, name) return machine:container(name) end }
  function machine.engine.alive() return machine:docker_runs() end
  function machine.engine.info() return options.info or {} end
  function machine.engine.containers()
    local list = {}
    for name, one in pairs(machine.containers) do
      if one.status == "running" then list[#list + 1] = { id = name, name = name, status = "running" } end
    end
    table.sort(list, function(a, b) return a.name < b.name end)
    return list
  end
  machine.ssh = { run = function(_, command)
    did("ssh " .. table.concat(command, " "))
    if command[1] == "modprobe" then machine.modules[command[2]] = true end
  end }
  return machine
end

return fake
