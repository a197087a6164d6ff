-- The hosts selected by --inventory and --limit. They are read once, so all callers get the same ones.
-- C++ loads this file outside of a fiber, where `require` cannot be called.
local native = ...

local with_local_reads = native.internal("with_local_reads")
local refused_variables = native.internal("inventory/refused_variables")

local chosen = {}

local known, given, corrected, of_run

local loaded = {}

local declared_host

---@return table  the declaration of InventoryHost
local function host_type()
  if not declared_host then
    native.internal("inventory/module")
    local types = native.declarations("ops.inventory").types
    declared_host = native.internal("front/text").find(types, "InventoryHost", "name")
  end
  return declared_host
end

---@return table
local function module() return native.internal("inventory/module") end

--- The inventory, without --limit; nil if chosen.file() is nil. It is read once, because it may be a slow script.
function chosen.whole()
  local path, password = chosen.file(), native.internal("inventory/vault").password_file()
  if path and (loaded.path ~= path or loaded.password ~= password) then
    loaded = { path = path, password = password, inventory = module().exports.load(path) }
  end
  return path and loaded.inventory
end

--- Prepares hosts that come from a journal or from the coordinator of a fleet.
---@param hosts table?  one, or a list
---@return table
local function prepare(hosts)
  -- It declares the errors that their variables raise.
  if hosts then module() end
  return refused_variables.prepare(hosts, nil, chosen.whole)
end

--- The sources as absolute paths, with commas between them.
function chosen.absolute()
  local paths = with_local_reads(native.internal("inventory/sources").split, native.chosen_inventory())
  for i, path in ipairs(paths) do paths[i] = native.absolute_path(path) end
  return table.concat(paths, ","), #paths
end

--- Gives a resumed run these hosts in place of the recorded ones.
---@param hosts table[]?  nil: the recorded ones
function chosen.correct(hosts) corrected, of_run = hosts, nil end

--- What is known of the selected hosts in the inventory's file.
---@return table  whole, limit, names; `rendered` by name; `hosts` and `outline`, once they were needed
local function selected()
  local path, limit = native.chosen_inventory(), native.chosen_limit()
  if not path then
    error(native.new_error("inventory.not_chosen", "no inventory was given; run it with --inventory FILE"), 0)
  end
  if known and known.whole == chosen.whole() and known.limit == limit then return known end
  local names = chosen.whole():names(limit)
  if #names == 0 then
    local hints = { advice = "add hosts to it, or name another inventory with --inventory" }
    local detail = not limit and { internal = { hints = hints } } or nil
    error(native.new_error("inventory.limit", limit
      and "the limit " .. native.describe(limit) .. " selects none of the hosts of " .. path
      or "the inventory " .. path .. " has no hosts", { target = path, detail = detail }), 0)
  end
  known = { whole = chosen.whole(), limit = limit, names = names, rendered = {} }
  return known
end

--- The names of the selected hosts in the inventory's file.
---@return string[]
function chosen.names() return selected().names end

---@class inventory.Outside  the hosts that --limit does not select
---@field names string[]
---@field barred string[]  those that a term with "!" excludes
---@field has table<string, true?>
---@field is_barred table<string, true?>

---@param names string[]?
---@param barred string[]?
---@return inventory.Outside
local function new_outside(names, barred)
  local outside = { names = names or {}, barred = barred or {}, has = {}, is_barred = {} }
  for _, name in ipairs(outside.names) do outside.has[name] = true end
  for _, name in ipairs(outside.barred) do outside.is_barred[name] = true end
  return outside
end

---@param from table  of selected()
---@return inventory.Outside
local function find_outside(from)
  local is_selected, names, terms = {}, {}, {}
  for _, name in ipairs(from.names) do is_selected[name] = true end
  for _, name in ipairs(from.whole:names()) do names[#names + 1] = not is_selected[name] and name or nil end
  for term in from.limit:gmatch("[^,]+") do terms[#terms + 1] = term:match("^ *!(.*)") end
  return new_outside(names, terms[1] and from.whole:names(table.concat(terms, ",")))
end

local record_of_run, outside_of_run

--- A run keeps these names, like its hosts. nil: its journal has none. Such a run has used the names outside of --limit
--- without the inventory, and its resume and rollback must reach the same machines.
---@return inventory.Outside?
function chosen.outside()
  record_of_run = record_of_run or given and given.record or native.recorded_inventory()
  if record_of_run then
    local recorded = record_of_run.outside
    outside_of_run = outside_of_run or recorded and new_outside(recorded.names, recorded.barred)
    return outside_of_run
  end
  if not native.chosen_limit() then return new_outside() end
  local from = selected()
  from.outside = from.outside or find_outside(from)
  return from.outside
end

--- chosen.outside() for a journal or a shard.
---@return { names: string[]?, barred: string[]? }?
function chosen.outside_record()
  local outside = chosen.outside()
  return outside and { names = outside.names[1] and outside.names, barred = outside.barred[1] and outside.barred }
end

--- The values of the host parameters of the run. Selections among them have become names within --limit.
---@type table<string, true?>
chosen.is_named = {}
--- The hosts of a wider --limit (inputs/wider_limit.lua).
---@type table<string, true?>
chosen.is_added = {}
--- The variables that differ in a corrected inventory, and that the run does not take (inputs/corrected_hosts.lua).
---@type string[]
chosen.unused_variables = {}

---@param definition table  of the procedure that the operator has started
---@param p table
function chosen.note_parameters(definition, p)
  for name, param in pairs(definition.params) do
    for _, host in ipairs(param.kind == "host" and { p[name] } or param.kind == "hosts" and p[name] or {}) do
      chosen.is_named[host] = true
    end
  end
end

--- From this number of hosts on, a journal has the form of packed_hosts.lua.
local FEWEST_PACKED = 200

---@return table
local function packed_hosts() return native.internal("inventory/packed_hosts") end

---@class inventory.Stored
---@field list table[]  as packed_hosts.pack returns it; scripts get only copies
---@field by_name table<string, table>  may also have hosts outside of --limit
---@field outline table[]
---@field for_scripts table<string, table>
---@field for_templates table<string, table>

--- The hosts that do not come from the inventory's file: those of a shard, or of a run that has its journal.
---@return inventory.Stored?
local function stored()
  if of_run and native.frame() ~= 0 then return of_run end
  local list = given and given.hosts or corrected or native.recorded_hosts()
  of_run = list and { list = {}, by_name = {}, outline = {}, for_scripts = {}, for_templates = {} }
  local whole, outside = {}, list and chosen.outside()
  for _, host in ipairs(list or {}) do
    of_run.by_name[host.name], whole[#whole + 1] = host, host.vars and host
    if not (outside and outside.has[host.name]) then
      table.insert(of_run.list, host)
      table.insert(of_run.outline, { name = host.name, groups = host.groups })
    end
  end
  if list then prepare(whole) end
  return of_run
end

---@param from inventory.Stored
---@param name string
---@return table
local function unpacked(from, name)
  local host = packed_hosts().unpack(from.by_name[name], from.by_name)
  if native.has_strict_fields() then native.as_declared(host, host_type()) end
  native.internal("inventory/blanked_values").guard(host)
  return prepare(host)
end

--- The selected hosts. A resumed run keeps its original hosts, even if the inventory has changed. Raises
--- inventory.not_chosen.
function chosen.hosts()
  local kept = stored()
  if kept then
    local hosts = native.parse_json("[]")
    for i, host in ipairs(kept.list) do hosts[i] = unpacked(kept, host.name) end
    return hosts
  end
  local from = selected()
  if not from.hosts then
    from.hosts = from.whole:hosts(from.limit)
    for i, host in ipairs(from.hosts) do
      from.hosts[i] = from.rendered[host.name] or host
      from.rendered[host.name] = from.hosts[i]
    end
  end
  return from.hosts
end

--- Like chosen.hosts(), but a host may be an inventory.PackedHost. Callers must not change them.
---@return table[]
function chosen.packed()
  local kept = stored()
  if kept then return kept.list end
  local from = selected()
  if #from.names < FEWEST_PACKED then return chosen.hosts() end
  from.packed = from.packed or packed_hosts().pack(from.whole, from.limit)
  return from.packed
end

--- Like chosen.hosts(), but a host may have only `name` and `groups`: rendering the variables of all hosts can take
--- seconds. chosen.complete gives the rest.
---@return table[]
function chosen.outline()
  local kept = stored()
  if kept then return kept.outline end
  local from = selected()
  local hidden = native.hidden("ops.inventory")
  local is_quick = #from.names < FEWEST_PACKED and not hidden["Inventory:needs_filling"](from.whole)
  if from.hosts or is_quick then return chosen.hosts() end
  if from.outline then return from.outline end
  local list, groups_of = {}, {}
  for i, name in ipairs(from.names) do
    list[i] = { name = name, groups = {} }
    groups_of[name] = list[i].groups
  end
  for _, group in ipairs(from.whole:groups()) do
    for _, name in ipairs(hidden["Inventory:members"](from.whole, group)) do
      table.insert(groups_of[name] or {}, group)
    end
  end
  from.outline = list
  return list
end

--- The whole host, for one of chosen.outline() or chosen.packed().
---@param host table
---@return table
function chosen.complete(host)
  if host.vars then return host end
  local kept = stored()
  if kept then
    kept.for_scripts[host.name] = kept.for_scripts[host.name] or unpacked(kept, host.name)
    return kept.for_scripts[host.name]
  end
  local from = selected()
  from.rendered[host.name] = from.rendered[host.name] or from.whole:host(host.name)
  return from.rendered[host.name]
end

--- The inventory and its hosts for the journal; nil: no inventory was given.
function chosen.record()
  if given then return given.record, given.hosts end
  local path, limit = native.chosen_inventory(), native.chosen_limit()
  if not path then return nil end
  local text = native.internal("front/text")
  local named = text.map((chosen.outside() or {}).names or {}, function(name)
    return chosen.is_named[name] and chosen.find(name)
  end)
  local hosts = text.map(text.append(text.append({}, chosen.packed()), named),
    native.internal("inventory/blanked_values").marked)
  local unsafe = refused_variables.unsafe_texts()
  local machine, file, count = native.globals.require("local"), chosen.absolute()
  local is_file = count == 1 and with_local_reads(machine.stat, path).type ~= "directory"
  local of_project = {}
  for _, source in ipairs(native.internal("inventory/sources").project_files[chosen.whole()] or {}) do
    of_project[#of_project + 1] = source ~= path
      and { file = native.absolute_path(source), sha256 = with_local_reads(machine.checksum, source) } or nil
  end
  return { file = file, limit = limit, sha256 = is_file and with_local_reads(machine.checksum, path) or nil,
    project_files = of_project[1] and of_project or nil, unsafe = unsafe[1] and unsafe or nil,
    outside = chosen.outside_record() }, hosts
end

--- The inventory's file; nil if none was given, and in a shard of a fleet.
function chosen.file() return not given and native.chosen_inventory() or nil end

--- The host of a stored run, or else that of the file, also outside of --limit. nil: there is none.
---@param name string
---@return table?
function chosen.find(name)
  if not (given or chosen.file()) then return nil end
  local kept = stored()
  local found = kept and kept.for_templates or selected().rendered
  found[name] = found[name] or kept and kept.by_name[name] and unpacked(kept, name)
    or chosen.file() and chosen.whole():find_host(name) or nil
  return found[name]
end

--- chosen.packed() by name; empty if no inventory was given.
function chosen.by_name()
  local found = {}
  for _, host in ipairs((given or chosen.file()) and chosen.packed() or {}) do found[host.name] = host end
  return found
end

--- A shard of a fleet gets the hosts from its coordinator, and has no file.
function chosen.give(record, hosts)
  native.internal("inventory/ansible_templates").allow(record and record.unsafe)
  of_run, record_of_run, outside_of_run = nil, nil, nil
  given = { record = record, hosts = prepare(hosts) }
end

return chosen
