-- The question before a function overwrites a file or node that has changed since its recorded read.
local native = ...

local call_log = native.internal("journal/call_log")
local call_paths = native.internal("journal/call_paths")
local decision = native.internal("journal/decision")
local digest = native.internal("inputs/digest")
local notes = native.internal("journal/notes")
local text = native.internal("front/text")
local Trial = native.internal("engine/replay/new_content")

local changed_file = {}

---@param path string
---@return integer
local function overwrites_of(path) return (notes.overwrites(path):read() or {}).count or 0 end

---@param stale procedure.StaleWrite
---@return string  "/etc/shop.conf on host web1"
local function subject_of(stale)
  local target = stale.reads[1].access.target
  return native.printable(("%s on %s"):format(call_paths.path_of(stale.file),
    target == "local" and "this machine" or target:match("^<(.*)>$") or target))
end

--- The key does not depend on the present content: that of a busy file would be another one in each resume.
---@param path string  of the step
---@param stale procedure.StaleWrite
---@return string
local function key_of(path, stale)
  local states = text.map(stale.reads, function(read) return read.state end)
  return decision.key(path, assert(digest.of { stale.file, states, overwrites_of(path) }):sub(1, 8),
    stale.failure and "unreadable" or "changed")
end

--- Why the function cannot follow the new content; nil: a trial has to tell.
---@param stale procedure.StaleWrite
---@param old procedure.Position?  nil: it cannot be called again with the same reads
---@param log procedure.CallLog
---@return string?
local function problem_of(stale, old, log)
  if Trial.own_write(stale, log) then return "it has already changed that path itself" end
  if not old or stale.number <= assert(old.log).finished then return "its earlier calls cannot be replayed" end
  return nil
end

--- The position of the function's trial with the new content; nil: none is needed or possible.
---@param path string  of the step
---@param stale procedure.StaleWrite
---@param old procedure.Position?
---@param log procedure.CallLog
---@return procedure.Position?
function changed_file.trial_position(path, stale, old, log)
  if stale.failure or problem_of(stale, old, log) then return nil end
  local trial = Trial.new(path, stale, assert(old))
  local position = trial:position()
  position.trial = trial
  return position
end

---@param trial procedure.Trial
---@return string
local function meaning_of_follow(trial)
  local rewritten = text.map(text.keys(trial.outdated), function(number)
    return call_paths.path_of(trial.outdated[number])
  end)
  local commands = text.map(trial:earlier_commands(), function(call)
    return call.changes[1] and (native.internal("front/plain_calls")(call.changes[1].text))
  end)
  return native.printable(text.join("; ", "continue with the new content",
    rewritten[1] and "write " .. table.concat(rewritten, ", ") .. " again",
    commands[1] and "this has used the old content, and is not repeated: " .. table.concat(commands, ", ")))
end

---@param path string  of the step
---@param stale procedure.StaleWrite
---@param trial procedure.Trial?
---@param log procedure.CallLog
---@return procedure.Asked
function changed_file.question(path, stale, trial, log)
  local subject, own_write = subject_of(stale), Trial.own_write(stale, log)
  local question = { path = path, key = key_of(path, stale), in_tests = "overwrite",
    step_key = decision.key(path, native.step_state(path).sent),
    state = ("is about to overwrite %s, which has changed since the step read it"):format(subject) }
  local meanings = { again = "read it again", restart = decision.MEANINGS.restart,
    overwrite = "send the write that is based on the old content; the new content is lost",
    ["skip-rest"] = decision.MEANINGS["skip-rest"] }
  if stale.failure then
    question.choices = { "again", "restart", "overwrite", "skip-rest" }
    question.state = ("is about to overwrite %s, and cannot check whether that has changed since the step read it: %s")
      :format(subject, stale.failure.message)
    meanings.overwrite = "send the write without that check"
  elseif trial and not trial.problem then
    question.choices, meanings.follow = { "follow", "overwrite", "restart", "skip-rest" }, meaning_of_follow(trial)
  else
    -- After its own deletion, the step has the only copy of the old content, and a restart would lose that.
    question.choices = own_write and own_write.deletes and { "overwrite", "restart", "skip-rest" }
      or { "restart", "overwrite", "skip-rest" }
    question.state = ("%s. It cannot continue with the new content, because %s"):format(question.state,
      trial and trial.problem or problem_of(stale, nil, log))
  end
  local earlier = log.calls[stale.number]
  if earlier and call_log.is_sent(earlier) and not stale.failure and not own_write then
    question.state = question.state .. ". The write was sent before, so the new content may include its edit"
  end
  question.state, question.meanings = question.state .. ". Its changes", meanings
  return question
end

--- Lets the next pass of the function send the write.
---@param step table
---@param stale procedure.StaleWrite
function changed_file.allow(step, stale)
  step.overwrites = step.overwrites or {}
  step.overwrites[stale.file] = function()
    notes.overwrites(step.path):append { count = overwrites_of(step.path) + 1 }
  end
end

return changed_file
