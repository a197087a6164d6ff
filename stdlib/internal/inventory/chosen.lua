-- The hosts selected by --inventory and --limit. They are read once, so all callers get the same ones.
local native = ...

local machine = native.globals.require("local")
local with_local_reads = native.internal("with_local_reads")
local refused_variables = native.internal("inventory/refused_variables")

local chosen = {}

local known, given, corrected

local loaded = {}

--- The inventory, without --limit; nil if chosen.file() is nil. It is read once, because it may be a slow script.
function chosen.whole()
  local path, password = chosen.file(), native.internal("inventory/vault").password_file()
  if path and (loaded.path ~= path or loaded.password ~= password) then
    loaded = { path = path, password = password, inventory = native.globals.require("ops.inventory").load(path) }
  end
  return path and loaded.inventory
end

--- The sources as absolute paths, with commas between them.
function chosen.absolute()
  local paths = with_local_reads(native.internal("inventory/sources").split, native.chosen_inventory())
  for i, path in ipairs(paths) do paths[i] = native.absolute_path(path) end
  return table.concat(paths, ","), #paths
end

--- Takes the corrected connection details of an earlier resume or of this one. Raises if a secret variable of the hosts
--- is not available, as with a missing vault password.
function chosen.resume(request)
  corrected = request.corrected_hosts
  if request.corrects_hosts then corrected = native.internal("inputs/corrected_hosts")() end
  for _, host in ipairs(chosen.hosts()) do
    while type(host) == "table" do
      for name, reason in pairs(host.refused or {}) do
        if reason.variable then refused_variables.check(host, name, "detect") end
      end
      host = host.via
    end
  end
end

local function selected(path, limit)
  local hosts = chosen.whole():hosts(limit)
  if #hosts > 0 then return hosts end
  error(native.new_error("inventory.limit", limit
    and "the limit " .. native.describe(limit) .. " selects none of the hosts of " .. path
    or "the inventory " .. path .. " has no hosts", { target = path }), 0)
end

--- The selected hosts. A resumed run keeps its original hosts, even if the inventory has changed. Raises
--- inventory.not_chosen.
function chosen.hosts()
  if given then return given.hosts end
  local recorded = corrected or native.recorded_hosts()
  if recorded then return refused_variables.prepare(recorded) end
  local path, limit = native.chosen_inventory(), native.chosen_limit()
  if not path then
    error(native.new_error("inventory.not_chosen", "no inventory was given; run it with --inventory FILE"), 0)
  end
  if not known or known.whole ~= chosen.whole() or known.limit ~= limit then
    known = { whole = chosen.whole(), limit = limit, hosts = selected(path, limit) }
  end
  return known.hosts
end

--- The inventory and its hosts for the journal; nil: no inventory was given.
function chosen.record()
  if given then return given.record, given.hosts end
  local path, limit = native.chosen_inventory(), native.chosen_limit()
  if not path then return nil end
  local hosts = chosen.hosts()
  local unsafe = refused_variables.unsafe_texts()
  local file, count = chosen.absolute()
  local is_file = count == 1 and with_local_reads(machine.stat, path).type ~= "directory"
  return { file = file, limit = limit, sha256 = is_file and with_local_reads(machine.checksum, path) or nil,
    unsafe = unsafe[1] and unsafe or nil }, hosts
end

--- The inventory's file; nil if none was given, and in a shard of a fleet.
function chosen.file() return not given and native.chosen_inventory() or nil end

--- The selected hosts by their names; empty if no inventory was given.
function chosen.by_name()
  local found = {}
  for _, host in ipairs((given or chosen.file()) and chosen.hosts() or {}) do found[host.name] = host end
  return found
end

--- A shard of a fleet gets the hosts from its coordinator, and has no file.
function chosen.give(record, hosts)
  native.internal("inventory/ansible_templates").allow(record and record.unsafe)
  given = { record = record, hosts = refused_variables.prepare(hosts) }
end

return chosen
