-- Filters, methods and functions for lists and dicts. Where Jinja returns an iterator they return a list, as in
-- Ansible.
local native = ...

local callables = native.internal("template/callables")
local operators = native.internal("template/operators")
local unicode = native.internal("template/unicode")
local values = native.internal("template/values")

local NONE, is_in, kind_of, map = values.NONE, operators.comparisons["in"], values.kind, values.map

--- The function that reads a path such as "ports.0" of an item.
---@param path any  nil: the item itself
---@param ignores_case boolean?
---@return fun(item: any): any
local function getter(path, ignores_case)
  local keys = {}
  for key in (path ~= nil and path ~= NONE and values.text(path) .. "." or ""):gmatch("([^.]*)%.") do
    keys[#keys + 1] = key:find("^%d+$") and tonumber(key) or key
  end
  return function(item)
    for _, key in ipairs(keys) do item = operators.item(item, key) end
    local text = ignores_case and values.plain(item)
    return type(text) == "string" and values.with_case(text, string.lower) or item
  end
end

--- The function that applies a filter or test to an item.
---@param kind "filter"|"test"
---@param arguments any[]  its name, then its arguments
---@param keywords template.Dict
---@return fun(item: any): any
local function by_name(kind, arguments, keywords)
  if type(arguments[1]) ~= "string" then values.fail("value", "expected the name of a %s in quotes", kind) end
  local callable = callables.find(kind, arguments[1])
  return function(item) return callable({ item, unpack(arguments, 2) }, keywords) end
end

---@param wanted boolean
---@param has_attribute boolean
---@return [string, function]
local function selection(wanted, has_attribute)
  return { "input:items * **", function(items, arguments, keywords)
    if has_attribute and #arguments == 0 then values.fail("value", "the name of the attribute is missing") end
    local get = getter(has_attribute and table.remove(arguments, 1) or nil)
    local holds = #arguments > 0 and by_name("test", arguments, keywords) or values.truth
    return map(items, function(item)
      if holds(get(item)) == wanted then return item end
    end)
  end }
end

---@param items any[]
---@param arguments any[]
---@param keywords template.Dict
---@return table
local function map_filter(items, arguments, keywords)
  local path, default = keywords.entries.attribute, keywords.entries.default
  if #arguments > 0 or path == nil then return map(items, by_name("filter", arguments, keywords)) end
  if #keywords.keys > (default == nil and 1 or 2) then values.unsupported("this argument of map") end
  return map(map(items, getter(path)), function(value)
    if kind_of(values.known(value)) == "undefined" and default ~= nil and default ~= NONE then return default end
    return value
  end)
end

---@param item any
---@return any
local function unless_empty(item) return item == nil and values.undefined("the list is empty") or item end

---@param is_largest boolean
---@return [string, function]
local function extreme(is_largest)
  return { "input:items case_sensitive:flag? attribute:any?", function(items, case_sensitive, path)
    return unless_empty(values.sorted(items, getter(path, not case_sensitive), is_largest)[1])
  end }
end

---@param items any[]
---@param case_sensitive boolean?
---@param path any
---@return table
local function unique(items, case_sensitive, path)
  local get, scalars, others = getter(path, not case_sensitive), {}, values.list {}
  return map(items, function(item)
    local key = values.defined(get(item))
    key = values.number(key) or values.plain(key)
    if scalars[key] or type(key) == "table" and is_in(key, others) then return nil end
    if type(key) == "table" then others[#others + 1] = key else scalars[key] = true end
    return item
  end)
end

---@param wanted boolean  whether the items of the result are in the other list
---@return [string, function]
local function compared_with(wanted)
  return { "input:list other:list", function(items, other)
    return map(unique(items, true), function(item)
      if is_in(item, other) == wanted then return item end
    end)
  end }
end

---@param items any[]
---@param levels number
---@param into any[]
---@return table
local function flatten(items, levels, into)
  values.poll()
  for _, item in ipairs(items) do
    if values.is_list(values.defined(item)) and levels > 0 then
      flatten(item, levels - 1, into)
    elseif item ~= NONE and item ~= "None" and item ~= "null" then
      into[#into + 1] = item
    end
  end
  return values.list(into)
end

---@param into template.Dict
---@param dicts any[]
---@param is_recursive boolean?
---@return template.Dict into
local function merge(into, dicts, is_recursive)
  for _, dict in ipairs(dicts) do
    if kind_of(dict) ~= "dict" then values.expected("a dict", dict) end
    for _, key in ipairs(dict.keys) do
      local old, new = values.get(into, key), values.get(dict, key)
      local is_nested = is_recursive and kind_of(old) == "dict" and kind_of(new) == "dict"
      values.put(into, key, is_nested and merge(values.dict(), { old, new }, true) or new)
    end
  end
  return into
end

---@type template.Definitions
local filters = {
  ["length count"] = { "input:any", function(value)
    return type(value) == "string" and unicode.length(value) or values.is_list(value) and #value or #values.items(value)
  end },
  list = { "input:any", values.items },
  first = { "input:items", function(items) return unless_empty(items[1]) end },
  last = { "input:items", function(items) return unless_empty(items[#items]) end },
  min = extreme(false),
  max = extreme(true),
  join = { "input:items d:text? attribute:any?", function(items, separator, path)
    return values.join(map(map(items, getter(path)), values.text), separator or "")
  end },
  sum = { "input:items attribute:any? start:any?", function(items, path, sum)
    if sum == nil then sum = 0 end
    for _, item in ipairs(map(items, getter(path))) do sum = operators.binary["+"](sum, item) end
    return sum
  end },
  reverse = { "input:any", function(value)
    return operators.slice(type(value) == "string" and value or values.items(value), NONE, NONE, -1)
  end },
  sort = { "input:items reverse:flag? case_sensitive:flag? attribute:any?", function(items, reverse, sensitive, path)
    return values.sorted(items, getter(path, not sensitive), reverse)
  end },
  dictsort = { "input:dict case_sensitive:flag? by:string? reverse:flag?", function(dict, sensitive, by, reverse)
    local index = ({ key = 0, value = 1 })[by or "key"] or values.fail("value", "dictsort sorts by key or by value")
    return values.sorted(values.pairs(dict), getter(index, not sensitive), reverse)
  end },
  unique = { "input:items case_sensitive:flag? attribute:any?", unique },
  union = { "input:list other:list", function(one, other) return unique(operators.binary["+"](one, other), true) end },
  intersect = compared_with(true),
  difference = compared_with(false),
  flatten = { "input:items levels:integer?", function(items, levels)
    return flatten(items, levels or math.huge, {})
  end },
  map = { "input:items * **", map_filter },
  select = selection(true, false),
  reject = selection(false, false),
  selectattr = selection(true, true),
  rejectattr = selection(false, true),
  extract = { "input:any container:any morekeys:any?", function(key, container, more)
    local value = operators.item(container, key)
    for _, next_key in ipairs(kind_of(more) == "list" and more or { more }) do
      value = operators.item(value, next_key)
    end
    return value
  end },
  combine = { "* **", function(dicts, keywords)
    local recursive = keywords.entries.recursive
    if #keywords.keys > (recursive == nil and 0 or 1) then values.unsupported("this argument of combine") end
    return merge(values.dict(), flatten(dicts, 1, {}), values.truth(recursive or false))
  end },
  items2dict = { "input:list key_name:string? value_name:string?", function(items, key, value)
    local dict = values.dict()
    for _, item in ipairs(items) do
      values.put(dict, operators.item(item, key or "key"), values.defined(operators.item(item, value or "value")))
    end
    return dict
  end },
  items = { "input:raw", function(dict)
    if kind_of(dict) == "undefined" then return values.list {} end
    return kind_of(dict) == "dict" and values.pairs(dict) or values.expected("a dict", dict)
  end },
  dict2items = { "input:dict", function(dict)
    return map(dict.keys, function(key)
      return { kind = "dict", keys = { "key", "value" }, entries = { key = key, value = values.get(dict, key) } }
    end)
  end },
}

---@type template.Definitions
local methods = {
  items = { "object:dict", values.pairs },
  keys = { "object:dict", values.items },
  values = { "object:dict", function(dict) return map(values.pairs(dict), getter(1)) end },
  get = { "object:dict key:any default:raw?", function(dict, key, default)
    if is_in(key, dict) then return values.get(dict, key) end
    return default == nil and NONE or default
  end },
  update = { "object:dict other:dict", function(dict, other) return merge(dict, { other }) and NONE end },
  append = { "object:list item:raw", function(list, item)
    values.check_count(#list + 1)
    list[#list + 1] = item
    return NONE
  end },
  index = { "object:list item:any", function(list, wanted)
    for i, item in ipairs(list) do
      if values.equal(item, wanted) then return i - 1 end
    end
    return values.fail("value", "index: the value is not in the list; check it with `in` first")
  end },
  cycle = { "object:loop first:raw *", function(loop, first, others)
    others[0] = first
    return others[loop.entries.index0 % (#others + 1)]
  end },
}

---@type template.Definitions
local functions = {
  range = { "start:integer stop:integer? step:integer?", function(start, stop, step)
    if not stop then start, stop = 0, start end
    if step == 0 then values.fail("value", "the step of range is 0") end
    local items, count = {}, math.ceil((stop - start) / (step or 1))
    values.check_count(count)
    for i = 1, count do items[i] = start + (i - 1) * (step or 1) end
    return values.list(items)
  end },
  dict = { "**", function(keywords) return keywords end },
  namespace = { "**", function(dict) return { kind = "namespace", keys = dict.keys, entries = dict.entries } end },
}

return { filter = filters, method = methods, ["function"] = functions }
