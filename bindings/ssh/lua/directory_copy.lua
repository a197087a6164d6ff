-- `put` and `get` with recursive = true. A directory is copied by the calls for single directories and files, so plans,
-- saved plans and journals have each entry, and a resume may repeat the whole copy.
local native = ...

local downloads = native.internal("plan/downloads")
local into_directory = native.internal("ssh/into_directory")
local with_local_reads = native.internal("with_local_reads")

local MOST_ENTRIES = 100000
local DEFAULT_TIMEOUT = "1h"
local TYPES = { file = "a file", directory = "a directory", link = "a link" }

---@class ssh.CopySide  this machine or the host
---@field name string  for messages
---@field read fun(verb: string, path: string): any  stat, exists or list
---@field make_directory fun(path: string, mode: string)
---@field make_link fun(path: string, target: string, replaces: boolean)

---@class ssh.CopyEntry
---@field info table  FileInfo of the original
---@field from string
---@field to string
---@field existing table?  FileInfo of what is at `to`

---@param code string
---@param side ssh.CopySide
---@param text string
local function fail(code, side, text) error(native.new_error(code, side.name .. ": " .. text), 0) end

---@param directory string
---@param name string
---@return string
local function inside(directory, name) return directory .. (directory:find("/$") and "" or "/") .. name end

---@param value any
---@return any
local function known(value)
  native.stop_if_unknown(value)
  return value
end

---@return ssh.CopySide
local function this_machine()
  local machine, hidden = native.globals.require("local"), native.hidden("ssh")
  return {
    name = "this machine",
    read = function(verb, path) return known(with_local_reads(machine[verb], path)) end,
    make_directory = hidden.make_local_directory,
    make_link = function(path, target, replaces)
      if replaces then downloads.refuse_if_observe_only("Host:get", path) end
      hidden.make_local_link(path, target)
    end,
  }
end

---@param host any
---@param options table
---@return ssh.CopySide
local function remote(host, options)
  ---@param more table
  ---@return table
  local function as_user(more)
    more.as_user, more.as_user_password = options.as_user, options.as_user_password
    return more
  end
  return {
    name = tostring(host):match("^<(.*)>$") or tostring(host),
    read = function(verb, path) return known(host[verb](host, path, as_user {})) end,
    make_directory = function(path, mode) host:mkdir(path, as_user { mode = mode }) end,
    make_link = function(path, target)
      host:run({ "ln", "-sfn", "--", target, path }, as_user { repeatable = true, tracked = false })
    end,
  }
end

--- The entries of a directory. A server may send any bytes as a name, such as "../x", or one name twice.
---@param side ssh.CopySide
---@param directory string
---@return table[]
local function checked_list(side, directory)
  local list, seen = side.read("list", directory), {}
  for _, info in ipairs(list) do
    local name = info.name
    if info.path ~= inside(directory, name) or name:find("[/%z]") or name:find("^%.?%.?$") or seen[name] then
      fail("ssh.protocol", side, ("the list of %s has the invalid or repeated entry %s; nothing was copied")
        :format(native.describe(directory), native.describe(info.path)))
    end
    seen[name] = true
  end
  return list
end

--- Refuses an entry that would replace another type. This includes a link, which could lead out of the target.
---@param entry ssh.CopyEntry
---@param target ssh.CopySide
local function check_type(entry, target)
  local existing = entry.existing
  if not existing or existing.type == entry.info.type then return end
  fail("ssh.wrong_type", target, ("%s is %s, but its original is %s; nothing was copied: delete it, or choose another"
    .. " target"):format(native.describe(entry.to), TYPES[existing.type] or "a special file", TYPES[entry.info.type]))
end

--- Reads both trees before the first change. Each directory comes before its entries.
---@param root ssh.CopyEntry
---@param source ssh.CopySide
---@param target ssh.CopySide
---@return ssh.CopyEntry[]
local function survey(root, source, target)
  local entries = { root }
  for _, entry in ipairs(entries) do
    check_type(entry, target)
    if entry.info.type == "directory" then
      local existing = {}
      for _, info in ipairs(entry.existing and target.read("list", entry.to) or {}) do existing[info.name] = info end
      for _, info in ipairs(checked_list(source, entry.from)) do
        if not TYPES[info.type] then
          native.warn(("%s: %s is not copied, because its type is %s"):format(source.name, native.describe(info.path),
            info.type))
        elseif info.type == "link" and not info.target then
          fail("ssh.file", source, "cannot read the link " .. native.describe(info.path) .. "; nothing was copied")
        else
          entries[#entries + 1] =
            { info = info, from = info.path, to = inside(entry.to, info.name), existing = existing[info.name] }
        end
      end
    end
    if #entries > MOST_ENTRIES then
      fail("ssh.too_large", source, ("%s has more than %d entries; copy an archive of it")
        :format(native.describe(root.from), MOST_ENTRIES))
    end
  end
  return entries
end

--- Without setuid, setgid and sticky, like a file's. The owner may always write, or a second copy would fail.
---@param mode string
---@return string
local function directory_mode(mode) return "07" .. mode:sub(-2) end

---@param options table
---@param recursive true?  makes `get` refuse a link as the file's target
---@param on_progress function?
---@return table
local function for_one_file(options, recursive, on_progress)
  local copy = {}
  for name, value in pairs(options) do copy[name] = value end
  copy.recursive, copy.on_progress = recursive, on_progress
  return copy
end

---@param entries ssh.CopyEntry[]
---@param target ssh.CopySide
---@param copy_file fun(from: string, to: string, options: table): any
---@param options table
---@param is_download boolean
---@return integer  the number of bytes
local function copy_entries(entries, target, copy_file, options, is_download)
  local total, copied = 0, 0
  for _, entry in ipairs(entries) do total = total + (entry.info.type == "file" and entry.info.size or 0) end
  local function on_progress(done) options.on_progress(copied + done, total) end
  local file_options =
    into_directory.exact(for_one_file(options, is_download or nil, options.on_progress and on_progress))
  for _, entry in ipairs(entries) do
    if entry.info.type == "directory" and not entry.existing then
      target.make_directory(entry.to, directory_mode(entry.info.mode))
    elseif entry.info.type == "file" then
      local result = copy_file(entry.from, entry.to, file_options)
      copied = copied + (native.is_unknown(result) and entry.info.size or result.size)
    end
  end
  -- Links come last, so that nothing is written through them, even where "a" and "A" are one name.
  for _, entry in ipairs(entries) do
    if entry.info.type == "link" and not (entry.existing and entry.existing.target == entry.info.target) then
      target.make_link(entry.to, entry.info.target, entry.existing ~= nil)
    end
  end
  return copied
end

---@param method function  put or get, for one file
---@param is_download boolean
---@return function
local function with_directories(method, is_download)
  return function(host, ...)
    local from, to, options = ...
    if type(options) ~= "table" or native.is_unknown(options) or options.recursive ~= true then
      return method(host, ...)
    end
    -- The method reports invalid arguments.
    if type(known(from)) ~= "string" or type(known(to)) ~= "string" then return method(host, ...) end
    local source, target = this_machine(), remote(host, options)
    if is_download then source, target = target, source end
    local info = source.read("exists", from)
    if not info or info.type ~= "directory" then
      return method(host, from, to, for_one_file(options, nil, options.on_progress))
    end
    if is_download and downloads.plans_directory(host, from, to) then return native.unknown("the download " .. to) end
    local ops = native.globals.require("ops")
    local began = ops.now()
    local size = ops.deadline(options.timeout or DEFAULT_TIMEOUT, function()
      local root = { info = info, from = from, to = to, existing = target.read("exists", to) }
      -- Not `method` for uploads: the run of a saved plan wraps `put` later, to compare the diff of each file.
      local function copy_file(...) return (is_download and method or host.put)(host, ...) end
      return copy_entries(survey(root, source, target), target, copy_file, options, is_download)
    end)
    if native.is_plan() and not is_download then return native.unknown("the copy of " .. from) end
    return { size = size, duration = ops.now() - began }
  end
end

---@param methods table  of Host
return function(methods)
  methods.put = with_directories(methods.put, false)
  methods.get = with_directories(methods.get, true)
end
