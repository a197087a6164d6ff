-- Refuses a new run of a saved plan that is used up: the run would repeat an unrepeatable change.
local native = ...

local command = native.internal("operator/command")
local index = native.internal("journal/index")
local Run = native.internal("journal/run")

--- The plan may come from a machine whose clock is ahead.
local CLOCK_MARGIN = 24 * 3600

--- What the run has done with the plan; nil: nothing that a second run would repeat.
---@param folder history.Folder
---@param checksum string
---@return string?
local function use_by(folder, checksum)
  -- `runs` reports a damaged journal.
  local summary = index.summary(folder)
  local start = summary and summary.start
  if not start or not start.plan or (start.plan_checksum or start.plan.sha256) ~= checksum then return nil end
  local old = Run.read(folder)
  if old.is_running then return ("is in use by the run %s; wait until that has ended"):format(old.id) end
  if not old:unrepeatable_change() then return nil end
  return ("has already run: the run %s (%s) has sent an unrepeatable change. Nothing was sent. %s")
    :format(old.id, old.state_text, old.unfinished and not old.is_script
      and ("`%s` prints the commands that continue that run"):format(command.plain("show", old.id))
      or "To make the changes again, save a new plan")
end

---@param name string  of the plan's file
---@param checksum string
---@param saved string  when the plan was saved; "": unknown
return function(name, checksum, saved)
  local seconds = native.parse_timestamp(saved)
  local since = seconds and tostring(os.date("!%Y-%m-%dT%H:%M:%S.000Z", math.floor(seconds) - CLOCK_MARGIN)) or ""
  -- In another checkout the procedure has another path, so the runs of all procedures count.
  for _, folder in ipairs(index.changing_runs_since(since)) do
    local use = use_by(folder, checksum)
    if use then error(native.new_error("gate.not_planned", ("the plan %s %s"):format(name, use)), 0) end
  end
end
