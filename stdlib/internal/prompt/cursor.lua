-- Finds the call, the table and the name around the cursor in unfinished Lua.
local native = ...

local tokens = native.internal("source/tokens")

--- For `web:run({"ls"}, {cwd = "/e`: callee `web:run`, argument 2, field `cwd`, text `/e`.
---@class prompt.Cursor
---@field callee string? the source of the called function
---@field argument integer
---@field fields string[] the path from the argument to the table around the cursor; "": a list element
---@field field string? the field of that table whose value is being typed
---@field expects_field boolean? the name of a field can be typed here
---@field text string? an unfinished string
---@field name string the unfinished name, or ""
---@field owner string? `engine:container("web")` in `engine:container("web"):st`
---@field joint string? "." or ":" after the owner

--- An expression such as `a.b("c"):d`, as far as it is read.
---@class prompt.Chain
---@field at integer
---@field is_complete boolean? it could end here, or be called
---@field joint source.Token? the "." or ":" before its last name

--- An open bracket.
---@class prompt.Level
---@field is_table boolean?
---@field callee string?
---@field chain prompt.Chain? what continues after the closing bracket
---@field argument integer
---@field start integer the index of the bracket, or of the last separator
---@field field string?

---@param source string
---@param chain prompt.Chain
---@param stop integer
---@return string
local function chain_text(source, chain, stop) return source:sub(chain.at, stop - 1):match("^.*%S") end

---@param source string
---@param list source.Token[]
---@return prompt.Level[]
---@return prompt.Chain?
local function read(source, list)
  local levels, chain, name = {}, nil, nil
  for i, token in ipairs(list) do
    local tag, level, complete = token.tag, levels[#levels], chain and chain.is_complete and chain or nil
    if tag == "<name>" or tag == "local" and source:sub(token.last + 1, token.last + 1) == "." then
      name, chain = token.text, not complete and chain or { at = token.at }
      chain.is_complete = true
    elseif tag == "<string>" then
      chain = complete
    elseif tokens.NESTING[tag] == 1 then
      levels[#levels + 1] = { is_table = tag == "{", argument = 1, start = i,
        callee = complete and tag ~= "[" and chain_text(source, complete, token.at) or nil,
        chain = complete or tag == "(" and { at = token.at, is_complete = true } or nil }
      chain = nil
    elseif tokens.NESTING[tag] then
      chain = level and table.remove(levels).chain
    elseif complete and (tag == "." or tag == ":") then
      chain = { at = complete.at, joint = token }
    else
      if level and (tag == "," or tag == ";") then
        level.argument, level.start, level.field = level.argument + 1, i, nil
      end
      if level and tag == "=" and level.is_table then level.field = name end
      chain = nil
    end
  end
  return levels, chain
end

--- Adds the innermost call, and the path to the cursor through its tables.
---@param cursor prompt.Cursor
---@param levels prompt.Level[]
---@param count integer of the tokens before the unfinished name
local function add_call(cursor, levels, count)
  for i = #levels, 1, -1 do
    local level = levels[i]
    if level.is_table and i == #levels then
      cursor.field, cursor.expects_field = level.field, level.start == count and not cursor.text
    elseif level.is_table then
      table.insert(cursor.fields, 1, level.field or "")
    end
    if level.callee then cursor.callee, cursor.argument = level.callee, level.is_table and 1 or level.argument end
    if level.callee or not level.is_table then return end
  end
end

---@param source string the text before the cursor
---@return prompt.Cursor
return function(source)
  local list, broken = tokens.list(source)
  local levels, chain = read(source, list)
  local cursor, last = { argument = 1, fields = {}, name = "" }, list[#list]
  cursor.text = broken and source:match("^[\"'](.*)", broken)
  if cursor.text and chain and chain.is_complete then
    cursor.callee = chain_text(source, chain, broken)
    return cursor
  end
  if chain and last.last == #source and (last.tag == "<name>" or last == chain.joint) then
    if last.tag == "<name>" then cursor.name = last.text end
    if chain.joint then cursor.owner, cursor.joint = chain_text(source, chain, chain.joint.at), chain.joint.text end
  end
  add_call(cursor, levels, #list - (cursor.name == "" and 0 or 1))
  return cursor
end
