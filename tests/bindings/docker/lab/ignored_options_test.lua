-- Options that can have no effect are refused.
local differential = require "bindings.docker.lab.differential"
local lab = require "bindings.docker.lab.support"
local states = require "bindings.docker.lab.states"
local t = require "testing"
local test = t.test

local function warns(code, ...)
  local said = states.warnings_of(code)
  for _, text in ipairs { ... } do t.truthy(said:find(text, 1, true), text .. " is not in: " .. said) end
  t.equal({ said, select(2, said:gsub("\n", "")) }, { said, select("#", ...) })
end

test("create refuses replaced options, unknown fields, and what the network cannot have", function()
  local name = lab.name("web")
  local function create(options, engine)
    options.name, options.image = name, lab.image
    return function() (engine or lab.engine()):create(options) end
  end
  t.raises("usage.argument", "`volumes` has no effect, because `host_config` replaces the field Binds; set it in one "
    .. "place", create { volumes = { "data:/data" }, host_config = { Binds = { "/tmp:/tmp" } } })
  t.raises("usage.argument", nil, create { env = { A = "1" }, config = { Env = { "B=2" } } })
  t.raises("usage.argument", 'the engine ignores the field "Privileged" of config, so the new container was deleted '
    .. "again; check the field's spelling, and that the engine's version has it there",
    create { config = { Privileged = true } })
  t.raises("usage.argument", nil, create { host_config = { ReadOnlyRoot = true } })
  for _, network in ipairs { "none", "host" } do
    t.raises("usage.argument", nil, create { network = network, ports = { ["80/tcp"] = "127.0.0.1:18082" } })
  end
  t.raises("usage.argument", nil, create { volumes = { "data:/data" }, config = { HostConfig = { Init = true } } })
  t.raises("usage.argument", 'a container with the network "host" has no address of its own; leave out `ip`, or name '
    .. "a network", create { network = "host", ip = "10.94.0.77" })
  t.raises("docker.api_version", nil, create({ host_config = { Mounts = { { Type = "volume", Target = "/data" } } } },
    lab.engine { api_version = "1.24" }))
  t.equal(states.named(name), {})
end)

test("create passes the engine's own warnings on", function()
  local function create(options) return ("engine:create({ image = %q, %s }):delete()"):format(lab.image, options) end
  warns(create "network = 'host', host_config = { PortBindings = { ['80/tcp'] = { { HostPort = '18082' } } } }",
    "Published ports are discarded")
  warns(create "network = 'none', config = { stopTimeout = 3, Volumes = {} }, host_config = { CapDrop = { 'ALL' } }")
end)

test("update and mkdir refuse what the engine would leave as it is, and delete warns of it", function()
  differential.with_names(function(name)
    local web = name "web"
    states.make(web, "created")
    local container = ("engine:container(%q)"):format(web)
    local handle = lab.engine():container(web)
    t.raises("usage.argument", '`memory` has no effect: the engine ignores 0 and "" in an update. Set a higher limit, '
      .. "or create the container without one", function() handle:update { memory = 0 } end)
    for _, options in ipairs { { memory = "0MiB" }, { cpus = 0 }, { cpuset = "" } } do
      t.raises("usage.argument", nil, function() handle:update(options) end)
    end
    for _ = 1, 2 do handle:mkdir("/data/dir", { mode = "0700", owner = "1000" }) end
    t.raises("docker.conflict", '"/data/dir" exists in container ' .. web .. " with another mode, owner or group; use "
      .. "chmod, or run chown", function() handle:mkdir("/data/dir", { mode = "0750" }) end)
    t.raises("docker.conflict", nil, function() handle:mkdir("/data/dir", { owner = "1001" }) end)
    local volume = states.volume(states.inspect(web)):match("(%x+)/_data$")
    warns(container .. ":recreate():delete { volumes = true }", "container " .. web .. " mounts an anonymous volume by "
      .. "name, as after `recreate`, so the engine keeps it; delete it with: docker volume rm " .. volume)
    differential.docker { "volume", "rm", volume }
  end)
end)

test("an empty text is no filter", function()
  local engine = lab.engine()
  t.raises("usage.argument", "`name` is an empty text; omit it to select everything",
    function() engine:containers { name = "" } end)
  t.raises("usage.argument", nil, function() engine:containers { label = { "role", "" } } end)
  t.raises("usage.argument", nil, function() engine:volumes { name = "" } end)
end)
