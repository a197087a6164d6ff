-- Decides how far the replay for a rollback or a clean-up goes. The procedure may be newer than the journal, with
-- checks and steps that the run never had. The replay skips them as long as recorded work lies ahead. Otherwise it ends
-- there, because the run did not get further.
local native = ...

local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")

local replay = {}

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
    pending[kind .. ":" .. path] = true
    count(path, 1)
  end
end

--- Reads from the journal what the replay has to reach.
---@param rolls_back boolean false: only the clean-ups
function replay.begin(rolls_back)
  expect("cleanup", native.owed_cleanups())
  if rolls_back then expect("step", native.steps_to_undo()) end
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
  return (pending_within[frame.path] or 0) > 0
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
