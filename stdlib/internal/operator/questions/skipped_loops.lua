-- A skipped host does not lag behind the others by two loops, and is skipped only where a resume can do its work later.
local native = ...

local command = native.internal("operator/command")
local doubt = native.internal("operator/questions/doubt")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")

local skipped_loops = {}

---@param message string
local function refuse(message) run.abort(native.new_error("procedure.refused", message)) end

--- Each loop may be a phase that works only with the one before it: first all trust the new CA, then all use it.
---@param path string
---@param hosts string[]  the skipped ones
---@param situation string
---@param safe_command string  after their repair
---@return procedure.Asked
local function question_about(path, hosts, situation, safe_command)
  local names = table.concat(hosts, ", ")
  return doubt.about("skipped", { path = path, subject = hosts[2] and names, choices = { "continue" },
    text = ("%s the other hosts may no longer work with %s. The safe way is to repair %s, and then: %s\n")
      :format(situation, names, names, safe_command), in_tests = "continue" })
end

---@param hosts string[]  of the loop that is about to begin
local function confirm_next_loop(hosts)
  local lines, path = {}, frames.path(hosts[1])
  for i, host in ipairs(hosts) do lines[i] = ('%s has not finished "%s".\n'):format(host, skips.lags_since[host]) end
  table.insert(lines, ('The next loop would leave out "%s" too, and then'):format(path))
  doubt.halt(question_about(path, hosts, table.concat(lines), command.plain("resume", run.id)))
end

--- Refuses or asks before the first item of a fan-out begins, if one of them must not be skipped.
---@param list any[]
function skipped_loops.check_items(list)
  local frame, lagging = frames.current(), {}
  for _, item in ipairs(list) do
    local name = native.internal("fan_out").item_name(item)
    if skips.hosts[name] and frame.forbid_skips then refuse(skips.forbidden_text(frame.forbid_skips)) end
    local try = skips.hosts[name] and skips.open_try(frame, native.reopened_within(frames.path(name))[1] ~= nil)
    if try then
      refuse(('%s cannot be skipped inside the ctx:try "%s", because no resume could do its work later. Repair the'
        .. " host, or roll back with --skip-host"):format(name, try))
    end
    lagging[#lagging + 1] = skips.lags_since[name] and not skips.finished_items[frames.path(name)] and name or nil
  end
  if lagging[1] and not frames.replaying_for_cleanup() then confirm_next_loop(lagging) end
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
function skipped_loops.rollback_question(entries)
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
  table.insert(lines, "After their rollback,")
  -- The name differs from that of a resume's question, whose answer must not count here.
  return question_about(step_kind.undo_of(latest[hosts[1]]), hosts, table.concat(lines),
    command.line(command.rollback(run.id)))
end

return skipped_loops
