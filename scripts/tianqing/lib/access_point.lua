-- Reads and edits what the upgrade of an access point needs: the text of its template, and its images.
local data = require "data"
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"
local templates = require "tianqing.lib.templates"

local M = {}

-- Where the cache of updates is, in the section of the console.
M.CDN = "proxy-pp:8083"

-- The paths of the entries with this key in a YAML text: lists of names and positions. With `section`, only scalars
-- inside the entry with that key, or inside a map with that `name`.
local function places_of(text, name, section)
  local found = {}
  local function visit(value, path, is_inside)
    is_inside = is_inside or value.name == section
    for key, inner in pairs(value) do
      local here, is_table = { unpack(path) }, type(inner) == "table"
      here[#here + 1] = key
      if is_inside and key == name and not (section and is_table) then found[#found + 1] = here end
      if is_table then visit(inner, here, is_inside or key == section) end
    end
  end
  local document = data.from_yaml(text)
  if type(document) == "table" then visit(document, {}, not section) end
  return found
end

--- The text of the new template with the section s3 of the old one. Each has to have one: which of several is meant,
--- only a person can tell.
function M.with_s3(new, old)
  local from, to = places_of(old, "s3"), places_of(new, "s3")
  if #from ~= 1 or #to ~= 1 then
    error(("the number of s3 sections is %d in the old template and %d in the new one, so it is unclear which to "
      .. "copy; convert the template by hand, as the vendor's guide says, then resume"):format(#from, #to), 0)
  end
  local document = data.edit_yaml(new)
  document:set(to[1], data.edit_yaml(old):get(from[1]))
  return document:text()
end

--- The text of a template whose section `web` names the right place of the cache of updates.
function M.with_cdn(text)
  local document = data.edit_yaml(text)
  for _, place in ipairs(places_of(text, "darwincdn", "web")) do
    if document:get(place) ~= M.CDN then document:set(place, M.CDN) end
  end
  return document:text()
end

--- Whether `with_cdn` finds the setting.
function M.has_cdn(text) return #places_of(text, "darwincdn", "web") > 0 end

--- The template of the first installation, whose name has the id of the licence.
function M.old_template(ctx, world)
  local folders = { site.packages .. "/tq_saas", paths.last_plan_client() }
  return templates.pick(ctx, "old template", function() return templates.first(world.first, folders) end,
    ("%s has no darwin_template_*.yaml in %s"):format(world.first.name, table.concat(folders, " or ")))
end

--- The images in the file: a list of {name, id}. Without names nobody could tell later whether they are loaded.
function M.images_in(world, path)
  local list = {}
  for _, image in ipairs(data.from_json(world.first:read({ "tar", "-xOf", path, "manifest.json" },
    { timeout = site.times.unpack }).stdout)) do
    for _, name in ipairs(image.RepoTags or {}) do
      list[#list + 1] = { name = name, id = "sha256:" .. image.Config:match(("%x"):rep(64)) }
    end
  end
  if #list == 0 then error(path .. " has no image with a name; ask the vendor for another package", 0) end
  return list
end

function M.are_loaded(one, images)
  for _, image in ipairs(images) do
    local id = one:read({ "docker", "image", "inspect", "--format", "{{.Id}}", image.name },
      { accept = "any" }).stdout:match("%S+")
    if id ~= image.id then return false, ("%s is %s"):format(image.name, id and "another one" or "not there") end
  end
  return true, ("%d images"):format(#images)
end

return M
