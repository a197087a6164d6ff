-- opshost run tianqing.upgrade --inventory FILE --target CLUSTER --package FILE --password REFERENCE: upgrades a site
-- to the setting target_version. The plan shows all of it. The vendor's installer cannot be undone: the way back is a
-- snapshot of the machines, or the vendor. Do not use --until: the installer would be ended at that time, in the middle
-- of its work.
local checks = require "tianqing.lib.checks"
local cluster_checks = require "tianqing.lib.cluster_checks"
local commands = require "tianqing.lib.commands"
local data = require "data"
local health = require "tianqing.lib.checks.health"
local installer = require "tianqing.lib.installer"
local later_package = require "tianqing.lib.checks.later_package"
local login = require "tianqing.lib.checks.login"
local old_sabre = require "tianqing.lib.old_sabre"
local ops = require "ops"
local package_steps = require "tianqing.lib.package_steps"
local paths = require "tianqing.lib.paths"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local site_hooks = require "shared.site_hooks"
local verification = require "tianqing.lib.verification"
local versions = require "tianqing.lib.versions"
local param = procedure.param

-- The folder for the installer's backup, or nil. Without any way back a person has to type that.
local function choose_way_back(ctx, p)
  local stop = ctx:last("tianqing.stop", { target = p.target })
  local way = ctx:choose("way back", {
    text = ("If the upgrade fails, what can you restore the site from? Snapshots count only if all services were "
      .. "stopped before they were made, as tianqing.stop does; %s. %s"):format(stop and stop.state == "done"
      and "the last time it did that here was run " .. stop.run or "no such run is known here",
      p.backup == "none" and "The installer makes no backup (--backup none)."
      or ("The installer makes its backup in %s, unless you answer nothing."):format(p.backup)),
    choices = { "snapshots", "the installer's backup", "nothing" }, assume = "the installer's backup",
  })
  if way == "the installer's backup" then return p.backup end
  -- Snapshots are made in addition to the installer's backup.
  if way == "snapshots" then return p.backup ~= "none" and p.backup or nil end
  ctx:manual("no way back", {
    text = "Without snapshots and without a backup, a failed upgrade leaves the site down until the vendor repairs it.",
    answer = "no way back",
  })
  return nil
end

-- The workloads before the upgrade, for tianqing.compare and for the vendor.
local function kept_list() return paths.of(versions.target).folder .. "/workloads_before_upgrade.json" end

-- What an upgrade before this run has left: {begun, workloads}. `begun`: whether the installer has begun. `workloads`:
-- what ran before it; nil: nobody has kept that. It counts for this run, too: what a failed installer broke has to run
-- again.
local function look_at_earlier(ctx, world)
  return ctx:fact("earlier upgrade", function()
    local begun = installer.has_begun(world, versions.target)
    local text = begun and world.first:text(kept_list())
    return { begun = begun, workloads = text and data.from_json(text, { file = kept_list() }) or nil }
  end)
end

-- The installer must not run twice unasked. A resume knows what became of its own one; this is for all others.
local function ask_for_second_run(ctx, world)
  ctx:manual("second installation", {
    text = ("The installer of %s has begun here before; its log is %s on %s. A second run may break the site. Ask the "
      .. "vendor whether it may run again."):format(versions.target, paths.of(versions.target).log, world.first.name),
    answer = "the vendor agrees",
  })
end

local function sign(ctx, world, route, found, backup, package)
  ctx:confirm("begin", {
    text = table.concat({
      ("Upgrade of %s from %s to %s"):format(world.name, route.current, versions.target),
      "Package: " .. package.name,
      "Template: " .. found.template,
      "Backup of the installer: " .. (backup or "none"),
      "Old sabre: " .. (#found.old_sabre > 0 and "it is deleted" or "there is none"),
      "The installer's own check of the platform: " .. (found.leaves_check_out and "left out" or "as it is"),
      "What others will notice: console and clients have no service for about an hour.",
      "The password for the machines may be seen in their process lists meanwhile; use one that you change afterwards.",
      "If this run was started with --until, answer no and run it without: the installer would be ended at that time.",
      "Begin?",
    }, "\n"),
  })
end

local function keep_list(ctx, world, before)
  ctx:step("keep the list of workloads", {
    title = "save the list of workloads in " .. kept_list(),
    run = function()
      world.first.ssh:write_file(kept_list(), data.to_json(before), { parents = true, as_user = world.first.root })
    end,
  })
end

-- An upload takes long, and a resume may come days later. So what has to be so for the installer is asked once more.
local function install(ctx, world, earlier, about)
  if not earlier.begun and ctx:fact("the installer has begun meanwhile", function()
    return installer.has_begun(world, versions.target)
  end) then
    ask_for_second_run(ctx, world)
  end
  ctx:point_of_no_return("installer", "only snapshots or the vendor can restore the old version. Resume the run, or "
    .. "abandon it")
  ctx:guard("all nodes take pods", function() return cluster_checks.nodes_take_pods(world) end, function()
    installer.run(ctx, world, about)
  end)
end

local function updates_on(p)
  return { text = "In the console let all clients update themselves again.", answer = "on", recheck = false,
    hook = "tianqing.updates.on", args = { target = p.target } }
end

-- Clients must not update themselves from a site that an installer has changed in part.
local function hold_updates(ctx, p, world, earlier)
  local function undo()
    if installer.has_begun(world, versions.target) then
      ctx:refuse("the installer has already started, so updates of the clients stay disabled; abandon this run")
    end
    site_hooks.manual_in_undo(ctx, "all clients", updates_on(p))
  end
  local task = { text = "In the console switch the automatic updates of clients off (update management).",
    answer = "off", hook = "tianqing.updates.off", args = { target = p.target } }
  local by_hook = not earlier.begun and site_hooks.step(ctx, "client updates", task,
    { title = "switch the automatic updates of clients on again", run = undo })
  if not by_hook then ctx:manual("client updates", task) end
end

local function give_updates_back(ctx, p)
  ctx:manual("some clients", {
    text = "In the console let some clients update themselves (update management), and check that they work.",
    answer = "they work", recheck = false, hook = "tianqing.updates.some", args = { target = p.target },
  })
  ctx:manual("all clients", updates_on(p))
end

-- What follows the installer. For `before` and `from` see `verification.run`. `machines`: what these ran before.
local function finish(ctx, p, world, before, from, machines)
  -- Overload appears when the clients come back, and when the first of them update themselves (guide 6).
  ctx:allow_beside { "tianqing.limit", "tianqing.edge_limit", "tianqing.cdn_cache" }
  verification.run(ctx, world, before, from)
  health.await(ctx, world, { machines = machines, workloads = before, may_be_gone = true })
  ctx:confirm("console", { text = "Log in to the console. Does everything work there?" })
  give_updates_back(ctx, p)
  ctx:log(("%s has version %s"):format(world.name, versions.target))
end

-- Whether an upgrade from here came to its end. The site does not tell that: it has all new images as soon as the
-- installer has set them.
local function is_finished(ctx, world)
  return ctx:fact("upgraded from here", function()
    local last = ctx:last("tianqing.upgrade", { target = world.name })
    local package = last and last.facts.package
    return last ~= nil and last.state == "done" and (not package or package.name:find(versions.target, 1, true) ~= nil)
  end)
end

-- Without --package, the operator may mean a package that waits on the server. If the target is not there yet, that
-- package may be for a second upgrade.
local function look_for_later_package(ctx, p, world, is_there)
  local path = not p.package and ctx:fact("later package", function()
    local found = later_package.on_server(world)
    if found and (is_there or not world.first:exists(paths.of(versions.target).folder)) then
      ctx:refuse(later_package.advice(found))
    end
    return found or false
  end)
  if path then ctx:log(later_package.advice(path)) end
end

-- Returns the login for the installer. Only its first check is recorded: the password may be changed after the
-- installer, and a resume does not need it then.
local function check_login(ctx, p, world)
  local secret
  local account = { user = p.user, port = p.port, password = function()
    secret = secret or ops.secret.from(p.password)
    return secret
  end }
  ctx:require("the password can be read", function()
    account.password()
    local works, seen = login.works(world, account)
    if not works then ctx:refuse(seen) end
    return true, p.password
  end, { recheck = false })
  return account
end

local function run(ctx, p)
  if p.package then later_package.check_name(ctx, p.package) end
  local route = ctx:call("tianqing.route", { target = p.target, current = p.current, first = p.first })
  local world = site_access.open(ctx, p.target)
  look_for_later_package(ctx, p, world, route.is_there)
  if route.is_there then
    if not is_finished(ctx, world) then finish(ctx, p, world, {}, nil, health.read_machines(ctx, world)) end
    return
  end
  world.is_upgrading = true
  local earlier = look_at_earlier(ctx, world)
  local account = check_login(ctx, p, world)
  local backup = choose_way_back(ctx, p)
  local package = package_steps.find(ctx, world, versions.target, p.package)
  -- The setting may have been changed since the run began.
  later_package.check_name(ctx, package.name)
  local found = checks.run(ctx, world, { current = route.current, backup = backup,
    package_size = package.size, before = earlier.workloads, old_folder = p.old_folder })
  package_steps.read_checksum(ctx, world, versions.target, package, commands.installer())
  local machines = health.read_machines(ctx, world)
  local check_was_left_out = ctx:fact("the check was left out", function()
    return installer.check_is_left_out(world, versions.target)
  end)
  if earlier.begun then ask_for_second_run(ctx, world) end
  sign(ctx, world, route, found, backup, package)

  hold_updates(ctx, p, world, earlier)
  if not earlier.workloads then keep_list(ctx, world, found.before) end
  package_steps.install(ctx, world, versions.target, package)
  if found.leaves_check_out then
    installer.leave_check_out(ctx, world, versions.target)
  elseif check_was_left_out then
    installer.put_check_back(ctx, world, versions.target)
  end
  -- A resume reads the password again, and the machines may have got another one during the upload.
  ctx:guard("the installer can log in", function() return login.works(world, account) end, function()
    if #found.old_sabre > 0 then old_sabre.delete(ctx, world) end
    install(ctx, world, earlier, { old_folder = found.old_folder, to = versions.target, template = found.template,
      user = p.user, port = p.port, password = account.password, backup = backup, before = found.before })
  end)
  finish(ctx, p, world, found.before, route.current, machines)
end

return procedure.define {
  summary = "Upgrade a Tianqing site to the version of the setting target_version",
  source = "Tianqing V10 cluster upgrade guide 2-5",
  command_timeout = "60s",
  params = {
    target = param.host { doc = "the cluster: a host of the inventory" },
    package = param.string {
      optional = true, doc = "the vendor's package on this machine; default: the one on the first application server",
    },
    user = param.string { default = "root", doc = "the installer's login on all machines" },
    password = param.string { doc = "where its password is: env:NAME, file:PATH, command:PROGRAM or input" },
    port = param.integer { default = 22, doc = "the ssh port of all machines" },
    backup = param.string {
      default = site.data, doc = "the folder for the installer's backup; none: only snapshots, or nothing",
    },
    current = param.string { optional = true, doc = "the running version; default: read from the site" },
    old_folder = param.string {
      optional = true, doc = "where the package of the version that runs is unpacked; default: its usual folder",
    },
    first = param.string { optional = true, doc = "the version that was installed first; default: the run asks" },
  },
  uses = { ssh = "change", k8s = "destroy", http = "observe", ["local"] = "change" },
  run = run,
}
