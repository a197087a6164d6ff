-- --skip-host and --skip-step: work that the operator leaves out. It stays pending, and the run ends as partial.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local replay = native.internal("process/replay")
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
  ---@type table<string, string?>  the skipped hosts -> the first item that they have not finished
  lags_since = {},
  has_pending = false,
  --- True if a loop has ended without a host, so that the script may act on its incomplete result.
  has_ended_loop = false,
}

---@param reason string  the `forbid_skips` of a procedure
---@return string
function skips.forbidden_text(reason) return "the procedure allows no skips: " .. reason .. ". Nothing was skipped" end

--- A `try` records its outcome, so no resume would do the pending work in it.
---@param frame table?
---@param is_reopened boolean?  the item has work although the `try` has ended
---@return string?  the path of the `try`
function skips.open_try(frame, is_reopened)
  while frame and not (frame.caught and (is_reopened or not frame.settled)) do frame = frame.parent end
  return run.mode == "run" and frame and frame.path or nil
end

---@param path string  of an item
---@return boolean
local function owes_cleanup(path)
  return text.map(native.owed_cleanups(), function(cleanup) return text.starts(cleanup, path .. "/") end)[1] ~= nil
end

--- The skipped items that a rollback leaves pending, in the order of the script.
---@return procedure.SkippedItem[]
function skips.items_to_undo()
  return text.map(skips.items, function(item)
    local prefix = item.path .. "/"
    local has_open_undo = text.find(native.recorded_steps(step_kind.undo_of(prefix)), false, "finished")
    return (owes_cleanup(item.path) or has_open_undo or replay.steps_with_work(prefix)[1]) and item
  end)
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

--- Later steps and their undos may need what a finished item has returned or stored. So its function runs on the values
--- of the journal, with every call to a server refused.
---@param frame table
---@param fn function
---@return boolean has_returned
---@return any value
local function replay_offline(frame, fn)
  if not skips.finished_items[frame.path] then return false end
  if run.mode == "run" and (owes_cleanup(frame.path) or native.reopened_within(frame.path)[1]) then return false end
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
  if not skips.finished_items[frame.path] then skips.lags_since[host] = skips.lags_since[host] or frame.path end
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
  return text.find(native.recorded_steps(frame.path .. "/"), true, "changed") ~= nil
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
function skips.may_skip(frame) return not frame.forbid_skips and not skips.open_try(frame, true) end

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
