-- The lab's registry, filled by the docker command.
local differential = require "bindings.docker.lab.differential"
local lab = require "bindings.docker.lab.support"
local machine = require "local"

local docker = differential.docker
local registry = { address = os.getenv("LAB_REGISTRY"), user = os.getenv("LAB_REGISTRY_USER"),
  password = os.getenv("LAB_REGISTRY_PASSWORD") }

--- A folder with the config.json that `docker login` has written.
registry.logged_in = machine.temp()
docker({ "--config", registry.logged_in, "login", "-u", registry.user, "--password-stdin", registry.address },
  { stdin = registry.password })

--- Pushes a local image under `name`, and removes that name from the engine. Returns its digest.
function registry.push(image, name)
  docker { "tag", image, name }
  local said = docker { "--config", registry.logged_in, "push", name }
  docker { "rmi", name }
  return said:match("digest: (%S+)")
end

--- Pushes an image with a layer of random bytes that the engine does not keep. Returns its name and digest.
function registry.publish(name)
  name = name or registry.address .. "/" .. lab.name("shop") .. ":1"
  local id = machine.run({ "sh", "-c",
    'cd "$1" && head -c 2000000 /dev/urandom >app && tar c app | docker -H "$2" import -',
    "sh", machine.temp(), lab.endpoint }).stdout:match("%S+")
  local digest = registry.push(id, name)
  docker({ "rmi", id }, { accept = "any" })
  return name, digest
end

--- The id of the engine's image with that name, or nil.
function registry.local_id(name)
  return docker({ "image", "inspect", "-f", "{{.Id}}", name }, { accept = "any" }):match("%S+")
end

return registry
