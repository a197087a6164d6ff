-- The files of a library that are not Lua, and the commit of its checkout.
local native = ...

local registry = native.internal("library/registry")
local text = native.internal("front/text")
local with_local_reads = native.internal("with_local_reads")

local files = {}

--- Bundles and fleets take these directories of a library along.
files.DIRECTORIES = { "templates", "files" }

--- The directories with the library's name, in the order of the search.
---@param library library.Library
---@return string[] directories  up to its own
---@return string[] ignored  those after it
local function directories_of(library)
  local directories, ignored = {}, {}
  local list = directories
  for _, folder in ipairs(native.searched_folders(true)) do
    list[#list + 1] = native.absolute_path(folder .. "/" .. library.name)
    if folder == library.folder then list = ignored end
  end
  return directories, ignored
end

--- The library's own file; nil: it has none.
---@param library library.Library
---@param relative string
---@return string?  absolute
function files.original(library, relative)
  if library.folder == "" then return native.unpack_built_in(library.name .. "/" .. relative) end
  local path = native.absolute_path(("%s/%s/%s"):format(library.folder, library.name, relative))
  return native.path_exists(path) and path or nil
end

local warned = {}

--- The first file of that path in the script folders.
---@param library library.Library
---@param relative string
---@return string?  absolute
local function find_on_disk(library, relative)
  local directories, ignored = directories_of(library)
  for _, directory in ipairs(ignored) do
    local path = directory .. "/" .. relative
    if not warned[path] and native.path_exists(path) and not text.find(directories, directory) then
      warned[path] = true
      native.warn(native.printable(path) .. " is not used, because the library's own directory is searched first; list"
        .. " its script folder before that one")
    end
  end
  for _, directory in ipairs(directories) do
    if native.path_exists(directory .. "/" .. relative) then return directory .. "/" .. relative end
  end
  return nil
end

--- As for modules, a site's file with the same path replaces that of the library. nil: there is neither.
---@param library library.Library
---@param relative string
---@return string?  absolute
function files.find(library, relative) return find_on_disk(library, relative) or files.original(library, relative) end

---@param library library.Library
---@param relative string
---@return string  absolute
function files.path(library, relative)
  if relative == "" or relative:find("^/") or relative:find("%c") or ("/" .. relative .. "/"):find("/%.%./") then
    error(native.new_error("usage.argument", ('Library:path takes a path inside the library, such as'
      .. ' "templates/NAME"; got %s'):format(native.describe(relative))), 0)
  end
  return files.find(library, relative)
    or registry.fail(library, "the library %s has no file %s", library.name, relative)
end

--- A built-in file is not unpacked, because a user who only observes may be unable to write the state folder.
---@param library library.Library
---@param relative string
---@return string
function files.read(library, relative)
  local is_built_in = library.folder == "" and not find_on_disk(library, relative)
  return is_built_in and native.built_in_text(library.name .. "/" .. relative)
    or with_local_reads(native.globals.require("local").read_file, files.path(library, relative))
end

--- The files in templates/ and files/ of the library and of the site's directories for it.
---@param library library.Library
---@return { path: string, relative: string }[]
function files.list(library)
  local machine, found = native.globals.require("local"), {}
  local function add_below(directory, name)
    if not native.path_exists(directory .. "/" .. name) then return end
    for _, entry in ipairs(with_local_reads(machine.list, directory .. "/" .. name .. "/", { recursive = true })) do
      local relative = name .. "/" .. entry.name
      local info = not relative:find("/%.[^/]*%.base$")
        and with_local_reads(machine.exists, directory .. "/" .. relative)
      if info and info.type == "file" then
        found[#found + 1] = { path = directory .. "/" .. relative, relative = relative }
      end
    end
  end
  for _, directory in ipairs((directories_of(library))) do
    for _, name in ipairs(files.DIRECTORIES) do add_below(directory, name) end
  end
  return found
end

---@param path string
---@return string?  nil: it is missing, a directory or unreadable
local function text_of(path)
  local ok, result = native.pcall(native.text_if_exists, path)
  if not ok and native.is_stop(result) then error(result, 0) end
  return ok and result or nil
end

---@param base string
---@param path string
---@return string
local function relative_to(base, path) return path:find("^/") and path or base .. "/" .. path end

--- In a submodule and in a linked work tree, .git is a file that names the repository.
---@param git string  the path of .git
---@return string?
local function head_of(git)
  local linked = (text_of(git) or ""):match("^gitdir: ([^\r\n]+)")
  if linked then git = relative_to(git:match("^(.*)/"), linked) end
  local head = text_of(git .. "/HEAD") or ""
  local ref = head:match("^ref: (%S+)")
  if not ref then return head:match("^%x+") end
  local common = relative_to(git, (text_of(git .. "/commondir") or "."):match("[^\r\n]*"))
  for commit, name in (text_of(common .. "/packed-refs") or ""):gmatch("(%x+) (%S+)") do
    if name == ref then head = commit end
  end
  return (text_of(common .. "/" .. ref) or head):match("^%x+%f[%W]")
end

--- The commit that is checked out around the library. The files are read directly, because git may not be installed,
--- and would run the hooks and helpers of that repository's configuration.
---@param library library.Library
---@return string?
function files.commit(library)
  local directory = library.folder ~= "" and native.absolute_path(library.file):match("^(.+)/")
  while directory do
    if native.path_exists(directory .. "/.git") then return head_of(directory .. "/.git") end
    directory = directory:match("^(.+)/")
  end
end

--- What a journal records of a library.
---@param library library.Library
---@return { name: string, version: string, commit: string?, directory: string? }
function files.identity(library)
  return { name = library.name, version = library.definition.version, commit = files.commit(library),
    directory = library.folder ~= "" and native.absolute_path(library.file):match("^(.+)/") or nil }
end

return files
