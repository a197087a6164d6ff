-- `as_user` of ssh.connect: the default for all calls of that handle. Handles with other defaults share the connection.
-- The script's option wins over --sudo, which wins over the inventory. false means the login.
local native = ...

local connections = native.internal("connections")
local default_timeout = native.internal("default_timeout")
local file_effects = native.internal("file_effects")
local sudo_option = native.internal("inventory/sudo_option")

local default_user = {}

--- method -> the position of its options, after self
local OPTIONS_AT = { list = 2, temp = 1, start_job = 3, job = 2 }
for name, declared in pairs(file_effects.of_owner("Host")) do OPTIONS_AT[name] = declared.options end
default_user.OPTIONS_AT = OPTIONS_AT

--- handle -> why it makes no change without `as_user`: see become.ignored
local refusals = setmetatable({}, { __mode = "k" })
--- The options of the calls that have named the login with `as_user = false`.
local names_login = setmetatable({}, { __mode = "k" })
local has_warned = false

local other_hooks = native.before_change
---@param change string
---@param handle any
---@param ... any
function native.before_change(change, handle, ...)
  local position = refusals[handle] and OPTIONS_AT[change:match("[^:]*$")]
  local options = position and select(position, ...)
  if position and not (type(options) == "table" and (options.as_user or names_login[options]))
    and not native.internal("inventory/limit").is_exempt() then
    if not native.internal("inventory/unfollowed").is_at_prompt then
      error(native.new_error("inventory.refused", refusals[handle]), 0)
    elseif not has_warned then
      has_warned = true
      native.warn("this runs as the login, although the inventory has ansible_become; -u USER or --sudo switches")
    end
  end
  if other_hooks then other_hooks(change, handle, ...) end
end

---@param user string?
---@param method function
---@param position integer
---@param self any
---@param ... any
---@return any ...
local function call_as(user, method, position, self, ...)
  local arguments, options = { ... }, {}
  local given = arguments[position]
  for name, value in pairs(given or {}) do options[name] = value end
  options.as_user = user
  -- The call is the same as one that never had the option, in plans and recordings too.
  arguments[position] = (next(options) or default_timeout.is_marked(given) or refusals[self])
    and default_timeout.pass_on(given, options) or nil
  if refusals[self] then names_login[arguments[position]] = true end
  return method(self, unpack(arguments, 1, math.max(position, select("#", ...))))
end

---@param method function
---@param position integer
---@return function
local function with_default(method, position)
  return function(self, ...)
    local user = connections[self] and connections[self].as_user
    local given = user and select(position, ...)
    if not user or type(given) ~= "nil" and (type(given) ~= "table" or given.as_user ~= nil) then
      return method(self, ...)
    end
    return call_as(user, method, position, self, ...)
  end
end

--- Lets the binding's own methods take `as_user = false`. Call it before other Lua wraps them: a method such as `edit`
--- passes the false on, so that its calls do not get the default again.
---@param methods table<string, function>
function default_user.accept_false(methods)
  for name, position in pairs(OPTIONS_AT) do
    local method = rawget(methods, name)
    methods[name] = method and function(self, ...)
      local given = select(position, ...)
      if type(given) ~= "table" or rawget(given, "as_user") ~= false then return method(self, ...) end
      return call_as(nil, method, position, self, ...)
    end
  end
end

local is_installed = false

local function install()
  is_installed = true
  local methods = native.methods("ssh", "Host")
  for name, position in pairs(OPTIONS_AT) do methods[name] = with_default(methods[name], position) end
end

--- The options as the binding takes them.
---@param given table  `user_of_inventory`, `ignored_become` and `is_jump_host` are private to inventory.lua
---@return table
local function resolved(given)
  local options = {}
  for name, value in pairs(given) do options[name] = value end
  options.follow_become, options.user_of_inventory, options.is_jump_host, options.ignored_become = nil, nil, nil, nil
  if given.as_user == nil then options.as_user = sudo_option.user() or given.user_of_inventory end
  options.as_user = options.as_user or nil
  if type(given.as_user_method) == "string" then
    local method, problem = native.internal("ssh/switch_method").read(given.as_user_method)
    options.as_user_method = method or error(native.new_error("usage.argument",
      ("as_user_method is %s: %s"):format(native.describe(given.as_user_method), problem), { op = "ssh.connect" }), 0)
  end
  return options
end

---@param connect function
---@return function
function default_user.connect(connect)
  return function(options, ...)
    local refusal
    if type(options) == "table" and not native.is_unknown(options) then
      options, refusal = resolved(options), options.ignored_become
    end
    local frames, kept = (native.frame() or 0) ~= 0 and native.internal("process/frame"), {}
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
    connections[host], refusals[host] = kept, refusal
    if kept.as_user and not is_installed then install() end
    return host
  end
end

---@param module table  the declaration of `ssh`
function default_user.declare(module)
  module.record("DefaultUserOptions", "Which settings count for a host of an inventory", {
    { "follow_become", "boolean", "as in ssh.connect", default = false },
  })
  module.fn { "default_user",
    params = {
      { "host", "any", "a handle of ssh.connect, or a host of an inventory" },
      { "options", "DefaultUserOptions?", "for a host of an inventory" },
    },
    returns = "string?",
    returns_doc = "nil: the login",
    doc = "The user of calls without `as_user`: that of ssh.connect, of --sudo, or of the inventory",
    example = [[
local ssh = require "ssh"
print(ssh.default_user(ssh.connect { host = "web1", as_user = "root" }))]],
    run = function(host, options)
      if connections[host] then return connections[host].as_user end
      if not native.internal("inventory/connect_options").is_host(host) then
        error(native.new_error("usage.argument", "ssh.default_user: expected a handle of ssh.connect or a host of an "
          .. "inventory, got " .. native.describe(host)), 0)
      end
      return sudo_option.user() or native.internal("ssh/become").user(host, options)
    end,
  }
end

return default_user
