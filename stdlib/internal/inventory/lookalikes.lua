-- Warns of inventory variables that look like those of a binding and have no effect, such as `mysql_prot`. Inventories
-- of Ansible have many variables with the same prefixes for their roles, so only near misses count.
local native = ...

local lookalikes = {}

--- Equal for texts that differ only in case, separators, or the order of their letters.
---@param text string
---@return string
local function letters_of(text)
  local letters = {}
  for letter in text:lower():gmatch("%w") do letters[#letters + 1] = letter end
  table.sort(letters)
  return table.concat(letters)
end

--- True if one added, missing or replaced letter makes the texts equal.
---@param one string
---@param other string
---@return boolean
local function differ_by_one(one, other)
  local at = 1
  while at <= #one and one:byte(at) == other:byte(at) do at = at + 1 end
  return one:sub(at + 1) == other:sub(at + 1) or one:sub(at) == other:sub(at + 1) or one:sub(at + 1) == other:sub(at)
end

---@param name string
---@param binding string
---@param field string
---@return boolean
local function resembles(name, binding, field)
  local ours = binding .. "_" .. field
  if math.abs(#name - #ours) > 2 then return false end
  if letters_of(name) == letters_of(ours) then return true end
  -- Names of their own: mysql_vip, mysql_users, mysql_port2, mysqlx_port, sshd_options.
  if #field < 4 or name == ours .. "s" or name:find("%d") or name:find("^" .. binding .. "[dx]_") then return false end
  return differ_by_one(name, ours)
end

--- The variable that a name was probably meant to be; false: none.
---@param name string
---@param binding string
---@param entry table  of `bindings` in connect_options.lua
---@return string|false
local function meant_by(name, binding, entry)
  local field = (entry.mistaken or {})[name]
  for _, fields in ipairs { entry.variables, entry.secrets or {} } do
    for _, known in ipairs(fields) do
      if name == binding .. "_" .. known then return false end
      field = field or resembles(name, binding, known) and known
    end
  end
  return field and binding .. "_" .. field or false
end

-- By binding and name, so that each name is compared once and reported once.
local meanings = {}

--- No warning if the host has the right variable too: the other one then has its own purpose.
---@param host table
---@param binding string
---@param entry table
function lookalikes.warn(host, binding, entry)
  -- The variables of a project were written for its roles.
  if rawget(host, "project") then return end
  meanings[binding] = meanings[binding] or {}
  local known = meanings[binding]
  for _, variables in ipairs { host.vars, rawget(host, "refused") or {} } do
    for name in next, variables do
      if known[name] == nil then known[name] = type(name) == "string" and meant_by(name, binding, entry) end
      local meant = known[name]
      if meant and rawget(host.vars, meant) == nil and not (rawget(host, "refused") or {})[meant] then
        known[name] = false
        native.warn(("the inventory variable %s of %s has no effect on connections; did you mean %s?"):format(
          native.describe(name), host.name, meant))
      end
    end
  end
end

return lookalikes
