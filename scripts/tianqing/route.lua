-- opshost run tianqing.route --inventory FILE --target CLUSTER: whether a site can be upgraded to the setting
-- target_version. Exit code 0: it can; 5: it cannot, and the message says why and what to do. Changes nothing.
local installed = require "tianqing.lib.installed"
local ops = require "ops"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local versions = require "tianqing.lib.versions"
local workloads = require "tianqing.lib.workloads"
local param = procedure.param

local ANOTHER = "another"
local BY_VENDOR = "the vendor upgrades such sites remotely: ask by e-mail, with the first and the current version, the "
  .. "number of machines, and the date"

-- The list of versions a person may choose from, with those that are seen.
local function choices(...)
  local list = versions.sources()
  for i = 1, select("#", ...) do
    local version = select(i, ...)
    if version and not ops.list.contains(list, version) then list[#list + 1] = version end
  end
  list[#list + 1] = ANOTHER
  return list
end

local function check_given(ctx, flag, version)
  if version and not versions.is_version(version) then
    ctx:refuse(("%s takes a version with four numbers, such as 10.6.0.2600"):format(flag), version)
  end
  return version
end

-- Logs also tell of an installation that failed, so a version counts only where the images agree.
local function current_version(ctx, found, given)
  if given or found.agreed then return given or found.newest end
  return ctx:choose("current version", {
    text = "It is not clear which version runs, perhaps because an upgrade did not finish (" .. found.seen
      .. "). Which one do the console and its servers have?",
    choices = choices(found.newest, versions.target), assume = found.newest,
  })
end

-- Upgrades do not change what the first installation has made.
local function first_version(ctx, found, given)
  return given or ctx:choose("first version", {
    text = "Which version was installed first on this site, before all upgrades? The oldest package that was installed "
      .. "is of " .. (found.oldest or "no known version") .. ".",
    choices = choices(found.oldest), assume = found.oldest or versions.sources()[1],
  })
end

local function check_version(ctx, which, version)
  if versions.is_source(version) then return end
  ctx:refuse(("the %s version of the site is %s, which cannot be upgraded to %s by this procedure; %s"):format(which,
    version, versions.target, BY_VENDOR))
end

local function check_no_downgrade(ctx, version)
  if not versions.is_version(version) or ops.version.compare(version, versions.target) <= 0 then return end
  ctx:refuse(("the site has version %s, which is later than the target version %s; set target_version in "
    .. "tianqing.site"):format(version, versions.target))
end

local function check_size(ctx, world)
  if ops.list.contains(site.sizes, #world.all) then return end
  ctx:refuse(("the site has %d machines, and this procedure is for sites of %s; %s"):format(#world.all,
    table.concat(site.sizes, ", "), BY_VENDOR))
end

local function ask(ctx, name, text, good, bad, why)
  if ctx:choose(name, { text = text, choices = { good, bad }, assume = good }) == bad then ctx:refuse(why) end
end

-- What no machine tells.
local function check_with_person(ctx, first, current)
  ask(ctx, "clients", ("Check in the console: does any client have version %s or an earlier one?"):format(
    versions.last_client_with_hotfix), "none", "some",
    ("clients up to version %s need a hotfix before the servers are upgraded; ask the vendor for it (KB62463), and "
      .. "install it on all of them"):format(versions.last_client_with_hotfix))
  ask(ctx, "Xinghai", "Is Xinghai of version XH6.8.0 or later, or are its settings ttl_only_drop_parts and "
    .. "materialize_ttl_after_modify set?", "yes", "no",
    "Xinghai before XH6.8.0 without ttl_only_drop_parts and materialize_ttl_after_modify: have the vendor change its "
      .. "ClickHouse first")
  local upgraded = first ~= current and (" The site was installed as %s and upgraded since. The guide allows such a "
    .. "site in one place (its first version counts) and excludes it in another (only first installations).")
    :format(first)
    or ""
  ask(ctx, "route", ("Check the vendor's upgrade paths (KB45768): do they allow an upgrade from %s to %s at once?%s")
    :format(current, versions.target, upgraded), "direct", "not direct",
    ("the vendor's upgrade paths do not lead from %s to %s at once; follow them, or ask the vendor"):format(current,
      versions.target))
end

local function check_route(ctx, p)
  local world = site_access.open(ctx, p.target)
  site_access.check_nodes(ctx, world)
  check_given(ctx, "target_version in tianqing.site", versions.target)
  check_given(ctx, "--current", p.current)
  check_given(ctx, "--first", p.first)
  local found = ctx:fact("installed", function()
    return installed.read(world.first, workloads.read(world.cluster))
  end)
  local current = current_version(ctx, found, p.current)
  check_no_downgrade(ctx, found.agreed and found.newest or current)
  check_no_downgrade(ctx, current)
  if current == versions.target then
    ctx:log(("%s has version %s already"):format(world.name, current))
    return { current = current, is_there = true }
  end
  check_version(ctx, "current", current)
  local first = first_version(ctx, found, p.first)
  check_version(ctx, "first", first)
  check_size(ctx, world)
  check_with_person(ctx, first, current)
  ctx:log(("%s can be upgraded from %s to %s"):format(world.name, current, versions.target))
  return { current = current, first = first, is_there = false }
end

return procedure.define {
  summary = "Check whether a Tianqing site can be upgraded",
  source = "Tianqing V10 cluster upgrade guide 2, 8.1, 8.2",
  params = {
    target = param.host { doc = "the cluster: a host of the inventory" },
    current = param.string { optional = true, doc = "the running version; default: read from the site" },
    first = param.string { optional = true, doc = "the version that was installed first; default: the run asks" },
  },
  uses = { ssh = "observe", k8s = "observe", ["local"] = "observe" },
  run = function(ctx, p) return ctx:section("2", function() return check_route(ctx, p) end) end,
}
