-- The hosts that the containers of a task have from an earlier installation.
local container_class = require "ark.lib.container_class"
local recovery_settings = require "ark.recovery.settings"
local site = require "ark.site"

local M = {}

local ROOT = { as_user = site.docker.as_user }

local function add(hosts_of, name, host)
  hosts_of[name] = hosts_of[name] or {}
  table.insert(hosts_of[name], host)
  table.sort(hosts_of[name])
end

-- {name = hosts} of all containers, asked by root: the account may not be allowed to use Docker yet.
local function read_containers(ctx, world, is_installed)
  local hosts_of = {}
  for _, host in ipairs(world.hosts) do
    local opened = world.of[host.name]
    if opened:docker_runs() then
      local listed = opened.ssh:read({ "docker", "ps", "--all", "--format", "{{.Names}}" }, ROOT).stdout
      for name in listed:gmatch("[^\n]+") do add(hosts_of, name, host.name) end
    elseif is_installed[host.name] then
      -- It may be out for maintenance, and its containers have an order to start in.
      ctx:refuse(("Ark is installed on %s, and Docker is stopped there; nothing was changed. Bring the host back with "
        .. "ark.maintenance.start or ark.recover"):format(host.name))
    end
  end
  return hosts_of
end

-- The container that another task has made for the same component, product and number; nil: there is none.
local function of_other_task(name, existing)
  local own, found = container_class.parse_name(name), nil
  for other_name in pairs(own and existing or {}) do
    local other = container_class.parse_name(other_name)
    local is_same = other and other.task ~= own.task and other.component == own.component
      and other.product == own.product and other.number == own.number
    if is_same and (not found or other_name < found) then found = other_name end
  end
  return found
end

-- Why the container of a script must be neither made nor started; nil: it may be.
local function problem_of(world, script, existing, kept)
  local hosts = existing[script.name]
  if hosts then
    return #hosts > 1 and ("it is on %s; delete the outdated one"):format(table.concat(hosts, " and on "))
      or nil
  end
  local other = of_other_task(script.name, existing)
  if other then
    return ("%s on %s replaces it; delete that container, or take this script out of the archive"):format(other,
      existing[other][1])
  end
  hosts = kept[script.name] or {}
  -- There ark.recovery.drds_server puts the script of a node that is not to come back.
  local released = ("%s/released/%s.sh"):format(recovery_settings.work_folder, script.name)
  if #hosts == 0 and script.class == "drds_server" and world.client.ssh:exists(released, ROOT) then
    return ("a recovery has released it; take its script out of the archive, or delete %s to recreate it")
      :format(released)
  end
  if #hosts < 2 then return nil end
  return ("it is gone, and %s has run scripts of it for %s; delete the outdated one"):format(
    world.scripts_folder, table.concat(hosts, " and for "))
end

--- The scripts that are kept in a folder: a list of {host, name}.
function M.kept_scripts(client, folder)
  local list = {}
  if not client.ssh:exists(folder, ROOT) then return list end
  local listed = client.ssh:read({ "find", folder, "-type", "f", "-printf", "%P\\n" }, ROOT).stdout
  for line in listed:gmatch("[^\n]+") do
    local host, name = line:match("^([^/]+)/([^/]+)%.sh$")
    if host then list[#list + 1] = { host = host, name = name } end
  end
  return list
end

--- {name = host}: where the containers of `world.scripts` are, or else where an earlier run has put their run scripts,
--- so that a lost container comes back beside its data. Refuses where that is not certain.
function M.read(ctx, world)
  local kept, is_installed = {}, {}
  for _, one in ipairs(M.kept_scripts(world.client, world.scripts_folder)) do
    if world.of[one.host] then
      add(kept, one.name, one.host)
      is_installed[one.host] = true
    end
  end
  local existing, places, problems = read_containers(ctx, world, is_installed), {}, {}
  for _, script in ipairs(world.scripts) do
    local problem = problem_of(world, script, existing, kept)
    if problem then problems[#problems + 1] = ("%s: %s"):format(script.name, problem) end
    places[script.name] = (existing[script.name] or kept[script.name] or {})[1]
  end
  if #problems > 0 then ctx:refuse("the task does not match the site:\n  " .. table.concat(problems, "\n  ")) end
  return places
end

return M
