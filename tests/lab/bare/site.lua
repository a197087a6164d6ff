-- The site's own functions for machines on which Ark was installed: what a person does at the consoles of a real one.
local docker = require "docker"

local function on_host(args, verb)
  docker.connect("unix://" .. os.getenv("LAB_DOCKER_SOCKET")):container(args.host):run({ "docker", verb,
    args.container }, { repeatable = true })
end

return {
  hooks = {
    ["ark.client_node.back_up"] = function() end,
    ["ark.drds.node"] = function() return "main, 4c8g, 5.1.24" end,
    ["ark.drds.scale_down"] = function(args) on_host(args, "stop") end,
    ["ark.drds.scale_up"] = function(args) on_host(args, "start") end,
    ["ark.butler.green"] = function() end,
  },
}
