-- A lane is the code that one fiber of a procedure runs. The rules of a resume need it to tell what comes before a step
-- from what only runs beside it.
local native = ...

local text = native.internal("front/text")

---@class procedure.Lane
---@field parent procedure.Lane?
---@field children integer  the lanes that it has started, and that have not ended
---@field scope string?  the path of the outermost frame whose steps are all in this lane or in those that it starts
---@field checks procedure.Check[]  passed in an earlier process, and not followed by a change so far
---@field latest_checks procedure.Check[]  since its last change, also those of this process
---@field failures string[]  the paths of the steps that have failed since it last began one
---@field returned table<string, table>?  those three lists of its ended children
---@field tracker procedure.Tracker?  of the step in which it is
---@field is_in_present boolean?  it has reached work that is left to do
---@field is_decided boolean?  it has begun that work, or has a question about it
---@field has_ended boolean?

local lanes = {}

--- Seconds. A lane may be waiting for a host that does not answer, or for the lane that waits here.
local LONGEST_WAIT, PAUSE = 10, 0.02

---@type procedure.Lane
local root = { children = 0, scope = "", checks = {}, latest_checks = {}, failures = {} }
---@type table<integer, procedure.Lane?>
local by_fiber = {}

--- All of a fan-out comes before the code that follows it.
---@return procedure.Lane
function lanes.current()
  local lane = by_fiber[native.fiber()] or root
  if lane.returned and lane.children == 0 then
    for name, list in pairs(lane.returned) do text.append(lane[name], list) end
    lane.returned = nil
  end
  return lane
end

---@param lane procedure.Lane
local function finish(lane)
  -- The function of a group ends before the fibers that it has started.
  while lane.has_ended and lane.children == 0 do
    local parent = assert(lane.parent)
    parent.children = parent.children - 1
    parent.returned = parent.returned or { checks = {}, latest_checks = {}, failures = {} }
    for name, list in pairs(parent.returned) do
      text.append(text.append(list, lane[name]), lane.returned and lane.returned[name] or {})
    end
    lane = parent
  end
end

---@param fn function  of a new fiber; it catches its own errors
---@return function
local function in_new_lane(fn)
  local parent = lanes.current()
  local lane = { parent = parent, children = 0, checks = {}, latest_checks = {}, failures = {},
    tracker = parent.tracker, is_decided = native.step_path() ~= nil or native.is_read_only() }
  parent.children = parent.children + 1
  return function(...)
    by_fiber[native.fiber()] = lane
    if native.on_turn then native.on_turn() end
    fn(...)
    by_fiber[native.fiber()], lane.has_ended = nil, true
    finish(lane)
  end
end

--- Call it when a frame begins. From then on, each new fiber gets a lane.
---@param path string  of the frame
---@return procedure.Lane?  the lane, if this is its outermost frame. The frame's end has to clear its `scope`
function lanes.enter(path)
  native.around_fiber = in_new_lane
  local lane = lanes.current()
  if lane.scope then return nil end
  lane.scope = path
  return lane
end

---@param field string
---@return boolean
local function is_any_without(field)
  for _, lane in pairs(by_fiber) do
    if not lane[field] and not lane.is_decided and lane.children == 0 then return true end
  end
  return false
end

---@type table<string, number?>
local give_up = {}

--- Sets the field of this lane, and waits until the parallel ones have it, too.
---@param field "is_in_present"|"is_decided"
local function await_all(field)
  local lane = lanes.current()
  lane[field] = true
  -- A plan runs the lanes one after the other.
  if lane == root or native.is_plan() then return end
  give_up[field] = give_up[field] or native.now() + LONGEST_WAIT
  native.sleep(0)
  while native.now() < give_up[field] and is_any_without(field) do native.sleep(PAUSE) end
end

--- Lets parallel lanes pass their finished steps, and fetch the results of their commands.
function lanes.await_others() await_all("is_in_present") end

--- Lets parallel lanes come to their own questions.
function lanes.await_questions() await_all("is_decided") end

--- Waits for a lane whose question would be that of this one, too.
---@param latch userdata
---@param what string
function lanes.await_shared(latch, what)
  lanes.current().is_decided = true
  native.wait_latch(latch, what, true)
  lanes.current().is_decided = nil
end

return lanes
