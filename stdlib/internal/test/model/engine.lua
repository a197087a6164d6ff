-- The model of a Docker engine: stubs for the calls of ensure.container, which work on the tables that the test sees.
local native = ...

local stubs = native.internal("test/site/stubs")
local text = native.internal("front/text")
local values = native.internal("test/values")

---@class test.Engine
---@field site test.Site
---@field state table  what site:engine returns
---@field target_of fun(site: test.Site, name: string): table
---@field ids table<table, string>  by the entry of `containers`
---@field handles table<table, table>  the same
---@field counts table<string, integer>  how many containers have had a name
---@field providers table<table, table>  the container whose network each one has joined
---@field starts table<table, integer>  when each one was started, as a count of starts
---@field start_count integer
local Engine = {}
Engine.__index = Engine

---@param name string
---@param answers table<string, function>
---@return table
function Engine:handle(name, answers)
  self.site:add_model(name, answers)
  return self.target_of(self.site, name)
end

---@param code string
---@param message string
---@return table
local function failure(code, message)
  return stubs.marker { kind = "error", code = code, is_modelled = true, message = message }
end

---@param image string
---@return string
local function image_id(image) return "sha256:" .. native.sha256(image) end

---@param container table
---@return string?
function Engine:name_of(container)
  return text.map(text.keys(self.state.containers), function(name)
    return self.state.containers[name] == container and name
  end)[1]
end

--- The engine binds "container:NAME" to the container that has this name at the creation.
function Engine:bind_providers()
  for _, container in pairs(self.state.containers) do
    local name = type(container) == "table" and (container.network or ""):match("^container:(.+)")
    self.providers[container] = self.providers[container] or name and self.state.containers[name] or nil
  end
end

---@param container table
---@return string
function Engine:id_of(container)
  self:container(container)
  return self.ids[container]
end

---@param container table
---@return table[]
function Engine:dependents(container)
  return text.map(text.keys(self.state.containers), function(name)
    local other = self.state.containers[name]
    return self.providers[other] == container and not other.state
      and { id = self:id_of(other), name = name, shares = { "NetworkMode" }, aliases = {} }
  end)
end

---@param container table
---@return table  as the engine's API has it
function Engine:inspect(container)
  local policy, count = (container.restart or "no"):match("^([^:]*):?(%d*)$")
  local host = { Binds = container.volumes, NetworkMode = container.network or "default", Memory = container.memory,
    NanoCpus = container.cpus and container.cpus * 1e9, Init = container.init, PortBindings = {},
    RestartPolicy = { Name = policy, MaximumRetryCount = tonumber(count) } }
  for binding in native.internal("ensure/containers/container_settings").ports(container.ports or {}):gmatch("%S+") do
    local port, ip, outer = binding:match("^(.-)=(.*):(.-)$")
    host.PortBindings[port] = { { HostIp = ip, HostPort = outer } }
  end
  for field, value in pairs(container.host_config or {}) do host[field] = value end
  local provider, joined = self.providers[container], {}
  if provider then
    host.NetworkMode = "container:" .. self:id_of(provider)
  else
    joined[host.NetworkMode == "default" and "bridge" or host.NetworkMode] =
      { IPAMConfig = container.ip and { IPv4Address = container.ip, IPv6Address = container.ip } }
  end
  for _, name in ipairs(container.networks or {}) do joined[name] = {} end
  return { Id = self.ids[container], Name = "/" .. self:name_of(container), Image = image_id(container.image),
    State = { Status = container.state or "running", Health = container.health and { Status = container.health },
      StartedAt = os.date("!%Y-%m-%dT%H:%M:%SZ", self.starts[container] or 0) },
    Config = { Image = container.image, Cmd = container.command, Entrypoint = container.entrypoint,
      Labels = container.labels, WorkingDir = container.cwd, User = container.as_user, Hostname = container.hostname,
      Env = text.map(text.keys(container.env or {}), function(name) return name .. "=" .. container.env[name] end) },
    HostConfig = host, NetworkSettings = { Networks = joined } }
end

---@param container table
function Engine:start(container)
  self.start_count = self.start_count + 1
  container.state, self.starts[container] = nil, self.start_count
  if self.state.on_start then self.state.on_start(self:name_of(container), container) end
end

---@param container table
---@param name string?  nil: it is deleted
function Engine:rename(container, name)
  self.state.containers[self:name_of(container)] = nil
  if name then self.state.containers[name] = container end
end

--- A handle keeps the name that its container had first, with a number if an earlier one had that name too.
---@param container table
---@return table
function Engine:container(container)
  if self.handles[container] then return self.handles[container] end
  local name = self:name_of(container) or ""
  self.counts[name] = (self.counts[name] or 0) + 1
  local own = ("%s > container %s%s"):format(self.state.name, name,
    self.counts[name] > 1 and " " .. self.counts[name] or "")
  self.ids[container] = native.sha256(own)
  self.handles[container] = self:handle(own, {
    inspect = function() return self:inspect(container) end,
    read_settings = function() return self:inspect(container) end,
    read_dependents = function() return self:dependents(container) end,
    status = function()
      return { status = container.state or "running", health = container.health, started_at = "", exit_code = 1,
        health_output = "" }
    end,
    logs = function() return {} end,
    start = function()
      if (self.providers[container] or {}).state then
        return failure("docker.conflict", "cannot join network of a non running container")
      end
      self:start(container)
    end,
    restart = function() self:start(container) end,
    stop = function() container.state = "exited" end,
    update = function(options) container.restart = options.restart ~= "no" and options.restart or nil end,
    rename = function(new) self:rename(container, new) end,
    delete = function() self:rename(container, nil) end,
    recreate = function(options) return self:recreate(container, options) end,
  })
  return self.handles[container]
end

---@param old table
---@param options table
---@return table
function Engine:recreate(old, options)
  local name, new = self:name_of(old) or "", values.copy(old)
  new.image = options.image or old.image
  for key, value in pairs(options.env or {}) do
    new.env = new.env or {}
    new.env[key] = type(value) == "number" and ("%d"):format(value) or value
  end
  self:rename(old, options.keep_old and name .. ".old-" .. self.ids[old]:sub(1, 12) or nil)
  old.state, old.restart, self.state.containers[name] = "exited", nil, new
  self:bind_providers()
  if options.start or not new.state then self:start(new) end
  return self:container(new)
end

---@param volume string
---@return boolean
function Engine:is_mounted(volume)
  for _, container in pairs(self.state.containers) do
    for _, mount in ipairs(container.volumes or {}) do
      if text.starts(mount, volume .. ":") then return true end
    end
  end
  return false
end

---@param options table  VolumeListOptions
---@return table[]
function Engine:volumes(options)
  local wanted = type(options.label) == "table" and options.label or { options.label }
  return text.map(text.keys(self.state.volumes), function(name)
    local volume = type(self.state.volumes[name]) == "table" and self.state.volumes[name] or {}
    local labels, driver = volume.labels or {}, volume.driver or "local"
    local missing = text.map(wanted, function(label)
      local key, value = label:match("^(.-)=(.*)$")
      return labels[key or label] == nil or key ~= nil and labels[key] ~= value
    end)
    local matches = not missing[1] and name:find(options.name or "", 1, true) and driver == (options.driver or driver)
      and options.dangling ~= self:is_mounted(name)
    return matches and { name = name, driver = driver, labels = labels, created_at = volume.created_at,
      mountpoint = "/var/lib/docker/volumes/" .. name .. "/_data" }
  end)
end

---@param key string  a name or an id
---@return table?
function Engine:find(key)
  self:bind_providers()
  for name, container in pairs(self.state.containers) do
    if type(container) ~= "table" or type(container.image) ~= "string" then
      error(("the model of %s: containers[%q] must be a table with an `image`"):format(self.state.name, name), 0)
    end
    if name == key or self.ids[container] == key then return self:container(container) end
  end
  return nil
end

---@param site test.Site
---@param state table
---@param target_of fun(site: test.Site, name: string): table
return function(site, state, target_of)
  local self = setmetatable({ site = site, state = state, target_of = target_of, ids = {}, handles = {}, counts = {},
    providers = {}, starts = {}, start_count = 0 }, Engine)
  state.containers, state.images, state.volumes = {}, {}, {}
  self:handle(state.name, {
    find_container = function(key) return self:find(key) end,
    container = function(key) return self:find(key) or failure("docker.not_found", "no such container: " .. key) end,
    find_image = function(image)
      local is_used = text.map(text.keys(state.containers), function(name)
        return state.containers[name].image == image
      end)
      if not state.images[image] and not is_used[1] then return nil end
      return self:handle(state.name .. " > image " .. image, { inspect = function()
        return { Id = image_id(image), RepoDigests = { image .. "@" .. image_id(image) } }
      end })
    end,
    network = function(name)
      return self:handle(state.name .. " > network " .. name, { connect = function(key)
        local container = state.containers[key]
        if not container then return failure("docker.not_found", "no such container: " .. key) end
        container.networks = text.append(container.networks or {}, { name })
      end })
    end,
    volumes = function(options) return self:volumes(options or {}) end,
    delete_volume = function(name)
      if not state.volumes[name] then return failure("docker.not_found", "no such volume: " .. name) end
      if self:is_mounted(name) then return failure("docker.conflict", "the volume is in use: " .. name) end
      state.volumes[name] = nil
    end,
    registry_digest = image_id,
    pull = function(image)
      state.images[image] = true
      return { name = image, changed = true, id = image_id(image) }
    end,
    create = function(options)
      if state.containers[options.name] then return failure("docker.conflict", "the name is in use") end
      local container = values.copy(options)
      state.containers[options.name], container.name, container.state = container, nil, "created"
      self:bind_providers()
      return self:container(container)
    end,
  })
end
