-- Text and list helpers that plans, runs and help share.
local native = ...

local text = {}

--- Calls fn for each element; nil and false results are dropped.
---@param list any[]
---@param fn fun(element: any, index: integer): any
---@return any[]
function text.map(list, fn)
  local results = {}
  for i, element in ipairs(list) do results[#results + 1] = fn(element, i) or nil end
  return results
end

--- The first element whose `field` has this value. Without `field`, the element itself is compared.
---@param list any[]
---@param value any
---@param field string?
---@return any
function text.find(list, value, field)
  for _, element in ipairs(list) do
    if field and element[field] == value or not field and element == value then return element end
  end
end

--- The first result of fn(element) that is neither nil nor false. It does not look at the elements after that one.
---@param list any[]
---@param fn fun(element: any): any
---@return any
function text.first(list, fn)
  for _, element in ipairs(list) do
    local result = fn(element)
    if result then return result end
  end
end

---@param list any[]
---@param fn fun(element: any): any
---@return boolean
function text.any(list, fn) return text.first(list, fn) ~= nil end

--- The elements by their keys, each group in the order of the list. Those without a key are dropped.
---@param list any[]
---@param key_of fun(element: any): any
---@return table<any, any[]?>
function text.grouped(list, key_of)
  local groups = {}
  for _, element in ipairs(list) do
    local key = key_of(element)
    if key then groups[key] = text.append(groups[key] or {}, { element }) end
  end
  return groups
end

--- The elements of a linked list: text.chain(block, "outer") is that block with those around it.
---@param first table|false|nil
---@param link string
---@return any[]
function text.chain(first, link)
  local list = {}
  while first do list[#list + 1], first = first, first[link] end
  return list
end

---@param list any[]
---@param more any[]
---@param most integer?  how many of `more`
---@return any[] list
function text.append(list, more, most)
  for i = 1, math.min(#more, most or #more) do list[#list + 1] = more[i] end
  return list
end

---@param list any[]
---@return any[]
function text.unique(list)
  local seen = {}
  return text.map(list, function(element)
    if seen[element] then return nil end
    seen[element] = true
    return element
  end)
end

---@param fields table
---@return any[]  sorted
function text.keys(fields)
  local keys = {}
  for key in pairs(fields) do keys[#keys + 1] = key end
  table.sort(keys)
  return keys
end

--- Joins the parts that are neither nil, false nor empty.
---@param separator string
---@param ... string|false|nil
---@return string
function text.join(separator, ...)
  local parts = {}
  for i = 1, select("#", ...) do
    local part = select(i, ...)
    if part and part ~= "" then parts[#parts + 1] = part end
  end
  return table.concat(parts, separator)
end

---@param value string
---@param prefix string
---@return boolean
function text.starts(value, prefix) return value:sub(1, #prefix) == prefix end

---@param count integer
---@param noun string
---@return string  "1 host", "2 hosts"
function text.counted(count, noun) return ("%d %s%s"):format(count, noun, count == 1 and "" or "s") end

---@param value string
---@return string[]
function text.lines(value)
  local lines = {}
  native.internal("plain_text").each_line(value, function(line) lines[#lines + 1] = line end)
  return lines
end

---@param value string
---@param pattern string?  default: what is between blanks
---@return string[]
function text.words(value, pattern)
  local words = {}
  for word in value:gmatch(pattern or "[^ \n\t]+") do words[#words + 1] = word end
  return words
end

---@param value string
---@return integer  terminal columns
function text.width(value) return value:find("[^ -~]") and native.display_width(value) or #value end

--- Wraps prose; a word that is wider than a line gets its own line.
---@param value string
---@param width number
---@return string[]
function text.wrap(value, width)
  local lines, used = {}, 0
  for _, word in ipairs(text.words(value)) do
    used = used + 1 + text.width(word)
    if #lines == 0 or used > width then
      lines[#lines + 1], used = word, text.width(word)
    else
      lines[#lines] = lines[#lines] .. " " .. word
    end
  end
  return lines
end

--- A JSON object with its members in this order; nil members are left out.
---@param fields table
---@param names string[]
---@return string
function text.json_object(fields, names)
  return "{" .. table.concat(text.map(names, function(name)
    return fields[name] ~= nil and ('"%s":%s'):format(name, native.json_text(fields[name]))
  end), ",") .. "}"
end

--- Raises an error of the command itself.
---@param code string
---@param message string  a format; control characters in its arguments are escaped
---@param ... string
function text.fail(code, message, ...)
  local arguments = text.map({ ... }, function(argument) return native.printable(argument) end)
  error(native.new_error(code, message:format(unpack(arguments))), 0)
end

---@param value string
---@return string
function text.capitalized(value) return (value:gsub("^%l", string.upper)) end

--- The first lines, and "and 3 more" for the others.
---@param lines string[]
---@param most integer
---@return string[]
function text.first_of(lines, most)
  local shown = text.append({}, lines, most)
  shown[#shown + 1] = #lines > most and ("and %d more"):format(#lines - most) or nil
  return shown
end

--- text.first_of below a heading: each line is printable, and follows a line break and an indentation.
---@param lines string[]
---@param most integer
---@return string
function text.listing(lines, most)
  return table.concat(text.map(text.first_of(lines, most), function(line) return "\n  " .. native.printable(line) end))
end

--- "a, b and 3 more"
---@param names string[]
---@param separator string
---@param most integer?
---@return string
function text.named(names, separator, most)
  most = math.min(most or #names, #names)
  return table.concat(names, separator, 1, most) .. (#names > most and (" and %d more"):format(#names - most) or "")
end

--- '"a", "b" and 3 more'
---@param names string[]
---@param most integer?
---@return string
function text.quoted(names, most)
  return text.named(text.map(names, function(name) return '"' .. name .. '"' end), ", ", most)
end

return text
