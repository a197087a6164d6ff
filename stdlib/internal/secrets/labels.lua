-- Finds the secrets of records that have a setting's name in one field and its value in another, in any order.
local native = ...

local settings = native.internal("secrets/settings")
local values = native.internal("secrets/values")

local NONE = values.NONE
local LABELS = { name = true, key = true, id = true }

local labels = {}

---@alias secrets.Judge fun(first: integer, stop: integer, secrecy: integer)  takes a value, and the secrecy of its name

--- The attributes of a tag, or the fields of an object in braces.
---@param record string
---@param offset integer  of the record in the text
---@param judge secrets.Judge
---@return integer secrecy
local function read_fields(record, offset, judge)
  local secrecy, starts = NONE, {}
  for field, at in record:gmatch("%f[%w_-](%a+)[\"']?%s*[=:]%s*()") do
    field = field:lower()
    if LABELS[field] then secrecy = math.max(secrecy, settings.secrecy(record:match("^[\"']?([%w_.:/-]*)", at))) end
    if field == "value" then starts[#starts + 1] = at end
  end
  local stop = 0
  for _, at in ipairs(secrecy > NONE and starts or {}) do
    if at >= stop then
      local first
      first, stop = settings.value_at(record, at, false)
      if first == at then stop = record:match("^[^,\r\n]*[^%s,]()", at) or stop end
      judge(offset + first, offset + stop, secrecy)
    end
  end
  return secrecy
end

--- <add value="V" key="NAME"/>, and <name> and <value> with the same parent.
---@param text string
---@param judge secrets.Judge
local function read_markup(text, judge)
  local open = { {} }
  for from, slash, tag, rest in text:gmatch("()<(/?)(%a[%w_.:-]*)([^<]*)") do
    local parent, offset = open[#open], from + #slash + #tag
    local secrecy = rest:find("=", 1, true) and read_fields(rest, offset, judge) or NONE
    local content = rest:match("^[^>]*>%s*()")
    if slash == "/" then
      if #open > 1 then open[#open] = nil end
    elseif content and not rest:find("^[^>]*/>") then
      open[#open + 1], tag = { secrecy = secrecy > NONE and secrecy or nil }, tag:lower()
      if tag:find("name$") or tag == "key" then
        parent.secrecy = settings.secrecy(rest:match("^[%w_.:/-]*", content))
        if parent.first then
          judge(parent.first, parent.stop, parent.secrecy)
          parent.first, parent.secrecy = nil, nil
        end
      elseif tag:find("value$") then
        local first, stop = offset + content, offset + (rest:match("^.*%S()", content) or content)
        if text:find("^<!%[CDATA%[", first) then first, stop = text:match("^<!%[CDATA%[()[^%]]*()", first) end
        if parent.secrecy then judge(first, stop, parent.secrecy) else parent.first, parent.stop = first, stop end
      end
    end
  end
end

--- Fields of YAML, HCL or TOML with the same indentation.
---@param text string
---@param judge secrets.Judge
local function read_items(text, judge)
  local open = {}
  local function close(column)
    while open[1] and open[#open].column > column do
      local item = table.remove(open)
      if item.first and item.secrecy then judge(item.first, item.stop, item.secrecy) end
    end
  end
  for from, line in text:gmatch("()([^\r\n]+)") do
    local indent, column = line:match("^%s*()[%s-]*()")
    local item = open[#open]
    if item and item.is_text and indent > item.column then
      item.first, item.stop = item.first or from + indent - 1, from + #line
    elseif indent <= #line and not line:find("^#", indent) then
      close(line:find("^%[") and 0 or indent)
      local field, at = line:match("^(%a+)%s*[:=]%s+()", column)
      field = field and field:lower()
      if open[1] then open[#open].is_text = nil end
      if field == "name" or field == "key" or field == "value" then
        if not open[1] or open[#open].column < column then open[#open + 1] = { column = column } end
        item = open[#open]
        if field ~= "value" then
          item.secrecy = math.max(item.secrecy or NONE, settings.secrecy(line:match("^[\"']?([%w_.-]*)", at)))
        elseif line:find("^[|>][%d+-]*%s*$", at) then
          item.is_text = true
        else
          local first, stop = settings.value_at(line, at, true)
          if item.first and item.secrecy then judge(item.first, item.stop, item.secrecy) end
          item.first, item.stop = from + first - 1, from + stop - 1
        end
      end
    end
  end
  close(0)
end

---@param text string
---@param judge secrets.Judge
function labels.find(text, judge)
  if not text:find("alue", 1, true) then return end
  if text:find("<", 1, true) then read_markup(text, judge) end
  if text:find("alue%s*[:=]%s") then read_items(text, judge) end
  for from, record in text:gmatch("{()([^{}]*)}") do
    if record:find("alue", 1, true) then read_fields(record, from - 1, judge) end
  end
end

return labels
