-- `pull` from a real registry that asks for a password.
local differential = require "bindings.docker.lab.differential"
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local registry = require "bindings.docker.lab.registry.support"
local t = require "testing"
local test = t.test

local docker, engine = differential.docker, lab.engine()

local function login(more)
  more = more or {}
  more.user, more.password = registry.user, ops.secret.env("LAB_REGISTRY_PASSWORD")
  return more
end

test("by tag and by digest, with progress; a moved tag is a change", function()
  local name, digest = registry.publish()
  local pinned = name:gsub(":1$", "@" .. digest)
  t.equal({ engine:registry_digest(name, login()), registry.local_id(name) }, { digest })
  local done, total = 0, 0
  local pulled = engine:pull(name, login { on_progress = function(bytes, all)
    t.truthy(bytes >= done and bytes <= all, bytes .. " of " .. all)
    done, total = bytes, all
  end })
  t.equal(pulled, { name = name, id = registry.local_id(name), digest = digest, pinned = pinned, changed = true })
  t.truthy(done == total and total > 2000000 and total < 2100000, done .. " of " .. total)
  t.equal(engine:pull(name, login()).changed, false)

  local _, newer = registry.publish(name)
  docker { "tag", pulled.id, name }
  local moved = engine:pull(name, login())
  t.equal({ moved.changed, moved.digest, moved.id }, { true, newer, registry.local_id(name) })
  docker { "rmi", "-f", pulled.id }
  local again = engine:pull(name .. "@" .. digest, login())
  t.equal({ again.name, again.id, again.changed }, { pinned, pulled.id, true })
  docker { "rmi", "-f", pulled.id, moved.id }
end)

test("a name without a tag pulls only `latest`; the oldest API pulls too", function()
  local repository = registry.address .. "/" .. lab.name("team/shop")
  registry.publish(repository .. ":latest")
  registry.publish(repository .. ":other")
  t.equal(lab.engine({ api_version = "1.24" }):pull(repository, login()).name, repository .. ":latest")
  t.equal(docker { "images", "--format", "{{.Tag}}", repository }, "latest\n")
  docker { "rmi", repository }
end)

test("a wrong or missing login, and a missing image, change nothing", function()
  local name = registry.publish()
  docker { "tag", lab.image, name }
  for _, call in ipairs { "registry_digest", "pull" } do
    local function refused(code, start, image, options)
      local failure = t.raises(code, nil, function() engine[call](engine, image, options) end)
      t.equal({ failure.message:sub(1, #start), failure.maybe_applied }, { start, false })
    end
    refused("docker.login", ('the registry %s refused %s to the user "deploy" from the options ('):format(
      registry.address, name), name,
      { user = registry.user, password = ops.secret.command { "echo", "not the password" } })
    refused("docker.login", ("the registry %s refused %s without a login; give `user` and `password`, or run `docker "
      .. "login` on this machine ("):format(registry.address, name), name)
    refused("docker.not_found", ("the registry %s has no image %s0 ("):format(registry.address, name), name .. "0",
      login())
  end
  t.equal(registry.local_id(name), registry.local_id(lab.image))
  docker { "rmi", name }
end)

test("a registry that is down, a full disk and a damaged layer leave the old image", function()
  local name = registry.publish()
  docker { "tag", lab.image, name }
  local function fails(break_it, mend_it, what)
    lab.command(break_it, what)
    local ok, failure = pcall(engine.pull, engine, name, login())
    lab.command(mend_it, what)
    t.equal({ ok, failure.code, registry.local_id(name) }, { false, "docker.registry", registry.local_id(lab.image) })
    return failure
  end
  t.equal(fails("kill", "start", "registry").retryable, true)
  t.truthy(fails("fill", "empty", "docker").message:find("no space left on device"))
  machine.run { "sh", "-c", 'find "$LAB_REGISTRY_DATA" -name data -size +1M -exec sh -c \'printf damaged | '
    .. 'dd of="$1" bs=1 seek=9999 conv=notrunc\' sh {} ";"' }
  t.raises("docker.registry", nil, function() engine:pull(name, login()) end)
  t.equal(registry.local_id(name), registry.local_id(lab.image))
  docker { "rmi", name }
end)

test("a registry that does not answer: the timeout ends the call", function()
  lab.command("freeze", "registry")
  local ok, failure = pcall(engine.pull, engine, registry.address .. "/shop:1", login { timeout = "300ms" })
  lab.command("thaw", "registry")
  t.equal({ ok, failure.code }, { false, "docker.timeout" })
end)

local state = machine.temp()

local function opshost(folder, ...)
  return machine.run({ lab.opshost(), ... }, { accept = "any", timeout = "4m",
    env = { OPSHOST_STATE = state, DOCKER_CONFIG = folder, PATH = folder .. ":" .. os.getenv("PATH") } })
end

test("the login of a credential helper, which `docker login` has filled", function()
  local name, folder = registry.publish(), machine.temp()
  -- The protocol of docker-credential-helpers; the docker command is its first client.
  machine.write_file(folder .. "/docker-credential-lab", [[#!/bin/sh
case $1 in
  store) cat >"$0.saved" ;;
  get) grep -sF "\"$(cat)\"" "$0.saved" || { echo "credentials not found in native keychain"; exit 1; } ;;
esac]], { mode = "0755" })
  machine.write_file(folder .. "/config.json", '{ "credsStore": "lab" }')
  local pull = ("require('docker').connect(%q):pull(%q)"):format(lab.endpoint, name)
  t.truthy(opshost(folder, "eval", pull).stderr:find("without a login"))
  docker({ "--config", folder, "login", "-u", registry.user, "--password-stdin", registry.address },
    { stdin = registry.password, env = { PATH = folder .. ":" .. os.getenv("PATH") } })
  t.equal(opshost(folder, "eval", pull).exit_code, 0)
  docker { "rmi", name }
end)

test("a procedure with the login of config.json: its plan checks the login, and no file has the password", function()
  local name, folder = registry.publish(), machine.temp()
  machine.write_file(folder .. "/upgrade.lua", ([[
local docker = require "docker"
return require("ops.procedure").define { summary = "Pull", uses = { docker = "change" }, run = function(ctx)
  local engine = docker.connect(%q)
  local digest = engine:registry_digest(%q)
  ctx:step("pull", { run = function() engine:pull(%q .. "@" .. digest) end })
end }]]):format(lab.endpoint, name, name))
  local script, saved = folder .. "/upgrade.lua", folder .. "/plan.json"
  local refused = opshost(folder, "plan", script)
  t.truthy((refused.stdout .. refused.stderr):find("without a login"), refused.stdout .. refused.stderr)
  local plan = opshost(registry.logged_in, "plan", script, "--save", saved)
  t.truthy(plan.stdout:find("Engine:pull", 1, true), plan.stdout .. plan.stderr)
  local repository = name:gsub(":1$", "")
  t.equal(docker { "images", "-q", repository }, "")
  local run = opshost(registry.logged_in, "run", script, "--as-planned", saved)
  t.equal({ run.exit_code, run.stderr }, { 0, run.stderr })
  docker { "rmi", "-f", (docker({ "images", "-q", repository }):match("%S+")) }
  t.equal(machine.read({ "grep", "-rlF", registry.password, folder, state }, { accept = { 1 } }).stdout, "")
end)
