-- Compares the settings that ensure.container names with a container, as its engine describes it.
local native = ...

local content = native.internal("ensure/content")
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

--- "80/tcp=127.0.0.1:8080" for each port of the option `ports`.
---@param ports table<string, string>
---@return string
function settings.ports(ports)
  local list = {}
  for port, published in pairs(ports) do
    local first, last, protocol = port:match("^(%d+)%-?(%d*)/?(%a*)$")
    local ip, outer = published:match("^%[?(.-)%]?:?([%d-]*)$")
    for i = 0, first and (tonumber(last) or first) - first or -1 do
      list[#list + 1] = ("%d/%s=%s:%s"):format(first + i, protocol ~= "" and protocol or "tcp", ip,
        last ~= "" and outer ~= "" and outer:match("%d+") + i or outer)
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
      list[#list + 1] = ("%s=%s:%s"):format(port:find("/") and port or port .. "/tcp", binding.HostIp or "",
        binding.HostPort or "")
    end
  end
  return sorted(list)
end

--- The engine has generated this name for a VOLUME of the image.
---@param name string?
---@return boolean
local function is_anonymous(name) return name ~= nil and #name == 64 and not name:find("%X") end

---@param wanted any
---@param actual any
---@return boolean  `actual` has all fields of `wanted`
local function contains(wanted, actual)
  if type(wanted) ~= "table" then return wanted == actual or wanted == false and actual == nil end
  actual = table_of(actual)
  for key, value in pairs(wanted) do
    if not contains(value, actual[key]) then return false end
  end
  return #wanted == #actual
end

--- setting -> a function that returns its wanted and its actual value, as texts or numbers
---@type table<string, fun(wanted: any, config: table, host: table, all: table): any, any>
local COMPARED = {
  cwd = function(wanted, config) return wanted, config.WorkingDir end,
  as_user = function(wanted, config) return wanted, config.User end,
  hostname = function(wanted, config) return wanted, config.Hostname end,
  network = function(wanted, _, host) return wanted, host.NetworkMode == "default" and "bridge" or host.NetworkMode end,
  memory = function(wanted, _, host) return wanted, host.Memory end,
  init = function(wanted, _, host) return wanted, host.Init == true end,
  ports = function(wanted, _, host) return settings.ports(wanted), actual_ports(host) end,
  restart = function(wanted, _, host) return wanted, settings.restart_policy(host) end,
  cpus = function(wanted, _, host)
    local cpus = (host.NanoCpus or 0) > 0 and host.NanoCpus / 1e9 or (host.CpuQuota or 0) / 1e5
    return ("%g"):format(wanted), ("%g"):format(cpus)
  end,
  volumes = function(wanted, _, host)
    return sorted { unpack(wanted) }, sorted(text.map(table_of(host.Binds), function(bind)
      return (text.find(wanted, bind) or not is_anonymous(bind:match("^[^:]*"))) and bind
    end))
  end,
  ip = function(wanted, _, host, all)
    local given = table_of(table_of(table_of(table_of(all.NetworkSettings).Networks)[host.NetworkMode]).IPAMConfig)
    return wanted, wanted:find(":") and given.IPv6Address or given.IPv4Address
  end,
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

--- What differs, for people. Values of variables and commands are left out, because they may be secrets.
---@param options table
---@param inspected table
---@return string[] variables
---@return string[] others
function settings.differences(options, inspected)
  local config, host, others = inspected.Config, inspected.HostConfig, {}
  local variables = text.map(text.keys(options.env or {}), function(name)
    return not text.find(table_of(config.Env), name .. "=" .. content.reveal(options.env[name])) and "env " .. name
  end)
  local tables = { command = config.Cmd, entrypoint = config.Entrypoint, labels = config.Labels, host_config = host }
  for _, name in ipairs(settings.NAMES) do
    if options[name] ~= nil and COMPARED[name] then
      local wanted, actual = COMPARED[name](options[name], config, host, inspected)
      others[#others + 1] = wanted ~= actual and ("%s %s -> %s"):format(name, shown(actual), shown(wanted)) or nil
    elseif options[name] ~= nil and name ~= "env" and not contains(options[name], tables[name]) then
      others[#others + 1] = name
    end
  end
  return variables, others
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

--- The options of Engine:create. The anonymous volumes of the old container are mounted again, with their data.
---@param name string
---@param options table
---@param old table?  what `inspect` returned
---@return table
function settings.for_create(name, options, old)
  local create = { name = name, image = options.image }
  for _, setting in ipairs(settings.NAMES) do create[setting] = options[setting] end
  create.labels = { [settings.LABEL] = table.concat(names_of(options), ",") }
  for key, value in pairs(options.labels or {}) do create.labels[key] = value end
  local targets = text.map(options.volumes or {}, function(bind) return bind:match("^[^:]*:([^:]*)") or bind end)
  local kept = text.map(table_of(old and old.Mounts), function(mount)
    return is_anonymous(mount.Name) and not text.find(targets, mount.Destination)
      and mount.Name .. ":" .. mount.Destination
  end)
  table.sort(kept)
  create.volumes = kept[1] and text.append(kept, options.volumes or {}) or create.volumes
  return create
end

return settings
