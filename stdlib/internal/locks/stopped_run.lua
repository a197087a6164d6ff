-- What a run does about the other runs that lock its hosts or one of its subjects.
--
-- A replacement can be killed at any point. Both runs have the lock until the old one is abandoned, which comes last.
-- The mark "replaces RUN" keeps the old run from continuing, and makes a resume of the new one finish the replacement.
local native = ...

local command = native.internal("operator/command")
local footprint = native.internal("journal/footprint")
local frames = native.internal("process/frame")
local held = native.internal("process/held_locks")
local inherited = native.internal("locks/inherited")
local lock_answer = native.internal("locks/other_runs/answer")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local Run = native.internal("journal/run")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@class procedure.Holder
---@field run string  its id
---@field target string?  the host; nil: it locks the procedure (same_run.lua), or a subject
---@field subject string?  that it has changed (subject_gate.lua)
---@field is_shared boolean
---@field old history.Run
---@field has_others boolean?  further runs lock this one
---@field has_allowed boolean  it has named this procedure in ctx:allow_beside
---@field answer "beside"|"replace"|"pass"|nil  pass: this run is urgent

local stopped_run = {}

local MOST_NAMED = 3

--- The runtime's own functions belong to no module, and a step may meet the lock of a subject.
local OWN_USES = { uses = { [""] = "observe" } }

--- The steps whose undos a replacement gives up: all but those on paths (rollback/replaced_runs.lua).
---@param old history.Run
---@return string[]
local function lost_undos(old)
  local has_backup, is_handler = {}, {}
  for _, backup in ipairs(old:backups()) do has_backup[backup.step] = true end
  for _, record in pairs(old.last_record) do
    for _, path in ipairs(record.handlers or {}) do is_handler[path] = true end
  end
  return text.map(old.steps, function(step)
    local is_open = step.changed and step.has_undo and not step.undone and step_kind.is_of_script(step)
    return is_open and not has_backup[step.path] and not is_handler[step_kind.first_round(step.path)] and step.path
  end)
end

---@param answer string
---@param old history.Run
---@return string
local function meaning_of(answer, old)
  if answer == "beside" then return "run beside it, and resume it later" end
  local block, lost = inherited.blocks(old)[1], lost_undos(old)
  local meaning = not block and "run its pending clean-ups, abandon it, and start in its place"
    or ('abandon it, and start in its place with "%s" still in effect'):format(native.printable(block))
  return text.join(" ", meaning,
    lost[1] and ("(no rollback can then undo %s)"):format(native.printable(text.quoted(lost, MOST_NAMED))))
end

---@param id string
---@return history.Run
local function read(id) return Run.read(native.find_run(id)) end

---@param old history.Run
---@return boolean
local function is_same_procedure(old)
  return footprint.relation(old.start, held.start or read(run.id).start) == "same"
end

---@param name string  as ctx:call takes it; a procedure that was started as a file is known by its path
---@return boolean
local function is_this_procedure(name)
  local ending = "/" .. name:gsub("%.lua$", ""):gsub("%.", "/") .. ".lua"
  return run.definition.name == name or run.definition.name:sub(-#ending) == ending
end

---@param old history.Run
---@return string?  see others.Run
local function activity(old)
  if old.is_running then return "a process works on it" end
  if run.id and notes.replaces(run.id):last_in(old) then return "it replaces this run" end
  if old.start.fleet and (not old.result or old.owed[1] or text.find(old.changes, true, "may_be_running")) then
    return "its pods or their commands may still be running"
  end
  for _, change in ipairs(old.changes) do
    local step = change.is_job and change.sent and old.step[change.step]
    if step and not step.finished and not (step.error and step.error.code:find("%.exit$")) then
      return ('the job of "%s" may still be running'):format(step.path)
    end
  end
end

---@param old history.Run
---@return string?  see others.Run
local function no_replacement(old)
  if run.rolls_back or run.options.resume_command then return "a rollback or a clean-up replaces no run" end
  if old.has_old_rules then return "it began under older rules; finish it with opshost 0.7.0, or abandon it" end
  local has_same_hosts = text.quoted(old.start.targets) == text.quoted(text.keys(run.targets))
  for _, block in ipairs(is_same_procedure(old) and inherited.blocks(old) or {}) do
    local variable = inherited.lost_variable(old, block)
    local reason = variable and ("its `enter` has set the variable %s"):format(variable)
      or (run.fleet or run.options.as_planned) and "this run is a fleet or has a saved plan"
      or not has_same_hosts and not inherited.hosts(old, block)[1] and "this run has other hosts"
    if reason then return ('"%s" cannot be inherited, because %s'):format(block, reason) end
  end
end

--- Who still needs the run; nil: nobody.
---@param old history.Run
---@return string?
local function claim_on(old)
  if old.state == "paused" then return "somebody has paused it" end
  if old.state == "waiting for an answer" then return "it waits for an answer" end
  return old.is_bound_to_rollback and "it is rolling back" or nil
end

---@param old history.Run
---@return others.Run
local function facts_of(old)
  local change = text.first(old.changes, function(one)
    return one.sent and not one.repeatable and (not one.error or one.error.maybe_applied) and one
  end)
  local task = text.find(old:records_of("answer"), "manual", "kind")
  return { id = old.id, procedure = is_same_procedure(old) and "same" or "other", state = "unfinished",
    is_replaceable = old.start.replaceable, activity = activity(old), no_replacement = no_replacement(old),
    claim = claim_on(old), is_paused = old.state == "paused",
    caution = change and ('"%s" has sent an unrepeatable change'):format(change.step)
      or task and ('"%s" was done by hand'):format(task.path) }
end

---@param holder procedure.Holder
---@return string
local function describe(holder)
  local old = holder.old
  local left_block = step_kind.left_block
  local blocks = text.map(old.owed, function(cleanup) return left_block(cleanup.path) end)
  local owed = text.map(old.owed, function(cleanup) return not left_block(cleanup.path) and cleanup.path end)
  local has_ended = old.state == "done" or old.state == "rolled_back"
  local place = holder.target and "on " .. holder.target
    or holder.subject and ("has changed %s, and"):format(holder.subject) or "with the same parameters"
  return ("the run %s of %s %s %s"):format(old.id, old.start.procedure, place, text.join(" and ",
    not has_ended and ("is not finished (%s)"):format(old.state_text),
    blocks[1] and ("has left %s in effect"):format(text.quoted(blocks)),
    owed[1] and "has the pending clean-up " .. text.quoted(owed)))
end

--- LINES.locked of operator/ending/report.lua prints the details. A run that has begun has another report.
---@param holder procedure.Holder
---@param open procedure.Holder[]  the offered options answer for all of them
---@param reason string?
---@param answers string[]
local function refuse(holder, open, reason, answers)
  local _, general = lock_answer.given(holder.run)
  local likely = text.find(answers, general or "") or is_same_procedure(holder.old) and "replace" or "beside"
  local offers = text.map(answers, function(answer)
    local words = text.map(open, function(one)
      return text.find(lock_answer.valid(facts_of(one.old)), answer) and ("--if-locked %s:%s"):format(answer, one.run)
    end)
    return #words == #open and { purpose = "or " .. meaning_of(answer, holder.old), options = table.concat(words, " "),
      is_likely = answer == likely }
  end)
  local summary = table.concat(text.map(open, describe), "; ")
  reason = reason or not (holder.target or holder.subject) and ('A new run would repeat the change of "%s".')
    :format(holder.old:unrepeatable_change().step) or nil
  local show = command.plain("show", holder.run)
  local lines = { ("%s. End that run first; `%s` lists its commands"):format(summary, show), reason }
  for _, offer in ipairs(run.id and offers or {}) do
    local own = run.options.resume_command or run.rolls_back and command.rollback(run.id)
      or { verb = "resume", run = run.id }
    lines[#lines + 1] = ("%s: %s %s"):format(text.capitalized(offer.purpose), command.line(own), offer.options)
  end
  if not run.id then native.internal("operator/refusals").add(holder.old, run.definition.name) end
  local detail = { summary = summary, reason = reason, offers = offers, has_other_holders = holder.has_others,
    internal = { run = open[1].run } }
  error(native.new_error("procedure.unfinished", table.concat(lines, "\n"),
    { target = holder.target, detail = detail }), 0)
end

---@param holder procedure.Holder
---@return "beside"|"replace"|"pass"|nil answer
---@return string? reason  why there is none
local function decide(holder)
  if holder.has_allowed then return "beside", nil end
  if holder.answer then return holder.answer, nil end
  if holder.is_shared and notes.replaces(holder.run):read() then return "replace", nil end
  local old = holder.old
  local has_answered = run.id and (notes.beside(holder.run):read() or notes.beside(run.id):last_in(old))
  return lock_answer.about(facts_of(old), has_answered and "beside" or nil, { situation = describe(holder),
    meanings = { beside = meaning_of("beside", old), replace = meaning_of("replace", old),
      stop = "change nothing, and show how to continue that run" } })
end

--- What the old run has to finish first, and the answers that remain if it cannot.
---@param holder procedure.Holder
---@return string? work
---@return string[] answers
local function open_work(holder)
  if holder.answer == "pass" then return nil, {} end
  local running = text.find(holder.old.changes, true, "may_be_running")
  if running then return ('The command of "%s" may still be running.'):format(running.step), {} end
  local owed = text.map(holder.old.owed, function(cleanup) return not cleanup.block and cleanup end)[1]
  if holder.answer == "beside" or not owed then return nil, {} end
  return ('Its clean-up "%s" has not succeeded%s.'):format(owed.path, owed.error and ": " .. owed.error.message or ""),
    { "beside" }
end

---@param holder procedure.Holder
local function refuse_open_work(holder)
  holder.old = read(holder.run)
  local work, answers = open_work(holder)
  if work then refuse(holder, { holder }, work, answers) end
end

--- Ends a run that this one replaces.
---@param id string
function stopped_run.abandon(id)
  local old = read(id)
  if not old.unfinished then return end
  local blocks, handlers = inherited.blocks(old), inherited.due_handlers(old)
  local runs_handlers = is_same_procedure(old) and not run.fleet and not run.options.as_planned
  native.replace_run({ id = old.id, path = old.path }, run.id)
  native.warn(text.join(". ", ("this run replaces the run %s, which is abandoned"):format(old.id),
    blocks[1] and "Inherited, and still in effect: " .. text.quoted(blocks),
    handlers[1] and (runs_handlers and "Inherited, and still due: " or "Its due handlers run only after a new change: ")
      .. text.quoted(handlers)))
end

---@param holder procedure.Holder
---@param sharers procedure.Sharers
---@return string?  the id of the run, if it has yet to be abandoned
local function replace(holder, sharers)
  -- Another process may have continued it until this one had the lock.
  refuse_open_work(holder)
  local old = holder.old
  if not old.unfinished then return nil end
  local blocks, is_same = inherited.blocks(old), is_same_procedure(old)
  for _, block in ipairs(blocks) do native.lock_targets(inherited.hosts(old, block), sharers) end
  notes.replaces(old.id):record()
  held.has_replaced = true
  inherited.copy(old, is_same)
  -- Neither a saved plan nor a shard would know of them.
  if is_same then inherited.copy_handlers(old, not run.fleet and not run.options.as_planned) end
  held.visit_inherited()
  -- Only one run can answer for a block, and the changes of a fleet are those of its shards.
  if not blocks[1] and not run.fleet then return old.id end
  stopped_run.abandon(old.id)
  return nil
end

---@param holder procedure.Holder
---@return boolean
local function is_passed(holder)
  local urgent = run.definition.urgent
  local is_replaced = lock_answer.given(holder.run) == "replace"
    or holder.is_shared and notes.replaces(holder.run):read()
  return urgent ~= nil and not is_replaced
    and native.internal("journal/other_runs/urgent")(urgent, text.keys(run.targets), native.find_run(holder.run))
end

---@param found procedure.Holder[]  of native.lock_holders
---@param take fun(sharers: procedure.Sharers)
---@return string[]  the replaced runs that have yet to be abandoned
function stopped_run.meet(found, take)
  local ids = text.unique(text.map(found, function(holder) return holder.run end))
  local holders = text.map(ids, function(id) return text.find(found, id, "run") end)
  for _, holder in ipairs(holders) do
    holder.old, holder.has_others = read(holder.run), holders[2] and true
    local allowed = notes.allows:keys_in(holder.old)
    holder.has_allowed = text.any(allowed, is_this_procedure)
    holder.answer = not holder.has_allowed and is_passed(holder) and "pass" or nil
    if holder.old.is_running and not holder.has_allowed and not holder.answer then
      error(native.new_error("procedure.target_busy", ("%s is in use by the run %s; wait until it has ended (`opshost"
        .. " show %s` shows it)"):format(holder.target or holder.subject or run.definition.name, holder.run,
        holder.run), { target = holder.target }), 0)
    end
  end
  for _, holder in ipairs(holders) do
    local answer, reason = decide(holder)
    if not answer then
      refuse(holder, text.map(holders, function(one) return not one.answer and one end), reason,
        lock_answer.valid(facts_of(holder.old)))
    end
    holder.answer = answer
  end
  for _, holder in ipairs(holders) do
    if open_work(holder) then
      -- The usual reason for a replacement is a corrected script.
      frames.scoped(OWN_USES, native.run_opshost, "cleanup",
        { holder.run, "--no-live", "--hand-over", holder.answer, holder.answer == "replace" and "--edited" or nil })
      refuse_open_work(holder)
    end
  end
  local passed = text.map(holders, function(holder) return holder.answer == "pass" and holder.run end)
  local sharers = { beside = ids, passed = passed }
  take(sharers)
  return text.map(holders, function(holder)
    if holder.answer == "replace" then return replace(holder, sharers) end
    if notes.beside(holder.run):read() then return nil end
    notes.beside(holder.run):set()
    native.warn(describe(holder) .. (holder.answer == "pass" and "; this run is urgent, and passes it"
      or "; this run works beside it"))
  end)
end

return stopped_run
