-- A download only reads on its server, but writes a file on this machine. A plan lists it and writes a temporary copy
-- instead (host/runtime/plan/downloads.hpp). Under --observe-only it replaces no file. A run notes its destination.
local native = ...

local with_local_reads = native.internal("with_local_reads")

local downloads = {
  --- True once a procedure has opened its journal.
  has_journal = false,
  --- While the `get` of a group runs: the local path of each host -> the directory that the script has named.
  ---@type table<string, string?>
  of_groups = {},
}

--- The destinations whose content only the run will have, by absolute path.
---@type table<string, true?>
local unknown = {}

--- The same for directories, with everything in them.
---@type table<string, true?>
local unknown_directories = {}

--- The directories that only the run will create for its downloads, by absolute path.
---@type table<string, true?>
local new_directories = {}

--- The destinations that the journal has, by absolute path.
---@type table<string, true?>
local noted = {}

---@param name string  of a hidden function of `local`
---@param path string
---@return any
local function call_local(name, path)
  native.globals.require("local")
  return with_local_reads(native.hidden("local")[name], path)
end

---@param path any
---@return boolean
local function is_path(path) return not native.is_unknown(path) and type(path) == "string" and path ~= "" end

--- Writes the record `download` with `file` and `step`. A download is no change, so without that record a run that
--- moves to another checkout could not name the file (inputs/checkout.lua).
---@param to any  a file, or a directory with all that goes into it
function downloads.note(to)
  if not downloads.has_journal or native.frame() == 0 or not is_path(to) then return end
  local file = native.absolute_path(to):gsub("/+$", "")
  local outer = file
  while outer and not noted[outer] do outer = outer:match("^(.+)/") end
  if outer then return end
  noted[file] = true
  native.append("download", { file = file, step = native.step_path() })
end

---@param path string
---@return boolean
local function is_unknown_file(path)
  local absolute = native.absolute_path(path)
  for directory in pairs(unknown_directories) do
    if (absolute .. "/"):sub(1, #directory) == directory then return true end
  end
  return unknown[absolute] == true
end

--- Lets the reads of such a destination return an unknown, instead of failing because its copy is missing.
local function hide_unknown_files()
  local certain = native.internal("plan/certain")
  if certain.has_unknown_downloads then return end
  certain.has_unknown_downloads = true
  local machine = native.globals.require("local")
  for _, name in ipairs { "read_file", "lines", "stat", "exists", "checksum", "list" } do
    local read = machine[name]
    rawset(machine, name, function(...)
      local path = ...
      if not (is_path(path) and is_unknown_file(path)) then return read(...) end
      local value = native.unknown("the download " .. path)
      -- An unknown cannot stand for nil.
      if name == "exists" then native.stop_if_unknown(value) end
      return value
    end)
  end
end

---@param source any  the handle
---@param from any
---@param to any
---@param replaces boolean
local function list(source, from, to, replaces)
  local notes, path = native.internal("plan/notes"), native.step_path()
  local host = tostring(source):match("^<host (.*)>$") or tostring(source)
  local said = native.redact(("download %s from %s to %s%s"):format(tostring(from), host:match("%((%S*)%)$") or host,
    tostring(to), replaces and ", which replaces that file" or ""))
  if native.in_sensitive_step() then said = "download a file (details hidden)" end
  notes.downloads = notes.downloads + 1
  native.internal("plan_remarks").add(
    { kind = "download", replaces = replaces and not native.in_sensitive_step() }, path or "this machine", said)
end

---@param download function
---@param source any
---@param from any
---@param to any
---@param ... any
---@return any
local function plan(download, source, from, to, ...)
  if native.is_unknown(to) then list(source, from, to, false) end
  if not is_path(to) then return download(source, from, to, ...) end
  local target = call_local("download_target", to)
  -- The download reports these itself, as in the run.
  local fails = target == "unusable" or target == "no directory" and native.planned_changes() == 0
    and not new_directories[native.absolute_path(to):match("^(.*)/")]
  local diverts = not fails and target ~= "temporary"
  if diverts then call_local("divert_download", to) end
  local ok, result = native.pcall(download, source, from, to, ...)
  if not ok then
    if diverts then call_local("withdraw_download", to) end
    error(result, 0)
  end
  if target ~= "temporary" then list(source, from, to, target == "file") end
  native.internal("plan/texts").forget(native.globals.require("local"), to, {})
  if native.is_unknown(result) then hide_unknown_files() end
  unknown[native.absolute_path(to)] = native.is_unknown(result) or nil
  return result
end

--- A plan only lists the download of a directory, and its content is unknown. False: download it, because this is a
--- run, or the destination is temporary.
---@param source any
---@param from string
---@param to string
---@return boolean
function downloads.plans_directory(source, from, to)
  downloads.note(to)
  if not native.is_plan() or call_local("download_target", to) == "temporary" then return false end
  list(source, "the directory " .. from, to, false)
  hide_unknown_files()
  unknown_directories[native.absolute_path(to):gsub("/*$", "") .. "/"] = true
  return true
end

---@param path string
---@return "file"|"absent"|"no directory"|"temporary"|"unusable"
function downloads.target_of(path) return call_local("download_target", path) end

--- A plan creates no directory for downloads. False: create it, because this is a run, or it is temporary.
---@param path string
---@return boolean
function downloads.plans_new_directory(path)
  if not native.is_plan() or downloads.target_of(path) == "temporary" then return false end
  new_directories[native.absolute_path(path)] = true
  return true
end

---@param name string  "Host:get"
---@param to string  exists, and would be replaced
function downloads.refuse_if_observe_only(name, to)
  if not native.is_observe_only() then return end
  error(native.new_error("gate.observe_only", ("%s would replace %s on this machine, and this was started with"
    .. " --observe-only; download to a new path"):format(name, native.describe(to))), 0)
end

--- Wraps a method `download(handle, from, to, ...)`, whose C++ code writes to downloads::actual_path(to).
---@param name string  "Host:get"
---@param download function
---@return function
function downloads.guarded(name, download)
  if native.is_plan() then return function(...) return plan(download, ...) end end
  return function(...)
    local _, _, to = ...
    if native.is_observe_only() and is_path(to) and call_local("download_target", to) == "file" then
      downloads.refuse_if_observe_only(name, to)
    end
    downloads.note(to)
    return download(...)
  end
end

return downloads
