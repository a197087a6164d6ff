-- The rule of access. Where the login is denied, a read borrows the access that triage has, and says so. A change gets
-- that access only with --sudo, -u or a confirmation. The choice is made before a call, so no call is ever repeated.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local place = native.internal("place")
local text = native.internal("front/text")

local require = native.globals.require

local access = {}

--- Seconds for a command that tests the access.
access.PATIENCE = 10

--- The hosts that `:triage --sudo` has checked, by name.
---@type table<string, true?>
access.checked_as_root = {}

--- ops.try, which knows only the error codes of loaded modules.
---@param fn function
---@param codes string[]
---@return any value
---@return any failure
function access.try(fn, codes)
  for _, name in ipairs { "ops.inventory", "local", "ssh" } do require(name) end
  return require("ops").try(fn, codes)
end

--- The user that triage switches to on this host; nil: none.
---@param host prompt.Host
---@return string?
function access.user(host)
  if access.checked_as_root[host.name] then return "root" end
  local ok, user = native.pcall(function()
    if require("triage.library").settings.sudo then return "root" end
    if type(host.entry) ~= "table" then return native.chosen_sudo() end
    return require("ssh").default_user(host.entry, { follow_become = true })
  end)
  if ok then return user end
  if native.is_stop(user) then error(user, 0) end
  -- An invalid setting must not stop what the login can do.
  access.note(host, "only the login is used: " .. native.to_error(user).message)
  return nil
end

--- Where commands run as that user, with the method of the inventory.
---@param host prompt.Host
---@param user string?  nil: the login
---@return any place
function access.place(host, user)
  if host.is_local then
    local is_other = user and user ~= native.surroundings(true).user
    return is_other and native.internal("prompt/local_user")(user) or require("local")
  end
  local options = inventory_host.options_of(host.entry)
  options.as_user, options.follow_become = user or false, true
  local at = access.try(function() return require("ssh").connect(options) end, { "inventory.*" })
  -- Then a method that is not supported gives a warning, and sudo is tried.
  options.follow_become = nil
  return at or require("ssh").connect(options)
end

--- The Lua source of access.place for a remote host.
---@param host prompt.Host
---@param user string?
---@return string
function access.source(host, user)
  local options = inventory_host.options_of(type(host.entry) == "string" and host.entry or host.name)
  return ('require("ssh").connect { %s, follow_become = true }'):format(text.join(", ",
    "host = " .. native.lua_string(options.host), options.user and "user = " .. native.lua_string(options.user),
    options.port and "port = " .. options.port, user and "as_user = " .. native.lua_string(user)))
end

--- Triage's access, if a test fails for the login and passes with that access.
---@param host prompt.Host
---@param test string[]  a command that only reads
---@return any place  nil: use the login
---@return string? user
function access.borrow(host, test)
  local has_user = native.chosen_sudo() or type(host.entry) == "table" and require("ssh").default_user(host.entry)
  local user = not has_user and access.user(host)
  if not user then return nil end
  local at = access.place(host, user)
  if at == require("local") then return nil end
  ---@param as_user string|false
  ---@return boolean
  local function passes(as_user)
    return place.call(at, "read", test, { as_user = as_user, accept = "any", timeout = access.PATIENCE }).exit_code == 0
  end
  if passes(false) then return nil end
  local helps, failure = access.try(function() return passes(user) end, { "ssh.as_user", "local.*" })
  if failure then access.note(host, "only the login is used: " .. failure.message) end
  return helps and at or nil, user
end

local untold, is_noted = {}, {}

--- Keeps a notice for access.tell. Each is shown once in a session.
---@param host prompt.Host
---@param notice string
function access.note(host, notice)
  local key = host.name .. "\n" .. notice
  if is_noted[key] then return end
  is_noted[key] = true
  untold[notice] = text.append(untold[notice] or {}, { host.name })
end

--- Shows the new notices, each with all its hosts.
function access.tell()
  for _, notice in ipairs(text.keys(untold)) do
    table.sort(untold[notice])
    native.say(native.printable(("(%s: %s)"):format(table.concat(untold[notice], ", "), notice)) .. "\n")
  end
  untold = {}
end

--- Lets the gate ask before any change through this handle, and through the handles that it returns.
---@param handle any
---@param user string
function access.guard(handle, user) native.confirm_changes_as(tostring(handle):match("^<(.*)>$"), user) end

--- Calls a function whose changes need no confirmation of their user.
---@param fn function
---@param ... any
---@return any
function access.unguarded(fn, ...)
  native.waive_confirmation_of_user(true)
  local ok, value = native.pcall(fn, ...)
  native.waive_confirmation_of_user(false)
  if not ok then error(value, 0) end
  return value
end

--- The question for a change that consists of commands, which the gate cannot distinguish from those of the login.
---@param change string
---@param user string
function access.confirm(change, user)
  if native.is_observe_only() then return end -- the gate refuses it
  local reason = native.printable(("%s would run as %s, because the login has no access"):format(change, user))
  if not native.has_terminal() then
    text.fail("gate.not_confirmed", "%s; nothing was sent. Add --sudo to allow that", reason)
  end
  native.flush_output()
  native.show(reason .. ". Continue? [y/N] ")
  local answer = (native.read_line() or ""):lower()
  if answer == "y" or answer == "yes" then return end
  text.fail("gate.not_confirmed", "%s was not confirmed; nothing was sent", change)
end

return access
