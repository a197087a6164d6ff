-- Describes a call, in the same way for a test and for a recording.
local native = ...

local codec = native.internal("test/seam/codec")
local context = native.internal("test/seam/context")

-- Taken before a plan replaces it by one that tells the future type of an unknown value.
local type = type

---@class test.Call
---@field module string
---@field call string "Host:run"
---@field on string the name of the handle, or the module
---@field alias string? a shorter name of the handle: "mysql db1"
---@field args any[] in the codec's form
---@field part string
---@field in_group boolean?
---@field change boolean?
---@field branch string? of a change
---@field group_args any[]? in the `get` of a group: `args` with the local path that the script has named
---@field [string] any

local describe = {}

--- handle -> fields of its form
describe.handles = setmetatable({}, { __mode = "k" })
--- name of a handle -> its alias
describe.aliases = {}

---@param handle any
---@return string
function describe.name_of(handle)
  local known, text = describe.handles[handle], tostring(handle)
  return known and known.name or text:match("^<(.*)>$") or text
end

--- The form of an argument that is no data.
---@param value any
---@return table?
function describe.other(value)
  if type(value) == "table" then return nil end
  if type(value) ~= "userdata" then return { ["$function"] = true } end
  local text = native.reveal(value)
  if text then return { ["$secret"] = text } end
  local name = describe.name_of(value)
  return { ["$handle"] = tostring(getmetatable(value)), name = name, alias = describe.aliases[name],
    content = (describe.handles[value] or {}).content }
end

--- Makes the handles of Kubernetes manifests differ by what a plan shows of them.
---@param make function
---@return function
function describe.manifests(make)
  return function(content, shown, name)
    local manifest = make(content, shown, name)
    describe.handles[manifest] = { content = codec.encode(shown, describe.other) }
    return manifest
  end
end

--- Splits the arguments of a function into its handle, if it is a method, and the others.
---@param info table
---@param ... any
---@return any self
---@return table arguments with their number as `n`
function describe.split(info, ...)
  if info.owner then return (...), { n = math.max(select("#", ...) - 1, 0), select(2, ...) } end
  return nil, { n = select("#", ...), ... }
end

---@param info table
---@param self any
---@param arguments table
---@return test.Call
function describe.call(info, self, arguments)
  local here, step = context.current(), native.step_path()
  local call = { module = info.module, call = info.qualified, args = codec.list {}, part = step or here.part,
    on = info.owner and describe.name_of(self) or info.module, in_group = not step and here.in_group or nil,
    change = info.effect ~= "observe" or nil,
    sensitive = not here.in_guard and (here.sensitive or native.in_sensitive_step()) or nil }
  call.alias, call.branch = describe.aliases[call.on], call.change and here.branch
  local count = arguments.n
  while count > 0 and type(arguments[count]) == "nil" do count = count - 1 end
  for i = 1, count do
    call.args[i] = type(arguments[i]) == "nil" and { ["$nil"] = true } or codec.encode(arguments[i], describe.other)
  end
  -- Like a plan, a test knows the script of a ready step by its arguments (stdlib/internal/ensure/target.lua).
  local argv = call.args[1]
  if type(argv) == "table" and argv[1] == "sh" and argv[4] == "ops.ensure" and not here.own then
    call.args[1] = { "ops.ensure", unpack(argv, 6) }
    if argv[3] == native.internal("ensure/target").FROM_STDIN then
      local input = call.args[2].stdin["$secret"]:match("^[^\n]*\n(.+)$")
      call.args[2].stdin = input and { ["$secret"] = input }
    end
  end
  return call
end

return describe
