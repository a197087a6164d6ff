-- Steps for the kernel module of the containers' network.
local boot_modules = require "ark.lib.deployment.boot_modules"
local settings = require "ark.deployment.site"
local site = require "ark.site"

local M = {}

--- Loads the kernel module at every boot.
function M.keep_module(ctx, machine)
  local path, module = settings.modules_at_boot, site.network_module
  local options = { as_user = site.docker.as_user }
  ctx:step(("load %s at boot"):format(module), {
    trust_done = true,
    done = function()
      if not machine.ssh:exists(path) then return false, path .. " does not exist" end
      return boot_modules.has(machine.ssh:read_file(path), module), path
    end,
    run = function()
      if not machine.ssh:exists(path) then return machine.ssh:write_file(path, module .. "\n", options) end
      return machine.ssh:edit(path, function(text) return boot_modules.with(text, module) end, options)
    end,
  })
end

return M
