-- Turns the entries of a plan (host/cli/natives/plan_table.cpp) into the lines of its page.
local native = ...

local text = native.internal("front/text")

---@class plan.Line
---@field mark string  + creates, ~ modifies, - removes, > acts, ! needs a person, * is a note, ? is not known,
---  = is a point of no return
---@field label string
---@field detail string?
---@field below string[]  a diff or a task; each begins with "+", "-" or " "
---@field file string?  of the diff, until `below` names it
---@field target string?  nil: the line is not a change
---@field machine string?
---@field path string  of its step
---@field groups string[]  the paths of the groups around it
---@field count integer  the number of changes that it stands for
---@field call string  all that the line may leave out; only compared
---@field after integer?  equal for changes that may run at the same time
---@field is_uncertain boolean?
---@field is_partial boolean?  --details has more arguments
---@field step table?  name, has_undo, is_cleanup, and its entry in notes.lua
---@field unplanned table?  the step whose plan ends at this line
---@field destroys string?  the description of what cannot be undone
---@field disrupts boolean?
---@field slot string?  these two are set by sharing.lua
---@field key string?

local DISRUPTIVE = { "stop", "restart", "kill", "reboot", "pause", "evict", "drain" }
local MODIFYING = { "write", "change", "set", "restore" }
local CREATES_PATH = { "write_file", "put", "mkdir" }

-- A longer script is only in --details.
local LONGEST_SCRIPT = 12

--- The changed lines of a diff with their places (located_diff.lua), and the sentences around it.
---@param diff string
---@param keeps_context boolean
---@return string[]
local function diff_lines(diff, keeps_context)
  local all, lines = text.lines(diff), {}
  local function is_header(i)
    return all[i] and all[i + 2] and text.starts(all[i], "--- ") and text.starts(all[i + 1], "+++ ")
      and text.starts(all[i + 2], "@@") and not (all[i - 1] or ""):find("^[-+ @]")
  end
  for i, line in ipairs(all) do
    local is_caption = text.starts(line, "content: compared") or line == "content: a new file" or line == ""
    if text.starts(line, "@@") then
      lines[#lines + 1] = line:match("^@@( [^-].*)") or not is_header(i - 2) and " ..." or nil
    elseif not (is_caption or is_header(i) or is_header(i - 1) or text.starts(line, " ") and not keeps_context) then
      lines[#lines + 1] = line:find("^[-+ ]") and line or " " .. line
    end
  end
  return lines
end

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

--- "(mode 0600, owner shop)" for a call that writes a file or creates a directory.
---@param change table
---@return string?
local function permissions_of(change)
  if not text.find(CREATES_PATH, change.operation:match("[%w_]+$")) then return nil end
  local parts = text.map({ "mode", "owner", "group" }, function(name)
    return change[name] and name .. " " .. change[name]
  end)
  return parts[1] and "(" .. table.concat(parts, ", ") .. ")"
end

--- What the one line of a command leaves out: the lines of a short script, and whether the command gets input.
---@param change table
---@return string[]? script
---@return boolean? has_input
local function script_of(change)
  -- A long call is only a checksum.
  local json = change.operation:find("[.:]run$") and change.call:match("^[^[]*(%[.*%])$")
  if not json then return nil end
  local argv, options = unpack(native.parse_json(json))
  local script = change.text:find("^run [%w/.]+ %-%l+ '.* … %(%d+ lines%)") and type(argv) == "table" and #argv == 3
    and argv[3]
  local lines = type(script) == "string" and text.lines(native.redact(script))
  return lines and #lines <= LONGEST_SCRIPT and lines or nil, type(options) == "table" and options.stdin ~= nil
end

---@class plan.Builder
---@field plan table
---@field notes table
---@field target_of function
---@field lines plan.Line[]
---@field unchanged plan.Line[]  steps that act only if an earlier change alters what they read
---@field remaining plan.Line[]  in a rollback: steps without an undo
---@field in_doubt plan.Line[]  undos that may have been applied
---@field is_interleaved boolean?  see undo_order.lua
---@field has_shards boolean?  it is the rollback of a fleet
---@field assumed string[]  steps and facts whose values the plan assumes
---@field stale table<string, true>  steps that have read what an earlier change may alter
---@field listed table<string, true>  steps with a change, or with a part that is not planned
---@field cited table<integer, true>  changes whose numbers appear in other lines
---@field groups table<string, string[]>  the path of a group -> itself and the groups around it
---@field starts table<string, integer>  the path of a group -> `after` of its first change, also of a hidden one
---@field disturbed table<string, true>  machines with a change of unknown effect
---@field follows_stale_read boolean?
---@field has_failing_part boolean?  a part fails in the current state, which an earlier change may alter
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
    local prefix = step.is_undo and "undo: " or ""
    local key = step.is_ready and path:sub(#prefix + (parent and #parent + 2 or 1))
    return step.groups, step.title or key and prefix .. (key:match("^line %S+") or key) or step.name
  end
  while group and not self.groups[group] do group = group:match("^(.*)/") end
  return self.groups[group] or {}, group and group ~= path and path:sub(#group + 2) or path
end

---@param change table
---@param note plan.ChangeNote
---@return plan.Line
function Builder:line_of(change, note)
  local path, diff = change.path or "", note.diff or change.diff or ""
  local step = self.plan.steps[path] or { name = "", groups = {} }
  local line = { mark = note.mark or mark_of(change, diff), path = path, groups = step.groups, step = step, count = 1,
    below = diff_lines(diff, text.starts(change.subject or "", "cluster ")), after = change.after, call = change.call,
    destroys = change.destroys and change.text or nil, disrupts = text.find(DISRUPTIVE, change.text:match("^%l*")),
    is_uncertain = change.unless_so or self.stale[path] or self.follows_stale_read or note.is_uncertain,
    file = ("\n" .. diff):match("\n%-%-%- ([^\n]*)\n%+%+%+ ") }
  line.target, line.machine = self.target_of(change)
  if step.title then
    line.label, line.is_partial = step.title, true
    -- The title does not say which file has no diff.
    if text.starts(diff, "content: no diff") then line.below[1] = " " .. change.text .. line.below[1]:match(":.*") end
  elseif note.label or note.is_hidden then
    line.label = note.label or select(2, self:locate(path))
    line.detail = text.join(" ", note.detail, note.is_hidden and "(details hidden)")
    -- The diff says more than the checksums in the call, which differ if a file has the name of its host.
    line.call = diff:find("\n@@") and "" or line.call:gsub('"from=[^"]*"', "")
  else
    local is_named = step.is_ready or mentions(change.text, step.name)
    local script, has_input = script_of(change)
    local description = text.join(" ", script and change.text:gsub("'.- … %(%d+ lines%)", "SCRIPT", 1) or change.text,
      permissions_of(change), has_input and not step.is_ready and diff == "" and "(with input)")
    text.append(line.below, text.map(script or {}, function(one) return " " .. one end))
    line.label, line.detail = is_named and description or step.name, not is_named and description or nil
    line.is_partial = description:find("…", 1, true) ~= nil
      or not change.is_complete and (diff == "" or text.starts(diff, "content: ") and change.call:find('}%]$') ~= nil)
  end
  local group = step.is_undo and not step.is_ready and step.groups[#step.groups]
  if group and not mentions(text.join(" ", line.target, line.label, line.detail), group) then
    line.detail = text.join(" ", line.detail, "(in " .. group .. ")")
  end
  if self.cited[change.number] then line.detail = text.join(" ", line.detail, "(change " .. change.number .. ")") end
  return line
end

---@param change table
---@return nil
function Builder:add_change(change)
  local note = self.notes.changes[change.number] or {}
  for _, group in ipairs((self.plan.steps[change.path] or {}).groups or {}) do
    self.starts[group] = self.starts[group] or change.after
  end
  if note.is_transfer then return end
  local line, last = self:line_of(change, note), self.lines[#self.lines]
  local step, machine = line.step or {}, line.machine or line.target or ""
  local follows_body = step.is_handler and last and last.is_uncertain
    and last.groups[#step.groups] == step.groups[#step.groups]
  if change.unless_so and (step.is_ready or step.is_handler) and not (self.disturbed[machine] or follows_body) then
    return table.insert(self.unchanged, line)
  end
  if change.unless_so and step.is_ready then
    line.detail = text.join(" ", line.detail, "(only if an earlier change alters it)")
  end
  if not note.is_ready then self.disturbed[machine] = true end
  if not (step.title and last and last.path == line.path and last.target == line.target) then
    return table.insert(self.lines, line)
  end
  -- A title stands for all changes of its step on one target.
  last.count, last.call, last.detail = last.count + 1, last.call .. line.call, text.join(" ", last.detail, line.detail)
  last.destroys = line.destroys and text.join("; ", last.destroys, line.destroys) or last.destroys
  last.disrupts = last.disrupts or line.disrupts
  last.is_uncertain, last.mark = last.is_uncertain or line.is_uncertain, last.mark == line.mark and line.mark or ">"
  if line.file and last.below[1] then
    if last.file then table.insert(last.below, 1, " " .. last.file .. ":") end
    table.insert(last.below, " " .. line.file .. ":")
    last.file = nil
  end
  last.file = not last.below[1] and line.file or last.file
  text.append(last.below, line.below)
end

--- Of the entries beside the changes, the page has only those that a reader must weigh.
---@param entry table
function Builder:add_remark(entry)
  local path, said = entry.path or "", entry.text or ""
  local groups, name = self:locate(path)
  local function add(mark, label, more)
    -- These lines are not below the name of a host.
    local group = (entry.kind == "unknown" or entry.kind == "manual") and name ~= path and groups[#groups]
    table.insert(self.lines, { mark = mark, label = label, path = path, groups = groups, count = 0, call = "",
      detail = group and "(in " .. group .. ")" or nil,
      unplanned = entry.kind == "unknown" and self.plan.steps[path] or nil,
      below = text.map(text.lines(more or ""), function(line) return " " .. line end) })
  end
  local step = self.plan.steps[path] or {}
  if step.no_return then
    add("=", "======== POINT OF NO RETURN: " .. name .. " ========", step.no_return)
  elseif step.remains then
    table.insert(self.remaining, { label = name, target = groups[#groups] or "" })
  elseif step.doubt == said then
    -- The undo is planned all the same, so the page is complete.
    entry.kind = "doubt"
    table.insert(self.in_doubt, { label = name, target = groups[#groups] or "" })
  elseif entry.kind == "unknown" and name ~= "" and text.starts(said, "it fails in the current state") then
    add("?", "not planned: " .. name)
    self.has_failing_part = true
  elseif entry.kind == "unknown" then
    add("?", text.join(": ", name, "not planned from here, because " .. said:match("[^\n]*")), said:match("\n(.*)"))
  elseif entry.kind == "manual" then
    add("!", "by hand: " .. name, text.find(self.plan.questions, path, "path").text)
  elseif entry.kind == "read" and path == "" or text.starts(said, "as read before")
    or text.starts(said, "its result is") then
    self.follows_stale_read = true
  elseif entry.kind == "read" then
    if self.plan.steps[path] and not self.listed[path] then
      table.insert(self.unchanged, { label = text.join(" ", name, groups[1] and "(in " .. groups[#groups] .. ")") })
    end
  elseif said:find("^%l+ assumed: ") then
    table.insert(self.assumed, name)
  elseif entry.is_stale and text.starts(said, "does not hold") then
    add("?", "the run checks here (not true yet): " .. name)
  elseif entry.kind == "note" and not entry.is_stale then
    add("*", name .. ": " .. said:match("[^\n]*"), said:match("\n(.*)"))
  end
end

---@param plan table
---@param notes table  see notes.lua
---@param hosts table<string, table>
---@return plan.Builder
return function(plan, notes, hosts)
  local self = setmetatable({ plan = plan, notes = notes, target_of = native.internal("plan/targets")(hosts),
    lines = {}, listed = {}, remaining = {}, in_doubt = {},
    unchanged = {}, assumed = {}, stale = {}, cited = {}, groups = {}, disturbed = {}, starts = {} }, Builder)
  for path, step in pairs(plan.steps) do
    for name, value in pairs(notes.steps[path] or {}) do step[name] = value end
    for depth, group in ipairs(step.groups) do self.groups[group] = text.append({}, step.groups, depth) end
  end
  for _, entry in ipairs(plan.entries) do
    if entry.path and (entry.is_stale or entry.kind == "read") then self.stale[entry.path] = true end
    if entry.path and (entry.kind == "change" or entry.kind == "unknown") then self.listed[entry.path] = true end
    local is_shown = not entry.is_stale and not (entry.kind == "change" and (plan.steps[entry.path] or {}).title)
    for number in (is_shown and entry.text or ""):gmatch(" change (%d+)") do self.cited[tonumber(number)] = true end
  end
  for _, entry in ipairs(plan.entries) do
    if entry.kind == "change" then self:add_change(entry) else self:add_remark(entry) end
  end
  for i, line in ipairs(self.lines) do
    if line.step and line.step.verifies and (self.lines[i + 1] or {}).path ~= line.path then
      line.detail = text.join(", ", line.detail, "then wait for its health check")
    end
  end
  return self
end
