-- The lines of the plan page that are not changes: guards, preconditions, tasks, notes, and where the plan ends.
local native = ...

local failures = native.internal("plan/failures")
local text = native.internal("front/text")
local unknown_labels = native.internal("plan/unknown_labels")

local remarks = {}

--- The kinds of entries that get a line with their text, if no rule below takes them.
local NOTES = { note = true, cursor = true, directory = true, unchecked = true, unmet = true }

---@param model plan.Builder
---@param event plan.Event
---@param mark string
---@param label string
---@return plan.Line
local function add_check(model, event, mark, label)
  local line = { mark = mark, label = label, path = event.path, groups = event.groups, count = 0, call = "", below = {},
    kind = mark }
  model:append(line)
  return line
end

---@param model plan.Builder
---@param event plan.Event
local function begin_guard(model, event)
  local last = model.lines[#model.lines]
  -- A rollback enters a guard again for each undo.
  if last and last.mark == "]" and last.path == event.path and last.branch == model.branch then
    table.insert(model.guards, { line = table.remove(model.lines).start, is_used = true })
    return
  end
  local line = add_check(model, event, "[", "guard: " .. event.name)
  model.checks[event.path] = line
  table.insert(model.guards, { line = line })
end

---@param model plan.Builder
---@param event plan.Event
local function end_guard(model, event)
  -- Fibers of read-only functions may end their guards in any order.
  for i = #model.guards, 1, -1 do
    if model.guards[i].line.path == event.path then
      local guard = table.remove(model.guards, i)
      guard.line.is_dropped = not guard.is_used
      if guard.is_used then add_check(model, event, "]", "end of the guard").start = guard.line end
      return
    end
  end
end

---@param model plan.Builder
---@param event plan.Event
function remarks.add_event(model, event)
  if event.section then
    if model.is_ticket then native.internal("plan/ticket").add_event(model, event) end
  elseif event.check == "guard" then
    begin_guard(model, event)
  elseif event.check == "end of guard" then
    end_guard(model, event)
  elseif event.check == "max_fail" then
    add_check(model, event, "*", event.name)
  elseif event.check then
    model.checks[event.path] = add_check(model, event, "#",
      (event.check == "wait" and "waits until: " or "requires: ") .. event.name)
    if event.parts then model.checks[event.path].below = { " checks: " .. table.concat(event.parts, ", ") } end
  elseif event.branch ~= nil then
    model.branch = event.branch or nil
  end
end

--- The message of a failure, with its line in the script.
---@param model plan.Builder
---@param entry table
---@return string
local function failure_of(model, entry)
  local message = model.notes.failures[entry.text] or entry.text
  return text.join(": ", entry.at and not text.starts(message, entry.at) and entry.at, message)
end

--- Of the entries beside the changes, the page has only those that a reader must weigh.
---@param model plan.Builder
---@param entry table
function remarks.add(model, entry)
  local path, said = entry.path or "", entry.text or ""
  if entry.kind == "setting" then
    model.uses_setting[path] = true
    return
  end
  local groups, name = model:locate(path)
  local function add(mark, label, more)
    -- These lines are not below the name of a host.
    local group = (entry.kind == "unknown" or entry.kind == "manual") and name ~= path and groups[#groups]
    local line = { mark = mark, label = label, path = path, groups = groups, count = 0, call = "", kind = mark,
      detail = group and "(in " .. group .. ")" or nil,
      unplanned = entry.kind == "unknown" and model.plan.steps[path] or nil,
      below = text.map(text.lines(more or ""), function(one) return " " .. one end) }
    model:append(line)
    return line
  end
  local step = model.plan.steps[path] or {}
  if failures.take(model, path, name, entry) then return end
  if step.no_return then
    add("=", "======== POINT OF NO RETURN: " .. name .. " ========", step.no_return)
  elseif step.remains then
    table.insert(model.remaining, { label = name, target = groups[#groups] or "" })
  elseif step.doubt == said then
    -- The undo is planned all the same, so the page is complete.
    entry.kind = "doubt"
    table.insert(model.in_doubt, { label = name, target = groups[#groups] or "" })
  elseif entry.kind == "unknown" and step.is_refused then
    add("!", "obstacle: " .. name, failure_of(model, entry)).is_private = true
    entry.kind, model.has_refused_undo = "refused", true
    model.can_revert = model.can_revert or step.can_revert
  elseif entry.kind == "unknown" and model.notes.failures[said] then
    local what = model.notes.lua_errors[said] and "Lua error" or "it fails in the current state"
    add("?", text.join(": ", "not planned", name, what), failure_of(model, entry)).is_private = true
    model.has_failing_part = true
    model.shown_errors[said] = true
  elseif entry.kind == "unknown" then
    local read = unknown_labels.failed_read(said)
    local reason = read and ("the result of %s is not known before the run: an earlier step may create or change what"
      .. " it reads"):format(read) or said:match("[^\n]*")
    add("?", text.join(": ", name, "not planned from here, because " .. reason), said:match("\n(.*)"))
  elseif entry.kind == "batches" then
    add("*", name .. ": " .. said,
      model.diffs and "the saved plan allows any number of them, in which only numbers and bound values differ")
  elseif entry.kind == "manual" then
    add("!", "by hand: " .. name, text.find(model.plan.questions, path, "path").text)
  elseif entry.kind == "read" and path == "" or entry.kind == "stale value" then
    if not text.find(model.common_causes, entry.behind) then table.insert(model.common_causes, entry.behind) end
  elseif entry.kind == "read" then
    if model.plan.steps[path] and not model.listed[path] and entry.behind > 0 then
      table.insert(model.unchanged, { label = text.join(" ", name, groups[1] and "(in " .. groups[#groups] .. ")") })
    end
  elseif entry.kind == "assumed" then
    table.insert(model.assumed, name)
  elseif entry.kind == "unmet" and model.checks[path] then
    model.checks[path].detail = "(not true yet)"
  elseif entry.kind == "directory" and (model.lines[#model.lines] or {}).path == path then
    local line = model.lines[#model.lines]
    line.detail = text.join(" ", line.detail, "(" .. said .. ")")
  elseif entry.kind == "download" then
    local line = add(entry.replaces and "~" or "+", step.title or step.name or said)
    line.target, line.is_download, line.detail = "this machine", true, step.name and said
  elseif NOTES[entry.kind] and not entry.is_stale then
    add("*", name .. ": " .. said:match("[^\n]*"), said:match("\n(.*)"))
  end
end

return remarks
