-- The answer `revert` to an obstacle: the undo of a `setting`, `line` or `block` takes back only its own keys and lines
-- in the file as it is now. The old values come from the step's backup, so the journal needs none.
local native = ...

local backups = native.internal("ensure/paths/backups")
local model = native.internal("ensure/model")
local notes = native.internal("journal/notes")
local obstacles = native.internal("process/obstacles")
local path_obstacles = native.internal("ensure/paths/path_obstacles")
local probe = native.internal("ensure/paths/probe")
local scripts = native.internal("ensure/paths/path_scripts")
local states = native.internal("ensure/paths/states")
local text = native.internal("front/text")

--- One key, line or block of a step.
---@class ensure.EditPart
---@field name string  for messages, without a value: 'the key "port"'
---@field apply fun(text: string, refuse: fun(reason: string)): string
---@field take_back fun(old: string, new: string, current: string): string?, ensure.ReversalProblem?
---@field is_ordered boolean?  the meaning of its lines may depend on their order among the others
---@field is_plain_line boolean?  nothing identifies the line once somebody has edited it

---@class ensure.Reversible
---@field parts ensure.EditPart[]
---@field is_secret boolean
---@field validate string[]?
---@field limit integer  the size of the largest file

local edit_undo = {}

local PROBLEMS = { changed = "somebody else has changed %s too", ambiguous = "%s cannot be restored unambiguously",
  moved = "lines were reordered, so %s would not get its old position among them" }
local ATTRIBUTES = { { "mode", "mode" }, { "uid", "owner" }, { "gid", "group" } }

--- True once the operator has chosen `revert`. From then on, only the step's own keys show whether it is undone.
---@param step ensure.Step
---@return boolean
local function is_chosen(step) return notes.step_memory(step.path, "reverted"):read() ~= nil end

--- Calls fn(...). The edits and the editors raise for a text that they cannot handle; the result is then nil.
---@param fn function
---@param ... any
---@return any
---@return any
local function attempt(fn, ...)
  local ok, result, problem = native.pcall(fn, ...)
  if ok then return result, problem end
  if native.is_stop(result) or not native.is_error(result) then error(result, 0) end
  return nil, "ambiguous"
end

--- The text of the file before the step, and after each of its parts.
---@param target ensure.Target
---@param edit ensure.Reversible
---@param now ensure.Situation
---@param timeout number
---@return string[]?
---@return string? problem
local function versions_of(target, edit, now, timeout)
  local before, versions = states.parse(now.before), { "" }
  if before.type ~= "absent" then
    local old = probe.path(target, now.backup .. "/old", { limit = edit.limit, timeout = timeout }).state
    if not old.content or old.detail ~= before.detail then return nil, "its backup is missing or damaged" end
    versions[1] = old.content
  end
  local function refuse(reason) target:fail("ensure.refused", "write " .. now.fact.path, reason) end
  for i, part in ipairs(edit.parts) do versions[i + 1] = versions[i] and attempt(part.apply, versions[i], refuse) end
  local new = versions[#edit.parts + 1]
  if new and now.after:find(native.sha256(new), 1, true) then return versions end
  return nil, "the step has other arguments or secrets now than in the run"
end

--- Gives `wanted` the old mode, owner and group, as far as the step has changed them.
---@param wanted ensure.State
---@param now ensure.Situation
---@return string? problem
local function restore_attributes(wanted, now)
  local before, made = states.parse(now.before), states.parse(now.after:match(".*\n(file [^\n]*)") or "")
  for _, attribute in ipairs(before.type == "file" and ATTRIBUTES or {}) do
    local field, name = attribute[1], attribute[2]
    if made[field] ~= before[field] and wanted[field] ~= before[field] then
      if wanted[field] ~= made[field] then return PROBLEMS.changed:format("its " .. name) end
      wanted[name] = nil
      wanted[field] = before[field]
    end
  end
  return nil
end

--- The file without the step's edit.
---@param target ensure.Target
---@param step ensure.Step
---@param edit ensure.Reversible
---@param now ensure.Situation
---@param timeout number
---@return ensure.State?
---@return string? problem  why there is none
function edit_undo.prepare(target, step, edit, now, timeout)
  local current = model.of(target).if_reverted[now.found.path] or now.found.state
  local whole = current.content
  if current.type ~= "file" or not now.before then return nil end
  if not whole or whole:find("\0", 1, true) then return nil, "it is binary or too large now" end
  local versions, problem = versions_of(target, edit, now, timeout)
  if not versions then return nil, problem end
  for i = #edit.parts, 1, -1 do
    local part, old, new = edit.parts[i], versions[i], versions[i + 1]
    local is_rewritten = part.is_plain_line and not is_chosen(step)
      and native.internal("ensure/content/line_reversal").may_be_rewritten(old, new, whole)
    if is_rewritten then return nil, PROBLEMS.changed:format(part.name) end
    local edited = whole
    whole, problem = attempt(part.take_back, old, new, edited)
    if not whole then return nil, PROBLEMS[problem]:format(part.name) end
    if part.is_ordered and not native.internal("ensure/content/line_reversal").keeps_order(old, edited, whole) then
      return nil, PROBLEMS.moved:format(part.name)
    end
  end
  local wanted = { type = "file", content = whole, detail = native.sha256(whole), mode = current.mode,
    uid = current.uid, gid = current.gid, owner = current.owner, group = current.group,
    is_secret = edit.is_secret or now.fact.no_diff or current.is_secret }
  problem = restore_attributes(wanted, now)
  return not problem and wanted or nil, problem
end

--- True if an undo with this answer has nothing left to do, whatever else has changed in the file.
---@param target ensure.Target
---@param step ensure.Step
---@param edit ensure.Reversible
---@param now ensure.Situation
---@param timeout number
---@return boolean
function edit_undo.is_done(target, step, edit, now, timeout)
  local wanted = is_chosen(step) and edit_undo.prepare(target, step, edit, now, timeout)
  return wanted and states.line(wanted) == states.line(now.found.state) or false
end

--- Saves the file, and replaces it with the result of `prepare`.
---@param target ensure.Target
---@param step ensure.Step
---@param path string  as the step names it
---@param edit ensure.Reversible
---@param now ensure.Situation
---@param wanted ensure.State
---@param timeout number
function edit_undo.send(target, step, path, edit, now, wanted, timeout)
  local current = now.found.state
  if not native.is_plan() and not is_chosen(step) then notes.step_memory(step.path, "reverted"):record_value(true) end
  if states.line(wanted) == states.line(current) and not now.is_staged then return end
  local saved_in = path_obstacles.directory_for_found(step.path, now.backup)
  local stage = backups.stage(now.fact.top, now.backup)
  local names = table.concat(text.map(edit.parts, function(part) return part.name end), ", ")
  local diff, kept_diff, page_diff = states.diffs(path, current, wanted)
  local header = table.concat({ now.backup, now.fact.path, stage, now.fact.top, states.line(current), wanted.uid,
    wanted.gid, wanted.mode, wanted.detail, "", saved_in, "" }, "\n")
  target:change { script = scripts.REVERT, stdin = header .. wanted.content, touches = path, timeout = timeout,
    args = text.append({ "restore", path }, edit.validate and { "validate", unpack(edit.validate) } or {}),
    what = ("restore only %s in %s"):format(names, path) .. states.attribute_changes(current, wanted),
    note = { mark = "~", diff = page_diff }, diff = diff, kept_diff = kept_diff }
  obstacles.saved(path .. (target.name and " on " .. target.name or ""), saved_in .. now.fact.path:match("/[^/]*$"))
  probe.plan(target, now.fact.path, now.found, wanted, page_diff)
end

return edit_undo
