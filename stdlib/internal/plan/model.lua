-- Turns the entries of a plan (host/cli/natives/plan_table.cpp) into the lines of its page.
local native = ...

local call_lines = native.internal("plan/call_lines")
local diff_lines = native.internal("plan/diff_lines")
local remarks = native.internal("plan/remarks")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local unknown_labels = native.internal("plan/unknown_labels")

---@class plan.Line
---@field mark string  + creates, ~ modifies, - removes, > acts, ! needs a person, * is a note, ? is not known,
---  = is a point of no return, # a precondition or a wait, [ and ] enclose the changes of a guard, @ names a
---  section of the manual
---@field label string
---@field detail string?
---@field below string[]  each begins with "+", "-" or "=" (a diff), "|" (a script), "<" (an input) or " "
---@field has_lines boolean?  its description refers to a script in `below`
---@field diff string[]?  of a saved plan: the diff, which is not in `below` then
---@field file string?  of the diff, until `below` names it
---@field target string?  nil: the line is not a change
---@field machine string?
---@field path string  of its step
---@field groups string[]  the paths of the groups around it
---@field count integer  the number of changes that it stands for
---@field call string  all that the line may leave out; only compared
---@field branch plan.Branch?
---@field kind string?  its function and verb; sharing.lua aligns the lines of a step by it
---@field is_uncertain boolean?
---@field is_partial boolean?  --details has more arguments
---@field step table?  name, has_undo, is_cleanup, and its entry in notes.lua
---@field unplanned table?  the step whose plan ends at this line
---@field destroys string?  the description of what cannot be undone
---@field disrupts boolean?
---@field start plan.Line?  of the end of a guard: its first line
---@field is_dropped boolean?  a guard without a change
---@field key string?  these two are set by sharing.lua
---@field slot string?
---@field is_continuation boolean?  a heading for the lines after a section
---@field is_download boolean?
---@field is_private boolean?  `below` may quote a file
---@field only string?  in a pass: the items that have this line, unless all do
---@field elsewhere string?  in a pass: its target, if that is not the one of the pass

local DISRUPTIVE = { "stop", "restart", "kill", "reboot", "pause", "evict", "drain" }
local MODIFYING = { "write", "change", "set", "restore" }
local STEPS_ON_FILES = { "file", "copy", "template", "line", "block", "setting", "link", "directory", "absent",
  "archive", "tree", "download" }

--- True if the description has every word of the name: "stop web" in "stop the container web".
---@param name string
---@param description string
---@return boolean
local function mentions(description, name)
  local words = text.words(description:lower(), "[%w\128-\255]+")
  for word in name:lower():gmatch("[%w\128-\255]+") do
    if not text.find(words, word) then return false end
  end
  return true
end

---@param change table
---@param diff string
---@return string
local function mark_of(change, diff)
  local verb = change.text:match("^%l*")
  if verb == "delete" or verb == "remove" then return "-" end
  if verb == "create" or verb == "install" or text.starts(diff, "content: a new file") then return "+" end
  return (text.find(MODIFYING, verb) or diff:find("\n@@")) and "~" or ">"
end

---@class plan.SavedDiff
---@field file string  empty: it is not of a file
---@field lines string
---@field compared boolean  the run must make the same diff

---@class plan.Builder
---@field plan table
---@field notes table
---@field target_of function
---@field lines plan.Line[]
---@field unchanged plan.Line[]  steps that act only if an earlier change alters what they read
---@field remaining plan.Line[]  in a rollback: steps without an undo
---@field in_doubt plan.Line[]  undos that may have been applied
---@field is_ticket boolean?  see ticket.lua
---@field has_shards boolean?  it is the rollback of a fleet
---@field assumed string[]  steps and facts whose values the plan assumes
---@field causes table<string, integer[]>  by step: the changes that may alter what it has read
---@field common_causes integer[]  the same for what the script itself has read so far
---@field listed table<string, true>  steps with a change, or with a part that is not planned
---@field cited table<integer, true>  changes whose numbers appear in other lines
---@field groups table<string, string[]>  the path of a group -> itself and the groups around it
---@field influence plan.Influence
---@field triggered table<string, true>  handlers with a line in their body
---@field branch plan.Branch?  of the next line
---@field guards table[]  the open ones, innermost last
---@field checks table<string, plan.Line>  the latest line of each guard and precondition
---@field shown_errors table<string, true>  the reasons of unknowns that have a line
---@field has_refused_undo boolean?
---@field can_revert boolean?  --obstacles revert applies to one of those undos
---@field has_unchanged_files boolean?  the list of calls has them as "unless already done"
---@field unchanged_files integer  the number of ready steps on files without a line; 0 unless has_unchanged_files
---@field has_failing_part boolean?  a part fails in the current state, which an earlier change may alter
---@field failures { text: string, may_be_cured: boolean }[]  see failures.lua
---@field diffs table<string, plan.SavedDiff>?  of a saved plan, by the number of the change
---@field uses_setting table<string, true?>  the steps whose next change is a command from the site's settings
---@field failing table<string, true>  the steps and checks with such a failure
local Builder = {}
Builder.__index = Builder

---@param path string
---@return string[] groups
---@return string name
function Builder:locate(path)
  local step, group = self.plan.steps[path], path
  if step then
    -- The name of a ready step is only its kind. The key of `line` ends with the line, which may have a password.
    local parent = step.groups[#step.groups]
    local prefix = step.is_undo and step_kind.UNDO or ""
    local key = step.is_ready and path:sub(#prefix + (parent and #parent + 2 or 1))
    return step.groups, step.title or key and prefix .. (key:match("^line %S+") or key) or step.name
  end
  while group and not self.groups[group] do group = group:match("^(.*)/") end
  return self.groups[group] or {}, group and group ~= path and path:sub(#group + 2) or path
end

--- True if the call appears below the title of its step. Only its text says what a command, a statement or a request
--- does, so a title replaces only those of the built-in libraries.
---@param change table
---@param step table
---@param call plan.CallLines
---@return boolean
function Builder:is_below_title(change, step, call)
  if self.is_ticket then return not step.is_ready end
  if step.is_ready or not change.is_opaque then return false end
  -- The list of calls in a saved plan has a vendor's command only if that is one line.
  if call.has_lines and self.uses_setting[change.path] then return true end
  return step.is_of_site
    or change.at ~= nil and not native.internal("built_in_original")(change.at:match("^(.-):?%d*$"))
end

---@param change table
---@param note plan.ChangeNote
---@return plan.Line
function Builder:line_of(change, note)
  local path, diff = change.path or "", note.diff or change.diff or ""
  local step = self.plan.steps[path] or { name = "", groups = {} }
  local call = call_lines(change, not step.is_ready and diff == "", self.diffs ~= nil)
  local line = { mark = note.mark or mark_of(change, diff), path = path, groups = step.groups, step = step, count = 1,
    below = diff_lines(diff, step.keeps_context or text.starts(change.subject or "", "cluster ")),
    call = change.call,
    kind = change.operation .. " " .. change.text:match("^%l*"),
    destroys = change.destroys and not step.restores_all and call.words or nil,
    disrupts = change.operation == "Container:recreate" or text.find(DISRUPTIVE, change.text:match("^%l*")),
    file = ("\n" .. diff):match("\n%-%-%- ([^\n]*)\n%+%+%+ ") }
  if self.diffs and ("\n" .. table.concat(line.below, "\n")):find("\n[+-]") then
    line.diff, line.below = line.below, {}
  end
  line.target, line.machine = self.target_of(change)
  if step.title then
    line.label, line.is_partial = step.title, true
    -- The title does not say which file has no diff.
    if text.starts(diff, "content: no diff") then line.below[1] = " " .. call.words .. line.below[1]:match(":.*") end
    if not (note.label or note.is_hidden) and self:is_below_title(change, step, call) then
      text.append(text.append(line.below, { " " .. call.description }), call.below)
      line.is_partial, line.has_lines = not change.is_complete, call.has_lines
    end
  elseif note.label or note.is_hidden then
    line.label = note.label or select(2, self:locate(path))
    line.detail = text.join(" ", note.detail, note.is_hidden and "(details hidden)")
    -- The diff says more than the checksums in the call, which differ if a file has the name of its host.
    line.call = diff:find("\n@@") and "" or line.call:gsub('"from=[^"]*"', "")
  else
    local is_named, description = step.is_ready or mentions(call.words, step.name), call.description
    text.append(line.below, call.below)
    line.label, line.detail = is_named and description or step.name, not is_named and description or nil
    line.has_lines = call.has_lines
    line.is_partial = not change.is_complete
      and (diff == "" or text.starts(diff, "content: ") and change.call:find('}%]$') ~= nil)
  end
  local group = step.is_undo and not step.is_ready and step.groups[#step.groups]
  if group and not mentions(text.join(" ", line.target, line.label, line.detail), group) then
    line.detail = text.join(" ", line.detail, "(in " .. group .. ")")
  end
  if self.cited[change.number] then line.detail = text.join(" ", line.detail, "(change " .. change.number .. ")") end
  return line
end

---@param line plan.Line
function Builder:append(line)
  line.branch = self.branch
  table.insert(self.lines, line)
  for _, handler in ipairs((line.step or line.unplanned or {}).handlers or {}) do self.triggered[handler] = true end
end

---@param step table
---@return boolean
local function is_on_files(step)
  return step.is_ready and text.find(STEPS_ON_FILES, step.ready_kind) ~= nil
end

--- For a step that is done now: false if no change on the page is likely to alter that.
---@param line plan.Line
---@param note plan.ChangeNote
---@return boolean
function Builder:may_become_necessary(line, note)
  local step = line.step or {}
  if is_on_files(step) then return self.influence:names(line, note.label or line.label) end
  if step.is_ready then return self.influence:on(line).is_disturbed == true end
  return not step.is_handler or self.triggered[line.path] == true
end

---@param line plan.Line
---@param change table
---@param note plan.ChangeNote
---@return boolean
function Builder:is_uncertain(line, change, note)
  local said = change.text .. " " .. (change.subject or "") .. " " .. (line.step.is_ready and "" or change.call)
  if unknown_labels.has_unknown(said) or self.failing[line.path] then return true end
  local causes = text.append(text.append({}, self.causes[line.path] or {}), self.common_causes)
  local has_reads = causes[1] or change.unless_so or note.is_uncertain
  return has_reads and self.influence:may_alter(line, change, causes) or false
end

--- A ready step is held to the content that it replaces anyway. The diff of a tree also has modes and owners.
---@param line plan.Line
---@param note plan.ChangeNote
---@return plan.SavedDiff
local function saved_diff(line, note)
  local text_of = native.internal("plan/saved_diffs").text_of
  local lines, step = text_of(line.diff or {}), line.step or {}
  local in_run = note.redacted and note.redacted == native.redact(note.diff)
    and text_of(native.internal("plan/diff_lines")(note.diff, false))
  local is_held = step.is_ready and step.ready_kind ~= "tree"
  local is_certain = not step.is_cleanup and (is_held or not (line.is_uncertain or note.is_uncertain))
  return { file = note.file or "", lines = lines,
    compared = is_certain and lines == in_run and native.redact_as_stored(lines) == lines }
end

---@param change table
---@return nil
function Builder:add_change(change)
  local note = self.notes.changes[change.number] or {}
  if note.is_transfer then return end
  local line, last = self:line_of(change, note), self.lines[#self.lines]
  local step = line.step or {}
  self.uses_setting[line.path] = nil
  if change.unless_so and not self:may_become_necessary(line, note) then
    if not is_on_files(step) then return table.insert(self.unchanged, line) end
    self.has_unchanged_files = true
    return
  end
  step.is_listed, line.is_uncertain = true, self:is_uncertain(line, change, note)
  if self.diffs and line.diff then self.diffs[tostring(change.number)] = saved_diff(line, note) end
  self.influence:add(line, change, note.is_ready)
  local guard = self.guards[#self.guards]
  local is_unguarded = guard and step.is_cleanup and not text.starts(guard.line.path, line.path)
  for _, open in ipairs(is_unguarded and {} or self.guards) do open.is_used = true end
  local is_same_title = step.title and last and last.path == line.path and last.target == line.target
  if not (is_same_title and last.branch == self.branch) then
    line.detail = text.join(" ", line.detail, change.unless_so and "(only if needed by then)",
      is_unguarded and "(not guarded)"):match(".+")
    return self:append(line)
  end
  -- A title stands for all changes of its step on one target.
  last.count, last.call, last.detail = last.count + 1, last.call .. line.call, text.join(" ", last.detail, line.detail)
  last.destroys = line.destroys and text.join("; ", last.destroys, line.destroys) or last.destroys
  last.disrupts, last.is_partial = last.disrupts or line.disrupts, last.is_partial or line.is_partial
  last.is_uncertain, last.mark = last.is_uncertain or line.is_uncertain, last.mark == line.mark and line.mark or ">"
  if line.file and last.below[1] then
    if last.file then table.insert(last.below, 1, " " .. last.file .. ":") end
    table.insert(last.below, " " .. line.file .. ":")
    last.file = nil
  end
  last.file = not last.below[1] and line.file or last.file
  text.append(last.below, line.below)
end

---@param lines plan.Line[]
local function share_context(lines)
  local diffs = text.map(lines, function(line)
    -- An item of a fan-out may have its files on another machine.
    local item = line.groups[1] and line.groups[#line.groups]:match("[^/]*$")
    local host = line.machine ~= "this machine" and line.machine or item or line.target
    return line.below[1] and { line = line, lines = line.below, host = host }
  end)
  native.internal("plan/context_lines").share(diffs)
  for _, diff in ipairs(diffs) do diff.line.below = diff.lines end
end

---@param plan table
---@param notes table  see notes.lua
---@param hosts table<string, table>
---@param is_kept boolean?  for a saved plan
---@param is_ticket boolean?
---@return plan.Builder
return function(plan, notes, hosts, is_kept, is_ticket)
  local self = setmetatable({ plan = plan, notes = notes, target_of = native.internal("plan/targets")(hosts),
    lines = {}, listed = {}, remaining = {}, in_doubt = {}, unchanged = {}, assumed = {}, causes = {}, cited = {},
    common_causes = {}, groups = {}, influence = native.internal("plan/influence")(), triggered = {}, guards = {},
    checks = {}, shown_errors = {}, failures = {}, failing = {}, uses_setting = {},
    diffs = is_kept and {} or nil, is_ticket = is_ticket }, Builder)
  for path, step in pairs(plan.steps) do
    for name, value in pairs(notes.steps[path] or {}) do step[name] = value end
    for depth, group in ipairs(step.groups) do self.groups[group] = text.append({}, step.groups, depth) end
  end
  for _, event in ipairs(notes.events) do
    for depth, group in ipairs(event.groups or {}) do self.groups[group] = text.append({}, event.groups, depth) end
  end
  for position, entry in ipairs(plan.entries) do
    for name, value in pairs(notes.entries[position] or {}) do entry[name] = value end
    if entry.path and (entry.behind or 0) > 0 then
      self.causes[entry.path] = text.append(self.causes[entry.path] or {}, { entry.behind })
    end
    if entry.path and (entry.kind == "change" or entry.kind == "unknown" or entry.kind == "download") then
      self.listed[entry.path] = true
    end
    local is_shown = not entry.is_stale and not (entry.kind == "change" and (plan.steps[entry.path] or {}).title)
    local cited = unknown_labels.cited_changes(is_shown and entry.text or "")
    for _, number in ipairs(cited) do self.cited[number] = true end
  end
  local next_event = 1
  for position = 0, #plan.entries do
    local entry = plan.entries[position]
    if entry and entry.kind == "change" then self:add_change(entry) elseif entry then remarks.add(self, entry) end
    while notes.events[next_event] and notes.events[next_event].at <= position do
      remarks.add_event(self, notes.events[next_event])
      next_event = next_event + 1
    end
  end
  self.lines = text.map(self.lines, function(line) return not line.is_dropped and line end)
  share_context(self.lines)
  for i, line in ipairs(self.lines) do
    if line.step and line.step.verifies and (self.lines[i + 1] or {}).path ~= line.path then
      line.detail = text.join(", ", line.detail, "then wait for its health check")
    end
  end
  self.unchanged_files = #text.map(self.has_unchanged_files and text.keys(plan.steps) or {}, function(path)
    return is_on_files(plan.steps[path]) and not plan.steps[path].is_listed
  end)
  return self
end
