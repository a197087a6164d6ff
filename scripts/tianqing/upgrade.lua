-- opshost run tianqing.upgrade --inventory FILE --target CLUSTER --package FILE --password REFERENCE: upgrades a site
-- to the setting target_version. The plan shows all of it. The vendor's installer cannot be undone: the way back is a
-- snapshot of the machines, or the vendor.
local cluster_checks = require "tianqing.lib.cluster_checks"
local commands = require "tianqing.lib.commands"
local data = require "data"
local environment = require "tianqing.steps.environment"
local health = require "tianqing.lib.checks.health"
local installation = require "tianqing.lib.installation"
local later_package = require "tianqing.lib.checks.later_package"
local library = require "tianqing.library"
local login = require "tianqing.lib.checks.login"
local package_steps = require "tianqing.steps.package"
local paths = require "tianqing.lib.paths"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local site_hooks = require "shared.site_hooks"
local upgraded = require "tianqing.lib.checks.upgraded"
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

local function sign(ctx, world, route, found)
  ctx:confirm("begin", {
    text = table.concat({
      ("Upgrade of %s from %s to %s"):format(world.name, route.current, versions.target),
      "Package: " .. found.package.name,
      "Template: " .. found.template,
      "Backup of the installer: " .. (found.backup or "none"),
      "Old sabre: " .. (#found.old_sabre > 0 and "it is deleted" or "there is none"),
      "The installer's own check of the platform: " .. (found.leaves_check_out and "left out" or "as it is"),
      "What others will notice: console and clients have no service for about an hour.",
      "The password for the machines may be seen in their process lists meanwhile; use one that you change afterwards.",
      "Begin?",
    }, "\n"),
  })
end

local function updates_on(p)
  return { text = "In the console let all clients update themselves again.", answer = "on", recheck = false,
    hook = "tianqing.updates.on", args = { target = p.target } }
end

-- Clients must not update themselves from a site that an installer has changed in part.
local function hold_updates(ctx, p, world, earlier)
  local function undo()
    if installation.has_begun(world, versions.target) then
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

-- The installer must not run twice unasked: neither in a new run, nor in a retry.
local function ask_vendor(ctx, world, name, recheck)
  ctx:manual(name, {
    text = ("The installer of %s has begun here before; its log is %s on %s. A second run may break the site. Ask the "
      .. "vendor whether it may run again."):format(versions.target, paths.of(versions.target).log, world.first.name),
    host = world.first.name, answer = "the vendor agrees", recheck = recheck,
  })
end

-- Guide 3. Returns the result of `environment.check`, with the further fields that the later sections need.
local function prepare(ctx, p, world, route)
  world.is_upgrading = true
  local earlier = installation.earlier(ctx, world)
  local account = login.check(ctx, p, world)
  local backup = choose_way_back(ctx, p)
  local package = package_steps.find(ctx, world, versions.target, p.package)
  -- The setting may have been changed since the run began.
  later_package.check_name(ctx, package.name)
  local found = environment.check(ctx, world, { current = route.current, backup = backup,
    package_size = package.size, before = earlier.workloads, old_folder = p.old_folder })
  package_steps.read_checksum(ctx, world, versions.target, package, commands.installer())
  found.has_begun, found.account, found.backup, found.package = earlier.begun, account, backup, package
  found.machines = health.read_machines(ctx, world)
  found.check_was_left_out = ctx:fact("the check was left out", function()
    return installation.check_is_left_out(world, versions.target)
  end)
  if earlier.begun then ask_vendor(ctx, world, "second installation") end
  sign(ctx, world, route, found)
  hold_updates(ctx, p, world, earlier)
  if earlier.workloads then return found end
  local path = installation.kept_list()
  ctx:step("keep the list of workloads", {
    host = world.first.name, subject = path,
    title = "save the list of workloads in " .. path,
    run = function()
      world.first.ssh:write_file(path, data.to_json(found.before), { parents = true, as_user = world.first.root })
    end,
  })
  return found
end

local function leave_check_out(ctx, world)
  local script = paths.of(versions.target).update
  ctx:step("leave the installer's own check of the platform out", {
    host = world.first.name, subject = script,
    title = "disable the installer's platform check",
    trust_done = true,
    done = function()
      local text = world.first:text(script)
      if not text then return false, script .. " is not there yet" end
      if installation.without_check(text) ~= text then return false, script .. " checks the platform" end
      if text:find(installation.UNCHECKED, 1, true) then return true, script end
      return false, script .. " has no known check; ask the vendor how to skip it"
    end,
    run = function()
      world.first.ssh:edit(script, installation.without_check, { repeatable = true, as_user = world.first.root })
    end,
  })
end

-- An earlier upgrade may have left the check out.
local function put_check_back(ctx, world)
  local script = paths.of(versions.target).update
  ctx:step("have the installer check the platform again", {
    host = world.first.name, subject = script,
    title = "enable the installer's platform check again",
    trust_done = true,
    done = function()
      local text = world.first:text(script)
      return text ~= nil and installation.with_check(text) == text, script
    end,
    run = function()
      world.first.ssh:edit(script, installation.with_check, { repeatable = true, as_user = world.first.root })
    end,
  })
end

-- A fact remembers a start, because restored snapshots lack its traces. Another has the attempt that used an answer.
local function ask_before_retry(ctx, world, attempt, has_begun)
  local is_retry, number = false, 0
  for each = 2, attempt do is_retry = is_retry or ctx:fact("begun before attempt " .. each, has_begun) end
  if not is_retry then return end
  repeat
    number = number + 1
    ask_vendor(ctx, world, "retry " .. number, false)
  until ctx:fact("attempt of retry " .. number, function() return attempt end) == attempt
end

-- The script takes the password as an argument. A shell that reads it from its stdin and then becomes the script keeps
-- it out of the process list, and $0 is the script all the same. The script is written for a login of root: sudo may
-- leave folders out of PATH, and -e would end the script at the first command that fails without harm.
-- Arguments: OLD NEW TEMPLATE USER PORT BACKUP BEGUN. %s: the arguments in `commands.install`.
local INSTALL = [[
IFS= read -r password || [ -n "$password" ] || { echo 'there is no password' >&2; exit 1; }
cd "${0%%/*}"
: >"$7"
set -- %s
PATH=$PATH:/usr/local/sbin:/usr/local/bin
set +e
. "$0"]]
local VARIABLES = { OLD = "$1", NEW = "$2", TEMPLATE = "$3", USER = "$4", PORT = "$5", BACKUP = "$6",
  PASSWORD = "$password" }

-- It runs for about an hour, and cannot continue where it was cut off. So it is a tracked command: if the connection or
-- opshost ends, a resume takes its result.
local function run_installer(ctx, world, found)
  local new, account = paths.of(versions.target), found.account
  local function has_begun() return installation.has_begun(world, versions.target) end
  ctx:step("run the installer", {
    host = world.first.name, subject = new.update,
    title = ("run the installer of %s as %s, %s"):format(versions.target, account.user,
      found.backup and "with a backup in " .. found.backup or "without a backup"),
    impact = "console and clients have no service for about an hour",
    irreversible = "the installer's changes; only snapshots or the vendor can restore the old version",
    -- To continue this function, a resume would need the password, and could not follow the fibers.
    whole = true,
    -- The question in `run` then replaces the general one about a retry.
    may_continue = has_begun,
    run = function(s)
      ask_before_retry(ctx, world, s.attempt, has_begun)
      installation.watch(ctx, world, { before = found.before, password = account.password }, function()
        local script = INSTALL:format(library:shell_command("commands.install", VARIABLES):match("^%S* ?(.*)"))
        world.first:run({ "sh", "-ec", script, new.update, found.old_folder, new.folder, found.template, account.user,
          ("%d"):format(account.port), found.backup or "false", new.begun },
          { stdin = account.password(), max_output = "64KiB", timeout = "7d", tracked = true,
            on_line = function(line) print(line) end })
      end)
    end,
    timeout = site.times.install,
  })
end

-- Guide 4.2. An upload takes long, and a resume may come days later, so the installer's conditions are checked again.
local function install(ctx, world, found)
  package_steps.unpack(ctx, world, versions.target, found.package, paths.of(versions.target).update)
  ctx:section("3 item 4 (1)", { deviation = "update.sh exists only after the unpacking." }, function()
    if found.leaves_check_out then
      leave_check_out(ctx, world)
    elseif found.check_was_left_out then
      put_check_back(ctx, world)
    end
  end)
  ctx:guard("the installer can log in", function() return login.works(world, found.account) end, function()
    if #found.old_sabre > 0 then environment.delete_old_sabre(ctx, world) end
    if not found.has_begun and ctx:fact("the installer has begun meanwhile", function()
      return installation.has_begun(world, versions.target)
    end) then
      ask_vendor(ctx, world, "second installation")
    end
    ctx:point_of_no_return("installer", "only snapshots or the vendor can restore the old version. Resume the run, or "
      .. "abandon it")
    ctx:guard("all nodes take pods", function() return cluster_checks.nodes_take_pods(world) end, function()
      run_installer(ctx, world, found)
    end, { in_rollback = false })
  end, { in_rollback = false })
end

-- Guide 4.3. `from`: the old version; nil: it is not known.
local function verify(ctx, world, found, from)
  ctx:wait("all workloads have the new version", function()
    return upgraded.look_at_workloads(world, found.before, from)
  end, { timeout = site.times.rollout, every = "5s" })
  ctx:wait("the console answers", function() return upgraded.look_at_page(world) end,
    { timeout = site.times.start, every = "5s" })
  -- The guide does not say that the tags of images have the product's version. Without it only a person can tell.
  local changed = #found.before > 0 and ctx:fact("images name no version", function()
    return upgraded.changed_without_version(world, found.before)
  end, { assume = false })
  if changed then
    ctx:manual("version in the console", { answer = versions.target, recheck = false,
      text = ("%s workloads have a new image, but no image names version %s. Check the version in the console."):format(
        changed, versions.target) })
  end
  health.await(ctx, world, { machines = found.machines, workloads = found.before, may_be_gone = true })
  ctx:confirm("console", { text = "Log in to the console. Does everything work there?" })
end

local function run(ctx, p)
  if p.package then later_package.check_name(ctx, p.package) end
  local route = ctx:call("tianqing.route", { target = p.target, current = p.current, first = p.first })
  local world = site_access.open(ctx, p.target)
  later_package.check_server(ctx, p, world, route.is_there)
  if route.is_there and installation.is_finished(ctx, world) then return end
  local found = route.is_there and { before = {}, machines = health.read_machines(ctx, world) }
  if not route.is_there then
    found = ctx:section("3", function() return prepare(ctx, p, world, route) end)
    ctx:section("4.1", { deviation = "The package is sent in parts, so that an upload can be resumed." }, function()
      package_steps.upload(ctx, world, versions.target, found.package)
    end)
    ctx:section("4.2", { deviation = "The password travels on standard input." }, function()
      install(ctx, world, found)
    end)
  end
  -- Overload appears when the clients come back, and when the first of them update themselves (guide 6).
  ctx:allow_beside { "tianqing.limit", "tianqing.edge_limit", "tianqing.cdn_cache" }
  ctx:section("4.3", function() verify(ctx, world, found, not route.is_there and route.current or nil) end)
  ctx:section("5", function()
    ctx:manual("some clients", {
      text = "In the console let some clients update themselves (update management), and check that they work.",
      answer = "they work", recheck = false, hook = "tianqing.updates.some", args = { target = p.target },
    })
    ctx:manual("all clients", updates_on(p))
  end)
  ctx:log(("%s has version %s"):format(world.name, versions.target))
end

return procedure.define {
  summary = "Upgrade a Tianqing site to the version of the setting target_version",
  source = "Tianqing V10 cluster upgrade guide 2-5",
  command_timeout = "60s",
  forbid_until = "at that time the installer would be ended in the middle of its work",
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
