-- Servers that encrypt their files. A copy of such files is useless without the keys, so they are dumped, and their
-- logs are read through the server. Both are then plain text, which the site has to allow.
local settings = require("mysql_ha.library").settings

local encryption = {}

---@param variables table<string, string>
---@return boolean
function encryption.of_logs(variables) return (variables.encrypt_binlog or variables.binlog_encryption) == "ON" end

---@param server mysql_ha.Server
---@param variables table<string, string>
---@return boolean
function encryption.of_data(server, variables)
  if server:is_mariadb() then
    return server.db:query("SELECT 1 FROM information_schema.plugins WHERE plugin_type = 'ENCRYPTION' AND "
      .. "plugin_status = 'ACTIVE'")[1] ~= nil
  end
  return variables.innodb_redo_log_encrypt == "ON" or variables.innodb_undo_log_encrypt == "ON"
    or server.db:query(variables.version:find("^5%.")
      and "SELECT 1 FROM information_schema.tables WHERE create_options LIKE '%ENCRYPTION=_Y_%' LIMIT 1"
      or "SELECT 1 FROM information_schema.innodb_tablespaces WHERE encryption = 'Y' LIMIT 1")[1] ~= nil
end

---@param server mysql_ha.Server
---@param is_encrypted boolean
---@return string?
function encryption.obstacle(server, is_encrypted)
  if not is_encrypted or settings.backup.plain_text then return nil end
  return ("%s encrypts its files, but the repository would have its data as plain text. Put the repository on an "
    .. "encrypted disk, and set settings.mysql_ha.backup.plain_text = true"):format(server.name)
end

return encryption
