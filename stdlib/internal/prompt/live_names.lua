-- Names that only a server knows, for completion at the prompt: containers, nodes, files, tables. A server that does
-- not answer in time completes nothing.
local native = ...

local waiting = native.internal("waiting")

local raw_pcall, raw_error = native.pcall, error

local LONGEST = 0.25

local function name_of(item)
  if type(item) == "table" then item = rawget(item, "name") end
  return type(item) == "string" and item or nil
end

-- Each returns the names and the part of the text that they go on from.
local look = {}

--- The elements of a list: engine:containers() for engine:container("...").
function look.list(list, typed)
  local names = {}
  for _, item in ipairs(list()) do names[#names + 1] = name_of(item) end
  return names, typed
end

--- What is in a folder: files, nodes of ZooKeeper.
function look.folder(list, typed)
  local folder, rest = typed:match("^(.*/)([^/]*)$")
  local place = not folder and "." or folder == "/" and folder or folder:sub(1, -2)
  local names = {}
  for _, item in ipairs(list(place)) do
    local is_folder = type(item) == "table" and rawget(item, "type") == "directory"
    names[#names + 1] = name_of(item) .. (is_folder and "/" or "")
  end
  return names, rest or typed
end

local BEFORE_TABLE = {
  from = true, join = true, into = true, update = true, table = true, describe = true, desc = true,
}

--- The tables of a database, where SQL names one.
function look.tables(query, typed)
  local before, path = typed:match("^(.-)([%w_$.]*)$")
  if not BEFORE_TABLE[(before:match("(%a+)%s+[`\"]?$") or ""):lower()] then return {}, "" end
  local schema, rest = path:match("^(.*)%.([^.]*)$")
  local rows = query("SELECT table_name AS name FROM information_schema.tables "
    .. "WHERE table_schema = COALESCE(?, DATABASE()) ORDER BY 1 LIMIT 1000", { schema or native.null })
  if #rows == 0 and not schema then
    rows = query("SELECT schema_name AS name FROM information_schema.schemata ORDER BY 1", {})
  end
  return look.list(function() return rows end, rest or path)
end

--- `owner` is a handle, or the name of a module; `name` is its function that knows the names. Returns the names, and
--- what they go on from.
return function(kind, owner, name, typed)
  local is_module = type(owner) == "string"
  if is_module then owner = native.globals.require(owner) end
  local function ask(...)
    if is_module then return owner[name](...) end
    return owner[name](owner, ...)
  end
  local ok, names, rest = raw_pcall(waiting.deadline, LONGEST, look[kind], ask, typed)
  if ok then return names, rest end
  if native.is_stop(names) then raw_error(names, 0) end
  return {}, ""
end
