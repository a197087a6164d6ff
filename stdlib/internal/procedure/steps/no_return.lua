-- ctx:point_of_no_return. The steps after it have it in their records, and host/runtime/journal/run_state.cpp refuses
-- a rollback once one of them may have sent a change.
local native = ...

local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")
local skips = native.internal("procedure/questions/skips")

---@param name string
---@param reason string
local function confirm_skipped_hosts(name, reason)
  local hosts = table.concat(run.options.skip_hosts, ", ")
  -- The name has the hosts, so that an answer does not count for a later skip of other hosts.
  native.internal("procedure/questions/question").confirm(("%s without %s"):format(name, hosts), {
    text = ('After "%s" the run cannot be rolled back: %s. These hosts are skipped: %s. Continue without them?')
      :format(name, reason, hosts) })
end

---@param name string
---@param reason string
return function(name, reason)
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
    native.internal("procedure/past/replay").has_reached_point = true
  elseif run.mode == "plan" then
    -- A step may have the same name.
    local own = path .. " (point of no return)"
    native.internal("procedure/plans/planned").describe_step(own, name, frame, false)
    native.internal("plan/notes").steps[own] = { no_return = reason }
    native.plan_remark(own, reason)
  elseif next(skips.hosts) and not frames.replaying_for_cleanup() and not frames.no_return() then
    confirm_skipped_hosts(name, reason)
  end
  frame.no_return = frames.no_return() or ('"%s": %s'):format(path, (reason:gsub("%.$", "")))
end
