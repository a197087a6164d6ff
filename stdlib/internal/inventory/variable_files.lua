-- Reads group_vars/ and host_vars/ beside an inventory, by the rules of Ansible's plugin host_group_vars.
-- group_vars/NAME is a file, possibly with one of these endings, or a folder of files.
local native = ...

local machine = native.globals.require("local")

local ENDINGS = { ".yml", ".yaml", ".json" }

local function ending_of(name) return name:match("^.+(%.[^.]*)$") or "" end

local function is_read(name)
  for _, ending in ipairs(ENDINGS) do
    if ending_of(name) == ending then return true end
  end
  return ending_of(name) == ""
end

-- The type of the file; for a link that of its target; nil if the target is missing.
local function type_of(entry)
  if entry.type ~= "link" then return entry.type end
  local target = machine.exists(entry.path)
  return target and target.type
end

local function files_below(folder, found)
  for _, entry in ipairs(machine.list(folder)) do
    local kind = type_of(entry)
    if entry.name:sub(1, 1) ~= "." and entry.name:sub(-1) ~= "~" then
      if kind == "directory" and ending_of(entry.name) == "" then files_below(entry.path, found) end
      if kind == "file" and is_read(entry.name) then found[#found + 1] = entry.path end
    end
  end
  return found
end

-- The files for a name. Of several candidates Ansible uses the first: without an ending, then in the order of the
-- endings.
local function files_of(entries, name)
  for _, ending in ipairs { "", unpack(ENDINGS) } do
    local entry = entries[name .. ending]
    local kind = entry and type_of(entry)
    if kind == "directory" then return files_below(entry.path, {}) end
    if kind then return { entry.path } end
  end
  return {}
end

local function add(found, folder, kind, names, read)
  local there = machine.exists(folder)
  if not there or there.type ~= "directory" then return end
  local entries = {}
  for _, entry in ipairs(machine.list(folder)) do entries[entry.name] = entry end
  for _, name in ipairs(names) do
    for _, path in ipairs(files_of(entries, name)) do
      found[#found + 1] = { kind = kind, name = name, path = path, text = read(path) }
    end
  end
end

--- Returns the files of the inventory's groups and hosts, each as {kind, name, path, text}.
return function(path, inventory, read)
  local folder = path:match("^(.*/)") or ""
  local groups, has_ungrouped = inventory:groups(), false
  for _, name in ipairs(groups) do has_ungrouped = has_ungrouped or name == "ungrouped" end
  if not has_ungrouped then groups[#groups + 1] = "ungrouped" end
  local found = {}
  add(found, folder .. "group_vars", "group", groups, read)
  add(found, folder .. "host_vars", "host", inventory:names(), read)
  return found
end
