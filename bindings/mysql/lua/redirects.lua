-- Which server an inventory's `mysql_host` leads to. Ansible projects use that name for the database of their
-- applications, so a database host may inherit the address of another member.
local native = ...

local chosen = native.internal("inventory/chosen")
local inventory_host = native.internal("inventory/connect_options")
local refused_variables = native.internal("inventory/refused_variables")
local route = native.internal("mysql/route")

local redirects = {}

--- The words in the names of database hosts and their groups.
local DATABASE_WORDS = {}
for word in ("db dbs dbserver dbservers database databases mysql mariadb percona galera"):gmatch("%S+") do
  DATABASE_WORDS[word] = true
end
local CLIENT_WORDS = { client = true, clients = true, proxy = true, proxies = true, router = true, backup = true }

---@class mysql.Redirect
---@field server string  the name of the real server in the inventory, else its address
---@field through string  the host that opens the connection
---@field problem string?  why it is a mistake

---@type table<any, table[]>
local hosts_by_inventory = setmetatable({}, { __mode = "k" })

--- The whole inventory, because the other members may be outside of --limit. A resume may no longer have the file.
---@param host table
---@return table[] hosts
---@return any? inventory
local function site_of(host)
  local ok, hosts, inventory = native.pcall(function()
    local whole = refused_variables.inventory_of(host) or chosen.whole()
    if not whole then return nil end
    hosts_by_inventory[whole] = hosts_by_inventory[whole] or whole:hosts()
    return hosts_by_inventory[whole], whole
  end)
  if ok and hosts then return hosts, inventory end
  if not ok and (native.is_stop(hosts) or not native.is_error(hosts)) then error(hosts, 0) end
  local selected = {}
  for _, other in pairs(chosen.by_name()) do selected[#selected + 1] = chosen.complete(other) end
  return selected
end

---@param name string
---@return boolean
local function names_database(name)
  local found = false
  for word in name:lower():match("^[^.]*"):gmatch("%a+") do
    if CLIENT_WORDS[word] then return false end
    found = found or DATABASE_WORDS[word] or word:find("^mysql") ~= nil or word:find("^mariadb") ~= nil
  end
  return found
end

--- An inventory does not say where a server runs, so names decide. Other hosts are only the way to a database.
---@param host table
---@param server table?  the host at its `mysql_host`
---@return boolean
local function is_member(host, server)
  for _, name in ipairs { host.name, unpack(host.groups) } do
    if names_database(name) then return true end
  end
  if not server then return false end
  local is_numbered_alike = host.name:find("%a") and host.name:gsub("%d+", "") == server.name:gsub("%d+", "")
  return is_numbered_alike or table.concat(host.groups, " ") == table.concat(server.groups, " ")
    and not names_database(server.name)
end

--- True for an address that means the same on every host: itself, or a container on Docker's default bridge.
---@param address string
---@return boolean
local function is_own_everywhere(address)
  return route.is_loopback(address) or address == "0.0.0.0" or address == "::" or address:find("^172%.17%.") ~= nil
end

---@param host table
---@param address string
---@return boolean
local function is_at(host, address)
  address = address:lower()
  local name = host.name:lower()
  return host.address:lower() == address or name == address
    or not address:find("^[%d.]+$") and (address:match("^[^.]*") == name or name:match("^[^.]*") == address)
end

---@param host table
---@return number
local function port_of(host)
  return tonumber(rawget(host.vars, inventory_host.variable_for(host, "mysql_port"))) or 3306
end

--- True if each member has a port of its own at the shared address, as with containers or forwarded ports.
---@param host table
---@param sharers table[]  the other hosts that lead to this address
---@return boolean
local function has_own_port(host, sharers)
  local has_others = false
  for _, other in ipairs(sharers) do
    if is_member(other, host) then
      if port_of(other) == port_of(host) then return false end
      has_others = true
    end
  end
  return has_others
end

--- nil: the connection reaches the host's own server, as far as the inventory shows.
---@param host table  an InventoryHost with `mysql_via`
---@param address any  its `mysql_host`
---@param via string  the name of the host that opens the connection
---@return mysql.Redirect?
function redirects.find(host, address, via)
  if type(address) ~= "string" then return nil end
  local target = is_own_everywhere(address) and via or address
  if is_at(host, target) then return nil end
  local hosts, inventory = site_of(host)
  local own, server, is_shared, sharers = nil, nil, false, {}
  local variable = inventory_host.variable_for(host, "mysql_host")
  for _, other in ipairs(hosts) do
    if other.name == host.name or not own and other.address == host.address then own = other end
    if is_at(other, target) and (not server or other.address == target) then server = other end
    local shares = other.address ~= host.address and inventory_host.raw_value(other, "mysql_host") == address
    if shares or is_at(other, target) then sharers[#sharers + 1] = other end
    is_shared = is_shared or shares
  end
  if server and server.address == host.address or not server and not is_shared then return nil end
  if has_own_port(own or host, sharers) then return nil end
  local source = inventory and own
    and native.hidden("ops.inventory")["Inventory:sources"](inventory, own.name).variables[variable]
  local redirect = { server = server and server.name or target, through = via }
  local is_inherited = source and source.is_inherited or not source and is_shared
  -- Names do not always show that a host has a server of its own, so the way to any other host counts.
  if is_inherited and (server or is_member(own or host)) then
    redirect.problem = ("%s inherits %s=%s%s, so its connection leads to %s, and not to its own server"):format(
      host.name, variable, address, source and (" from %s:%d"):format(source.file, source.line) or "", redirect.server)
  end
  return redirect
end

--- The name under which the gate knows the server of a handle.
---@param db table
---@return string
local function subject_of(db) return (tostring(db):gsub("^<(.*)>$", "%1")) end

--- For a change by a client program, whose server the gate does not see.
---@param db table
function redirects.check(db)
  native.internal("inventory/limit").check(db)
  native.check_subject(subject_of(db), native.step_path() or "")
end

---@type table<any, string?>  by handle: the mistake and its cure
local mistakes = setmetatable({}, { __mode = "k" })

--- For a call that compares members: one server would appear as several, and a procedure would act on that.
---@param db table
function redirects.require_own_server(db)
  if mistakes[db] then error(native.new_error("inventory.refused", mistakes[db]), 0) end
end

---@type table<string, true?>
local has_warned = {}

--- Refuses the changes of this handle if the redirect is a mistake. Reads go on with a warning, as a dump does.
---@param db table
---@param host table
---@param redirect mysql.Redirect
function redirects.guard(db, host, redirect)
  if not redirect.problem then return end
  -- A new mysql_host would also change what the roles of an Ansible project configure.
  local variable = rawget(host, "project") and "opshost_mysql_host" or "mysql_host"
  local cure = ("Set %s=%s for the database hosts; if %s is meant, set %s on %s itself"):format(variable,
    redirect.through == host.name and "127.0.0.1" or "{{ ansible_host }}", redirect.server, variable, host.name)
  native.refuse_subject(subject_of(db), ("%s; the change was not sent. %s"):format(redirect.problem, cure))
  mistakes[db] = ("%s. %s"):format(redirect.problem, cure)
  if has_warned[host.name] then return end
  has_warned[host.name] = true
  native.warn(("%s. Answers come from there, and changes are refused"):format(redirect.problem))
end

return redirects
