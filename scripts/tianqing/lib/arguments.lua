-- Flags in the containers of a deployment: "-control.type=config". Changes nothing.
local M = {}

-- "-name=value", with one or two hyphens and perhaps in quotes; the value may be the next word.
local function value_in(list, name)
  local plain = name:gsub("%p", "%%%0")
  for i, word in ipairs(list) do
    local value = word:match("^%-%-?" .. plain .. "=(.*)$")
    if value then return value:match("^([\"'])(.*)%1$") and value:sub(2, -2) or value, i end
    if word:find("^%-%-?" .. plain .. "$") then return list[i + 1], i end
    -- A line for a shell.
    value = word:match("%s%-%-?" .. plain .. "=[\"']?([^%s\"']*)")
    if value then return value end
  end
  return nil
end

-- Calls fn(container, field, list) for each list of words; the first result that is not nil is returned.
local function find(document, fn)
  for _, container in ipairs(document.spec.template.spec.containers) do
    for _, field in ipairs { "args", "command" } do
      local found = container[field] and fn(container, field, container[field])
      if found ~= nil then return found end
    end
  end
  return nil
end

--- The value of a flag, such as "control.type"; nil: no container has it. `document`: from `workload:inspect`.
function M.get(document, name)
  return find(document, function(_, _, list) return (value_in(list, name)) end)
end

local MINUS_C = "^%-%l*c$"

-- Whether a shell reads one of the words as a line: { "sh", "-c", LINE }. Words behind it do not reach the server.
-- `command` may have the shell, and `args` the rest; without `command` the shell may be in the image. But "-c FILE" may
-- be a flag of the server.
local function has_shell_line(place)
  local list, words = place.list, {}
  for _, part in ipairs { place.command, list } do
    for _, word in ipairs(part) do words[#words + 1] = word end
  end
  for i = 2, #words do
    if words[i]:find(MINUS_C) and words[i - 1]:find("%f[%w]%l?%l?sh$") then return true end
  end
  if #list == 1 then return place.field == "args" and list[1]:find("%s") ~= nil end
  return #list > 1 and (list[2]:find(MINUS_C) ~= nil or list[1]:find(MINUS_C) ~= nil and list[2]:find("%s") ~= nil)
end

-- `command`: the words in front of those of the field.
local function new_place(container, field)
  return { container = container.name, field = field, list = container[field],
    command = field == "args" and container.command or {} }
end

-- Where a new flag goes: {container, field, list, command}.
local function place_for(document, name)
  local found = find(document, function(container, field, list)
    local _, at = value_in(list, name)
    return at and new_place(container, field) or nil
  end)
  if found then return found end
  local containers = document.spec.template.spec.containers
  local container = containers[1]
  for _, one in ipairs(containers) do
    if one.name == document.metadata.name then container = one end
  end
  local field = container.args and "args" or container.command and "command"
  -- Words of our own would replace those of the image.
  if not field then return nil, "its arguments come from the image" end
  return new_place(container, field)
end

--- The fields that set a flag to a value, for `workload:set` with `lists = "merge"`. Value nil: without the flag.
--- Returns nil and the reason if its place is not known.
function M.change(document, name, value)
  local place, problem = place_for(document, name)
  if not place then return nil, problem end
  if has_shell_line(place) then return nil, "its arguments are a shell command line" end
  local _, at = value_in(place.list, name)
  local list = {}
  for i, word in ipairs(place.list) do
    local is_old_value = at and i == at + 1 and not place.list[at]:find("=", 1, true)
    if i == at and value ~= nil then
      list[#list + 1] = ("-%s=%s"):format(name, value)
    elseif i ~= at and not is_old_value then
      list[#list + 1] = word
    end
  end
  if not at and value ~= nil then list[#list + 1] = ("-%s=%s"):format(name, value) end
  return { spec = { template = { spec = { containers = { { name = place.container, [place.field] = list } } } } } }
end

return M
