-- Takes the locks of hosts. If a stopped run has one, this run stops, runs beside it, or replaces it.
local native = ...

local notes = native.internal("procedure/records/notes")
local run = native.internal("procedure/run")
local step_kind = native.internal("step_kind")

local locks = {}

---@param names string[]
---@param take fun(beside: string[])  takes the locks, although these runs have them too
---@param others procedure.Holder[]?  without `names`: the runs that lock the procedure itself
---@return nil
function locks.take(names, take, others)
  local function holders() return others or native.is_plan() and {} or native.lock_holders(names) end
  if not holders()[1] or run.shard or run.options.hand_over then return take {} end
  -- Another fiber may have replaced them while this one waited.
  native.internal("procedure/others/answer").in_turn(function()
    native.internal("procedure/locks/stopped_run")(holders(), take)
  end)
end

--- The runs that lock a procedure without hosts. A run that has made a change itself may finish.
---@param definition table
---@param params table
---@return procedure.Holder[]?
function locks.of_procedure(definition, params)
  if not run.is_unlocked or definition.replaceable or run.rolls_back or run.options.resume_command or run.shard then
    return nil
  end
  local own = run.id and native.internal("history/run").read(native.run_folder())
  if own and own.change_count > 0 then return nil end
  return native.internal("procedure/locks/same_run")(own and own.start or run.start,
    own and own.start.params and native.stored_value(own.path, own.start.params) or params)
end

--- For hosts that the run meets after its start.
---@param names string[]
function locks.add(names)
  run.locks_hosts = run.locks_hosts or names[1] ~= nil
  locks.take(names, function(beside) native.lock_targets(names, beside) end)
end

---@param procedures string[]
function locks.allow_beside(procedures)
  if run.mode ~= "run" or native.is_plan() or run.shard then return end
  for _, name in ipairs(procedures) do
    if not notes.allows(name):read() then notes.allows(name):record() end
  end
  native.close_locks()
end

--- The blocks of replaced runs that are still in effect, as inherited.lua has recorded them.
---@return { block: string, from: string, steps: string[], is_left_on_failure: boolean? }[]
function locks.inherited()
  local marks = {}
  for _, path in ipairs(native.owed_cleanups()) do marks[#marks + 1] = notes.inherited_block(path):read() end
  return marks
end

--- The paths of the handlers that were due in replaced runs. Each has `notes.inherited_handler`.
---@return string[]
function locks.inherited_handlers() return (notes.inherited_handlers():read() or { paths = {} }).paths end

--- A resume need not reach the steps of an inherited block.
function locks.visit_inherited()
  for _, mark in ipairs(locks.inherited()) do
    run.has_inherited = true
    for _, path in ipairs(mark.steps) do native.step_state(path) end
  end
end

--- Call it when the procedure has returned.
function locks.report_unreached()
  for _, mark in ipairs(locks.inherited()) do
    local path = step_kind.of_block(mark.block, "leave")
    if not run.claimed["cleanup:" .. path] then
      local command = native.internal("history/command")
      local failure = native.new_error("procedure.in_effect", ('"%s" stays in effect: it is inherited from the run %s,'
        .. " and this run has not reached it. End it by hand, then free its host: %s")
        :format(mark.block, mark.from, command.line(command.abandon(run.id))), { detail = { is_unreached = true } })
      native.record("cleanup", { path = path, group = path, state = "failed", error = failure }, true)
    end
  end
end

return locks
