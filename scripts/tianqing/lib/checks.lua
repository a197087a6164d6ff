-- All checks before an upgrade, for tianqing.check and tianqing.upgrade.
local assumptions = require "tianqing.lib.assumptions"
local cluster_checks = require "tianqing.lib.cluster_checks"
local installed = require "tianqing.lib.installed"
local machine_checks = require "tianqing.lib.machine_checks"
local old_sabre = require "tianqing.lib.old_sabre"
local platform_check = require "tianqing.lib.platform_check"
local templates = require "tianqing.lib.templates"

local M = {}

--- Checks machines, cluster and platform. Fields of `about`:
---   current          the running version
---   old_folder       where the package of `current` is, if the operator has named it
---   backup           the folder for the installer's backup, or nil
---   package_size     bytes of the new version's package
---   before           the workloads to compare with later, if they are not those of now
--- Returns
---   before              the workloads to compare with later
---   old_folder          where the package of `current` is
---   template            the path of the last installation's template
---   leaves_check_out    true if the new installer's own check would fail for what the site does not need
---   old_sabre           what is there of the old sabre: a list of kinds
function M.run(ctx, world, about)
  -- tianqing.check has no http in its `uses`: procedures that call it would have to declare that, too.
  assumptions:require(ctx, world, { "root", "tools", world.is_upgrading and "console" or nil })
  machine_checks.run(ctx, world, about.backup, about.package_size)
  cluster_checks.run(ctx, world)
  local before = about.before or cluster_checks.read_workloads(ctx, world)
  local old_folder = installed.folder(ctx, world, about.current, about.old_folder)
  local template = templates.find(ctx, world, old_folder)
  return {
    before = before,
    old_folder = old_folder,
    template = template,
    leaves_check_out = platform_check.require_well(ctx, world, old_folder, template),
    -- The first version is only what a person remembers, so it does not decide whether to check.
    old_sabre = ctx:fact("old sabre", function() return old_sabre.kinds(world) end),
  }
end

return M
