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
    local is_options = (param.type.element or param.type).kind == "record" and type(form) == "table" and form[1] == nil
    if is_options then
      for name in next, form do
        if IGNORED[name] or call.call:find("%.connect$") and not SERVER[name] then form[name] = nil end
      end
      if next(form) == nil then arguments[i] = { ["$nil"] = true } end
    end
    local is_about_file = param.name == "path" or is_options and info.params[1].name == "path" and call.module ~= "k8s"
    local is_private = call.sensitive and not is_about_file and not call.call:find("%.connect$")
    if is_private or call.call == "zk.lock_enter" and param.name == "owner" then
      -- Like a journal, it keeps the name of a program.
      arguments[i] = { ["$secret"] = true,
        program = param.name == "command" and type(form) == "table" and form[1] or nil }
    end
  end
  while type(arguments[#arguments]) == "table" and arguments[#arguments]["$nil"] do arguments[#arguments] = nil end
  return arguments
end

local FILLED = { ["Container:recreate"] = '"keep_old":true', ["Object:set"] = '"lists":"merge"',
  ["Object:preview"] = '"lists":"merge"' }

--- Recordings up to 0.4.0 mark some reads: with a comment, as the name of a script, or with a last argument.
---@param key string
---@return string
local function without_marks(key)
  if not key:find("opshost[%a: ]* check") then return key end
  local shell = key:match('%[(%b""),"%-c",')
  return (key:gsub(" /%* position %*/", ""):gsub(" /%* opshost[%a: ]* check %*/", "")
    :gsub("# opshost: health check\\n", ""):gsub(',"opshost: health check"', shell and "," .. shell or ""))
end

local DAY = 86400
--- In seconds: how far the clock of a replay may be from that of its recording.
local DRIFT = 600

--- Times near the recording's are taken out of the key, and returned in seconds.
---@param call test.Call
---@param arguments any[] from keys.arguments
---@param epoch number when the recording began
---@return string key
---@return number[] times
function keys.of(call, arguments, epoch)
  local times = {}
  local take = function(seconds)
    if math.abs(seconds - epoch) >= DAY then return nil end
    times[#times + 1] = seconds
    return "<time>"
  end
  local key = without_marks(call.on .. "\n" .. call.call .. "\n" .. codec.write(arguments))
    :gsub("%f[%d]%d%d%d%d%d%d%d%d%-%d%d%d%d%d%d%-%d%d%d", "<run>")
    -- The name of a backup starts with the run's nonce (ensure/paths/backups.lua).
    :gsub("<run>/" .. ("%x"):rep(8) .. "(" .. ("%x"):rep(16) .. ")%f[%X]", "<run>/%1")
    :gsub("(%d%d%d%d%-%d%d%-%d%d)T(%d%d):(%d%d):[%d.]+Z", function(date, hour, minute)
      for midnight = epoch - epoch % DAY - DAY, epoch + DAY, DAY do
        if os.date("!%Y-%m-%d", midnight) == date then return take(midnight + hour * 3600 + minute * 60) end
      end
    end)
    -- A stamp in a file's name is in an unknown time zone, and a resume may make a later one.
    :gsub("%f[%d](20%d%d%d%d%d%d)%-%d%d%d%d%d%d%f[%D]", function(date)
      return date >= os.date("!%Y%m%d", epoch - DAY) and "<stamp>" or nil
    end)
    :gsub("%f[%d](%d%d%d%d%d%d%d%d%d%d)%f[%D]%.?%d*", function(number) return take(tonumber(number)) end)
    :gsub('"[^"]*/opshost%-download%-%w+/', '"<download>/')
    :gsub("( change )%d+>", "%1>")
  -- The bindings fill these options in, and older recordings lack them.
  local filled = FILLED[call.call]
  if filled then key = key:gsub("," .. filled, ""):gsub(filled .. ",?", ""):gsub(",?{}%]$", "]") end
  -- bindings/keepalived/lua/look.lua passes the program's path once it has seen it, so not at the start of a resume.
  if key:find('"sh","-s"', 1, true)
    and (arguments[2] or {}).stdin == native.internal("keepalived/look_script").TEXT then
    key = key:gsub('("%-s","%-%-",%b"",%b"",%b""),%b""', "%1", 1)
  end
  return key, times
end

---@param times number[]
---@param others number[]
---@return boolean
function keys.are_near(times, others)
  for i, time in ipairs(times) do
    if math.abs(time - (others[i] or 0)) > DRIFT then return false end
  end
  return true
end

--- A pattern in which a placeholder stands for one word; as a whole line, the value of one, or in quotes, also for
--- several.
---@param key string
---@return string
function keys.pattern(key)
  return "^" .. native.internal("test/values").as_pattern(key):gsub("([=:] ?)hidden%d%d+(%%\\n)", '%1[^"\\]+%2')
    :gsub('(%%")hidden%d%d+(%%[\\"])', '%1[^"\\]+%2'):gsub("(%%\\n)hidden%d%d+(%%\\n)", '%1[^"\\]+%2')
    :gsub("(%%[:'])hidden%d%d+(%%')", '%1[^"\\]+%2'):gsub("hidden%d%d+", '[^%%s"\\]+') .. "$"
end

return keys
