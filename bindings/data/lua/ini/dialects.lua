-- INI has no standard. These are the rules in which its readers differ.

---@class data.IniDialect
---@field name string
---@field separator string  pattern of the character between name and value
---@field header string  pattern of a section's line, which captures the name
---@field has_flags boolean?  a name may have no value
---@field needs_section boolean?
---@field directive string?  pattern of the lines that are skipped like comments
---@field continues "indent"|"backslash"|nil  how a value gets further lines
---@field longest_line integer?
---@field section_key fun(name: string): string  equal for names that the reader does not distinguish
---@field name_key fun(name: string): string
---@field without_comment (fun(line: string): string)?
---@field decode (fun(written: string): string)?
---@field encode (fun(value: string, old: string): string)?  `old`: the value that it replaces, as written

---@param name string
---@return string
local function same(name) return name end

--- MySQL ends a line at a "#" outside of quotes.
---@param line string
---@return string
local function without_mysql_comment(line)
  if not line:find("#", 1, true) then return line end
  local quote, escaped
  for at, sign in line:gmatch("()([#'\"\\])") do
    if not quote and sign == "#" then return line:sub(1, at - 1) end
    if at ~= escaped then
      if sign == "\\" then
        escaped = quote and at + 1
      elseif sign == quote then
        quote = nil
      elseif not quote then
        quote = sign
      end
    end
  end
  return line
end

local MYSQL_MEANINGS = { n = "\n", t = "\t", r = "\r", b = "\b", s = " ", ['"'] = '"', ["'"] = "'", ["\\"] = "\\" }
local MYSQL_ESCAPES = { ["\n"] = "\\n", ["\t"] = "\\t", ["\r"] = "\\r", ["\b"] = "\\b", ["\\"] = "\\\\" }

---@type table<string, data.IniDialect>
local dialects = {}

dialects.plain = {
  name = "plain", separator = "=", header = "^%[([^%]]*)%]", has_flags = true, directive = "^!include",
  section_key = same, name_key = same,
}

dialects.mysql = {
  name = "mysql", separator = "=", header = "^%[([^%]]-)%s*%]", has_flags = true, needs_section = true,
  directive = "^!", longest_line = 4094,
  section_key = string.lower,
  name_key = function(name) return (name:lower():gsub("-", "_"):gsub("^loose_", "")) end,
  without_comment = without_mysql_comment,
  decode = function(written)
    return ((written:match('^"(.*)"$') or written:match("^'(.*)'$") or written):gsub("\\(.)", MYSQL_MEANINGS))
  end,
  encode = function(value, old)
    local escaped = value:gsub("[\n\t\r\b\\]", MYSQL_ESCAPES)
    local quote = old:match("^['\"]") or (value:find("[#'\"]") or value:find("^%s") or value:find("%s$")) and '"'
    return quote and quote .. escaped:gsub(quote, "\\%0") .. quote or escaped
  end,
}

dialects.systemd = {
  name = "systemd", separator = "=", header = "^%[(.*)%]$", needs_section = true, continues = "backslash",
  section_key = same, name_key = same,
}

dialects.python = {
  name = "python", separator = "[=:]", header = "^%[(.+)%]", needs_section = true, continues = "indent",
  section_key = same, name_key = string.lower,
}

return dialects
