-- The packages of images on the client host, and the images that they have.
local base_scripts = require "ark.lib.deployment.base_scripts"
local content = require "ark.lib.deployment.registry_content"
local lists = require "ark.lib.lists"
local settings = require "ark.deployment.site"
local site = require "ark.site"

local M = {}

-- Files of `docker save` for images that are there before the registry.
local function saved_files()
  local names = {}
  for _, entry in ipairs(settings.base_containers) do names[entry.saved or ""] = true end
  return names
end

--- The packages in the folder of the registry: a list of names.
function M.find(client, root)
  local names, saved = {}, saved_files()
  for _, file in ipairs(client.ssh:exists(root) and client.ssh:list(root) or {}) do
    local is_package = file.name:find("%.tar$") or file.name:find("%.tar%.%a+$") or file.name:find("%.tgz$")
    if is_package and not saved[file.name] then names[#names + 1] = file.name end
  end
  return names
end

-- Prints the tags in the registry's folder, and those in the packages that are not unpacked yet.
local LIST = [==[
set -euo pipefail
cd "$0"
[ ! -d docker/registry/v2 ] || find "$PWD/docker/registry/v2/repositories" -path '*/_manifests/tags/*/current' -prune
for package; do
  [ -e ".opshost/$package" ] && ! grep -qx unpacking ".opshost/$package" ||
    tar -tf "$package" | sed -n 's,/current/link$,/current,p'
done]==]

--- The names of all images in the folder and in its packages, without a registry: a list of "base/swarm:1.2.6".
function M.images(client, root, packages)
  local listed = client.ssh:read({ "bash", "-c", LIST, root, unpack(packages) },
    { as_user = site.docker.as_user, timeout = settings.times.unpack }).stdout
  return lists.unique(lists.collect(content.tags(listed), function(tag) return tag.name .. ":" .. tag.tag end))
end

--- The names of registries in front of the images of run scripts: a list of texts.
function M.registries(scripts)
  return lists.unique(lists.collect(scripts, function(script) return base_scripts.registry_of(script.spec.image) end))
end

return M
