-- Files that a site has added to a program's folder or has changed there: the new folder lacks them, unless the setting
-- `keep` names them. Files with settings are the job of `hotdb.lib.carry_over`.
local ops = require "ops"
local output = require "hotdb.lib.output"
local package_file = require "hotdb.lib.package_file"
local site = require "hotdb.site"
local this_machine = require "local"

local M = {}

---@class hotdb.SiteFile
---@field path string relative to the program's folder
---@field what string such as "added" or "edited"
---@field size integer in bytes
---@field is_link boolean
---@field top string? its outermost folder that no package has
---@field obstacle string? why it cannot be kept

---@alias hotdb.Entry {kind: string, target: string?, sum: string?, size: integer?, has_files: boolean?}

-- The programs write here, so only links count.
local OUTPUT = { logs = true, run = true }
-- Only here may a file of the site replace one of the new version.
local CHANGEABLE = { bin = true, conf = true, keys = true, logs = true, run = true }

local LIST = [[
cd "$1" || exit
find . -mindepth 1 -ignore_readdir_race \( -type l -o ! -path './logs/*' ! -path './run/*' \) \
  -printf '%y %s %P\0%l\0' && echo end]]
local SUMS = 'cd "$1" && xargs -0 -r sha256sum --'

---@param path string
---@return string[] folders those around it, the outermost first
local function parents(path)
  local list = {}
  for slash in path:gmatch("()/") do list[#list + 1] = path:sub(1, slash - 1) end
  return list
end

-- Results of `package_entries` by the checksum of their package: reading one takes long.
local known = {}

---@param package any
---@return table<string, hotdb.Entry>
local function package_entries(package)
  if known[package.sha256] then return known[package.sha256] end
  local entries = {}
  -- tar translates "link to".
  local listing = this_machine.read({ "tar", "--numeric-owner", "--quoting-style=literal", "-tvf", package.path },
    { timeout = "5m", env = { LC_ALL = "C" } }).stdout
  for _, line in ipairs(output.lines("this machine", "tar", listing)) do
    local kind, name = line:match("^(.)%S+%s+%d+/%d+%s+%S+%s+%S+%s+%S+ +(.+)$")
    if not kind then output.unknown("this machine", "tar -tv", line) end
    local link, target = name:match(kind == "h" and "^(.-) link to (.*)$" or "^(.-) %-> (.*)$")
    local path = package_file.inside(package, link or name)
    entries[path] = entries[path] or { kind = kind, target = target }
    for _, folder in ipairs(kind ~= "d" and parents(path) or {}) do
      entries[folder] = { kind = "d", has_files = true }
    end
  end
  for _, file in ipairs(package_file.checksums(package)) do
    if not entries[file.path] then output.unknown("this machine", "tar and sha256sum", file.path) end
    entries[file.path].sum = file.sum
  end
  for _, entry in pairs(entries) do
    if entry.kind == "h" then entry.sum = (entries[package_file.inside(package, entry.target)] or {}).sum end
  end
  known[package.sha256] = entries
  return entries
end

---@param machine any
---@param folder string
---@return table<string, hotdb.Entry>
local function live_entries(machine, folder)
  local text = machine:read({ "sh", "-c", LIST, "sh", folder }, { timeout = "5m" }).stdout
  if not text:find("^%a %d+ ") or not text:find("%zend\n$") then output.unknown(machine.name, "find", text) end
  local entries = {}
  for kind, size, path, target in text:gmatch("(%a) (%d+) (%Z+)%z(%Z*)%z") do
    entries[path] = { kind = kind, size = tonumber(size), target = target }
  end
  return entries
end

-- Only files that a package has, too: others may be heap dumps.
---@param machine any
---@param folder string
---@param live table<string, hotdb.Entry>
---@param old table<string, hotdb.Entry>
---@param new table<string, hotdb.Entry>
local function add_sums(machine, folder, live, old, new)
  local paths = {}
  for path, entry in pairs(live) do
    if entry.kind == "f" and (old[path] or new[path]) then paths[#paths + 1] = path .. "\0" end
  end
  table.sort(paths)
  local text = machine:read({ "sh", "-c", SUMS, "sh", folder }, { stdin = table.concat(paths), timeout = "5m" }).stdout
  for sum, path in text:gmatch("(%x+)  ([^\n]+)\n") do
    if live[path] then live[path].sum = sum end
  end
end

---@param entry hotdb.Entry
---@param packaged hotdb.Entry?
---@return boolean
local function is_same(entry, packaged)
  if not packaged then return false end
  if entry.kind == "f" then return entry.sum ~= nil and entry.sum == packaged.sum end
  return entry.kind == packaged.kind and (entry.kind == "d" or entry.target == packaged.target)
end

---@param path string
---@param entry hotdb.Entry
---@param new table<string, hotdb.Entry>
---@return string?
local function find_obstacle(path, entry, new)
  local packaged, top = new[path], path:match("^[^/]+")
  for _, folder in ipairs(parents(path)) do
    if new[folder] and new[folder].kind ~= "d" then return "the new version has no folder " .. folder end
  end
  if not packaged or OUTPUT[top] then return nil end
  if packaged.has_files and path ~= "keys" or not CHANGEABLE[top] then return "it would replace the new version's" end
  if (packaged.kind == "d") ~= (entry.kind == "d") and entry.kind ~= "l" then return "the new version has a folder" end
  return nil
end

---@param entry hotdb.Entry
---@param has_old boolean whether the old package is known
---@param in_old boolean
---@param in_new boolean
---@return string
local function describe(entry, has_old, in_old, in_new)
  if entry.kind == "l" then return "link to " .. entry.target end
  if in_old then return "edited" end
  if in_new then return "differs from the new version's" end
  return has_old and "added" or "not in the new version"
end

--- The site's files in the folder of the version before the upgrade, also after that folder was moved. Without the old
--- package, these are all files that the new one lacks or has with other content.
---@param program any
---@param settings any from `new_folder.compare`
---@return hotdb.SiteFile[]
function M.find(program, settings)
  local folder, files = program:path_before(".", settings.from), {}
  local live = live_entries(program.machine, folder)
  local old = settings.old_package and package_entries(settings.old_package) or {}
  local new, written = package_entries(settings.package), {}
  for _, about in ipairs(site.settings[program.kind]) do
    if new[about.file] then
      written[about.file] = "the upgrade writes the settings there"
      if live[about.file] and live[about.file].kind ~= "l" then live[about.file] = nil end
    end
  end
  for _, path in ipairs(settings.licence or {}) do
    written.keys = live.keys and live.keys.kind == "l" and "--licence writes there" or nil
    written["keys/" .. path:match("[^/]*$")] = "--licence writes there"
  end
  add_sums(program.machine, folder, live, old, new)
  for path, entry in pairs(live) do
    if entry.kind:find("[fld]") and not is_same(entry, old[path]) and not is_same(entry, new[path]) then
      local file = { path = entry.kind == "d" and path .. "/" or path, size = entry.size, is_link = entry.kind == "l",
        obstacle = written[path] or find_obstacle(path, entry, new),
        what = describe(entry, settings.old_package ~= nil, old[path] ~= nil, new[path] ~= nil) }
      for _, parent in ipairs(parents(file.path)) do
        file.top = file.top or not old[parent] and not new[parent] and parent .. "/" or nil
      end
      files[#files + 1] = file
    end
  end
  table.sort(files, function(a, b) return a.path < b.path end)
  return files
end

--- Whether a pattern matches a path or a folder around it. `*` and `?` match no slash.
---@param pattern string
---@param path string
---@return boolean
function M.matches(pattern, path)
  local wildcards = { ["*"] = "[^/]*", ["?"] = "[^/]" }
  local plain = pattern:gsub("^%./", ""):gsub("/+$", "")
  return (path .. "/"):find("^" .. plain:gsub("%p", function(c) return wildcards[c] or ("%" .. c) end) .. "/") ~= nil
end

---@param patterns string[]
---@param path string
---@return boolean
local function any_matches(patterns, path)
  return ops.list.filter(patterns, function(pattern) return M.matches(pattern, path) end)[1] ~= nil
end

--- Those of the files that `keep` names, and that can be kept.
---@param files hotdb.SiteFile[]
---@return hotdb.SiteFile[]
function M.kept(files)
  return ops.list.filter(files, function(file) return not file.obstacle and any_matches(site.keep, file.path) end)
end

---@param file hotdb.SiteFile
---@return string
local function fate(file)
  if not any_matches(site.keep, file.path) then return "LEFT BEHIND" end
  return file.obstacle and ("LEFT BEHIND despite `keep`, because %s"):format(file.obstacle) or "kept"
end

--- The lines for the page. A folder of the site is one line, unless only a part of it is kept.
---@param files hotdb.SiteFile[]
---@param copied string[] patterns of what every upgrade copies
---@return string[] lines
---@return string[] left the paths that the new folder will lack
function M.describe(files, copied)
  local lines, left, folders = {}, {}, {}
  for _, file in ipairs(files) do
    if file.top then
      local folder = folders[file.top] or { count = 0, fate = fate(file) }
      folder.count = folder.count + (file.path:find("/$") and 0 or 1)
      folder.is_mixed = folder.is_mixed or folder.fate ~= fate(file)
      folders[file.top] = folder
    end
  end
  for _, file in ipairs(files) do
    local folder, what = folders[file.top], file.what
    local is_shown = not file.path:find("/$")
    if folder and not folder.is_mixed then
      is_shown, what = file.path == file.top, ("%s, files: %d"):format(what, folder.count)
    end
    if is_shown and not any_matches(copied, file.path) then
      lines[#lines + 1] = ("%s (%s): %s"):format(file.path, what, fate(file)):gsub("%c", "?")
      if fate(file) ~= "kept" then left[#left + 1] = file.path:gsub("%c", "?") end
    end
  end
  return lines, left
end

-- Arguments: the old folder, the new one. Input: the paths. A link takes the place of a folder, such as `logs`. Of a
-- folder, only owner and mode are copied: its files are in the list.
local COPY = [[
cd "$1"
xargs -0 -r sh -euc '
  for path; do
    if [ -L "$path" ] || [ ! -d "$path" ]; then
      rm -rf "$0/$path"
      cp -a --parents -- "$path" "$0"
    else
      mkdir -p "$0/$path"
      chown --reference="$path" "$0/$path"
      chmod --reference="$path" "$0/$path"
    fi
  done' "$2"]]

--- Copies files from the old folder into the new one, with owner and mode; links stay links. Call it in a step.
---@param program any
---@param old string
---@param files hotdb.SiteFile[]
function M.copy(program, old, files)
  local paths = {}
  for i, file in ipairs(files) do paths[i] = file.path .. "\0" end
  program.machine:run({ "sh", "-euc", COPY, "sh", old, program.folder },
    { stdin = table.concat(paths), repeatable = true, timeout = "1h" })
end

return M
