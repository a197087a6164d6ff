-- The runs of this state directory that have followed a saved plan.
local native = ...

local index = native.internal("journal/index")
local Run = native.internal("journal/run")
local text = native.internal("front/text")

--- The plan may come from a machine whose clock is ahead.
local CLOCK_MARGIN = 24 * 3600
local HAS_ENDED = { done = true, rolled_back = true, abandoned = true }

---@class history.PlanRun
---@field id string
---@field state string  for people
---@field is_script boolean
---@field is_running boolean
---@field is_open boolean  it has stopped before its end, and a resume goes forward
---@field is_rolling_back boolean
---@field has_changes boolean  and is neither rolled back nor abandoned
---@field is_used boolean  it has sent an unrepeatable change
---@field has_succeeded boolean  it is done, with exit code 0
---@field later_run string?  after its success, that one has changed its subjects

---@param folder history.Folder
---@return history.PlanRun
local function facts_of(folder)
  local run = Run.read(folder)
  local has_ended = HAS_ENDED[run.state] == true
  local has_succeeded = run.state == "done" and not run.unfinished and (run.result or {}).exit_code == 0
  local later = has_succeeded and not run.is_script and text.find(
    native.internal("journal/other_runs/stored_runs")(folder, { rolls_back = false, is_done = true }), true, "blocks")
  -- A process without a result may be frozen or cut off, so it counts even without a change.
  local has_stopped = not has_ended and not run.is_script and (run.unfinished or not run.result)
  return { id = run.id, state = run.state_text, is_script = run.is_script, is_running = run.is_running,
    is_open = has_stopped and not run.is_bound_to_rollback, is_rolling_back = has_stopped and run.is_bound_to_rollback,
    has_changes = text.find(run.changes, true, "sent") ~= nil and (run.state == "done" or not has_ended),
    is_used = run:unrepeatable_change() ~= nil, has_succeeded = has_succeeded, later_run = later and later.id or nil }
end

---@param checksum string  of the plan
---@param saved string?  when the plan was saved
---@param except string?  the id of the caller's own run
---@return history.PlanRun[]
return function(checksum, saved, except)
  local seconds = native.parse_timestamp(saved or "")
  local since = seconds and tostring(os.date("!%Y-%m-%dT%H:%M:%S.000Z", math.floor(seconds) - CLOCK_MARGIN)) or ""
  -- In another checkout the procedure has another path, so the runs of all procedures count.
  local folders = text.append(index.changing_runs_since(since),
    native.find_runs { with = { "no_result" }, active_after = since })
  local is_seen = { [except or ""] = true }
  return text.map(folders, function(folder)
    if is_seen[folder.id] then return nil end
    is_seen[folder.id] = true
    -- `runs` reports a damaged journal.
    local start = (index.summary(folder) or {}).start
    return start and start.plan and (start.plan_checksum or start.plan.sha256) == checksum and facts_of(folder)
  end)
end
