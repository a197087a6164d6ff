-- Compute nodes that are switched off, as those of the recovery room may be. No manager port answers for them: their
-- files tell the version, and whether they start is not known until somebody starts them.
local installed = require "hotdb.lib.installed"
local ops = require "ops"
local probes = require "hotdb.lib.program.probes"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"

local M = {}

--- The names of the nodes that are switched off, as text: "hotdb3, hotdb4"; nil: none is. `states`: by their names.
function M.names(nodes, states)
  local names = ops.list.filter(site_access.names(nodes), function(name) return not states[name].running end)
  return names[1] and table.concat(names, ", ")
end

-- The last step of an upgrade sets the owner, and without that the node does not start.
local function has_owner(node)
  local owner = node.machine:read({ "stat", "-c", "%U", node.folder }).stdout:match("%S+")
  return owner == site.owner.user, ("%s has the new version and belongs to %s, so %s cannot start it; run there: "
    .. "chown -R %s:%s %s"):format(node.folder, owner, site.owner.user, site.owner.user, site.owner.group, node.folder)
end

--- Whether a stopped node is only switched off, as far as that can be seen, and what was seen. Adds to its state, from
--- `hotdb.lib.snapshot`, what its files tell: `version`, and `has_files`, which is true if they are those of the
--- package. `given`: the version that a person has named, for files that no package has.
function M.read(node, state, package, given)
  local stopped, seen = probes.is_stopped(node, state.ports)
  if not stopped then return false, seen end
  local found, problem = installed.find_version(node, package, given)
  if not found then return false, problem end
  if found.is_new then
    local owned, about = has_owner(node)
    if not owned then return false, about end
  end
  state.version, state.has_files = found.version, found.is_new
  return true, "it has version " .. found.version
end

--- Checks that a node has the files of the new version. Those that run tell the version themselves.
function M.require_files(ctx, node, package)
  ctx:require(("%s has the files of version %s"):format(node.name, package.version), function()
    -- nil: the package has no file that tells it.
    local has_files = installed.is(node, package) ~= false
    return has_files, has_files and "they are those of " .. package.name or "it has others"
  end)
end

return M
