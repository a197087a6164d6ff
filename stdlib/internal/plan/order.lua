-- Which entries of a plan the run makes at the same time. A plan runs the fibers of a fan-out one after the other;
-- fan_out.lua reports them here. host/runtime/plan/plan_order.hpp has the same order for saved plans.
local native = ...

local notes = native.internal("plan/notes")

---@class plan.Fork
---@field parent plan.Branch?
---@field limit integer?  at most this many branches run at the same time
---@field pace string?  replaces the words that the page would derive

---@class plan.Branch
---@field fork plan.Fork
---@field name string
---@field owner plan.FanOut?  the ops.group whose function continues here, beside the fiber that it has started
---@field since integer?  the number of entries when it began

---@class plan.FanOut: plan.Fork
---@field number integer  for the natives
---@field has_ended boolean?

local order = {}

---@type plan.Branch?
local current

---@param branch plan.Branch?
local function move_to(branch)
  if branch == current then return end
  current = branch
  table.insert(notes.events, { at = native.planned_entries(), branch = branch or false })
end

---@param limit integer?  nil: an ops.group
---@return plan.FanOut
function order.fork(limit) return { number = native.plan_fork(), parent = current, limit = limit } end

--- A fiber begins. `name`: nil for the function of an ops.group. Returns the argument for `finish`.
---@param fan_out plan.FanOut
---@param name string?
---@return plan.Branch?
function order.begin(fan_out, name)
  native.plan_begin_branch(fan_out.number)
  if not name then return nil end
  local fork_of_last_spawn = current and current.owner == fan_out and current.since == native.planned_entries()
    and current.fork
  move_to({ name = name, fork = fan_out.limit and fan_out or fork_of_last_spawn or { parent = current } })
  return current
end

---@param fan_out plan.FanOut
---@param branch plan.Branch?
function order.finish(fan_out, branch)
  native.plan_end_branch(fan_out.number)
  if not branch then return end
  if fan_out.limit then
    move_to(fan_out.parent)
  else
    move_to({ name = "the group itself", fork = branch.fork, owner = fan_out, since = native.planned_entries() })
  end
end

---@param fan_out plan.FanOut
function order.join(fan_out)
  native.plan_join(fan_out.number)
  fan_out.has_ended = true
  local branch = current
  while branch and branch.owner and branch.owner.has_ended do branch = branch.fork.parent end
  move_to(branch)
end

return order
