-- The short form of many hosts. A journal needs the values of all hosts at the start of a run, but most hosts differ
-- from another one in a few values. So only one host of each kind, the model, is resolved and stored in full.
local native = ...

local evaluation = native.internal("inventory/evaluation")
local skipped_files = native.internal("inventory/skipped_files")
local variables = native.internal("inventory/variables")

local hidden = native.hidden("ops.inventory")

local packed_hosts = {}

---@class inventory.OwnPart
---@field name string
---@field shape string?  equal for equal files, groups and names of `vars`; nil: a file of the host is unreadable
---@field vars table<string, any>  those that it does not inherit, as written
---@field forms table?  see Variables:with_forms

---@class inventory.PackedHost
---@field name string
---@field address string
---@field port integer?
---@field groups string[]
---@field like string  the name of its model
---@field blanked string[]?  see blanked_values.lua
---@field own table<string, any>  replaces entries of the model's `vars`

---@class inventory.Model
---@field host table  an InventoryHost
---@field written inventory.Written
---@field address string?  the variable that sets the address
---@field varying table<string, inventory.Result>  the templates that may have another value on another host
---@field is_jump_host table<string, true?>

local IS_ADDRESS = { address = true, ansible_host = true, ansible_ssh_host = true }
local IS_SETTING = { port = true, user = true, key = true, known_hosts = true, via = true, mysql_port = true }

--- True if the inventory passes the value on as it is: it has no template, secret, vault mark or null.
---@param value any
---@return boolean
local function is_inert(value)
  if type(value) == "string" then return not value:find("{", 1, true) and value ~= "(left out of the bundle)" end
  if native.is_int64(value) then return true end
  if type(value) ~= "table" then return type(value) == "boolean" or type(value) == "number" end
  local is_list = getmetatable(value) == "list"
  for key, element in next, value do
    if not is_list and (type(key) ~= "string" or key:find("^__") or native.is_secret_name(key)) then return false end
    if not is_inert(element) then return false end
  end
  return true
end

---@type table<string, boolean>  by name: no other field of a host depends on the variable
local is_data = setmetatable({}, { __index = function(known, name)
  known[name] = not (IS_SETTING[name] or name:find("^ansible_") or name:find("^opshost_") or name:find("^ssh_")
    or native.is_secret_name(name))
  return known[name]
end })

--- True if a host may differ from its model in this value.
---@param name string
---@param value any
---@return boolean
local function is_free(name, value)
  if IS_ADDRESS[name] then return type(value) == "string" and value:find("^[%w._:-]+$") ~= nil end
  return is_data[name] and is_inert(value)
end

--- Equal for the hosts that can have the same model.
---@param part inventory.OwnPart
---@return string
local function kind_of(part)
  local fixed = {}
  for name, value in next, part.vars do
    if not is_free(name, value) then fixed[#fixed + 1] = name .. "=" .. native.json_text(value) end
  end
  table.sort(fixed)
  return part.shape .. "\n" .. table.concat(fixed, "\n") .. (part.forms and native.json_text(part.forms) or "")
end

--- nil: no other host can be like this one.
---@param source inventory.Source
---@param host table
---@param part inventory.OwnPart
---@return inventory.Model?
local function model_of(source, host, part)
  local written = source.written(host.name)
  for name in next, part.vars do
    -- The record has the file and line of such a variable.
    if native.is_secret_name(name) or host.refused and host.refused[name] then return nil end
  end
  local fields = hidden["Inventory:sources"](source.inventory, host.name).fields
  local via = rawget(host, "via")
  if fields.via and not via then return nil end
  local model = { host = host, written = written, address = fields.address, varying = {}, is_jump_host = {} }
  while type(via) == "table" do
    model.is_jump_host[via.name] = true
    via = via.via
  end
  for name, result in pairs(variables.results(source.inventory, host.name)) do
    local varies = result.reads.has_host_name
    for read in pairs(result.reads.variables) do varies = varies or part.vars[read] ~= nil end
    model.varying[name] = varies and result or nil
  end
  return model
end

--- nil: the host differs from the model in more than free values.
---@param source inventory.Source
---@param model inventory.Model
---@param part inventory.OwnPart
---@return inventory.PackedHost?
local function difference(source, model, part)
  if model.is_jump_host[part.name] then return nil end
  local own, like = {}, model.host
  for name, value in next, part.vars do
    if is_free(name, value) then own[name] = value end
  end
  local vars = setmetatable(part.vars, { __index = model.written.vars })
  local written = setmetatable({ vars = vars }, { __index = model.written })
  local view = { inventory = source.inventory, results = source.results, written = function(name)
    return name == part.name and written or source.written(name)
  end }
  local evaluate = evaluation.several(view, part.name)
  for name, result in pairs(model.varying) do
    local value, problem, reads = evaluate(name, variables.mode_of(written, name))
    if is_free(name, value) and is_free(name, result.value) then
      own[name] = value
    elseif value ~= result.value or problem ~= result.problem or reads.is_optional ~= result.reads.is_optional then
      return nil
    end
  end
  local address = model.address and (own[model.address] or like.address) or part.name
  for name, value in next, own do
    local known = rawget(like.vars, name)
    if known == nil or known == value then own[name] = nil end
  end
  return { name = part.name, address = address, port = rawget(like, "port"), groups = like.groups, like = like.name,
    own = own }
end

--- Raises like Inventory:hosts.
---@param inventory table
---@param limit string?
---@return table[]  each is an InventoryHost or an inventory.PackedHost
function packed_hosts.pack(inventory, limit)
  local source, firsts, list = variables.source_of(inventory), {}, {}
  for i, part in ipairs(hidden["Inventory:own_parts"](inventory, limit)) do
    local kind = part.shape and kind_of(part) .. native.json_text(skipped_files.of(inventory, part.name))
    local first = firsts[kind]
    local model = first and (first.model or model_of(source, first.host, first.part))
    list[i] = model and difference(source, model, part) or inventory:host(part.name)
    if model then
      first.model = model
    elseif kind then
      firsts[kind] = { host = list[i], part = part }
    end
  end
  return list
end

---@param value any
---@return any
local function copy_of(value)
  if type(value) ~= "table" then return value end
  local copy = getmetatable(value) == "list" and native.parse_json("[]") or {}
  for key, element in next, value do copy[key] = copy_of(element) end
  return copy
end

--- A new InventoryHost, which shares no table with the arguments.
---@param entry table  of packed_hosts.pack
---@param entries table<string, table>  all of them, by name
---@return table
function packed_hosts.unpack(entry, entries)
  local like = rawget(entry, "like")
  if not like then return copy_of(entry) end
  local host = copy_of(entries[like])
  host.name, host.address = entry.name, entry.address
  for name, value in next, entry.own do host.vars[name] = copy_of(value) end
  if entry.blanked then host.blanked = native.internal("front/text").append(host.blanked or {}, entry.blanked) end
  local owner = (' of "%s"'):format(like):gsub("%p", "%%%0")
  for _, reason in pairs(host.refused or {}) do
    reason.message = reason.message:gsub(owner, function() return (' of "%s"'):format(entry.name) end)
  end
  return host
end

return packed_hosts
