-- Edits a text with one "key value" a line, such as redis.conf and sshd_config.
local native = ...

local plain_text = native.internal("plain_text")
local text = native.internal("front/text")

---@class ensure.KeyValueLine
---@field text string  without its line break
---@field ending string
---@field keyword string?  in lower case; nil: a comment or an empty line

local key_value = {}


--- By the name of the file. sshd uses the first value of a key, and Redis the last one.
---@param path string
---@return "sshd"|"redis"|"postgresql"|nil
function key_value.dialect_of(path)
  local name = path:match("[^/]*$")
  if name == "sshd_config" or path:find("sshd_config%.d/[^/]+%.conf$") then return "sshd" end
  if name:find("^postgresql.*%.conf$") or path:find("/postgresql/.*/conf%.d/[^/]+%.conf$") then return "postgresql" end
  local is_redis = name:find("^redis.*%.conf$") or name:find("^valkey.*%.conf$") or name:find("^sentinel.*%.conf$")
    or path:find("/redis/[^/]+%.conf$")
  return is_redis and "redis" or nil
end

---@param value any
---@param is_secret boolean
---@return string?  nil: it cannot be the value of a line
local function written(value, is_secret)
  if type(value) == "boolean" then return value and "yes" or "no" end
  if type(value) == "number" or type(value) == "cdata" then return native.globals.require("data").to_json(value) end
  if type(value) ~= "string" or not value:find("%S") or value:gsub("\t", ""):find("%c") then return nil end
  -- A script cannot quote a secret itself.
  if is_secret and value:find("[%s\"'\\#]") then return '"' .. value:gsub('["\\]', "\\%0") .. '"' end
  return (value:match("^%s*(.-)%s*$"))
end

--- The values as they appear in the file, one for each line.
---@param value any  a list gives several lines
---@param is_secret boolean
---@param reject fun(reason: string)
---@return string[]
function key_value.values(value, is_secret, reject)
  local list = type(value) == "table" and value or { value }
  local values = text.map(list, function(element) return written(element, is_secret) end)
  if not values[1] or #values ~= #text.keys(list) then
    reject("the value must be one line of text, a number, a boolean, a secret, or a list of such lines without secrets;"
      .. " write an empty value as '\"\"'")
  end
  return values
end

--- The part of a line before its value, and the value; nil: the line sets another key.
---@param line ensure.KeyValueLine
---@param words string[]  of the key. Only the first one ignores case: the others can be names of users
---@param is_sshd boolean
---@return string?
---@return string?
local function split(line, words, is_sshd)
  if line.keyword ~= words[1]:lower() then return nil end
  local position = line.text:match(is_sshd and "^%s*[^%s=]+%s*=?%s*()" or "^%s*%S+%s*()")
  for i = 2, #words do
    local word, after = line.text:match("^(%S+)%s*()", position)
    if word ~= words[i] then return nil end
    position = after
  end
  return line.text:sub(1, position - 1), line.text:sub(position):match("^(.-)%s*$")
end

---@param content string
---@param is_sshd boolean
---@return ensure.KeyValueLine[]
local function parse(content, is_sshd)
  local lines = {}
  for line, newline in content:gmatch("([^\n]*)(\n?)") do
    local bare = line:gsub("\r$", "")
    local keyword = bare:match(is_sshd and "^%s*([^%s=#][^%s=]*)" or "^%s*([^%s#]%S*)")
    lines[#lines + 1] = line .. newline ~= ""
      and { text = bare, ending = line:sub(#bare + 1) .. newline, keyword = keyword and keyword:lower() } or nil
  end
  return lines
end

--- The lines in which the key is sure to take effect: no included file can override it there.
---@param lines ensure.KeyValueLine[]
---@param last integer  of the part that applies to all connections
---@param dialect string?
---@return integer first
---@return integer last
local function effective_range(lines, last, dialect)
  local first = 1
  for i = 1, dialect and last or 0 do
    if lines[i].keyword == "include" and dialect == "sshd" then return 1, i - 1 end
    if lines[i].keyword == "include" then first = i + 1 end
  end
  return first, last
end

--- The line with this value. It keeps its indentation, its separator, and for sshd its comment.
---@param old { prefix: string, value: string }
---@param value string
---@param is_sshd boolean
---@return string?  nil: it has the value already
local function rewritten(old, value, is_sshd)
  local comment = is_sshd and not old.value:find("[\"']") and old.value:match("%s+#.*") or ""
  if old.value == value or old.value == value .. comment then return nil end
  return old.prefix .. (old.prefix:find("[%s=]$") and "" or " ") .. value .. comment
end

---@param content string
---@param setting { key: string, values: string[], is_list: boolean, dialect: string? }  no values: remove the key
---@param refuse fun(reason: string)
---@return string
function key_value.edit(content, setting, refuse)
  -- sshd and Redis would read one long line, and replacing that would delete all settings in it.
  if content:find("\r[^\r\n]") then refuse("a line ends in a carriage return alone; convert the line breaks to LF") end
  local is_sshd, unmarked, bom = setting.dialect == "sshd", plain_text.split_mark(content)
  local lines, words, values = parse(unmarked, is_sshd), text.words(setting.key, "%S+"), setting.values
  local found, global = {}, #lines
  for i, line in ipairs(lines) do
    -- The rest of an sshd_config applies only to some connections.
    if line.keyword == "match" and setting.dialect ~= "redis" then
      global = i - 1
      break
    end
    local prefix, value = split(line, words, is_sshd)
    found[#found + 1] = prefix and { number = i, prefix = prefix, value = value }
  end
  local distinct = text.unique(text.map(found, function(old) return old.value end))
  if values[1] and distinct[2] and not setting.is_list then
    refuse(('"%s" has different values in the lines %s. To replace them all, give a list of values. To set one of them,'
      .. " add its first word to the key"):format(setting.key,
      table.concat(text.map(found, function(old) return old.number end), ", ")))
  end
  local first, last = effective_range(lines, global, words[1]:lower() ~= "include" and setting.dialect or nil)
  local newline, kept, position = content:match("\r?\n") or "\n", 0, nil
  local result = {}
  for i, line in ipairs(lines) do result[i] = line.text .. line.ending end
  for _, old in ipairs(found) do
    local line = lines[old.number]
    if old.number >= first and old.number <= last and values[kept + 1] then
      kept, position = kept + 1, old.number
      result[old.number] = (rewritten(old, values[kept], is_sshd) or line.text) .. line.ending
    else
      result[old.number] = ""
    end
  end
  if values[kept + 1] then
    -- The comment above a Match or an Include belongs to it.
    while not position and last < #lines and last >= first and lines[last].text:find("^%s*#") do last = last - 1 end
    position = position or last
    local before = result[position] or ""
    result[position] = before .. (before:find("[^\n]$") and newline or "")
    for i = kept + 1, #values do result[position] = result[position] .. setting.key .. " " .. values[i] .. newline end
  end
  return bom .. (result[0] or "") .. table.concat(result)
end

--- The lines of a key, for its reversal. Two forms of a value that the program reads alike are equal.
---@param setting { key: string, dialect: string? }
---@return ensure.LineScope
function key_value.scope(setting)
  local is_sshd, words = setting.dialect == "sshd", text.words(setting.key, "%S+")
  local redis = setting.dialect == "redis" and native.internal("ensure/content/redis_values")
  if redis then words[1] = redis.keyword(words[1]:lower()) end
  local function find(content)
    local lines, found = parse(plain_text.split_mark(content), is_sshd), {}
    local global = #lines
    for i, line in ipairs(lines) do
      if line.keyword == "match" and not redis then
        global = i - 1
        break
      end
      if redis and line.keyword then line.keyword = redis.keyword(line.keyword) end
      local _, value = split(line, words, is_sshd)
      found[#found + 1] = value and { number = i, value = redis and redis.normalized(value) or value }
    end
    -- The edit may have only moved the line to where no included file overrides it.
    local first, last = effective_range(lines, global, words[1]:lower() ~= "include" and setting.dialect or nil)
    for _, own in ipairs(found) do
      if own.number < first or own.number > last then own.value = "overridable " .. own.value end
    end
    return found
  end
  -- Redis drops a line that repeats another one.
  return { find = find, meaning = redis and function(values) return table.concat(text.unique(values)) end or nil }
end

return key_value
