-- SQL without its comments and strings, so that a search finds only code.

--- The position of the quote that closes the one at `first`.
---@param sql string
---@param first integer
---@return integer?
local function closing_quote(sql, first)
  local quote = sql:sub(first, first)
  local at = sql:find(quote == "`" and quote or "[\\" .. quote .. "]", first + 1)
  while at and sql:sub(at, at) ~= quote do at = sql:find("[\\" .. quote .. "]", at + 2) end
  return at
end

--- A comment becomes a blank. A quoted part becomes _, unless it may be a plain name: `get_lock` becomes get_lock.
--- A blank separates it from the word before it.
---@param sql string
---@return string? code nil: a quote or comment is still open
return function(sql)
  local kept, at = {}, 1
  while at <= #sql do
    local last, part = select(2, sql:find("^[^'\"`#/-]+", at)), " "
    if last then
      part = sql:sub(at, last)
    elseif sql:find("^['\"`]", at) then
      last, part = closing_quote(sql, at), " " .. (sql:match('^["`]([%w_]+)["`]', at) or "_")
    elseif sql:find("^/%*", at) then
      last = select(2, sql:find("*/", at + 2, true))
    elseif sql:find("^#", at) or sql:find("^%-%-%f[%s%z]", at) then
      last = sql:find("\n", at, true) or #sql
    else
      last, part = at, sql:sub(at, at)
    end
    if not last then return nil end
    kept[#kept + 1], at = part, last + 1
  end
  return table.concat(kept)
end
