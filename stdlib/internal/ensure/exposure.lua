-- Refuses a write that would leave a secret in a file that everybody can read. It never changes the mode instead,
-- because that could lock out the service that reads the file.
local native = ...

local classifier = native.internal("secrets/classifier")
local place = native.internal("place")
local step_kind = native.internal("step_kind")

local exposure = {}

--- True in an undo or a clean-up, which must be able to restore any earlier state.
---@return boolean
function exposure.is_exempt() return step_kind.reverts(native.step_path() or "") end

--- True if `new` has a private key that `old` lacks.
---@param new string
---@param old string?
---@return boolean
function exposure.adds_key(new, old)
  local positions = native.private_key_positions(new)
  for i = 1, #positions, 2 do
    if not (old or ""):find(new:sub(positions[i], positions[i + 1] - 1), 1, true) then return true end
  end
  return false
end

---@param mode string  of the existing file
---@param has_option boolean  the option `mode` would change it
---@return string
function exposure.reason(mode, has_option)
  return ("it would get a secret, but everybody can read it (mode %04d); %s"):format(tonumber(mode), has_option
    and 'give `mode`, such as "0600" or "0640" with its `group`, or run `chmod o-r` on the file'
    or "run `chmod o-r` on the file first")
end

--- The mode of the file and a function that reads it; nil: it is missing, or the write will report the error.
---@param at any
---@param path string
---@param options table
---@return string?
---@return (fun(): string)?
local function inspect(at, path, options)
  if tostring(getmetatable(at)) == "Pod" then
    local how = { container = options.container, timeout = options.timeout }
    local found = at:read({ "sh", "-c", 'stat -L -c %a -- "$1" 2>/dev/null || :', "sh", path }, how)
    return found.stdout:match("^%d+"), function() return at:read_file(path, how) end
  end
  local access = { options.as_user ~= nil and { as_user = options.as_user, as_user_password = options.as_user_password }
    or nil }
  local info = place.call(at, "exists", path, unpack(access))
  return info and info.type == "file" and info.mode or nil,
    function() return place.call(at, "read_file", path, unpack(access)) end
end

--- The mode of the file if the write exposes a secret that is not there yet.
---@param at any
---@param path string
---@param content any
---@param options table
---@return string?
local function public_mode(at, path, content, options)
  local mode, read = inspect(at, path, options)
  local planned = native.is_plan() and native.internal("plan/texts").find(at, path, options)
  mode = planned and planned.mode or mode
  if not mode or not read or classifier.is_private(mode) then return nil end
  local secret = native.reveal(content)
  local ok, old = native.pcall(read)
  if not ok and native.is_stop(old) then error(old, 0) end
  old = ok and old or nil
  return (secret and secret ~= old or not secret and exposure.adds_key(content, old)) and mode or nil
end

--- As `public_mode`. The reads are not the script's, so a step does not record them, and a plan stays exact.
---@param ... any
---@return string?
local function probe(...)
  native.internal("with_local_reads")
  local fiber, own, is_plan = native.fiber(), native.reads_own_files, native.is_plan()
  local was_reading = own[fiber]
  own[fiber] = true
  native.push_scope(is_plan and { watched = true, filled = { "preview" } } or {})
  local ok, result = native.pcall(public_mode, ...)
  -- An earlier change of the plan may be the chmod.
  local is_stale = is_plan and native.stale_read(native.look())
  native.pop_scope()
  own[fiber] = was_reading
  if ok then return not is_stale and result or nil end
  -- A plan continues without a target that does not answer, or does not exist yet.
  if not is_plan or not native.is_error(result) or native.is_stop(result) and result.code ~= "plan.unknown" then
    error(result, 0)
  end
end

--- Call it before `write_file` or `append_file` with a secret or a private key.
---@param verb "write"|"append"
---@param at any  the module `local`, a host, a container or a pod
---@param path any
---@param content any
---@param options any
function exposure.check_write(verb, at, path, content, options)
  if native.is_unknown(at) or native.is_unknown(path) or native.is_unknown(options) then return end
  options = options or {}
  if type(path) ~= "string" or type(options) ~= "table" or exposure.is_exempt() then return end
  -- An append keeps the mode of the file, so only a public `mode` is a decision for that.
  if options.mode and (verb == "write" or type(options.mode) ~= "string" or not classifier.is_private(options.mode))
  then
    return
  end
  local mode = probe(at, path, content, options)
  if not mode then return end
  local where = type(at) ~= "table" and tostring(at):sub(2, -2) or nil
  local failure = native.new_error("secret.exposed", ("cannot write %s%s: %s"):format(path, where and " on " .. where
    or "", exposure.reason(mode, verb == "write" and tostring(getmetatable(at)) ~= "Pod")))
  native.locate(failure)
  error(failure, 0)
end

return exposure
