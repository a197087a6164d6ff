-- ctx:point_of_no_return. This file decides which changes pass a point. Their steps have it in their records, and
-- host/runtime/journal/run_state.cpp refuses a rollback once one of them may have sent a change.
local native = ...

local run = native.internal("process/run")
local frames = native.internal("process/frame")
local rejected = native.internal("journal/rejected")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")

---@class procedure.DoubtfulPassage
---@field path string  of a block or a clean-up
---@field frame table
---@field point string
---@field record integer
---@field what string  '"app stopped" was left'

local no_return = {
  --- A point that a change has passed, as the replay finds it. The journal lacks a point that was added to the script
  --- later.
  ---@type string?
  passed = nil,
  --- True after any point outside of the skipped hosts.
  is_reached = false,
  ---@type table<string, true?>  the points after which the script has reached a step
  has_step_after = {},
  --- What has followed a failure behind a point. Nothing tells whether that has done harm.
  ---@type procedure.DoubtfulPassage[]
  doubtful = {},
}

--- point -> the record of the last attempt of a step with changes before it
---@type table<string, integer?>
local reached_after = {}

---@param name string
---@param reason string
local function confirm_skipped_hosts(name, reason)
  local hosts = table.concat(run.options.skip_hosts, ", ")
  -- The name has the hosts, so that an answer does not count for a later skip of other hosts.
  native.internal("operator/questions/question").confirm(("%s without %s"):format(name, hosts), { is_danger = true,
    text = ('After "%s" the run cannot be rolled back: %s. These hosts are skipped: %s. Continue without them?')
      :format(name, reason, hosts) })
end

---@param frame table
---@return integer
local function last_attempt_in(frame)
  local last = 0
  for _, step in ipairs(native.recorded_steps(frame.path == "" and "" or frame.path .. "/")) do
    local is_before = step.changed and not step.is_of_block and run.claimed["step:" .. step.path]
    if is_before then last = math.max(last, step.attempted) end
  end
  return last
end

---@param name string
---@param reason string
function no_return.mark(name, reason)
  local frame, path = frames.current(), frames.path(name)
  frames.refuse_in_read_only("the point of no return", path)
  if native.step_path() then
    frames.fail("procedure.step_in_step", ('the point of no return "%s" is inside the step "%s"; put it before that'
      .. " step"):format(name, native.step_path()))
  end
  if not reason:find("%S") or #reason > 1000 then
    frames.fail("usage.argument", ('the point of no return "%s" needs a reason of 1 to 1000 bytes'):format(path))
  end
  frames.claim("point of no return", path)
  if run.mode == "settle" then
    -- The point of a skipped host does not count for the others (undo_list.lua).
    if frame.is_left_out then return end
    no_return.is_reached = true
  elseif run.mode == "plan" then
    -- A step may have the same name.
    local own = path .. " (point of no return)"
    native.internal("engine/plans/planned").describe_step(own, name, frame, false)
    native.internal("plan/notes").steps[own] = { no_return = reason }
    native.plan_remark(own, reason)
  elseif next(skips.hosts) and not frames.replaying_for_cleanup() and not frames.no_return() then
    confirm_skipped_hosts(name, reason)
  end
  frame.no_return = frames.no_return() or ('"%s": %s'):format(path, (reason:gsub("%.$", "")))
  if frame.block and run.mode ~= "plan" then
    reached_after[frame.no_return] = reached_after[frame.no_return] or last_attempt_in(frame)
  end
end

--- The point that a change of this step would pass. The journal, the replay and the plan page all use this function.
---@param block procedure.Block?  if the step enters or leaves it
---@param follows_failure boolean?  it is a `leave` whose body has not ended normally
---@return string?
function no_return.before(block, follows_failure)
  if block and (block:is_harmless() or follows_failure) then return nil end
  return frames.no_return(block and block.frame)
end

--- Call it for each recorded step of a forward run that the script reaches.
---@param path string
---@param point string?  the result of `before`
function no_return.note_step(path, point)
  if point and rejected.may_have_changed(path) then no_return.passed = no_return.passed or point end
end

--- Call it before the body of a block.
---@param block procedure.Block
function no_return.note_enter(block)
  no_return.note_step(block:step_path("enter", 1), no_return.before(block))
end

--- True if a rollback finds that the state is gone, although the run has not begun to leave it.
---@param block procedure.Block
---@return boolean
function no_return.has_ended_by_hand(block)
  local round = block:open_rounds()[1]
  if not run.rolls_back or not round or round.leave then return false end
  -- A test or a recording lacks the read.
  if native.seam or not block.options.active then return false end
  local ok, is_active = native.pcall(block.is_active, block)
  if native.is_stop(is_active) and is_active.code ~= "plan.unknown" then error(is_active, 0) end
  return ok and not is_active
end

--- Call it after the body of a block in a replay, and after a `leave` that follows a failure.
---@param block procedure.Block
function no_return.note_leave(block)
  local point = no_return.before(block)
  local rounds, phase = point and block:rounds() or {}, block:phase()
  for _, round in ipairs(rounds) do
    local is_after_point = round.leave_prefix == "" and round.leave.changed
      and round.leave.attempted > (reached_after[point] or 0)
    if is_after_point and round.number == #rounds and (phase == "returned" or phase == "ended") then
      no_return.passed = no_return.passed or point
    elseif is_after_point then
      table.insert(no_return.doubtful, { path = block.path, frame = block.frame, point = point,
        record = round.leave.attempted, what = ('"%s" was left'):format(block.path) })
    end
  end
  if point and no_return.has_ended_by_hand(block) then
    table.insert(no_return.doubtful, { path = block.path, frame = block.frame, point = point,
      record = rounds[#rounds].enter.attempted or 0, what = ('somebody has ended "%s"'):format(block.path) })
  end
end

--- Call it in a replay for a clean-up that has run after a failure of its group.
---@param path string
---@param point string?  that the run had reached by then
function no_return.note_cleanup(path, point)
  local record = point and native.step_state(step_kind.cleanup_of(path))
  if not record or not record.changed then return end
  table.insert(no_return.doubtful, { path = path, frame = frames.current(), point = point, record = record.attempted,
    what = ('the clean-up "%s" has run'):format(path) })
end

return no_return
