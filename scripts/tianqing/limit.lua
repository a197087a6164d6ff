-- opshost run tianqing.limit --inventory FILE --target CLUSTER --requests N [--service NAME]: limits the requests that
-- services take, for emergencies after an upgrade. `--no-enable` takes the limit away. A rollback of the run puts the
-- values from before back.
local arguments = require "tianqing.lib.arguments"
local assumptions = require "tianqing.lib.assumptions"
local emergency = require "tianqing.steps.emergency"
local etcd = require "tianqing.lib.etcd_keys"
local health = require "tianqing.lib.checks.health"
local library = require "tianqing.library"
local ops = require "ops"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local param = procedure.param

-- The flag with which a service reads its limits.
local CONTROL = "control.type"

local function write_key(machine, key, value)
  if value then
    machine:run(library:command("commands.etcd_put", etcd.placeholders(key, value)), etcd.options(true))
  else
    machine:run(library:command("commands.etcd_delete", etcd.placeholders(key)), etcd.options(true))
  end
end

-- Sets a key, or deletes it if `value` is nil. A rollback puts the old value back.
local function set_key(ctx, machine, key, value)
  local before = ctx:fact(key, function() return etcd.get(machine, key) or false end)
  ctx:step(value and ("set %s to %s"):format(key, value) or "delete " .. key, {
    host = machine.name, subject = key,
    title = value and ("set %s to %s in etcd"):format(key, value) or ("delete %s in etcd"):format(key),
    undo_title = before and ("set %s back to %s in etcd"):format(key, before) or ("delete %s in etcd"):format(key),
    trust_done = true,
    done = function()
      local now = etcd.get(machine, key)
      return now == value, now or "it is not set"
    end,
    run = function() write_key(machine, key, value) end,
    undo = function() write_key(machine, key, before or nil) end,
  })
end

-- The name of a service's settings: "da.skylar.project.A.B.C".
local function project_of(ctx, service, name)
  return ctx:fact("project of " .. name, function()
    local project = arguments.get(service:inspect(), "config.ns")
    if not project or project:sub(1, #site.etcd_prefix) ~= site.etcd_prefix then
      ctx:refuse(("%s has no valid -config.ns option, which names the location of its settings"):format(name), project)
    end
    return project
  end)
end

local function limit_service(ctx, world, p)
  local service = emergency.find(ctx, world, p.service, p.namespace)
  local key = project_of(ctx, service, p.service) .. site.rate_limit.most_of_project
  set_key(ctx, world.first, key, p.enable and ("%d"):format(p.requests) or nil)
  if not p.enable then return { service } end
  local reads = ctx:fact("control of " .. p.service, function()
    return arguments.get(service:inspect(), CONTROL) or false
  end)
  if reads ~= "config" then
    ctx:confirm("restart " .. p.service, {
      text = ("%s reads no limits: it runs without -%s=config. Add that? All its pods are replaced."):format(p.service,
        CONTROL),
    })
    emergency.set_flag(ctx, service, p.service, CONTROL, "config")
  end
  return { service }
end

-- The services of the product, by whether they read limits: two lists of {name, namespace}. `needed`: one has to.
local function services(ctx, world, needed)
  return ctx:fact("services", function()
    local found = { reading = {}, others = {} }
    for document in world.cluster:walk("deployment", { all_namespaces = true }) do
      if arguments.get(document, "config.ns") then
        local list = arguments.get(document, CONTROL) == "config" and found.reading or found.others
        list[#list + 1] = { name = document.metadata.name, namespace = document.metadata.namespace }
      end
    end
    -- Refused in here, nothing is recorded, and a resume looks again.
    if needed and #found.reading == 0 then
      ctx:refuse(("no service of %s runs with -%s=config, so a limit for all would have no effect; limit one with "
        .. "--service"):format(world.name, CONTROL))
    end
    return found
  end)
end

local function limit_all(ctx, world, p)
  local found = services(ctx, world, p.enable)
  -- The number first: the old one would count as soon as limits are on.
  if p.enable then set_key(ctx, world.first, site.rate_limit.most, ("%d"):format(p.requests)) end
  set_key(ctx, world.first, site.rate_limit.enable, p.enable and "true" or "false")
  if p.enable and #found.others > 0 then
    local names = ops.list.map(found.others, function(one) return one.name end)
    ctx:log(("without effect on services that run without -%s=config: %s"):format(CONTROL, table.concat(names, ", ")))
  end
  local handles = {}
  for i, one in ipairs(found.reading) do
    handles[i] = world.cluster:workload("deployment/" .. one.name, { namespace = one.namespace })
  end
  return handles
end

-- Services log each limited request. Without load there is none, so that says nothing against the limit.
local function look_at_logs(ctx, limited)
  local seen = ctx:fact("seen in logs", function()
    for _, service in ipairs(limited) do
      local line = ops.try(function()
        for line in service:logs { since = "1m", tail = 1000 } do
          local text = type(line) == "table" and line.text or tostring(line)
          if text:find("rate limiter", 1, true) then return text end
        end
      end, { "k8s.*" })
      if line then return line end
    end
    return false
  end)
  ctx:log(seen and "it works: " .. seen or "it is set; no service has limited a request yet (look for \"rate limiter\" "
    .. "in the logs under load)")
end

local function run(ctx, p)
  if p.enable and not p.requests then ctx:refuse("how many requests? give --requests, or --no-enable") end
  if p.requests and p.requests < 1 then ctx:refuse("--requests has to be 1 or more") end
  local world = site_access.open(ctx, p.target)
  site_access.check_nodes(ctx, world)
  assumptions:require(ctx, world, { "etcd" })
  ctx:section("6.1", { deviation = "The number is set before the limit is enabled." }, function()
    local limited = p.service and limit_service(ctx, world, p) or limit_all(ctx, world, p)
    if p.enable then look_at_logs(ctx, limited) end
  end)
  health.report(ctx, world)
end

return procedure.define {
  summary = "Limit the requests to services of Tianqing",
  source = "Tianqing V10 cluster upgrade guide 6.1",
  command_timeout = "60s",
  params = {
    target = param.host { doc = "the cluster: a host of the inventory" },
    service = param.string { optional = true, doc = "the deployment of one service; default is all services" },
    namespace = param.string { default = "default", doc = "its namespace" },
    requests = param.integer { optional = true, doc = "maximum requests in one time unit" },
    enable = param.boolean { default = true, doc = "--no-enable removes the limit" },
  },
  uses = { ssh = "change", k8s = "change", ["local"] = "observe" },
  run = run,
}
