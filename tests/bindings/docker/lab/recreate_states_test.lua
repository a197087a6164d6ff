-- `recreate` from each state of a container, after changes of its networks, and before a restart of the engine.
local differential = require "bindings.docker.lab.differential"
local lab = require "bindings.docker.lab.support"
local states = require "bindings.docker.lab.states"
local t = require "testing"
local test = t.test

local docker, engine = differential.docker, lab.engine()

local AFTERWARDS = { created = "created", exited = "created", paused = "running", restarting = "restarting" }

local function from_state(through, state)
  differential.with_names(function(name)
    local web = name "web"
    states.make(web, state)
    local old = states.inspect(web)
    local function check(status, is_old)
      local now = states.inspect(web)
      t.equal({ states.status(now), now.Id == old.Id, states.volume(now), states.has_data(now),
        now.HostConfig.RestartPolicy.Name, #states.named(web) },
        { status, is_old, states.volume(old), true, "always", 1 })
    end
    t.raises("docker.recreate", nil, function()
      through:container(web):recreate { env = { PATH = "/nowhere" }, start = true }
    end)
    check(state, true)
    through:container(web):recreate()
    check(AFTERWARDS[state], false)
  end)
end

for _, state in ipairs(states.ALL) do
  test(state .. ": a failure restores that state, and a success keeps the data", function()
    from_state(engine, state)
  end)
end

test("the same with the answers of Docker 1.11", function()
  states.with_docker_1_11(function(old_engine)
    t.equal(old_engine:version().spoken, "1.23")
    for _, state in ipairs(states.ALL) do from_state(old_engine, state) end
  end)
end)

test("`start` decides, whatever the state; without it, a stopped container is not started", function()
  differential.with_names(function(name)
    local web = name "web"
    states.make(web, "exited")
    engine:container(web):recreate { start = true }
    t.equal(states.named(web), { web .. " running" })
    docker { "stop", web }
    engine:container(web):recreate()
    t.equal(states.named(web), { web .. " created" })
    engine:container(web):recreate { start = true }
    t.equal(states.named(web), { web .. " running" })
    engine:container(web):recreate { start = false }
    t.equal(states.named(web), { web .. " created" })
  end)
end)

test("after a restart of the engine, no kept container runs beside its successor", function()
  differential.with_names(function(name)
    local expected = {}
    for state, policy in pairs { running = "always", exited = "always", paused = "on-failure" } do
      local web = name "web"
      states.make(web, state, { "--network", "none", "--restart", policy })
      local old = engine:container(web)
      old:recreate { keep_old = true, start = true }
      expected[web] = old:name()
    end
    lab.command("restart", "dockerd")
    for web, kept in pairs(expected) do
      local now = states.named(web)
      docker { "rm", "-f", kept }
      t.equal(now, { web .. " running", kept .. " exited" })
    end
  end)
end)

local function networks_of(name)
  local names = {}
  for network in pairs(states.inspect(name).NetworkSettings.Networks) do names[#names + 1] = network end
  table.sort(names)
  return names
end

local function with_network(flags, fn)
  local network = lab.name("inner")
  docker { "network", "create", network, unpack(flags) }
  local ok, failure = pcall(differential.with_names, function(name) fn(network, name) end)
  docker({ "network", "rm", network }, { accept = "any" })
  if not ok then error(failure, 0) end
end

test("it is in the networks that it has now, not in that of its creation", function()
  with_network({ "--internal" }, function(inner, name)
    for _, case in ipairs {
      { first = "bridge", now = { inner } }, { first = "none", now = { inner } }, { first = "bridge", now = {} },
      { first = lab.network, now = { "bridge", inner }, state = "exited" },
    } do
      local web = name "web"
      states.make(web, case.state or "running", case.first == "bridge" and {} or { "--network", case.first })
      docker { "network", "disconnect", case.first, web }
      for _, network in ipairs(case.now) do docker { "network", "connect", network, web } end
      engine:container(web):recreate { start = true }
      local _, devices = docker({ "exec", web, "ls", "/sys/class/net" }):gsub("eth%d", "")
      t.equal({ case, networks_of(web), devices }, { case, case.now, #case.now })
    end
  end)
end)

test("its network was deleted and created again while it was stopped", function()
  with_network({}, function(inner, name)
    local web = name "web"
    states.make(web, "exited", { "--network", engine:network(inner):id() })
    docker { "network", "rm", inner }
    docker { "network", "create", inner }
    engine:container(web):recreate { start = true }
    t.equal(networks_of(web), { inner })
  end)
end)

test("a fixed MAC address stays in its network, and does not move to another one", function()
  with_network({}, function(inner, name)
    local web, mac = name "web", "02:00:00:00:00:07"
    local function macs() return docker { "exec", web, "sh", "-c", "cat /sys/class/net/eth*/address" } end
    states.make(web, "running", { "--mac-address", mac })
    docker { "network", "connect", inner, web }
    docker { "network", "disconnect", "bridge", web }
    engine:container(web):recreate()
    t.truthy(not macs():find(mac, 1, true), macs())
    -- Older engines have no fixed address in a further network.
    if lab.version() < 250000 then return end
    web = name "web"
    local other = "02:00:00:00:00:08"
    engine:create({ name = web, image = lab.image, command = { "sleep", "1000" }, network = inner, config = {
      StopSignal = "KILL",
      NetworkingConfig = { EndpointsConfig = { [inner] = { MacAddress = mac },
        [lab.network] = { MacAddress = other } } },
    } }):start()
    t.equal(states.warnings_of(("engine:container(%q):recreate()"):format(web)), "")
    t.truthy(macs():find(mac, 1, true) and macs():find(other, 1, true), macs())
    docker { "stop", web }
    t.truthy(states.warnings_of(("engine:container(%q):recreate { start = false }"):format(web))
      :find("does not report its MAC address in " .. lab.network, 1, true))
  end)
end)
