-- Masks the rows of a saved page. No classifier knows the options of every program, so the words after one such as
-- "password" are hidden, unless none of them can be a secret.
local native = ...

local classifier = native.internal("secrets/classifier")
local text = native.internal("front/text")
local values = native.internal("secrets/values")

---@param word string
---@param before string  the word before it
---@return boolean
local function is_harmless(word, before)
  word = word:match("^['\"(]*(.-)['\");,]*$")
  local name, value = word:match("^([%w_.-]+)=(.*)$")
  if name then word, before = value, name end
  if values.is_keyword(word) or word:find("^%-%-%l[%l-]*$") then return true end
  if values.is_plain(word) then return classifier.of_name(before:match("%a*%A*$")) == nil end
  return not values.is_secret(word, values.CERTAIN)
end

---@param line string
---@return string
local function masked(line)
  local safe = native.without_credentials(line)
  if safe == line or line:find("only secrets differ$") then return line end
  local words, kept = text.words(line, "%S+"), text.words(safe, "%S+")
  for i, word in ipairs(words) do
    if word ~= kept[i] and not is_harmless(word, words[i - 1] or "") then return safe end
  end
  return line
end

---@param plan table  native.plan_table
---@return fun(line: string): string
return function(plan)
  -- The file has the names of steps unmasked anyway.
  local is_name = {}
  for _, step in pairs(plan.steps) do is_name[step.name] = true end
  return function(line)
    local targets, name = line:match("^(.-: )(.*)$")
    if is_name[line] then return line end
    return name and is_name[name] and masked(targets) .. name or masked(line)
  end
end
