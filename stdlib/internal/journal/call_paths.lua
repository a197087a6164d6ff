-- The files and ZooKeeper nodes that a call of a step's function reads or writes.
local native = ...

local command_paths = native.internal("journal/command_paths")
local effects = native.internal("journal/effects")
local file_effects = native.internal("file_effects")
local text = native.internal("front/text")

-- In a plan, `type` tells the future type of an unknown value.
local type = native.raw_type

local call_paths = {}

--- A `file` identifies a path on a machine, in any process.
---@class procedure.Access
---@field machine any  a handle, or the module `local`
---@field owner "local"|"Host"|"Container"|"Pod"|"Client"
---@field target string  as in procedure.Effect
---@field options table  those that another read of the path needs, such as `as_user`
---@field reads "content"|"checksum"|"existence"|"download"|"command"|"test"|nil
---@field is_command boolean?
---@field files table<string, string>  the path of each file that it may name
---@field writes procedure.PathWrite[]

--- action -> the field `reads`
local READS = { read = "content", checksum = "checksum", stat = "existence", download = "download" }

---@param value any
---@return boolean
local function is_table(value) return type(value) == "table" and not native.is_unknown(value) end

---@param value any
---@return string?
local function text_in(value)
  if native.is_unknown(value) then return nil end
  return type(value) == "string" and value or type(value) == "userdata" and native.reveal(value) or nil
end

---@param target string
---@param path string
---@param cwd string?  of a command
---@return string
function call_paths.file(target, path, cwd)
  if cwd and not path:find("^/") then path = cwd .. "/" .. path end
  return effects.machine_of(target) .. "\0" .. effects.normalized(target, path):gsub("^%./", "")
end

---@param command any  a list of words, or an ops.shell
---@return string[]
local function argv_of(command)
  if native.is_unknown(command) then return {} end
  if type(command) == "userdata" then return { "sh", "-c", tostring(command):match("^<ops%.shell (.*)>$") } end
  return text.map(is_table(command) and command or {}, function(word) return text_in(word) or "" end)
end

--- The paths and the writes of a call, before their files are known.
---@param access procedure.Access
---@param declared file_effects.Effect
---@param arguments any[]  without the handle
---@return string[]
local function describe(access, declared, arguments)
  local action, first, second = declared.action, arguments[1], arguments[2]
  if action == "run" or action == "query" then
    local argv = argv_of(first)
    local found = command_paths.of(argv, is_table(second) and text_in(rawget(second, "stdin")) or nil)
    access.is_command, access.writes = true, found.writes
    access.reads = (argv[1] == "test" or argv[1] == "[") and "test" or "command"
    return found.words
  end
  if action == "transaction" then
    local paths = {}
    for _, step in ipairs(is_table(first) and first or {}) do
      -- Each operation is named after the method that does the same.
      local op = is_table(step) and step.op ~= "check" and text_in(step.path) and tostring(step.op)
      text.append(paths, op and describe(access, file_effects.of("Client:" .. op), { step.path, step.data }) or {})
    end
    return paths
  end
  local path, source = text_in(arguments[declared.path or 1]), declared.source and text_in(arguments[declared.source])
  if action == "rename" then
    access.writes = path and source and { { path = path, source = source }, { path = source, deletes = true } } or {}
    return source and { source, path } or {}
  end
  if not path then return {} end
  access.reads = READS[action]
  if action == "write" or action == "upload" or action == "set_node" then
    table.insert(access.writes, { path = path, source = source, content = text_in(arguments[declared.content]) })
  elseif action == "delete" then
    table.insert(access.writes, { path = path, deletes = true })
  end
  return { path }
end

---@param name string  of the function
---@param arguments table  with the field `n`
---@return procedure.Access?  nil: it does not work on paths
function call_paths.of(name, arguments)
  local declared, owner = file_effects.of(name), name:match("^%a+")
  local action = declared.action
  local is_local = owner == "local"
  if not action or not is_local and native.is_unknown(arguments[1]) then return nil end
  local target = is_local and "local" or tostring(arguments[1]):gsub("0x%x+", "")
  -- The module `http` has a Client, too.
  if owner == "Client" and not text.starts(target, "<ensemble ") then return nil end
  local options = is_table(arguments[arguments.n]) and arguments[arguments.n] or {}
  local access = { machine = is_local and native.globals.require("local") or arguments[1], target = target,
    owner = owner == "Object" and "Pod" or owner, files = {}, writes = {}, options = {} }
  for _, option in ipairs(is_local and {} or { "as_user", "as_user_password", "container" }) do
    access.options[option] = rawget(options, option)
  end
  local cwd = text_in(rawget(options, "cwd"))
  for _, path in ipairs(describe(access, declared, { unpack(arguments, is_local and 1 or 2, arguments.n) })) do
    if path ~= "" then access.files[call_paths.file(target, path, cwd)] = path end
  end
  access.writes = text.map(access.writes, function(write) return write.path ~= "" and write.source ~= "" and write end)
  for _, write in ipairs(access.writes) do
    write.file = call_paths.file(target, write.path, cwd)
    write.source_file = write.source and call_paths.file(action == "upload" and "local" or target, write.source, cwd)
    if write.source then access.files[write.source_file] = write.source end
  end
  return access
end

--- The path with which the machine finds a file, whatever the `cwd` of a command was.
---@param file string
---@return string
function call_paths.path_of(file) return (file:match("%z(.*)")) end

--- True if the write replaces or deletes the file, or a directory above it.
---@param write procedure.PathWrite
---@param file string
---@return boolean
function call_paths.covers(write, file)
  return write.file == file or write.deletes == true and text.starts(file, write.file .. "/")
end

--- True if the call names the file, or a directory above it.
---@param access procedure.Access?
---@param file string
---@return boolean
function call_paths.names(access, file)
  for named in pairs(access and access.files or {}) do
    if named == file or text.starts(file, named .. "/") then return true end
  end
  return false
end

return call_paths
