-- Compares the journal of a run that another machine had last with the records on its hosts. That machine may have
-- continued the run without its copy, and a takeover would then repeat its changes.
local native = ...

local command = native.internal("operator/command")
local Run = native.internal("journal/run")
local record_setup = native.internal("locks/other_runs/record_setup")
local text = native.internal("front/text")

--- The records that the journal knows, and those of the hosts that the run has yet to reach.
---@param run history.Run
---@return others.HostRecord[]
---@return boolean is_complete  false: a host has no known login
local function records_of(run)
  native.globals.require("ssh")
  local HostRecord = native.internal("locks/other_runs/host_record")
  local records, is_complete = HostRecord.of_journal(run), true
  local file_key = native.internal("locks/other_runs/record_file").key_of(run.start.procedure)
  for _, host in ipairs(run.start.targets) do
    if not text.find(records, host, "host") then
      local handle, account = native.internal("locks/other_runs/connect")(host)
      local record = handle and HostRecord.new({ key = host, host = host, account = account }, file_key)
      if record then record:use(handle) end
      records[#records + 1], is_complete = record, is_complete and record ~= nil
    end
  end
  return records, is_complete
end

--- The first entry that shows work which the journal lacks. Entries of 0.8.0 name no session.
---@param run history.Run
---@param entries others.Entry[]  of this run in one record
---@return others.Entry?
local function unknown_entry(run, entries)
  local is_known, has_reached, processes = {}, {}, {}
  for _, session in ipairs(run.sessions) do
    is_known[record_setup.session_of(session)], has_reached[(session.result or {}).state or ""] = true, true
  end
  return text.first(entries, function(entry)
    processes[entry.process] = true
    if entry.session and not is_known[entry.session] then return entry end
    if entry.session and not run.start.copy_is_optional then return nil end
    local has_ended = entry.state == "ended" and not has_reached.done
      or entry.state == "rolled back" and not has_reached.rolled_back and text.find(run.changes, true, "sent")
    return (has_ended or #text.keys(processes) > #run.sessions) and entry
  end)
end

--- True if each process that has changed the host has an entry. Otherwise one had another account, or was of 0.8.0.
---@param run history.Run
---@param host string
---@param entries others.Entry[]  of this run in the host's records
---@return boolean
local function has_all_sessions(run, host, entries)
  return not text.any(run.changes, function(change)
    local has_arrived = change.host == host and change.answered and change.sent
    local is_announced = has_arrived and not native.internal("step_kind").is_cleanup(change.step)
    return is_announced and not text.find(entries, record_setup.session_at(run, change.record), "session")
  end)
end

---@param run history.Run
---@param host string
---@param entry others.Entry  that the journal lacks
local function refuse(run, host, entry)
  local lines = {
    ("the copy of the journal of the run %s is out of date: the record on %s shows that %s on %s has continued that run"
      .. " (%s, %s)."):format(run.id, host, entry.user, entry.machine, entry.state, entry.time),
    "If it has ended, or that machine is lost, free its hosts: " .. command.line(command.abandon(run.id)),
    "Otherwise continue it there. A takeover would repeat changes, so nothing was changed",
  }
  error(native.new_error("procedure.refused", table.concat(lines, "\n"),
    { detail = { is_outdated_copy = true, internal = { hints = { advice = "" } } } }), 0)
end

--- Raises if a host knows more of the run. True: the run is done, or all its hosts confirm its journal.
---@param folder history.Folder
---@return boolean
return function(folder)
  local run = Run.read(folder)
  local is_done = run.state == "done"
  if not (run.start.uses or {}).ssh or run.start.uses.ssh == "observe" or not record_setup.is_on() then
    return is_done
  end
  local records, is_confirmed = records_of(run)
  -- A run whose copy is optional leaves it without a new session.
  is_confirmed = is_confirmed and records[1] ~= nil and not run.start.copy_is_optional
  native.internal("locks/other_runs/host_record").in_parallel(records, function(record)
    record:read(native.internal("locks/other_runs/record_file").SHORT_WAIT)
    record:release()
  end)
  local has_entry, by_host = false, {}
  for _, record in ipairs(records) do
    local all = text.map(record.runs and record.runs.reading.entries or {}, function(entry)
      return entry.run == run.id and entry
    end)
    local entries = text.map(all, function(entry) return not entry.ended_by and entry end)
    local unknown = unknown_entry(run, entries)
    if unknown then refuse(run, record.host, unknown) end
    -- Somebody may have abandoned or replaced the run while its copy was down.
    local is_given_up = all[1] and all[#all].ended_by
    has_entry, by_host[record.host] = has_entry or entries[1] ~= nil, text.append(by_host[record.host] or {}, entries)
    is_confirmed = is_confirmed and record.runs ~= nil and not is_given_up
  end
  for host, entries in pairs(by_host) do is_confirmed = is_confirmed and has_all_sessions(run, host, entries) end
  -- Empty records prove something only for the account in which the run would have written.
  local who = run.sessions[#run.sessions].first.who or {}
  local is_untouched = not run.changes[1] and (who.sudo_user or who.user) == native.person()
  is_confirmed = is_confirmed and (has_entry or is_untouched)
  return is_done or is_confirmed
end
