-- Keeps the templates in an inventory's variables, which only Ansible fills in, from being sent to a server as text.
local native = ...

local unrendered = native.internal("inventory/unrendered")

local templates = {}

-- Whole texts: true for one with a template from an inventory, false for one that is allowed to stay as it is.
local texts = {}

--- Every "{{ ... }}" and "{% ... %}" in the text. A text with a field such as `{{.Name}}` or `{{ json .Config }}` is a
--- Go template, which Docker and kubectl fill in themselves, and has none.
---@param text string
---@return string[]
local function templates_in(text)
  local found = {}
  for template in text:gsub("{%%%-? *raw *%-?%%}.-{%%%-? *endraw *%-?%%}", ""):gmatch("{{.-}}") do
    if template:gsub("%b''", ""):gsub('%b""', ""):find("[{%s(%-$]%.") then return {} end
    found[#found + 1] = template
  end
  for template in text:gmatch("{%%.-%%}") do found[#found + 1] = template end
  return found
end

--- The hosts of an inventory have the same texts. Only those with templates are kept, as `texts` does.
---@type table<string, string[]?>
local parsed = {}

--- Calls `each` with every template in the value.
---@param value any
---@param each fun(template: string, text: string)
local function each_template(value, each)
  if type(value) == "table" then
    for _, element in next, value do each_template(element, each) end
  end
  if type(value) ~= "string" or not value:find("{", 1, true) then return end
  local found = parsed[value] or templates_in(value)
  parsed[value] = found[1] and found or nil
  for _, template in ipairs(found) do each(template, value) end
end

--- Refuses the changes that contain a template of this host or group.
---@param owner { name: string, vars: table<string, any> }
function templates.refuse_in_changes(owner)
  for name, value in next, owner.vars do
    each_template(value, function(template, text)
      texts[text] = texts[text] ~= false
      local why = unrendered.explain(owner.name, name)
      native.refuse_template(template,
        "the variable " .. name .. " of " .. owner.name .. (why and " (" .. why .. ")" or ""))
    end)
  end
end

--- Makes the templates in a value of an inventory known to ops.template. True if it has one.
---@param value any
---@return boolean
function templates.note(value)
  local found = false
  each_template(value, function(_, text)
    texts[text] = texts[text] ~= false
    found = found or texts[text]
  end)
  return found
end

--- Lets changes contain the templates in this text, or in the texts of this table.
---@param value any
function templates.allow(value)
  each_template(value, function(template, text)
    texts[text] = false
    native.refuse_template(template, nil)
  end)
end

--- True if ops.template must render this value of a variable.
---@param text string
---@param default boolean  the result for a text that is not from an inventory
---@return boolean
function templates.is_template(text, default)
  if texts[text] == nil then return default end
  return texts[text]
end

return templates
