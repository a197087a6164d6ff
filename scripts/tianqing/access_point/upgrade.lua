-- opshost run tianqing.access_point.upgrade --inventory FILE --target CLUSTER --version NEW --current OLD: upgrades an
-- access point that runs in a cluster, from version 10.3.0.3201 on. Its machines are the group access_point of the
-- inventory.
local access_point = require "tianqing.lib.access_point"
local assumptions = require "tianqing.lib.assumptions"
local cluster_checks = require "tianqing.lib.cluster_checks"
local health = require "tianqing.lib.checks.health"
local library = require "tianqing.library"
local machine = require "local"
local ops = require "ops"
local package_steps = require "tianqing.steps.package"
local paths = require "tianqing.lib.paths"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local templates = require "tianqing.lib.templates"
local version = require "ops.version"
local versions = require "tianqing.lib.versions"
local workloads = require "tianqing.lib.workloads"
local param = procedure.param

-- The port of proxy-pp that new templates have and old services lack.
local PORT = 30083
local IMAGES = "skylar_linux_console_images.tar"
-- The conversion of a template may fail for older versions because of the section s3, which is then taken over.
local OWN_S3 = "10.7.0.0"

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

-- Arguments: the new folder, that of the last installation, the one with the new services, the old template.
local CARRY = [[
cd "$1"
cp "$2/deploy-server.db" "$3/template.yaml.enc" ../darwin-client/darwin-client "$4" .
mkdir -p third_party/ansible_inventory
cp "$2"/third_party/ansible_inventory/* third_party/ansible_inventory/
chmod u+x ./*client]]

-- The path of the result; nil: there is none yet.
local function result_of(world, folder) return templates.of_upgrade(world.first, { folder })[1] end

local function convert(world, folder, old, current)
  local command = library:command("commands.convert_template", { TEMPLATE = old:match("[^/]*$") })
  local function call() world.first:run(command, { cwd = folder, repeatable = true }) end
  local _, failure = ops.try(call, { "ssh.exit" })
  if not failure then return end
  if version.compare(current, OWN_S3) >= 0 then error(failure, 0) end
  local old_text = world.first:text(old)
  world.first.ssh:edit(folder .. "/template.yaml", function(text) return access_point.with_s3(text, old_text) end,
    { sensitive = true, repeatable = true, as_user = world.first.root })
  call()
end

-- Makes the new template from the encrypted one and the old one. Returns its path beside the new services.
-- `current`: the version that runs.
local function make_template(ctx, world, new, current)
  local where, old = paths.of(new), access_point.old_template(ctx, world)
  local clear = where.plan_client .. "/template.yaml"
  ctx:step("take the files of the last installation over", {
    host = world.first.name,
    title = "copy the files of the last installation",
    run = function()
      world.first:run({ "sh", "-euc", CARRY, "sh", where.plan_client, paths.last_plan_client(), where.saas, old },
        { repeatable = true })
    end,
  })
  ctx:group("new template", function()
    -- It has passwords in it.
    ctx:cleanup("delete the decrypted template", function()
      world.first:run({ "rm", "-f", clear }, { repeatable = true })
    end)
    ctx:step("decrypt", {
      host = world.first.name,
      title = "decrypt the template",
      trust_done = true,
      done = function()
        local there = world.first:exists(clear) or result_of(world, where.plan_client) ~= nil
        return there, there and "it is decrypted" or "it is encrypted"
      end,
      run = function()
        world.first:run({ "sh", "-euc", "umask 077; " .. library:shell_command "commands.decrypt_template" },
          { cwd = where.plan_client, repeatable = true })
      end,
    })
    ctx:step("convert", {
      host = world.first.name,
      title = "convert the template to the new version",
      trust_done = true,
      done = function()
        local result = result_of(world, where.plan_client)
        return result ~= nil, result or "there is no result"
      end,
      run = function() convert(world, where.plan_client, old, current) end,
    })
  end)
  local result = ctx:fact("template", function()
    return result_of(world, where.plan_client) or error("there is no new template", 0)
  end, { assume = where.plan_client .. "/darwin_update_template_NEW.yaml" })
  local copy = where.saas .. "/" .. result:match("[^/]*$")
  ctx:step("put it beside the services", {
    host = world.first.name,
    title = "copy the new template and darwin-client to " .. where.saas,
    trust_done = true,
    done = function()
      local text = world.first:text(copy)
      if not text then return false, "it is not there" end
      return access_point.with_cdn(text) == text, copy
    end,
    run = function()
      world.first:run({ "cp", "-p", result, where.plan_client .. "/darwin-client", where.saas }, { repeatable = true })
      world.first.ssh:edit(copy, access_point.with_cdn,
        { sensitive = true, repeatable = true, as_user = world.first.root })
    end,
  })
  -- The guide shows the setting only in a picture, so a template may have it in a form that is not known here.
  local is_known = ctx:fact("darwincdn was found", function()
    local text = world.first:text(copy)
    -- A plan has no new template yet.
    return text == nil or access_point.has_cdn(text)
  end)
  if is_known then return copy end
  ctx:manual("darwincdn", {
    text = ("No darwincdn was found in the section web of %s on %s. Find it there, and set it to %s."):format(copy,
      world.first.name, access_point.CDN),
    host = world.first.name, answer = "checked", recheck = false,
  })
  return copy
end

local function load_images(ctx, world, new)
  local path = paths.of(new).saas .. "/" .. IMAGES
  local images = ctx:fact("images", function() return access_point.images_in(world, path) end, { assume = {} })
  site_access.each(ctx, world.app, function(one)
    ctx:step("load the images", {
      host = one.name, subject = path,
      title = "load the images of " .. new,
      trust_done = true,
      done = function()
        if #images == 0 then return false, "they are in the package" end
        return access_point.are_loaded(one, images)
      end,
      run = function()
        if one ~= world.first and not one:exists(path) then
          local copy = machine.temp() .. "/" .. IMAGES
          world.first.ssh:get(path, copy, { as_user = world.first.root })
          one.ssh:mkdir(path:match("^(.*)/"), { parents = true, as_user = one.root })
          one.ssh:put(copy, path, { as_user = one.root })
        end
        one:run(library:command("commands.load_images", { FILE = path }),
          { repeatable = true, timeout = site.times.unpack })
      end,
      repeatable = true, timeout = site.times.unpack,
    })
  end)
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
    host = world.first.name, answer = "the same", recheck = false,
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
  local function is_vendors()
    if has_port(world) then return true, "it is not needed any more" end
    if not world.first:exists(script) then
      return false, ("the new template has port %d of proxy-pp, and the service lacks it; put the vendor's fixsvc.sh "
        .. "to %s"):format(PORT, script)
    end
    local seen = world.first.ssh:checksum(script, { algorithm = "md5", as_user = world.first.root })
    return md5 ~= nil and seen == md5:lower(), ("its MD5 is %s, and %s is expected. Replace the file, and resume. If "
      .. "--fixsvc-md5 was mistyped, abandon this run and start a new one"):format(seen, md5 or "none")
  end
  ctx:require("the vendor's fixsvc.sh is there", is_vendors)
  -- The file may be replaced before a retry.
  ctx:guard("fixsvc.sh has its MD5", is_vendors, function()
    ctx:step("add the port to proxy-pp", {
      host = world.first.name, subject = script,
      trust_done = true,
      done = function() return has_port(world) end,
      run = function() world.first:run(library:command "commands.add_port", { cwd = paths.of(new).saas }) end,
    })
  end, { in_rollback = false })
end

local function install(ctx, world, new, path, before)
  ctx:point_of_no_return("installation", "only the vendor can restore the old services. Resume the run, or abandon it")
  ctx:step("install the new services", {
    host = world.first.name,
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
  ctx:section("7.2", { deviation = "The decrypted template is deleted afterwards: it has passwords." }, function()
    package_steps.upload(ctx, world, p.version, package)
    package_steps.unpack(ctx, world, p.version, package, paths.of(p.version).plan_client .. "/plan_client")
    local path = make_template(ctx, world, p.version, p.current)
    load_images(ctx, world, p.version)
    add_port(ctx, world, p.version, path, p.fixsvc_md5)
    install(ctx, world, p.version, path, before)
    health.await(ctx, world, { machines = machines, workloads = before, may_be_gone = true,
      no_console = "the connection to the management server" })
  end)
  ctx:log(("%s has version %s"):format(world.name, p.version))
  return p.version
end

return procedure.define {
  summary = "Upgrade an access point of Tianqing",
  source = "Tianqing V10 cluster upgrade guide 7.2",
  command_timeout = "60s",
  forbid_until = "at that time the installer would be ended in the middle of its work",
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
