-- The written order of the dicts in `vars` of the hosts that scripts have got. It belongs to the table itself, so a
-- template keeps it when a script passes that table under any name.

--- `of`: a dict -> its entry of `key_orders`
local key_orders = { of = setmetatable({}, { __mode = "k" }) }

---@param value table
---@param path string
---@param by_path table<string, string[]?>
local function note(value, path, by_path)
  key_orders.of[value] = by_path[path]
  for key, element in next, value do
    local position = getmetatable(value) == "list" and key - 1 or tostring(key)
    if type(element) == "table" then note(element, path .. "." .. position, by_path) end
  end
end

---@param host table  an InventoryHost
function key_orders.note(host)
  if not rawget(host, "key_orders") then return end
  local by_path = {}
  for _, order in ipairs(host.key_orders) do by_path[order[1]] = order end
  for name, value in next, host.vars do
    if type(value) == "table" then note(value, name, by_path) end
  end
end

return key_orders
