-- The undo of Ensure:tree. For each entry it accepts the previous state and the step's own states, and no other.
local native = ...

local backups = native.internal("ensure/paths/backups")
local facts = native.internal("process/step_facts")
local model = native.internal("ensure/model")
local obstacles = native.internal("process/obstacles")
local path_obstacles = native.internal("ensure/paths/path_obstacles")
local probe = native.internal("ensure/paths/probe")
local resource = native.internal("ensure/resource")
local scripts = native.internal("ensure/paths/tree_scripts")
local states = native.internal("ensure/paths/states")
local text = native.internal("front/text")
local tree_changes = native.internal("ensure/paths/tree_changes")
local tree_source = native.internal("ensure/paths/tree_source")

---@class ensure.TreeSituation
---@field changes ensure.TreeChange[]  what an undo has to do
---@field foreign string[]  the paths that somebody else has changed
---@field is_as_left boolean  every entry has the state that the step has made last
---@field is_staged boolean?
---@field problem string?  the backup cannot be used

local tree_undo = {}

--- The stdin of a change.
---@param backup string
---@param fact { path: string, top: string }
---@param members table[]  as for tree_source.tar
---@param saved_in string?  the directory for the entries of the member `found`
---@return string
function tree_undo.input(backup, fact, members, saved_in)
  return table.concat({ backup, fact.path, backups.stage(fact.top, backup), fact.top, "", "", "", "", "",
    saved_in or "",
    tree_source.tar(members) }, "\n")
end

--- An interrupted script may have removed an entry to make room, or set only a part of its attributes.
---@param now ensure.State
---@param history { before: ensure.State, after: ensure.State[] }
---@param is_open boolean
---@return boolean
local function is_own(now, history, is_open)
  if is_open and now.type == "absent" then return true end
  for _, after in ipairs(history.after) do
    local has_content = now.type == after.type and now.detail == after.detail
    local is_new_directory = now.type == "directory" and history.before.type ~= "directory"
    if has_content and (is_open or is_new_directory or states.line(now) == states.line(after)) then return true end
  end
  return false
end

---@param target ensure.Target
---@param step { path: string }
---@param timeout number
---@return ensure.TreeSituation
function tree_undo.inspect(target, step, timeout)
  local fact, backup = facts.read(step.path, "tree"), backups.recorded(step)
  local situation = { changes = {}, foreign = {}, is_as_left = fact ~= nil }
  if not fact then return situation end
  local head, scan = target:read({ script = scripts.READ_BACKUP, what = "read the backup " .. backup, timeout = timeout,
    args = { "tree backup", backup, fact.top, backups.stage(fact.top, backup) },
    touches = model.read_path(fact.path) }):match("^(%Z*)%z(.*)$")
  local histories, found, access = {}, tree_changes.parse(scan, fact.top), head:match("^%l+")
  for name, from, to, attempt in head:gmatch("\n%.([^\t\n]*)\t([^\t]*)\t([^\t]*)\t(%d+)") do
    local history = histories[fact.top .. name] or { before = states.parse(from), after = {} }
    histories[fact.top .. name] = history
    -- An attempt that changes only the attributes saves no content.
    history.attempt = history.attempt or states.parse(to).detail ~= history.before.detail and attempt or nil
    table.insert(history.after, states.parse(to))
  end
  if access == "denied" or not next(histories) and backups.was_used(step) then
    situation.problem = backups.problem(backup, access)
  end
  for _, path in ipairs(text.keys(histories)) do
    local history = histories[path]
    local now = probe.planned_state(target, path, found[path] or tree_changes.ABSENT, timeout)
    situation.is_as_left = situation.is_as_left and states.line(now) == states.line(history.after[#history.after])
    if states.line(now) ~= states.line(history.before) then
      table.insert(situation.changes, { path = path, from = now, to = history.before, attempt = history.attempt })
      if not is_own(now, history, head:find("\nopen\n") ~= nil) then table.insert(situation.foreign, path) end
    end
  end
  situation.is_staged = head:find("\nstaged\n") ~= nil
  return situation
end

--- False if the previous state of an entry cannot replace what somebody else has left there.
---@param target ensure.Target
---@param change ensure.TreeChange
---@param changes ensure.TreeChange[]
---@param timeout number
---@return boolean
local function is_restorable(target, change, changes, timeout)
  local from, to, parent = change.from.type, change.to.type, probe.parent(change.path)
  -- A directory or a special file in the place of a file may be large, or in use.
  if (from == "directory" or from == "special") and from ~= to then return false end
  -- A step that has changed only the attributes has saved no content.
  local needs_content = (to == "file" or to == "link") and change.from.detail ~= change.to.detail
  if needs_content and not change.attempt then return false end
  return from ~= "absent" or text.find(changes, parent, "path") ~= nil
    or probe.path(target, parent, { timeout = timeout }).state.type == "directory"
end

--- Decides about the entries that somebody else has changed. Takes those that stay out of the changes.
---@param target ensure.Target
---@param now ensure.TreeSituation
---@param path string  as the step names it
---@param backup string
---@param timeout number
---@return string[]  the entries to save
local function settle_foreign(target, now, path, backup, timeout)
  local listed, to_save, can_restore = resource.short_list(now.foreign), {}, true
  for _, change in ipairs(now.changes) do
    if text.find(now.foreign, change.path) then
      to_save[#to_save + 1] = (change.from.type == "file" or change.from.type == "link") and change.path or nil
      can_restore = can_restore and is_restorable(target, change, now.changes, timeout)
    end
  end
  local choice = path_obstacles.meet(target, { code = "ensure.changed", path = path, what = listed,
    reason = "changed since the step", can_restore = can_restore or nil, changed = now.foreign, files = to_save,
    backup = backup,
    found = native.is_plan() and probe.path(target, path, { follow = true, timeout = timeout }) or nil,
    details = ("somebody else has changed %s since the step. The previous files are below %s"):format(listed, backup) },
    timeout)
  if choice == "restore" then return to_save end
  now.changes = text.map(now.changes, function(change)
    local is_kept = text.map(now.foreign, function(kept)
      -- What is in a kept directory can be restored, and a new directory around a kept entry stays by itself.
      local is_directory = text.find(now.changes, kept, "path").from.type == "directory"
      return kept == change.path or text.starts(change.path, kept .. "/") and not is_directory
        or text.starts(kept, change.path .. "/") and change.to.type ~= "directory"
    end)[1]
    return not is_kept and change
  end)
  return {}
end

---@param target ensure.Target
---@param step ensure.Step
---@param path string  as the step names it
---@param timeout number
function tree_undo.run(target, step, path, timeout)
  local now, fact, backup = tree_undo.inspect(target, step, timeout), step:recall("tree"), backups.recorded(step)
  if now.problem then
    path_obstacles.meet(target, { code = "ensure.no_backup", path = path, reason = now.problem }, timeout)
    return
  end
  if now.changes[1] and path_obstacles.is_needed(target, path, fact.path, true, timeout) then return end
  local to_save = now.foreign[1] and settle_foreign(target, now, path, backup or "", timeout) or {}
  local saved_in = to_save[1] and path_obstacles.directory_for_found(step.path, backup or "")
  if not now.changes[1] and not now.is_staged then return end
  local summary, listing = tree_changes.describe(now.changes, fact.path)
  local ops = { name = "ops", content = tree_changes.ops(now.changes, fact.top) }
  local found = saved_in and { name = "found", content = table.concat(text.map(to_save, function(name)
    return "." .. name:sub(#fact.top + 1) .. "\n"
  end)) }
  local is_shown = not native.in_sensitive_step()
  target:change { script = scripts.BACKWARD, args = { "restore tree", path }, touches = path, timeout = timeout,
    what = "restore " .. path .. (summary ~= "" and " (" .. summary .. ")" or "")
      .. (saved_in and ", after saving the changed files" or ""), note = { mark = "~" },
    stdin = tree_undo.input(backup or "", fact, { ops, found }, saved_in), diff = is_shown and listing or nil }
  if saved_in then obstacles.saved(path .. (target.name and " on " .. target.name or ""), saved_in) end
  if native.is_plan() then tree_changes.plan(target, now.changes) end
end

return tree_undo
