-- opshost run tianqing.cdn_cache --inventory FILE --target CLUSTER: has darwin-cdn keep its cache on the machines'
-- disks, with one pod on each machine, for emergencies in which updates of the clients use up the network. A rollback
-- of the run gives the deployment its old settings; the folders stay.
local assumptions = require "tianqing.lib.assumptions"
local emergency = require "tianqing.steps.emergency"
local health = require "tianqing.lib.checks.health"
local ops = require "ops"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local param = procedure.param

-- The owner of our fields: applied again without them, they go.
local MANAGER = "opshost-darwin-cdn"
local VOLUME, MOUNT = "darwin-cdn-data", "/home/s/darwin-cdn/data/"

-- What is set of the deployment. With a pod on each machine, a rollout that first makes a new one would never end.
local function wanted(before)
  return {
    strategy = { type = "RollingUpdate", rollingUpdate = { maxSurge = 0, maxUnavailable = 1 } },
    template = { spec = {
      affinity = { podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution = { {
        labelSelector = { matchExpressions = { { key = "app", operator = "In", values = { before.app } } } },
        topologyKey = "kubernetes.io/hostname",
      } } } },
      volumes = { { name = VOLUME, hostPath = { path = site.cdn_folder, type = "DirectoryOrCreate" } } },
      containers = { { name = before.container, volumeMounts = { { name = VOLUME, mountPath = MOUNT } } } },
    } },
  }
end

local function manifest(spec)
  local name, namespace = site.deployments.cdn[1], site.deployments.cdn[2]
  return { apiVersion = "apps/v1", kind = "Deployment", metadata = { name = name, namespace = namespace }, spec = spec }
end

-- What the deployment has now: {app, container, strategy, affinity}.
local function read(ctx, cdn, name)
  return ctx:fact("before", function()
    local spec = cdn:inspect().spec
    local pod = spec.template
    local app, container = pod.metadata.labels and pod.metadata.labels.app, pod.spec.containers[1].name
    for _, one in ipairs(pod.spec.containers) do
      if one.name == name then container = name end
    end
    if not app then
      ctx:refuse("the pods of " .. name .. " have no label `app`, which is needed to distinguish them")
    end
    return { app = app, container = container, strategy = spec.strategy, affinity = pod.spec.affinity or false }
  end)
end

local function make_folders(ctx, world)
  site_access.each(ctx, world.app, function(machine)
    ctx:step("make the folder", {
      host = machine.name, subject = site.cdn_folder,
      trust_done = true, needs_no_undo = true,
      done = function() return machine:exists(site.cdn_folder), site.cdn_folder end,
      run = function() machine.ssh:mkdir(site.cdn_folder, { parents = true, as_user = machine.root }) end,
    })
  end)
end

-- Who set the fields that are taken over, mostly the installer: a list of names. A person agrees.
local function owners(ctx, world, spec)
  local found = ctx:fact("owners", function()
    local _, failure = ops.try(function() return world.cluster:diff(manifest(spec), { manager = MANAGER }) end,
      { "k8s.conflict" })
    local result, known = { names = {}, fields = {} }, {}
    -- Each once, of fields and of their owners.
    local function add(list, text)
      if not known[text] then list[#list + 1], known[text] = text, true end
    end
    for _, field in ipairs(failure and failure.detail.fields or {}) do
      add(result.names, field.manager)
      add(result.fields, ("%s (%s)"):format(field.field, field.manager))
    end
    return result
  end)
  if #found.names > 0 then
    ctx:confirm("take over", {
      text = "These fields of the deployment were set by others: " .. table.concat(found.fields, ", ")
        .. ". Set them anyway? A rollback puts the old values back.",
    })
  end
  return found.names
end

local function put_back(world, cdn, before)
  world.cluster:apply(manifest(nil), { manager = MANAGER })
  -- The strategy "Recreate" allows no settings of the other one, which the server adds.
  local strategy = { type = before.strategy.type, rollingUpdate = before.strategy.rollingUpdate or ops.null }
  cdn:set({ spec = { strategy = strategy, template = { spec = { affinity = before.affinity or ops.null } } } })
  cdn:wait_rolled_out { timeout = site.times.rollout }
end

local function change(ctx, world, cdn, before)
  local spec = wanted(before)
  local options = { manager = MANAGER, take_over = owners(ctx, world, spec) }
  ctx:step("keep the cache on the machines", {
    subject = site.deployments.cdn[1],
    undo_title = "keep the cache in the pods again",
    impact = "the pods of the CDN are replaced",
    trust_done = true,
    done = function()
      -- A conflict: others have set something else.
      local results = ops.try(function() return world.cluster:diff(manifest(spec), options) end, { "k8s.conflict" })
      local is_kept = results ~= nil and results[1].action == "unchanged"
      return is_kept, is_kept and "it is kept there" or "it is kept in the pods"
    end,
    run = function() world.cluster:apply(manifest(spec), options) end,
    undo = function() put_back(world, cdn, before) end,
  })
end

local function check_places(ctx, cdn, name)
  ctx:wait("each pod has a machine of its own", function()
    local nodes = {}
    for _, pod in ipairs(cdn:pods()) do
      -- Evicted pods are listed for weeks.
      if pod.phase ~= "Failed" and pod.phase ~= "Succeeded" then
        local node = pod.node or "no machine"
        if nodes[node] then return false, ("%s has two pods of %s"):format(node, name) end
        nodes[node] = true
      end
    end
    return true, "one on each"
  end)
end

local function run(ctx, p)
  local world = site_access.open(ctx, p.target)
  site_access.check_nodes(ctx, world)
  local name, namespace = site.deployments.cdn[1], site.deployments.cdn[2]
  local cdn = emergency.find(ctx, world, name, namespace)
  local before = read(ctx, cdn, name)
  ctx:require(("there is a machine for each pod of %s"):format(name), function()
    local replicas = cdn:inspect().spec.replicas
    return replicas <= #world.app, ("%d pods, %d application servers"):format(replicas, #world.app)
  end)
  assumptions:require(ctx, world, { "root" })
  ctx:section("6.2", { deviation = "One apply replaces both patches. It selects the pods by their real label, and sets "
    .. "maxSurge to 0: otherwise the rollout would never end." }, function()
    make_folders(ctx, world)
    change(ctx, world, cdn, before)
    emergency.await_rollout(ctx, cdn, name)
    check_places(ctx, cdn, name)
  end)
  ctx:log("how much it keeps and serves is in the settings project.cdn.disk_space (default 20G) and "
    .. "project.cdn.max_request (default 3000)")
  health.report(ctx, world)
end

return procedure.define {
  summary = "Keep the cache of Tianqing's darwin-cdn on the machines' disks",
  source = "Tianqing V10 cluster upgrade guide 6.2",
  command_timeout = "60s",
  params = { target = param.host { doc = "the cluster: a host of the inventory" } },
  uses = { ssh = "change", k8s = "change", ["local"] = "observe" },
  run = run,
}
