-- The examples in the reference of `docker`.
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local registry = require "bindings.docker.lab.registry.support"
local run_examples = require "bindings.examples"
local t = require "testing"

local function docker(...) machine.run({ "docker", "-H", lab.endpoint, ... }, { timeout = "4m" }) end

t.test("the examples run", function()
  docker("create", "--name", "template", "--health-cmd", "true", "--health-interval", "1s", lab.image,
    "sh", "-c", "trap 'exit 0' TERM; echo ready; while true; do sleep 1; done")
  docker("commit", "template", "shop:2.1")
  docker("rm", "template")
  docker("save", "-o", "shop-2.1.tar", "shop:2.1")
  local digest = registry.push("shop:2.1", registry.address .. "/shop:2.1")
  run_examples("docker", {
    connect = { docker = function() return lab.engine() end },
    replace = { backend = lab.network, ["registry.example.com"] = registry.address,
      REGISTRY_PASSWORD = "LAB_REGISTRY_PASSWORD" },
    after = {
      ["Engine:registry_digest"] = digest,
      ["Engine:containers"] = "web running",
      ["Container:read_file"] = "8",
      ["Container:exists"] = "in maintenance",
      ["Container:pause"] = "paused",
      ["docker.cluster"] = "dk1 web",
    },
  })
  docker("rmi", "shop:2.1", registry.address .. "/shop:2.1")
end)
