-- Finds the containers and the folder of an access point that runs in Docker alone. Changes nothing.
local data = require "data"
local site = require "tianqing.site"

local M = {}

-- All containers of the machine: a list of {name, image, folders}.
---@param one any
---@return table[]
local function containers(one)
  local words, list = { "docker", "inspect" }, {}
  for id in one:read({ "docker", "ps", "-aq", "--no-trunc" }).stdout:gmatch("%x+") do words[#words + 1] = id end
  if #words == 2 then return list end
  for i, container in ipairs(data.from_json(one:read(words).stdout)) do
    list[i] = { name = container.Name:gsub("^/", ""), image = container.Config.Image, folders = {} }
    for _, mount in ipairs(container.Mounts) do table.insert(list[i].folders, mount.Source) end
  end
  return list
end

---@param container table
---@return boolean
local function is_of_product(container)
  for _, path in ipairs(container.folders) do
    if path:match(site.access_point.folder) then return true end
  end
  for _, word in ipairs(site.access_point.images) do
    if container.image:find(word, 1, true) then return true end
  end
  return false
end

-- Refuses if a container is not the access point's. The kubelet of a node may be down or start again and again, but its
-- containers keep the names that it gave them.
---@param ctx any
---@param one any
---@param found table[]
local function check_containers(ctx, one, found)
  local others = {}
  for _, container in ipairs(found) do
    if container.name:find("^k8s_") then
      ctx:refuse(("%s is a node of a cluster: a kubelet has made its container %s"):format(one.name, container.name))
    end
    if not is_of_product(container) then others[#others + 1] = ("%s (%s)"):format(container.name, container.image) end
  end
  if #others > 0 then
    ctx:refuse(("%s has containers that are not the access point's: %s; delete them first, or name their images in "
      .. "tianqing.site"):format(one.name, table.concat(others, ", ")))
  end
end

-- Its folder is not the same on all machines, so that of the containers counts.
---@param ctx any
---@param found table[]
---@return string
local function find_folder(ctx, found)
  local folders, known = {}, {}
  for _, container in ipairs(found) do
    for _, path in ipairs(container.folders) do
      local folder = path:match(site.access_point.folder)
      if folder and not known[folder] then folders[#folders + 1], known[folder] = folder, true end
    end
  end
  if #folders == 1 then return folders[1] end
  return ctx:refuse(#folders == 0 and "no container shows the folder of the access point"
    or "the containers use several folders: " .. table.concat(folders, ", "))
end

--- The containers of the access point, as a list of names, and its folder: {names, folder}. What is refused in here is
--- not recorded, so that a resume looks again.
---@param ctx any
---@param one any
---@return table
function M.find(ctx, one)
  return ctx:fact("access point", function()
    local found, names = containers(one), {}
    if #found == 0 then return { names = names } end
    check_containers(ctx, one, found)
    for i, container in ipairs(found) do names[i] = container.name end
    return { names = names, folder = find_folder(ctx, found) }
  end)
end

return M
