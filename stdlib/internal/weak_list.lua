-- A list of handles that does not keep them open. Use it instead of `pairs` over a table with weak keys: such a table
-- still has the handles that the garbage collector has closed, or is about to close. Weak values are removed in time.
local native = ...

local text = native.internal("front/text")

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
  return text.map(text.keys(self.by_number), function(number) return self.by_number[number] end)
end

return WeakList
