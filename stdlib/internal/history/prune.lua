-- opshost runs --prune TIME: deletes the journals and backups of runs that ended before that time. The latest run of a
-- procedure on a host stays, because `ctx:last` reads it: without it nothing could start again what it stopped.
local native = ...

local filter = native.internal("history/filter")
local list = native.internal("history/list")
local text = native.internal("front/text")

local ANSWER_NEEDED, REFUSED, PLAN_HAS_CHANGES = 3, 5, 10

--- Why a run stays, for one run and for several.
local REASONS = {
  { "unfinished", "is not finished", "are not finished" },
  { "cleanup", "has a pending clean-up", "have a pending clean-up" },
  { "busy", "is in progress", "are in progress" },
  { "latest", "is the latest of its procedure on a host, which ctx:last may need",
    "are the latest of their procedure on a host, which ctx:last may need" },
  { "damaged", "cannot be read", "cannot be read" },
}

---@param run history.Summary
---@return string?  why it stays
---@return table[]?  otherwise the backups of its ready steps
local function inspect(run)
  if run.unfinished then return #run.owed > 0 and "cleanup" or "unfinished" end
  if native.is_run_busy(run.folder) then return "busy" end
  -- The summary has read only the ends of the journal.
  local whole = native.read_run(run.folder, 0)
  if whole.unfinished then return "unfinished" end
  return nil, text.map(whole.records, function(record)
    return record.k == "fact" and not record.shard and record.path:find("/ops%.ensure backup$")
      and native.stored_value(run.folder.path, record.value)
  end)
end

---@param runs history.Summary[]
---@param backups table<history.Summary, table[]>
---@param is_quiet boolean?
local function delete(runs, backups, is_quiet)
  local stayed, unused = native.remove_runs(text.map(runs, function(run)
    return { id = run.folder.id, path = run.folder.path, last_time = run.last_time }
  end)), {}
  for _, id in ipairs(stayed) do native.warn("the run " .. id .. " was resumed in the meantime, and is kept") end
  if not is_quiet then native.write("deleted " .. text.counted(#runs - #stayed, "run") .. "\n") end
  for i = #runs, 1, -1 do
    if not text.find(stayed, runs[i].folder.id) then text.append(unused, backups[runs[i]]) end
  end
  if #unused > 0 then native.internal("ensure/prune")(unused) end
end

---@param options table
---@param matches fun(run: history.Summary): boolean
---@return integer?  the exit code
return function(options, matches)
  local before, folders = filter.time("--prune", options.prune), native.list_runs()
  local latest, runs, backups, staying = native.latest_runs(folders), {}, {}, {}
  staying.damaged = list.each(folders, function(run, i)
    if type(latest[i]) == "string" then text.fail("journal.damaged", "%s", latest[i]) end
    if run.last_time >= before or not matches(run) then return end
    local reason
    reason, backups[run] = inspect(run)
    reason = reason or latest[i] and "latest"
    if reason then staying[reason] = (staying[reason] or 0) + 1 else runs[#runs + 1] = run end
  end)
  local reasons = text.map(REASONS, function(reason)
    local count = staying[reason[1]] or 0
    return count > 0 and count .. " " .. reason[count == 1 and 2 or 3]
  end)
  native.write(options.json and list.json(runs) or (#runs > 0 and list.table(runs) or "no runs to delete\n")
    .. (#reasons > 0 and "Other old runs are kept: " .. table.concat(reasons, ", ") .. ".\n" or ""))
  if #runs == 0 then return 0 end
  if options.plan then return PLAN_HAS_CHANGES end
  local what = text.counted(#runs, "run")
  local answer = options.yes or native.ask_yes_or_no("Delete " .. what .. " for good?")
  if answer then return delete(runs, backups, options.json) end
  native.say(answer == false and "nothing was deleted\n"
    or "opshost: there is no terminal to confirm this; nothing was deleted. Delete " .. what .. " with --yes\n")
  return answer == false and REFUSED or ANSWER_NEEDED
end
