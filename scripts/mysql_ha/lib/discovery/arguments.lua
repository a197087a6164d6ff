-- The command line of mysql_ha.discover. No error repeats a value, because that may be a password.
local absolute, list = require "mysql_ha.lib.discovery.absolute_path", require "ops.list"

local arguments = {}

arguments.USAGE = [[
Usage: opshost run mysql_ha.discover ADDRESS[:PORT]... [OPTION...]

ADDRESS may be a host of the inventory. Its login there is used, unless an option replaces it.

  --user NAME                 the account of opshost
  --password REF              where its password is: env:NAME, file:PATH, command:PROGRAM or input
  --login-path NAME           instead: a login path of mysql_config_editor
  --defaults-file FILE        instead: an option file of the mysql client
  --tls                       require TLS, and verify the certificates
  --replication-password REF  where the password of the replicas is; default: env:MYSQL_REPLICATION_PASSWORD
  --ssh                       also read the service and keepalived, by ssh as root
  --ssh-user NAME, --ssh-key FILE, --known-hosts FILE
                              the ssh login, if ~/.ssh/config lacks it
  --socket PATH               log in through this socket on each host, by ssh
  --var NAME=VALUE            any other variable of the inventory; repeatable
  --skip HOST                 never connect to it; or the server_id of a reader to leave out; repeatable
  --write DIR                 create the files there]]

--- The flags that set a variable of the inventory.
local VARIABLES = { user = "mysql_user", password = "mysql_password", ["login-path"] = "mysql_login_path",
  ["defaults-file"] = "mysql_defaults_file", socket = "mysql_socket", ["ssh-user"] = "user", ["ssh-key"] = "key",
  ["known-hosts"] = "known_hosts" }
local WITH_VALUE = { "replication-password", "var", "skip", "write" }
local OF_SSH = { "ssh", "ssh-user", "ssh-key", "known-hosts", "socket" }
local FILES = { "mysql_defaults_file", "key", "known_hosts" }

---@class mysql_ha.Address
---@field host string
---@field port integer
---@field has_port boolean?  true: the command line has named the port

---@class mysql_ha.DiscoverOptions
---@field addresses mysql_ha.Address[]
---@field variables table<string, string|boolean>  of all hosts
---@field replication_password string
---@field uses_ssh boolean
---@field skipped table<string, boolean>  hosts and server_ids
---@field directory string?
---@field logins mysql_ha.KnownLogins?

---@param text string
local function refuse(text) error(text .. "; see `opshost run mysql_ha.discover --help`", 0) end

--- Whether a text is a host name or an address, and so means nothing else to ssh or in an inventory.
---@param host string
---@return boolean
function arguments.is_host(host) return host:find("^[%w:][%w_.:-]*$") ~= nil end

---@param word string
---@return mysql_ha.Address
local function address_of(word)
  local host, port = word:match("^([^:]+):(%d+)$")
  if not host then host, port = word:match("^%[(.+)%]:(%d+)$") end
  local address = { host = host or word:match("^%[(.+)%]$") or word, port = tonumber(port or 3306),
    has_port = port and true }
  local is_ipv6 = address.host:find("^[%x.]*:[%x.]*:[%x:.]*$")
  if not arguments.is_host(address.host) or address.host:find(":") and not is_ipv6 or address.port < 1
    or address.port > 65535 then
    refuse "an address has to be HOST or HOST:PORT, without a login"
  end
  return address
end

---@param what string
---@param value string
---@return string
local function reference(what, value)
  local kind, rest = value:match("^(%l+):(.+)$")
  if kind == "file" then return "file:" .. absolute(rest) end
  if value ~= "input" and kind ~= "env" and kind ~= "command" then
    refuse(what .. " takes no password, but where it is: env:NAME, file:PATH, command:PROGRAM or input")
  end
  return value
end

---@param options mysql_ha.DiscoverOptions
---@param flag string
---@param value string
local function set(options, flag, value)
  local name = VARIABLES[flag]
  if flag == "var" then
    name, value = value:match("^([%a_][%w_]*)=(.+)$")
    if not name then refuse "--var takes NAME=VALUE" end
    if name == "address" or name == "mysql_port" then refuse(name .. " is part of ADDRESS:PORT") end
  end
  if name then
    local is_secret = name:find("pass$") or name:find("password$") or name:find("passphrase$")
    options.variables[name] = is_secret and reference(flag == "var" and name or ("--" .. flag), value)
      or list.contains(FILES, name) and absolute(value) or value
  elseif flag == "skip" then
    options.skipped[value] = true
  elseif flag == "write" then
    options.directory = value
  else
    options.replication_password = reference("--" .. flag, value)
  end
end

---@param words string[]
---@return mysql_ha.DiscoverOptions
function arguments.parse(words)
  local options = { addresses = {}, variables = {}, skipped = {}, uses_ssh = false,
    replication_password = "env:MYSQL_REPLICATION_PASSWORD" }
  local i = 1
  while words[i] do
    local flag, value = words[i]:match("^%-%-([%l-]+)=(.*)$")
    flag = flag or words[i]:match("^%-%-([%l-]+)$")
    if VARIABLES[flag or ""] or list.contains(WITH_VALUE, flag or "") then
      if not value then i, value = i + 1, words[i + 1] end
      if not value or value == "" or value:find("^%-%-") or value:find("%c") then
        refuse(("--%s needs a value of one line"):format(flag))
      end
      set(options, flag, value)
    elseif flag == "tls" and not value then
      options.variables.mysql_tls = true
    elseif not words[i]:find("^%-") then
      table.insert(options.addresses, address_of(words[i]))
    elseif flag ~= "ssh" or value then
      refuse("unknown option " .. (flag and ("--" .. flag .. (value and "=..." or "")) or words[i]:sub(1, 2)))
    end
    options.uses_ssh, i = options.uses_ssh or list.contains(OF_SSH, flag or ""), i + 1
  end
  if not options.addresses[1] then refuse "the address of a server is missing" end
  if options.variables.mysql_socket then options.variables.mysql_via = options.variables.mysql_via or "ssh" end
  return options
end

---@param word string
---@return string  for a shell
function arguments.quoted(word)
  return word:find("^[%w_@/.:=,+-]+$") and word or ("'" .. word:gsub("'", [['\'']]) .. "'")
end

return arguments
