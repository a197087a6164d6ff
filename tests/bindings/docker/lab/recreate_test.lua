-- Containers made anew, by the real engine.
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local engine = lab.engine()

test("recreate keeps image, labels, environment, mounts, addresses and policy", function()
  local name = lab.name("again")
  lab.with_container({
    name = name, labels = { role = "db" }, env = { A = "1", B = "2" }, network = lab.network, ip = "10.94.0.99",
    volumes = { "/tmp:/host/tmp:ro" }, config = { Volumes = { ["/data"] = {} } }, restart = "unless-stopped",
    command = { "sleep", "900" },
  }, function(container)
    container:run(ops.shell "echo kept > /data/file")
    local before = container:inspect()
    local after_handle = container:recreate({ env = { B = "3", C = "4" }, grace = 0 })
    local ok, failure = pcall(function()
      local after = after_handle:inspect()
      t.truthy(after.Id ~= before.Id, "another id")
      t.equal({ after.Name, after.Config.Labels.role, after.HostConfig.RestartPolicy.Name },
        { before.Name, "db", "unless-stopped" })
      t.equal(after.NetworkSettings.Networks[lab.network].IPAddress, "10.94.0.99")
      t.equal(after_handle:read(ops.shell "cat /data/file; echo $A $B $C").stdout, "kept\n1 3 4\n")
      t.equal(engine:find_container(before.Id), nil)
    end)
    after_handle:delete({ force = true, volumes = true })
    if not ok then error(failure, 0) end
  end)
end)

test("a container that cannot be made anew is put back", function()
  lab.with_container({}, function(container)
    local id = container:id()
    t.raises("docker.not_found", nil, function() container:recreate({ image = "no/such:image", grace = 0 }) end)
    t.equal(container:status().status, "running")
    -- A program that is not there is found out when it starts.
    local failure = t.raises("docker.recreate", nil, function()
      container:recreate({ env = { PATH = "/nowhere" }, grace = 0 })
    end)
    t.truthy(failure.message:find("^container " .. container:name():gsub("%-", "%%-") .. " was not recreated: POST "
      .. "/containers/%x+/start was answered with status 400: .*; the old one runs again$"), failure.message)
    t.equal(failure.maybe_applied, true)
    t.equal({ container:status().status, engine:container(container:name()):id() }, { "running", id })
  end)
end)

--- fn(made): the container made anew of one with those options, which wrote "kept" to `path` before.
local function recreated(options, path, fn)
  lab.with_container(options, function(container)
    if path then container:run(ops.shell("echo kept > " .. path)) end
    local made = container:recreate({ grace = 0 })
    local ok, failure = pcall(fn, made)
    made:delete({ force = true, volumes = true })
    if not ok then error(failure, 0) end
  end)
end

test("a volume without a name goes along, also beside a mount whose path begins alike", function()
  for _, options in ipairs({
    { volumes = { "/tmp:/var/lib/mysql-files" }, config = { Volumes = { ["/var/lib/mysql"] = {} } } },
    { volumes = { "/tmp:/var/lib/mysql/sub" }, config = { Volumes = { ["/var/lib/mysql"] = {} } } },
    { host_config = { Mounts = { { Type = "volume", Target = "/var/lib/mysql" } } } },
    { volumes = { "/var/lib/mysql" } },
  }) do
    recreated(options, "/var/lib/mysql/file", function(made)
      t.equal(made:read(ops.shell "cat /var/lib/mysql/file").stdout, "kept\n")
    end)
  end
end)

test("the network of another container, the machine's host name, a network by its id", function()
  lab.with_container({}, function(main)
    recreated({ network = "container:" .. main:name() }, nil, function(made)
      t.equal(made:inspect().HostConfig.NetworkMode, "container:" .. main:id())
      t.equal(made:status().status, "running")
    end)
  end)
  recreated({ network = "host", host_config = { UTSMode = "host" } }, nil, function(made)
    t.equal(made:inspect().HostConfig.UTSMode, "host")
  end)
  local network = engine:network(lab.network)
  recreated({ network = network:id(), ip = "10.94.0.121" }, nil, function(made)
    t.equal(made:inspect().NetworkSettings.Networks[lab.network].IPAddress, "10.94.0.121")
  end)
end)

test("a second network: its fixed address and its names go along; a fixed MAC address too", function()
  local second = lab.name("second")
  machine.run({ "docker", "-H", lab.endpoint, "network", "create", "--subnet", "10.94.8.0/24", second })
  local ok, failure = pcall(function()
    local options = { network = lab.network, ip = "10.94.0.122", config = { MacAddress = "02:42:0a:5e:00:77" } }
    lab.with_container(options, function(container)
      engine:network(second):connect(container:name(), { ip = "10.94.8.7", aliases = { "db", "db-2" } })
      local made = container:recreate({ grace = 0 })
      local fine, problem = pcall(function()
        local networks = made:inspect().NetworkSettings.Networks
        local aliases = networks[second].Aliases
        table.sort(aliases)
        t.equal({ networks[lab.network].IPAddress, networks[lab.network].MacAddress, networks[second].IPAddress },
          { "10.94.0.122", "02:42:0a:5e:00:77", "10.94.8.7" })
        local names = lab.words({ made:id():sub(1, 12), "db", "db-2" }, { "db", "db-2" })
        table.sort(names)
        t.equal(aliases, names)
        t.equal(made:read(ops.shell "ip -4 addr | grep -c '10.94.0.122/\\|10.94.8.7/'").stdout, "2\n")
      end)
      made:delete({ force = true })
      if not fine then error(problem, 0) end
    end)
  end)
  machine.run({ "docker", "-H", lab.endpoint, "network", "rm", second })
  if not ok then error(failure, 0) end
end)

test("the name of its image was given to another one meanwhile", function()
  local image = engine:image(lab.image)
  image:tag("test/moved:1")
  lab.with_container({ image = "test/moved:1" }, function(container)
    engine:image("lab/host:1"):tag("test/moved:1")
    local made = container:recreate({ grace = 0 })
    local after = made:inspect()
    made:delete({ force = true })
    t.equal({ after.Image, after.Config.Image }, { image:id(), image:id() })
  end)
  engine:image("test/moved:1"):delete()
end)

test("a timeout while the old one is being stopped: it is started again", function()
  local stubborn = { "sh", "-c", "trap '' TERM; echo ready; while :; do sleep 0.1; done" }
  lab.with_container({ command = stubborn }, function(container)
    t.equal(container:logs({ follow = true, timeout = "30s" })().text, "ready")
    local before = container:status().started_at
    local failure = t.raises("docker.timeout", nil, function()
      container:recreate({ grace = "2s", timeout = "500ms" })
    end)
    t.truthy(failure.message:find("^container .* was not recreated within `timeout` %(.*%); the old one runs again$"),
      failure.message)
    t.equal(failure.maybe_applied, true)
    local now = container:status()
    t.equal(now.status, "running")
    t.truthy(now.started_at > before, "it was stopped, and started again")
    t.equal(#engine:containers({ name = container:name() }), 1)
  end)
end)

test("keep_old keeps it, stopped, under another name", function()
  lab.with_container({}, function(container)
    local name = container:name()
    local made = container:recreate({ grace = 0, keep_old = true })
    local kept = name .. ".old-" .. container:id():sub(1, 12)
    t.equal({ container:name(), container:status().running, made:name(), made:status().running },
      { kept, false, name, true })
    made:delete({ force = true })
  end)
end)

test("the old one is kept if it has files outside of mounts, also if it writes them only during its stop", function()
  local function is_kept(script, options)
    local kept
    lab.with_container({ command = { "sh", "-c", script .. "; touch /tmp/up; sleep 900 & wait" } }, function(container)
      ops.wait_until(function() return container:exists("/tmp/up") ~= nil end, { every = "20ms" })
      container:recreate(options):delete { force = true }
      kept = engine:find_container(container:id()) and container:read_file("/shop.db") or false
    end)
    return kept
  end
  t.equal(is_kept("echo orders >/shop.db", { grace = 0 }), "orders\n")
  t.equal(is_kept("trap 'echo saved >/shop.db; exit' TERM"), "saved\n")
  t.equal(is_kept("trap 'rm /tmp/up; exit' TERM"), false)
  t.equal(is_kept("echo orders >/shop.db", { grace = 0, keep_old = false }), false)
end)

test("a container of Compose with files outside of mounts needs keep_old = false", function()
  local labels = { ["com.docker.compose.config-hash"] = "1", ["com.docker.compose.service"] = "db",
    ["com.docker.compose.project"] = "shop" }
  lab.with_container({ labels = labels }, function(container)
    container:run(ops.shell "echo orders >/shop.db")
    t.raises("docker.conflict", "container " .. container:name() .. " was not recreated: it has the only copy of these "
      .. 'files, which are outside of mounts: "/shop.db". It belongs to the Compose service "db" of the project '
      .. '"shop", so it cannot be kept. Copy the files that you need, and set keep_old = false',
      function() container:recreate { grace = 0 } end)
    container:recreate({ grace = 0, keep_old = false }):delete { force = true }
    t.equal(engine:find_container(container:id()), nil)
  end)
end)

--- fn(name of a new image): lab/busybox:1 with that ENTRYPOINT and CMD, as a Dockerfile writes them.
local function with_image(entrypoint, command, fn)
  local name = "test/" .. lab.name("command") .. ":1"
  lab.with_container({ create_only = true }, function(container)
    machine.run({ "docker", "-H", lab.endpoint, "commit", "-c", "ENTRYPOINT " .. entrypoint, "-c", "CMD " .. command,
      container:name(), name })
  end)
  local ok, failure = pcall(fn, name)
  engine:image(name):delete()
  if not ok then error(failure, 0) end
end

-- What the engine runs in the end, of a container made with `options` and made anew.
local function commands(options, how)
  local seen = {}
  lab.with_container(options, function(container)
    local function look(which)
      seen[#seen + 1] = which:inspect().Path .. " " .. table.concat(which:inspect().Args, " ")
    end
    look(container)
    how.grace = 0
    local made = container:recreate(how)
    look(made)
    made:delete({ force = true })
  end)
  return seen
end

test("it runs the same command, whatever its image would run", function()
  with_image('["/bin/sh", "-c", "sleep 900"]', '["sleep", "1000"]', function(image)
    -- The command of the container is the very one of the image.
    local own = { image = image, entrypoint = { "/bin/busybox" }, command = { "sleep", "1000" } }
    t.equal(commands(own, {}), { "/bin/busybox sleep 1000", "/bin/busybox sleep 1000" })
    -- `--entrypoint ""`: none, although the image has one.
    local none = { image = image, entrypoint = { "" }, command = { "sleep", "800" } }
    t.equal(commands(none, {}), { "sleep 800", "sleep 800" })
    with_image('["/bin/sh", "-c", "sleep 700"]', '["sleep", "600"]', function(newer)
      own.image, none.image = image, image
      own.name, none.name = nil, nil
      t.equal(commands(own, { image = newer }), { "/bin/busybox sleep 1000", "/bin/busybox sleep 1000" })
      t.equal(commands(none, { image = newer }), { "sleep 800", "sleep 800" })
      -- What it had of its image it has of the new one.
      t.equal(commands({ image = image, command = {} }, { image = newer }), { "/bin/sh -c sleep 900 sleep 1000",
        "/bin/sh -c sleep 700 sleep 600" })
      t.equal(commands({ image = image, command = { "more" } }, { image = newer }), { "/bin/sh -c sleep 900 more",
        "/bin/sh -c sleep 700 more" })
    end)
  end)
end)

test("the image it was made from is gone", function()
  with_image('["/bin/sleep"]', '["1000"]', function(image)
    local container = engine:create({ image = image, name = lab.name("orphan"), command = { "900" } })
    local id = engine:image(image):id()
    machine.run({ "docker", "-H", lab.endpoint, "rmi", "-f", image })
    t.raises("docker.conflict", "the image that container " .. container:name() .. " was made from (" .. image
      .. ", " .. id:sub(1, 19) .. ") is gone; nothing was changed. Load that image again, or name another one with "
      .. "`image`", function() container:recreate() end)
    container = container:recreate { image = lab.image, keep_settings = true }
    local config = container:inspect().Config
    t.equal({ config.Image, config.Entrypoint, config.Cmd }, { lab.image, { "/bin/sleep" }, { "900" } })
    container:delete()
    engine:image(lab.image):tag(image)
  end)
end)
