-- A run keeps the variables with which it began, so a correction of group_vars does not reach it. A resume says so.
-- It loads only an edited inventory for that, because it may be a slow script or need a password.
local native = ...

local notes = native.internal("journal/notes")
local text = native.internal("front/text")
local with_local_reads = native.internal("with_local_reads")

local edited_inventory = {}

local MOST_NAMED = 10

--- nil: the path cannot be read, as on another machine.
---@param method string  of the module `local`
---@param path string
---@return any
local function read(method, path)
  local ok, result = native.pcall(with_local_reads, native.globals.require("local")[method], path)
  if not ok and native.is_stop(result) then error(result, 0) end
  return ok and result or nil
end

--- The checksum of a file, or of the names in a folder. Editors leave hidden files and backups there.
---@param source inventory.ReadFile
---@return string?
local function checksum_of(source)
  if not source.is_folder then return read("checksum", source.file) end
  local names = text.map(native.path_exists(source.file) and read("list", source.file) or {}, function(entry)
    return not entry.name:find("^%.") and not entry.name:find("~$") and entry.name
  end)
  return native.sha256(table.concat(names, "/"))
end

function edited_inventory.record()
  local files = native.internal("inventory/sources").variable_files[native.internal("inventory/chosen").whole()]
  local listed = text.map(files or {}, function(source)
    -- A few digits notice an edit, and confirm no guess of a password in the file.
    local entry = { file = native.absolute_path(source.file), is_folder = source.is_folder,
      check = (source.sha256 or checksum_of(source)):sub(1, 4) }
    return not native.blanked_place(entry) and entry
  end)
  notes.inventory_files():record_value(listed)
end

--- The hosts whose variables in the inventory's file are no longer those of the run.
---@return string[]
local function corrected_hosts()
  local chosen, digest = native.internal("inventory/chosen"), native.internal("inputs/digest").unkeyed
  return text.map(chosen.hosts(), function(host)
    local now = chosen.whole():find_host(host.name)
    return now and digest(now.vars) ~= digest(host.vars) and host.name
  end)
end

---@param has_other_file boolean?  the inventory's own file may have changed
function edited_inventory.compare(has_other_file)
  local edited = text.map(notes.inventory_files():value() or {}, function(source)
    local checksum = native.path_exists(source.file) and checksum_of(source)
    return checksum and not text.starts(checksum, source.check) and native.printable(source.file)
  end)
  if has_other_file and not edited[1] then
    local ok, hosts = native.pcall(corrected_hosts)
    if not ok and (native.is_stop(hosts) or not native.is_error(hosts)) then error(hosts, 0) end
    edited = ok and hosts or {}
  end
  native.internal("journal/left").set("old_variables", edited[1] and ("the variables of the inventory have changed,"
    .. " but the run keeps those with which it began; only a new run applies the new values: %s")
    :format(table.concat(edited, ", ", 1, math.min(#edited, MOST_NAMED))))
end

--- For a resume that takes its connection details from a corrected inventory.
function edited_inventory.name_unused()
  local names = native.internal("inventory/chosen").unused_variables
  native.internal("journal/left").set("old_variables", names[1] and "the run keeps its original values of these"
    .. " variables, which a new run will update: " .. table.concat(names, ", "), "of the corrected inventory")
end

return edited_inventory
