-- Versions of the product, which have four numbers, and what depends on them.
local ops = require "ops"
local site = require "tianqing.site"
local version = require "ops.version"

local M = {}

--- The version that these procedures upgrade to.
M.target = site.target_version

-- The target of the vendor's guide.
local OF_GUIDE = "10.7.0.2800"

-- The versions that the guide upgrades from, by their first three numbers. A site's first version has to be one of
-- them, too.
local SOURCES = {
  { "10.3.0", { 3200, 4000, 4100, 4200, 5000 } },
  { "10.5.0", { 1000, 2000, 3000 } },
  { "10.6.0", { 1000, 1100, 2000, 2400, 2504, 2600 } },
  { "10.7.0", {
    1000, 1050, 1600, 1660, 2000, 2101, 2200, 2300, 2302, 2306, 2310, 2400, 2500, 2600, 2602, 2700, 2704,
  } },
}

--- First versions with a property.
M.since = {
  -- sabre is in its new namespace.
  new_sabre = "10.5.0.3000",
  -- Access points run in a cluster, older ones in Docker alone.
  access_point_in_cluster = "10.3.0.3201",
  -- Machines have scripts that stop their services.
  stop_scripts = "10.6.0.0",
}
--- Clients up to this version need a hotfix before the servers are upgraded.
M.last_client_with_hotfix = "10.3.0.2050"

--- All versions that can be upgraded, oldest first.
function M.sources()
  local list = {}
  for _, line in ipairs(SOURCES) do
    for _, build in ipairs(line[2]) do list[#list + 1] = line[1] .. "." .. build end
  end
  if version.compare(M.target, OF_GUIDE) > 0 then list[#list + 1] = OF_GUIDE end
  return list
end

--- Whether a text is a version of the product: "10.6.0.2600".
function M.is_version(text) return text:find("^%d+%.%d+%.%d+%.%d+$") ~= nil end

--- Whether a version can be upgraded. The guide cannot list those after its own; for these only the vendor's upgrade
--- paths decide.
function M.is_source(text)
  if ops.list.contains(M.sources(), text) then return true end
  return M.is_version(text) and version.compare(text, OF_GUIDE) > 0 and version.compare(text, M.target) < 0
end

--- Whether a version has a property of `versions.since`.
function M.has(property, text)
  local first = M.since[property] or error(("tianqing.versions.since has no %q"):format(property), 0)
  return version.compare(text, first) >= 0
end

--- Sorts a list of versions, oldest first, and returns it.
function M.sort(list)
  table.sort(list, function(one, other) return version.compare(one, other) < 0 end)
  return list
end

return M
