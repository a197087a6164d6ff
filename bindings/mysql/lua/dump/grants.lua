-- Finds what an account cannot see. mysqldump leaves such objects out without an error.
local native = ...

local replication = native.internal("mysql/replication")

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
    if has and grant.is_revoked and (covers or not database) then return false end
    if has and covers and (not grant.table or grant.table == name) then is_granted = true end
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

---@param db table
---@param databases string[] empty: all
---@param tables string[] empty: all
---@param options table
---@return string[] omissions "the triggers of shop (grant TRIGGER)"
return function(db, databases, tables, options)
  local rows, omissions = replication.check(db, "SHOW GRANTS", options), {}
  local version = rows and replication.check(db, "SELECT VERSION() AS version", options)
  if not version then return omissions end
  local grants = parse(rows)
  local has_proc_table = version[1].version:find("MariaDB", 1, true) ~= nil or version[1].version:find("^5%.") ~= nil
  for i = 1, math.max(#databases, 1) do
    local database = databases[i]
    local function need(is_allowed, what, name, privilege)
      if is_allowed then return end
      omissions[#omissions + 1] = ("%s of %s (grant %s)"):format(what,
        (database or "all databases") .. (name and "." .. name or ""), privilege)
    end
    for _, name in ipairs(tables) do need(allows(grants, "TRIGGER", database, name), "triggers", name, "TRIGGER") end
    if #tables == 0 then
      need(allows(grants, "SELECT", database), "tables", nil, "SELECT")
      need(allows(grants, "TRIGGER", database), "triggers", nil, "TRIGGER")
      need(sees_routines(grants, database, has_proc_table), "routines", nil,
        has_proc_table and "SELECT on mysql.proc" or "SHOW_ROUTINE")
    end
  end
  return omissions
end
