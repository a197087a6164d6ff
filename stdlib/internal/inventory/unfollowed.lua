-- Finds what an Ansible project has, and opshost does not read or follow.
local native = ...

local Config = native.internal("inventory/ansible_config")
local files = native.internal("inventory/files")
local settings = native.internal("inventory/ansible_settings")
local text = native.internal("front/text")

local hidden = native.hidden("ops.inventory")

--- `is_at_prompt`: an operator types each command, so one may run as the login in spite of ansible_become.
local unfollowed = { is_at_prompt = false }

--- Enough for inventories/production/hosts.
local LEVELS_UP = 3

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
  return ("%suse %s"):format(config and "" or ("create an empty %s and "):format(file), table.concat(options, " "))
end

--- For an inventory that was not read through ansible.cfg.
---@param paths string[]
---@param beside string[]  the prefixes whose group_vars/ and host_vars/ were read
---@return inventory.Skipped
function unfollowed.outside_project(paths, beside)
  local config, top = project_around(files.real(paths[1]) or "")
  -- A directory that cannot be read must not stop a command that does not need it.
  local directories = top and native.internal("waiting").try(function()
    local playbooks, others = native.internal("inventory/playbook_directory")(
      config or Config.parse(top .. "ansible.cfg", ""), beside)
    local is_read = text.find(text.map(beside, function(prefix) return files.real(prefix .. ".") end),
      files.real(playbooks .. "."))
    return text.append(is_read and {} or { playbooks }, others)
  end, { "local.permission", "local.not_found", "local.wrong_type", "local.system", "inventory.value" })
  return { directories = directories or {}, config = config, has_plain_names = true, cure = cure(config, top, paths) }
end

--- Plain names whose value shows that they were written for opshost. In a project they need the prefix.
---@type { [1]: string, [2]: fun(value: string, inventory: table): any }[]
local OWN_VARIABLES = {
  { "via", function(value, inventory) return text.find(inventory:names(), value) end },
  { "known_hosts", function(value) return not value:find("{") and files.info(value) end },
  { "password", function(value) return value:find("^env:") or value:find("^file:") or value:find("^command:") end },
  { "ssh_host_key", function(value) return value == "accept-new" or value:find("^SHA256:") end },
}

local has_warned = {}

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
  local message = ("in the project of %s:\n  %s"):format(project.config.file, table.concat(lines, "\n  "))
  if lines[1] and not has_warned[message] then native.warn(message) end
  has_warned[message] = true
end

return unfollowed
