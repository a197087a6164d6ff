-- Selects among the hosts of --inventory. It uses the hosts that the run has recorded, so a resume selects the same.
local native = ...

local selection = {}

--- Reading the hosts from a journal is slow, and a procedure asks once for each host.
local known

---@return { list: table[], by_name: table<string, table>, names: string[] }
local function chosen()
  if known and native.frame() ~= 0 then return known end
  known = { list = native.internal("chosen_inventory").hosts(), by_name = {}, names = {} }
  for i, host in ipairs(known.list) do known.by_name[host.name], known.names[i] = host, host.name end
  return known
end

---@param name string
---@return table
function selection.host(name)
  local hosts = chosen()
  return hosts.by_name[name] or error(native.new_error("inventory.unknown_host", "the inventory has no host "
    .. native.describe(name) .. (native.chosen_limit() and " within --limit" or "")
    .. native.nearest(name, hosts.names)), 0)
end

---@param text string  in the syntax of --limit
---@return table[]
function selection.hosts(text)
  local hosts, groups, is_selected, found = chosen().list, {}, {}, {}
  for _, host in ipairs(hosts) do
    for _, group in ipairs(host.groups) do
      groups[group] = groups[group] or { hosts = {} }
      groups[group].hosts[host.name] = native.null
    end
  end
  local inventory = native.globals.require("ops.inventory").parse(native.globals.require("data").to_yaml(groups),
    { format = "yaml", file = native.chosen_limit() and "the inventory within --limit" or native.chosen_inventory() })
  for _, name in ipairs(inventory:names(text)) do is_selected[name] = true end
  for _, host in ipairs(hosts) do
    if is_selected[host.name] then found[#found + 1] = host end
  end
  return found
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
  local text, names = table.concat(list, ","), {}
  for i, host in ipairs(selection.hosts(text)) do names[i] = host.name end
  if #names == 0 then error(native.new_error("inventory.limit", native.describe(text) .. " selects no host"), 0) end
  return names
end

return selection
