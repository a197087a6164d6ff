-- opshost run tianqing.access_point.upgrade --inventory FILE --target CLUSTER --version NEW --current OLD: upgrades an
-- access point that runs in a cluster, from version 10.3.0.3201 on. Its machines are the group access_point of the
-- inventory.
local assumptions = require "tianqing.lib.assumptions"
local cluster_checks = require "tianqing.lib.cluster_checks"
local health = require "tianqing.lib.checks.health"
local images = require "tianqing.lib.access_point.images"
local library = require "tianqing.library"
local package_steps = require "tianqing.lib.package_steps"
local paths = require "tianqing.lib.paths"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local template = require "tianqing.lib.access_point.template"
local version = require "ops.version"
local versions = require "tianqing.lib.versions"
local workloads = require "tianqing.lib.workloads"
local param = procedure.param

-- The port of proxy-pp that new templates have and old services lack.
local PORT = 30083

local function check_versions(ctx, p)
  for flag, text in pairs { ["--version"] = p.version, ["--current"] = p.current } do
    if not versions.is_version(text) then
      ctx:refuse(flag .. " takes a version with four numbers, such as 10.6.0.2401", text)
    end
  end
  if not versions.has("access_point_in_cluster", p.current) then
    ctx:refuse(("an access point of version %s runs in Docker alone and cannot be upgraded; remove it with "
      .. "tianqing.access_point.remove, and deploy the new one"):format(p.current))
  end
  if version.compare(p.version, p.current) <= 0 then
    ctx:refuse(("%s is not newer than the running version %s"):format(p.version, p.current))
  end
end

local function has_port(world)
  local service = world.cluster:find_object("service", "proxy-pp", { namespace = "default" })
  for _, port in ipairs(service and service:inspect().spec.ports or {}) do
    if port.port == PORT or port.nodePort == PORT then return true, "proxy-pp has port " .. PORT end
  end
  return false, "proxy-pp has no port " .. PORT
end

-- A resume cannot add --fixsvc-md5, so a person compares the file instead. Returns its MD5; nil: there is no file.
local function confirmed_md5(ctx, world, script)
  if not world.first:exists(script) then return nil end
  local seen = world.first.ssh:checksum(script, { algorithm = "md5", as_user = world.first.root })
  ctx:manual("MD5 " .. seen, {
    text = ("%s has the MD5 %s, and --fixsvc-md5 is not given. Compare it with the vendor's page. If they differ, "
      .. "replace the file and resume without an answer."):format(script, seen),
    answer = "the same", recheck = false,
  })
  return seen
end

-- The vendor's script adds the port. It comes from the vendor's page, with its MD5.
local function add_port(ctx, world, new, path, md5)
  local needs_it = ctx:fact("port of proxy-pp", function()
    local text = world.first:text(path)
    -- A plan has no new template yet. New ones have the port.
    return (text == nil or text:find(PORT, 1, true) ~= nil) and not has_port(world)
  end)
  if not needs_it then return end
  local script = paths.of(new).saas .. "/fixsvc.sh"
  md5 = md5 or not has_port(world) and confirmed_md5(ctx, world, script) or nil
  ctx:require("the vendor's fixsvc.sh is there", function()
    if has_port(world) then return true, "it is not needed any more" end
    if not world.first:exists(script) then
      return false, ("the new template has port %d of proxy-pp, and the service lacks it; put the vendor's fixsvc.sh "
        .. "to %s"):format(PORT, script)
    end
    local seen = world.first.ssh:checksum(script, { algorithm = "md5", as_user = world.first.root })
    return md5 ~= nil and seen == md5:lower(), ("its MD5 is %s, and %s is expected. Replace the file, and resume. If "
      .. "--fixsvc-md5 was mistyped, abandon this run and start a new one"):format(seen, md5 or "none")
  end)
  ctx:step("add the port to proxy-pp", {
    trust_done = true,
    done = function() return has_port(world) end,
    run = function() world.first:run(library:command "commands.add_port", { cwd = paths.of(new).saas }) end,
  })
end

-- Whether the last run here has installed this version. An installation by others has left its log.
local function is_installed(ctx, world, new)
  local state = ctx:fact("installed", function()
    local last = ctx:last("tianqing.access_point.upgrade", { target = world.name })
    if last and last.state == "done" and last.result == new then return "here" end
    return world.first:exists(paths.of(new).log) and "by others" or "no"
  end)
  if state == "by others" then
    ctx:confirm("install again", {
      text = ("%s says that version %s was installed already, perhaps incompletely. Install it again?"):format(
        paths.of(new).log, new),
    })
  end
  return state == "here"
end

local function install(ctx, world, new, path, before)
  ctx:point_of_no_return("installation", "only the vendor can restore the old services. Resume the run, or abandon it")
  ctx:step("install the new services", {
    title = "install the services of " .. new,
    impact = "the clients of this access point have no service during the installation",
    irreversible = "the installation of the new services",
    run = function()
      world.first:run(library:command("commands.install_access_point", { TEMPLATE = path }),
        { cwd = paths.of(new).saas, timeout = site.times.install, max_output = "64KiB" })
    end,
    timeout = site.times.install,
  })
  ctx:wait("all services run", function()
    local broken = workloads.broken(before, workloads.read(world.cluster))
    return #broken == 0, #broken == 0 and "none has broken" or table.concat(broken, "; ")
  end, { timeout = site.times.rollout, every = "5s" })
end

local function run(ctx, p)
  check_versions(ctx, p)
  local world = site_access.open(ctx, p.target, { app = site.groups.access_point })
  site_access.check_nodes(ctx, world)
  if is_installed(ctx, world, p.version) then
    ctx:log(("%s has version %s already"):format(world.name, p.version))
    return p.version
  end
  assumptions:require(ctx, world, { "root", "tools" })
  local before = cluster_checks.read_workloads(ctx, world)
  local package = package_steps.find(ctx, world, p.version, p.package)
  package_steps.read_checksum(ctx, world, p.version, package, "plan_client")
  local machines = health.read_machines(ctx, world)
  ctx:confirm("begin", {
    text = ("The access point %s is upgraded from %s to %s (%s). Its clients have no service meanwhile. Begin?"):format(
      world.name, p.current, p.version, package.name),
  })
  package_steps.install(ctx, world, p.version, package, paths.of(p.version).plan_client .. "/plan_client")
  local path = template.make(ctx, world, p.version, p.current)
  images.load(ctx, world, p.version)
  add_port(ctx, world, p.version, path, p.fixsvc_md5)
  install(ctx, world, p.version, path, before)
  health.await(ctx, world, { machines = machines, workloads = before, may_be_gone = true,
    no_console = "the connection to the management server" })
  ctx:log(("%s has version %s"):format(world.name, p.version))
  return p.version
end

return procedure.define {
  summary = "Upgrade an access point of Tianqing",
  source = "Tianqing V10 cluster upgrade guide 7.2",
  command_timeout = "60s",
  params = {
    target = param.host { doc = "the cluster of the access point: a host of the inventory" },
    version = param.string { doc = "the new version" },
    current = param.string { doc = "the version that runs" },
    package = param.string {
      optional = true, doc = "the vendor's package on this machine; default: the one on the first machine",
    },
    fixsvc_md5 = param.string { optional = true, doc = "the MD5 of fixsvc.sh on the vendor's page, if it is needed" },
  },
  uses = { ssh = "change", k8s = "observe", ["local"] = "change" },
  run = run,
}
