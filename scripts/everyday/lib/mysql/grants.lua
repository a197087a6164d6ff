-- The grants of a MySQL or MariaDB account, as a set of texts such as "SELECT ON shop.*".
local keys = require("ops.table").keys

local grants = {}

--- Names that a server accepts, but prints in another spelling.
local ALIASES = { ALL = "ALL PRIVILEGES" }
local MARIADB_ALIASES = { ["REPLICATION CLIENT"] = "BINLOG MONITOR", ["REPLICATION REPLICA"] = "REPLICATION SLAVE",
  ["REPLICA MONITOR"] = "SLAVE MONITOR", ["READ ONLY ADMIN"] = "READ_ONLY ADMIN",
  ["DELETE VERSIONING ROWS"] = "DELETE HISTORY" }

--- The grants of an existing account. Returns nil and the grant if it is of a kind that the set cannot hold.
---@param db any
---@param account string[]  its user and host
---@return table<string, true>?
---@return string?
function grants.read(db, account)
  local set = {}
  for _, row in ipairs(db:query("SHOW GRANTS FOR ?@?", account)) do
    local line = row[row.columns[1]]:gsub(" IDENTIFIED .-( WITH GRANT OPTION)", "%1"):gsub(" IDENTIFIED .*", "")
    local privileges, object = line:gsub('[`"]', ""):match("^GRANT ([%u_, ]+) ON ([^. ]+%.[^. ]+) TO ")
    if not privileges then return nil, line end
    for name in (privileges .. (line:find(" WITH GRANT OPTION") and ",GRANT OPTION" or "")):gmatch("[^, ][^,]*") do
      if name ~= "USAGE" then set[name .. " ON " .. object] = true end
    end
  end
  return set
end

--- Converts the option `grants` to the server's spelling. Returns nil and the reason if it is invalid.
---@param db any
---@param given table<string, string>
---@return table<string, true>?
---@return string?
function grants.normalize(db, given)
  local is_mariadb = db:query("SELECT VERSION() AS version")[1].version:find("MariaDB") ~= nil
  local set, known = {}, { ["ALL PRIVILEGES"] = true }
  for _, row in ipairs(db:query "SHOW PRIVILEGES") do known[row.Privilege:upper()] = true end
  for _, object in ipairs(keys(given)) do
    if not object:find("^[^.` ]+%.[^.` ]+$") or object:find("^%*%.") and object ~= "*.*" then
      return nil, ('%q must have the form "shop.*", "shop.orders" or "*.*", without backticks'):format(object)
    end
    local names = {}
    for name in given[object]:upper():gsub("%s+", " "):gmatch("[^, ][^,]*") do
      name = name:gsub(" $", "")
      name = ALIASES[name] or is_mariadb and MARIADB_ALIASES[name] or name
      if not known[name] then return nil, ("the privilege %q is not in SHOW PRIVILEGES"):format(name) end
      names[name] = name ~= "USAGE" or nil
    end
    if names["ALL PRIVILEGES"] and object == "*.*" and not is_mariadb then
      return nil, "MySQL stores ALL on *.* as a list that depends on its version; name the privileges"
    end
    for name in pairs(names) do
      local is_implied = names["ALL PRIVILEGES"] and name ~= "ALL PRIVILEGES" and name ~= "GRANT OPTION"
      set[name .. " ON " .. object] = not is_implied or nil
    end
  end
  return set
end

---@param db any
---@param verb "GRANT"|"REVOKE"
---@param grant string  from `read` or `normalize`, so its privilege is one that the server has named
---@param account string[]
function grants.send(db, verb, grant, account)
  local privilege, database, name = grant:match("^([%u_ ]+) ON ([^.]+)%.(.+)$")
  local values = {}
  local function part(text)
    if text == "*" then return text end
    table.insert(values, text)
    return "?"
  end
  local sql = ("%s %s ON %s.%s %s ?@?"):format(verb, privilege, part(database), part(name),
    verb == "GRANT" and "TO" or "FROM")
  table.insert(values, account[1])
  table.insert(values, account[2])
  db:execute(sql, values)
end

return grants
