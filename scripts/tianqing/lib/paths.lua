-- Where the files of a version are on the first application server.
local commands = require "tianqing.lib.commands"
local site = require "tianqing.site"

local M = {}

--- The paths of a version:
---   folder        what its package is unpacked in
---   plan_client   the installer's folder
---   update        the script that upgrades
---   saas          the folder with darwin-client, which checks the platform and installs services
---   log           what the installation of the services has logged
---   begun         an empty file that is there once tianqing.upgrade has begun the installer
function M.of(version) return M.in_folder(site.packages .. "/" .. version) end

--- The same for a package that is unpacked in this folder.
function M.in_folder(folder)
  return {
    folder = folder, plan_client = folder .. "/" .. site.plan_client, update = folder .. "/" .. site.plan_client
      .. "/" .. commands.installer(), saas = folder .. "/tq_saas", log = folder .. "/tq_saas/install_saas.log",
    begun = folder .. "/.opshost-installer-begun",
  }
end

--- The folder with the templates that the last installation made.
function M.last_plan_client() return site.packages .. "/" .. site.plan_client end

return M
