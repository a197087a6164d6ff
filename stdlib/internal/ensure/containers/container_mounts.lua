-- The mounts of a container for ensure.container: compares them, and hands anonymous volumes on to a new container.
local native = ...

local text = native.internal("front/text")

local mounts = {}

---@class ensure.AnonymousVolume
---@field name string
---@field target string
---@field is_read_only boolean?

---@param value any
---@return table
local function table_of(value) return type(value) == "table" and value or {} end

--- As the engine normalises it: "/data/" is "/data".
---@param path string
---@return string
function mounts.clean(path) return ((path .. "/"):gsub("/%.%f[/]", ""):gsub("/+", "/"):gsub("(.)/$", "%1")) end
local clean = mounts.clean

---@param name string?
---@return boolean  the engine has generated this name
local function is_anonymous(name) return name ~= nil and #name == 64 and not name:find("%X") end

---@param bind string  "logs:/var/log:ro", or "/var/log" for an anonymous volume
---@return string? source
---@return string target
---@return string options
local function parse(bind)
  local source, target, options = bind:match("^([^:]*):([^:]*):?(.*)$")
  if not source then return nil, clean(bind), "" end
  return source, clean(target), options
end

---@param bind string
---@return string  the same for all spellings
local function normalised(bind)
  local source, target, options = parse(bind)
  local flags = text.map(text.words(options, "[^,]+"), function(flag) return flag ~= "rw" and flag end)
  table.sort(flags)
  return text.join(":", source and clean(source), target, table.concat(flags, ","))
end

--- Docker 28 reports no name for an anonymous volume from Binds. Its directory has the name.
---@param mount table  an element of Mounts
---@return string  the name of the volume, or the path on the host
local function source_of(mount)
  if (mount.Name or "") ~= "" then return mount.Name end
  return mount.Type == "volume" and (mount.Source or ""):match("([^/]+)/_data$") or mount.Source or ""
end

---@param inspected table?
---@return ensure.AnonymousVolume[]
function mounts.anonymous(inspected)
  return text.map(table_of(inspected and inspected.Mounts), function(mount)
    return is_anonymous(source_of(mount))
      and { name = source_of(mount), target = clean(mount.Destination), is_read_only = mount.RW == false or nil }
  end)
end

--- The anonymous volumes of the old container, except those that would hide the mounts of a new VolumesFrom.
---@param options table
---@param old table
---@param find fun(name: string): ensure.SeenContainer?
---@return ensure.AnonymousVolume[]
function mounts.to_keep(options, old, find)
  local inherited = {}
  for _, source in ipairs(table_of(table_of(options.host_config).VolumesFrom)) do
    local other = not text.find(table_of(old.HostConfig.VolumesFrom), source) and find(source:match("^[^:]*"))
    text.append(inherited, table_of(other and other.inspected.Mounts))
  end
  return text.map(mounts.anonymous(old), function(volume)
    return not text.find(inherited, volume.target, "Destination") and volume
  end)
end

--- Anonymous volumes count only where `wanted` names them.
---@param wanted string[]
---@param inspected table
---@return string wanted
---@return string actual
function mounts.compare(wanted, inspected)
  wanted = text.map(wanted, normalised)
  local optional = text.map(mounts.anonymous(inspected), function(volume) return volume.target end)
  for _, mount in ipairs(table_of(inspected.HostConfig.Mounts)) do
    optional[#optional + 1] = normalised(text.join(":", mount.Source, mount.Target, mount.ReadOnly and "ro"))
  end
  local actual = text.map(table_of(inspected.HostConfig.Binds), function(bind)
    local source, target = parse(bind)
    if source and not is_anonymous(source) then return normalised(bind) end
    text.append(optional, { normalised(bind), target })
  end)
  actual = text.unique(text.append(actual, text.map(optional, function(bind) return text.find(wanted, bind) end)))
  table.sort(wanted)
  table.sort(actual)
  return table.concat(wanted, " "), table.concat(actual, " ")
end

---@param options table  of the step
---@return table<string, true>  the paths at which they mount something
local function named_targets(options)
  local host, targets = table_of(options.host_config), {}
  for _, bind in ipairs(text.append(text.append({}, options.volumes or {}), table_of(host.Binds))) do
    targets[select(2, parse(bind))] = true
  end
  for _, mount in ipairs(table_of(host.Mounts)) do targets[clean(mount.Target or "")] = true end
  for target in pairs(table_of(host.Tmpfs)) do targets[clean(target)] = true end
  return targets
end

--- Mounts the volumes by name: in place of the anonymous ones that `create` asks for, and where it mounts nothing.
---@param create table  options of Engine:create; the tables in it are not changed
---@param volumes ensure.AnonymousVolume[]  the first one for a path counts
function mounts.reuse(create, volumes)
  local named, at, further = named_targets(create), {}, {}
  local function bind_of(volume) return text.join(":", volume.name, volume.target, volume.is_read_only and "ro") end
  for _, volume in ipairs(volumes) do
    if not at[volume.target] and not named[volume.target] then further[#further + 1] = bind_of(volume) end
    at[volume.target] = at[volume.target] or volume
  end
  if not next(at) then return end
  table.sort(further)
  local function with_names(binds)
    return text.append(further, text.map(binds or {}, function(bind)
      local source, target = parse(bind)
      return not source and at[target] and bind_of(at[target]) or bind
    end))
  end
  local host = {}
  for field, value in pairs(table_of(create.host_config)) do host[field] = value end
  host.Mounts = host.Mounts and text.map(host.Mounts, function(mount)
    local volume = mount.Type == "volume" and (mount.Source or "") == "" and at[clean(mount.Target or "")]
    if not volume then return mount end
    local copy = {}
    for field, value in pairs(mount) do copy[field] = value end
    copy.Source = volume.name
    return copy
  end)
  if host.Binds then
    host.Binds = with_names(host.Binds)
  elseif further[1] or create.volumes then
    create.volumes = with_names(create.volumes)
  end
  create.host_config = create.host_config and host
end

--- The rule of moved_volume in bindings/docker/container/blueprint.cpp, for a container that gets the step's mounts.
---@param options table
---@param inspected table
---@param image table  the new image, as inspected
---@return string? path  a VOLUME of the image that would be empty
---@return string? old_path  the mount that has its data
function mounts.moved_volume(options, inspected, image)
  local function paths(config) return text.map(text.keys(table_of(table_of(config).Volumes)), clean) end
  local before, after, named = paths(inspected.Config), paths(image.Config), named_targets(options)
  local mounted = text.map(table_of(inspected.Mounts), function(mount) return clean(mount.Destination) end)
  for _, path in ipairs(after) do
    for _, old in ipairs(not named[path] and not text.find(mounted, path) and mounted or {}) do
      if text.find(before, old) and not text.find(after, old) or text.starts(path, old .. "/") then return path, old end
    end
  end
  return nil, nil
end

--- The mounts of the old container that the new one lacks, except those that the step's own list has dropped.
---@param options table
---@param old table
---@param new table
---@return string[]
function mounts.dropped(options, old, new)
  local kept = text.map(table_of(new.Mounts), source_of)
  local listed = text.map(options.volumes and table_of(old.HostConfig.Binds) or {}, function(bind)
    local source, target = parse(bind)
    return source and not is_anonymous(source) and target
  end)
  return text.map(table_of(old.Mounts), function(mount)
    return not text.find(kept, source_of(mount)) and not text.find(listed, clean(mount.Destination))
      and "the mount " .. text.join(":", source_of(mount), mount.Destination)
  end)
end

return mounts
