-- The undo of a step on a path. It accepts the previous state and the step's own states, and no other.
local native = ...

local backups = native.internal("ensure/backups")
local earlier_undos = native.internal("ensure/earlier_undos")
local facts = native.internal("procedure/step_facts")
local model = native.internal("ensure/model")
local probe = native.internal("ensure/probe")
local scripts = native.internal("ensure/path_scripts")
local states = native.internal("ensure/states")

local undo = {}

--- The staging directory of a step. Its name is the same in a resume, which removes what a killed script has left.
---@param top string
---@param backup string
---@return string
function undo.stage(top, backup) return top .. "/.opshost-" .. native.sha256(backup):sub(1, 16) end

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
    args = { "backup", backup, undo.stage(fact.top, backup) }, touches = model.read_path(backup), timeout = timeout })
    :match("^([^\n]*)\n(%l*)(\n.*)$")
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
      local restored, has_sent = earlier.fact.path, native.step_state("undo: " .. path).changed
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
local function refuse_foreign_state(target, path, now, timeout)
  local previous = previous_state(target, now, timeout)
  local diff, kept_diff = states.diffs(path, previous, now.found.state)
  -- The error goes into the journal, which gets no lines of private files.
  if diff and kept_diff and not kept_diff:find("^%-%-%-") then native.warn(diff) end
  diff = kept_diff or diff
  target:fail("ensure.changed", "restore " .. path, ("it has changed since the step. It is %s. Before the"
    .. " step it was %s%s%s"):format(states.text(now.found.state), now.fact.state,
    previous.type == "file" and ", saved as " .. now.backup .. "/old" or "",
    diff and ". The differences from that:\n" .. diff:gsub("\n$", "") or ""))
end

--- The state of a directory has no content. So a new one in the place of a removed one is compared with the backup.
---@param target ensure.Target
---@param path string
---@param now ensure.Situation
---@param timeout number
local function refuse_recreated_directory(target, path, now, timeout)
  local state = now.found.state
  local is_observed = state.stamp and not now.found.is_uncertain
  if now.fact.to ~= "absent" or state.type ~= "directory" or not is_observed then return end
  local entry = target:read({ script = scripts.COMPARE, args = { "compare", now.backup, now.fact.path },
    what = "read the backup " .. now.backup, touches = model.read_path(path), timeout = timeout }):match("[^\n]+")
  if not entry then return end
  target:fail("ensure.changed", "restore " .. path, ("the directory was recreated since the step, and its entry %s is"
    .. " missing or differs from the backup %s/old. Move the new directory away"):format(entry, now.backup))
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
  if not now.before and needs_backup(step, spec, now) then
    target:fail("ensure.no_backup", "restore " .. path, ("%s. Before the step it was %s%s"):format(
      backups.problem(now.backup, now.access), fact.state,
      backups.was_used(step) and "" or ". The step did not finish, so it may not have changed the path"))
  end
  if now.before and not differs then refuse_recreated_directory(target, path, now, timeout) end
  if differs and not now.is_own then refuse_foreign_state(target, path, now, timeout) end
  local has_rest = now.before and (#now.found.top > #fact.top or spec.undo_script and current.type == "directory")
  if not differs and not has_rest and not now.is_staged then return end
  local previous = differs and previous_state(target, now, timeout) or current
  local diff, kept_diff, page_diff = states.diffs(path, current, previous)
  local has_files = previous.type == "absent" and current.type == "directory" and current.holds ~= "empty"
  local what = has_files and (spec.undo_script and "remove what was unpacked into " .. path
      or ("remove %s, unless it still has files"):format(path))
    or previous.type == "absent" and "remove " .. path
    or previous.type == "link" and ("link %s to %s"):format(path, previous.detail) or "restore " .. path
  target:change { script = now.before and spec.undo_script or scripts.RESTORE, args = { "restore", path },
    touches = path,
    note = { mark = previous.type == "absent" and "-" or current.type == "absent" and "+" or "~", diff = page_diff },
    what = what .. states.attribute_changes(current, previous), timeout = timeout, diff = diff, kept_diff = kept_diff,
    stdin = table.concat({ now.backup, fact.path, undo.stage(fact.top, now.backup), fact.top, states.line(current),
      "", "", "", "", "", "" }, "\n") }
  if previous.type == "directory" and current.type == "absent" then previous.unmodelled = path end
  if spec.undo_script and now.before and previous.type == "directory" then
    previous = states.parse(now.before)
    previous.removed_members = now.backup .. "/members"
  end
  probe.plan(target, fact.path, now.found, has_files and not spec.undo_script and current or previous, page_diff)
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
  return has_to_stay or now.is_same_file or now.before == states.line(state), states.text(state)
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
