-- The key by which a call is found in a recording: its handle, its function and its arguments, without what may differ
-- between two runs or two machines.
local native = ...

local codec = native.internal("test/seam/codec")

local keys = {}

--- Options that change neither the effect of a call nor its answer.
local IGNORED = {}
for name in ([[
timeout connect_timeout session_timeout repeatable tracked on_line on_progress password passphrase as_user_password
]]):gmatch("%S+") do
  IGNORED[name] = true
end
--- The options of a `connect` that name its server. The others are credentials and local files.
local SERVER = { host = true, hosts = true, name = true, port = true, user = true, socket = true, via = true,
  database = true, chroot = true }

---@param form any
---@return any
local function without_secrets(form)
  if type(form) ~= "table" then return form end
  if form["$secret"] then return { ["$secret"] = true } end
  local copy = native.is_list(form) and codec.list {} or {}
  for key, item in next, form do copy[key] = without_secrets(item) end
  if form["$handle"] then copy.alias = nil end
  return copy
end

--- The arguments as a recording has them.
---@param call test.Call
---@return any[]
function keys.arguments(call)
  local info = native.internal("test/seam/declared")(call.module)[call.call]
  local arguments = without_secrets(call.args)
  for i, form in ipairs(arguments) do
    local param = info.params[i] or { type = {} }
    if (param.type.element or param.type).kind == "record" and type(form) == "table" and form[1] == nil then
      for name in next, form do
        if IGNORED[name] or call.call:find("%.connect$") and not SERVER[name] then form[name] = nil end
      end
      if next(form) == nil then arguments[i] = { ["$nil"] = true } end
    end
    local is_private = call.sensitive and param.name ~= "path" and not call.call:find("%.connect$")
    if is_private or call.call == "zk.lock_enter" and param.name == "owner" then
      arguments[i] = { ["$secret"] = true }
    end
  end
  while type(arguments[#arguments]) == "table" and arguments[#arguments]["$nil"] do arguments[#arguments] = nil end
  return arguments
end

local DAY = 86400

---@param call test.Call
---@param arguments any[] from keys.arguments
---@param epoch number when the recording began
---@return string
function keys.of(call, arguments, epoch)
  return ((call.on .. "\n" .. call.call .. "\n" .. codec.write(arguments))
    :gsub("%f[%d]%d%d%d%d%d%d%d%d%-%d%d%d%d%d%d%-%d%d%d", "<run>")
    :gsub("%d%d%d%d%-%d%d%-%d%dT%d%d:%d%d:[%d.]+Z", "<time>")
    :gsub("%f[%d]%d%d%d%d%d%d%d%d%d%d%f[%D]%.?%d*", function(number)
      return math.abs(tonumber(number) - epoch) < DAY and "<time>" or nil
    end)
    :gsub("( change )%d+>", "%1>"))
end

return keys
