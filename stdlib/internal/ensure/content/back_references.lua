-- The option `backrefs` of Ensure:line: the line is a template with the groups of `regex` or `match`.
local native = ...

---@class ensure.LineTemplate
---@field expand fun(line: string): string  the new line for a matching one
---@field could_give fun(line: string): boolean  true if the line has the template's fixed parts

--- Reads \1 or \g<name>.
---@param template string
---@param at integer  after the backslash
---@return (integer|string)? group
---@return integer? next
local function regex_reference(template, at)
  local name, stop = template:match("^g<([%w_]+)>()", at)
  if not name then name, stop = template:match("^([1-9]%d?)()", at) end
  return name and (name:find("^%d+$") and tonumber(name) or name), stop
end

---@param template string
---@param at integer  after the percent sign
---@return integer? group
---@return integer? next
local function lua_reference(template, at)
  local digit = template:match("^%d", at)
  return tonumber(digit or ""), at + 1
end

--- The fixed texts of a template, and the groups between them. The template may be a secret, so no message quotes it.
---@param template string
---@param is_regex boolean
---@param reject fun(reason: string)
---@return string[]
---@return (integer|string)[]
local function parse(template, is_regex, reject)
  local escape, texts, groups, at = is_regex and "\\" or "%", { "" }, {}, 1
  local rule = is_regex and 'with `regex`, write [[\\1]] or [[\\g<name>]] for a group, and [[\\\\]] for a backslash'
    or 'with `match`, write "%1" for a group, and "%%" for a percent sign'
  while at <= #template do
    local character = template:sub(at, at)
    if character ~= escape or template:sub(at + 1, at + 1) == escape then
      texts[#texts], at = texts[#texts] .. character, at + (character == escape and 2 or 1)
    else
      local group, stop = (is_regex and regex_reference or lua_reference)(template, at + 1)
      if not group then reject(("the line has an unknown escape at position %d; %s"):format(at, rule)) end
      groups[#groups + 1], texts[#texts + 1], at = group, "", stop --[[@as integer]]
    end
  end
  -- In quotes, Lua reads "\1" as the byte 1.
  if template:find("[\1-\8]") then reject("the line has a control character; " .. rule) end
  if not groups[1] then reject("`backrefs` is given, but the line has no back-reference; " .. rule) end
  return texts, groups
end

--- Returns a function that gives the texts of these groups in a matching line.
---@param options table
---@param groups (integer|string)[]
---@param reject fun(reason: string)
---@return fun(line: string): table
local function capturer(options, groups, reject)
  local function lacks(group)
    reject(("the line refers to the group %s, which %s does not have"):format(group,
      native.describe(options.regex or options.match)))
  end
  if options.match then
    return function(line)
      local found = { line:find(options.match) }
      local captures = { [0] = line:sub(found[1], found[2]), unpack(found, 3) }
      for _, group in ipairs(groups) do
        if not captures[group] then lacks(group) end
      end
      return captures
    end
  end
  local function search(line) return native.internal("regex").matches(options.regex, line, { most = 1 }) or {} end
  local known = search("")
  for i, group in ipairs(groups) do
    groups[i] = known.names[group] or group
    if type(groups[i]) == "string" or groups[i] > known.groups then lacks(group) end
  end
  return function(line) return search(line)[1] end
end

---@param template string
---@param options table  of the step, with a valid pattern
---@param reject fun(reason: string)
---@return ensure.LineTemplate
return function(template, options, reject)
  if not options.match and not options.regex then reject("`backrefs` needs `regex` or `match`") end
  for _, name in ipairs { "absent", "create", "after", "before" } do
    if options[name] then reject(("`backrefs` only replaces lines; leave out `%s`"):format(name)) end
  end
  local texts, groups = parse(template, options.regex ~= nil, reject)
  local capture = capturer(options, groups, reject)
  return {
    expand = function(line)
      local captures, parts = capture(line), { texts[1] }
      for i, group in ipairs(groups) do parts[i + 1] = (captures[group] or "") .. texts[i + 1] end
      return table.concat(parts)
    end,
    could_give = function(line)
      local at = 1
      for _, text in ipairs(texts) do
        local _, stop = line:find(text, at, true)
        if not stop then return false end
        at = stop + 1
      end
      return true
    end,
  }
end
