-- Options that can have no effect: they are refused if that does harm, and otherwise give a warning.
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

test("create refuses to drop mounts or an address", function()
  local name = lab.name("web")
  local function create(options, engine)
    options.name, options.image = name, lab.image
    return function() (engine or lab.engine()):create(options) end
  end
  t.raises("usage.argument", "host_config.Binds or config.HostConfig would replace `volumes`; list all mounts in one "
    .. "place", create { volumes = { "data:/data" }, host_config = { Binds = { "/tmp:/tmp" } } })
  t.raises("usage.argument", nil, create { volumes = { "data:/data" }, config = { HostConfig = { Init = true } } })
  t.raises("usage.argument", 'a container with the network "host" has no address of its own; leave out `ip`, or name '
    .. "a network", create { network = "host", ip = "10.94.0.77" })
  t.raises("docker.api_version", nil, create({ host_config = { Mounts = { { Type = "volume", Target = "/data" } } } },
    lab.engine { api_version = "1.24" }))
  t.equal(states.named(name), {})
end)

test("create warns of replaced options, of unknown fields, and with the engine's own warnings", function()
  local function create(options) return ("engine:create({ image = %q, %s }):delete()"):format(lab.image, options) end
  warns(create "env = { A = '1' }, config = { Env = { 'B=2' } }, init = true, host_config = { Init = false }",
    "`env` has no effect, because `config` replaces the field Env; set it in one place",
    "`init` has no effect, because `host_config` replaces the field Init")
  warns(create "config = { Privileged = true }, host_config = { ReadOnlyRoot = true }",
    'the engine has ignored the field "Privileged" of config; check its spelling, and that the engine\'s version has '
    .. "it there", '"ReadOnlyRoot" of host_config')
  warns(create "network = 'none', ports = { ['80/tcp'] = '127.0.0.1:18082' }",
    '`ports` has no effect with the network "none"; name a network to publish them')
  warns(create "network = 'host', ports = { ['80/tcp'] = '127.0.0.1:18082' }", "Published ports are discarded")
  warns(create "network = 'none', config = { stopTimeout = 3, Volumes = {} }, host_config = { CapDrop = { 'ALL' } }")
end)

test("update, mkdir and delete warn of what the engine leaves as it is", function()
  differential.with_names(function(name)
    local web = name "web"
    states.make(web, "created")
    local container = ("engine:container(%q)"):format(web)
    warns(container .. ":update { memory = 0, cpus = 0 }", "container " .. web .. ' keeps its `memory`: the engine '
      .. 'ignores 0 and "" in an update. Set a higher limit, or create the container without one', "keeps its `cpus`")
    warns((container .. ":mkdir('/data/dir', { mode = '0700' })"):rep(2))
    warns(container .. ":mkdir('/data/dir', { mode = '0750' })",
      '"/data/dir" exists in container ' .. web .. ", so mkdir does not set its mode, owner or group; use chmod, "
      .. "or run chown")
    local volume = states.volume(states.inspect(web)):match("(%x+)/_data$")
    warns(container .. ":recreate():delete { volumes = true }", "container " .. web .. " mounts an anonymous volume by "
      .. "name, as after `recreate`, so the engine keeps it; delete it with: docker volume rm " .. volume)
    differential.docker { "volume", "rm", volume }
  end)
end)
