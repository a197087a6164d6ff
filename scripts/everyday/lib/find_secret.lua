-- Checks an option that goes to a tool as JSON, which cannot hold a secret.
local ops = require "ops"

---@param value any
---@param path string  its name
---@return string?  the path of a secret or other value that is not data
local function find_secret(value, path)
  if type(value) ~= "table" then
    return (type(value) == "userdata" or type(value) == "function") and value ~= ops.null and path or nil
  end
  for key, item in pairs(value) do
    local found = find_secret(item, ("%s.%s"):format(path, key))
    if found then return found end
  end
end

return find_secret
