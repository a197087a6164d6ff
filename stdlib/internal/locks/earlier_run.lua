-- A new run skips the handlers and the `verify` of changes that an unfinished run has made. Host locks prevent such a
-- run, but a procedure without a host parameter is locked only by an unrepeatable change, and `abandon` releases all
-- locks. A run that is done can have left handlers due, too (due_handlers.lua).
local native = ...

local attempts = native.internal("engine/attempts")
local due_handlers = native.internal("locks/due_handlers")
local held = native.internal("process/held_locks")
local index = native.internal("journal/index")
local run = native.internal("process/run")
local points = native.internal("process/points")
local steps = native.internal("engine/step")
local text = native.internal("front/text")

local FINISHED = { done = true, rolled_back = true, abandoned = true }

---@class procedure.OtherRun
---@field folder history.Folder
---@field unfinished boolean
---@field is_abandoned boolean
---@field has_due boolean

--- Iterates over the other runs of this procedure on these hosts. A damaged journal may be of any procedure; `runs`
--- reports it.
---@param query history.Query
---@return fun(): procedure.OtherRun?
local function other_runs(query)
  local own = run.mode ~= "plan" and native.run_folder()
  local start = own and native.run_summary(own).start or { procedure = run.definition.name }
  local hosts = text.keys(run.targets)
  query.target = #hosts == 1 and hosts[1] or nil
  local next_folder = index.each(query)
  return function()
    for folder in next_folder do
      local summary = not (own and folder.id == own.id) and index.summary(folder)
      local is_same = summary and native.internal("journal/footprint").relation(start, summary.start) == "same"
      local targets = summary and is_same and summary.start.targets or {}
      if summary and is_same and (not hosts[1] or text.any(targets, function(name) return run.targets[name] end)) then
        return { folder = folder, unfinished = summary.unfinished, is_abandoned = summary.state == "abandoned",
          has_due = summary.state == "done" and due_handlers.is_marked(folder) }
      end
    end
  end
end

---@param other procedure.OtherRun
---@return history.Run
local function read(other) return native.internal("journal/run").read(other.folder, 0) end

---@alias procedure.OpenChange { step: string, handler: string? }  without a handler, its `verify` is open

--- Leaves out the changes whose handler this run has finished after their step.
---@param changes procedure.OpenChange[]
---@param other history.Run
---@return procedure.OpenChange[]
local function not_handled(changes, other)
  return text.map(changes, function(change)
    local step, handler = other.step[change.step], other.step[change.handler]
    if not change.handler then return not (step and step.finished and step.changes[1]) and change end
    return not (step and handler and handler.finished and handler.ended >= step.begun and not step.undone
      and not text.find(other.due_handlers, change.handler)) and change
  end)
end

--- The changes that this run has made in the bodies of the skipped handlers. Of a run that is done, only those whose
--- handlers are due.
---@param other history.Run
---@return procedure.OpenChange[]
local function changes_of(other)
  local changes, due = {}, FINISHED[other.state] and not other.abandoned and other:handlers_left_due()
  for _, handler in ipairs(steps.skipped_handlers) do
    for _, path in ipairs((not due or text.find(due, handler.path)) and handler.steps or {}) do
      local sent = (other.step[path] or {}).changes or {}
      if sent[1] then table.insert(changes, { step = path, handler = handler.path }) end
    end
  end
  return changes
end

--- Describes an unfinished run with a change that no handler or `verify` has followed, in that run or a later one.
---@return string?
local function find_unhandled()
  for other in other_runs { with = { "unfinished" } } do
    local history = other.unfinished and not other.has_due and read(other)
    local open = history and changes_of(history) or {}
    for _, path in ipairs(attempts.skipped_verify) do
      local step = history and history.step[path]
      if step and step.changes[1] then table.insert(open, { step = path }) end
    end
    open = history and not_handled(open, history) or {}
    -- Both run only after a change.
    local next_later = other_runs { with = { "changing" }, after_run = other.folder.id, oldest_first = true }
    while open[1] do
      local later = next_later()
      if not later then
        return ('the earlier run %s of this procedure is not finished, and a new run skips the %s "%s" for changes'
          .. " that are already made. Use `%s`, with --rollback to undo it, or abandon that run")
          :format(other.folder.id, open[1].handler and "handler" or "`verify` of", open[1].handler or open[1].step,
            native.internal("operator/command").plain("resume", other.folder.id))
      end
      open = not_handled(open, read(later))
    end
  end
end

--- Names the handlers that an abandoned run or a caught failure has left due. The operator may have done their work by
--- hand, so only the first run that finishes afterwards names them.
local function name_due_handlers()
  local lines = {}
  for summary in other_runs { with = { "abandoned", "handlers_due", "no_result" } } do
    local other = (summary.has_due or summary.is_abandoned and not native.is_given_up(summary.folder)) and read(summary)
    local open = other and not_handled(changes_of(other), other) or {}
    local next_later = other_runs { after_run = summary.folder.id, oldest_first = true }
    while open[1] do
      local later = next_later()
      if not later then break end
      local next_run = read(later)
      open = text.map(not_handled(open, next_run), function(change)
        return not (next_run.state == "done" and next_run.step[change.step]) and change
      end)
    end
    for _, handler in ipairs(text.unique(text.map(open, function(change) return change.handler end))) do
      lines[#lines + 1] = ('the handler "%s" is still due: the %s run %s made its changes, so this run finds nothing to'
        .. " change and skips it. Do its work by hand"):format(handler, summary.has_due and "earlier" or "abandoned",
        summary.folder.id)
    end
  end
  native.internal("journal/left").set("earlier_handlers", lines[1] and table.concat(lines, "\n"))
end

local function check()
  if steps.skipped_handlers[1] then name_due_handlers() end
  local message = held.is_unlocked() and (run.mode == "plan" or not run.resuming) and find_unhandled()
  if message and run.mode == "plan" then
    native.warn(message)
  elseif message then
    run.add_finding("procedure.found", message)
  end
end

local function check_or_warn()
  local ok, failure = native.pcall(check)
  if ok then return end
  if native.is_stop(failure) or not native.is_error(failure) then error(failure, 0) end
  native.warn("cannot check for an unfinished run of this procedure: " .. failure.message)
end

points.plug("locks/earlier_run", { run_done = check_or_warn })

return {}
