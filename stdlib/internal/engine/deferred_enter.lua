-- A block that may have no work, such as that of on:stopped, is entered only when its body reaches something that may
-- need its state: anything but a handler, or a ready step whose goal holds.
local native = ...

local frames = native.internal("process/frame")

local deferred_enter = {}

--- The number of bodies that are waiting for their first work.
local waiting = 0

--- Enters the block around the caller, if that is deferred.
function deferred_enter.now()
  local block = frames.current().block
  local enter = block and block.deferred_enter
  if not enter then return end
  block.deferred_enter = nil
  enter()
end

--- A ready step reads its target, and decides by itself.
local function before_work()
  if native.frame() == 0 or native.step_path() or native.is_read_only() then return end
  if not frames.current().is_in_ready_step then deferred_enter.now() end
end

--- Calls the body of a block, and `enter` before its first work.
---@param block procedure.Block
---@param enter function
---@param body fun(): boolean, any
---@return boolean, any  the results of `body`
function deferred_enter.around(block, enter, body)
  block.deferred_enter, waiting = enter, waiting + 1
  native.before_call, frames.before_claim = before_work, before_work
  local has_returned, ok, value = native.pcall(body)
  block.deferred_enter, waiting = nil, waiting - 1
  if waiting == 0 then native.before_call, frames.before_claim = nil, nil end
  if not has_returned then error(ok, 0) end
  return ok, value
end

--- Calls make(...), which makes a ready step.
---@param make function
---@param ... any
---@return any
function deferred_enter.as_ready_step(make, ...)
  local frame = waiting > 0 and frames.current()
  if not (frame and frame.block and frame.block.deferred_enter) then return make(...) end
  return frames.marked("is_in_ready_step", make, ...)
end

return deferred_enter
