-- One warning about everything of Ansible that opshost sees and does not follow.
local native = ...

local Config = native.internal("inventory/ansible_config")
local files = native.internal("inventory/files")
local settings = native.internal("inventory/ansible_settings")
local text = native.internal("front/text")
local variable_files = native.internal("inventory/variable_files")

local hidden = native.hidden("ops.inventory")

local unfollowed = {}

local SWITCH = "opshost_ansible_warning"
--- Enough for inventories/production/hosts.
local LEVELS_UP = 3

local BECOME_VARIABLES = { "ansible_become", "ansible_become_user", "ansible_become_exe", "ansible_become_flags" }

--- The last of Ansible's names that has a value wins.
local ANSIBLE_NAMES = {
  { "address", "ansible_host", "ansible_ssh_host" }, { "port", "ansible_port", "ansible_ssh_port" },
  { "user", "ansible_user", "ansible_ssh_user" }, { "key", "ansible_private_key_file", "ansible_ssh_private_key_file" },
  { "password", "ansible_password", "ansible_ssh_pass", "ansible_ssh_password" },
}

---@param inventory table
---@param host string
---@param name string
---@return any  as written; nil for null
local function value_of(inventory, host, name)
  local value = hidden["Inventory:written_value"](inventory, host, name)
  if value ~= native.null then return value end
end

--- The first result of `check` for a host with this variable.
---@param inventory table
---@param name string
---@param check fun(host: string, value: any): any
---@return any
local function first(inventory, name, check)
  for _, host in ipairs(hidden["Inventory:defines"](inventory, name) and inventory:names() or {}) do
    local value = value_of(inventory, host, name)
    local result = value ~= nil and check(host, value)
    if result then return result end
  end
end

--- "user of web1 (hosts:3)". Values are not shown, because they may be secrets.
---@param inventory table
---@param host string
---@param name string
---@return string
local function shown(inventory, host, name)
  local source = hidden["Inventory:sources"](inventory, host).variables[name]
  return ("%s of %s (%s)"):format(name, host, text.join(":", source.file, source.line))
end

local has_warned = {}

---@param inventory table
---@return boolean
local function is_switched_off(inventory)
  return first(inventory, SWITCH, function(_, value) return not Config.is_true(value) end) ~= nil
end

---@param inventory table
---@param message string
local function warn(inventory, message)
  if is_switched_off(inventory) or has_warned[message] then return end
  has_warned[message] = true
  native.warn(("%s\nTo hide this warning, set the variable %s to false."):format(message, SWITCH))
end

---@param inventory table
---@param names string[]  a row of ANSIBLE_NAMES
---@return string?
local function contradiction(inventory, names)
  local plain = names[1]
  local others = text.map({ unpack(names, 2) }, function(name)
    return hidden["Inventory:defines"](inventory, name) and name
  end)
  return others[1] and first(inventory, plain, function(host, value)
    local set = text.map(others, function(name) return value_of(inventory, host, name) ~= nil and name end)
    local other = set[#set]
    local theirs = other and tostring(value_of(inventory, host, other))
    return other and theirs ~= tostring(value) and not theirs:find("^{{%s*" .. plain .. "%s*}}$")
      and hidden["Inventory:sources"](inventory, host).fields[plain] == plain
      and ("%s overrides %s"):format(shown(inventory, host, plain), other)
  end)
end

--- The first become variable of a host that would have an effect in Ansible.
---@param get fun(name: string): any
---@return string?
local function become_variable(get)
  if get("ssh_as_user") ~= nil then return nil end
  if get("ansible_become") ~= nil then return Config.is_true(get("ansible_become")) and "ansible_become" or nil end
  return text.map(BECOME_VARIABLES, function(name) return get(name) ~= nil and name end)[1]
end

---@param inventory table
---@return string?
local function become(inventory)
  return text.map(BECOME_VARIABLES, function(defined)
    return first(inventory, defined, function(host)
      local name = become_variable(function(name) return value_of(inventory, host, name) end)
      return name and shown(inventory, host, name) .. " is followed only by triage and denied reads; set ssh_as_user"
    end)
  end)[1]
end

---@param path string  absolute
---@return string path  relative if it is in the working directory
local function short(path)
  local here = files.real("."):gsub("/*$", "/", 1)
  return text.starts(path, here) and path:sub(#here + 1) or path
end

--- An invalid file is Ansible's to report.
---@param file string
---@return inventory.Config?
local function config_at(file)
  local content = files.text(file)
  return content and native.internal("waiting").try(function() return Config.parse(short(file), content) end,
    { "inventory.syntax" })
end

---@param config inventory.Config
---@return string[]  real paths
local function sources_of(config)
  local setting = config:get(settings.INVENTORY)
  return text.map(Config.list(setting), function(path) return files.real(config:path(assert(setting), path)) end)
end

--- The project that a source belongs to: the nearest ansible.cfg above it, or one in use that names it. Without an
--- ansible.cfg, the working directory or the top of the repository counts, if the source is in it.
---@param source string  a real path
---@return inventory.Config?
---@return string?  the project's directory as a prefix
local function project_around(source)
  local directory, here = source, files.real(".")
  local top
  for _ = 0, LEVELS_UP do
    local config = config_at(directory .. "/ansible.cfg")
    if config then return config, config.prefix end
    local is_repository = files.info(directory .. "/.git")
    top = top or (is_repository or directory == here) and short(directory .. "/") or nil
    directory = directory:match("^(.+)/")
    if is_repository or not directory then break end
  end
  local getenv = native.globals.os.getenv
  for _, file in ipairs { getenv("ANSIBLE_CONFIG") or "", here .. "/ansible.cfg",
    (getenv("HOME") or "") .. "/.ansible.cfg" } do
    local config = config_at(file)
    for _, named in ipairs(config and sources_of(config) or {}) do
      if text.starts(source .. "/", named .. "/") then return config, top or assert(config).prefix end
    end
  end
  return nil, top
end

--- The settings of the file that would change a login or a variable.
---@param config inventory.Config
---@return string?
local function unread_settings(config)
  local variables, origins = settings.variables(config)
  local names = text.map(origins, function(setting, i)
    local is_tuning = variables[i].name:find("_args$") and not setting.value:gsub("%-o%s*['\"]?Control%a+[= ]%S+", "")
      :gsub("%-o%s*['\"]?ServerAlive%a+[= ]%S+", ""):gsub("%-o%s*['\"]?StrictHostKeyChecking[= ]%S+", "")
      :gsub("%-o%s*['\"]?UserKnownHostsFile=/dev/null%S*", ""):gsub("%-[Cq]", ""):find("%S")
    return setting.line and not is_tuning and variables[i].name ~= "ansible_host_key_checking" and setting.name
  end)
  local behaviour = config:get(settings.HASH_BEHAVIOUR)
  if behaviour and behaviour.value == "merge" then names[#names + 1] = behaviour.name end
  local vault = not native.internal("inventory/vault").has_password()
    and (config:get(settings.VAULT_FILE) or config:get(settings.VAULT_IDENTITIES))
  if vault then names[#names + 1] = vault.name end
  return names[1] and ("%s is not read, and sets %s"):format(config.file, table.concat(names, ", "))
end

--- The directories beside the project's playbooks that have files for this inventory.
---@param inventory table
---@param config inventory.Config
---@param beside string[]
---@return string?
local function unread_variables(inventory, config, beside)
  local playbooks = native.internal("inventory/playbook_directory")(config, beside)
  local directories = text.map(variable_files.find(playbooks, inventory), function(file)
    local name = file.kind .. "_vars"
    for _, prefix in ipairs(beside) do
      if files.real(prefix .. name) == files.real(playbooks .. name) then return nil end
    end
    return playbooks .. name .. "/"
  end)
  directories = text.unique(directories)
  return directories[1] and table.concat(directories, " and ") .. (directories[2] and " are" or " is") .. " not read"
end

---@param config inventory.Config?
---@param top string?
---@param paths string[]
---@return string
local function cure(config, top, paths)
  local file = config and config.file or (top or "") .. "ansible.cfg"
  local is_named = config and table.concat(sources_of(config), ",")
    == table.concat(text.map(paths, function(path) return files.real(path) end), ",")
  local options = text.map({ file, unpack(is_named and {} or paths) }, function(path)
    return "-i " .. files.word(short(path))
  end)
  return ("To read it as Ansible does, %suse %s (opshost help ansible-projects)."):format(
    config and "" or ("create an empty %s and "):format(file), table.concat(options, " "))
end

--- In an incident, one line is enough for the become variables.
unfollowed.is_at_prompt = false

--- The warning that waits for the first login that it concerns.
---@type fun()?
local pending

--- For an inventory that was not read through ansible.cfg.
---@param inventory table
---@param paths string[]
---@param beside string[]  the prefixes whose group_vars/ and host_vars/ were read
function unfollowed.outside_project(inventory, paths, beside)
  local config, top = project_around(files.real(paths[1]) or "")
  local lines = text.map(ANSIBLE_NAMES, function(names) return contradiction(inventory, names) end)
  lines[#lines + 1] = config and unread_settings(config)
  -- A directory that cannot be read must not stop a command that does not need it.
  lines[#lines + 1] = top and native.internal("waiting").try(function()
    return unread_variables(inventory, config or Config.parse(top .. "ansible.cfg", ""), beside)
  end, { "local.permission", "local.not_found", "local.wrong_type", "local.system", "inventory.value" })
  local is_urgent = lines[1] ~= nil
  lines[#lines + 1] = become(inventory)
  if not lines[1] then return end
  local message = ("opshost reads %s differently from Ansible:\n  %s\n%s"):format(
    table.concat(text.map(paths, short), ", "), table.concat(lines, "\n  "), cure(config, top, paths))
  pending = function()
    pending = nil
    if is_urgent or not unfollowed.is_at_prompt then return warn(inventory, message) end
    if not is_switched_off(inventory) then
      native.warn("this runs as the login, although the inventory has become variables; -u USER or --sudo switches")
    end
  end
  if is_urgent then pending() end
end

--- Call it for a login that does not follow Ansible's become variables. If they are the only difference, the warning
--- comes only now, so that triage gives none.
---@param host table
---@param has_user boolean  the script or --sudo names the user, which replaces ansible_become
function unfollowed.at_login(host, has_user)
  if pending and become_variable(function(name)
    if not (has_user and name == "ansible_become") then return rawget(host.vars, name) end
  end) then
    pending()
  end
end

--- Plain names whose value shows that they were written for opshost. In a project they need the prefix.
---@type { [1]: string, [2]: fun(value: string, inventory: table): any }[]
local OWN_VARIABLES = {
  { "via", function(value, inventory) return text.find(inventory:names(), value) end },
  { "known_hosts", function(value) return not value:find("{") and files.info(value) end },
  { "password", function(value) return value:find("^env:") or value:find("^file:") or value:find("^command:") end },
  { "ssh_host_key", function(value) return value == "accept-new" or value:find("^SHA256:") end },
}

---@param inventory table
---@param project inventory.Project
function unfollowed.in_project(inventory, project)
  local lines = project.notes
  for _, row in ipairs(OWN_VARIABLES) do
    local name, is_ours = row[1], {}
    lines[#lines + 1] = first(inventory, name, function(host, value)
      if type(value) ~= "string" then return nil end
      if is_ours[value] == nil then is_ours[value] = row[2](value, inventory) or false end
      return is_ours[value] and value_of(inventory, host, "opshost_" .. name) == nil
        and ("%s belongs to the site here, and does not change the login; for that, name it opshost_%s"):format(
          shown(inventory, host, name), name)
    end)
  end
  lines[#lines + 1] = first(inventory, "ansible_ssh_executable", function(host, value)
    return value ~= "ssh" and value ~= "/usr/bin/ssh" and shown(inventory, host, "ansible_ssh_executable")
      .. " is not followed; put what that program adds into ssh_args or ~/.ssh/config"
  end)
  if not lines[1] then return end
  warn(inventory, ("in the project of %s:\n  %s"):format(project.config.file, table.concat(lines, "\n  ")))
end

return unfollowed
