-- The undo of a step on a path. It accepts the previous state and the step's own states. Any other is an obstacle.
local native = ...

local backups = native.internal("ensure/paths/backups")
local earlier_undos = native.internal("ensure/resume/earlier_undos")
local facts = native.internal("process/step_facts")
local model = native.internal("ensure/model")
local obstacles = native.internal("process/obstacles")
local path_obstacles = native.internal("ensure/paths/path_obstacles")
local probe = native.internal("ensure/paths/probe")
local run = native.internal("process/run")
local scripts = native.internal("ensure/paths/path_scripts")
local states = native.internal("ensure/paths/states")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local undo = {}

local function edit_undo() return native.internal("ensure/paths/edit_undo") end

---@class ensure.Situation
---@field fact table
---@field backup string
---@field found ensure.Probe
---@field before string?  nil: there is no backup
---@field access ensure.BackupAccess?
---@field after string  the states that the step has made, one a line
---@field is_own boolean  the step has made the current state
---@field is_staged boolean
---@field is_same_file boolean  it is the removed file itself, to which a process may have written since

---@param target ensure.Target
---@param step ensure.Step
---@param spec { limit: integer? }
---@param timeout number
---@return ensure.Situation?  nil: the step has not begun to change the path
local function inspect(target, step, spec, timeout)
  local fact, backup = facts.read(step.path, "before"), backups.recorded(step)
  if not fact then return nil end
  local before, staged, after = target:read({ script = scripts.READ_BACKUP, what = "read the backup " .. backup,
    args = { "backup", backup, backups.stage(fact.top, backup) }, touches = model.read_path(backup),
    timeout = timeout }):match("^([^\n]*)\n(%l*)(\n.*)$")
  local found = probe.path(target, fact.path, { limit = spec.limit, timeout = timeout })
  local inode = found.state.type == "file" and (found.state.stamp or ""):match("^%d+")
  return { fact = fact, backup = backup, found = found,
    is_same_file = inode and (after or ""):find("\ninode " .. inode .. "\n", 1, true) ~= nil or false,
    before = before and before:match(".+"),
    is_staged = staged == "staged", access = (after or ""):match("^\naccess (%l+)"),
    after = after or "", is_own = (after or ""):find("\n" .. states.line(found.state) .. "\n", 1, true) ~= nil }
end
undo.inspect = inspect

--- True if this undo was skipped, and the path is already back in its state from before an earlier step. The step's own
--- backup would then bring back the change of that earlier step.
---@param target ensure.Target
---@param step ensure.Step
---@param now ensure.Situation
---@param timeout number
---@return boolean
local function is_superseded(target, step, now, timeout)
  for _, path in ipairs(earlier_undos(step.path)) do
    local earlier = inspect(target, setmetatable({ path = path }, getmetatable(step)), {}, timeout)
    if earlier and earlier.before == states.line(earlier.found.state) then
      local restored, has_sent = earlier.fact.path, native.step_state(step_kind.undo_of(path)).changed
      if earlier.found.state.type ~= "directory" then
        -- An undo that had nothing to do while this step's change was there runs again after this one.
        if restored == now.fact.path and (has_sent or not now.is_own) then return true end
      elseif earlier.fact.to == "absent" and (now.fact.path .. "/"):sub(1, #restored + 1) == restored .. "/" then
        -- The state of a directory has no content, so only a directory that was moved back as a whole counts.
        if has_sent then return true end
      end
    end
  end
  return false
end

---@param target ensure.Target
---@param now ensure.Situation
---@param timeout number
---@return ensure.State
local function previous_state(target, now, timeout)
  local state = states.parse(now.before)
  if state.type == "file" then
    state.content = probe.path(target, now.backup .. "/old", { limit = states.SMALL, timeout = timeout }).state.content
  end
  state.is_secret = now.fact.no_diff
  return state
end

---@param target ensure.Target
---@param path string
---@param now ensure.Situation
---@param timeout number
---@return ensure.PathObstacle
local function foreign_state(target, path, now, timeout)
  local previous, current = previous_state(target, now, timeout), now.found.state
  local diff, kept_diff = states.diffs(path, previous, current)
  -- The error goes into the journal, which gets no lines of private files.
  if diff and kept_diff and not kept_diff:find("^%-%-%-") then native.warn(diff) end
  diff = kept_diff or diff
  -- A directory or a special file in the place of something else may be large, or in use.
  local can_restore = current.type == "directory" and (previous.type == "directory" or now.fact.to == "directory"
    and previous.type == "absent") or current.type ~= "directory" and current.type ~= "special"
    and previous.type ~= "directory" and now.found.top == probe.parent(now.found.path)
  return { code = "ensure.changed", can_restore = can_restore or nil,
    changed = { current.type == "absent" and now.found.top .. "/" or now.found.path },
    files = (current.type == "file" or current.type == "link") and { now.found.path } or nil,
    reason = current.type == "absent" and "it was removed since the step" or "it has changed since the step",
    details = ("it has changed since the step. It is %s. Before the step it was %s%s%s"):format(states.text(current),
      now.fact.state, previous.type == "file" and ", saved as " .. now.backup .. "/old" or "",
      diff and ". The differences from that:\n" .. diff:gsub("\n$", "") or "") }
end

--- The state of a directory has no content. So a new one in the place of a removed one is compared with the backup.
---@param target ensure.Target
---@param path string
---@param now ensure.Situation
---@param timeout number
---@return ensure.PathObstacle?
local function recreated_directory(target, path, now, timeout)
  local state = now.found.state
  local is_observed = state.stamp and not now.found.is_uncertain
  if now.fact.to ~= "absent" or state.type ~= "directory" or not is_observed then return nil end
  local entry = target:read({ script = scripts.COMPARE, args = { "compare", now.backup, now.fact.path },
    what = "read the backup " .. now.backup, touches = model.read_path(path), timeout = timeout }):match("[^\n]+")
  return entry and { code = "ensure.changed", changed = { now.found.path },
    reason = "the directory was recreated since the step",
    details = ("the directory was recreated since the step, and its entry %s is missing or differs from the backup"
      .. " %s/old. Move the new directory away"):format(entry, now.backup) } or nil
end

--- False if the digest leaves out something that the step changes: a secret, or the content of a directory.
---@param spec ensure.PathSpec
---@param now ensure.Situation
---@return boolean
local function is_digest_complete(spec, now)
  local state = now.found.state
  if state.type == "file" then return states.digest(state) == state.detail:sub(1, 16) end
  if state.type ~= "directory" then return true end
  return now.fact.to ~= "absent" and (not spec.undo_script or state.holds == "empty")
end

--- The exit codes with which a script refuses, always before its change. After any other it may have made the change.
local REFUSALS = { [71] = true, [72] = true, [73] = true, [74] = true, [76] = true }

--- For a backup without `before`. False only if the path has its previous state, or the step has not changed it.
---@param step ensure.Step
---@param spec ensure.PathSpec
---@param now ensure.Situation
---@return boolean
local function needs_backup(step, spec, now)
  local state, fact = now.found.state, now.fact
  local digest, has_old_attributes = states.digest(state), states.text(state) == fact.state
  local seems_unchanged = has_old_attributes and digest == fact.digest
  if seems_unchanged and is_digest_complete(spec, now) then return false end
  if backups.was_used(step) then return true end
  -- A script writes `before` ahead of its change, and replaces content by a rename, which changes the stamp.
  if now.access == "readable" or has_old_attributes and fact.stamp and fact.stamp == state.stamp then return false end
  local record = native.step_state(step.path)
  if record.attempts > 1 or not record.failed_exit_code then return true end
  -- Older journals have no stamp.
  return not (REFUSALS[record.failed_exit_code] or seems_unchanged and not fact.stamp)
end

--- What keeps the undo from restoring the previous state, with the cause that no answer removes first.
---@param target ensure.Target
---@param step ensure.Step
---@param path string  as the step names it
---@param spec ensure.PathSpec
---@param now ensure.Situation
---@param timeout number
---@return ensure.PathObstacle?
local function obstacle_of(target, step, path, spec, now, timeout)
  if not now.before then
    local problem = backups.problem(now.backup, now.access)
    return needs_backup(step, spec, now) and { code = "ensure.no_backup", reason = problem,
      details = ("%s. Before the step it was %s%s"):format(problem, now.fact.state,
        backups.was_used(step) and "" or ". The step did not finish, so it may not have changed the path") } or nil
  end
  local previous, current = states.parse(now.before), now.found.state
  if now.before == states.line(current) or now.is_same_file then
    return recreated_directory(target, path, now, timeout)
  end
  local needs_old = previous.type ~= "absent" and (previous.type ~= "directory" or now.fact.to == "absent")
    and not (previous.type == "directory" and current.type == "directory")
  -- A finished restore has deleted `old`, so a later change by somebody else cannot be replaced any more.
  if needs_old and now.after:find("\nno old\n", 1, true) then
    return { code = now.is_own and "ensure.no_backup" or "ensure.changed",
      reason = (now.is_own and "the" or "it has changed since the step, and the") .. " backup " .. now.backup
        .. "/old is missing" }
  end
  local gone = previous.type == "link" and not now.after:find("\ndangling\n", 1, true)
    and path_obstacles.missing_destination(target, now.found.path, previous.detail or "",
      now.after:find("\nresolves\n", 1, true) ~= nil, timeout)
  if gone then
    now.found.is_unmodelled = now.found.is_unmodelled or gone.is_unmodelled
    return { code = "ensure.no_target", changed = { gone.top .. "/" },
      reason = ("its previous target %s no longer exists"):format(previous.detail) }
  end
  return not now.is_own and foreign_state(target, path, now, timeout) or nil
end

--- The members of an archive that somebody else has changed. Finding them reads the whole directory.
---@param target ensure.Target
---@param step ensure.Step
---@param now ensure.Situation
---@param timeout number
---@return ensure.PathObstacle?
local function changed_members(target, step, now, timeout)
  local directory, planned = now.found.path, model.of(target).paths
  if not path_obstacles.can_check() or not obstacles.are_expected(step.path) then return nil end
  local names = target:read { script = native.internal("ensure/archives/archive_scripts").CHANGED, what = "read "
    .. directory, args = { "changed members", now.backup, directory }, touches = model.read_path(directory),
      timeout = timeout }
  local changed = text.map(text.words(names, "%.(/[^\n]*)"), function(name)
    -- An earlier undo restores or removes it, or a directory around it.
    for slash in (name .. "/"):gmatch(".()/") do
      local state = planned[directory .. name:sub(1, slash - 1)]
      if state and (state.type ~= "directory" or state.unmodelled or state.removed_members) then return nil end
    end
    return directory .. name
  end)
  local listed = changed[1] and native.internal("ensure/resource").short_list(changed)
  return listed and { code = "ensure.changed", what = listed, changed = changed, files = changed, can_restore = true,
    reason = "changed since it was unpacked", details = "somebody else has changed these files since the step: "
      .. listed } or nil
end

--- A step that a resume has repeated on a rebuilt host has made a new backup, of the state after the rebuild.
---@param target ensure.Target
---@param step ensure.Step
---@param path string  as the step names it
---@param now ensure.Situation
---@param timeout number
local function report_replaced_backup(target, step, path, now, timeout)
  if not facts.read(step.path, "repeated") then return end
  local previous, first = previous_state(target, now, timeout), now.fact.digest
  previous.is_secret = first == "secret"
  if first == states.digest(previous) or first == "secret" and previous.type == "file" then return end
  obstacles.cannot_restore(path .. (target.name and " on " .. target.name or ""), ("its backup from before the run is"
    .. " gone. It was %s, and is now as before the repetition of the step"):format(now.fact.state))
end

--- True if the operator has answered `revert`, and the step's keys and lines are back.
---@param target ensure.Target
---@param step ensure.Step
---@param spec ensure.PathSpec
---@param now ensure.Situation
---@param timeout number
---@return boolean
local function is_reverted(target, step, spec, now, timeout)
  if not spec.reversible or not native.rolling_back() then return false end
  return edit_undo().is_done(target, step, spec.reversible, now, timeout)
end

--- Notes in the obstacle whether the answer `revert` applies, and returns the file that it would write.
---@param target ensure.Target
---@param step ensure.Step
---@param spec ensure.PathSpec
---@param now ensure.Situation
---@param obstacle ensure.PathObstacle?
---@param timeout number
---@return ensure.State?
local function offer_revert(target, step, spec, now, obstacle, timeout)
  if not obstacle or not obstacle.can_restore or not spec.reversible then return nil end
  if not path_obstacles.can_check() and run.options.obstacles ~= "revert" then return nil end
  local reverted, problem = edit_undo().prepare(target, step, spec.reversible, now, timeout)
  obstacle.can_revert, obstacle.revert_problem = reverted and true, problem
  -- A plan without an answer keeps the file, but the undo of an earlier step may need this one to be reverted.
  if reverted and not obstacles.is_answer(run.options.obstacles) then
    model.of(target).if_reverted[now.found.path] = reverted
  end
  return reverted
end

---@param target ensure.Target
---@param step ensure.Step
---@param path string  as the step names it
---@param spec ensure.PathSpec
---@param timeout number
function undo.run(target, step, path, spec, timeout)
  local now = inspect(target, step, spec, timeout)
  if not now or is_superseded(target, step, now, timeout) then return end
  local current, fact = now.found.state, now.fact
  local differs = now.before ~= nil and now.before ~= states.line(current) and not now.is_same_file
  local is_archive = now.before and spec.undo_script and current.type == "directory" or false
  local takes_content = is_archive or current.type == "link" and now.before == "absent"
  if (differs or is_archive) and path_obstacles.is_needed(target, path, now.found.path, takes_content, timeout) then
    return
  end
  local function decide(obstacle)
    if not obstacle then return nil end
    obstacle.path, obstacle.found, obstacle.backup = path, now.found, now.backup
    return path_obstacles.meet(target, obstacle, timeout)
  end
  local was_reverted = differs and is_reverted(target, step, spec, now, timeout)
  local obstacle = not was_reverted and obstacle_of(target, step, path, spec, now, timeout) or nil
  local reverted = was_reverted and current or offer_revert(target, step, spec, now, obstacle, timeout)
  local choice = was_reverted and "revert" or decide(obstacle)
  if choice == "keep" then return end
  if choice == "revert" then
    edit_undo().send(target, step, path, spec.reversible, now, reverted, timeout)
    return
  end
  local members = is_archive and decide(changed_members(target, step, now, timeout))
  local saves = members == "restore" or choice == "restore" and (current.type == "file" or current.type == "link")
  local saved_in = saves and path_obstacles.directory_for_found(step.path, now.backup)
  local has_rest = now.before and (#now.found.top > #fact.top or is_archive)
  if not differs and not has_rest and not now.is_staged then return end
  if differs then report_replaced_backup(target, step, path, now, timeout) end
  local previous = differs and previous_state(target, now, timeout) or current
  local diff, kept_diff, page_diff = states.diffs(path, current, previous)
  local has_files = previous.type == "absent" and current.type == "directory" and current.holds ~= "empty"
  local what = has_files and (spec.undo_script and "remove what was unpacked into " .. path
      or ("remove %s, unless it still has files"):format(path))
    or previous.type == "absent" and "remove " .. path
    or previous.type == "link" and ("link %s to %s"):format(path, previous.detail) or "restore " .. path
  what = what .. (saves and ", after saving what has changed" or "")
  -- Something else may be in the place of an archive's directory.
  local script = now.before and (is_archive or not saves) and spec.undo_script or scripts.RESTORE
  target:change { script = script, args = { "restore", path },
    touches = path,
    note = { mark = previous.type == "absent" and "-" or current.type == "absent" and "+" or "~", diff = page_diff },
    what = what .. states.attribute_changes(current, previous), timeout = timeout, diff = diff, kept_diff = kept_diff,
    stdin = table.concat({ now.backup, fact.path, backups.stage(fact.top, now.backup), fact.top, states.line(current),
      "", "", members == "keep" and "keep" or "", "", saved_in or "", "" }, "\n") }
  if saved_in then
    obstacles.saved(path .. (target.name and " on " .. target.name or ""),
      saved_in .. (members and "" or fact.path:match("/[^/]*$")))
  end
  if previous.type == "directory" and current.type == "absent" then previous.unmodelled = path end
  if spec.undo_script and now.before and previous.type == "directory" then
    previous = states.parse(now.before)
    previous.removed_members = now.backup .. "/members"
  end
  probe.plan(target, fact.path, now.found, (has_files and not spec.undo_script or members == "keep") and current
    or previous, page_diff)
end

---@param target ensure.Target
---@param step ensure.Step
---@param spec ensure.PathSpec
---@param timeout number
---@return boolean
---@return string?
---@return boolean?  true: without the backup it cannot tell
function undo.is_done(target, step, spec, timeout)
  local now = inspect(target, step, spec, timeout)
  if not now or is_superseded(target, step, now, timeout) then return true end
  if not now.before then
    return not needs_backup(step, spec, now), backups.problem(now.backup, now.access), true
  end
  local state = now.found.state
  local has_to_stay = now.before == "absent" and state.type == "directory" and not state.holds
  local is_back = has_to_stay or now.is_same_file or now.before == states.line(state)
  return is_back or is_reverted(target, step, spec, now, timeout), states.text(state)
end

--- True if the backup shows that the step has made the path's current state.
---@param target ensure.Target
---@param step ensure.Step
---@param spec ensure.PathSpec
---@param timeout number
---@return boolean
function undo.is_as_left(target, step, spec, timeout)
  local now = inspect(target, step, spec, timeout)
  return now ~= nil and now.is_own
end

return undo
