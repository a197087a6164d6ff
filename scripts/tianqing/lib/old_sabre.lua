-- The old sabre of sites that were first installed before version 10.5.0.3000: its ports clash with those of the new
-- one, so it is deleted before an upgrade. A rollback makes it again, but not once the installer has begun.
local data = require "data"
local installer = require "tianqing.lib.installer"
local site = require "tianqing.site"
local versions = require "tianqing.lib.versions"

local M = {}

local function name_of(kind) return kind == "service" and site.old_sabre_service or site.deployments.old_sabre[1] end

local function find(world, kind)
  return world.cluster:find_object(kind, name_of(kind), { namespace = site.deployments.old_sabre[2] })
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

--- What is there of it: a list of kinds.
function M.kinds(world)
  local kinds = {}
  for _, kind in ipairs { "deployment", "service" } do
    if find(world, kind) then kinds[#kinds + 1] = kind end
  end
  return kinds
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
  if installer.has_begun(world, versions.target) then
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

--- Deletes its deployment and its service.
function M.delete(ctx, world)
  local found = {}
  for _, kind in ipairs { "deployment", "service" } do
    if ctx:fact("old " .. kind, function() return find(world, kind) ~= nil end) then found[#found + 1] = kind end
  end
  for _, kind in ipairs(found) do delete(ctx, world, kind) end
end

return M
