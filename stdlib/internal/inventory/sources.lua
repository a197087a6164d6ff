-- Reads an inventory from files, directories and executable scripts, in Ansible's order.
local native = ...

local Config = native.internal("inventory/ansible_config")
local lists = native.internal("front/text")
local machine = native.globals.require("local")
local plain_text = native.internal("plain_text")
local skipped_files = native.internal("inventory/skipped_files")
local unfollowed = native.internal("inventory/unfollowed")
local variable_files = native.internal("inventory/variable_files")
local vault = native.internal("inventory/vault")

local sources = {}

--- What Ansible skips in a directory. Its newer versions read .ini files, and so does opshost.
local SKIPPED = { group_vars = true, host_vars = true, vars_plugins = true }
for ending in ("pyc pyo swp bak rpm md txt rst orig cfg retry"):gmatch("%S+") do SKIPPED["." .. ending] = true end

--- The paths in "one,another". A path that exists is not split.
---@param text string
---@return string[]
function sources.split(text)
  local first, rest = text:match("^([^,]+),(.+)$")
  if not first or #text < 256 and machine.exists(text) then return { text } end
  return { first, unpack(sources.split(rest)) }
end

--- Refuses what everybody may write to, because it decides to which hosts we connect.
---@param path string
---@return table FileInfo
local function trusted(path)
  local info = machine.stat(path)
  if tonumber(info.mode:sub(-1)) % 4 < 2 then return info end
  error(native.new_error("inventory.not_trusted", "everybody may write to " .. path
    .. ", so anybody could redirect connections; chmod o-w " .. path, { target = path }), 0)
end

--- The output of a script, as text and parsed. Errors do not quote it, because it may contain secrets.
---@param path string
---@param directory string? where it runs
---@param ... string its arguments
---@return string, table
local function ask_script(path, directory, ...)
  local command = table.concat({ path, ... }, " ")
  local function fail(problem)
    error(native.new_error("inventory.script", ("the inventory script `%s` %s"):format(command, problem),
      { target = path }), 0)
  end
  local variable = "OPSHOST_INVENTORY_TIMEOUT"
  local timeout = native.normalize("duration", native.globals.os.getenv(variable) or "45s", variable)
  local ok, result = native.pcall(machine.read, { native.absolute_path(path), ... },
    { timeout = timeout, accept = "any", max_output = "64MiB", cwd = directory })
  if not ok and native.is_stop(result) then error(result, 0) end
  if not ok and result.code == "local.timeout" then
    fail(("did not end within %s and was killed; %s sets this limit"):format(native.duration_text(timeout), variable))
  end
  if not ok then
    fail(result.code == "local.signal" and "was killed by a signal" or "cannot run: " .. result.message)
  end
  if result.exit_code ~= 0 then
    fail(("ended with exit code %s: %s"):format(result.exit_code, plain_text.last_line(result.stderr) or "no message"))
  end
  if result.stdout_dropped > 0 then fail("printed more than 64MiB") end
  local text = plain_text.trim(native.decode_text(result.stdout, true).text or "")
  local value = text:sub(1, 1) == "{" and native.parse_json(text)
  if not value then fail(("printed %d bytes that are not a JSON object"):format(#result.stdout)) end
  return text, value --[[@as table]]
end

--- Without `_meta.hostvars` the script is called once more for each host.
---@param texts table[]
---@param path string
---@param directory string?
local function add_script(texts, path, directory)
  local text, listed = ask_script(path, directory, "--list")
  if not next(listed) then return end
  local list = { file = "the output of " .. path, format = "yaml",
    text = listed._meta and text or text:sub(1, -2) .. ', "_meta": {}}' }
  texts[#texts + 1] = list
  if type(listed._meta) == "table" and listed._meta.hostvars then return end
  for _, name in ipairs(native.hidden("ops.inventory").parse_all({ list }, path):names()) do
    texts[#texts + 1] = { file = list.file .. " --host " .. name, format = "yaml",
      text = ('{"_meta": {"hostvars": {%q: %s}}}'):format(name, (ask_script(path, directory, "--host", name))) }
  end
end

---@param entry table  FileInfo
---@return table|false
local function unless_skipped(entry)
  local name = entry.name
  return not (name:find("^%.") or name:find("~$") or SKIPPED[name:match("%.[^.]*$") or name]) and entry
end

---@param texts table[]
---@param path string
---@param format string
---@param project inventory.Project?
---@return nil
local function add_source(texts, path, format, project)
  if trusted(path).type == "directory" then
    local entries = machine.list(path)
    for _, entry in ipairs(project and project:sources_among(entries) or lists.map(entries, unless_skipped)) do
      add_source(texts, entry.path, format, project)
    end
    return
  end
  local text, is_vault = vault.open(machine.read_file(path), path)
  local is_script = vault.is_program(path, text)
  if project and not project:check_source(path, text, is_script) then return end
  if is_script then return add_script(texts, path, project and project.config.prefix .. ".") end
  if text:find("^#![^\n]*/") and text:find("_meta", 1, true) and not path:find("%.ya?ml$") then
    error(native.new_error("inventory.script", ("the inventory script %s is not executable; chmod +x it"):format(path)),
      0)
  end
  texts[#texts + 1] = { text = text, file = path, format = format, is_vault = is_vault }
end

--- Separates an ansible.cfg from the other sources.
---@param paths string[]
---@return inventory.Config?
---@return string[]
function sources.config_among(paths)
  local config
  local others = lists.map(paths, function(path)
    local content = path:find("%.cfg$") and native.internal("inventory/files").text(path)
    if not content or not Config.is_config(path, content) then return path end
    if config then lists.fail("inventory.value", "%s and %s are two projects; name only one", config.file, path) end
    trusted(path)
    trusted(path:match("^(.+)/") or path:match("^/") or native.absolute_path("."))
    config = Config.parse(path, content)
  end)
  return config, others
end

--- For the inventory of a project: its ansible.cfg and its files of hosts.
---@type table<any, string[]?>
sources.project_files = setmetatable({}, { __mode = "k" })

---@type table<any, inventory.TemplateSettings?>  for the inventory of a project
sources.template_settings = setmetatable({}, { __mode = "k" })

---@alias inventory.ReadFile { file: string, sha256: string?, is_folder: boolean? }

--- For each inventory: its group_vars and host_vars, and the files in them.
---@type table<any, inventory.ReadFile[]?>
sources.variable_files = setmetatable({}, { __mode = "k" })

--- Needs the permission to read local files.
---@param list string paths with commas between them
---@param format string
---@return table Inventory
function sources.load(list, format)
  local texts, hidden = {}, native.hidden("ops.inventory")
  local config, paths = sources.config_among(sources.split(list))
  local project = config and native.internal("inventory/project").open(config, paths)
  for _, path in ipairs(project and project.paths or paths) do add_source(texts, path, format, project) end
  local parts = { texts = texts, project = project and project:description(), files = {},
    endings = project and project.endings }
  local inventory = hidden.parse_all(texts, list, parts.project)
  local beside = project and project.layers or lists.map(paths, variable_files.prefix_of)
  local read_files = {}
  sources.variable_files[inventory] = read_files
  local function read(file)
    local content = trusted(file) and machine.read_file(file)
    table.insert(read_files, { file = file, sha256 = native.sha256(content) })
    return content
  end
  for i, prefix in ipairs(beside) do
    for _, name in ipairs { "group_vars", "host_vars" } do
      table.insert(read_files, { file = prefix .. name, is_folder = true })
    end
    local files = variable_files.find(prefix, inventory, parts.endings)
    for _, file in ipairs(files) do
      file.text, file.is_vault = vault.open(read(file.path), file.path)
      file.layer = project and i - 1
    end
    if files[1] then hidden["Inventory:add_files"](inventory, files) end
    lists.append(parts.files, files)
  end
  if project then
    sources.project_files[inventory] = lists.append({ project.config.file }, lists.map(texts, function(text)
      -- The output of a script has no file.
      return text.is_vault ~= nil and text.file
    end))
    native.internal("inventory/relative_paths").note(project.config)
    sources.template_settings[inventory] = project:template_settings()
    project:check_group_names(inventory)
    unfollowed.in_project(inventory, project)
  end
  skipped_files.note(inventory, project and { directories = project.other_playbooks, has_plain_names = false,
    cure = ("choose the directory of your playbook with playbook_dir in %s, or with ANSIBLE_PLAYBOOK_DIR")
      :format(project.config.file) } or unfollowed.outside_project(paths, beside), parts)
  return inventory
end

return sources
