-- The state of each host when a run has stopped, in a few lines also for hundreds of hosts.
local native = ...

local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local hosts = {}

local MOST_NAMED, MOST_FINE = 20, 8
local UNKNOWN = ", with an unknown result"
--- The first words of the states, in the order of the lines.
local ORDER = { "done", "rolled back", "failed", "waiting", "stopped", "partly", "skipped", "not" }

--- The steps below each of these names, in the order in which they began.
---@param run history.Run
---@param names string[]
---@return table<string, table[]>
local function steps_by_name(run, names)
  local steps = {}
  for _, name in ipairs(names) do steps[name] = {} end
  for _, step in ipairs(run.steps) do
    for i = 1, #step.own_parts - 1 do
      local own = not step_kind.is_cleanup(step.path) and steps[step.own_parts[i]]
      if own then
        own[#own + 1] = { step = step, name = table.concat(step.own_parts, "/", i + 1) }
        break
      end
    end
  end
  for _, own in pairs(steps) do table.sort(own, function(one, other) return one.step.begun < other.step.begun end) end
  return steps
end

--- 'failed at "migrate"'; nil: the host has no unfinished step.
---@param run history.Run
---@param own table[]
---@param of_undos boolean
---@return string?
local function open_state(run, own, of_undos)
  for i = #own, 1, -1 do
    local step = own[i].step
    if not step.finished and not step.given_up and step.is_undo == of_undos then
      local last, code = run.change[step.changes[#step.changes]], step.error and step.error.code
      local is_unknown = last and (not last.answered or last.error and last.error.maybe_applied)
      local has_failed = step.state == "failed" and code ~= "cancelled" and code ~= "interrupted"
      return ('%s at %s"%s"%s'):format(code == "answer.needed" and "waiting" or has_failed and "failed" or "stopped",
        of_undos and "the undo of " or "", own[i].name, is_unknown and UNKNOWN or "")
    end
  end
  return nil
end

--- The last outermost ctx:each or ctx:rolling of this process. That of a fleet has run in its shards.
---@param run history.Run
---@return history.Loop?
local function last_loop(run)
  if not run.start.fleet then return native.internal("operator/last_loop").loop end
  local done = {}
  for _, item in ipairs(run:records_of("item")) do done[item.path:match("[^/]*$")] = true end
  return { names = run.start.targets or {}, done = done, are_hosts = true }
end

---@param run history.Run
---@param failure ending.Error?
---@return string[] names
---@return table<string, string> states
---@return boolean? are_hosts
local function forward_states(run, failure)
  local loop, codes = last_loop(run), {}
  if not loop then return {}, {} end
  for _, item in ipairs(failure and failure.code == "group.failed" and (failure.detail or {}).items or {}) do
    codes[item.item] = item.code
  end
  local steps, states, is_open = steps_by_name(run, loop.names), {}, false
  for _, work in ipairs(run.pending) do states[work.host or ""] = "skipped" end
  -- An earlier process may have finished a host that this one has not reached.
  local was_done = {}
  for _, item in ipairs(run:records_of("item")) do was_done[item.path] = true end
  for _, name in ipairs(loop.names) do
    local own, code = steps[name], codes[name]
    local last = own[1] and (' after "%s"'):format(own[#own].name)
    states[name] = states[name] or loop.done[name] and "done" or open_state(run, own, false)
      or own[1] and own[#own].step.state == "failed" and ('failed at "%s"'):format(own[#own].name)
      or code == "answer.needed" and "waiting for an answer" or code and "failed" .. (last or "")
      or was_done[text.join("/", loop.path ~= "" and loop.path, name)] and "done"
      or last and "stopped" .. last or "not begun"
    is_open = is_open or states[name] ~= "done"
  end
  local are_hosts = loop.are_hosts or text.find(run.start.targets or {}, loop.names[1]) ~= nil
  -- A run that has stopped before its first host needs no list.
  local has_begun = next(codes) or text.map(loop.names, function(name) return steps[name][1] end)[1]
  return is_open and has_begun and loop.names or {}, states, are_hosts
end

---@param run history.Run
---@return string[] names  of the hosts that the run has changed
---@return table<string, string> states
---@return boolean are_hosts
local function rollback_states(run)
  local all = text.map(run:records_of("target"), function(one) return one.name end)
  local steps, states, is_left = steps_by_name(run, text.append(all, run.start.targets or {})), {}, {}
  for _, handler in ipairs(run.due_handlers) do is_left[handler] = true end
  for _, one in ipairs(run:not_restored()) do is_left[one.step or ""] = true end
  local names = text.map(text.unique(all), function(name)
    local undone, left = false, false
    for _, own in ipairs(steps[name]) do
      local step = own.step
      undone = undone or step.undone
      left = left or is_left[step.path] or step.changed and not (step.undone or step.is_undo or step.is_of_block)
    end
    states[name] = open_state(run, steps[name], true) or left and (undone and "partly rolled back" or "not rolled back")
      or undone and "rolled back" or nil
    return states[name] and name
  end)
  return names, states, true
end

--- Names every host with an unknown result, because somebody has to check each of them.
---@param state string
---@param names string[]
---@return string
local function line_of(state, names)
  local is_fine = state == "done" or state == "not begun" or state == "rolled back"
  local most = state:find(UNKNOWN, 1, true) and #names or is_fine and MOST_FINE or MOST_NAMED
  local shown = #names <= most and table.concat(names, ", ")
    or table.concat(names, ", ", 1, is_fine and 3 or most) .. ", ..., " .. names[#names]
  return ("  %s (%d): %s"):format(state, #names, shown)
end

--- Empty if the run has only one host, or has not stopped in the middle of its hosts.
---@param run history.Run
---@param failure ending.Error?
---@return string[]
function hosts.lines(run, failure)
  if run.rolled_back or not run.start then return {} end
  local names, states, are_hosts = (run.is_bound_to_rollback and rollback_states or forward_states)(run, failure)
  if #names < 2 then return {} end
  local by_state, lines = {}, { are_hosts and "Hosts:" or "Items:" }
  for _, name in ipairs(names) do by_state[states[name]] = text.append(by_state[states[name]] or {}, { name }) end
  for _, start in ipairs(ORDER) do
    for _, state in ipairs(text.keys(by_state)) do
      lines[#lines + 1] = text.starts(state, start) and line_of(state, by_state[state]) or nil
    end
  end
  return lines
end

return hosts
