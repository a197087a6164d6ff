-- Compares containers with their run scripts. Only the names of settings are reported, because variables, arguments and
-- labels may have passwords.
local data = require "data"
local ops = require "ops"
local site = require "ark.site"

local M = {}

-- Prints "listed", and a line of JSON for each container and each image. The image of a container may be deleted.
local INSPECT = [[
ids=$(docker ps --all --quiet) && images=$(docker images --all --quiet --no-trunc | sort -u) || exit
echo listed
[ -z "$ids" ] || docker inspect --format '{"name":{{json .Name}},"image":{{json .Image}},"config":{{json .Config}},]]
  .. [["host":{{json .HostConfig}},"networks":{{json .NetworkSettings.Networks}}}' $ids || exit
[ -z "$images" ] || docker inspect --type image --format '{"id":{{json .Id}},"config":{{json .Config}}}' $images]]

-- Fields of HostConfig that are empty unless a run script sets them.
local EMPTY_BY_DEFAULT = { "CapAdd", "CapDrop", "CpusetCpus", "Devices", "Dns", "DnsSearch", "ExtraHosts", "Memory",
  "PidMode", "PortBindings", "Privileged", "ReadonlyRootfs", "Sysctls", "Tmpfs", "VolumesFrom" }

-- An engine discards or changes these if the kernel lacks their cgroup controller. A new container would differ again.
local DISCARDED = { BlkioWeight = true, KernelMemory = true, MemorySwap = true, MemorySwappiness = true,
  OomKillDisable = true, PidsLimit = true }

---@param value any
---@return table
local function table_of(value) return type(value) == "table" and value or {} end

---@param value any
---@return boolean
local function is_empty(value)
  if type(value) == "table" then return next(value) == nil end
  return not value or value == ops.null or value == "" or value == 0
end

--- Whether `actual` has all fields of `wanted`. An engine adds defaults, also at the end of lists.
---@param wanted any
---@param actual any
---@return boolean
local function contains(wanted, actual)
  if type(wanted) ~= "table" then return wanted == actual or is_empty(wanted) and is_empty(actual) end
  for key, value in pairs(wanted) do
    if not contains(value, table_of(actual)[key]) then return false end
  end
  return true
end

---@param wanted any
---@param actual any
---@return boolean
local function is_same(wanted, actual) return contains(wanted, actual) and contains(actual, wanted) end

---@param list any  of "NAME=VALUE"
---@return table<string, string>
local function variables(list)
  local map = {}
  for _, line in ipairs(table_of(list)) do map[line:match("^[^=]*")] = line:match("=(.*)") end
  return map
end

--- The mounts that have a source; the others are not in HostConfig.Binds.
---@param list any
---@return table<string, boolean>
local function binds(list)
  local set = {}
  for _, bind in ipairs(table_of(list)) do set[bind] = bind:find(":") and true or nil end
  return set
end

--- Newer engines write CAP_NET_ADMIN for net_admin, and sort the list.
---@param list any
---@return table<string, boolean>
local function capabilities(list)
  local set = {}
  for _, name in ipairs(table_of(list)) do set[name:upper():gsub("^CAP_", "")] = true end
  return set
end

---@param found table<string, boolean?>
---@param kind string
---@param wanted table<string, string>
---@param actual table<string, string>
---@param of_image table<string, string>?  nil: unknown, so an entry that the script lacks may be the image's
local function compare_map(found, kind, wanted, actual, of_image)
  for name, value in pairs(wanted) do found[kind .. name] = actual[name] ~= value end
  for name, value in pairs(of_image and actual or {}) do
    -- Swarm adds labels of its own.
    local is_extra = not wanted[name] and not name:find("^com%.docker%.")
    if is_extra then found[kind .. name] = (of_image or {})[name] ~= value end
  end
end

---@param found table<string, boolean?>
---@param spec table
---@param config table
---@param image table?
local function compare_config(found, spec, config, image)
  compare_map(found, "variable ", spec.env, variables(config.Env), image and variables(image.Env))
  compare_map(found, "label ", spec.labels, table_of(config.Labels), image and table_of(image.Labels))
  for option, field in pairs { command = "Cmd", entrypoint = "Entrypoint", as_user = "User", cwd = "WorkingDir" } do
    -- With --entrypoint the image's command is not used.
    local default = not (option == "command" and spec.entrypoint) and (image or {})[field] or nil
    found[field] = (spec[option] or image) and not is_same(spec[option] or default, config[field])
  end
  found.Hostname = spec.hostname and spec.hostname ~= config.Hostname
  found.Tty = not is_same(spec.tty, config.Tty)
  for field, value in pairs(spec.config or {}) do found[field] = not contains(value, config[field]) end
end

---@param found table<string, boolean?>
---@param spec table
---@param host table
local function compare_host_config(found, spec, host)
  local wanted, policy = spec.host_config or {}, table_of(host.RestartPolicy)
  for field, value in pairs(wanted) do found[field] = not DISCARDED[field] and not contains(value, host[field]) end
  for _, field in ipairs(EMPTY_BY_DEFAULT) do
    local value = field == "Memory" and spec.memory or wanted[field]
    found[field] = not is_same(value, host[field])
  end
  for _, field in ipairs { "CapAdd", "CapDrop" } do
    found[field] = not is_same(capabilities(wanted[field]), capabilities(host[field]))
  end
  local cpus = is_empty(host.NanoCpus) and (tonumber(host.CpuQuota) or 0) / 1e5 or host.NanoCpus / 1e9
  found.cpus = (spec.cpus or not wanted.CpuQuota) and math.abs((spec.cpus or 0) - cpus) > 0.001
  found.Init = spec.init and host.Init ~= true
  found.volumes = not is_same(binds(spec.volumes), binds(host.Binds))
  found["restart policy"] = (spec.restart or "no"):match("^[^:]*") ~= (is_empty(policy.Name) and "no" or policy.Name)
end

--- The settings in which a container differs from its script, sorted.
---@param spec table  from ark.lib.run_scripts
---@param container table  from M.read
---@return string[]
function M.of(spec, container)
  local found, list, network = {}, {}, container.host.NetworkMode
  compare_config(found, spec, container.config, container.image_config)
  compare_host_config(found, spec, container.host)
  found.network = (spec.network or "default"):gsub("^bridge$", "default") ~= network:gsub("^bridge$", "default")
  -- A container that has lost its network has no address to compare; ark.recover connects it.
  local endpoint = table_of(container.networks)[network]
  found.address = endpoint and not is_same(spec.ip, table_of(table_of(endpoint).IPAMConfig).IPv4Address)
  for name, differs in pairs(found) do list[#list + 1] = differs and name or nil end
  table.sort(list)
  return list
end

--- The containers of a machine by name. Reads as root: the account may not be allowed to use Docker yet.
---@param machine table  from ark.lib.machine
---@return table<string, table?>?  nil: unknown, because Docker is stopped
function M.read(machine)
  if not machine:docker_runs() then return nil end
  local result = machine.ssh:read({ "sh", "-c", INSPECT, "sh" }, { as_user = site.docker.as_user })
  if (result.stdout_dropped or 0) > 0 then
    error(("the containers of %s cannot be compared with their run scripts: `docker inspect` prints too much; remove "
      .. "unused containers and images there"):format(machine.name), 0)
  end
  local containers, images = {}, {}
  for line in result.stdout:gmatch("\n({[^\n]*)") do
    local one = data.from_json(line)
    if one.id then images[one.id] = table_of(one.config) else containers[one.name:sub(2)] = one end
  end
  for _, container in pairs(containers) do container.image_config = images[container.image] end
  return containers
end

return M
