-- Gives check.lua the facts about the runs in the records of the hosts, and acts on its result.
local native = ...

local answer = native.internal("locks/other_runs/answer")
local check = native.internal("journal/other_runs/check")
local held = native.internal("process/held_locks")
local notes = native.internal("journal/notes")
local own_work = native.internal("locks/other_runs/own_work")
local record_setup = native.internal("locks/other_runs/record_setup")
local recorded_runs = native.internal("locks/other_runs/recorded_runs")
local run = native.internal("process/run")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")
local unfinished = native.internal("locks/other_runs/unfinished")

local foreign_runs = {
  --- All records of this run, by their keys.
  ---@type table<string, others.HostRecord>
  records = {},
  --- True if this process has gone on to a change after writing a record.
  has_claimed_host = false,
  --- Reads and returns the records of the hosts that this run has yet to reach. host_records.lua sets it.
  ---@type fun(): others.HostRecord[]
  read_unreached = nil,
  --- The later runs that the refusal of this rollback has already.
  ---@type string[]
  named = {},
}

local MEANINGS = {
  beside = "run anyway, and leave its blocks in effect",
  replace = "that run is over: run, take over its blocks, and end them",
  stop = "make no further change",
}

--- The journals tell more about the runs of this state directory.
---@param other others.RecordedRun
---@return boolean
function foreign_runs.is_foreign(other) return other.id ~= run.id and not unfinished.local_folder(other.id) end

---@param other others.RecordedRun
---@return boolean
local function is_unfinished_and_foreign(other) return other.is_unfinished and foreign_runs.is_foreign(other) end

-- Facts ---------------------------------------------------------------------------------------------------------------

--- On a host on which it has changed nothing yet, a run is expected to do what it has done on another one.
---@param record others.HostRecord
---@return string[]
local function own_subjects(record)
  if record.subjects[1] or run.mode ~= "run" then return record.subjects end
  for _, model in pairs(foreign_runs.records) do
    if model.subjects[1] then
      return text.map(model.subjects, function(name) return (name:gsub("[^/]+", { [model.host] = record.host })) end)
    end
  end
  return {}
end

---@param record others.HostRecord
---@return others.Own
local function own_facts(record)
  -- Each further subject is checked before its change.
  local has_subjects = own_subjects(record)[1] ~= nil or run.mode ~= "run"
  return { is_replaceable = run.definition.replaceable, locks_hosts = held.locks_hosts,
    has_known_subjects = has_subjects and own_work.has_known_subjects() and not record:has_too_many_subjects() }
end

---@param record others.HostRecord
---@param other others.RecordedRun
---@return boolean
function foreign_runs.shares_subject(record, other)
  return other.subjects[1] ~= nil and text.any(own_subjects(record), function(own)
    return text.any(other.subjects, function(name) return subjects.overlaps(own, name) end)
  end)
end

--- The records of the other hosts, as they were when this run first met an unfinished one. That one may have gone on to
--- any of them, and have a command there.
---@type others.HostRecord[]?
local elsewhere

---@param record others.HostRecord
local function look_elsewhere(record)
  if elsewhere or run.mode ~= "run" or not text.any(record.runs.list, is_unfinished_and_foreign) then return end
  answer.in_turn(function() elsewhere = elsewhere or foreign_runs.read_unreached() end)
end

---@param record others.HostRecord
---@param id string
---@return string?  see others.Run.no_replacement
local function running_command(record, id)
  return text.map(text.append({ record }, elsewhere or {}), function(one)
    local pid = one.runs and one.runs.reading.commands[id]
    return pid
      and ("its command is still running on %s, as process %s; wait until that has ended"):format(one.host, pid)
  end)[1]
end

---@param record others.HostRecord
---@param other others.RecordedRun
---@return others.Run  without its order and its subjects
local function facts_of(record, other)
  local setup = assert(record_setup.own)
  return { id = other.id, procedure = other.last.summary == setup.summary and "same" or "namesake", shares_host = true,
    state = other.is_unfinished and "unfinished" or other.state == "working" and "ended" or other.state,
    locks = other.last.locks ~= false, is_unwatched = true, is_of_same_user = other.last.user == setup.user,
    no_replacement = running_command(record, other.id) }
end

--- When the run was started, as native.now() counts. After a move to another machine, its entries tell that.
---@return number?
local function began()
  local age, earliest = own_work.age(), nil
  if age then return native.now() - age end
  for _, record in pairs(foreign_runs.records) do
    local is_arriving = record.unused_claim and not record.unused_claim.state
    local own = record.runs and not is_arriving and text.find(record.runs.list, run.id, "id")
    local start = own and recorded_runs.start_of(record.runs, own.first)
    earliest = start and math.min(earliest or start, start) or earliest
  end
  return earliest
end

-- Later runs ----------------------------------------------------------------------------------------------------------

--- An override holds until that run is continued.
---@param other others.RecordedRun
---@return notes.Entry
local function ignoring_mark(other) return notes.ignores(other.id, other.last_begin.process) end

---@class others.LaterRun: history.Obstacle
---@field mark notes.Entry  that overrides it
---@field host string
---@field detail string  follows the hosts in its text

---@param record others.HostRecord
---@param other others.RecordedRun
---@param place others.Place
---@return others.LaterRun?
local function later_run(record, other, place)
  local is_foreign = foreign_runs.is_foreign(other)
  -- Resumes and rollbacks have compared the journals, and locks keep live runs apart.
  local is_watched = not is_foreign and (run.resuming or run.mode ~= "run" or other.state == "working")
  if other.id == run.id or is_watched or text.find(foreign_runs.named, other.id) then return nil end
  local order = is_foreign and recorded_runs.order(record.runs, other, place) or other.id > run.id and "later"
  if not order or order == "earlier" then return nil end
  local facts = facts_of(record, other)
  facts.order, facts.shares_host = order, is_foreign or held.locks_hosts
  facts.shares_subject = foreign_runs.shares_subject(record, other)
  facts.has_known_subjects = other.has_all_subjects and other.subjects[1] ~= nil
  local blocks = check.would_overwrite(own_facts(record), facts)
  if not blocks and not other.last.has_remains then return nil end
  local state = other.ending and "given up" or ({ ended = "done", working = "not finished" })[other.state]
  return { id = other.id, blocks = blocks, mark = ignoring_mark(other), host = record.host,
    text = unfinished.name(other) .. (is_foreign and ", from another state directory," or "") .. " has worked on",
    detail = ("(%s, %s)%s"):format(state or "rolled back only in part", other.last.time,
      order == "unknown" and "; after a restart, it is unknown which of the two runs is the later one" or "") }
end

--- The later runs in these records that are not overridden, each with all its hosts.
---@param records others.HostRecord[]
---@return others.LaterRun[]
local function later_runs(records)
  local found, hosts, start = {}, {}, began()
  for _, record in ipairs(text.map(records, function(record) return record.runs and record end)) do
    local before = record.unused_claim or record
    local place = { id = assert(run.id), began = start, is_resumed = run.resuming or run.mode ~= "run",
      is_arriving = not before.state }
    local here = text.map(record.runs.list, function(other) return later_run(record, other, place) end)
    if recorded_runs.lacks_later_run(record.runs, place) then
      table.insert(here, { id = "deleted runs", blocks = true, mark = notes.ignores_deleted(), host = record.host,
        text = "further runs have worked on", detail = "(the record no longer has them)" })
    end
    here = text.map(here, function(one) return not one.mark:read() and one end)
    for _, one in ipairs(here) do
      found[#found + 1] = not hosts[one.id] and one or nil
      hosts[one.id] = text.unique(text.append(hosts[one.id] or {}, { one.host }))
    end
  end
  for _, one in ipairs(found) do
    local names = hosts[one.id]
    one.text = text.join(" ", one.text, table.concat(names, ", ", 1, math.min(#names, 5)), names[6] and "and more",
      one.detail)
  end
  return found
end

--- The error for a new run whose saved plan another machine has used; nil: none has.
---@param records others.HostRecord[]  as they were just read
---@return table?
function foreign_runs.plan_refusal(records)
  local plan = not run.resuming and run.mode == "run" and assert(record_setup.own).plan
  return text.first(plan and records or {}, function(record)
    -- operator/plan_use.lua has asked the journals, which know more.
    local other = text.first(record.runs and record.runs.list or {}, function(one)
      local has_journal = not foreign_runs.is_foreign(one) or one.last.copy and record_setup.own.copy
      return one.last.plan == plan and not has_journal and one
    end)
    if not other then return nil end
    local use = ("the saved plan has already run: the record on %s shows that %s has sent an unrepeatable change of it"
      .. " (%s, %s)"):format(record.host, unfinished.name(other), other.is_unfinished and "not finished" or other.state,
      other.last.time)
    local advice = not other.is_unfinished and "To make the changes again, save a new plan"
      or unfinished.takeover(other) or "Finish that run on its machine, or save a new plan"
    return native.new_error("gate.not_planned", use .. ". " .. advice)
  end)
end

--- The error for a run that could overwrite later runs; nil: there are none, or they are ignored.
---@param records others.HostRecord[]  as they were just read
---@return table?
function foreign_runs.refusal(records)
  for _, record in ipairs(records) do native.internal("locks/other_runs/given_up").apply_copy(record) end
  local later = later_runs(records)
  if not later[1] then return nil end
  local refuse = native.internal("journal/other_runs/later_runs")
  local ok, failure = native.pcall(refuse, native.run_folder(), { obstacles = later,
    rolls_back = run.rolls_back or run.mode == "rollback", ignore = run.options.ignore_later_runs,
    is_new = not run.resuming, has_changed = foreign_runs.has_claimed_host })
  if not ok then return failure end
  for _, one in ipairs(later) do one.mark:set() end
  return nil
end

-- Unfinished runs -----------------------------------------------------------------------------------------------------

---@param other others.RecordedRun
---@return string?
local function recorded_answer(other) return (notes.meets(other.id):read() or {}).answer end

--- True if the operator has said that this run takes the place of the other one.
---@param record others.HostRecord
---@param other others.RecordedRun
---@return boolean
function foreign_runs.replaces(record, other)
  return run.mode == "run" and answer.about(facts_of(record, other), recorded_answer(other)) == "replace"
end

---@param record others.HostRecord
---@param other others.RecordedRun
---@return boolean
local function needs_answer(record, other)
  local may_be_at_work = other.is_unfinished or other.ending
  if run.mode ~= "run" or not may_be_at_work or not foreign_runs.is_foreign(other) then return false end
  local facts = facts_of(record, other)
  -- A run that was given up can still have a command on the host.
  if facts.no_replacement then facts.state = "unfinished" end
  local _, general = answer.given(other.id)
  local own = { is_replaceable = run.definition.replaceable, locks_hosts = held.locks_hosts }
  local is_stopped = check.is_locked_by(own, facts) or general == "stop" and other.is_unfinished
  -- --ignore-later-runs has answered for a later run.
  return is_stopped and not answer.about(facts, recorded_answer(other)) and not ignoring_mark(other):read()
end

--- The answers of a resume about further runs, which the journal lacks: it has one only once the run has passed a host.
--- The next command must repeat them. That of a new run repeats all its options.
---@param other others.RecordedRun
---@return string[]
local function unused_answers(other)
  return text.map(run.resuming and run.options.if_locked or {}, function(word)
    local id = word:match("^%a+:([%w-]+)$")
    return id and id ~= other.id and not notes.meets(id):read() and word
  end)
end

---@param record others.HostRecord
---@param other others.RecordedRun
local function ask(record, other)
  if run.aborted then error(run.aborted, 0) end
  local facts, situation = facts_of(record, other), unfinished.describe(other, record.host)
  local choice, reason = answer.about(facts, recorded_answer(other), { situation = situation, meanings = MEANINGS })
  if choice then
    notes.meets(other.id):append { answer = choice }
    return
  end
  local offers = not facts.no_replacement and text.map(answer.valid(facts), function(valid)
    local words = text.append(unused_answers(other), { valid .. ":" .. other.id })
    return { purpose = MEANINGS[valid], options = "--if-locked " .. table.concat(words, " --if-locked ") }
  end) or nil
  local advice = offers and "It may still be running; ask its operator, or choose an answer"
    or not reason and facts.no_replacement:gsub("^i", "I")
  run.abort(native.new_error("procedure.refused", text.join("\n", text.join(". ", situation, advice), reason,
    unfinished.takeover(other)), { detail = { offers = offers } }))
end

--- Warns of each unfinished foreign run once, and ends the records of those that this run replaces.
---@param record others.HostRecord
function foreign_runs.pass(record)
  if run.mode ~= "run" or not record.runs then return end
  look_elsewhere(record)
  for _, other in ipairs(record.runs.list) do
    if is_unfinished_and_foreign(other) then
      local choice = answer.about(facts_of(record, other), recorded_answer(other))
      local replaces, mark = choice == "replace", notes.passes(other.id)
      if choice and choice ~= recorded_answer(other) then notes.meets(other.id):append { answer = choice } end
      if not mark:read() then
        mark:set()
        native.warn(("%s; this run %s it"):format(unfinished.describe(other, record.host),
          replaces and "replaces" or "works beside"))
      end
      if replaces then record:end_other(other, other.blocks) end
    end
  end
end

--- Ends the whole run if another one in this record is in its way. An unused claim is withdrawn first: the other runs
--- must not stop for one that only waits for its operator.
---@param record others.HostRecord  as it was just read
---@return boolean  false: the operator has just answered, so the record must be read again
function foreign_runs.allow(record)
  if not record.runs then return true end
  local refusal = foreign_runs.plan_refusal { record } or foreign_runs.refusal { record }
  if not refusal then look_elsewhere(record) end
  local in_way = text.map(record.runs.list, function(other) return needs_answer(record, other) and other end)
  if not refusal and not in_way[1] then
    foreign_runs.pass(record)
    return true
  end
  if record.unused_claim then record:withdraw() end
  if refusal then run.abort(refusal) end
  for _, other in ipairs(in_way) do answer.in_turn(ask, record, other) end
  return false
end

return foreign_runs
