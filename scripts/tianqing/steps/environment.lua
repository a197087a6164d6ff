-- Guide 3: the checks before an upgrade, and the deletion of the old sabre. Sites that were first installed before
-- version 10.5.0.3000 have that component, and its ports clash with those of the new one.
local assumptions = require "tianqing.lib.assumptions"
local cluster_checks = require "tianqing.lib.cluster_checks"
local data = require "data"
local installation = require "tianqing.lib.installation"
local installed = require "tianqing.lib.installed"
local list = require "ops.list"
local machine_checks = require "tianqing.lib.machine_checks"
local platform_check = require "tianqing.lib.platform_check"
local site = require "tianqing.site"
local templates = require "tianqing.lib.templates"
local versions = require "tianqing.lib.versions"

local M = {}

local KINDS = { "deployment", "service" }

local function name_of(kind) return kind == "service" and site.old_sabre_service or site.deployments.old_sabre[1] end

local function find(world, kind)
  return world.cluster:find_object(kind, name_of(kind), { namespace = site.deployments.old_sabre[2] })
end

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
function M.check(ctx, world, about)
  -- tianqing.check has no http in its `uses`: procedures that call it would have to declare that, too.
  assumptions:require(ctx, world, { "root", "tools", world.is_upgrading and "console" or nil })
  machine_checks.run(ctx, world, about.backup, about.package_size)
  ctx:require("all nodes take pods", function() return cluster_checks.nodes_take_pods(world) end, { recheck = false })
  local before = about.before or cluster_checks.read_workloads(ctx, world)
  local old_folder = installed.folder(ctx, world, about.current, about.old_folder)
  local template = templates.find(ctx, world, old_folder)
  return {
    before = before,
    old_folder = old_folder,
    template = template,
    leaves_check_out = platform_check.require_well(ctx, world, old_folder, template),
    -- The first version is only what a person remembers, so it does not decide whether to check.
    old_sabre = ctx:fact("old sabre", function()
      return list.filter(KINDS, function(kind) return find(world, kind) ~= nil end)
    end),
  }
end

-- What a new object needs, without what belongs to the old one alone. Ports of the nodes stay.
local function for_a_new_one(document)
  local metadata, spec = document.metadata, document.spec
  document.status = nil
  document.metadata = { name = metadata.name, namespace = metadata.namespace, labels = metadata.labels,
    annotations = metadata.annotations }
  if spec.clusterIP ~= "None" then spec.clusterIP, spec.clusterIPs = nil, nil end
  return document
end

-- A manifest may have passwords in it. So it stays on the first application server, and no plan or journal has it.
-- Arguments: NAMESPACE KIND NAME FILE.
local KEEP = [[
PATH=$PATH:/usr/local/bin
umask 077
kubectl -n "$1" get "$2" "$3" -o json >"$4.new"
mv "$4.new" "$4"]]

local function copy_of(kind) return ("%s/old_sabre_%s.json"):format(site.packages, kind) end

local function make_again(ctx, world, kind)
  local object = find(world, kind)
  -- It was not deleted yet.
  if object and not object:inspect().metadata.deletionTimestamp then return end
  if installation.has_begun(world, versions.target) then
    ctx:refuse(("the %s of the old sabre cannot be recreated: the installer has already started, and the new sabre "
      .. "uses the same ports. To go back, ask the vendor or restore the snapshots; abandon this run"):format(kind))
  end
  local text = world.first:text(copy_of(kind))
    or ctx:refuse(("%s has no %s, from which the %s of the old sabre would be recreated"):format(world.first.name,
      copy_of(kind), kind))
  world.cluster:create(for_a_new_one(data.from_json(text)))
end

local function delete(ctx, world, kind)
  ctx:step(("delete the %s of the old sabre"):format(kind), {
    host = world.first.name, subject = name_of(kind),
    title = ("save and delete the %s of the old sabre"):format(kind),
    undo_title = ("recreate the %s of the old sabre"):format(kind),
    trust_done = true,
    done = function()
      local is_there = find(world, kind) ~= nil
      return not is_there, is_there and "it is there" or "it is gone"
    end,
    run = function()
      local object = find(world, kind)
      if not object then return end
      world.first:run({ "sh", "-euc", KEEP, "sh", site.deployments.old_sabre[2], kind, name_of(kind), copy_of(kind) },
        { repeatable = true })
      object:delete()
    end,
    undo = function() make_again(ctx, world, kind) end,
  })
end

--- Deletes the deployment and the service of the old sabre. A rollback recreates them, until the installer has begun.
function M.delete_old_sabre(ctx, world)
  ctx:section("3 item 4 (4)", { deviation = "Both objects are saved first, for a rollback." }, function()
    local found = list.filter(KINDS, function(kind)
      return ctx:fact("old " .. kind, function() return find(world, kind) ~= nil end)
    end)
    for _, kind in ipairs(found) do delete(ctx, world, kind) end
  end)
end

return M
