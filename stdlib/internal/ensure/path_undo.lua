-- The undo of a step on a path. It accepts the previous state and the step's own states, and no other.
local native = ...

local backups = native.internal("ensure/backups")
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
---@field is_own boolean  the step has made the current state
---@field is_staged boolean

---@param target ensure.Target
---@param step ensure.Step
---@param spec ensure.PathSpec
---@param timeout number
---@return ensure.Situation?  nil: the step has not begun to change the path
local function inspect(target, step, spec, timeout)
  local fact, backup = step:recall("before"), backups.recorded(step)
  if not fact then return nil end
  local before, staged, after = target:read({ script = scripts.READ_BACKUP, what = "read the backup " .. backup,
    args = { "backup", backup, undo.stage(fact.top, backup) }, touches = model.read_path(backup), timeout = timeout })
    :match("^([^\n]*)\n(%l*)(\n.*)$")
  local found = probe.path(target, fact.path, { limit = spec.limit, timeout = timeout })
  return { fact = fact, backup = backup, found = found, before = before and before:match(".+"),
    is_staged = staged == "staged",
    is_own = (after or ""):find("\n" .. states.line(found.state) .. "\n", 1, true) ~= nil }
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

--- Without a backup the script has not reached its change, or somebody has deleted the backup.
---@param target ensure.Target
---@param step ensure.Step
---@param path string
---@param now ensure.Situation
local function check_untouched(target, step, path, now)
  local digest, record = states.digest(now.found.state), native.step_state(step.path)
  if digest == now.fact.digest and states.text(now.found.state) == now.fact.state then return end
  if not record.acted and record.state ~= "done" and digest ~= now.fact.to then return end
  target:fail("ensure.no_backup", "restore " .. path, ("the backup %s is missing. Before the step it was %s"):format(
    now.backup, now.fact.state))
end

---@param target ensure.Target
---@param step ensure.Step
---@param path string  as the step names it
---@param spec ensure.PathSpec
---@param timeout number
function undo.run(target, step, path, spec, timeout)
  local now = inspect(target, step, spec, timeout)
  if not now then return end
  local current, fact = now.found.state, now.fact
  local differs = now.before ~= nil and now.before ~= states.line(current)
  if not now.before then check_untouched(target, step, path, now) end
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
  probe.plan(target, fact.path, now.found, has_files and not spec.undo_script and current or previous, page_diff)
end

---@param target ensure.Target
---@param step ensure.Step
---@param spec ensure.PathSpec
---@param timeout number
---@return boolean
---@return string?
function undo.is_done(target, step, spec, timeout)
  local now = inspect(target, step, spec, timeout)
  if not now or not now.before then return true end
  local state = now.found.state
  local has_to_stay = now.before == "absent" and state.type == "directory" and not state.holds
  return has_to_stay or now.before == states.line(state), states.text(state)
end

return undo
