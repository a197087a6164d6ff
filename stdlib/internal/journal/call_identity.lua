-- What makes two calls of a step's function the same change.
local native = ...

local digest = native.internal("inputs/digest")
local script_state = native.internal("journal/script_state")

local call_identity = {}

--- Options that do not alter what a call changes.
local IGNORED_OPTIONS = { timeout = true, grace = true, repeatable = true, as_user_password = true }

--- What the journal keeps of a call. It has `plain`, or else `digest` and `digest_by`; neither if there is no key.
---@class procedure.CallIdentity
---@field called string
---@field plain string?  the SHA-256 of a call without secrets
---@field digest string?  a keyed one, which allows no guessing
---@field digest_by string?  the id of that key

--- The variables of a callback distinguish the rounds of a loop, whose other arguments may be equal.
---@param fn function
---@return table<string, any>
local function variables_of(fn)
  local variables = {}
  for i = 1, native.get_info(fn, "u").nups do
    local name, value = native.get_upvalue(fn, i)
    if type(value) ~= "function" and (type(value) ~= "table" or native.internal("shapes").is_data(value)) then
      variables[name] = value
    end
  end
  return variables
end

---@param options table
---@return table?
local function without_ignored(options)
  local kept = {}
  for name, value in pairs(options) do
    if not IGNORED_OPTIONS[name] and type(value) ~= "function" then kept[name] = value end
  end
  return next(kept) ~= nil and kept or nil
end

--- The call as data. Handles and modules are known by their names.
---@param name string
---@param arguments table  with the field `n`
---@return string[] handles
---@return any[] values
---@return boolean has_callback
local function data_of(name, arguments)
  local handles, values, has_callback = { name }, {}, false
  for i = 1, arguments.n do
    local value = arguments[i]
    if value ~= nil and rawequal(value, native.globals.package.loaded["local"]) then
      handles[#handles + 1] = "this machine"
    elseif type(value) == "userdata" and not native.reveal(value) and not rawequal(value, native.null) then
      handles[#handles + 1] = tostring(value):gsub("0x%x+", "")
    elseif type(value) == "function" then
      values[#values + 1], has_callback = variables_of(value), true
    elseif i == arguments.n and type(value) == "table" and value[1] == nil then
      values[#values + 1] = without_ignored(value)
    else
      values[#values + 1] = value
    end
  end
  return handles, values, has_callback
end

---@param name string
---@param arguments table  with the field `n`
---@return procedure.CallIdentity
function call_identity.of(name, arguments)
  local handles, values, has_callback = data_of(name, arguments)
  if not has_callback and not native.in_sensitive_step() then
    local masked = native.masked_arguments(handles) .. native.masked_arguments(values)
    if not masked:find("***", 1, true) then return { called = name, plain = native.sha256(masked) } end
  end
  return { called = name, digest = digest.of { handles, values }, digest_by = digest.key_id() }
end

--- The functions of the script among the arguments and options.
---@param arguments table
---@return function[]
function call_identity.callbacks_of(arguments)
  local callbacks = {}
  local function add(value)
    if type(value) == "function" and script_state.is_of_script(value) then callbacks[#callbacks + 1] = value end
  end
  for i = 1, arguments.n do add(arguments[i]) end
  local options = arguments[arguments.n]
  for _, value in next, type(options) == "table" and not getmetatable(options) and options or {} do add(value) end
  return callbacks
end

--- Equal for equal reads; nil: the run has no key.
---@param name string
---@param arguments table  with the field `n`
---@return string?
function call_identity.key_of(name, arguments)
  local handles, values = data_of(name, arguments)
  return digest.of { handles, values }
end

--- A call for the operator, masked as in the journal.
---@param name string
---@param arguments table  with the field `n`
---@return string
function call_identity.text_of(name, arguments)
  local handles, values, has_callback = data_of(name, arguments)
  if has_callback or native.in_sensitive_step() then return name .. " with other arguments" end
  -- A later argument may be the content of a file.
  local shown = native.short_value(native.parse_json(native.masked_arguments(values, name))[1])
  return ("%s(%s%s)%s"):format(name, values[1] and shown or "", values[2] and ", ..." or "",
    handles[2] and " on " .. handles[2] or "")
end

--- nil: they cannot be compared, because the key of the earlier one is missing.
---@param earlier procedure.CallIdentity
---@param now procedure.CallIdentity
---@return boolean?
function call_identity.is_same(earlier, now)
  if earlier.called ~= now.called then return false end
  if earlier.plain or now.plain then return earlier.plain == now.plain end
  if not earlier.digest or earlier.digest_by ~= now.digest_by then return nil end
  return earlier.digest == now.digest
end

return call_identity
