-- Lines such as "--note", without a space after the dashes. MariaDB's client skips them before a statement, but the
-- server and `mysql.parse_changes` read them as SQL.
local sql_text = require "hotdb.lib.sql_text"

local M = {}

--- The file with spaces in place of these lines, so that all positions stay the same.
---@param sql string
---@return string
function M.blank(sql)
  local parts, at = {}, 1
  local probe = sql:gsub("^\239\187\191", "   ")
  for start in ("\n" .. probe):gmatch("\n[ \t]*()%-%-%S") do
    local first = start - 1
    -- The x is a token of its own unless the line is inside a string or a comment.
    local before = sql:sub(at, first - 1) .. " "
    local tokens = sql_text.tokens(before .. "x*/")
    local is_outside = tokens[1] and tokens[#tokens].first == #before + 1
    -- Inside a statement, "--1" is arithmetic.
    local previous = tokens[#tokens - 1]
    if is_outside and (not previous or previous.text:find("[;$/\191]$") or not sql:find("^%-%-[%d(@]", first)) then
      local after = sql:find("[\r\n]", first) or #sql + 1
      parts[#parts + 1], at = sql:sub(at, first - 1) .. (" "):rep(after - first), after
    end
  end
  return table.concat(parts) .. sql:sub(at)
end

return M
