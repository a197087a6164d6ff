-- SQL as a list of tokens, for what `mysql.parse_changes` does not report.
local secrets = require "hotdb.lib.secrets"

local M = {}

---@class hotdb.SqlToken
---@field kind "name"|"string"|"symbol" keywords and numbers are names, too
---@field text string without quotes
---@field first integer
---@field last integer

---@param sql string
---@param first integer the opening quote
---@return integer closing after the end of `sql` if there is none
local function closing_quote(sql, first)
  local quote, at = sql:sub(first, first), first + 1
  while at <= #sql do
    local char = sql:sub(at, at)
    if char == quote and sql:sub(at + 1, at + 1) ~= quote then return at end
    at = at + ((char == quote or char == "\\" and quote ~= "`") and 2 or 1)
  end
  return #sql + 1
end

-- The server runs the content of /*! */, so only its markers are skipped.
local SKIPPED = { "^%s+()", "^/%*M?!%d*()", "^%*/()", "^/%*.-%*/()", "^#[^\n]*()", "^%-%-%f[%s][^\n]*()" }

---@param sql string
---@return hotdb.SqlToken[]
function M.tokens(sql)
  local tokens, at = {}, 1
  local function add(kind, text, last)
    tokens[#tokens + 1] = { kind = kind, text = text, first = at, last = last }
    at = last + 1
  end
  while at <= #sql do
    local char, name, after = sql:sub(at, at), sql:match("^[%w_$\128-\255]+", at), nil
    for _, pattern in ipairs(SKIPPED) do after = after or sql:match(pattern, at) end
    if after then
      at = after
    elseif char:find("['\"`]") then
      local last = closing_quote(sql, at)
      add(char == "`" and "name" or "string", sql:sub(at + 1, last - 1), last)
    else
      add(name and "name" or "symbol", name or char, at + #(name or char) - 1)
    end
  end
  return tokens
end

--- The tokens in upper case, separated by spaces. Strings are "?".
---@param sql string
---@return string
function M.outline(sql)
  local parts = {}
  for i, token in ipairs(M.tokens(sql)) do parts[i] = token.kind == "string" and "?" or token.text:upper() end
  return table.concat(parts, " ")
end

--- The file with spaces in place of lines such as "--note", so that all positions stay the same. MariaDB's client skips
--- them before a statement, but the server and `mysql.parse_changes` read them as SQL.
---@param sql string
---@return string
function M.blank_dashes(sql)
  local parts, at = {}, 1
  local probe = sql:gsub("^\239\187\191", "   ")
  for start in ("\n" .. probe):gmatch("\n[ \t]*()%-%-%S") do
    local first = start - 1
    -- The x is a token of its own unless the line is inside a string or a comment.
    local before = sql:sub(at, first - 1) .. " "
    local tokens = M.tokens(before .. "x*/")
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

local ENDS_VALUE = { [","] = true, [";"] = true, WHERE = true, AND = true, OR = true }
local BEGINS_VALUE = { ["="] = true, [":"] = true, ["("] = true, FOR = true }

--- A statement with "***" for each literal that may be a password. Names and expressions stay readable.
---@param sql string
---@return string
function M.hide_secrets(sql)
  local tokens, parts, copied, depth = M.tokens(sql), {}, 0, 0
  local secret_depth ---@type integer? of the value that is being hidden
  local function replace(token, text)
    parts[#parts + 1] = secrets.hide(sql:sub(copied + 1, token.first - 1)) .. text
    copied = token.last
  end
  for i, token in ipairs(tokens) do
    local word, following = token.text:upper(), tokens[i + 1] and tokens[i + 1].text:upper()
    local text = sql:sub(token.first, token.last)
    if token.kind == "string" then
      text = (secret_depth or word:find("IDENTIFIED%s")) and "***" or secrets.hide(text)
    elseif word == "(" or word == ")" then
      depth = depth + (word == "(" and 1 or -1)
    elseif secret_depth then
      if word:find("^%d") and tokens[i - 1].text == "=" then text = "***" end
      if ENDS_VALUE[word] and depth <= secret_depth then secret_depth = nil end
    elseif word == "IDENTIFIED" or word == "PASSWORD" and BEGINS_VALUE[following]
      or secrets.is_secret(word) and (following == "=" or following == ":") then
      secret_depth = depth
    end
    replace(token, text)
  end
  return table.concat(parts)
end

return M
