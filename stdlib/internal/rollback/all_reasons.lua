-- A rollback that later runs or edited files block is planned before it is refused, so that one refusal has all reasons
-- against it.
local native = ...

local first_questions = native.internal("rollback/first_questions")
local rollback = native.internal("rollback/rollback")
local run = native.internal("process/run")
local text = native.internal("front/text")
local tracked = native.internal("engine/replay/tracked")

--- Raises the refusal with the further reasons.
---@param refusal { message: string, detail: table, code: string? }  only the question about edited files has a code
---@param failure any  of the plan; false: none
return function(refusal, failure)
  local reasons = text.map(text.keys(tracked.unended), function(path) return tracked.reason(tracked.unended[path]) end)
  if native.is_stop(failure) and failure.code ~= "plan.unknown" then error(failure, 0) end
  if refusal.code and not (rollback.planned_refusal() or first_questions.planned[1]) then
    error(native.new_error(refusal.code, refusal.message, { detail = refusal.detail }), 0)
  end
  if refusal.code then refusal = { message = refusal.message:match("^(.*)\n"), detail = {} } end
  local other = rollback.planned_refusal() or not reasons[1] and failure and native.to_error(failure)
  reasons[#reasons + 1] = other and other.message or nil
  local detail, other_detail = refusal.detail, other and other.detail or {}
  for _, name in ipairs { "obstacles", "can_keep", "can_restore", "can_revert" } do
    detail[name] = other_detail[name]
  end
  local problem = detail.obstacles and native.internal("rollback/listed_obstacles").store(detail.obstacles)
  reasons[#reasons + 1] = problem and "this list cannot be stored, so --obstacles accepts any: " .. problem or nil
  detail.needs_edited = run.is_edited and not run.options.edited or nil
  reasons[#reasons + 1] = detail.later_runs and detail.needs_edited
    and "files of the run were edited, so it needs --edited" or nil
  error(first_questions.refusal("procedure.refused", table.concat(text.append({ refusal.message }, reasons),
    "\nBesides, "), { detail = detail }, first_questions.planned), 0)
end
