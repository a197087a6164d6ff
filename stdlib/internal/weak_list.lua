-- A list of handles that does not keep them open. Use it instead of `pairs` over a table with weak keys: such a table
-- still has the handles that the garbage collector has closed, or is about to close. Weak values are removed in time.

---@class WeakList
---@field by_number table<integer, any>
---@field last_number integer
local WeakList = {}
WeakList.__index = WeakList

---@return WeakList
function WeakList.new()
  return setmetatable({ by_number = setmetatable({}, { __mode = "v" }), last_number = 0 }, WeakList)
end

---@param handle any
function WeakList:add(handle)
  self.last_number = self.last_number + 1
  self.by_number[self.last_number] = handle
end

--- The handles that are not collected, the oldest first.
---@return any[]
function WeakList:items()
  local numbers, handles = {}, {}
  for number in pairs(self.by_number) do table.insert(numbers, number) end
  table.sort(numbers)
  for _, number in ipairs(numbers) do handles[#handles + 1] = self.by_number[number] end
  return handles
end

return WeakList
