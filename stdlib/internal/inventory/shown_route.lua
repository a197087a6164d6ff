-- How a host would be reached, for `opshost inventory`. It reads no secret and connects to nothing.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local masking = native.internal("inventory/masking")
local shared_result = native.internal("inventory/shared_results")
local text = native.internal("front/text")

---@class inventory.ShownSetting
---@field name string
---@field value string|integer
---@field source string  a file, "$NAME" of an environment variable, or "default"
---@field line integer?

---@alias inventory.Place { file: string, line: integer? }

---@class inventory.Route
---@field host table  an InventoryHost
---@field sources { variables: table<string, inventory.Place?>, fields: table<string, string?> }
---@field settings inventory.ShownSetting[]
---@field source inventory.Source
---@field written fun(name: string): any  a variable as the inventory has it
local Route = {}
Route.__index = Route

--- In the order in which ssh gets them; the first value of an option wins.
local SSH_ARGUMENTS = { "ssh_options", "ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args" }
local FLAGS = { port = "p", user = "l", identityfile = "i", proxyjump = "J" }

---@param name string
---@param value any  nil or false: there is no such setting
---@param place inventory.Place?
function Route:add(name, value, place)
  if not value then return end
  table.insert(self.settings, { name = name, value = type(value) == "string" and masking.text(value) or value,
    source = place and place.file or "default", line = place and place.line })
end

--- The place of the first of these variables that the host has.
---@param ... string
---@return inventory.Place?
function Route:variable(...)
  for _, name in ipairs { ... } do
    local place = self.sources.variables[inventory_host.variable_for(self.host, name)]
    if place then return place end
  end
end

---@param field string  of an InventoryHost
---@return inventory.Place?
function Route:field(field) return self.sources.variables[self.sources.fields[field] or ""] end

--- The place of a keyword of ssh_config: a line of such a file, or the variable with that option.
---@param keyword string
---@param place string?  of configured_route
---@return inventory.Place?
function Route:option(keyword, place)
  if place and not text.starts(place, "options ") then
    local file, line = place:match("^(.*):(%d+)$")
    return { file = file or place, line = tonumber(line) }
  end
  for _, name in ipairs(SSH_ARGUMENTS) do
    name = inventory_host.variable_for(self.host, name)
    local value = self.sources.variables[name] and rawget(self.host.vars, name)
    -- The list also has the options of Ansible's variables, so only its written form counts.
    if type(value) == "table" then value = native.json_text(self.written(name)) end
    local has_flag = value and FLAGS[keyword] and (" " .. tostring(value):gsub("%b''", ""):gsub('%b""', ""))
      :find("%s%-" .. FLAGS[keyword])
    if has_flag or value and tostring(value):lower():find("%f[%w]" .. keyword .. "[%s=]") then
      return self.sources.variables[name]
    end
  end
end

--- Only the program of a command that a vault or a template may have put a secret into: no pattern finds it there.
---@param command string
---@return string
function Route:masked_proxy(command)
  local name = self.host.name
  for _, variable in ipairs(SSH_ARGUMENTS) do
    variable = inventory_host.variable_for(self.host, variable)
    local value = self.source.written(name).vars[variable]
    local written = value and native.json_text(value) or ""
    if (written:find("{[{%%]") or written:find('"__[%a_]*vault'))
      and select(2, shared_result(self.source, name, "{{ " .. variable .. " | string }}", "mask")) == "secret" then
      return (command:match("^[%w_./~-]+ ") or "") .. masking.MASK
    end
  end
  return command
end

---@param route table  of configured_route
function Route:add_jumps(route)
  local names, hop = {}, self.host.via
  while hop do
    table.insert(names, 1, hop.name)
    hop = hop.via
  end
  if names[1] then
    self:add("jump_host", table.concat(names, ", "), self:field("via"))
    return
  end
  local keyword = route.places.proxycommand and "proxycommand" or "proxyjump"
  local place = route.places[keyword] and self:option(keyword, route.places[keyword])
  self:add("jump_host", route.jumps[1] and table.concat(route.jumps, ", "), place)
  self:add("proxy", route.proxy ~= native.null and self:masked_proxy(route.proxy), place)
end

--- Raises if the login cannot use the password.
function Route:add_password()
  local host, name = self.host, self.host.project and "ansible_password" or "password"
  local reason = host.refused and host.refused[name]
  if reason and not reason.variable then inventory_host.check(host, name) end
  self:add("password", reason and masking.MASK or rawget(host, "password"), self:field("password"))
end

---@param user string?
---@param family string  sudo, su or doas
---@return inventory.Place?
function Route:sudo_place(user, family)
  return native.chosen_sudo() and { file = "--sudo" } or self:variable("ssh_as_user")
    or user ~= "root" and self:variable("ansible_" .. family .. "_user", "ansible_become_user")
    or self:variable("ansible_become")
end

---@param options table  of ssh.connect
function Route:add_sudo(options)
  local user, method = options.user_of_inventory, options.as_user_method
  local family = method and (method:match("^%S*doas") or method:match("^%S*su%f[%W]") or ""):match("%a+$") or "sudo"
  self:add("sudo_user", user, self:sudo_place(user, family))
  local place = self:variable("ssh_as_user_method") or self.host.project
    and self:variable("ansible_" .. family .. "_exe", "ansible_become_exe", "ansible_" .. family .. "_flags",
      "ansible_become_flags") or self:variable("ansible_become_method")
  self:add("sudo_method", (user or place) and (method or "sudo"), place)
end

function Route:add_ssh()
  local host = self.host
  local options = inventory_host.bindings.ssh.shown_options(host)
  -- With a jump host of the inventory, ssh_config's own route is not read.
  local overrides = text.append(host.via and { "ProxyCommand=none" } or {}, options.options or {})
  local route = native.hidden("ssh").configured_route { host = options.host, port = options.port, user = options.user,
    options = overrides[1] and overrides or nil, config = options.config }
  local places = route.places
  self:add("address", route.host, places.hostname and self:option("hostname", places.hostname)
    or self:field("address") or { file = "its name" })
  self:add("port", route.port, self:field("port") or self:option("port", not options.port and places.port or nil))
  self:add("user", route.user, self:field("user") or self:option("user", not options.user and places.user or nil))
  local keys = text.map(route.keys, function(key) return key ~= "" and key or "none" end)
  self:add("key", options.key or keys[1] and table.concat(keys, ", ")
    or not self.sources.fields.password and "the agent's keys, ~/.ssh/id_*",
    self:field("key") or places.identityfile and self:option("identityfile", places.identityfile))
  self:add_password()
  self:add_jumps(route)
  local variable = "OPSHOST_SSH_TRANSPORT"
  local chosen = (native.globals.os.getenv(variable) or ""):match(".+")
  self:add("transport", options.transport or chosen or "libssh2",
    options.transport and self:variable("ssh_transport") or chosen and { file = "$" .. variable })
  self:add_sudo(options)
end

--- Only what the inventory sets: without these variables, a client connects to the host's address.
function Route:add_servers()
  local function add(name)
    local value = inventory_host.value_of(self.host, name)
    self:add(name, value, self:variable(name))
    return value
  end
  if add("mysql_via") and not add("mysql_socket") and add("mysql_host") then
    native.globals.require("mysql")
    local redirect = inventory_host.bindings.mysql.redirect_of(self.host)
    self:add("mysql_server", redirect and redirect.server .. (redirect.problem and ", so changes are refused" or ""),
      self:variable("mysql_host"))
  end
  for _, name in ipairs { "mysql_port", "mysql_user", "docker_endpoint", "zk_port" } do add(name) end
end

--- Raises what a connection to the host would raise for its settings.
---@param inventory table
---@param host table  an InventoryHost
---@param sources table  of Inventory:sources
---@return inventory.ShownSetting[]  the address comes first
return function(inventory, host, sources)
  native.globals.require("ssh")
  local route = setmetatable({ host = host, sources = sources, settings = {}, written = function(name)
    return native.hidden("ops.inventory")["Inventory:written_value"](inventory, host.name, name)
  end, source = native.internal("inventory/variables").source_of(inventory) }, Route)
  if inventory_host.is_this_machine(host) then
    route:add("address", "this machine", route:variable("ansible_connection"))
    local user = native.globals.require("ssh").default_user(host)
    route:add("sudo_user", user, route:sudo_place(user, "sudo"))
  else
    route:add_ssh()
  end
  route:add_servers()
  return route.settings
end
