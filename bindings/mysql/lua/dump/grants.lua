-- Finds what an account cannot see. mysqldump leaves such objects out without an error.

local SYSTEM = { mysql = true, sys = true }
--- Prefixes and values that switch an option of mysqldump off.
local OFF = { skip = true, disable = true, off = true, ["0"] = true, ["false"] = true }

---@class mysql.Grant
---@field privileges string ", SELECT, TRIGGER,"
---@field database string? a pattern for LIKE; nil: all
---@field table string? nil: all
---@field is_revoked boolean

---@param text string "`shop`.*" and more
---@return string? name nil for "*"
---@return string rest
local function take_name(text)
  local quote, length = text:match('^[`"]'), 0
  if not quote then return nil, text:sub(2) end
  repeat length = text:find(quote, length + 2, true) or #text until text:sub(length + 1, length + 1) ~= quote
  return (text:sub(2, length - 1):gsub(quote .. quote, quote)), text:sub(length + 1)
end

---@param rows table of SHOW GRANTS, which includes the active roles
---@return mysql.Grant[]
local function parse(rows)
  local grants = {}
  for _, row in ipairs(rows) do
    local verb, privileges, target = row[rows.columns[1]]:match('^(%u+) (.-) ON ([*`"].*)$')
    if verb then
      local database, rest = take_name(target)
      grants[#grants + 1] = { privileges = ", " .. privileges:gsub(",%s*", ", ") .. ",", database = database,
        table = take_name(rest:sub(2)), is_revoked = verb == "REVOKE" }
    end
  end
  return grants
end

---@param like string
---@param name string
---@return boolean
local function matches(like, name)
  local pattern = like:gsub("(\\?)(.)", function(escape, char)
    if escape == "" and char == "%" then return ".*" end
    if escape == "" and char == "_" then return "." end
    return (char:gsub("%p", "%%%0"))
  end)
  return name:find("^" .. pattern .. "$") ~= nil
end

---@param grants mysql.Grant[]
---@param privilege string
---@param database string? nil: on all databases
---@param name string? a table; nil: on all tables
---@return boolean
local function allows(grants, privilege, database, name)
  local is_granted = false
  for _, grant in ipairs(grants) do
    local has = grant.privileges:find(", " .. privilege .. ",", 1, true) or grant.privileges:find("^, ALL PRIVILEGES,")
    local covers = not grant.database or database and matches(grant.database, database)
    -- Managed servers revoke TRIGGER on their system databases, which have no triggers to dump.
    local matters = covers or not database and not (privilege == "TRIGGER" and SYSTEM[grant.database])
    if has and grant.is_revoked then
      if matters then return false end
    elseif has and covers and (not grant.table or grant.table == name) then
      is_granted = true
    end
  end
  return is_granted
end

--- With a privilege on a routine mysqldump sees it, and fails if it cannot read it.
---@param grants mysql.Grant[]
---@param database string?
---@param has_proc_table boolean
---@return boolean
local function sees_routines(grants, database, has_proc_table)
  for _, privilege in ipairs { "SHOW_ROUTINE", "SHOW CREATE ROUTINE", "EXECUTE", "ALTER ROUTINE", "CREATE ROUTINE" } do
    if allows(grants, privilege, database) then return true end
  end
  return allows(grants, "SELECT") or has_proc_table and allows(grants, "SELECT", "mysql", "proc")
end

---@param name string
---@return string
local function quoted(name) return "`" .. name:gsub("`", "``") .. "`" end

--- The server uses only one grant for a database. A new one with another pattern would hide the old one.
---@param grants mysql.Grant[]
---@param database string?
---@return string
local function target_of(grants, database)
  if not database then return "*.*" end
  for _, grant in ipairs(grants) do
    if grant.database and not grant.table and matches(grant.database, database) then
      return quoted(grant.database) .. ".*"
    end
  end
  return quoted(database) .. ".*"
end

--- False if `arguments` switch that part of the dump off. The last option counts.
---@param arguments string[]?
---@param part "triggers"|"routines"
---@return boolean
local function is_wanted(arguments, part)
  local wanted = true
  for _, argument in ipairs(arguments or {}) do
    local option = argument:lower():gsub("_", "-"):gsub("^%-%-loose%-", "--")
    local prefix, value = option:match("^%-%-(%l*)%-?" .. part .. "=?(%w*)$")
    if prefix then wanted = not (OFF[prefix] or OFF[value]) end
  end
  return wanted
end

---@param query fun(sql: string): table[]
---@param databases string[] empty: all
---@param options { tables: string[], arguments: string[]? }
---@return string? omissions "the triggers of shop"; nil: the account sees everything
---@return string? cure the GRANT statements
return function(query, databases, options)
  local rows = query("SHOW GRANTS")
  local version = rows[1] and query("SELECT VERSION() AS version")[1]
  if not version then return nil end
  local grants, omissions, statements = parse(rows), {}, {}
  local has_proc_table = version.version:find("MariaDB", 1, true) ~= nil or version.version:find("^5%.") ~= nil
  for i = 1, math.max(#databases, 1) do
    local database = databases[i]
    local function need(is_allowed, part, name, grant)
      if is_allowed or part ~= "tables" and not is_wanted(options.arguments, part) then return end
      omissions[#omissions + 1] = ("the %s of %s%s"):format(part, database or "all databases",
        name and "." .. name or "")
      if not statements[grant] then statements[#statements + 1], statements[grant] = grant, true end
    end
    for _, name in ipairs(options.tables) do
      need(allows(grants, "TRIGGER", database, name), "triggers", name,
        ("TRIGGER ON %s.%s"):format(quoted(database), quoted(name)))
    end
    if not options.tables[1] then
      need(allows(grants, "SELECT", database), "tables", nil, "SELECT ON " .. target_of(grants, database))
      need(allows(grants, "TRIGGER", database), "triggers", nil, "TRIGGER ON " .. target_of(grants, database))
      need(sees_routines(grants, database, has_proc_table), "routines", nil,
        has_proc_table and "SELECT ON mysql.proc" or "SHOW_ROUTINE ON *.*")
    end
  end
  if not omissions[1] then return nil end
  local account = query("SELECT CURRENT_USER() AS account")[1]
  local user, host = (account and account.account or "USER@HOST"):match("^(.*)@(.*)$")
  for i, grant in ipairs(statements) do
    statements[i] = ("GRANT %s TO %s@%s;"):format(grant, quoted(user), quoted(host))
  end
  return table.concat(omissions, ", "), table.concat(statements, " ")
end
