-- Selects among the hosts of --inventory. It uses the hosts that the run has recorded, so a resume selects the same.
local native = ...

local inventory_hosts = native.internal("inventory/chosen")

local selection = {}

--- Reading the hosts from a journal is slow, and a procedure asks once for each host.
local known

---@return { list: table[], by_name: table<string, table>, names: string[], is_group: table? }
local function chosen()
  -- While the file of a procedure loads, a --limit after its name is not known yet.
  local is_in_run = native.frame() ~= 0
  if known and known.is_in_run and is_in_run then return known end
  known = { list = inventory_hosts.outline(), by_name = {}, names = {}, is_in_run = is_in_run }
  for i, host in ipairs(known.list) do known.by_name[host.name], known.names[i] = host, host.name end
  return known
end

---@param name string
---@return boolean
local function is_outside(name)
  local outside = inventory_hosts.outside()
  return outside ~= nil and outside.has[name] == true
end

--- The end of a message about an unknown host, if that is the name of a group; else nil.
---@param name string
---@return string?
function selection.group_hint(name)
  if not native.chosen_inventory() then return nil end
  local hosts = chosen()
  if hosts.by_name[name] or is_outside(name) then return nil end
  if not hosts.is_group then
    hosts.is_group = {}
    for _, host in ipairs(hosts.list) do
      for _, group in ipairs(host.groups) do hosts.is_group[group] = true end
    end
  end
  return hosts.is_group[name] and "; it is a group: @" .. name or nil
end

--- The host of that name outside of --limit; nil: the inventory has no such host.
---@param name string
---@return table?
local function outside_host(name)
  if not is_outside(name) then return nil end
  return inventory_hosts.find(name) or error(native.new_error("inventory.unknown_host", ("the host %s is outside of "
    .. "--limit, so the run has not stored it, and it cannot be read from the inventory; restore it there")
    :format(native.describe(name))), 0)
end

---@param name string  also "@GROUP", if that has one host
---@return table
function selection.host(name)
  local hosts = chosen()
  if name:find("^@") and not hosts.by_name[name] then
    local found = selection.hosts(name)
    if #found == 1 then return found[1] end
    error(native.new_error("inventory.limit", ("%s has %d hosts, but one is needed here; name it, or loop over "
      .. "ops.inventory.hosts(%s)"):format(name, #found, native.describe(name))), 0)
  end
  if hosts.by_name[name] then return inventory_hosts.complete(hosts.by_name[name]) end
  return outside_host(name) or error(native.new_error("inventory.unknown_host", "the inventory has no host "
    .. native.describe(name)
    .. (selection.group_hint(name) or native.nearest(name, hosts.names))), 0)
end

--- Groups and patterns select within --limit. A name also selects a host outside of it; these hosts come last.
---@param text string  in the syntax of --limit
---@return table[]  as in chosen.outline()
local function matching(text)
  local hosts, groups, is_selected, found = chosen().list, { all = { hosts = {} } }, {}, {}
  for _, host in ipairs(hosts) do
    for _, group in ipairs(host.groups) do
      groups[group] = groups[group] or { hosts = {} }
      groups[group].hosts[host.name] = native.null
    end
  end
  local named = {}
  for sign, name in text:gmatch("([!&]?)([^, ]+)") do
    if is_outside(name) then
      groups.all.hosts[name], named[#named + 1] = native.null, sign == "" and name or nil
    end
  end
  local inventory = native.internal("inventory/module").exports.parse(native.globals.require("data").to_yaml(groups),
    { format = "yaml", file = native.chosen_limit() and "the inventory within --limit" or native.chosen_inventory() })
  local ok, names = native.pcall(inventory.names, inventory, text)
  if not ok then
    -- Without the name of the method, which the script has not called.
    local is_plain = native.is_error(names) and not native.is_stop(names)
    error(is_plain and native.new_error(names.code, names.message) or names, 0)
  end
  for _, name in ipairs(names) do is_selected[name] = true end
  for _, host in ipairs(hosts) do
    if is_selected[host.name] then found[#found + 1] = host end
  end
  for _, name in ipairs(named) do
    found[#found + 1], is_selected[name] = is_selected[name] and outside_host(name) or nil, nil
  end
  return found
end

---@param text string  in the syntax of --limit
---@return table[]
function selection.hosts(text)
  local hosts = matching(text)
  for i, host in ipairs(hosts) do hosts[i] = inventory_hosts.complete(host) end
  return hosts
end

--- True if the names need an inventory.
--- "[1-3]", "[1:3]" and "[1:9:2]" are ranges. An address has "::" or seven colons.
---@param names string[]
---@return boolean
function selection.is_selection(names)
  for _, name in ipairs(names) do
    if name:find("^[@!&]") or name:find("[*?]") or name:find("%[[^%]:]*%]") then return true end
    if name:find("%[%w*:%w+:?%d*%]") then return true end
  end
  return false
end

---@param text string
---@return string[]
local function selected_names(text)
  local names = {}
  for i, host in ipairs(matching(text)) do names[i] = host.name end
  if #names == 0 then error(native.new_error("inventory.limit", native.describe(text) .. " selects no host"), 0) end
  return names
end

--- Resolves a list of names with a group among them, such as { "@web", "!web3" }. Other lists stay as they are.
---@param list any[]
---@return any[]
function selection.expand(list)
  local has_group = false
  for _, entry in ipairs(list) do
    if type(entry) ~= "string" then return list end
    has_group = has_group or entry:sub(1, 1) == "@"
  end
  if not has_group then return list end
  return selected_names(table.concat(list, ","))
end

--- The hosts in one string: names with commas between them, or a selection.
---@param text string
---@return string[]
function selection.names(text)
  local names = {}
  for name in text:gmatch("[^, ]+") do names[#names + 1] = name end
  if not names[1] then error(native.new_error("usage.argument", native.describe(text) .. " names no host"), 0) end
  return selection.is_selection(names) and selected_names(text) or names
end

local has_hinted = {}

--- The host of that name in the whole inventory; nil: there is none, or no inventory. "@GROUP" must have one host.
---@param name string
---@return table?
function selection.find(name)
  if name:find("^@") then return selection.host(name) end
  if not native.chosen_inventory() then return nil end
  for _, host in ipairs(inventory_hosts.outline()) do
    if host.name == name then return inventory_hosts.complete(host) end
  end
  -- DNS or ssh_config may know a host of that name, so only a change there is refused.
  local hint = not has_hinted[name] and selection.group_hint(name)
  if hint then
    has_hinted[name] = true
    native.log("info", ("the inventory has no host %s%s"):format(native.describe(name), hint))
  end
  return outside_host(name)
end

return selection
