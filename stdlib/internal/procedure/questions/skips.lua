-- --skip-host and --skip-step: work that the operator leaves out. It stays pending, and the run ends as partial.
local native = ...

local notes = native.internal("procedure/records/notes")
local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")
local replay = native.internal("procedure/past/replay")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@class procedure.SkippedItem
---@field path string
---@field host string
---@field loop string  the path of the group that has its loop

local skips = {
  ---@type table<string, true?>
  hosts = {},
  ---@type table<string, true?>  by the path of the step, without "undo: "
  steps = {},
  ---@type procedure.SkippedItem[]  the items that this process has left out
  items = {},
  ---@type table<string, true?>  the paths of the recorded steps in them
  steps_of_items = {},
  ---@type table<string, true?>  the paths that were pending when this process began
  pending_before = {},
  ---@type table<string, true?>  the paths of the items whose function has returned in an earlier process
  finished_items = {},
  has_pending = false,
}

---@param message string
local function refuse(message) run.abort(native.new_error("procedure.refused", message)) end

---@param reason string  the `forbid_skips` of a procedure
---@return string
function skips.forbidden_text(reason) return "the procedure allows no skips: " .. reason .. ". Nothing was skipped" end

--- A `try` records its outcome, so no resume would do the pending work in it.
---@param frame table?
---@param is_reopened boolean?  the item has work although the `try` has ended
---@return string?  the path of the `try`
local function open_try(frame, is_reopened)
  while frame and not (frame.caught and (is_reopened or not frame.settled)) do frame = frame.parent end
  return run.mode == "run" and frame and frame.path or nil
end

--- The skipped hosts -> the first item that they have not finished.
---@type table<string, string?>
local lags_since = {}

--- Each loop may be a phase that works only with the one before it: first all trust the new CA, then all use it.
---@param hosts string[]  of the loop that is about to begin
local function confirm_next_loop(hosts)
  local lines, path = {}, frames.path(hosts[1])
  for i, host in ipairs(hosts) do lines[i] = ('%s has not finished "%s".\n'):format(host, lags_since[host]) end
  local names = table.concat(hosts, ", ")
  native.internal("procedure/questions/doubt").halt { path = path,
    key = ("%s (next loop)@%s"):format(path, native.sha256(names):sub(1, 4)),
    text = ('%sThe next loop would leave out "%s" too, and the other hosts may then no longer work with %s. The safe'
      .. " way is to repair %s, and then: %s\n"):format(table.concat(lines), path, names, names,
      native.internal("history/command").plain("resume", run.id)),
    choices = { "continue" }, in_tests = "continue",
    meanings = { continue = ("the other hosts may be two loops ahead of %s"):format(names) } }
end

--- Refuses or asks before the first item of a fan-out begins, if one of them must not be skipped.
---@param list any[]
function skips.check_items(list)
  local frame, lagging = frames.current(), {}
  for _, item in ipairs(next(skips.hosts) and list or {}) do
    local name = native.internal("fan_out").item_name(item)
    if skips.hosts[name] and frame.forbid_skips then refuse(skips.forbidden_text(frame.forbid_skips)) end
    local try = skips.hosts[name] and open_try(frame, native.reopened_within(frames.path(name))[1] ~= nil)
    if try then
      refuse(('%s cannot be skipped inside the ctx:try "%s", because no resume could do its work later. Repair the'
        .. " host, or roll back with --skip-host"):format(name, try))
    end
    lagging[#lagging + 1] = lags_since[name] and not skips.finished_items[frames.path(name)] and name or nil
  end
  if lagging[1] and not frames.replaying_for_cleanup() then confirm_next_loop(lagging) end
end

--- The skipped items that a rollback leaves pending, in the order of the script.
---@return procedure.SkippedItem[]
function skips.items_to_undo()
  return text.map(skips.items, function(item)
    local prefix = item.path .. "/"
    local has_cleanup = text.map(native.owed_cleanups(), function(path) return text.starts(path, prefix) end)[1]
    local has_open_undo = text.find(native.recorded_steps(step_kind.undo_of(prefix)), false, "finished")
    return (has_cleanup or has_open_undo or replay.steps_with_work(prefix)[1]) and item
  end)
end

---@param entries procedure.Undo[]
---@return table<string, true?>  the loops in which they undo a step
local function loops_of(entries)
  local loops = {}
  for _, entry in ipairs(entries) do
    local frame = not entry.block_action and entry.frame
    while frame do
      if frame.is_item then loops[frame.parent.path] = true end
      frame = frame.parent
    end
  end
  return loops
end

--- The question of a rollback that would take the other hosts two loops away from a skipped one; nil: it would not.
---@param entries procedure.Undo[]
---@return procedure.Asked?
function skips.rollback_question(entries)
  local items, loops = skips.items_to_undo(), loops_of(entries)
  local latest, is_named, hosts, lines = {}, {}, {}, {}
  for i = #items, 1, -1 do
    local item = items[i]
    local kept = latest[item.host]
    if kept and loops[item.loop] and not is_named[item.host] then
      is_named[item.host], hosts[#hosts + 1] = true, item.host
      lines[#lines + 1] = ('%s would keep "%s", and "%s" of an earlier loop too.\n'):format(item.host, kept, item.path)
    end
    latest[item.host] = kept or item.path
  end
  if not hosts[1] then return nil end
  local names, path = table.concat(hosts, ", "), latest[hosts[1]] .. " (earlier loop)"
  local command = native.internal("history/command")
  return { path = path, key = ("%s@%s"):format(path, native.sha256(names):sub(1, 4)),
    text = ("%sAfter their rollback, the other hosts may no longer work with %s. The safe way is to repair %s, and"
      .. " then: %s\n"):format(table.concat(lines), names, names, command.line(command.rollback(run.id))),
    choices = { "continue" }, in_tests = "continue",
    meanings = { continue = ("the other hosts may be two loops behind %s"):format(names) } }
end

--- True if undos of this run may run, or have run, in another order than that of their steps.
---@return boolean
function skips.has_skipped_undos()
  return (next(skips.hosts) or next(skips.steps) or notes.undos_skipped():read()) ~= nil
end

--- Call it when a rollback continues without an undo, which may then run later.
function skips.note_changed_order()
  if notes.undos_skipped():read() then return end
  notes.undos_skipped():set(true)
end

---@param path string  of an item, or "undo: " and the path of an item or step
---@param host string?
function skips.add_pending(path, host)
  skips.has_pending = true
  if run.mode == "rollback" then skips.note_changed_order() end
  native.append("skip", { path = path, host = host, by = native.person() }, true)
end

--- What the script sees of an item that a process has skipped on its way forward; nil: none has.
---@param path string
---@return table?
function skips.error_of(path)
  return notes.skipped_item(path):read() and native.new_error("procedure.skipped", "skipped with --skip-host")
end

--- A replay does not need an item that was skipped before its first step, and its host may still be down.
---@param path string
---@param name string
---@return boolean
function skips.leaves_out_item(path, name)
  return skips.hosts[name] or run.mode == "settle" and skips.pending_before[path]
    and not native.has_steps_within(path) and not replay.expects_within(path) or false
end

---@param path string  of an item
---@return boolean
local function has_forward_work(path)
  for _, cleanup in ipairs(native.owed_cleanups()) do
    if cleanup:sub(1, #path + 1) == path .. "/" then return true end
  end
  return native.reopened_within(path)[1] ~= nil
end

--- Later steps and their undos may need what a finished item has returned or stored. So its function runs on the values
--- of the journal, with every call to a server refused.
---@param frame table
---@param fn function
---@return boolean has_returned
---@return any value
local function replay_offline(frame, fn)
  if not skips.finished_items[frame.path] or run.mode == "run" and has_forward_work(frame.path) then return false end
  frame.is_left_out, frame.uses = true, {}
  local ok, value = native.pcall(frames.scoped, { uses = {} }, fn)
  frame.is_left_out = nil
  if not ok and native.is_stop(value) and not frames.is_unwinding(value) then error(value, 0) end
  return ok and not frame.incomplete, value
end

--- Runs in the frame of an item. It raises, unless the item was finished and its result is known.
---@param host string
---@param fn function  that of the item, with its arguments
---@return any
function skips.leave_out_item(host, fn)
  local frame = frames.current()
  table.insert(skips.items, { path = frame.path, host = host, loop = frame.parent.path })
  native.visit_within(frame.path)
  for _, step in ipairs(native.recorded_steps(frame.path .. "/")) do
    skips.steps_of_items[step.path] = true
    frames.notify_handlers(step.path)
    replay.reach("step", step.path)
  end
  local has_returned, value = replay_offline(frame, fn)
  if has_returned then return value end
  if frames.replaying_for_cleanup() then frames.unwind(frame.path) end
  skips.add_pending(frame.path, host)
  if not skips.finished_items[frame.path] then lags_since[host] = lags_since[host] or frame.path end
  notes.skipped_item(frame.path):record_value(true)
  error(skips.error_of(frame.path), 0)
end

--- Skipping would not help against these errors: the next item or step would have them, too.
local OF_WHOLE_RUN = { answer = true, usage = true, gate = true, journal = true }

--- True if the inventory shows that the error is from another machine, such as the host's load balancer.
---@param host string
---@param target string?  of the error
---@return boolean
local function is_other_machine(host, target)
  local known = target and native.chosen_inventory() and native.internal("inventory/chosen").by_name()[host]
  return known and target and not (target:find(known.address, 1, true) or target:find(host, 1, true)) or false
end

--- The errors of a check.
local OF_CHECK = { ["procedure.require"] = true, ["procedure.goal"] = true }

--- True if the item has sent a change, so that it may be the reason why a check is false.
---@param frame table
---@return boolean
local function has_changed_host(frame)
  while frame.parent and frame.parent.item_host do frame = frame.parent end
  for _, step in ipairs(native.recorded_steps(frame.path .. "/")) do
    if step.changed then return true end
  end
  return false
end

--- False if the cause may be elsewhere, so that the next host would meet it, too: "the other servers are healthy".
---@param frame table
---@param host string
---@param failure table
---@return boolean
local function is_own_failure(frame, host, failure)
  local code = failure.code
  if code == "procedure.guard" then return false end
  if OF_CHECK[code] then return has_changed_host(frame) end
  return not ((code:find("%.unreachable$") or code:find("^ssh%.")) and is_other_machine(host, failure.target))
end

---@param frame table
---@return boolean
function skips.may_skip(frame) return not frame.forbid_skips and not open_try(frame, true) end

--- Records the skips that would go round a failure, so that the last lines and `show` can offer them.
---@param frame table  in which it happened
---@param failure any
---@param step string?  the path of the step whose undo cannot be done
function skips.offer(frame, failure, step)
  if native.is_stop(failure) or not skips.may_skip(frame) then return end
  local code = native.to_error(failure).code
  if OF_WHOLE_RUN[code:match("^[^.]*")] then return end
  local is_down = code:find("%.unreachable$") or code == "ssh.lost"
  local host = frame.item_host or is_down and frame.item or nil
  if host and not is_own_failure(frame, host, native.to_error(failure)) then host = nil end
  -- The other undos of a host that is down would fail, too.
  if host and is_down then step = nil end
  if host or step then native.append("skippable", { host = host, step = step }, true) end
end

--- Warns of each host that the procedure had no item for.
function skips.report_unused()
  local used = {}
  for _, item in ipairs(skips.items) do used[item.host] = true end
  for _, host in ipairs(not run.fleet and not run.shard and run.options.skip_hosts or {}) do
    if not used[host] then
      native.warn(("--skip-host %s has skipped nothing: the run reached no item of ctx:each or ctx:rolling with this"
        .. " name"):format(host))
    end
  end
end

return skips
