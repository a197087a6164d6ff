-- The conditions under which a rollback may touch a program.
local M = {}

-- Programs that a rollback must not touch as they are, by kind and host: lists of functions that raise then.
local protected = {}
-- Programs whose stop the plan of a rollback has listed, by the same key.
local stopped_in_plan = {}

---@param one any
---@return string
local function key_of(one) return one.kind .. " on " .. one.name end

--- Whether a process of the program runs at this point of a rollback, or of its plan.
---@param one any
---@return any
function M.runs(one) return #one:processes() > 0 and not stopped_in_plan[key_of(one)] end

--- Call it in the undo that stops a program: a plan does not really stop it.
---@param ctx any
---@param one any
function M.note_stop(ctx, one) stopped_in_plan[key_of(one)] = ctx.planning end

--- From now on a rollback calls `check()` before each undo of a program, and ends there if that raises. The latest
--- check comes first. A rollback replays the procedure as far as it had come, so it comes by here, too.
---@param one any
---@param check function
function M.protect(one, check) protected[key_of(one)] = { check, unpack(protected[key_of(one)] or {}) } end

--- The same for a check that refuses only after a second fault. A failed run then does not offer the rollback.
---@param ctx any
---@param one any
---@param check function
function M.protect_from_fault(ctx, one, check)
  M.protect(one, check)
  ctx:offer_rollback_if(function() return (pcall(check)) end, { after_kill = true })
end

--- The `undo` of a step that changes a program. Any undo may be the first one of a rollback, which must be refused
--- before it changes anything. `options`: `keep`, `may_undo` and `around_undo`, as in a goal of `hotdb.steps.program`.
---@param one any
---@param options table?
---@param action function?
---@return any
function M.undo(one, options, action)
  options, action = options or {}, action or function() end
  return not options.keep and function()
    for _, check in ipairs(protected[key_of(one)] or {}) do check() end
    if options.may_undo then options.may_undo() end
    if options.around_undo then options.around_undo(action) else action() end
  end or nil
end

return M
