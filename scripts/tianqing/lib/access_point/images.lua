-- Loads the images of an access point on each of its machines, from the file beside the new services.
local data = require "data"
local library = require "tianqing.library"
local machine = require "local"
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"

local M = {}

local FILE = "skylar_linux_console_images.tar"

-- The images in the file: a list of {name, id}. Without names nobody could tell later whether they are loaded.
local function read(world, path)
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

local function are_loaded(one, images)
  for _, image in ipairs(images) do
    local id = one:read({ "docker", "image", "inspect", "--format", "{{.Id}}", image.name },
      { accept = "any" }).stdout:match("%S+")
    if id ~= image.id then return false, ("%s is %s"):format(image.name, id and "another one" or "not there") end
  end
  return true, ("%d images"):format(#images)
end

local function load(world, one, path)
  if one ~= world.first and not one:exists(path) then
    local copy = machine.temp() .. "/" .. FILE
    world.first.ssh:get(path, copy, { as_user = world.first.root })
    one.ssh:mkdir(path:match("^(.*)/"), { parents = true, as_user = one.root })
    one.ssh:put(copy, path, { as_user = one.root })
  end
  one:run(library:command("commands.load_images", { FILE = path }), { repeatable = true, timeout = site.times.unpack })
end

--- Loads them. `new`: the version that they are of.
function M.load(ctx, world, new)
  local path = paths.of(new).saas .. "/" .. FILE
  local images = ctx:fact("images", function() return read(world, path) end, { assume = {} })
  site_access.each(ctx, world.app, function(one)
    ctx:step("load the images", {
      title = "load the images of " .. new,
      trust_done = true,
      done = function()
        if #images == 0 then return false, "they are in the package" end
        return are_loaded(one, images)
      end,
      run = function() load(world, one, path) end,
      repeatable = true, timeout = site.times.unpack,
    })
  end)
end

return M
