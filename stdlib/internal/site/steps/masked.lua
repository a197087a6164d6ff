-- Masks the secrets in a string of source/values.lua, and keeps its marks.
local native = ...

local classifier = native.internal("secrets/classifier")
local text = native.internal("front/text")

--- True if a name may be that of an option, with a literal as its value.
---@param rest string  after the name
---@return boolean
local function has_value(rest) return rest:find("^=[^\1]") ~= nil or rest:find("^ ['\"]?%w%S%S%S") ~= nil end

--- The name of an unknown part, such as <item.key>, would make the rest of its line a secret. So it is set aside
--- meanwhile, unless it has a literal inside or as its value.
---@param marked string
---@return string
return function(marked)
  local settings, names = table.concat(text.words(marked, "\3.-\4")), {}
  local plain = marked:gsub("\3.-\4", "")
  local numbered = plain:gsub("\1(.-)\2()", function(name, after)
    if not name:find("^[%a_][%w_.:()]*$") or has_value(plain:sub(after)) then return "<" .. name .. ">" end
    table.insert(names, "\1" .. name .. "\2")
    return "<\1" .. #names .. ">"
  end)
  return settings .. classifier.mask(numbered, {}):gsub("<\1(%d+)>", function(number)
    return names[tonumber(number)]
  end)
end
