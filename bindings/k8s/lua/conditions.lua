-- Conditions in the status of an object.
local conditions = {}

--- The condition of that name, whatever its spelling; nil: there is none.
function conditions.find(status, name)
  for _, one in ipairs(status and status.conditions or {}) do
    if one.type:lower() == name:lower() then return one end
  end
end

return conditions
