-- Text from a server that is only shown. Mask it here, where it is read, before it enters a fact or a message.
-- Text that is parsed, compared or sent back must not pass through here.
local secret = require "ops.secret"

local server_text = {}

--- Where the values of a statement begin, if one of them may be a password.
---@param sql string
---@return integer?
local function start_of_values(sql)
  local upper = sql:upper()
  local word_end = math.min(upper:match("IDENTIFIED()") or math.huge, upper:match("PASSWORD()") or math.huge)
  if word_end == math.huge then return nil end
  local _, quotes = sql:sub(1, word_end - 1):gsub("'", "")
  if quotes % 2 == 1 then return word_end end
  local first = math.min(sql:find("['\"]", word_end) or math.huge, upper:find("%f[%w]0X%x", word_end) or math.huge)
  return first ~= math.huge and first or nil
end

--- An SQL statement, which may be cut. It ends before the first value after the word IDENTIFIED or PASSWORD, because
--- passwords and their hashes have many forms, as in `INSERT INTO users (name, password) VALUES (...)`.
---@param sql string
---@return string
function server_text.statement(sql)
  local start = start_of_values(sql)
  return secret.mask_message(start and sql:sub(1, start - 1):gsub("%s+$", "") .. " ***" or sql)
end

--- An error, or other output. That of an applier ends with its statement.
---@param text string?
---@return string?
---@overload fun(text: string): string
function server_text.message(text)
  if not text then return nil end
  local before, sql = text:match("^(.- Query: )'(.*)$")
  if not before then return secret.mask_message(text) end
  local inner = sql:match("^(.*)'$")
  local shown = server_text.statement(inner or sql)
  local upper = sql:upper()
  local is_plain = shown == (inner or sql) and not upper:find("PASSWORD") and not upper:find("IDENTIFIED")
  if is_plain then return secret.mask_message(text) end
  -- Without its quotes, a message that has this text can be masked again, and keeps its end.
  return secret.mask_message(before) .. shown
end

return server_text
