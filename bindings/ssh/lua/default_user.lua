-- `as_user` of ssh.connect: the default for all calls of that handle. Handles with other defaults share the connection.
local native = ...

local connections = native.internal("connections")
local default_timeout = native.internal("default_timeout")

--- method -> the position of its options, after self
local OPTIONS_AT = { read = 2, run = 2, read_file = 2, stat = 2, exists = 2, list = 2, checksum = 2, get = 3,
  write_file = 3, put = 3, mkdir = 2, temp = 1, chmod = 3, delete = 2, start_job = 3, job = 2, edit = 3 }

---@param method function
---@param position integer
---@return function
local function with_default(method, position)
  return function(self, ...)
    local user = connections[self] and connections[self].as_user
    if not user then return method(self, ...) end
    local arguments = { ... }
    local given = arguments[position]
    if type(given) == "nil" or type(given) == "table" then
      local options = { as_user = user }
      for name, value in pairs(given or {}) do options[name] = value end
      arguments[position] = default_timeout.pass_on(given, options)
    end
    return method(self, unpack(arguments, 1, math.max(position, select("#", ...))))
  end
end

local is_installed = false

local function install()
  is_installed = true
  local methods = native.methods("ssh", "Host")
  for name, position in pairs(OPTIONS_AT) do methods[name] = with_default(methods[name], position) end
end

---@param connect function
---@return function
return function(connect)
  return function(options, ...)
    local frames, kept = (native.frame() or 0) ~= 0 and native.internal("procedure/frame"), {}
    local host
    if frames and frames.is_left_out() then
      -- Every call is refused there, but a handle does not connect before its first use.
      host = frames.scoped({ uses = { ssh = "observe" } }, connect, options, ...)
    else
      host = connect(options, ...)
    end
    if type(host) ~= "userdata" then return host end  -- unknown in a plan
    for name, value in pairs(options) do kept[name] = value end
    -- Not the handle itself, which would stay open for one more cycle of the garbage collector.
    kept.via = kept.via and (connections[kept.via] or {})
    connections[host] = kept
    if kept.as_user and not is_installed then install() end
    return host
  end
end
