-- The mistakes in a statement that the mysql binding or a server refuses whatever the data is. A stub must not accept
-- them.

local CHANGES = " INSERT UPDATE DELETE REPLACE ALTER CREATE DROP TRUNCATE RENAME SET GRANT REVOKE FLUSH START "
  .. "STOP RESET CHANGE KILL LOAD PURGE "
local ENDS = { ["'"] = "'", ['"'] = '"', ["`"] = "`", ["#"] = "\n", ["--"] = "\n", ["/*"] = "*/" }

--- The statement without its strings, quoted names and comments.
---@param sql string
---@return string
local function bare(sql)
  sql = sql:gsub("\\.", "")
  local parts, position = {}, 1
  while position <= #sql do
    local opening = sql:match("^['\"`#]", position) or sql:match("^(%-%-)%s", position) or sql:match("^/%*", position)
    if opening then
      parts[#parts + 1], position = " ", (select(2, sql:find(ENDS[opening], position + #opening, true)) or #sql) + 1
    else
      parts[#parts + 1] = sql:match("^.[^'\"`#/-]*", position)
      position = position + #parts[#parts]
    end
  end
  return table.concat(parts)
end

---@param call test.Call
---@return table? error
return function(call)
  local method, sql, bound = call.call:match(":(%l+)$"), call.args[1], call.args[2] or {}
  local reads = method == "query" or method == "one" or method == "rows"
  if call.module ~= "mysql" or not reads and method ~= "execute" or type(sql) ~= "string" then return nil end
  sql = bare(sql)
  local word = (sql:match("%a+") or ""):upper()
  if reads and CHANGES:find(" " .. word .. " ", 1, true) then
    return { code = "mysql.not_a_query", message = word .. " is not a query; use `execute`" }
  end
  local marks = select(2, sql:gsub("%?", ""))
  if type(bound) ~= "table" or marks == #bound then return nil end
  return { code = "usage.argument", message = ("the statement has %d ?, and got %d values"):format(marks, #bound) }
end
