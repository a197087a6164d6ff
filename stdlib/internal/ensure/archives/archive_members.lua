-- The content of a directory that a step unpacks, read from the archive.
local native = ...

local scripts = native.internal("ensure/archives/archive_scripts")
local source = native.internal("ensure/content/source")
local states = native.internal("ensure/paths/states")
local Target = native.internal("ensure/target")

---@class ensure.Members
---@field entries table<string, table>  by the path below the directory, which begins with "/"
---@field links table<string, string>  the same -> the target of a symbolic link
---@field privileged { name: string, bit: string, id: string, option: string }[]  setuid or setgid, but not for root
---@field file ensure.Source
---@field timeout number
local Members = {}
Members.__index = Members

local TYPES = { ["-"] = "file", d = "directory", l = "link" }
local ESCAPES = { a = "\a", b = "\b", f = "\f", n = "\n", r = "\r", t = "\t", v = "\v", ["?"] = "?" }

---@param name string  as tar quotes it, with octal escapes for backslashes and quotes
---@return string
local function unquoted(name)
  return (name:gsub("\\(.)(%d?%d?)", function(first, digits)
    return first:find("%d") and string.char(tonumber(first .. digits, 8)) or (ESCAPES[first] or first) .. digits
  end))
end

--- "4755" for "rwsr-xr-x".
---@param letters string
---@return string
local function mode_of(letters)
  local mode = 0
  for i = 1, 9 do
    local letter = letters:sub(i, i)
    if letter:find("[rwxst]") then mode = mode + 2 ^ (9 - i) end
    if letter:find("[sStT]") then mode = mode + 2 ^ (12 - i / 3) end
  end
  return ("%o"):format(mode)
end

---@param name string
---@param strip integer
---@return string
local function path_of(name, strip)
  local parts = native.internal("front/text").words(name, "[^/]+")
  local path = ""
  for i = strip + 1, #parts do path = parts[i] == "." and path or path .. "/" .. parts[i] end
  return path
end

---@param name string
---@param letters string  "rwsr-xr-x"
---@param ids string  "UID/GID"
function Members:note_privileges(name, letters, ids)
  local uid, gid = ids:match("^(.*)/(.*)$")
  if letters:find("^..[sS]") and uid ~= "0" then
    table.insert(self.privileged, { name = name, bit = "setuid", id = uid, option = "owner" })
  end
  if letters:find("^.....s") and gid ~= "0" then
    table.insert(self.privileged, { name = name, bit = "setgid", id = gid, option = "group" })
  end
end

---@param listing string  of tar_check.lua
---@param strip integer
function Members:parse(listing, strip)
  local occurrences, entries = {}, self.entries
  listing = listing:gsub("\\.", { ["\\\\"] = "\\134", ['\\"'] = "\\042" })
  local line = '\nblock %d+: (.)(%S+) +(%S+) +(%d+)[^"\n]*"([^"]*)"([^\n]*)'
  for kind, letters, ids, size, name, rest in listing:gmatch(line) do
    name, rest = unquoted(name), unquoted(rest:match('"(.*)"') or "")
    local path = path_of(name, strip)
    if kind == "-" and path ~= "" then self:note_privileges(name, letters, ids) end
    occurrences[name] = (occurrences[name] or 0) + 1
    entries[path] = kind == "h" and entries[path_of(rest, strip)] or { type = TYPES[kind], mode = mode_of(letters),
      size = tonumber(size), name = name, occurrence = occurrences[name], detail = kind == "l" and rest or nil }
    self.links[path] = entries[path].type == "link" and entries[path].detail or nil
    for slash in path:gmatch(".()/") do
      local parent = path:sub(1, slash - 1)
      entries[parent] = entries[parent] or { type = "directory", mode = "755" }
    end
  end
end

---@param entry table  of a file
function Members:read(entry)
  if entry.detail then return end
  local here, is_small = self.file.host or Target.new(native.globals.require("local"), {}), entry.size <= states.SMALL
  local output = source.examine(self.file, { script = scripts.EXTRACT, what = "read " .. self.file.path,
    args = { "tar member", entry.name, tostring(entry.occurrence), is_small and "cat" or "sha256sum" },
    timeout = self.timeout })
  if is_small and #output ~= entry.size then
    here:fail("ensure.archive", "read " .. self.file.path, ('tar did not extract the member "%s"'):format(entry.name))
  end
  entry.content, entry.detail = is_small and output or nil, is_small and native.sha256(output) or output:match("^%x+")
end

--- The state of a path in the directory, without its owner.
---@param path string  begins with "/"
---@return ensure.State
function Members:state(path)
  local entry = self.entries[path]
  if not entry then return { type = "absent" } end
  if entry.type == "file" then self:read(entry) end
  local state = { type = entry.type, mode = entry.mode, detail = entry.detail, content = entry.content }
  if entry.type ~= "directory" then return state end
  state.names = ""
  for other in pairs(self.entries) do
    if other:match("^(.*)/") == path then state.names = state.names .. other:sub(#path + 2) .. "\n" end
  end
  state.holds = state.names == "" and "empty" or nil
  return state
end

--- The deepest directory above the path; "" is the unpacked directory itself.
---@param path string
---@return string
function Members:top(path)
  repeat path = path:match("^(.*)/") until path == "" or (self.entries[path] or {}).type == "directory"
  return path
end

---@param file ensure.Source  a tar archive
---@param listing string
---@param strip integer
---@param sha256 string  of the step's source
---@param timeout number
---@return ensure.Members
return function(file, listing, strip, sha256, timeout)
  local self = setmetatable({ entries = {}, links = {}, privileged = {}, file = file, timeout = timeout }, Members)
  self:parse(listing, strip)
  local marker = sha256 .. " " .. strip .. "\n"
  self.entries["/.opshost-archive"] = { type = "file", mode = "644", content = marker, detail = native.sha256(marker) }
  return self
end
