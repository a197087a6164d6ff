-- The variables that Ansible would take from a file which `-i` does not read: ansible.cfg, or group_vars/ and
-- host_vars/ beside a playbook. Only their use is refused. A second inventory, with those files, shows which they are.
local native = ...

local files = native.internal("inventory/files")
local text = native.internal("front/text")
local variable_files = native.internal("inventory/variable_files")
local vault = native.internal("inventory/vault")

local hidden = native.hidden("ops.inventory")

local skipped_files = {}

--- What a project has besides the files that were read.
---@class inventory.Skipped
---@field directories string[]  prefixes of directories with group_vars/ or host_vars/
---@field config inventory.Config?  if it was not read
---@field has_plain_names boolean  `user` and the others of LOGIN_NAMES set the login
---@field cure string

---@class inventory.Comparison: inventory.Skipped
---@field whole table?  the inventory with the skipped files
---@field is_skipped table<string, true?>  by path
---@field locked table[]  the skipped files that no password opens
---@field settings inventory.SettingVariable[]  of `config`
---@field by_host table<string, table<string, string>?>

---@type table<any, inventory.Comparison?>
local comparisons = setmetatable({}, { __mode = "k" })

--- A field of a host, then Ansible's names for it. The last of those that has a value wins.
local LOGIN_NAMES = {
  { "address", "ansible_host", "ansible_ssh_host" }, { "port", "ansible_port", "ansible_ssh_port" },
  { "user", "ansible_user", "ansible_ssh_user" }, { "key", "ansible_private_key_file", "ansible_ssh_private_key_file" },
  { "password", "ansible_password", "ansible_ssh_pass", "ansible_ssh_password" },
}
local FIELD_OF = {}
for _, names in ipairs(LOGIN_NAMES) do
  for i = 2, #names do FIELD_OF[names[i]] = names[1] end
end

--- The settings of the file that would change a login.
---@param config inventory.Config?
---@return inventory.SettingVariable[]
local function settings_of(config)
  return text.map(config and native.internal("inventory/ansible_settings").variables(config) or {}, function(setting)
    local is_tuning = setting.name:find("_args$") and not setting.value:gsub("%-o%s*['\"]?Control%a+[= ]%S+", "")
      :gsub("%-o%s*['\"]?ServerAlive%a+[= ]%S+", ""):gsub("%-o%s*['\"]?StrictHostKeyChecking[= ]%S+", "")
      :gsub("%-o%s*['\"]?UserKnownHostsFile=/dev/null%S*", ""):gsub("%-[Cq]", ""):find("%S")
    return setting.line and not is_tuning and setting.name ~= "ansible_host_key_checking" and setting
  end)
end

--- The files beside a playbook override those beside any number of sources.
local LAST_LAYER = 1000

--- A file that cannot be read must not stop a command that does not need it.
local UNREADABLE = { "local.permission", "local.not_found", "local.wrong_type", "local.system", "inventory.vault" }

---@param inventory table
---@param skipped inventory.Skipped
---@param read { texts: table[], project: table?, files: table[], endings: string[]? }  what the inventory is made of
function skipped_files.note(inventory, skipped, read)
  local self = skipped --[[@as inventory.Comparison]]
  local try, added = native.internal("waiting").try, {}
  self.is_skipped, self.locked, self.by_host, self.settings = {}, {}, {}, settings_of(self.config)
  for _, prefix in ipairs(self.directories) do
    for _, file in ipairs(try(function() return variable_files.find(prefix, inventory, read.endings) end, UNREADABLE)
      or {}) do
      local content = files.text(file.path) or ""
      file.text, file.layer = try(function() return (vault.open(content, file.path)) end, UNREADABLE), LAST_LAYER
      self.is_skipped[file.path] = true
      table.insert(file.text and not file.text:find("^$ANSIBLE_VAULT;") and added or self.locked, file)
    end
  end
  local behaviour = self.config and self.config:get(native.internal("inventory/ansible_settings").HASH_BEHAVIOUR)
  local merges = behaviour and behaviour.value == "merge"
  if added[1] or merges then
    self.whole = hidden.parse_all(read.texts, "", read.project or merges and { file = "", merges_dicts = true } or nil)
    hidden["Inventory:add_files"](self.whole, text.append(text.append({}, read.files), added))
  end
  local function defines(name) return hidden["Inventory:defines"](inventory, name) end
  self.has_plain_names = self.has_plain_names and text.map(LOGIN_NAMES, function(names)
    return defines(names[1]) and text.map({ unpack(names, 2) }, defines)[1]
  end)[1] ~= nil
  if self.whole or self.locked[1] or self.settings[1] or self.has_plain_names then comparisons[inventory] = self end
end

--- A plain name such as `user` may be a variable of the site, which Ansible does not use for the login.
---@param found table<string, string>
---@param vars table<string, any>
---@param fields table<string, string?>  the variable that sets each
---@param cure string
local function add_contradictions(found, vars, fields, cure)
  for _, names in ipairs(LOGIN_NAMES) do
    local plain = names[1]
    local set = text.map({ unpack(names, 2) }, function(name)
      return vars[name] ~= nil and vars[name] ~= native.null and name
    end)
    local other = fields[plain] == plain and set[#set]
    local theirs = tostring(vars[other])
    if other and theirs ~= tostring(vars[plain]) and not theirs:find("^{{%s*" .. plain .. "%s*}}$") then
      found[other] = ("%s contradicts the variable %s; keep one of the two, or %s"):format(other, plain, cure)
    end
  end
end

---@param self inventory.Comparison
---@param inventory table
---@param host string
---@return table<string, string>
local function compare(self, inventory, host)
  local found, vars = {}, hidden["Inventory:written"](inventory, host).vars
  local fields = hidden["Inventory:sources"](inventory, host).fields
  local function add(name, file)
    found[name] = ("%s is set in %s, which is not read; %s"):format(name, file, self.cure)
  end
  for _, setting in ipairs(self.settings) do
    if vars[setting.name] == nil and not fields[FIELD_OF[setting.name]] then add(setting.name, setting.file) end
  end
  local whole = self.whole and hidden["Inventory:written"](self.whole, host) or {}
  for name, source in pairs(self.whole and hidden["Inventory:sources"](self.whole, host).variables or {}) do
    local is_merged = self.config and whole.origins[name] < 0
    if (self.is_skipped[source.file] or is_merged)
      and (vars[name] == nil or native.json_text(vars[name]) ~= native.json_text(whole.vars[name])) then
      add(name, self.is_skipped[source.file] and source.file or assert(self.config).file .. " (hash_behaviour)")
    end
  end
  if self.has_plain_names then add_contradictions(found, vars, fields, self.cure) end
  return found
end

--- Why variables of a host are refused, by their names.
---@param inventory table
---@param host string
---@return table<string, string>
function skipped_files.of(inventory, host)
  local self = comparisons[inventory]
  if not self then return {} end
  self.by_host[host] = self.by_host[host] or compare(self, inventory, host)
  return self.by_host[host]
end

--- The skipped files of a host whose variables are unknown.
---@param inventory table
---@param name string
---@param groups string[]
---@return string[]
local function locked_files(inventory, name, groups)
  return text.map(comparisons[inventory].locked, function(file)
    return (file.kind == "host" and file.name == name or file.kind == "group" and text.find(groups, file.name))
      and file.path
  end)
end

--- Makes the templates of a host fail where they use such a variable.
---@param inventory table
---@param host string
---@param written inventory.Written
function skipped_files.mark_written(inventory, host, written)
  if not comparisons[inventory] then return end
  written.skipped = skipped_files.of(inventory, host)
  written.is_partial = written.is_partial or locked_files(inventory, host, written.groups)[1] ~= nil
  for name in pairs(written.skipped) do written.vars[name], written.origins[name] = nil, math.huge end
end

---@param owner table  a host or a group
---@param name string
---@param problem string
local function refuse(owner, name, problem)
  owner.refused, owner.vars[name] = rawget(owner, "refused") or {}, nil
  owner.refused[name] = { code = "inventory.value", message = problem, field = FIELD_OF[name] }
end

---@param self inventory.Comparison
---@param group table
---@param read_group function
local function mark_group(self, group, read_group)
  local whole = self.whole and read_group(self.whole, group.name)
  for _, values in ipairs { whole and whole.vars or {}, whole and whole.refused or {} } do
    for name, value in next, values do
      local own = rawget(group.vars, name)
      if not (group.refused or {})[name] and (own == nil or native.json_text(own) ~= native.json_text(value)) then
        refuse(group, name, ("%s is set in a file that is not read; %s"):format(name, self.cure))
      end
    end
  end
end

--- Refuses the variables in a host or a group that the inventory has returned. Every binding needs the address, so a
--- host without a certain one raises.
---@param inventory table
---@param owner table
---@param read_group function  Inventory:group without the guard of refused_variables.lua
---@return nil
function skipped_files.mark(inventory, owner, read_group)
  if not comparisons[inventory] then return end
  if not rawget(owner, "address") then return mark_group(comparisons[inventory], owner, read_group) end
  local found = skipped_files.of(inventory, owner.name)
  for name, problem in pairs(found) do
    if FIELD_OF[name] == "address" then text.fail("inventory.value", "%s: %s", owner.name, problem) end
    refuse(owner, name, problem)
    if FIELD_OF[name] then owner[FIELD_OF[name]] = nil end
  end
  local locked = locked_files(inventory, owner.name, owner.groups)
  owner.encrypted = locked[1] and text.append(locked, rawget(owner, "encrypted") or {}) or rawget(owner, "encrypted")
  if type(rawget(owner, "via")) == "table" then skipped_files.mark(inventory, owner.via, read_group) end
end

return skipped_files
