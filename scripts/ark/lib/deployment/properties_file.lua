-- Reads ark.properties as people have it: with a byte-order mark, with comments in GBK, with lines of Windows, with
-- blanks that only look like blanks. Every mistake is named, and read as it was meant, so that all show at once.
local data = require "data"
local ops = require "ops"
local ops_text = require "ops.text"

local M = {}

-- The text in UTF-8 without a mark. Characters of another encoding become "?", which is a problem outside of comments.
local function decoded(bytes, add)
  if bytes:find("^\255\254") or bytes:find("^\254\255") then
    add("problem", 1, "the file is in UTF-16; save it as UTF-8 without a byte-order mark")
    return ops_text.decode(bytes)
  end
  local text, marks = bytes:gsub("^\u{feff}", "")
  if marks > 0 then
    add("problem", 1, "a byte-order mark becomes a part of the first name; save the file without one")
  end
  local number = 0
  return (text:gsub("[^\n]*\n?", function(line)
    number = number + 1
    if ops_text.is_utf8(line) then return line end
    if not line:find("^%s*[#!]") then
      add("problem", number, "this line is not UTF-8; convert a file in GBK with `iconv -f GB18030 -t UTF-8`")
    end
    -- The second byte of a character can be a backslash, which would continue the line.
    return (line:gsub("[\128-\255]+\\?", "?"))
  end))
end

local CHARACTER = "[%z\1-\127\194-\244][\128-\191]*"

-- The byte at which a character of a line begins.
local function offset_of(text, line, column)
  local at = 1
  for _ = 2, line do at = text:find("\n", at, true) + 1 end
  for _ = 2, column do at = select(2, text:find("^" .. CHARACTER, at)) + 1 end
  return at
end

-- The text with the mistake as it was meant, and what to say of it, without a part of the value; nil: nobody can tell.
local function mended(text, failure)
  local at = offset_of(text, failure.detail.line, failure.detail.column)
  local _, last = text:find("^" .. CHARACTER, at)
  if last > at then
    return text:sub(1, at - 1) .. text:sub(last + 1), (failure.message:gsub("^.-:%d+:%d+: ", ""))
  end
  if text:sub(at, at + 1) == "\\u" then
    return text:sub(1, at) .. text:sub(at),
      "a backslash before u starts a Unicode escape with four hex digits; write a backslash itself as \\\\"
  end
  return nil
end

local function parsed(text, name, add)
  while true do
    local properties, failure = ops.try(function() return data.edit_properties(text, { file = name }) end,
      { "data.syntax" })
    if properties then return properties:list() end
    local better, what = mended(text, failure)
    if not better then error(failure, 0) end
    add("problem", failure.detail.line, what)
    text = better
  end
end

-- Signs of a Chinese keyboard that look like "=" and ":".
local WIDE_SIGNS = { ["＝"] = "=", ["："] = ":" }

local function split_at_wide_sign(property, add)
  for wide, sign in pairs(WIDE_SIGNS) do
    local first, last = property.name:find(wide, 1, true)
    if first then
      add("problem", property.line, ('the full-width character "%s" is not a separator; type "%s"'):format(wide, sign))
      return { name = property.name:sub(1, first - 1), line = property.line,
        value = property.name:sub(last + 1) .. property.value }
    end
  end
  return property
end

-- Addresses below each other: only the first one belongs to a name.
local function is_address(text) return text:find("^%d+%.%d+%.%d+%.%d+,?$") ~= nil end

local function joined(properties, add)
  local list, by_name = {}, {}
  for _, property in ipairs(properties) do
    local before = list[#list]
    property = split_at_wide_sign(property, add)
    if before and property.value == "" and is_address(property.name) then
      add("problem", property.line, ("%s has no key; write all addresses after %s=, with commas"):format(
        property.name, before.name))
      before.value = before.value .. "," .. property.name
    else
      local earlier = by_name[property.name]
      if earlier then
        add("problem", property.line, ("%s appears twice, also in line %d; delete one"):format(property.name,
          earlier.line))
      end
      if property.value:find("%s$") then
        add("warning", property.line,
          ("the value of %s has a trailing space, which becomes part of the value"):format(property.name))
      end
      list[#list + 1], by_name[property.name] = property, property
    end
  end
  return list, by_name
end

--- Reads the bytes of a file. `name`: what errors call it. Returns
---   properties   a list of {name, value, line}
---   by_name      the same by name; of two with the same name the last one counts
---   problems     what a program reads in another way than it was meant: a list of {line, text}
---   warnings     what may be: the same
function M.read(bytes, name)
  local found = { problem = {}, warning = {} }
  local function add(kind, line, text) table.insert(found[kind], { line = line, text = text }) end
  local text = decoded(bytes, add)
  if text:find("\r\n", 1, true) then
    add("warning", nil, "the file has Windows line endings; shell scripts read the carriage return as part of a value")
  end
  local properties, by_name = joined(parsed(text, name, add), add)
  table.sort(found.problem, function(one, other) return one.line < other.line end)
  return { properties = properties, by_name = by_name, problems = found.problem, warnings = found.warning }
end

return M
