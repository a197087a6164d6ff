-- Lets typed SQL log in with ~/.my.cnf, as the mysql client does. Scripts do not: another person may resume their runs.
local native = ...

local inventory_host = native.internal("inventory/connect_options")

local require = native.globals.require

local OPTION_FILE = "~/.my.cnf"

---@param entry table|string  a host of the inventory, or a name
---@return boolean
local function has_credentials(entry)
  if type(entry) ~= "table" then return false end
  for _, setting in ipairs { "mysql_password", "mysql_defaults_file", "mysql_login_path" } do
    local name = inventory_host.variable_for(entry, setting)
    if rawget(entry.vars, name) ~= nil or (entry.refused or {})[name] then return true end
  end
  return false
end

--- The file is the second choice, so that it cannot replace the account of a login that needs no password.
---@param entry table|string
---@param db any  its handle
---@return any db  that handle, or one with the option file if the server refuses it
return function(entry, db)
  local home = native.globals.os.getenv("HOME")
  if native.seam or has_credentials(entry) or not (home and native.file_bytes(home .. OPTION_FILE:sub(2), 0, 1)) then
    return db
  end
  if require("ops").try(function() return db:query("SELECT 1") end, { "mysql.access" }) then return db end
  db:close()
  local options = inventory_host.options_of(entry)
  options.defaults_file = OPTION_FILE
  return require("mysql").connect(options)
end
