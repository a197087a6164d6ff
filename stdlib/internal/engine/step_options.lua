-- What the options of a step say: whether its goal holds, whether it is retried, and of which kind it is.
local native = ...

local frames = native.internal("process/frame")
local waiting = native.internal("waiting")

local fail = frames.fail

local step_options = {}

--- `verify_undo` gets the same arguments as the undo.
---@param step table
---@param what "done"|"verify"|"verify_undo"
---@return boolean reached
---@return any seen
---@return any value
function step_options.ask(step, what)
  local fn = step.options[what]
  if what == "verify_undo" then fn = function(s) return step.options.verify_undo(step.value, s) end end
  local reached, seen, value = frames.scoped({ step = false, read_only = true, sensitive = step.options.sensitive },
    fn, step.s)
  if type(reached) ~= "boolean" then
    fail("procedure.not_boolean", (step.options.is_wait and "the condition" or "`" .. what .. "`") .. ' of the step "'
      .. step.path .. '" returned ' .. type(reached) .. ", not a boolean (a missing return?)")
  end
  return reached, seen, value
end

--- A `done` that fails does not tell: the step's server may be down, or a later step has removed what it reads.
---@param step table
---@return boolean
function step_options.has_goal(step)
  if not step.options.done then return false end
  local ok, reached = frames.catch(step_options.ask, step, "done")
  return ok and reached
end

--- Polls `what` until it returns `wanted`, or until the step's timeout.
---@param step table
---@param what "done"|"verify"|"verify_undo"
---@param wanted boolean
---@param give_up number
---@return any seen
---@return any value
function step_options.await(step, what, wanted, give_up)
  local function look()
    local reached, seen, value = step_options.ask(step, what)
    if reached ~= wanted then native.see_step(step.path, seen) end
    return reached == wanted, seen, value
  end
  local reached, seen, value = waiting.until_true(give_up - native.now(), step.options.every, look)
  if reached then return seen, value end
  local is_forward_check = step.is_undo and step.options.reuses_verify
  fail("procedure.goal", 'the step "' .. step.path .. '" waited ' .. native.duration_text(step.options.timeout)
    .. (step.options.is_wait and " for its condition"
      or " for its `" .. (is_forward_check and "verify" or what) .. "` to be " .. tostring(wanted))
    .. (seen == nil and "" or "; last seen: " .. native.seen_in_error(seen))
    .. (is_forward_check and ". If `verify` expects the new state, add a `verify_undo` for the old one, and resume with"
      .. " --edited" or ""))
end

---@param step table
---@param failure any
---@param attempts integer
---@return boolean
function step_options.may_retry(step, failure, attempts)
  local retry = step.options.retry
  if not retry or attempts >= retry.times or native.is_stop(failure) then return false end
  local code = native.to_error(failure).code
  for _, prefix in ipairs { "usage.", "script.", "gate.", "procedure.", "journal.", "answer." } do
    if code:sub(1, #prefix) == prefix and code ~= "procedure.goal" then return false end
  end
  return true
end

--- True for a step with the script's own function: no ready step, handler or wait.
---@param options table
---@return boolean?
function step_options.is_own(options) return not (options.is_ready_step or options.is_handler or options.is_wait) end

--- True if a resume runs the whole function again, and does not continue it at its first unfinished change.
---@param options table
---@return boolean?
function step_options.is_whole(options) return (options.is_ready_step or options.whole) == true end

--- True if a rollback may go past the step although it has no undo. The built-in steps are designed for that.
---@param options table
---@return boolean?
function step_options.is_harmless(options)
  if options.undo or options.is_wait or options.is_of_block then return nil end
  local action = (options.for_undo or options).run
  return options.needs_no_undo or not native.internal("journal/source_text").is_of_site(action) or nil
end

--- The field `step` of the scope in which its function runs.
---@param path string
---@param options table
---@param frame table
---@return table
function step_options.scope(path, options, frame)
  return { path = path, repeatable = options.repeatable, sensitive = options.sensitive,
    is_whole = step_options.is_whole(options), command_timeout = options.command_timeout,
    default_timeout = frames.default_timeout(frame, options) }
end

return step_options
