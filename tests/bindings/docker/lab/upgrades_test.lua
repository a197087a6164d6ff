-- `recreate` with an image that differs from the old one, and with neighbours that were replaced.
-- opshost: any version
local differential = require "bindings.docker.lab.differential"
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local states = require "bindings.docker.lab.states"
local t = require "testing"
local test = t.test

local docker, engine = differential.docker, lab.engine()

--- Calls fn(web, newer): a running container of an image with the Dockerfile line `old`, and an image with `new`.
local function upgrade(old, new, flags, fn)
  local images = { "test/" .. lab.name("old"), "test/" .. lab.name("new") }
  local ok, failure = pcall(differential.with_names, function(name)
    local template, web = name "template", name "web"
    docker { "create", "--name", template, "--stop-signal", "KILL", lab.image, "sleep", "1000" }
    docker { "commit", "-c", old, template, images[1] }
    docker { "commit", "-c", new, template, images[2] }
    flags[#flags + 1] = images[1]
    docker { "run", "-d", "--name", web, unpack(flags) }
    fn(web, images[2])
  end)
  docker({ "rmi", unpack(images) }, { accept = "any" })
  if not ok then error(failure, 0) end
end

test("a port stays published if the new image does not expose it", function()
  upgrade("EXPOSE 80", "EXPOSE 8080", { "-p", "127.0.0.1:18081:80" }, function(web, newer)
    engine:container(web):recreate { image = newer }
    t.equal(docker { "port", web }, "80/tcp -> 127.0.0.1:18081\n")
  end)
end)

test("an image that has moved its volume is refused, unless an empty one is allowed", function()
  upgrade("VOLUME /var/lib/db/data", "VOLUME /var/lib/db", {}, function(web, newer)
    docker { "exec", web, "touch", "/var/lib/db/data/orders" }
    local before = states.inspect(web).State
    t.raises("docker.conflict", "container " .. web .. ' was not recreated: its data is in "/var/lib/db/data", but the '
      .. 'new image has a VOLUME "/var/lib/db", which would be empty. Nothing was changed; migrate the data and create '
      .. "a container with that mount, or set empty_volumes = true",
      function() engine:container(web):recreate { image = newer } end)
    t.equal(states.inspect(web).State, before)
    engine:container(web):recreate { image = newer, empty_volumes = true }
    t.equal(docker { "exec", web, "ls", "/var/lib/db/data" }, "orders\n")
  end)
end)

test("a new volume is refused if it would hide data of a mount, and otherwise added", function()
  upgrade("VOLUME /data", "VOLUME /data /data/db", {}, function(web, newer)
    t.raises("docker.conflict", nil, function() engine:container(web):recreate { image = newer } end)
  end)
  upgrade("VOLUME /data", "VOLUME /data /database", {}, function(web, newer)
    engine:container(web):recreate { image = newer }
    t.equal(#states.inspect(web).Mounts, 2)
  end)
end)

test("the health check is the new image's, with the container's own interval", function()
  upgrade("HEALTHCHECK --retries=3 CMD false", "HEALTHCHECK --retries=4 CMD true", { "--health-interval", "1h" },
    function(web, newer)
      engine:container(web):recreate { image = newer }
      t.equal(states.inspect(web).Config.Healthcheck,
        { Test = { "CMD-SHELL", "true" }, Retries = 4, Interval = 3600e9 })
    end)
end)

test("mounts from another container stay when that one has been recreated", function()
  differential.with_names(function(name)
    local store, web, folder = name "store", name "web", machine.temp()
    machine.write_file(folder .. "/settings", "")
    states.make(store, "created", { "-v", folder .. ":/conf:ro" })
    docker { "run", "-d", "--name", web, "--volumes-from", states.inspect(store).Id, lab.image, "sleep", "1000" }
    engine:container(store):recreate()
    engine:container(web):recreate { grace = 0 }
    t.equal(docker { "exec", web, "sh", "-c", "ls /data/* /conf/*; touch /conf/x 2>/dev/null || echo read-only" },
      "/conf/settings\n/data/orders\nread-only\n")
  end)
end)

test("a named volume that the image declares too, and that another container shares, is mounted once", function()
  local volume = lab.name("shared")
  local mount = "type=volume,source=" .. volume .. ",target=/data"
  upgrade("VOLUME /data", "VOLUME /data", { "--mount", mount }, function(web, newer)
    lab.with_container({ volumes = { volume .. ":/data" } }, function(neighbour)
      docker { "exec", neighbour:name(), "touch", "/data/orders" }
      engine:container(web):recreate { image = newer }
      t.equal(docker { "exec", web, "ls", "/data" }, "orders\n")
    end)
  end)
  docker { "volume", "rm", volume }
end)

test("the handle of an image does not delete the image that has taken over its name", function()
  engine:image(lab.image):tag("test/current:1")
  local old = engine:image("test/current:1")
  engine:image("lab/host:1"):tag("test/current:1")
  t.raises("docker.conflict", 'the name "test/current:1" refers to another image now, so nothing was deleted; to '
    .. "delete the old image, get it by its id: " .. old:id(), function() old:delete() end)
  docker { "rmi", "test/current:1" }
end)
