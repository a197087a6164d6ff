-- The hosts that a short command or a variable names, and the connections to them.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local text = native.internal("front/text")

local require = native.globals.require

local PARALLEL, MYSQL_PORT = 50, 3306

---@class prompt.Host
---@field name string
---@field entry table|string the host of the inventory; without one, a name as `connect` takes it
---@field is_local boolean?

local hosts = {}

--- Lets questions and reports use the inventory's name for the database server of this host.
---@param entry table a whole host of the inventory
function hosts.name_server(entry)
  local raw_value = inventory_host.raw_value
  local port, via = raw_value(entry, "mysql_port"), raw_value(entry, "mysql_via")
  -- Behind a route the server has another address, often 127.0.0.1. That must not get the name of another host.
  local address = via and (raw_value(entry, "mysql_host") or (via == "ssh" or via == entry.name) and "127.0.0.1")
  -- mysql_host may name the server of another host.
  if address and address ~= entry.address and not native.internal("mysql/route").is_loopback(tostring(address)) then
    return
  end
  native.name_server(("%s:%s"):format(address or entry.address, tonumber(port) or MYSQL_PORT), entry.name)
end

---@param entry table a whole host of the inventory
---@return prompt.Host
function hosts.of(entry)
  hosts.name_server(entry)
  return { name = entry.name, entry = entry, is_local = inventory_host.is_this_machine(entry) }
end

--- With an inventory, an unknown name is an error: a typo must not reach a host outside of the site.
---@param selection string in the syntax of --limit; "local" is this machine
---@return prompt.Host[]
function hosts.select(selection)
  local selected = native.internal("inventory/selection")
  if selection == "local" and not selected.find(selection) then
    return { { name = selection, entry = "localhost", is_local = true } }
  end
  if not native.chosen_inventory() then
    return text.map(text.unique(selected.names(selection)), function(name) return { name = name, entry = name } end)
  end
  local found = text.map(require("ops.inventory").hosts(selection), hosts.of)
  if not found[1] then text.fail("inventory.limit", '"%s" selects no host', selection) end
  return found
end

--- The user of --sudo or of the inventory; nil: the login.
---@param host prompt.Host
---@return string?
function hosts.default_user(host)
  return native.chosen_sudo() or type(host.entry) == "table" and require("ssh").default_user(host.entry) or nil
end

--- The default user on a host that is this machine; nil: the user of opshost.
---@param host prompt.Host
---@return string?
function hosts.local_user(host)
  local user = hosts.default_user(host)
  return user and user ~= native.surroundings(true).user and user or nil
end

--- Where the commands of a host run.
---@param host prompt.Host
---@return any place the module `local`, or a handle of ssh.connect
function hosts.place(host)
  if not host.is_local then return require("ssh").connect(host.entry) end
  local user = hosts.local_user(host)
  return user and native.internal("prompt/local_user")(user) or require("local")
end

--- The fields of a host's variable; services.lua connects to them.
---@type table<string, true?>
hosts.SERVICES = { mysql = true, zk = true, keepalived = true, docker = true }

---@class prompt.Result
---@field item string the name of the host
---@field host prompt.Host
---@field value any
---@field error table?

--- Connects to one host after the other, so that a password is asked for once, and then calls `use` for all at the same
--- time. The failure of a host is its result. A refusal of the gate or a wrong argument is raised.
---@param list prompt.Host[]
---@param connect fun(host: prompt.Host): any
---@param use fun(connection: any, host: prompt.Host): any
---@param on_result fun(result: prompt.Result)?  gets each result as soon as it is known
---@return prompt.Result[]
function hosts.each(list, connect, use, on_result)
  local function attempt(result, fn, ...)
    local ok, value = native.pcall(fn, ...)
    if not ok and native.is_stop(value) then error(value, 0) end
    result.value, result.error = ok and value or nil, not ok and native.to_error(value) or nil
  end
  local results = text.map(list, function(host) return { item = host.name, host = host } end)
  inventory_host.ask_once(function()
    for _, result in ipairs(results) do attempt(result, connect, result.host) end
  end)
  require("ops").each(results, { parallel = PARALLEL }, function(result)
    if not result.error then attempt(result, use, result.value, result.host) end
    if on_result then on_result(result) end
  end)
  native.internal("prompt/access").tell()
  for _, result in ipairs(results) do
    local code = result.error and result.error.code or ""
    if code:find("^gate%.") or code == "usage.argument" then error(result.error, 0) end
  end
  return results
end

--- The failure of a host as lines for a terminal.
---@param failure table
---@return string
function hosts.failure_text(failure)
  local doubt = failure.maybe_applied and "; it may have been applied" or ""
  return native.safe_lines(("%s%s [%s]"):format(failure.message, doubt, failure.code), 0).text
end

return hosts
