-- Finds packages of another version than `versions.target`, which an upgrade must not ignore. Changes nothing.
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"
local version = require "ops.version"
local versions = require "tianqing.lib.versions"

local M = {}

-- Argument: the folder of the packages. Those of access points have "node" in their names.
local LIST = [[
[ ! -d "$1" ] || find -H "$1" -mindepth 2 -maxdepth 2 -name '*.tar*' ! -name '*-node*' ! -name '*.new']]

---@param path string
---@return string?
local function version_in(path) return path:match("[^/]*$"):match("%d+%.%d+%.%d+%.%d+") end

--- What to do about the package at this path.
---@param path string
---@return string
function M.advice(path)
  return ('%s is a package of version %s, but the target version is %s; to install it, set target_version = "%s" in '
    .. "tianqing.site"):format(path, version_in(path), versions.target, version_in(path))
end

--- Refuses a package whose name lacks the target version.
---@param ctx any
---@param path string
function M.check_name(ctx, path)
  local name = path:match("[^/]*$")
  if name:find(versions.target, 1, true) then return end
  ctx:refuse(version_in(name) and M.advice(name)
    or ("%s is not a package of version %s: the vendor's file names contain the version"):format(name, versions.target))
end

--- The path of the newest package on the first application server, if its version is later than the target.
---@param world any
---@return string?
function M.on_server(world)
  local newest, found = versions.target, nil
  for path in world.first:read({ "sh", "-c", LIST, "sh", site.packages }).stdout:gmatch("[^\n]+") do
    local own = version_in(path)
    if own and path:match("([^/]*)/[^/]*$") == own and version.compare(own, newest) > 0 then
      newest, found = own, path
    end
  end
  return found
end

--- Without --package, the operator may mean a package that waits on the server. If the target is not there yet, that
--- package may be for a second upgrade.
---@param ctx any
---@param p table
---@param world any
---@param is_there boolean
function M.check_server(ctx, p, world, is_there)
  local path = not p.package and ctx:fact("later package", function()
    local found = M.on_server(world)
    if found and (is_there or not world.first:exists(paths.of(versions.target).folder)) then
      ctx:refuse(M.advice(found))
    end
    return found or false
  end)
  if path then ctx:log(M.advice(path)) end
end

return M
