-- Checks that the server reads an SQL file as its author meant it. Files are sent as UTF-8. Nothing is converted,
-- because the bytes do not distinguish GBK from Big5 or Latin-1.
local sql_text = require "hotdb.lib.sql_text"
local is_utf8 = require("ops.text").is_utf8

local M = {}

---@param tokens hotdb.SqlToken[]
---@param i integer
---@return string? charset the one that the statement at this token sets for the client, in lower case
local function declared_at(tokens, i)
  local function word(offset) return tokens[i + offset] and tokens[i + offset].text:lower() end
  if word(-1) == "set" and (word(0) == "names" or word(0) == "charset") then return word(1) end
  if word(-1) == "set" and word(0) == "character" and word(1) == "set" then return word(2) end
  if word(0) == "character_set_client" and word(1) == "=" then return word(2) end
  return nil
end

local CONVERT = "Convert it with `iconv -f %s -t UTF-8`, or save it as UTF-8 in an editor"
local CHINESE = { gbk = true, gb2312 = true, gb18030 = true, big5 = true }

---@alias hotdb.SqlEncoding "utf8"|"ambiguous"|"other"

--- A character of two bytes in UTF-8, such as é, can be one of GBK too. A longer one, as all Chinese characters and
--- the byte order mark are, makes the file UTF-8.
---@param sql string
---@return hotdb.SqlEncoding
local function encoding_of(sql)
  if not is_utf8(sql) then return "other" end
  return sql:find("[\224-\244]") and "utf8" or "ambiguous"
end

---@param text string of a token with bytes beyond ASCII
---@param charset string? that the file has set before the token
---@param encoding hotdb.SqlEncoding of the whole file
---@return string?
local function token_problem(text, charset, encoding)
  local ambiguous = "is valid both as UTF-8 and as GBK. Begin the file with SET NAMES utf8mb4. If it is in GBK, also "
    .. "convert it with `iconv -f GB18030 -t UTF-8`"
  if charset and CHINESE[charset] then
    if encoding == "ambiguous" then return ambiguous .. ". Delete the statement that sets " .. charset end
    if encoding == "utf8" then
      return ("is UTF-8, but the file sets the character set %s, so the server would store other text. Change that "
        .. "statement to SET NAMES utf8mb4"):format(charset)
    end
    if not text:find("[\128-\255]\\") then return nil end
    return ("has a character of %s that the mysql client takes for a backslash. %s, and change the file's character "
      .. "set to SET NAMES utf8mb4"):format(charset, CONVERT:format(charset:upper()))
  end
  if charset and not charset:find("^utf8") and charset ~= "@" then return nil end
  if not is_utf8(text) then
    return "is not UTF-8; the file is probably in GBK or GB18030. " .. CONVERT:format("GB18030")
  end
  return not charset and encoding ~= "utf8" and encoding_of(text) ~= "utf8" and ambiguous or nil
end

-- Web pages and Chinese input methods produce these. The server reads them as a part of a name.
local LOOKALIKES = { { "\194\160", "no-break space" }, { "\227\128\128", "full-width space" },
  { "\239\188[\136\137\140\155]", "full-width parenthesis, comma or semicolon" } }

---@param sql string
---@param token hotdb.SqlToken
---@return string?
local function lookalike(sql, token)
  if sql:find("^['\"`]", token.first) then return nil end
  for _, one in ipairs(LOOKALIKES) do
    if token.text:find(one[1]) then return ("has a %s outside of quotes. Type it again in ASCII"):format(one[2]) end
  end
  return nil
end

--- Why the file cannot be sent as it is, with the cure. Comments and literals such as _binary'...' may have any bytes.
---@param name string
---@param sql string
---@return string?
function M.problem(name, sql)
  local utf16 = (sql:find("^\255\254") or sql:find("^\254\255")) and "UTF-16"
    or sql:find("^%z") and "UTF-16BE" or sql:find("^.%z") and "UTF-16LE"
  if utf16 then return name .. " is in UTF-16, which the mysql client cannot read. " .. CONVERT:format(utf16) end
  if not sql:find("\n.") and (sql:find("%-%-[^\r]*\r%s*%S") or sql:find("#[^\r]*\r%s*%S")) then
    return name .. " ends its lines with CR alone, so a comment would hide all later statements. Save it with LF or "
      .. "CR LF"
  end
  if not sql:find("[\128-\255]") then return nil end
  local encoding, charset = encoding_of(sql), nil
  sql = sql_text.blank_dashes((sql:gsub("^\239\187\191", "")))
  local tokens = sql_text.tokens(sql)
  for i, token in ipairs(tokens) do
    charset = declared_at(tokens, i) or charset
    local has_own_charset = token.kind == "string" and i > 1 and tokens[i - 1].text:find("^_%w+$")
    local problem = not has_own_charset and token.text:find("[\128-\255]")
      and (encoding ~= "other" and lookalike(sql, token) or token_problem(token.text, charset, encoding))
    if problem then
      return ("%s:%d %s"):format(name, select(2, sql:sub(1, token.first):gsub("\n", "")) + 1, problem)
    end
  end
  return nil
end

return M
