-- Compares the settings that ensure.container names with a container, as its engine describes it.
local native = ...

local content = native.internal("ensure/content/content")
local mounts = native.internal("ensure/containers/container_mounts")
local networks = native.internal("ensure/containers/container_networks")
local text = native.internal("front/text")

local settings = {}

--- The label with the names of the settings from which a step has made the container.
settings.LABEL = "opshost.settings"

--- The options of Engine:create that the step has, besides `image`.
settings.NAMES = { "command", "entrypoint", "env", "labels", "cwd", "as_user", "hostname", "volumes", "network", "ip",
  "ports", "restart", "memory", "cpus", "init", "host_config" }

---@param value any
---@return table
local function table_of(value) return type(value) == "table" and value or {} end

---@param list string[]
---@return string
local function sorted(list)
  table.sort(list)
  return table.concat(list, " ")
end

--- Finds the containers that a setting refers to.
---@class ensure.OtherContainers
---@field id_of fun(name: string): string?
---@field is_replaced fun(name: string): boolean  by an earlier step of this plan

--- "80/tcp=127.0.0.1:8080" for each port of the option `ports`.
---@param ports table<string, string>
---@return string
function settings.ports(ports)
  local list = {}
  for port, published in pairs(ports) do
    local first, last, protocol = port:match("^(%d+)%-?(%d*)/?(%a*)$")
    local ip, outer = published:match("^%[?(.-)%]?:?([%d-]*)$")
    for i = 0, first and (tonumber(last) or first) - first or -1 do
      list[#list + 1] = ("%d/%s=%s:%s"):format(first + i, protocol ~= "" and protocol:lower() or "tcp",
        ip, last ~= "" and outer ~= "" and outer:match("%d+") + i or outer)
    end
  end
  return sorted(list)
end

---@param host table  HostConfig
---@return string
local function actual_ports(host)
  local list = {}
  for port, bindings in pairs(table_of(host.PortBindings)) do
    for _, binding in ipairs(table_of(bindings)) do
      list[#list + 1] = ("%s=%s:%s"):format(port:find("/") and port:lower() or port .. "/tcp",
        binding.HostIp or "", binding.HostPort or "")
    end
  end
  return sorted(list)
end

--- The engine leaves such values out, or reports them as null.
---@param value any
---@return boolean
local function is_empty(value)
  if type(value) == "table" then return next(value) == nil end
  return not value or value == 0 or value == "" or value == native.null
end

---@param wanted any
---@param actual any
---@return boolean  `actual` has all fields of `wanted`
local function contains(wanted, actual)
  if type(wanted) ~= "table" then return wanted == actual or is_empty(wanted) and is_empty(actual) end
  actual = table_of(actual)
  for key, value in pairs(wanted) do
    if not contains(value, actual[key]) then return false end
  end
  return #wanted == #actual
end

--- The engine stores "container:NAME" with the id that the name had at the creation.
---@param wanted string
---@param actual string?
---@param others ensure.OtherContainers
---@return string wanted
---@return string? actual
local function compare_mode(wanted, actual, others)
  local name, id = wanted:match("^container:(.+)"), (actual or ""):match("^container:(.+)")
  if not name or not id then return wanted, actual end
  local is_same = name == id or #name >= 12 and text.starts(id, name) or others.id_of(name) == id
  return wanted, is_same and not others.is_replaced(name) and wanted or "container:" .. id:sub(1, 12)
end

---@param wanted string
---@param inspected table
---@param others ensure.OtherContainers
---@return string wanted
---@return string? actual
local function compare_network(wanted, inspected, others)
  if text.starts(wanted, "container:") then return compare_mode(wanted, inspected.HostConfig.NetworkMode, others) end
  return networks.compare(wanted, inspected)
end

---@param list any
---@param normalise fun(element: string): string|false
---@return string
local function as_set(list, normalise) return sorted(text.unique(text.map(table_of(list), normalise))) end

---@param name string
---@return string
local function capability(name) return (name:upper():gsub("^CAP_", "")) end

--- The engine reports the link "db" of the container "web" as "/db:/web/db".
---@param link string
---@return string
local function link_of(link) return link:match("^/?([^:]*)") .. ":" .. link:match("[^:/]*$") end

--- The fields of `host_config` that the engine reports in another spelling.
---@param field string
---@param wanted any
---@param inspected table
---@param others ensure.OtherContainers
---@return any wanted
---@return any actual
local function compare_field(field, wanted, inspected, others)
  local actual = inspected.HostConfig[field]
  if type(wanted) == "string" then
    if field == "NetworkMode" then return compare_network(wanted, inspected, others) end
    if field == "IpcMode" or field == "PidMode" then return compare_mode(wanted, actual, others) end
  elseif type(wanted) == "table" then
    if field == "Binds" then return mounts.compare(wanted, inspected) end
    if field == "CapAdd" or field == "CapDrop" then return as_set(wanted, capability), as_set(actual, capability) end
    if field == "Links" then
      return as_set(wanted, link_of), as_set(actual, function(link)
        return not others.is_replaced(link:match("^/?([^:]*)")) and link_of(link)
      end)
    elseif field == "SecurityOpt" then
      -- The engine adds this one for a privileged container, and for one in the host's namespaces.
      local function is_given(option) return (option ~= "label=disable" or text.find(wanted, option)) and option end
      return as_set(wanted, is_given), as_set(actual, is_given)
    end
  end
  return wanted, actual
end

--- setting -> a function that returns its wanted and its actual value, as texts or numbers
---@type table<string, fun(wanted: any, inspected: table, options: table, others: ensure.OtherContainers): any, any>
local COMPARED = {
  cwd = function(wanted, inspected) return mounts.clean(wanted), mounts.clean(inspected.Config.WorkingDir or "") end,
  as_user = function(wanted, inspected) return wanted, inspected.Config.User end,
  hostname = function(wanted, inspected) return wanted, inspected.Config.Hostname end,
  network = function(wanted, inspected, _, others) return compare_network(wanted, inspected, others) end,
  memory = function(wanted, inspected) return wanted, inspected.HostConfig.Memory end,
  init = function(wanted, inspected) return wanted, inspected.HostConfig.Init == true end,
  ports = function(wanted, inspected) return settings.ports(wanted), actual_ports(inspected.HostConfig) end,
  restart = function(wanted, inspected)
    return wanted:gsub(":0+$", ""), settings.restart_policy(inspected.HostConfig)
  end,
  cpus = function(wanted, inspected)
    local host = inspected.HostConfig
    local period = (host.CpuPeriod or 0) > 0 and host.CpuPeriod or 1e5
    local cpus = (host.NanoCpus or 0) > 0 and host.NanoCpus / 1e9 or math.max(host.CpuQuota or 0, 0) / period
    return ("%g"):format(wanted), ("%g"):format(cpus)
  end,
  volumes = function(wanted, inspected) return mounts.compare(wanted, inspected) end,
  ip = function(wanted, inspected, options) return networks.compare_address(wanted, options.network, inspected) end,
}

--- As the option `restart`.
---@param host table  HostConfig
---@return string
function settings.restart_policy(host)
  local policy = table_of(host.RestartPolicy)
  if (policy.Name or "") == "" then return "no" end
  return policy.Name .. ((policy.MaximumRetryCount or 0) > 0 and ":" .. policy.MaximumRetryCount or "")
end

---@param value any
---@return string
local function shown(value) return (value == nil or value == "") and "none" or tostring(value) end

---@param name string  a setting without an entry in COMPARED
---@param wanted any
---@param inspected table
---@param others ensure.OtherContainers
---@return boolean
local function has_table(name, wanted, inspected, others)
  local config = inspected.Config
  if name == "labels" then
    return not text.map(text.keys(wanted), function(key) return table_of(config.Labels)[key] ~= wanted[key] end)[1]
  end
  -- An empty command is the image's, and an entrypoint of one empty word is none.
  if name == "command" then return not wanted[1] or contains(wanted, config.Cmd) end
  if name == "entrypoint" then
    return contains(wanted, config.Entrypoint) or #wanted == 1 and wanted[1] == "" and is_empty(config.Entrypoint)
  end
  for field, value in pairs(table_of(wanted)) do
    if not contains(compare_field(field, value, inspected, others)) then return false end
  end
  return true
end

--- What differs, for people. Values of variables and commands are left out, because they may be secrets.
---@param options table
---@param inspected table
---@param others ensure.OtherContainers
---@return string[] variables
---@return string[] rest
function settings.differences(options, inspected, others)
  local variables = text.map(text.keys(options.env or {}), function(name)
    local entry = name .. "=" .. content.reveal(options.env[name])
    return not text.find(table_of(inspected.Config.Env), entry) and "env " .. name
  end)
  return variables, text.map(settings.NAMES, function(name)
    if options[name] == nil or name == "env" then return nil end
    if not COMPARED[name] then return not has_table(name, options[name], inspected, others) and name end
    local wanted, actual = COMPARED[name](options[name], inspected, options, others)
    return not contains(wanted, actual) and ("%s %s -> %s"):format(name, shown(actual), shown(wanted))
  end)
end

---@param options table
---@return string[]  such as "ports" and "env.PORT"
local function names_of(options)
  local names = text.map(settings.NAMES, function(name) return options[name] ~= nil and name end)
  for _, kind in ipairs { "env", "labels", "host_config" } do
    text.append(names, text.map(text.keys(options[kind] or {}), function(key) return kind .. "." .. key end))
  end
  return names
end

--- The settings of the container that a new one with only these options would lack.
---@param options table
---@param inspected table
---@return string[]?  nil: no step has made the container, so they are unknown
function settings.lost(options, inspected)
  local label, given = table_of(inspected.Config.Labels)[settings.LABEL], names_of(options)
  return label and text.map(text.words(label, "[^,]+"), function(name) return not text.find(given, name) and name end)
end

--- field of Config or HostConfig -> the option that sets it; true: it is compared elsewhere, or is no setting
---@type table<string, string|true>
local SET_BY = { Cmd = "command", Entrypoint = "entrypoint", WorkingDir = "cwd", User = "as_user",
  Hostname = "hostname", PortBindings = "ports", Memory = "memory", MemorySwap = "memory", NanoCpus = "cpus",
  CpuQuota = "cpus", CpuPeriod = "cpus", Init = "init" }
for field in ([[Image Env Labels Volumes ExposedPorts AttachStdin AttachStdout AttachStderr StdinOnce ArgsEscaped Binds
  Mounts VolumesFrom NetworkMode RestartPolicy ConsoleSize ContainerIDFile]]):gmatch("%S+") do
  SET_BY[field] = true
end

--- What the engine reports for the old container and not for the new one, although the step names nothing in its place.
---@param options table
---@param old table
---@param new table
---@param restart string?  the old one's policy before the step
---@return string[]
function settings.dropped(options, old, new, restart)
  local dropped = text.append(mounts.dropped(options, old, new), networks.dropped(options, old, new))
  local named = table_of(options.host_config)
  local mode = old.HostConfig.NetworkMode or ""
  local has_own_hostname = not text.starts(old.Id, old.Config.Hostname or "") and old.HostConfig.UTSMode ~= "host"
    and mode ~= "host" and not text.starts(mode, "container:")
  if (restart or "no") ~= "no" and not options.restart and not named.RestartPolicy then
    dropped[#dropped + 1] = "the restart policy " .. restart
  end
  for _, part in ipairs { "HostConfig", "Config" } do
    text.append(dropped, text.map(text.keys(old[part]), function(field)
      local before, after = old[part][field], new[part][field]
      if SET_BY[field] == true or options[SET_BY[field] or ""] ~= nil or named[field] ~= nil then return nil end
      if is_empty(before) or field == "Hostname" and not has_own_hostname then return nil end
      -- Another image brings its own values.
      local may_differ = part == "Config" and field ~= "Hostname" and old.Image ~= new.Image
      return (is_empty(after) or not may_differ and not contains(before, after)) and field
    end))
  end
  local function names(env) return text.map(table_of(env), function(entry) return entry:match("^[^=]*") end) end
  local variables = names(new.Config.Env)
  text.append(dropped, text.map(names(old.Config.Env), function(name)
    return not text.find(variables, name) and "env " .. name
  end))
  return text.append(dropped, text.map(text.keys(table_of(old.Config.Labels)), function(key)
    return not table_of(new.Config.Labels)[key] and not text.starts(key, "opshost.") and "label " .. key
  end))
end

--- The options of Engine:create.
---@param name string
---@param options table
---@param volumes ensure.AnonymousVolume[]  are mounted again, with their data
---@return table
function settings.for_create(name, options, volumes)
  local create = { name = name, image = options.image }
  for _, setting in ipairs(settings.NAMES) do create[setting] = options[setting] end
  create.labels = { [settings.LABEL] = table.concat(names_of(options), ",") }
  for key, value in pairs(options.labels or {}) do create.labels[key] = value end
  mounts.reuse(create, volumes)
  return create
end

return settings
