-- Decides how far the replay for a rollback or a clean-up goes. The procedure may be newer than the journal, with
-- checks and steps that the run never had. The replay skips them as long as recorded work lies ahead. Otherwise it ends
-- there, because the run did not get further.
local native = ...

local run = native.internal("process/run")
local frames = native.internal("process/frame")
local step_kind = native.internal("step_kind")

local replay = {
  ---@type { frame: table?, error: any }[]  of items, then of the whole procedure
  failures = {},
  ---@type any  in `opshost cleanup`: the first error that has kept a block in effect
  unleft = nil,
}

--- "KIND:PATH" -> true for the steps and clean-ups that the replay has yet to reach
---@type table<string, true?>
local pending = {}
--- path of a group -> how many of them are inside it; "" is the whole run
---@type table<string, integer>
local pending_within = {}

---@param path string
---@param difference integer
local function count(path, difference)
  pending_within[""] = (pending_within[""] or 0) + difference
  for slash in path:gmatch("()/") do
    local group = path:sub(1, slash - 1)
    pending_within[group] = (pending_within[group] or 0) + difference
  end
end

---@param kind "step"|"cleanup"
---@param paths string[]
local function expect(kind, paths)
  for _, path in ipairs(paths) do
    if not pending[kind .. ":" .. path] then count(path, 1) end
    pending[kind .. ":" .. path] = true
  end
end

--- Lets the replay go on to these steps, although the journal may lack them.
---@param paths string[]
function replay.expect_steps(paths) expect("step", paths) end

--- The steps with changes whose undo, or that of a handler around them, is still to come.
---@param prefix string  only steps and handlers whose paths begin so
---@return string[]
function replay.steps_with_work(prefix)
  local paths, to_undo = {}, {}
  -- Only the whole run has paths of undos, clean-ups and a coordinator among its steps.
  for _, path in ipairs(prefix == "" and native.steps_to_undo() or {}) do to_undo[path] = true end
  for _, step in ipairs(native.recorded_steps(prefix)) do
    local has_work = to_undo[step.path]
      or prefix ~= "" and step.changed and not step.is_of_block
      and not (native.step_state(step_kind.undo_of(step.path)) or {}).finished
    for _, handler in ipairs(step.changed and not has_work and step.handlers or {}) do
      local undo = native.step_state(step_kind.undo_of(handler))
      has_work = has_work or handler:sub(1, #prefix) == prefix
        and not (undo and undo.finished and undo.ended > native.step_state(step_kind.undo_of(step.path)).ended)
    end
    -- The undos of a rollback that has sent nothing run again.
    has_work = has_work
      or step.changed and not native.rolling_back() and native.step_state(step_kind.undo_of(step.path))
    paths[#paths + 1] = has_work and step.path or nil
  end
  return paths
end

--- The failure that has kept the replay from reaching this step or clean-up.
---@param path string
---@return { frame: table?, error: any }?
function replay.failure_before(path)
  for _, failure in ipairs(replay.failures) do
    if not failure.frame or path:sub(1, #failure.frame.path + 1) == failure.frame.path .. "/" then return failure end
  end
end

--- True if the replay has yet to reach a step or a clean-up of this group.
---@param group string
---@return boolean
function replay.expects_within(group) return (pending_within[group] or 0) > 0 end

--- Reads from the journal what the replay has to reach.
---@param rolls_back boolean false: only the clean-ups
function replay.begin(rolls_back)
  expect("cleanup", native.owed_cleanups())
  if rolls_back then expect("step", replay.steps_with_work("")) end
end

--- Notes that the procedure has reached a step or a clean-up.
---@param kind "step"|"cleanup"
---@param path string
function replay.reach(kind, path)
  if run.mode ~= "settle" or not pending[kind .. ":" .. path] then return end
  pending[kind .. ":" .. path] = nil
  count(path, -1)
end

--- True if the current fiber has to continue after something that the journal lacks. An item of a fan-out and the body
--- of a `try` can end early without ending the code after them, so only their own records count.
---@return boolean
function replay.must_continue()
  if run.mode ~= "settle" then return false end
  local frame = frames.current()
  while frame.parent and not frame.is_item and not frame.caught do frame = frame.parent end
  return replay.expects_within(frame.path)
end

--- Call it for a check, step or clean-up that the journal lacks. In a replay it returns true if the caller has to skip
--- it, and otherwise ends the fiber. Outside of a replay it returns false.
---@param path string
---@return boolean
function replay.skips(path)
  if not frames.replaying_for_cleanup() then return false end
  if not replay.must_continue() then frames.unwind(path) end
  return true
end

return replay
