-- The replication account, and whether a replica could log in with it.
local inventory, mysql, ops = require "ops.inventory", require "mysql", require "ops"
local connection_vars = require "shared.lib.connection_vars"
local secret, ssh = require "ops.secret", require "ssh"
local settings = require("mysql_ha.library").settings

local login = {}

local password

---@return { user: string, password: any }
function login.account()
  password = password or secret.from(settings.replication.password)
  return { user = settings.replication.user, password = password }
end

--- Why the server would refuse this account without TLS; nil: it would not.
---@param db table
---@return string?
local function demand_for_tls(db)
  ---@param sql string
  ---@return string  its last value; empty: there is none
  local function answer(sql)
    local row = db:query(sql)[1]
    return row and tostring(row[row.columns[#row.columns]]) or ""
  end
  if answer "SHOW GLOBAL VARIABLES LIKE 'require_secure_transport'" == "ON" then return "require_secure_transport" end
  local kind = answer("SHOW CREATE USER CURRENT_USER()"):match(" REQUIRE (%u[%u%d]*)")
  return kind and kind ~= "NONE" and "REQUIRE " .. kind or nil
end

--- Tries the replication account on a future primary: through ssh from the host of `replica`, else from this machine.
---@param primary mysql_ha.Server
---@param replica mysql_ha.Server
---@param channel table?  the settings that the replica will have
---@return boolean
---@return string seen
function login.can_log_in(primary, replica, channel)
  local account, vars = login.account(), connection_vars(inventory.host(primary.name))
  if not settings.replication.check_login then return true, "not tried" end
  local has_tls, demand = channel and channel.tls, nil
  ---@param options table
  ---@return table[]
  local function grants(options)
    options.user, options.password, options.connect_timeout = account.user, account.password, settings.times.query
    -- A replica without TLS fetches the key too. One with TLS has its certificates on its own host.
    options.get_server_public_key = true
    local has_own_tls = not options.via and (vars.mysql_tls or vars.mysql_defaults_file)
    -- Never the default TLS: an account with REQUIRE SSL would pass, and refuse the replica after the switchover.
    if not has_own_tls then options.tls = has_tls and { verify = false } or false end
    return ops.with(mysql.connect(options), function(db)
      -- The inventory's TLS protects the password on the way from this machine, so it stays, and the server is asked.
      if has_own_tls and not has_tls then demand = demand_for_tls(db) end
      return db:query("SHOW GRANTS")
    end)
  end
  local rows, failure = ops.try(function()
    return (replica.runner or replica.route) and ops.try(function()
      local via = replica.runner and replica:host()
        or ssh.connect { host = replica.route, as_user = false }
      return grants { host = primary.address, port = primary.port, via = via }
    end, { "ssh.*", "mysql.unreachable" }) or grants { host = inventory.host(primary.name) }
  end, { "mysql.*" })
  if not rows then return false, failure.message end
  if demand then
    return false, ("%s admits %s only with TLS (%s), but %s would replicate without it. Enable TLS in the replication "
      .. "settings of the replicas"):format(primary.name, account.user, demand, replica.name)
  end
  for _, row in ipairs(rows) do
    local grant = row[row.columns[1]]
    if grant:find("REPLICATION SLAVE") or grant:find("ALL PRIVILEGES ON %*%.%*") then return true, account.user end
  end
  return false, ("%s lacks REPLICATION SLAVE on %s"):format(account.user, primary.name)
end

return login
