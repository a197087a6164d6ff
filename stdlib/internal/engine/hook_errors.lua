-- A library's ctx:try may catch the error of a site's hook, and take it for one of its own. The library then does what
-- it must, such as reopening its primary. The error is raised again before the run goes on to other work: after a
-- ctx:call, before a batch of ctx:rolling, where the library says so, and at the latest at the end of the run.
local native = ...

local doubt = native.internal("operator/questions/doubt")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local text = native.internal("front/text")

local hook_errors = {}

---@class procedure.HookError
---@field path string  of the hook's group
---@field message string
---@field failure any  nil: an earlier process has met it

--- Those that no ctx:try has caught, and those that wait to be raised again.
---@type procedure.HookError[], procedure.HookError[]
local raised, caught = {}, {}

---@param path string  of the hook's group
---@param failure any
function hook_errors.note(path, failure)
  -- An inner hook has noted it.
  if text.find(raised, failure, "failure") then return end
  table.insert(raised, { path = path, failure = failure, message = native.redact(native.to_error(failure).message) })
end

--- Call it before the outcome of a ctx:try that has caught an error is recorded.
---@param path string
function hook_errors.catch(path)
  local inside = text.map(raised, function(one) return text.starts(one.path, path .. "/") and one end)
  if not inside[1] then return end
  raised = text.map(raised, function(one) return not text.find(inside, one) and one end)
  text.append(caught, inside)
  notes.hook_errors(path):record_value(text.map(inside, function(one)
    return { path = one.path, message = native.redact_as_stored(one.message) }
  end), true)
end

--- Call it for a ctx:try whose outcome an earlier process has recorded.
---@param path string
function hook_errors.replay(path)
  text.append(caught, notes.hook_errors(path):value() or {})
end

---@return procedure.HookError[]
function hook_errors.open()
  return text.map(caught, function(one) return not notes.accepted_hook_error(one.path):read() and one end)
end

--- The library has gone past the hook's step, so the hook cannot run again.
---@param one procedure.HookError
local function ask(one)
  doubt.ask("hook", { path = one.path, choices = { "skip" }, in_tests = "skip",
    text = ('The hook "%s" has failed, and does not run again: %s\n'):format(one.path, one.message) })
  notes.accepted_hook_error(one.path):set()
end

---@return boolean
function hook_errors.has_caught() return caught[1] ~= nil end

--- Raises a caught error again. In a resume, the operator decides. Inside a ctx:try it would be caught once more.
---@param within string?  only those of hooks in this group
function hook_errors.raise(within)
  if not caught[1] or run.mode ~= "run" or frames.replaying_for_cleanup() then return end
  local frame = frames.current()
  while frame and not frame.caught do frame = frame.parent end
  if frame then return end
  for _, one in ipairs(hook_errors.open()) do
    if (within or "") == "" or text.starts(one.path, within .. "/") then
      if one.failure then
        native.warn(('the run stops here because of the earlier error of the hook "%s"'):format(one.path))
        error(one.failure, 0)
      end
      ask(one)
    end
  end
end

--- Call it when the run has failed. The library's own error may have another cause, or name none.
---@param failure any
function hook_errors.warn(failure)
  for _, one in ipairs(hook_errors.open()) do
    if one.failure and not rawequal(one.failure, failure) then
      native.warn(('the hook "%s" has failed: %s'):format(one.path, one.message))
    end
  end
end

return hook_errors
