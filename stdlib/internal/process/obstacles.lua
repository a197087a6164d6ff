-- What an undo cannot restore without a decision of the operator, or not at all. The undos of ready steps report it
-- here, in a plan and in a rollback. look_ahead.lua collects the obstacles before a rollback's first change, and asks.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@class procedure.Obstacle
---@field what string  "/etc/shop.conf on web1"; a rollback asks about equal ones once
---@field reason string
---@field error table  with which the undo refuses
---@field can_restore boolean?  the undo can save what is there, and restore it anyway
---@field can_revert boolean?  the undo can take back only its own keys and lines
---@field revert_problem string?  why the undo of such an edit cannot
---@field follows_revert boolean?  `revert` would change its file first, which the plan has not assumed
---@field is_in_effect boolean?  the change of the step is still there, and may need the changes of earlier steps
---@field target string?  of a path: the id of its target
---@field needs string[]?  of a link: the path to which it points now, and the links on the way there
---@field follows procedure.KeptLink?  it is an obstacle only because this link stays
---@field withholds procedure.Undo[]?  later undos of the script that may remove those
---@field is_certain boolean?  no earlier undo can remove it
---@field is_unmodelled boolean?  the plan lacks the effect of an earlier undo on it
---@field changed_after (fun(): number?)?  at least this many seconds passed between the step and the foreign change
---@field step string?  `meet` sets the rest
---@field choice "keep"|"restore"|"revert"|nil
---@field reverts procedure.Reverts?  shared by all obstacles with this `what`
---@field is_uncertain boolean?  an earlier undo may remove it
---@field item string?  the item of a fan-out that its step belongs to
---@field host string?  that item, if it is a host

--- What the answer `revert` does to a file, on which several steps may have worked.
---@class procedure.Reverts
---@field some boolean?  it takes back at least one step
---@field keeps boolean?  it keeps at least one
---@field problem string?  the first reason for that

---@class procedure.NotRestored
---@field what string
---@field reason string
---@field step string
---@field target string?
---@field needs string[]?

--- What one call of an undo has reported.
---@class procedure.UndoFindings
---@field undo procedure.Undo
---@field step string
---@field forbids_keeping boolean
---@field met procedure.Obstacle[]
---@field unrestorable procedure.NotRestored[]
---@field is_postponed boolean?  it has left an obstacle for a later rollback

local obstacles = {
  --- Gets an obstacle that has no answer yet, and returns the answer or raises. nil: the undo refuses.
  ---@type (fun(obstacle: procedure.Obstacle): "keep"|"restore"|"revert"|"postpone")?
  decide = nil,
  --- A rollback calls these after its last undo.
  ---@type fun()[]
  last_checks = {},
  ---@type table<string, true?>  the paths of the steps in which the look ahead has met something
  expected = {},
}

--- Undos run one at a time.
---@type procedure.UndoFindings?
local current

---@alias procedure.KeptLink { what: string, target: string, needs: string[], is_uncertain: boolean? }

--- The undos that must not run, because a kept link may need what their steps have made.
---@type table<string, procedure.NotRestored?>  by the path of the step
local withheld = {}

--- The links that this process keeps, or plans to keep.
---@type procedure.KeptLink[]
local kept_links = {}

---@type table<string, procedure.Reverts?>  by the `what` of an obstacle
local reverts = {}

---@param step string
---@return procedure.NotRestored[]  what a rollback has left for good
function obstacles.not_restored(step) return notes.not_restored(step):value() or {} end

---@param step string
---@param entry table  the other fields of a procedure.NotRestored
local function record(step, entry)
  local list, what = obstacles.not_restored(step), native.redact_as_stored(entry.what)
  if text.find(list, what, "what") then return end
  list[#list + 1] = { what = what, reason = native.redact_as_stored(entry.reason), step = step, target = entry.target,
    needs = entry.needs }
  notes.not_restored(step):record_value(list)
end
obstacles.record = record

--- Calls fn(...), which runs or plans the function of an undo.
---@param undo procedure.Undo
---@param fn function
---@param ... any
---@return procedure.UndoFindings
---@return any ...  the results of pcall
function obstacles.watch(undo, fn, ...)
  local findings = { undo = undo, step = step_kind.forward(undo.path), forbids_keeping = undo.frame.forbid_skips ~= nil,
    met = {}, unrestorable = {} }
  local function ended(...)
    current = nil
    return findings, ...
  end
  current = findings
  return ended(native.pcall(fn, ...))
end

---@return procedure.Undo?  whose function is running or being planned
function obstacles.current_undo() return current and current.undo end

---@param obstacle procedure.Obstacle
---@return procedure.NotRestored[]  the undos that its keeping leaves out
function obstacles.consequences(obstacle)
  return text.map(obstacle.withholds or {}, function(undo)
    local step = step_kind.forward(undo.path)
    return { step = step, what = ('the step "%s"'):format(step),
      reason = ("its undo may remove the target of the link %s"):format(obstacle.what) }
  end)
end

--- Why the script's own undo of this step does not run; nil: it runs.
---@param step string
---@return procedure.NotRestored?
function obstacles.withheld(step)
  return withheld[step] or text.find(obstacles.not_restored(step), ('the step "%s"'):format(step), "what")
end

--- True if this answer of the operator leaves the obstacle as it is, for good.
---@param obstacle procedure.Obstacle
---@param answer string?
---@return boolean
function obstacles.is_kept_by(obstacle, answer)
  if answer == "revert" then return not obstacle.can_revert and not obstacle.follows_revert end
  return answer == "keep" or answer == "restore" and not obstacle.can_restore
end

--- True for the answers that let a rollback continue.
---@param answer string?
---@return boolean
function obstacles.is_answer(answer) return answer == "keep" or answer == "restore" or answer == "revert" end

---@param obstacle procedure.Obstacle
local function note_reverts(obstacle)
  local all = reverts[obstacle.what] or {}
  reverts[obstacle.what], obstacle.reverts = all, all
  obstacle.follows_revert = all.some and run.options.obstacles ~= "revert"
  all.some = all.some or obstacle.can_revert
  all.keeps = all.keeps or not obstacle.can_revert
  all.problem = all.problem or obstacle.revert_problem
end

--- Returns "keep": the undo leaves this one thing, and restores the rest. Or "restore": it saves what is there,
--- and restores it. Or "revert", only with `can_revert`: it saves what is there, and takes back its own edit.
--- Raises if the operator has not decided. A plan assumes "keep" then, to find the other obstacles.
---@param obstacle procedure.Obstacle
---@return "keep"|"restore"|"revert"
function obstacles.meet(obstacle)
  if not current then error(obstacle.error, 0) end
  local findings = current
  if text.find(obstacles.not_restored(findings.step), native.redact_as_stored(obstacle.what), "what") then
    return "keep"
  end
  obstacle.step = findings.step
  table.insert(findings.met, obstacle)
  note_reverts(obstacle)
  local answer = run.options.obstacles
  if not native.is_plan() then
    answer = obstacles.decide and obstacles.decide(obstacle) or error(obstacle.error, 0)
  end
  obstacle.choice = answer == "restore" and obstacle.can_restore and "restore"
    or answer == "revert" and obstacle.can_revert and "revert" or "keep"
  if obstacle.choice ~= "keep" then return obstacle.choice end
  if answer == "revert" then obstacle.reason = text.join(", and ", obstacle.reason, obstacle.revert_problem) end
  kept_links[#kept_links + 1] = obstacle.needs and obstacle or nil
  if findings.forbids_keeping and not native.is_plan() then error(obstacle.error, 0) end
  for _, entry in ipairs(obstacles.consequences(obstacle)) do
    if native.is_plan() then withheld[entry.step] = entry else record(entry.step, entry) end
  end
  if native.is_plan() then return "keep" end
  if answer == "postpone" then findings.is_postponed = true else record(findings.step, obstacle) end
  return "keep"
end

--- Names something that no rollback can restore. The undo restores the rest.
---@param what string
---@param reason string
function obstacles.cannot_restore(what, reason)
  if not current then
    native.warn(("%s is not restored: %s"):format(what, reason))
    return
  end
  local entry = { what = what, reason = reason, step = current.step }
  table.insert(current.unrestorable, entry)
  if not native.is_plan() then record(current.step, entry) end
end

--- Call it when an undo has saved a foreign change that it replaces.
---@param what string
---@param where string
function obstacles.saved(what, where)
  if not native.is_plan() then native.warn(("%s had a change that the run has not made; it is saved as %s"):format(what,
    where)) end
end

--- True if the look ahead has met an obstacle in this step, or has not looked. A costly check is needless otherwise,
--- provided that the undo's change refuses by itself.
---@param step string
---@return boolean
function obstacles.are_expected(step)
  return native.is_plan() or obstacles.expected[step] or run.options.obstacles ~= nil
end

---@param inner string
---@param outer string
---@return boolean
local function is_within(inner, outer) return text.starts(inner .. "/", outer .. "/") end

--- The kept link that would break, or point to something else, if an undo restored this path.
---@param target string  its id
---@param path string  resolved
---@param with_content boolean  the undo also removes what is below the path
---@param others procedure.KeptLink[]  links that stay for another reason
---@return procedure.KeptLink?
function obstacles.link_that_needs(target, path, with_content, others)
  for _, link in ipairs(text.append(others, kept_links)) do
    for _, needed in ipairs(link.target == target and link.needs or {}) do
      if is_within(path, needed) or with_content and is_within(needed, path) then return link end
    end
  end
  return nil
end

--- Call it before each pass through the undos: it forgets what a plan has assumed.
function obstacles.begin_pass()
  withheld, reverts, kept_links = {}, {}, {}
  for _, undo in ipairs(native.recorded_steps(step_kind.UNDO)) do
    local entries = obstacles.not_restored(step_kind.forward(undo.path))
    text.append(kept_links, text.map(entries, function(entry) return entry.needs and entry end))
  end
end

return obstacles
