-- The hooks of the recorded site. Its DRDS console is a command; at your site, a person or an API does this.
local docker, inventory = require "docker", require "ops.inventory"

---@param host string
---@param name string
---@return docker.Container
local function container(host, name) return docker.connect(inventory.host(host)):container(name) end

local function manager() return container("ark3", "task_1207_g0_drds-manager_drds") end

return {
  hooks = {
    ["ark.drds.node"] = function(node)
      return manager():read({ "drds-console", "show", node.address }).stdout:match("[^\n]*")
    end,
    ["ark.drds.scale_down"] = function(node)
      manager():run({ "drds-console", "scale-down", node.address }, { repeatable = true })
      container(node.host, node.container):stop { grace = "5s" }
    end,
    ["ark.drds.scale_up"] = function(node)
      manager():run({ "drds-console", "scale-up", node.address, "main" }, { repeatable = true })
      container(node.host, node.container):start()
    end,
    ["ark.client_node.back_up"] = function() end,
    ["ark.butler.green"] = function() end,
  },
}
