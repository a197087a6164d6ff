-- Tries the login that the installer gets with --user, --password and --port. Changes nothing.
local inventory = require "ops.inventory"
local ops = require "ops"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local ssh = require "ssh"

local M = {}

-- Prints a problem, or nothing. Argument: the port.
local PROBE = [[
PATH=$PATH:/usr/sbin:/sbin
ss -ltn | grep -q ":$1 " || echo "nothing listens on port $1"]]

---@param original table
---@return table
local function copy(original)
  local result = {}
  for name, value in pairs(original) do result[name] = value end
  return setmetatable(result, getmetatable(original))
end

--- The inventory's host without its key and its open connections, which would hide a wrong password. Its route and its
--- known host keys stay: the port of the installer may be reachable only inside the site.
---@param name string
---@return any
local function host_without_key(name)
  local host
  for _, one in ipairs(inventory.hosts()) do
    if one.name == name then host = copy(one) end
  end
  host.key, host.vars = nil, copy(host.vars)
  host.vars.ssh_options = { "PubkeyAuthentication=no", "ControlPath=none",
    unpack(rawget(host.vars, "ssh_options") or {}) }
  return host
end

---@class tianqing.Login
---@field user string
---@field port integer
---@field password fun(): any

---@param machine any
---@param login tianqing.Login
---@return string?
local function problem_on(machine, login)
  local host = ssh.connect { host = host_without_key(machine.name), user = login.user, password = login.password(),
    agent = false, as_user = false, as_user_method = "sudo", as_user_password = login.password() }
  local result, failure = ops.try(function()
    return host:read({ "sh", "-c", PROBE, "sh", ("%d"):format(login.port) },
      { as_user = login.user ~= "root" and "root" or nil })
  end, { "ssh.*" })
  -- The next check has to log in again.
  host:close()
  if failure then return failure.code == "ssh.auth" and "the login is refused" or failure.message end
  return result.stdout:match("[^\n]+")
end

--- Whether the login works on all machines and can become root there, and what was seen.
---@param world any
---@param login tianqing.Login
---@return boolean, string
function M.works(world, login)
  if not site.try_login then return true, "not tried" end
  local holds, seen = site_access.all_hold(world.all, function(machine) return problem_on(machine, login) end)
  if holds then return true, seen end
  return false, ("the installer could not log in as %s (%s). Correct the password and resume, or start a new run with "
    .. "another --user or --port. If this login works only inside the site, set try_login = false in tianqing.site")
    :format(login.user, seen)
end

--- Returns the login for the installer. Only its first check is recorded: the password may be changed after the
--- installer, and a resume does not need it then.
---@param ctx any
---@param p table
---@param world any
---@return table
function M.check(ctx, p, world)
  local secret
  local account = { user = p.user, port = p.port, password = function()
    secret = secret or ops.secret.from(p.password)
    return secret
  end }
  ctx:require("the password can be read", function()
    account.password()
    local works, seen = M.works(world, account)
    if not works then ctx:refuse(seen) end
    return true, p.password
  end, { recheck = false })
  return account
end

return M
