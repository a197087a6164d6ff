-- The settings of Ansible that decide hosts, logins and variables, with their names in ansible.cfg and in the
-- environment. They are those of ansible-core's config/base.yml, and of its plugins ssh, sudo and su.
local native = ...

local Config = native.internal("inventory/ansible_config")
local files = native.internal("inventory/files")
local text = native.internal("front/text")

local settings = {
  INVENTORY = "defaults.inventory ANSIBLE_INVENTORY",
  IGNORED_ENDINGS = "defaults.inventory_ignore_extensions inventory.ignore_extensions ANSIBLE_INVENTORY_IGNORE",
  IGNORED_PATTERNS = "defaults.inventory_ignore_patterns inventory.ignore_patterns ANSIBLE_INVENTORY_IGNORE_REGEX",
  INVENTORY_PLUGINS = "inventory.enable_plugins ANSIBLE_INVENTORY_ENABLED",
  GROUP_NAMES = "defaults.force_valid_group_names ANSIBLE_TRANSFORM_INVALID_GROUP_CHARS",
  YAML_ENDINGS = "defaults.yaml_valid_extensions ANSIBLE_YAML_FILENAME_EXT",
  PLAYBOOK_DIR = "defaults.playbook_dir ANSIBLE_PLAYBOOK_DIR",
  HASH_BEHAVIOUR = "defaults.hash_behaviour ANSIBLE_HASH_BEHAVIOUR",
  MANAGED = "defaults.ansible_managed",
  NATIVE = "defaults.jinja2_native ANSIBLE_JINJA2_NATIVE",
  ROLES_PATH = "defaults.roles_path ANSIBLE_ROLES_PATH",
  PRECEDENCE = "defaults.precedence ANSIBLE_PRECEDENCE",
  VARS_PLUGINS = "defaults.vars_plugins_enabled ANSIBLE_VARS_ENABLED",
  VARS_PLUGIN_PATH = "defaults.vars_plugins ANSIBLE_VARS_PLUGINS",
  VAULT_FILE = "defaults.vault_password_file",
  VAULT_IDENTITIES = "defaults.vault_identity_list ANSIBLE_VAULT_IDENTITY_LIST",
  ASK_VAULT = "defaults.ask_vault_pass ANSIBLE_ASK_VAULT_PASS",
}

--- Each returns the variable's value for a setting; nil: the setting has Ansible's default.
---@type table<string, fun(setting: inventory.Setting, config: inventory.Config): any>
local READ = {
  text = function(setting) return setting.value end,
  path = function(setting, config)
    -- The resolver puts the project's directory before a relative key.
    local path = config:path(setting)
    return setting.line and text.starts(path, config.prefix) and path:sub(#config.prefix + 1)
      or path:find("^~") and path or native.absolute_path(path)
  end,
  port = function(setting) return setting.value:find("^%d+$") and tonumber(setting.value) or setting.value end,
  on = function(setting) return Config.is_true(setting.value) or nil end,
  off = function(setting)
    if not Config.is_true(setting.value) then return false end
  end,
  transport = function(setting) return setting.value ~= "smart" and setting.value ~= "ssh" and setting.value or nil end,
  question = function(setting) return Config.is_true(setting.value) and "input" or nil end,
  password = function(setting) return setting.line and setting.value or "env:" .. setting.name end,
  password_file = function(setting, config)
    if setting.value == "-" then return "input" end
    local path = native.absolute_path(config:path(setting))
    local info = files.info(path)
    return info and info.mode:sub(-3):find("[1357]") and "command:" .. files.word(path) or "file:" .. path
  end,
}

local BECOME_METHOD = "privilege_escalation.become_method ANSIBLE_BECOME_METHOD"

--- Variable, kind of value, names. For one variable, the first row that is set wins. "@" is the become method.
local VARIABLES = {
  { "ansible_user", "text", "defaults.remote_user ANSIBLE_REMOTE_USER" },
  { "ansible_port", "port", "defaults.remote_port ANSIBLE_REMOTE_PORT" },
  { "ansible_private_key_file", "path", "defaults.private_key_file ANSIBLE_PRIVATE_KEY_FILE" },
  { "ansible_password", "question", "defaults.ask_pass ANSIBLE_ASK_PASS" },
  { "ansible_password", "password_file", "defaults.connection_password_file ANSIBLE_CONNECTION_PASSWORD_FILE" },
  { "ansible_connection", "transport", "defaults.transport ANSIBLE_TRANSPORT" },
  { "ansible_ssh_args", "text", "ssh_connection.ssh_args ANSIBLE_SSH_ARGS" },
  { "ansible_ssh_common_args", "text", "ssh_connection.ssh_common_args ANSIBLE_SSH_COMMON_ARGS" },
  { "ansible_ssh_extra_args", "text", "ssh_connection.ssh_extra_args ANSIBLE_SSH_EXTRA_ARGS" },
  { "ansible_host_key_checking", "off", "defaults.host_key_checking ssh_connection.host_key_checking "
    .. "ANSIBLE_HOST_KEY_CHECKING ANSIBLE_SSH_HOST_KEY_CHECKING" },
  { "ansible_become", "on", "privilege_escalation.become ANSIBLE_BECOME" },
  { "ansible_become_method", "text", BECOME_METHOD },
  { "ansible_become_user", "text",
    "privilege_escalation.become_user @_become_plugin.user ANSIBLE_BECOME_USER ANSIBLE_@_USER" },
  { "ansible_become_exe", "text",
    "privilege_escalation.become_exe @_become_plugin.executable ANSIBLE_BECOME_EXE ANSIBLE_@_EXE" },
  { "ansible_become_flags", "text",
    "privilege_escalation.become_flags @_become_plugin.flags ANSIBLE_BECOME_FLAGS ANSIBLE_@_FLAGS" },
  { "ansible_become_password", "question", "privilege_escalation.become_ask_pass ANSIBLE_BECOME_ASK_PASS" },
  { "ansible_become_password", "password_file", "defaults.become_password_file ANSIBLE_BECOME_PASSWORD_FILE" },
  { "ansible_become_password", "password", "@_become_plugin.password ANSIBLE_BECOME_PASS ANSIBLE_@_PASS" },
}

--- Other names of a variable, which must override the setting too.
local ALIASES = { ansible_become_password = { "ansible_become_pass", "ansible_sudo_pass", "ansible_su_pass" } }

---@class inventory.SettingVariable  ProjectSetting in bindings/data/inventory/project.hpp
---@field name string
---@field value any
---@field file string
---@field line integer?
---@field unless string[]?

--- The settings that reach the hosts as variables.
---@param config inventory.Config
---@return inventory.SettingVariable[]
---@return inventory.Setting[]  the setting of each one
function settings.variables(config)
  local method = (config:get(BECOME_METHOD) or { value = "sudo" }).value:match("[%w_]*$")
  local variables, origins = {}, {}
  for _, row in ipairs(VARIABLES) do
    local name = row[1]
    local setting = config:get((row[3]:gsub("_@", "_" .. method:upper()):gsub("@", method)))
    local value = setting and READ[row[2]](setting, config)
    if setting and value ~= nil and not text.find(variables, name, "name") then
      table.insert(variables,
        { name = name, value = value, file = setting.file, line = setting.line, unless = ALIASES[name] })
      table.insert(origins, setting)
    end
  end
  return variables, origins
end

--- Names, the values that change nothing, and what opshost does instead.
local UNSUPPORTED = {
  { "ssh_connection.ssh_executable ANSIBLE_SSH_EXECUTABLE", { "ssh", "/usr/bin/ssh" },
    "put what that program adds into ssh_args or ~/.ssh/config" },
  { "ssh_connection.pkcs11_provider ANSIBLE_PKCS11_PROVIDER", {}, "add the key to ssh-agent" },
  { "paramiko_connection.proxy_command ANSIBLE_PARAMIKO_PROXY_COMMAND", {}, "write it as a ProxyCommand in ssh_args" },
  { "defaults.executable ANSIBLE_EXECUTABLE", { "/bin/sh" }, "name that shell in the commands that need it" },
  { "defaults.null_representation ANSIBLE_NULL_REPRESENTATION", {}, "a null prints nothing" },
  { "privilege_escalation.become_allow_same_user ANSIBLE_BECOME_ALLOW_SAME_USER", { "false", "no", "off", "0" },
    "a command for the login's own user may run without sudo" },
}

--- A setting that lets the variable files count at another stage, which gives them another precedence.
---@param config inventory.Config
---@return inventory.Setting?
function settings.other_precedence(config)
  local run, stage = config:get("defaults.run_vars_plugins ANSIBLE_RUN_VARS_PLUGINS"),
    config:get("vars_host_group_vars.stage ANSIBLE_VARS_PLUGIN_STAGE")
  return run and run.value:lower() ~= "demand" and run or stage and stage.value:lower() == "inventory" and stage or nil
end

--- One line for each setting that a project has and opshost does not follow.
---@param config inventory.Config
---@return string[]
function settings.unsupported(config)
  return text.map(UNSUPPORTED, function(row)
    local setting = config:get(row[1])
    return setting and not text.find(row[2], setting.value:lower())
      and ("%s is not followed; %s"):format(Config.shown(setting), row[3])
  end)
end

return settings
