-- Ansible's filters and tests for regular expressions, with the results of Python's module `re`.
local native = ...

local values = native.internal("template/values")

--- Rewrites the two forms that PCRE2 reads differently: \Z and {,N}.
---@param pattern string
---@return string
local function from_python(pattern)
  return (pattern:gsub("(\\*)([Z{])(,?%d*}?)", function(slashes, sign, rest)
    local is_escaped = #slashes % 2 == 1
    if sign == "Z" then return is_escaped and slashes .. "z" .. rest or nil end
    return not is_escaped and rest:find("^,%d*}") and slashes .. "{0" .. rest or nil
  end))
end

---@param pattern string
---@param text string
---@param options table
---@return regex.Matches
local function find(pattern, text, options)
  local matches, problem = native.internal("regex").matches(from_python(pattern), text, options)
  if matches then return matches end
  return values.fail(problem:find("^is invalid") and "value" or "limit", "the regular expression %s", problem)
end

---@param matches regex.Matches
---@param reference string  a number or a name
---@return integer
local function group_number(matches, reference)
  local number = matches.names[reference] or reference:find("^%d+$") and tonumber(reference)
  if number and number <= matches.groups then return number end
  return values.fail("value", "a reference names a group that the regular expression does not have")
end

local ESCAPES = { a = "\a", b = "\b", f = "\f", n = "\n", r = "\r", t = "\t", v = "\v", ["\\"] = "\\" }

--- The texts and the group numbers of a replacement.
---@param replacement string
---@param matches regex.Matches
---@return (string|integer)[]
local function parts_of(replacement, matches)
  local parts, at = {}, 1
  while true do
    local slash = replacement:find("\\", at, true)
    parts[#parts + 1] = replacement:sub(at, slash and slash - 1)
    if not slash then return parts end
    local escape = replacement:match("^g<[^>]*>", slash + 1) or replacement:match("^%d%d?%d?", slash + 1)
      or replacement:sub(slash + 1, slash + 1)
    if escape:find("^0") or escape:find("^[0-7][0-7][0-7]") then
      values.unsupported("an octal escape in a replacement")
    end
    escape = escape:match("^%d%d?") or escape
    local reference = escape:match("^g<(.*)>") or escape:match("^%d+")
    if not reference and not ESCAPES[escape] and escape:find("^%a?$") then
      values.fail("value", "the replacement has an invalid escape; write two backslashes for one")
    end
    parts[#parts + 1] = reference and group_number(matches, reference) or ESCAPES[escape] or ("\\" .. escape)
    at = slash + 1 + #escape
  end
end

---@param text string
---@param pattern string
---@param replacement string?
---@param ignore_case boolean?
---@param multiline boolean?
---@param count integer?
---@return string
local function replace(text, pattern, replacement, ignore_case, multiline, count)
  local matches = find(pattern, text, { ignore_case = ignore_case, multiline = multiline, most = count })
  local parts, pieces, at = parts_of(replacement or "", matches), {}, 1
  for _, match in ipairs(matches) do
    values.poll()
    pieces[#pieces + 1], at = text:sub(at, match.first - 1), match.last + 1
    for _, part in ipairs(parts) do pieces[#pieces + 1] = type(part) == "string" and part or match[part] or "" end
  end
  pieces[#pieces + 1] = text:sub(at)
  return values.join(pieces, "")
end

---@param text string
---@param pattern string
---@param references any[]
---@param keywords template.Dict
---@return any
local function search(text, pattern, references, keywords)
  local function flag(name) return values.truth(values.get(keywords, name) or false) end
  for _, name in ipairs(keywords.keys) do
    if name ~= "ignorecase" and name ~= "multiline" then
      values.unsupported(("the argument %s of regex_search"):format(name))
    end
  end
  local matches = find(pattern, text, { ignore_case = flag("ignorecase"), multiline = flag("multiline"), most = 1 })
  local match = matches[1]
  if not match or #references == 0 then return match and match[0] or values.NONE end
  return values.map(references, function(given)
    local reference = values.text(given):match("^\\g<(%S+)>") or values.text(given):match("^\\(%d+)")
      or values.fail("value", "a further argument of regex_search must name a group: \\\\1 or \\\\g<name>")
    return match[group_number(matches, reference)] or values.NONE
  end)
end

---@param text string
---@param pattern string
---@param multiline boolean?
---@param ignore_case boolean?
---@return table
local function find_all(text, pattern, multiline, ignore_case)
  local matches = find(pattern, text, { ignore_case = ignore_case, multiline = multiline })
  values.check_count(#matches)
  return values.map(matches, function(match)
    if matches.groups <= 1 then return match[matches.groups] or "" end
    local groups = {}
    for group = 1, matches.groups do groups[group] = match[group] or "" end
    return values.list(groups, "tuple")
  end)
end

local SPECIAL = { python = "[][(){}?*+|^$\\.&~#%s-]", posix_basic = "[][.^$*\\]" }

---@param anchored boolean
---@return [string, function]
local function test(anchored)
  return { "input:text pattern:string ignorecase:flag? multiline:flag?", function(text, pattern, ignore_case, multiline)
    return #find(pattern, text, { ignore_case = ignore_case, multiline = multiline, anchored = anchored, most = 1 }) > 0
  end }
end

---@type template.Definitions
local filters = {
  regex_replace = { "input:text pattern:string replacement:string? ignorecase:flag? multiline:flag? count:integer?",
    replace },
  regex_search = { "input:text regex:string * **", search },
  regex_findall = { "input:text regex:string multiline:flag? ignorecase:flag?", find_all },
  regex_escape = { "input:text re_type:string?", function(text, kind)
    local special = SPECIAL[kind or "python"] or values.fail("value", "re_type must be python or posix_basic")
    return (text:gsub(special, "\\%0"))
  end },
}

return { filter = filters, test = { match = test(true), ["search regex"] = test(false) } }
