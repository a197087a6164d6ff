-- Runs on the machine with the copies, whose state directory has the runs of the whole team. See machine.ask.
local native = ...

local index = native.internal("journal/index")
local messages = native.internal("operator/messages")
local text = native.internal("front/text")

local answers = {}

--- The id of a run; nil: there is none of that name.
---@param given { name: string }
---@return string?
function answers.find(given)
  local ok, folder = native.pcall(native.find_run, given.name)
  if not ok and not messages.internal(folder).is_unknown then error(folder, 0) end
  return ok and folder.id or nil
end

--- The summaries that `opshost runs` lists, latest first.
---@param given { options: table, most: integer? }
---@return history.Summary[]
function answers.runs(given)
  local matches, _, query = native.internal("history/filter").new(given.options)
  local found = {}
  native.internal("history/list").each(index.each(query), function(run)
    if not matches(run) then return false end
    local start = run.start
    run.start = { t = start.t, procedure = start.procedure, targets = start.targets, who_text = start.who_text }
    found[#found + 1] = run
    return #found == given.most
  end)
  return found
end

--- The ids of the unfinished runs; with a summary, only of that procedure, and only those without hosts.
---@param given { summary: string? }
---@return string[]
function answers.unfinished(given)
  local ids = {}
  for folder in index.each { with = { "unfinished", "no_result" }, without = { "script", "unreadable" } } do
    local run = index.summary(folder)
    local is_open = run and (run.unfinished or not given.summary and run.state:find("^killed"))
    local is_wanted = not given.summary or run and run.start.summary == given.summary and not run.start.targets[1]
    if is_open and is_wanted then ids[#ids + 1] = folder.id end
  end
  return ids
end

---@param given { names: string[], id: string? }
---@return procedure.Holder[]
function answers.holders(given) return native.lock_holders_for(given.names, given.id or "") end

---@param given { hosts: string[], urgent: others.Urgency? }
---@return table[]  UnfinishedRun of ops.procedure
function answers.locking_runs(given) return native.internal("journal/locking_runs")(given.hosts, given.urgent) end

---@param given { id: string, options: history.LaterRunOptions }
---@return team.LaterRuns
function answers.later_runs(given)
  if answers.find { name = given.id } ~= given.id then return { warnings = {} } end
  return native.internal("team/later_run_check")(native.find_run(given.id), given.options)
end

---@param given { checksum: string, saved: string?, except: string? }
---@return history.PlanRun[]
function answers.plan_runs(given)
  return native.internal("journal/plan_runs")(given.checksum, given.saved, given.except)
end

--- The state of a run that is over; nil: it is not, or it is unknown. One that has ended without a change counts as
--- rolled back.
---@param given { id: string }
---@return string?
function answers.final_state(given)
  if answers.find { name = given.id } ~= given.id then return nil end
  local run = native.internal("journal/run").read(native.find_run(given.id), 0)
  if run.unfinished or not (run.result or run.abandoned) then return nil end
  return run.change_count == 0 and "rolled_back" or run.state
end

--- Lets the receiver of a run end its connection (host/runtime/journal/copy/receiver.cpp). False: the run is working.
---@param given { id: string }
---@return boolean
function answers.revoke(given)
  local folder = native.find_run(given.id)
  local run = native.internal("journal/run").read(folder)
  local mark = native.internal("journal/notes").at_question():last_in(run)
  local is_waiting = mark and mark.is_open and mark.session == run.sessions[#run.sessions]
  local function is_in_flight(change) return not change.answered and change.record > mark.session.first.n end
  if not is_waiting or text.any(run.changes, is_in_flight) then return false end
  local failure = native.put_state_file(folder.path .. "/revoke", "")
  if failure then text.fail("journal.copy_lost", "cannot write in %s: %s", folder.path, failure) end
  return true
end

--- As ensure/steps/rebooted.lua reads it from a host.
---@return string
function answers.boot()
  local first_process = text.words((native.file_bytes("/proc/1/stat", 0, 4096) or ""):gsub(".*%) ", ""), "%S+")
  return (native.file_bytes("/proc/sys/kernel/random/boot_id", 0, 36) or "") .. "/" .. (first_process[20] or "")
end

---@param question { name: string, arguments: table }
---@return any
return function(question)
  local answer = answers[question.name]
  if not answer then text.fail("journal.newer", "the opshost on the machine with the copies is too old; upgrade it") end
  return answer(question.arguments)
end
