-- What the prompt shows of the inventory.
local native = ...

local chosen = native.internal("inventory/chosen")
local inventory_host = native.internal("inventory/connect_options")

-- A quoted "no" is a text.
local NO = { ["false"] = true, no = true, off = true, ["0"] = true, [""] = true }

local function is_yes(value)
  if value == nil or value == false or value == 0 or value == native.null then return false end
  return not NO[tostring(value):lower()]
end

--- The host with at least the two variables of the prompt. Its templates are rendered only if these need that.
---@param host table  of chosen.outline()
---@return table
local function with_variables(host)
  if host.vars then return host end
  local vars = {}
  for _, name in ipairs { "opshost_site", "opshost_production" } do
    local value = native.hidden("ops.inventory")["Inventory:written_value"](chosen.whole(), host.name, name)
    if type(value) == "table" or tostring(value):find("{", 1, true) then return chosen.complete(host) end
    if value ~= native.null then vars[name] = value end
  end
  return { name = host.name, groups = host.groups, vars = vars }
end

--- "shop" for shop/ansible.cfg and shop/ansible/ansible.cfg, and "shop/staging" with a further source; empty for other
--- inventories.
---@return string
local function name_of_project()
  local sources = native.internal("inventory/sources")
  local config, paths = native.internal("with_local_reads")(function()
    return sources.config_among(sources.split(chosen.file() or ""))
  end)
  if not config then return "" end
  local directory = native.absolute_path(config.file):gsub("/[^/]*$", "")
  local name = directory:match("([^/]+)/%.?[Aa]nsible$") or directory:match("[^/]*$")
  return paths[1] and name .. "/" .. paths[#paths]:gsub("/*$", ""):gsub("/hosts[^/]*$", ""):match("[^/]*$") or name
end

--- Returns { name, production, hosts }. `name` is the variable `opshost_site` of the selected hosts, empty without one;
--- `production` is true if `opshost_production` is set for one of them; `hosts` has names and groups ("@web").
return function()
  local names, words = { seen = {} }, { seen = {} }
  local is_production = false
  local function add(list, word)
    if not list.seen[word] then list[#list + 1] = word end
    list.seen[word] = true
  end
  for _, outline in ipairs(chosen.outline()) do
    local host = with_variables(outline)
    if host.address then native.internal("prompt/hosts").name_server(host) end
    local name = inventory_host.value_of(host, "opshost_site")
    if name ~= nil then add(names, tostring(name)) end
    is_production = is_production or is_yes(inventory_host.value_of(host, "opshost_production"))
    add(words, host.name)
    for _, group in ipairs(host.groups) do add(words, "@" .. group) end
  end
  words.seen = nil
  return { name = names[1] and table.concat(names, "+") or name_of_project(), production = is_production,
    hosts = words }
end
