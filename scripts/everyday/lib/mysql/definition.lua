-- An account as SHOW CREATE USER and SHOW GRANTS describe it, in attributes that one statement each can change.
local data, ensure, text = require "data", require "ops.ensure", require "ops.text"
local keys = require("ops.table").keys

local definition = {}

--- The attribute, the pattern of its clause, and the clause that is the default. The order is that of the search.
local CLAUSES = {
  { "expiry", "PASSWORD EXPIRE INTERVAL %d+ DAY", "PASSWORD EXPIRE DEFAULT" },
  { "expiry", "PASSWORD EXPIRE [DN]E%u+", "PASSWORD EXPIRE DEFAULT" },
  { "history", "PASSWORD HISTORY %w+", "PASSWORD HISTORY DEFAULT" },
  { "reuse", "PASSWORD REUSE INTERVAL [%d ]*D%u+", "PASSWORD REUSE INTERVAL DEFAULT" },
  { "verification", "PASSWORD REQUIRE CURRENT [DO]%u+", "PASSWORD REQUIRE CURRENT DEFAULT" },
  { "verification", "PASSWORD REQUIRE CURRENT", "PASSWORD REQUIRE CURRENT DEFAULT" },
  { "attempts", "FAILED_LOGIN_ATTEMPTS %d+", "FAILED_LOGIN_ATTEMPTS 0" },
  { "lock time", "PASSWORD_LOCK_TIME %w+", "PASSWORD_LOCK_TIME 0" },
  { "comment", "ATTRIBUTE <%d+>" },
  { "role", "DEFAULT ROLE %S+", "DEFAULT ROLE NONE" },
  { "tls", "REQUIRE .*>", "REQUIRE NONE" },
  { "tls", "REQUIRE %w+", "REQUIRE NONE" },
}
local HAS_PASSWORD = { mysql_native_password = true, caching_sha2_password = true, sha256_password = true,
  ed25519 = true, parsec = true }

--- Replaces each quoted part by "<NUMBER>", so that no name or hash is taken for a keyword.
---@param row table
---@return string masked
---@return fun(part: string): string unmask
local function mask(row)
  local sql, masked, quoted, at = row[row.columns[1]], "", {}, 1
  while at <= #sql do
    local char, last = sql:sub(at, at), at
    if char:find("['\"`]") then
      last = at + 1
      while last <= #sql do
        local is_escape = sql:sub(last, last + 1) == char .. char or char == "'" and sql:sub(last, last) == "\\"
        if not is_escape and sql:sub(last, last) == char then break end
        last = last + (is_escape and 2 or 1)
      end
      char = ("<%d>"):format(at)
      quoted[char] = sql:sub(at, last)
    end
    masked, at = masked .. char, last + 1
  end
  return masked, function(part) return (part:gsub("<%d+>", quoted)) end
end

---@class everyday.AccountDefinition
---@field plugin string
---@field attributes table<string, any>  `unlocked`, the clauses that are not the default, and each grant as "granted"
---@field problem string?  why a copy would differ

---@param row table  of SHOW CREATE USER
---@return everyday.AccountDefinition
local function parse_account(row)
  local rest, unmask = mask(row)
  local function take(pattern)
    local found = rest:match(pattern)
    rest = rest:gsub(pattern, "", 1)
    return found and unmask(found)
  end
  take "^CREATE USER %S+"
  take "^ IDENTIFIED BY PASSWORD %S+"
  local plugin = (take "^ IDENTIFIED %u+ (%S+)" or "mysql_native_password"):gsub("['`]", "")
  take "^ AS %S+"
  take "^ USING %S+"
  ---@type table<string, any>
  local attributes = { unlocked = take "ACCOUNT (%u+)" ~= "LOCK" or nil }
  for limit in rest:gmatch("MAX_[%u_]+") do
    local value = take(limit .. " (%-?[%d.]+)")
    if value and tonumber(value) ~= 0 then attributes[limit] = ("WITH %s %s"):format(limit, value) end
  end
  for _, clause in ipairs(CLAUSES) do
    local found = take(clause[2])
    if found and found ~= clause[3] then attributes[clause[1]] = found end
  end
  take " WITH "
  -- Only the present password has expired.
  take "PASSWORD EXPIRE"
  local problem = not HAS_PASSWORD[plugin] and ("it logs in with %s, which stores no password"):format(plugin)
    or rest:find("%S") and ("SHOW CREATE USER has %q"):format(text.trim((rest:gsub("<%d+>", "..."):gsub("0x%x+", ""))))
  return { plugin = plugin, attributes = attributes, problem = problem or nil }
end

--- Adds an attribute for each privilege, column and role. It is the statement without the account.
---@param row table  of SHOW GRANTS
---@param found everyday.AccountDefinition
local function add_grants(row, found)
  local line, unmask = mask(row)
  local function add(format, ...) found.attributes[unmask(format:format(...))] = "granted" end
  local verb, what = line:gsub(" FROM ", " TO "):gsub(" FOR ", " TO "):match("^(%u+) (.-) TO ")
  local privileges, object = (what or ""):match("^(.-) ON (.*)$")
  local option = line:match(" WITH %u+ OPTION") or ""
  if line:find("^SET DEFAULT ROLE ") then
    found.attributes.role = unmask(what)
  elseif verb ~= "GRANT" and verb ~= "REVOKE" then
    found.problem = ("SHOW GRANTS has %q"):format(line)
  elseif not privileges or privileges == "PROXY" then
    for role in what:gmatch("[^,]+") do add("GRANT %s%s", role, option) end
  else
    privileges = privileges:gsub("(%u+) %((.-)%)", function(privilege, columns)
      return (columns:gsub("[^, ]+", privilege .. " (%0)"))
    end)
    for privilege in privileges:gmatch("[^, ][^,]*") do
      if privilege ~= "USAGE" then add("%s %s ON %s", verb, privilege, object) end
    end
    if option ~= "" then add("GRANT GRANT OPTION ON %s", object) end
  end
end

---@param db any
---@param account string[]  the user and host of an existing account
---@return everyday.AccountDefinition
function definition.read(db, account)
  local found = parse_account(db:query("SHOW CREATE USER ?@?", account)[1])
  for _, row in ipairs(db:query("SHOW GRANTS FOR ?@?", account)) do add_grants(row, found) end
  return found
end

---@param db any
---@return boolean
local function is_mariadb(db) return db:query("SELECT VERSION() AS version")[1].version:find("MariaDB") ~= nil end

--- The clause that sets a password, which is its placeholder.
---@param db any
---@param plugin string
---@return string
function definition.login(db, plugin)
  if not is_mariadb(db) then return ("IDENTIFIED WITH %s BY ?"):format(plugin) end
  return plugin == "mysql_native_password" and "IDENTIFIED BY ?"
    or ("IDENTIFIED VIA %s USING PASSWORD(?)"):format(plugin)
end

--- A partial revoke of MySQL is an attribute too, and GRANT removes it.
---@param grant string
---@param is_wanted boolean
---@return string
local function grant_statement(grant, is_wanted)
  local verb, what = grant:gsub(" WITH %u+ OPTION$", ""):match("^(%u+) (.*)$")
  if (verb == "GRANT") ~= is_wanted then return ("REVOKE %s FROM ?@?"):format(what) end
  return ("GRANT %s TO ?@?%s"):format(what, grant:match(" WITH %u+ OPTION$") or "")
end

---@param db any
---@param account string[]
---@param name string
---@param clause string?  nil: the default
---@param old string?
local function set_clause(db, account, name, clause, old)
  if name == "comment" and old then
    -- The server merges the new object into the old one, and removes only the keys that are null.
    local names = db:query(("SELECT CAST(JSON_KEYS(%s) AS CHAR) AS names"):format(old:match("'.*")))[1].names
    local nulls = {}
    for i, key in ipairs(data.from_json(names)) do nulls[i] = data.to_json(key) .. ": null" end
    db:execute("ALTER USER ?@? ATTRIBUTE ?", { account[1], account[2], "{" .. table.concat(nulls, ", ") .. "}" })
  end
  for _, known in ipairs(CLAUSES) do
    if known[1] == name then clause = clause or known[3] end
  end
  if name:find("^MAX_") then clause = clause or ("WITH %s 0"):format(name) end
  if name == "role" and is_mariadb(db) then
    db:execute(("SET %s FOR ?@?"):format(clause), account)
  elseif clause then
    db:execute("ALTER USER ?@? " .. clause, account)
  end
end

--- Changes the attributes that `wanted` names. An account is unlocked only when it is complete.
---@param db any
---@param account string[]
---@param wanted table<string, any>
---@param current table<string, any>
function definition.change(db, account, wanted, current)
  local names, has_revoked = keys(wanted), false
  -- Backwards, so that a partial revoke goes before its global grant.
  for i = #names, 1, -1 do
    if current[names[i]] == "granted" and wanted[names[i]] == ensure.absent then
      db:execute(grant_statement(names[i], false), account)
      has_revoked = true
    end
  end
  -- A REVOKE on a table also removes the grants on its columns.
  for _, name in ipairs(names) do
    if wanted[name] == "granted" and (has_revoked or current[name] ~= "granted") then
      db:execute(grant_statement(name, true), account)
    end
  end
  for _, name in ipairs(names) do
    local new = wanted[name] ~= ensure.absent and wanted[name] or nil
    local old = current[name] ~= ensure.absent and current[name] or nil
    if name ~= "unlocked" and new ~= old and (new or old) ~= "granted" then set_clause(db, account, name, new, old) end
  end
  if wanted.unlocked and (wanted.unlocked == true) ~= (current.unlocked == true) then
    db:execute("ALTER USER ?@? ACCOUNT " .. (wanted.unlocked == true and "UNLOCK" or "LOCK"), account)
  end
end

return definition
