-- `put` and `get` of a file into an existing directory, as scp does. The target becomes the path of the file before the
-- call, so plans, saved plans, journals and tests all see that path.
local native = ...

local downloads = native.internal("plan/downloads")
local with_local_reads = native.internal("with_local_reads")

local into_directory = {}

--- The options of the uploads whose target is already the path of the file.
---@type table<table, true?>
local is_exact = setmetatable({}, { __mode = "k" })

--- The hosts that a plan has waited for in vain.
---@type table<any, true?>
local is_unreachable = setmetatable({}, { __mode = "k" })

local OF_CONNECTION = { ["ssh.auth"] = true, ["ssh.as_user"] = true, ["ssh.timeout"] = true }

--- Returns options with which `put` takes its target as it is.
---@param options table?
---@return table
function into_directory.exact(options)
  local copy = {}
  for name, value in pairs(options or {}) do copy[name] = value end
  is_exact[copy] = true
  return copy
end

--- nil: the method itself reports these arguments, or plans with them.
---@param from any
---@param to any
---@param options any
---@return string?
local function path_inside(from, to, options)
  if native.is_unknown(from) or native.is_unknown(to) or native.is_unknown(options) then return nil end
  if type(from) ~= "string" or type(to) ~= "string" or options ~= nil and type(options) ~= "table" then return nil end
  local name = from:match("[^/]*$")
  if name:find("^%.?%.?$") or not to:find("^[^~]") then return nil end
  return to:gsub("/*$", "/", 1) .. name
end

--- Reads for opshost itself: a step does not record the read, a plan stays exact, and a test needs no answer.
---@param exists function
---@param ... any
---@return boolean ok
---@return any  the result or the error
local function probe(exists, ...)
  native.push_scope(native.is_plan() and { watched = true, filled = { "preview" } } or {})
  local fiber, own = native.fiber(), native.reads_own_files
  local was_reading = own[fiber]
  own[fiber] = true
  local ok, result = native.pcall(native.internal("engine/probe").call, native.step_path(), exists, ...)
  own[fiber] = was_reading
  native.pop_scope()
  if not ok and native.is_stop(result) and result.code ~= "plan.unknown" then error(result, 0) end
  return ok, result
end

---@param path string
---@return boolean
local function names_directory(path) return path:find("/$") ~= nil or ("/" .. path):find("/%.%.?$") ~= nil end

---@param info any
---@return boolean
local function is_directory(info)
  return not native.is_unknown(info) and type(info) == "table" and info.type == "directory"
end

--- The local file that a download of `from` writes.
---@param from any
---@param to any
---@param options any
---@return any
function into_directory.local_target(from, to, options)
  local inside = path_inside(from, to, options)
  -- The copies of a directory and of a group choose the path of each file themselves.
  if not inside or options and options.recursive or downloads.of_groups[to] then return to end
  if names_directory(to) then return inside end
  local ok, info = probe(with_local_reads, native.globals.require("local").exists, to)
  return ok and is_directory(info) and inside or to
end

---@param host any
---@param to string
---@param inside string
---@param options table
---@return boolean
local function uploads_inside(host, to, inside, options)
  if names_directory(to) then return true end
  -- A resume repeats its earlier choice, because a later change of the step may have deleted the directory.
  -- `intercept` is set while the function of a step runs.
  local recorded = native.intercept and native.internal("engine/replay/calls").next_finished_arguments("Host:put")
  if recorded and (recorded[2] == to or recorded[2] == inside) then return recorded[2] == inside end
  if is_unreachable[host] then return false end
  local ok, result = probe(host.exists, host, to,
    { as_user = options.as_user, as_user_password = options.as_user_password })
  if ok then return is_directory(result) end
  -- The upload reports other errors itself. After these, it would wait again, or send a wrong password again.
  if native.is_error(result) and (result.retryable or OF_CONNECTION[result.code]) then
    -- A saved plan first has to refuse a host that it does not have.
    if not (native.is_plan() or native.internal("process/run").options.as_planned) then error(result, 0) end
    is_unreachable[host] = native.is_plan() or nil
  end
  return false
end

---@param methods table  of Host
function into_directory.add(methods)
  local put, get = methods.put, methods.get
  methods.put = function(...)
    local host, from, to, options = ...
    local inside = not native.is_unknown(host) and type(host) == "userdata" and path_inside(from, to, options)
    if not inside or options and is_exact[options] or not uploads_inside(host, to, inside, options or {}) then
      return put(...)
    end
    -- Not `put`: the run of a saved plan wraps the method later, to compare the diff of the file.
    return host:put(from, inside, into_directory.exact(options))
  end
  methods.get = function(...)
    local host, from, to, options = ...
    local target = into_directory.local_target(from, to, options)
    if rawequal(target, to) then return get(...) end
    return get(host, from, target, options)
  end
end

return into_directory
