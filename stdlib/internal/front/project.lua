-- Reads and validates the project file opshost.toml: docs/reference/help/projects.md.
local native = ...

local text = native.internal("front/text")

-- This file is loaded outside of a fiber, where `require` does not work.
local machine

---@class Project  also `native.project`
---@field file string  absolute
---@field is_named boolean  by --project; otherwise it was found above the working directory
---@field inventory string?  as for --inventory, with commas between the sources
---@field scripts string[]
---@field vault_password_file string?  a leading "~/" is the home directory of the current user
---@field host_records "refuse"|"off"|nil
---@field journal_copy string?  as for --journal-copy
---@field retention { runs: number?, read_only_runs: number?, containers: boolean? }?  in seconds

local KEYS = { "host_records", "inventory", "journal_copy", "retention", "scripts", "vault_password_file" }
local RETENTION_KEYS = { "containers", "read_only_runs", "runs" }

---@param file string
---@param format string
---@param ... any
local function fail(file, format, ...) text.fail("script.project", "%s: %s", file, format:format(...)) end

--- The file names script folders, so another user who can write it could run code as this user.
---@param file string
local function refuse_unsafe(file)
  local info, folder = machine.stat(file), file:match("^(.+)/") or "/"
  local problem = info.mode:find("[2367]$") and "everybody can write to it"
    or machine.stat(folder).mode:find("[2367]$") and "everybody can write to its directory"
    or info.uid ~= 0 and info.uid ~= machine.stat("/proc/self/").uid and ("it belongs to %s"):format(info.owner)
  if not problem then return end
  fail(file, "the project file is refused, because %s. Correct that, or trust the file with --project %s, or ignore it"
    .. " with --project none", problem, native.shell_word(file))
end

---@param file string
---@return table<string, any>
local function read(file)
  local info = machine.exists(file)
  if not info or info.type ~= "file" then
    fail(file, "the project file %s", info and "is not a regular file" or "does not exist")
  end
  local document = native.globals.require("data").from_toml(machine.read_file(file, { max_size = "1MiB" }),
    { file = file })
  for _, key in ipairs(text.keys(document)) do
    if not text.find(KEYS, key) then
      fail(file, "the key %q is unknown; a project has %s%s", key, table.concat(KEYS, ", "), native.nearest(key, KEYS))
    end
  end
  return document
end

--- The paths of a key, absolute. A single text counts as a list of one.
---@param file string
---@param key string
---@param value any
---@return string[]
local function paths_of(file, key, value)
  local list = type(value) == "table" and value or { value }
  local are_paths = #text.map(list, function(path) return type(path) == "string" and path:find("^%C+$") end) == #list
  if not are_paths or next(list) and not list[1] then
    fail(file, '%s must be a path or a list of paths, such as ["a", "b"]; got %s', key, native.describe(value))
  end
  return text.map(list, function(path)
    path = path:gsub("^~%f[/%z]", { ["~"] = native.globals.os.getenv("HOME") })
    return (native.absolute_path(path:find("^/") and path or file:match("^.*/") .. path):gsub("(.)/$", "%1"))
  end)
end

---@param file string
---@param folders string[]
local function check_script_folders(file, folders)
  for _, folder in ipairs(folders) do
    local info = machine.exists(folder)
    if not info or info.type ~= "directory" then
      fail(file, "scripts has %s, which is not a directory; correct the path, or run `git submodule update --init`",
        folder)
    end
    if not machine.list(folder)[1] then
      native.warn(("%s: the script directory %s is empty; a submodule needs `git submodule update --init`")
        :format(file, folder))
    end
    local above, name = folder:match("^(.+)/([^/]+)$")
    if name and native.library_manifests(name, { above })[1] then
      fail(file, "scripts has %s, which is a library itself; name the directory above it", folder)
    end
  end
  local own = file:match("^(.+)/") or "/"
  local first = text.map(folders, function(folder) return machine.exists(folder .. "/site.lua") and folder end)[1]
  if first ~= own and machine.exists(own .. "/site.lua") then
    native.warn(("%s: the site.lua beside this file is not used, because %s"):format(file,
      text.find(folders, own) and first .. ' has one too; put "." first in scripts' or 'scripts lacks "."'))
  end
end

---@param file string
---@param given any
---@return table?
local function retention_of(file, given)
  if given == nil then return nil end
  if type(given) ~= "table" or given[1] ~= nil then
    fail(file, 'retention must be a table, such as [retention] with runs = "90d"; got %s', native.describe(given))
  end
  local retention = {}
  for _, key in ipairs(text.keys(given)) do
    local value = given[key]
    if not text.find(RETENTION_KEYS, key) then
      fail(file, "the key %q of [retention] is unknown; it has %s%s", key, table.concat(RETENTION_KEYS, ", "),
        native.nearest(key, RETENTION_KEYS))
    elseif key == "containers" then
      if type(value) ~= "boolean" then
        fail(file, "retention.containers must be true or false, got %s", native.describe(value))
      end
      retention[key] = value
    else
      retention[key] = type(value) == "string" and native.parse_duration(value) or 0
      if retention[key] <= 0 then
        fail(file, 'retention.%s must be an age such as "90d" or "12h", got %s; without the key, runs are kept', key,
          native.describe(value))
      end
      local ambiguity = native.internal("front/ambiguous_age")(value)
      if ambiguity then fail(file, "retention.%s = %s", key, ambiguity) end
    end
  end
  retention.read_only_runs = retention.read_only_runs or retention.runs
  return retention.read_only_runs and retention or nil
end

---@param file string
---@param given any
---@return string?
local function journal_copy_of(file, given)
  if given ~= nil and (type(given) ~= "string" or not given:find("^[^%c%s:-]%C*$")) then
    fail(file, 'journal_copy must be "MACHINE", "MACHINE:/path/of/opshost" or "none", got %s', native.describe(given))
  end
  return given ~= "none" and given or nil
end

---@param path string
---@param is_named boolean  the operator has named the file with --project, and so trusts it
---@param ignores_scripts boolean?  the caller uses no script folder
---@return Project
return function(path, is_named, ignores_scripts)
  machine = native.globals.require("local")
  local file = native.absolute_path(path)
  if not is_named and machine.exists(file) then refuse_unsafe(file) end
  local document = read(file)
  local scripts = paths_of(file, "scripts", document.scripts == nil and "." or document.scripts)
  if not ignores_scripts then check_script_folders(file, scripts) end
  local password = document.vault_password_file
  if password ~= nil and type(password) ~= "string" then
    fail(file, "vault_password_file must be a path, got %s", native.describe(password))
  end
  if password and not password:find("^~/") then password = paths_of(file, "vault_password_file", password)[1] end
  if document.host_records ~= nil and not text.find({ "refuse", "off" }, document.host_records) then
    fail(file, 'host_records must be "refuse" or "off", got %s', native.describe(document.host_records))
  end
  local inventory = table.concat(paths_of(file, "inventory", document.inventory), ",")
  return { file = file, scripts = scripts, host_records = document.host_records,
    inventory = inventory ~= "" and inventory or nil, journal_copy = journal_copy_of(file, document.journal_copy),
    vault_password_file = password, is_named = is_named, retention = retention_of(file, document.retention) }
end
