-- The networks of a container for ensure.container. The step names the primary one, which is the NetworkMode. Those
-- that were connected later are handed on to a new container.
local native = ...

local text = native.internal("front/text")

local networks = {}

-- Modes in which a container joins no network. The last four are Podman's.
local UNCONNECTED = { host = true, none = true, container = true, slirp4netns = true, pasta = true, ns = true,
  private = true }

---@param value any
---@return table
local function table_of(value) return type(value) == "table" and value or {} end

---@param mode string?
---@return string
local function normalised(mode) return mode ~= "" and mode ~= "default" and mode or "bridge" end

---@param mode string
---@return boolean
local function is_unconnected(mode) return UNCONNECTED[mode:match("^[^:]*")] == true end

---@param inspected table
---@return table<string, table>
local function joined(inspected) return table_of(table_of(inspected.NetworkSettings).Networks) end

---@param inspected table
---@param mode string?  a name, or the start of an id
---@return string?  the name of that network, if the container is in it
local function name_of(inspected, mode)
  local all = joined(inspected)
  mode = normalised(mode)
  return text.map(text.keys(all), function(name)
    return (normalised(name) == mode or name == "podman" and mode == "bridge") and name
  end)[1] or text.map(text.keys(all), function(name)
    return text.starts(all[name].NetworkID or "", mode) and name
  end)[1]
end

---@param inspected table
---@return string?  nil: it has left that network
local function primary(inspected) return name_of(inspected, inspected.HostConfig.NetworkMode) end

---@param wanted string
---@param inspected table
---@return string wanted
---@return string? actual
function networks.compare(wanted, inspected)
  local mode, first = normalised(inspected.HostConfig.NetworkMode), primary(inspected)
  wanted = normalised(wanted)
  -- The engine reports the id of a network only after the first start.
  local is_unknown = not table_of(inspected.NetworkSettings).Networks or inspected.State.Status == "created"
  if is_unconnected(mode) or is_unknown and wanted == mode then return wanted, mode end
  local name = name_of(inspected, wanted)
  return wanted, name and name == (first or name) and wanted or first
end

---@param wanted string
---@param network string?
---@param inspected table
---@return string wanted
---@return string? actual
function networks.compare_address(wanted, network, inspected)
  local given = table_of(table_of(joined(inspected)[name_of(inspected, network) or primary(inspected)]).IPAMConfig)
  local actual = wanted:find(":") and given.IPv6Address or given.IPv4Address
  return wanted:lower(), actual and actual:lower()
end

--- The settings in a network, without those that the engine chooses: see endpoint_of in blueprint.cpp.
---@param inspected table
---@param name string
---@return table  an EndpointConfig
local function endpoint_of(inspected, name)
  local own, endpoint = joined(inspected)[name], {}
  for _, field in ipairs { "IPAMConfig", "Links", "DriverOpts" } do
    endpoint[field] = next(table_of(own[field])) and own[field] or nil
  end
  local aliases = text.map(table_of(own.Aliases), function(alias) return alias ~= inspected.Id:sub(1, 12) and alias end)
  endpoint.Aliases, endpoint.GwPriority = aliases[1] and aliases or nil, own.GwPriority ~= 0 and own.GwPriority or nil
  return endpoint
end

--- The networks that the new container has to join besides its primary one.
---@param options table
---@param old table
---@param new table?  leaves out the networks that it is in already
---@return { name: string, endpoint: table? }[]
function networks.further(options, old, new)
  local mode = normalised(table_of(options.host_config).NetworkMode or options.network)
  return text.map(is_unconnected(mode) and {} or text.keys(joined(old)), function(name)
    if name == primary(old) or name == name_of(old, mode) or is_unconnected(name) then return nil end
    if new and joined(new)[name] then return nil end
    local endpoint, own = endpoint_of(old, name), joined(old)[name]
    -- A MAC address that the engine has derived from the IP address would collide with its next user's.
    local derived = "02:42" .. (own.IPAddress or ""):gsub("%.?(%d+)", function(n) return (":%02x"):format(n) end)
    endpoint.MacAddress = own.MacAddress ~= "" and own.MacAddress ~= derived and own.MacAddress or nil
    return { name = name, endpoint = next(endpoint) and endpoint or nil }
  end)
end

--- What the old container has in its networks and the new one lacks, except where the step names something else.
---@param options table
---@param old table
---@param new table
---@return string[]
function networks.dropped(options, old, new)
  local dropped, mode = {}, normalised(old.HostConfig.NetworkMode)
  local is_named = options.network or table_of(options.host_config).NetworkMode
  if text.starts(mode, "container:") and not is_named then dropped[1] = "the network " .. mode:sub(1, 22) end
  for _, name in ipairs(text.keys(joined(old))) do
    local is_primary, new_name = name == primary(old), name_of(new, name)
    if not new_name and not (is_primary and is_named) then dropped[#dropped + 1] = "the network " .. name end
    local had, kept = endpoint_of(old, name), new_name and endpoint_of(new, new_name) or {}
    for _, field in ipairs(new_name and text.keys(had) or {}) do
      -- The engine adds the host name to the aliases at a start.
      local is_hostname = field == "Aliases" and table.concat(had.Aliases, " ") == old.Config.Hostname
      if not kept[field] and not is_hostname then
        dropped[#dropped + 1] = ("its %s in the network %s"):format(field, name)
      end
    end
  end
  return dropped
end

return networks
