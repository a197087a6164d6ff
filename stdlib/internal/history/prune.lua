-- Deletes the journals and backups of old runs, for `opshost runs --prune TIME` and for a project's retention. The
-- latest run of a procedure on a host stays, because `ctx:last` reads it: without it nothing could start again what it
-- stopped. A journal goes last, because only it says where the backups are.
local native = ...

local filter = native.internal("history/filter")
local index = native.internal("journal/index")
local list = native.internal("history/list")
local text = native.internal("front/text")

local FAILED, ANSWER_NEEDED, REFUSED, PLAN_HAS_CHANGES = 1, 3, 5, 10
--- Each of these runs takes a file descriptor.
local BATCH = 200

--- Before its first change, such a run does not count as unfinished.
local WAITING = { ["waiting for an answer"] = true, paused = true }

--- Why a run stays, for one run and for several.
local REASONS = {
  { "unfinished", "is not finished", "are not finished" },
  { "cleanup", "has a pending clean-up", "have a pending clean-up" },
  { "waiting", "is waiting for an answer or paused", "are waiting for an answer or paused" },
  { "later", "may be in the way of an unfinished run", "may be in the way of an unfinished run" },
  { "busy", "is in progress", "are in progress" },
  { "latest", "is the latest of its procedure on a host, which ctx:last may need",
    "are the latest of their procedure on a host, which ctx:last may need" },
  { "damaged", "cannot be read", "cannot be read" },
}

---@class history.OldRun: history.Folder
---@field last_time string
---@field leftovers ensure.Leftover[]?
---@field is_compared boolean?  the resume of an unfinished run compares its changes
---@field shown any  what the caller needs to list it

---@class history.PruneOptions
---@field containers boolean?  also delete the containers that the runs have replaced
---@field leave_behind boolean?  delete a run although something of it remains on a host

local prune = {}

--- A resume compares the runs that have made changes since its run began, so their journals must stay.
---@return string?  the order time at which the oldest unfinished procedure run began, of any project
local function oldest_open_time()
  local query = { with = { "unfinished" }, without = { "script" }, oldest_first = true, is_for_later_changes = true }
  for folder in index.each(query) do
    local run = index.summary(folder)
    if run and run.unfinished then return run.start.order_time end
  end
end

---@param run history.Summary
---@return string?  why it stays
---@return ensure.Leftover[]?  otherwise what its ready steps have kept
local function inspect(run)
  if run.unfinished then return #run.owed > 0 and "cleanup" or "unfinished" end
  if run.process then return "busy" end
  if not run.folder.is_changing then
    -- The index misses a resume by an older opshost for up to a day. Until then, the run may be the latest.
    local footprint = native.run_footprint(run.folder, "")
    return (footprint.changes[1] or footprint.by_hand) and "latest" or nil
  end
  if native.is_run_busy(run.folder) then return "busy" end
  -- The summary has read only the ends of the journal.
  local whole = native.read_run(run.folder, 0)
  if whole.unfinished then return "unfinished" end
  return nil, native.internal("ensure/paths/prune").of_run(whole)
end

---@param next_folder fun(): history.Folder?
---@param is_old fun(run: history.Summary): boolean
---@param show (fun(run: history.Summary): any)?
---@param with_waiting boolean?  the operator has named their state
---@return history.OldRun[]  those that can be deleted
---@return table<string, integer>  the number of the other old runs, by their reason
function prune.choose(next_folder, is_old, show, with_waiting)
  local runs, staying, open_since = {}, {}, oldest_open_time()
  local function keep(reason) staying[reason] = (staying[reason] or 0) + 1 end
  staying.damaged = list.each(next_folder, function(run)
    if not is_old(run) then return end
    if WAITING[run.state] and not run.unfinished and not with_waiting then return keep("waiting") end
    local reason, kept = inspect(run)
    if reason then return keep(reason) end
    runs[#runs + 1] = { id = run.folder.id, path = run.folder.path, is_changing = run.folder.is_changing,
      last_time = run.last_time, leftovers = kept, shown = show and show(run),
      is_compared = open_since and run.last_order_time > open_since and run.start.script ~= true }
  end)
  local changing, is_needed = text.map(runs, function(run) return run.is_changing and run end), {}
  local folders = text.map(changing, function(run) return { id = run.id, path = run.path } end)
  for i, answer in ipairs(folders[1] and native.latest_runs(folders) or {}) do
    local reason = answer == true and "latest" or answer and "damaged" or changing[i].is_compared and "later"
    is_needed[changing[i]] = reason
    if reason then keep(reason) end
  end
  return text.map(runs, function(run) return not is_needed[run] and run end), staying
end

---@param batch history.OldRun[]
---@param cleaner ensure.Cleaner
---@param options history.PruneOptions
---@param result { deleted: table<history.OldRun, true>, failed: integer }
local function delete_batch(batch, cleaner, options, result)
  local ok, others = native.pcall(native.hold_runs, text.map(batch, function(run)
    return { id = run.id, path = run.path, last_time = run.last_time }
  end))
  if not ok then
    if native.is_stop(others) or not native.is_error(others) then error(others, 0) end
    -- One run that cannot be read or locked must not keep the others.
    for _, run in ipairs(batch[2] and batch or {}) do delete_batch({ run }, cleaner, options, result) end
    if batch[2] then return end
    result.failed = result.failed + 1
    native.warn(others.message)
    return
  end
  local held = text.map(batch, function(run)
    if not text.find(others, run.id) then return run end
    if native.path_exists(run.path) then native.warn("the run " .. run.id .. " is in use again, and is kept") end
  end)
  local has_remains = cleaner:delete(held)
  local going = text.map(held, function(run) return (options.leave_behind or not has_remains[run]) and run end)
  native.remove_runs(text.map(going, function(run) return run.id end))
  for _, run in ipairs(going) do result.deleted[run] = true end
  result.failed = result.failed + #held - #going
end

--- Warns of everything that it cannot delete.
---@param runs history.OldRun[]
---@param options history.PruneOptions
---@return history.OldRun[] deleted
---@return integer failed  the number of runs that stay because of a failure
function prune.delete(runs, options)
  local cleaner = native.internal("ensure/paths/prune").cleaner(runs, options.containers)
  local result = { deleted = {}, failed = 0 }
  for first = 1, #runs, BATCH do
    delete_batch({ unpack(runs, first, math.min(first + BATCH - 1, #runs)) }, cleaner, options, result)
  end
  index.latest()  -- updates the index now, and not in somebody's next resume
  return text.map(runs, function(run) return result.deleted[run] and run end), result.failed
end

---@param runs history.OldRun[]
---@return any[]
local function shown(runs) return text.map(runs, function(run) return run.shown end) end

---@param runs history.OldRun[]
---@param staying table<string, integer>
---@param options table
---@return string
local function overview(runs, staying, options)
  local reasons = text.map(REASONS, function(reason)
    local count = staying[reason[1]] or 0
    return count > 0 and count .. " " .. reason[count == 1 and 2 or 3]
  end)
  local replacing = #text.map(runs, function(run) return text.find(run.leftovers or {}, "container", "kind") end)
  return (#runs > 0 and list.table(shown(runs)) or "no runs to delete\n")
    .. (#reasons > 0 and "Other old runs are kept: " .. table.concat(reasons, ", ") .. ".\n" or "")
    .. (replacing == 0 and "" or ("The stopped containers that %s kept for a rollback %s.\n"):format(
      text.counted(replacing, "run"), options.containers and "are deleted, too" or "stay; --containers deletes them"))
end

--- `opshost runs --prune`.
---@param options table
---@param matches fun(run: history.Summary): boolean
---@return integer  the exit code
function prune.command(options, matches)
  local ambiguity = native.internal("front/ambiguous_age")(options.prune)
  if ambiguity then text.fail("usage.option", "--prune %s", ambiguity) end
  local before = filter.time("--prune", options.prune)
  local runs, staying = prune.choose(index.each { is_for_later_changes = true },
    function(run) return run.last_time < before and matches(run) end, options.json and list.json or list.row,
    options.state ~= nil)
  local function write_json(listed) native.write("[" .. table.concat(shown(listed), ",") .. "]\n") end
  local deletes_now = options.yes and not options.plan and #runs > 0
  if not options.json then native.write(overview(runs, staying, options)) end
  if options.json and not deletes_now then write_json(runs) end
  if #runs == 0 then return 0 end
  if options.plan then return PLAN_HAS_CHANGES end
  local what = text.counted(#runs, "run")
  local answer = options.yes or native.ask_yes_or_no("Delete " .. what .. " for good?")
  if not answer then
    native.say(answer == false and "nothing was deleted\n"
      or "opshost: there is no terminal to confirm this; nothing was deleted. Delete " .. what .. " with --yes\n")
    return answer == false and REFUSED or ANSWER_NEEDED
  end
  local deleted, failed = prune.delete(runs, options)
  if options.json and deletes_now then write_json(deleted) end
  if not options.json then native.write("deleted " .. text.counted(#deleted, "run") .. "\n") end
  if failed == 0 then return 0 end
  native.say(("opshost: %s could not be deleted. Correct the errors above, and repeat this command. If a host is gone"
    .. " for good, add --leave-behind\n"):format(text.counted(failed, "run")))
  return FAILED
end

return prune
