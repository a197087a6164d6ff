-- Finds the steps and questions of a procedure in its source, without running it.
local native = ...

local tokens = native.internal("source/tokens")

local METHODS = { require = true, guard = true, step = true, group = true, call = true, cleanup = true, confirm = true,
  choose = true, input = true, manual = true, rolling = true, during = true, batches = true }
local COMPUTED = "<...>"

--- Splits at a tag outside of brackets, up to the first unmatched closing bracket.
---@param list source.Token[]
---@param first integer
---@param separator string
---@param most integer? the number of parts that are needed
---@return source.Token[][]
local function split(list, first, separator, most)
  local parts, depth = { {} }, 0
  for i = first, #list do
    depth = depth + (tokens.NESTING[list[i].tag] or 0)
    local separates = depth == 0 and list[i].tag == separator
    if depth < 0 or separates and #parts == most then break end
    if separates then parts[#parts + 1] = {} else table.insert(parts[#parts], list[i]) end
  end
  return parts
end

---@param expression source.Token[]?
---@return string "<db.name>"
local function placeholder(expression)
  if not expression then return COMPUTED end
  local path = ""
  for _, token in ipairs(expression) do
    if token.tag ~= "<name>" and token.tag ~= "." then return COMPUTED end
    path = path .. token.text
  end
  return "<" .. path .. ">"
end

--- Reads one operand of `..`: a string, `("stop %s"):format(...)` or something computed.
---@param part source.Token[]
---@return string pattern
---@return string? literal
local function read_part(part)
  if #part == 1 and part[1].tag == "<string>" then return part[1].text, part[1].text end
  local head = #part > 6 and part[1].tag .. part[2].tag .. part[3].tag .. part[4].tag .. part[5].text .. part[6].tag
  if head ~= "(<string>):format(" then return placeholder(part) end
  local arguments = split(part, 7, ",")
  return part[2].text:gsub("%%[-+ #.%d]*(.?)", function(letter)
    return (letter == "%" or letter == "") and letter or placeholder(table.remove(arguments, 1))
  end), part[2].text
end

---@param expression source.Token[]
---@return string? name the literal text at its start; nil: it has no literal text at all
---@return string? pattern of a computed name: "stop <db.name> now"
local function read_name(expression)
  -- In `a and "x" or "y" .. b`, no part is common to all names.
  if #split(expression, 1, "or") > 1 then return nil end
  local name, pattern = nil, ""
  for _, part in ipairs(split(expression, 1, "..")) do
    local text, literal = read_part(part)
    if literal then name = pattern == "" and literal or name or "" end
    pattern = pattern .. text
  end
  return name, #expression > 1 and pattern ~= "" and pattern or nil
end

--- All calls such as `ctx:step("...", ...)` with literal text in their name, in source order.
---@param source string
---@return { method: string, name: string, pattern: string?, line: integer }[]
return function(source)
  local list, locate, calls = tokens.list(source), tokens.locator(source), {}
  for i = 1, #list - 2 do
    -- Jobs and containers have a method `wait`, too.
    local is_wait = list[i + 1].text == "wait" and i > 1 and list[i - 1].text == "ctx"
    if list[i].tag == ":" and (METHODS[list[i + 1].text] or is_wait) then
      local expression = list[i + 2].tag == "(" and split(list, i + 3, ",", 1)[1] or { list[i + 2] }
      local name, pattern = read_name(expression)
      if name then
        calls[#calls + 1] = { method = list[i + 1].text, name = name, pattern = pattern,
          line = locate(expression[1].at) }
      end
    end
  end
  return calls
end
