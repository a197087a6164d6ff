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
