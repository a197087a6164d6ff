-- opshost run tianqing.access_point.remove --inventory FILE --target HOST --version VERSION: removes an access point of
-- a version before 10.3.0.3201 from its machine. These ran in Docker alone and cannot be upgraded: they are removed and
-- deployed anew.
local data = require "data"
local inventory = require "ops.inventory"
local library = require "tianqing.library"
local machine = require "tianqing.lib.machine"
local procedure = require "ops.procedure"
local site = require "tianqing.site"
local versions = require "tianqing.lib.versions"
local param = procedure.param

local function open(ctx, name)
  for _, host in ipairs(ctx:fact("hosts", inventory.hosts)) do
    if host.name == name then return machine.open(host) end
  end
  return ctx:refuse("the inventory has no host " .. name)
end

-- All containers of the machine: a list of {name, image, folders}.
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

-- The product's folder that a path is in: "/data01/s/services".
local function install_folder(path) return path:match(site.access_point.folder) end

local function is_of_product(container)
  for _, path in ipairs(container.folders) do
    if install_folder(path) then return true end
  end
  for _, word in ipairs(site.access_point.images) do
    if container.image:find(word, 1, true) then return true end
  end
  return false
end

-- Refuses if a container is not the access point's. The kubelet of a node may be down or start again and again, but its
-- containers keep the names that it gave them.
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
local function find_folder(ctx, found)
  local folders, known = {}, {}
  for _, container in ipairs(found) do
    for _, path in ipairs(container.folders) do
      local folder = install_folder(path)
      if folder and not known[folder] then folders[#folders + 1], known[folder] = folder, true end
    end
  end
  if #folders == 1 then return folders[1] end
  return ctx:refuse(#folders == 0 and "no container shows the folder of the access point"
    or "the containers use several folders: " .. table.concat(folders, ", "))
end

-- The containers of the access point, as a list of names, and its folder: {names, folder}. What is refused in here is
-- not recorded, so that a resume looks again.
local function find_access_point(ctx, one)
  return ctx:fact("access point", function()
    local found, names = containers(one), {}
    if #found == 0 then return { names = names } end
    check_containers(ctx, one, found)
    for i, container in ipairs(found) do names[i] = container.name end
    return { names = names, folder = find_folder(ctx, found) }
  end)
end

local function delete_container(ctx, one, name)
  ctx:step("delete the container " .. name, {
    impact = "the clients of this access point have no service",
    irreversible = "the containers of the access point are deleted",
    trust_done = true,
    done = function()
      local there = one:read({ "docker", "ps", "-aq", "--filter", ("name=^/%s$"):format(name) }).stdout ~= ""
      return not there, there and "it is there" or "it is gone"
    end,
    run = function()
      one:run(library:command("commands.remove_container", { CONTAINER = name }), { repeatable = true })
    end,
  })
end

-- Its rules for the network stay until Docker starts anew.
local function restart_docker(ctx, one)
  local function started()
    return (one:read({ "systemctl", "show", "-p", "ActiveEnterTimestampMonotonic", "docker" }).stdout:match("%d+"))
  end
  local before = ctx:fact("start of Docker", started)
  ctx:step("restart Docker", {
    impact = "Docker restarts, which may stop other containers",
    trust_done = true,
    done = function()
      local state = one:unit("docker")
      return state == "running" and started() ~= before, state
    end,
    run = function()
      one:reset_start_limit("docker")
      one:run(library:command "commands.restart_docker", { repeatable = true })
    end,
  })
end

local function run(ctx, p)
  if not versions.is_version(p.version) then
    ctx:refuse("--version takes a version with four numbers, such as 10.3.0.3000", p.version)
  end
  if versions.has("access_point_in_cluster", p.version) then
    ctx:refuse(("access points of version %s run in a cluster, and can be upgraded"):format(p.version))
  end
  local one = open(ctx, p.target)
  ctx:require(("%s is no node of a cluster"):format(one.name), function()
    local state = one:unit("kubelet")
    return state ~= "running", state == "running" and "a kubelet runs there" or "no kubelet runs"
  end)
  local found = find_access_point(ctx, one)
  if #found.names == 0 then
    ctx:log(one.name .. " has no containers. If a folder of an access point is left there, delete it by hand")
    return
  end
  ctx:manual("remove it", {
    text = ("The access point on %s is removed permanently: the containers %s, and %s with all that is in it. Type the "
      .. "name of the host if that is right."):format(one.name, table.concat(found.names, ", "), found.folder),
    answer = one.name,
  })
  ctx:point_of_no_return("removal", "the containers and their data are deleted. Resume the run, or abandon it")
  for _, name in ipairs(found.names) do delete_container(ctx, one, name) end
  ctx:step("delete the folder " .. found.folder, {
    trust_done = true,
    done = function()
      local there = one:exists(found.folder)
      return not there, there and "it is there" or "it is gone"
    end,
    run = function() one.ssh:delete(found.folder, { recursive = true, as_user = one.root }) end,
  })
  restart_docker(ctx, one)
  ctx:log(("the access point on %s is removed; deploy the new version as the vendor's guide says"):format(one.name))
end

return procedure.define {
  summary = "Remove an old access point of Tianqing, which cannot be upgraded",
  source = "Tianqing V10 cluster upgrade guide 7.1",
  command_timeout = "60s",
  params = {
    target = param.host { doc = "the machine of the access point" },
    version = param.string { doc = "the version of the access point" },
  },
  uses = { ssh = "destroy", ["local"] = "observe" },
  run = run,
}
