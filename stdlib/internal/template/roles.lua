-- The variables of the Ansible role that a template file belongs to.
local native = ...

local ansible_templates = native.internal("inventory/ansible_templates")
local files = native.internal("inventory/files")
local machine = native.globals.require("local")
local text = native.internal("front/text")
local variable_files = native.internal("inventory/variable_files")
local vault = native.internal("inventory/vault")
local with_local_reads = native.internal("with_local_reads")

local roles = {}

---@class template.Role
---@field path string
---@field name string
---@field defaults inventory.Written  below the inventory
---@field vars inventory.Written  above the inventory
---@field files ensure.Source[]  all that were read
---@field unread table<string, string?>  variable -> a file with a task that sets it, or that only a task can include
---@field missing string[]  the dependencies that were not found

--- The directory of the role; nil: the file is in no role.
---@param file string  absolute
---@param folder string  of the role, with the file
---@return string?
local function locate(file, folder)
  local path = file:match("^(.+)/" .. folder .. "/")
  while path do
    -- A directory of playbooks may have templates/, tasks/ and vars/, too.
    local is_role = path:find("/roles/[^/]+$")
    for _, sign in ipairs { "defaults", "meta", "tasks/main.yml", "tasks/main.yaml" } do
      is_role = is_role or native.path_exists(path .. "/" .. sign)
    end
    if is_role then return path end
    path = (path .. "/"):match("^(.+)/" .. folder .. "/")
  end
end

---@param directory string
---@return string[]
local function main_files(directory) return native.path_exists(directory) and variable_files.main(directory) or {} end

--- Reads files as those of group_vars/, so that YAML, vaults and merged dicts follow the same rules.
---@param paths string[]
---@param settings inventory.TemplateSettings
---@param sources ensure.Source[]  gets the files
---@return inventory.Written
local function read(paths, settings, sources)
  local hidden = native.hidden("ops.inventory")
  local inventory = hidden.parse_all({ { text = "role", format = "ini" } }, "",
    { file = "", merges_dicts = settings.merges_dicts })
  for _, path in ipairs(paths) do
    local info, stored = machine.stat(path), machine.read_file(path)
    table.insert(sources, { path = path, size = #stored, content = stored, sha256 = native.sha256(stored),
      mode = info.mode, modified = info.modified })
    local content, is_vault = vault.open(stored, path)
    hidden["Inventory:add_files"](inventory,
      { { kind = "group", name = "all", path = path, text = content, is_vault = is_vault } })
  end
  -- Raises the syntax errors of the files.
  native.internal("inventory/refused_variables").unguarded.group(inventory, "all")
  ansible_templates.allow(hidden.unsafe_texts())
  local written = hidden["Inventory:written"](inventory, "role")
  ansible_templates.note(written.vars)
  written.is_role = true
  return written
end

--- The directories of a role's dependencies in meta/main.yml, then its own.
---@param path string
---@param settings inventory.TemplateSettings
---@param role table  gets `missing` and `files`
---@param seen table<string, true?>
---@return string[]
local function with_dependencies(path, settings, role, seen)
  if seen[path] then return {} end
  seen[path] = true
  local found = {}
  local dependencies = read(main_files(path .. "/meta"), settings, role.files).vars.dependencies
  for _, entry in ipairs(type(dependencies) == "table" and dependencies or {}) do
    local name = tostring(type(entry) == "table" and (entry.role or entry.name or entry.src) or entry)
    local bases = text.append({ path:match("^(.*/roles)/") }, settings.roles_path or {})
    local directory = text.map(text.append(bases, { path .. "/.." }), function(base)
      local candidate = native.absolute_path(base .. "/" .. name)
      return native.path_exists(candidate) and candidate
    end)[1]
    if directory then
      text.append(found, with_dependencies(directory, settings, role, seen))
    else
      table.insert(role.missing, name)
    end
  end
  return text.append(found, { path })
end

--- The variables that tasks give a value: with `register`, `set_fact`, or `vars` of a task.
---@param content string
---@return string[]
local function set_by_tasks(content)
  local names, outer, inner = {}, nil, nil
  for indent, name, rest in ("\n" .. content):gmatch("\n([ -]*)([%w_.]+):([^\n]*)") do
    if outer and #indent <= outer then outer = nil end
    if outer then
      inner = inner or #indent
      names[#names + 1] = #indent == inner and name or nil
    elseif name == "register" then
      names[#names + 1] = rest:match("[%w_]+")
    elseif name == "vars" or name:find("%f[%w]set_fact$") then
      outer, inner = #indent, nil
      for inline in rest:gsub("{{.-}}", ""):gmatch("([%w_]+)[=:]") do names[#names + 1] = inline end
    end
  end
  return names
end

--- Adds the variables of files such as vars/Debian.yml, and those of tasks.
---@param unread table<string, string>
---@param path string  of a role
---@param folder string  in it
local function add_unread(unread, path, folder)
  for _, entry in ipairs(native.path_exists(path .. "/" .. folder) and files.list(path .. "/" .. folder) or {}) do
    local is_tasks = folder:find("^tasks/")
    local is_read = not is_tasks and folder:find("^%a+/$") and entry.name:find("^main%f[.%z]")
    if entry.type == "directory" and not is_read then add_unread(unread, path, folder .. entry.name .. "/") end
    local content = not is_read and entry.name:find("%.ya?ml$") and files.text(entry.path) or ""
    for _, name in ipairs(is_tasks and set_by_tasks(content) or text.words("\n" .. content, "\n([%w_]+):")) do
      unread[name] = unread[name] or ("%s%s of the role %s"):format(folder, entry.name, path:match("[^/]*$"))
    end
  end
end

---@param path string
---@param settings inventory.TemplateSettings
---@return template.Role
local function load(path, settings)
  local role = { path = path, name = path:match("[^/]*$"), files = {}, missing = {}, unread = {} }
  local directories = with_dependencies(path, settings, role, {})
  for _, directory in ipairs(directories) do
    for _, folder in ipairs { "vars/", "defaults/", "tasks/" } do add_unread(role.unread, directory, folder) end
  end
  for _, kind in ipairs { "defaults", "vars" } do
    local paths = {}
    for _, directory in ipairs(directories) do text.append(paths, main_files(directory .. "/" .. kind)) end
    role[kind] = read(paths, settings, role.files)
  end
  return role
end

---@type table<string, template.Role?>
local loaded = {}

--- A role is read once, so that all hosts get the same values.
---@param file string  the absolute path of a template
---@param settings inventory.TemplateSettings
---@return template.Role?
function roles.of(file, settings)
  local path = locate(file, "templates") or locate(file, "files")
  if not path then return nil end
  loaded[path] = loaded[path] or with_local_reads(load, path, settings)
  return loaded[path]
end

return roles
