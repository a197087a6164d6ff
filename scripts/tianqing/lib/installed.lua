-- Which versions a site has and had, as far as the first application server and the images tell. Changes nothing.
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"
local versions = require "tianqing.lib.versions"

local M = {}

--- The versions whose services were installed from below `site.packages`, oldest first: each has left a log.
function M.from_logs(machine)
  local list = {}
  if not machine:exists(site.packages) then return list end
  local logs = machine:read({ "find", site.packages, "-mindepth", "3", "-maxdepth", "3", "-path",
    "*/tq_saas/install_saas.log" }).stdout
  for path in logs:gmatch("[^\n]+") do
    local version = path:match("([^/]+)/tq_saas/install_saas%.log$")
    if versions.is_version(version) then list[#list + 1] = version end
  end
  return versions.sort(list)
end

--- Whether a package was installed directly in `site.packages`. Its folder does not tell its version.
function M.has_unnamed(machine) return machine:exists(paths.in_folder(site.packages).log) end

--- The folder with the package of the version that runs; or nil and the reason. `given`: by the operator, or nil.
function M.find_folder(machine, current, given)
  local folder = given or paths.of(current).folder
  if not given and not machine:exists(folder) and #M.from_logs(machine) == 0 then folder = site.packages end
  local client = paths.in_folder(folder).saas .. "/darwin-client"
  if folder:find("^/") and machine:exists(client) then return folder end
  return nil, ("%s has no %s; give the absolute path of the folder in which the package of %s was unpacked with "
    .. "--old-folder"):format(machine.name, client, current)
end

--- The same as a fact; refuses if there is none.
function M.folder(ctx, world, current, given)
  return ctx:fact("folder of the old package", function()
    local folder, problem = M.find_folder(world.first, current, given)
    return folder or ctx:refuse(problem)
  end)
end

--- The product's versions in the names of images, oldest first, and how many workloads have each: two tables.
--- `also`: a version of the product that `versions` may not know.
function M.from_images(workloads, also)
  local list, counts = {}, {}
  for _, one in ipairs(workloads) do
    local found = {}
    for _, image in pairs(one.images) do
      local version = image:match(":.-(%d+%.%d+%.%d+%.%d+)[^/]*$")
      if version and (version == versions.target or version == also or versions.is_source(version)) then
        found[version] = true
      end
    end
    for version in pairs(found) do
      if not counts[version] then list[#list + 1] = version end
      counts[version] = (counts[version] or 0) + 1
    end
  end
  return versions.sort(list), counts
end

--- What the site says of its version: {newest, oldest, agreed, seen}. `newest`, `oldest`: from the logs, or nil.
--- `agreed`: true if all images are of the newest. `seen`: all of it as text.
function M.read(machine, workloads)
  local logs = M.from_logs(machine)
  local images, counts = M.from_images(workloads, logs[#logs])
  local parts, has_unnamed = {}, M.has_unnamed(machine)
  for i, version in ipairs(images) do parts[i] = ("%s (%d workloads)"):format(version, counts[version]) end
  return {
    newest = logs[#logs], oldest = not has_unnamed and logs[1] or nil,
    agreed = #logs > 0 and #images == 1 and images[1] == logs[#logs],
    seen = ("installed from %s: %s; in names of images: %s"):format(site.packages,
      #logs > 0 and table.concat(logs, ", ") or "nothing", #parts > 0 and table.concat(parts, ", ") or "no version")
      .. (has_unnamed and "; a package of an unknown version was installed directly in that folder" or ""),
  }
end

return M
