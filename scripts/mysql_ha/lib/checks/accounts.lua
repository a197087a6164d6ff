-- Whether the applications could work on a replica. Many sites keep accounts out of replication.
local bypass, grants = require "mysql_ha.lib.checks.bypass", require "mysql_ha.lib.checks.grants"
local list = require "ops.list"

local accounts = {}

-- The other privileges are for administration, and their names differ between versions.
local ON_TABLES = { "SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "ALTER", "DROP", "INDEX" }
local ON_DATA = { "EXECUTE", "CREATE TEMPORARY TABLES", unpack(ON_TABLES) }
local SYSTEM = { "`mysql`", "`sys`", "`performance_schema`", "`information_schema`" }

--- The privileges of an account on the data of applications, with ALL spelt out.
---@param held mysql_ha.Grant[]
---@return mysql_ha.Grant[]
local function on_data(held)
  local found = {}
  for _, grant in ipairs(held) do
    local object = grant.object or ""
    local possible = object:find("%*$") and ON_DATA or object:find("^`") and ON_TABLES or { "EXECUTE" }
    for _, privilege in ipairs(list.contains(SYSTEM, object:match("`.-`") or "") and {} or possible) do
      if grant.privilege == privilege or grant.privilege == "ALL PRIVILEGES" then
        found[#found + 1] = { grantee = grant.grantee, privilege = privilege, object = object, column = grant.column }
      end
    end
  end
  return found
end

--- The statements that give an account the privileges which it lacks.
---@param needed mysql_ha.Grant[]
---@param account mysql_ha.Account
---@param held mysql_ha.Grant[]
---@return string[]
local function cures(needed, account, held)
  local objects, lacking = {}, {}
  for _, grant in ipairs(needed) do
    local object, privilege = grant.object or "", grant.privilege or ""
    if not grants.giving(held, privilege, object, grant.column) then
      if not lacking[object] then objects[#objects + 1], lacking[object] = object, {} end
      table.insert(lacking[object], privilege .. (grant.column and " (" .. grant.column .. ")" or ""))
    end
  end
  return list.map(objects, function(object)
    return ("GRANT %s ON %s TO %s"):format(table.concat(lacking[object], ", "), object, account.sql)
  end)
end

--- What an account of the primary would miss on the replica; nil: nothing.
---@param account mysql_ha.Account
---@param needed mysql_ha.Grant[]
---@param there table<string, mysql_ha.Account>  the replica's accounts
---@return string?
local function difference(account, needed, there)
  local other = there[account.name] or there[account.user .. "@%"]
  if not other then
    return ("%s is missing (copy it with SHOW CREATE USER %s and SHOW GRANTS)"):format(account.name, account.sql)
  elseif other.is_locked then
    return ("%s is locked (ALTER USER %s ACCOUNT UNLOCK)"):format(other.name, other.sql)
  elseif account.password and other.password and account.password ~= other.password then
    return ("%s has another password (ALTER USER %s IDENTIFIED BY ...)"):format(other.name, other.sql)
  end
  local statements = cures(needed, other, grants.effective(other, there))
  return statements[1] and ("%s lacks privileges (%s)"):format(other.name, table.concat(statements, "; "))
end

--- Whether each account that uses the data of the primary could do the same on the replica.
---@param primary mysql_ha.Server
---@param replica mysql_ha.Server
---@param known mysql_ha.Account[]?  the primary's accounts, if they have been read
---@return boolean
---@return string seen
function accounts.are_on(primary, replica, known)
  known = known or grants.accounts(primary)
  local named, there = grants.by_name(known), grants.by_name(grants.accounts(replica))
  local is_administrator, problems, count = bypass.administrators(primary), {}, 0
  for _, account in ipairs(known) do
    local needed = on_data(grants.effective(account, named))
    -- A local account that only reads belongs to the backup or the monitoring of that host.
    local is_used = #list.filter(needed, function(grant)
      return grant.privilege ~= "SELECT" or not bypass.is_local(account)
    end) > 0
    if is_used and not account.is_role and not account.is_locked and not is_administrator(account) then
      count, problems[#problems + 1] = count + 1, difference(account, needed, there)
    end
  end
  if #problems == 0 then return true, ("%d compared with %s"):format(count, primary.name) end
  return false, ("the accounts of %s differ on %s: %s. Correct that on %s after SET sql_log_bin = 0, or declare "
    .. "accounts that no application uses in settings.mysql_ha.administrators"):format(primary.name, replica.name,
    table.concat(problems, "; "), replica.name)
end

return accounts
