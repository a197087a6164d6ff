-- Reads group_vars/ and host_vars/ beside an inventory, by the rules of Ansible's plugin host_group_vars.
-- group_vars/NAME is a file, possibly with one of these endings, or a folder of files.
local native = ...

local machine = native.globals.require("local")

local variable_files = {}

local ENDINGS = { ".yml", ".yaml", ".json" }

local function ending_of(name) return name:match("^.+(%.[^.]*)$") or "" end

local function is_read(name, endings)
  for _, ending in ipairs(endings) do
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

local function files_below(folder, found, endings)
  for _, entry in ipairs(machine.list(folder)) do
    local kind = type_of(entry)
    if entry.name:sub(1, 1) ~= "." and entry.name:sub(-1) ~= "~" then
      if kind == "directory" and ending_of(entry.name) == "" then files_below(entry.path, found, endings) end
      if kind == "file" and is_read(entry.name, endings) then found[#found + 1] = entry.path end
    end
  end
  return found
end

-- The files for a name. Of several candidates Ansible uses the first: without an ending, then in the order of the
-- endings.
local function files_of(entries, name, endings)
  for _, ending in ipairs { "", unpack(endings) } do
    local entry = entries[name .. ending]
    local kind = entry and type_of(entry)
    if kind == "directory" then return files_below(entry.path, {}, endings) end
    if kind then return { entry.path } end
  end
  return {}
end

local function add(found, folder, kind, names, endings)
  local there = machine.exists(folder)
  if not there or there.type ~= "directory" then return end
  local entries = {}
  for _, entry in ipairs(machine.list(folder)) do entries[entry.name] = entry end
  for _, name in ipairs(names) do
    for _, path in ipairs(files_of(entries, name, endings)) do
      found[#found + 1] = { kind = kind, name = name, path = path }
    end
  end
end

--- The files "main" in a directory of a role. There a name with an ending comes first.
function variable_files.main(folder)
  if machine.stat(folder).type ~= "directory" then return {} end
  local entries = {}
  for _, entry in ipairs(machine.list(folder)) do entries[entry.name] = entry end
  for _, ending in ipairs(ENDINGS) do
    if entries["main" .. ending] then entries.main = nil end
  end
  return files_of(entries, "main", ENDINGS)
end

--- The directory whose variables belong to a source, with a slash; empty for a file in the working directory.
function variable_files.prefix_of(path)
  return machine.stat(path).type == "directory" and path:gsub("/*$", "/", 1) or path:match("^.*/") or ""
end

--- Returns the files of the inventory's groups and hosts, each as {kind, name, path}.
function variable_files.find(folder, inventory, endings)
  local groups, has_ungrouped = inventory:groups(), false
  for _, name in ipairs(groups) do has_ungrouped = has_ungrouped or name == "ungrouped" end
  if not has_ungrouped then groups[#groups + 1] = "ungrouped" end
  local found = {}
  add(found, folder .. "group_vars", "group", groups, endings or ENDINGS)
  add(found, folder .. "host_vars", "host", inventory:names(), endings or ENDINGS)
  return found
end

return variable_files
