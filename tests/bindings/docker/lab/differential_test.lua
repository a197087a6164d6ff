-- The same results as the docker command: settings, crash loops, shared networks and mounted files.
local differential = require "bindings.docker.lab.differential"
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local docker, engine = differential.docker, lab.engine()

differential.test(1, 5)

test("a container in a crash loop has an exit code, and does not count as running", function()
  lab.with_container({ restart = "always", command = { "sh", "-c", "sleep 0.3; exit 3" } }, function(container)
    differential.wait_for(container:name(), "{{gt .RestartCount 0}}", "true")
    local failure = t.raises("wait.timeout", nil, function()
      container:wait_running { timeout = "8s", every = "20ms" }
    end)
    t.truthy(failure.message:find(", restart count %d"), failure.message)
    local status
    ops.wait_until(function()
      status = container:status()
      return status.status == "restarting", status.status
    end, { every = "50ms" })
    t.equal(status.exit_code, 3)
  end)
end)

test("a container that has crashed once counts as running when it stays", function()
  local command = { "sh", "-c", "[ -e /crashed ] && exec sleep 1000; touch /crashed; exit 3" }
  lab.with_container({ restart = "always", command = command }, function(container)
    differential.wait_for(container:name(), "{{.State.Status}} {{.RestartCount}}", "running 1")
    t.equal(container:wait_running({ timeout = "8s" }).restart_count, 1)
  end)
end)

test("containers that use the network of a recreated one, or link to it, are connected to the new one", function()
  differential.with_names(function(name)
    local main, side, web = name "main", name "side", name "web"
    docker { "run", "-d", "--name", main, "--ipc", "shareable", lab.image, "sleep", "1000" }
    docker { "run", "-d", "--name", side, "--network", "container:" .. main, "--ipc", "container:" .. main, lab.image,
      "sleep", "1000" }
    docker { "run", "-d", "--name", web, "--link", main .. ":db", lab.image, "sleep", "1000" }
    engine:container(main):recreate { grace = 0, ignore_dependents = true }
    local kept = engine:container(main)
    kept:recreate { grace = 0, keep_old = true }
    engine:container(side):recreate { grace = 0 }
    engine:container(web):recreate { grace = 0 }
    kept:delete()
    for _, namespace in ipairs { "/proc/1/ns/net", "/proc/1/ns/ipc" } do
      t.equal(docker { "exec", side, "readlink", namespace }, docker { "exec", main, "readlink", namespace })
    end
    t.equal(docker({ "exec", web, "grep", "-w", "db", "/etc/hosts" }):match("^%S+") .. "\n",
      docker { "inspect", "-f", "{{.NetworkSettings.IPAddress}}", main })

    docker { "rm", "-f", side, web }
    t.equal(engine:container(main):recreate({ grace = 0 }):inspect().Config.Labels["opshost.dependents"], nil)
  end)
end)

test("a container is not stopped if the one whose network it uses is gone", function()
  differential.with_names(function(name)
    local main, side = name "main", name "side"
    local id = docker { "run", "-d", "--name", main, lab.image, "sleep", "1000" }
    docker { "run", "-d", "--name", side, "--network", "container:" .. main, lab.image, "sleep", "1000" }
    docker { "rm", "-f", main }
    t.raises("docker.conflict", ("container %s was not recreated: its NetworkMode refers to the container %s, which is "
      .. "gone, so it would not start again. Nothing was changed; delete it and create it with the current container")
      :format(side, id:sub(1, 12)), function() engine:container(side):recreate { grace = 0 } end)
    t.equal(engine:container(side):status().status, "running")
  end)
end)

test("read_file gives what the container reads, after a mounted file or directory was replaced on the host", function()
  local folder = machine.temp()
  machine.mkdir(folder .. "/release")
  for _, file in ipairs { "/alone", "/release/file", "/release/removed" } do
    machine.write_file(folder .. file, "old\0\255")
  end
  lab.with_container({ volumes = { folder .. "/alone:/etc/alone", folder .. "/release:/app" } }, function(container)
    container:run { "ln", "-s", "/etc/alone", "/link" }
    machine.run { "mv", folder .. "/release", folder .. "/release.old" }
    machine.mkdir(folder .. "/release")
    for _, file in ipairs { "/alone", "/release/file", "/release/added" } do
      machine.write_file(folder .. file, "new")
    end
    for _, path in ipairs { "/etc/alone", "/link", "/app/file", "/app/removed" } do
      t.equal({ container:read_file(path), docker { "exec", container:name(), "cat", path } },
        { "old\0\255", "old\0\255" })
    end
    t.raises("docker.not_found", nil, function() container:read_file("/app/added") end)
    t.raises("docker.too_large", nil, function() container:read_file("/app/file", { max_size = 4 }) end)
    container:stop { grace = 0 }
    t.equal(container:read_file("/etc/alone"), "new")
    container:start()
    t.equal(container:read_file("/app/file"), "new")
    container:run { "rm", "/bin/cat" }
    t.equal(container:read_file("/app/added"), "new")
  end)
end)

test("text that is not UTF-8 is refused, because Docker would change it", function()
  t.raises("usage.argument", "the container's Cmd has a text that is not UTF-8, and Docker would change it",
    function() engine:create { image = lab.image, command = { "echo", "\255" } } end)
  lab.with_container({}, function(container)
    t.raises("usage.argument", "word 2 of the command is not UTF-8, and Docker would change it; use stdin",
      function() container:run { "touch", "/tmp/\214\208" } end)
    t.raises("usage.argument", "the container's Env has a text that is not UTF-8, and Docker would change it",
      function() container:recreate { env = { A = "\255" } } end)
  end)
end)

test("ports are published as by docker create, and never on all addresses by mistake", function()
  differential.with_names(function(name)
    local ours, theirs = name "ours", name "theirs"
    engine:create { name = ours, image = lab.image, command = { "true" },
      ports = { ["90-92/udp"] = "127.0.0.1:18090-18092", ["80/tcp"] = "[::1]:18080", ["70-71/tcp"] = "127.0.0.1:" } }
    docker { "create", "--name", theirs, "-p", "127.0.0.1:18090-18092:90-92/udp", "-p", "[::1]:18080:80",
      "-p", "127.0.0.1::70-71", lab.image, "true" }
    local template = "{{json .HostConfig.PortBindings}} {{json .Config.ExposedPorts}}"
    t.equal(docker { "inspect", "-f", template, ours }, docker { "inspect", "-f", template, theirs })
  end)
  for published, why in pairs {
    ["localhost:80-81"] = '"localhost" is not an IP address; write it like "127.0.0.1:8080"',
    ["127.0.0.1:8080:80"] = '"127.0.0.1:8080" is not an IP address; write it like "127.0.0.1:8080"',
    ["8080-8089"] = "both ranges have to have the same number of ports",
  } do
    t.raises("usage.argument", ('ports["80-81/tcp"] = "%s": %s'):format(published, why), function()
      engine:create { image = lab.image, ports = { ["80-81/tcp"] = published } }
    end)
  end
end)
