-- Takes the locks of hosts. If a stopped run has one, this run stops, runs beside it, or replaces it.
local native = ...

local held = native.internal("process/held_locks")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local points = native.internal("process/points")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@alias procedure.Sharers { beside: string[]?, passed: string[]? }  see host/runtime/journal/store/target_lock.hpp

local locks = {}

--- The stopped runs that this one replaces. They stay resumable until it has changed something, or is done.
---@type string[]
locks.replaced = {}

local function end_replaced_runs()
  if not locks.replaced[1] then return end
  native.internal("locks/other_runs/answer").in_turn(function()
    while locks.replaced[1] do
      native.internal("locks/stopped_run").abandon(locks.replaced[1])
      table.remove(locks.replaced, 1)
    end
  end)
end

---@param names string[]
---@param take fun(sharers: procedure.Sharers)  takes the locks, although these runs have them too
---@param others procedure.Holder[]?  without `names`: the runs that lock the procedure itself, or a subject
---@return nil
function locks.take(names, take, others)
  local function holders() return others or native.is_plan() and {} or native.lock_holders(names) end
  if not holders()[1] or run.shard or run.options.hand_over then return take {} end
  -- Another fiber may have replaced them while this one waited.
  native.internal("locks/other_runs/answer").in_turn(function()
    text.append(locks.replaced, native.internal("locks/stopped_run").meet(holders(), take))
  end)
end

--- The runs that lock a procedure without hosts. A run that has made a change itself may finish.
---@param definition table
---@param params table
---@return procedure.Holder[]?
function locks.of_procedure(definition, params)
  if not held.is_unlocked() or definition.replaceable or run.rolls_back or run.options.resume_command or run.shard then
    return nil
  end
  local own = run.id and native.internal("journal/run").read(native.run_folder())
  if own and own.change_count > 0 then return nil end
  return native.internal("locks/same_run")(own and own.start or held.start,
    own and own.start.params and native.stored_value(own.path, own.start.params) or params)
end

---@param procedures string[]
function locks.allow_beside(procedures)
  if run.mode ~= "run" or native.is_plan() or run.shard then return end
  for _, name in ipairs(procedures) do
    if not notes.allows(name):read() then notes.allows(name):record() end
  end
  native.close_locks()
end

local function report_unreached()
  for _, mark in ipairs(held.inherited()) do
    local path = step_kind.of_block(mark.block, "leave")
    if not run.claimed["cleanup:" .. path] then
      local command = native.internal("operator/command")
      local failure = native.new_error("procedure.in_effect", ('"%s" stays in effect: it is inherited from the run %s,'
        .. " and this run has not reached it. End it by hand, then free its host: %s")
        :format(mark.block, mark.from, command.line(command.abandon(run.id))), { detail = { is_unreached = true } })
      native.record("cleanup", { path = path, group = path, state = "failed", error = failure }, true)
    end
  end
end

points.plug("locks/locks", {
  hosts_reached = function(names)
    held.locks_hosts = held.locks_hosts or names[1] ~= nil
    locks.take(names, function(sharers) native.lock_targets(names, sharers) end)
  end,
  before_enter = function(block)
    if held.has_inherited and run.mode == "run" then native.internal("locks/inherited_hosts")(block) end
  end,
  before_change = function()
    local step = locks.replaced[1] and native.step_path()
    if step and not step_kind.is_cleanup(step) and not step_kind.is_of_begin_hook(step) then end_replaced_runs() end
  end,
  run_done = function()
    end_replaced_runs()
    if not skips.has_pending then report_unreached() end
  end,
})

return locks
