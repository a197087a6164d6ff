-- Lets fibers take turns at something that only one of them may do at a time.
local native = ...

---@class Turns
---@field private latches table<string, userdata?>  by key, while a fiber has its turn
---@field private is_for_person boolean?
---@field private wait function
local Turns = {}
Turns.__index = Turns

---@param is_for_person boolean?  the third argument of native.wait_latch
---@param wait function?  in place of native.wait_latch
---@return Turns
function Turns.new(is_for_person, wait)
  return setmetatable({ latches = {}, is_for_person = is_for_person, wait = wait or native.wait_latch }, Turns)
end

--- Waits until no fiber has the turn for this key.
---@param key string
---@param what string  for messages about the wait
function Turns:await(key, what)
  while self.latches[key] do self.wait(self.latches[key], what, self.is_for_person) end
end

--- Waits for the turn, and calls fn(...) in it.
---@param key string
---@param what string
---@param fn function
---@param ... any
---@return any
function Turns:take(key, what, fn, ...)
  self:await(key, what)
  local latch = native.latch()
  self.latches[key] = latch
  local ok, result = native.pcall(fn, ...)
  self.latches[key] = nil
  native.open_latch(latch)
  if not ok then error(result, 0) end
  return result
end

return Turns
