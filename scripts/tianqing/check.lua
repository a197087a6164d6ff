-- opshost run tianqing.check --inventory FILE --target CLUSTER: checks a site before its upgrade. Changes nothing.
local environment = require "tianqing.steps.environment"
local ops = require "ops"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local versions = require "tianqing.lib.versions"
local param = procedure.param

local function run(ctx, p)
  local route = ctx:call("tianqing.route", { target = p.target, current = p.current, first = p.first })
  if route.is_there then return end
  local world = site_access.open(ctx, p.target)
  local found = ctx:section("3", function()
    return environment.check(ctx, world, { current = route.current, old_folder = p.old_folder,
      backup = p.backup ~= "none" and p.backup or nil, package_size = ops.bytes(site.package_size) })
  end)
  if #found.old_sabre > 0 then
    ctx:log(("the old sabre is still there (%s), and its ports clash with those of the new one; tianqing.upgrade "
      .. "deletes it, and so does tianqing.remove_old_sabre"):format(table.concat(found.old_sabre, ", ")))
  end
  if found.leaves_check_out then ctx:log("the upgrade leaves the installer's own check of the platform out") end
  ctx:log(("%s is ready for the upgrade to %s"):format(world.name, versions.target))
end

return procedure.define {
  summary = "Check a Tianqing site before its upgrade",
  source = "Tianqing V10 cluster upgrade guide 2, 3",
  params = {
    target = param.host { doc = "the cluster: a host of the inventory" },
    current = param.string { optional = true, doc = "the running version; default: read from the site" },
    old_folder = param.string {
      optional = true, doc = "where the package of the version that runs is unpacked; default: its usual folder",
    },
    first = param.string { optional = true, doc = "the version that was installed first; default: the run asks" },
    backup = param.string { default = site.data, doc = "the folder for the installer's backup; none: without one" },
  },
  uses = { ssh = "observe", k8s = "observe", ["local"] = "observe" },
  run = run,
}
