-- An Ansible project, named by its ansible.cfg: which sources and variable files ansible-playbook reads there.
local native = ...

local Config = native.internal("inventory/ansible_config")
local files = native.internal("inventory/files")
local machine = native.globals.require("local")
local settings = native.internal("inventory/ansible_settings")
local text = native.internal("front/text")
local vault = native.internal("inventory/vault")

---@class inventory.Project
---@field config inventory.Config
---@field paths string[]  its sources
---@field are_named boolean  by further -i options
---@field beside string[]  prefixes of their directories
---@field layers string[]  prefixes of the directories with group_vars/ and host_vars/; later ones win
---@field playbooks string  the prefix of the playbooks' directory
---@field other_playbooks string[]  prefixes of other directories with playbooks and variables
---@field unread string?  see inventory.View
---@field endings string[]?  of variable files
---@field needs_ansible boolean?  only Ansible can compute the variables
---@field notes string[]  what is not followed
local Project = {}
Project.__index = Project

local DEFAULT_SOURCE = "/etc/ansible/hosts"
local IGNORED_ENDINGS = { ".pyc", ".pyo", ".swp", ".bak", "~", ".rpm", ".md", ".txt", ".rst", ".orig", ".cfg",
  ".retry" }
local PRECEDENCE = "all_inventory,groups_inventory,all_plugins_inventory,all_plugins_play,groups_plugins_inventory,"
  .. "groups_plugins_play"

---@param plugin string
---@return string
local function short_name(plugin) return (plugin:gsub("^ansible%.builtin%.", ""):gsub("^ansible%.legacy%.", "")) end

---@param format string
---@param ... any
function Project:note(format, ...) table.insert(self.notes, format:format(...)) end

--- The commands that let Ansible read what opshost cannot. A hidden file is no source for Ansible itself.
---@return string
function Project:export_advice()
  local config, word = self.config, files.word
  local sources = table.concat(text.map(self.are_named and self.paths or {}, function(path)
    return " -i " .. word(path)
  end))
  local is_exact = not self.needs_ansible and #self.beside == 1
  local file = word((is_exact and self.beside[1] or config.prefix) .. ".hosts.json")
  local command = is_exact and ("ANSIBLE_VARS_ENABLED= ansible-inventory%s --list --export"):format(sources)
    or ("ansible-inventory%s --list --playbook-dir %s"):format(sources, word(self.playbooks .. "."))
  return ("run `%s%s >%s`%s, then use -i %s -i %s"):format(
    config.file == "ansible.cfg" and "" or "ANSIBLE_CONFIG=" .. word(config.file) .. " ", command, file,
    is_exact and "" or " (it writes vault files as plain text)", word(config.file), file)
end

--- Ansible skips a missing source with a warning.
---@return string[]
function Project:own_sources()
  local config, missing = self.config, {}
  local setting = config:get(settings.INVENTORY)
  local paths = text.map(setting and Config.list(setting) or { DEFAULT_SOURCE }, function(path)
    path = setting and config:path(setting, path) or path
    if machine.exists(path) then return path end
    missing[#missing + 1] = path
  end)
  local problem = setting and ("%s names %s, which does not exist"):format(Config.shown(setting),
    table.concat(missing, " and ")) or config.file .. " names no inventory"
  if not paths[1] then
    text.fail("inventory.value", "%s; add the one that you give to ansible-playbook: -i %s -i INVENTORY", problem,
      files.word(config.file))
  end
  if missing[1] then self:note("%s", problem) end
  return paths
end

function Project:find_vault_passwords()
  local config, passwords = self.config, {}
  local function add(setting, source, label)
    local is_prompt = source == "prompt" or source == "prompt_ask_vault_pass"
    table.insert(passwords, { path = not is_prompt and config:path(setting, source) or nil, label = label,
      directory = config.prefix })
  end
  local file, identities = config:get(settings.VAULT_FILE), config:get(settings.VAULT_IDENTITIES)
  if file then add(file, file.value, "default") end
  for _, identity in ipairs(Config.list(identities)) do
    local label, source = identity:match("^(.-)@(.*)$")
    add(identities, source or identity, label or "default")
  end
  local question = config:get(settings.ASK_VAULT)
  if question and Config.is_true(question.value) then add(question, "prompt", "default") end
  vault.add_passwords(passwords)
end

--- The output of ansible-inventory does not show whether it has the variables, so a note stays.
---@param problem string
---@return string?  the problem with its cure; nil: the inventory is such an output
function Project:unless_exported(problem)
  self.needs_ansible = true
  if #self.paths > 1 or not self.paths[1]:find("%.json$") then return problem .. "; " .. self:export_advice() end
  self:note("%s; %s must be from `ansible-inventory --list` without --export", problem, self.paths[1])
end

--- Some projects have a vars plugin only because Ansible runs it early, for example to check its own version.
---@param path string
---@return boolean
local function may_set_variables(path)
  local rest, count = ((files.text(path) or "") .. "\n"):gsub("%f[%w]return {}%s*\n", "\n")
  return count == 0 or rest:find("%f[%w_]return%f[^%w_]") ~= nil or rest:find("set_variable", 1, true) ~= nil
end

--- Ansible runs every vars plugin that it finds in a directory, and those of collections that are enabled.
function Project:check_vars_plugins()
  local config, directories = self.config, { self.playbooks .. "vars_plugins" }
  local enabled, path = config:get(settings.VARS_PLUGINS), config:get(settings.VARS_PLUGIN_PATH)
  local plugins = text.map(Config.list(enabled), short_name)
  if enabled and not text.find(plugins, "host_group_vars") then self.layers = {} end
  plugins = text.map(plugins, function(name) return name:find(".", 1, true) and name end)
  for _, directory in ipairs(Config.list(path, ":")) do
    table.insert(directories, config:path(assert(path), directory))
  end
  for _, prefix in ipairs(self.layers) do table.insert(directories, prefix .. "vars_plugins") end
  for _, directory in ipairs(text.unique(directories)) do
    for _, entry in ipairs(files.list(directory .. "/")) do
      local path_of_plugin = directory .. "/" .. entry.name
      if entry.name:find("^[^_].*%.py$") and may_set_variables(path_of_plugin) then
        table.insert(plugins, path_of_plugin)
      end
    end
  end
  local problem = plugins[1]
    and self:unless_exported(("the vars plugin %s is not run"):format(table.concat(plugins, " and ")))
  if problem then
    self:note("%s", problem)
    self.unread = "set by a plugin: " .. problem
  end
end

--- Of two sources in one directory, the later one gives that directory its precedence.
---@param prefixes string[]
---@return string[]
local function without_repeats(prefixes)
  local last = {}
  for i, prefix in ipairs(prefixes) do last[files.real(prefix .. ".")] = i end
  return text.map(prefixes, function(prefix, i) return last[files.real(prefix .. ".")] == i and prefix end)
end

---@param config inventory.Config
---@param paths string[]  further sources; like -i of ansible-playbook, they replace those of the file
---@return inventory.Project
function Project.open(config, paths)
  local self = setmetatable({ config = config, notes = settings.unsupported(config) }, Project)
  self.paths, self.are_named = paths[1] and paths or self:own_sources(), paths[1] ~= nil
  self.beside = without_repeats(text.map(self.paths, native.internal("inventory/variable_files").prefix_of))
  self.playbooks, self.other_playbooks = native.internal("inventory/playbook_directory")(config, self.beside)
  self.layers = without_repeats(text.append({ unpack(self.beside) }, { self.playbooks }))
  local endings, precedence = config:get(settings.YAML_ENDINGS), config:get(settings.PRECEDENCE)
  self.endings = endings and Config.list(endings)
  local other = precedence and table.concat(Config.list(precedence), ",") ~= PRECEDENCE and precedence
    or settings.other_precedence(config)
  local problem = other and self:unless_exported(Config.shown(other) .. " changes the precedence of variables")
  if problem then text.fail("inventory.value", "%s", problem) end
  self:check_vars_plugins()
  self:find_vault_passwords()
  return self
end

---@param name string
---@return boolean
function Project:ignores(name)
  local endings, patterns = self.config:get(settings.IGNORED_ENDINGS), self.config:get(settings.IGNORED_PATTERNS)
  if name:find("^%.") or text.find({ "group_vars", "host_vars", "vars_plugins" }, name) then return true end
  for _, ending in ipairs(endings and Config.list(endings) or IGNORED_ENDINGS) do
    if name:sub(-#ending) == ending then return true end
  end
  for _, pattern in ipairs(Config.list(patterns)) do
    local matches, problem = native.internal("regex").matches(pattern, name, { most = 1 })
    if not matches then text.fail("inventory.value", "%s: %s %s", Config.shown(assert(patterns)), pattern, problem) end
    if assert(matches)[1] then return true end
  end
  return false
end

--- The sources in a directory. Ansible skips *.ini there before version 2.19. If nothing else is left, the project
--- must be one for a newer version.
---@param entries table[]  FileInfo
---@return table[]
function Project:sources_among(entries)
  entries = text.map(entries, function(entry) return not self:ignores(entry.name) and entry end)
  local ini = text.map(entries, function(entry) return entry.name:find("%.ini$") and entry.path end)
  if not ini[1] or #ini == #entries or self.config:get(settings.IGNORED_ENDINGS) then return entries end
  self:note("%s %s skipped, as before Ansible 2.19; inventory_ignore_extensions in %s decides this for all versions",
    table.concat(ini, ", "), ini[2] and "are" or "is", self.config.file)
  return text.map(entries, function(entry) return not entry.name:find("%.ini$") and entry end)
end

--- Raises for a source that only Ansible can read.
---@param path string
---@param content string
---@param is_script boolean
---@return boolean  false: Ansible skips the file
function Project:check_source(path, content, is_script)
  local is_yaml = path:find("%.ya?ml$") or path:find("%.json$")
  local plugin = not is_script and ("\n" .. content):match("\nplugin:[ \t]*['\"]?([%w_.]+)")
  local enabled = self.config:get(settings.INVENTORY_PLUGINS)
  local plugins = text.map(Config.list(enabled), short_name)
  if plugin and not is_yaml and not text.find(plugins, short_name(plugin)) then
    self:note("%s is skipped, as in Ansible: enable_plugins lacks its plugin %s", path, native.describe(plugin))
    return false
  end
  if plugin or path:find("%.toml$") then
    text.fail("inventory.plugin", "%s needs Ansible's inventory plugin %s, which opshost cannot run; %s", path,
      native.describe(plugin or "toml"), self:export_advice())
  end
  local is_enabled = text.find(plugins, is_script and "script" or is_yaml and "yaml" or "ini")
    or not is_script and not path:find("%.[^/]*$") and text.find(plugins, "yaml")
  if enabled and not is_enabled then
    self:note("%s is read, although %s lacks the plugin for it", path, Config.shown(enabled))
  end
  return true
end

--- The argument `project` of parse_all.
---@return table
function Project:description()
  local behaviour = self.config:get(settings.HASH_BEHAVIOUR)
  if behaviour and behaviour.value ~= "merge" and behaviour.value ~= "replace" then
    text.fail("inventory.value", "%s is %s; expected merge or replace", Config.shown(behaviour),
      native.describe(behaviour.value))
  end
  return { file = native.absolute_path(self.config.file), prefix = self.config.prefix,
    playbook_dir = files.real(self.playbooks .. "."), settings = (settings.variables(self.config)),
    merges_dicts = behaviour ~= nil and behaviour.value == "merge" }
end

--- Each host of a project has them, so that a resume and a shard render the same text.
---@class inventory.TemplateSettings
---@field managed string?
---@field merges_dicts boolean
---@field roles_path string[]?
---@field loses_types boolean?  jinja2_native is off
---@field unread string?  see inventory.View

---@return inventory.TemplateSettings
function Project:template_settings()
  local config = self.config
  local managed, roles = config:get(settings.MANAGED), config:get(settings.ROLES_PATH)
  return {
    managed = managed and managed.value,
    unread = self.unread,
    loses_types = not Config.is_true((config:get(settings.NATIVE) or {}).value),
    merges_dicts = self:description().merges_dicts,
    roles_path = roles and text.map(Config.list(roles, ":"), function(path)
      return native.absolute_path(config:path(roles, path))
    end),
  }
end

---@param inventory table
function Project:check_group_names(inventory)
  local setting = self.config:get(settings.GROUP_NAMES)
  if not setting or setting.value ~= "always" and setting.value ~= "silently" then return end
  local odd = text.map(inventory:groups(), function(name) return (name:find("^%d") or name:find("[^%w_]")) and name end)
  if odd[1] then
    text.fail("inventory.value", "%s makes Ansible rename groups such as %s, which opshost does not do; give them names"
      .. " of letters, digits and _ in the inventory", Config.shown(setting), odd[1])
  end
end

return Project
