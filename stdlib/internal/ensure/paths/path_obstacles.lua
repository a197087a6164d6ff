-- The obstacles of the undos of steps on paths, in the form that process/obstacles.lua takes.
local native = ...

local causes = native.internal("rollback/obstacle_cause")
local model = native.internal("ensure/model")
local obstacles = native.internal("process/obstacles")
local probe = native.internal("ensure/paths/probe")
local run = native.internal("process/run")
local ready_steps = native.internal("process/ready_steps")
local scripts = native.internal("ensure/paths/path_scripts")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local path_obstacles = {}

local MOST_PATHS = 80

--- Linux takes file times from a clock that advances in ticks of at most this many seconds.
local CLOCK_TICK = 0.01

--- %Z has whole seconds, and %z the fraction, which BusyBox may leave at zero.
local CHANGE_TIMES = [[for path; do stat -c '%Z %z' "$path" 2>/dev/null || echo; done]]

--- Programs create and remove these paths as they start and stop, so a link into them may dangle for a time.
local VOLATILE = { "/run/", "/var/run/", "/dev/", "/proc/", "/sys/" }

--- False in an offline test: its model and its recordings lack the reads of these checks.
---@return boolean
function path_obstacles.can_check() return not native.seam or native.is_recording == true end

--- When these paths last changed, in seconds on the target's clock, and the precision; nil: one of them is missing.
---@param target ensure.Target
---@param paths string[]
---@param timeout number
---@return number[]?
---@return number
local function change_times(target, paths, timeout)
  local lines = text.lines(target:read { script = CHANGE_TIMES, what = "read " .. paths[#paths], timeout = timeout,
    args = { "change times", unpack(paths) }, touches = native.is_plan() and "/dev/null" or nil })
  local seconds, precision = {}, 1
  for i = 1, #paths do
    local whole, fraction = (lines[i] or ""):match("^(%d+) %S+ [%d:]+(%.?%d*)")
    if not whole then return nil, 1 end
    seconds[i], precision = tonumber(whole .. fraction), fraction:find("[1-9]") and CLOCK_TICK or precision
  end
  return seconds, precision
end

--- The least and the most time from the creation of the backup to the earliest change of these paths; nil: unknown.
---@param target ensure.Target
---@param backup string
---@param paths string[]
---@param timeout number
---@return number?
---@return number?
local function changed_after(target, backup, paths, timeout)
  local seconds, precision = change_times(target, text.append({ backup .. "/lock" }, paths, MOST_PATHS), timeout)
  if not seconds then return nil end
  local delay = math.min(unpack(seconds, 2)) - seconds[1]
  return delay - precision, delay + precision
end

---@class ensure.PathObstacle
---@field code string
---@field path string  as the step names it
---@field reason string  for the list of all obstacles
---@field details string?  the reason for the error of this one obstacle
---@field what string?  if it is only a part of `path`
---@field can_restore boolean?
---@field can_revert boolean?
---@field revert_problem string?
---@field found ensure.Probe?  what is at the path now
---@field changed string[]?  the resolved paths that somebody else has changed; for a removed one, its directory
---@field files string[]?  those of them that are files or links
---@field backup string?
---@field follows procedure.KeptLink?

---@param link string  resolved
---@param to string
---@return string
local function absolute(link, to)
  return (to:find("^/") and "" or probe.parent(link) .. "/") .. to:gsub("(.)/+$", "%1")
end

---@param target ensure.Target
---@param path string
---@param follow boolean
---@param timeout number
---@return ensure.Probe?  nil: this user cannot read it
local function try_probe(target, path, follow, timeout)
  local ok, found = native.pcall(probe.path, target, path, { follow = follow, timeout = timeout })
  if ok then return found end
  if not native.is_error(found) or not text.starts(found.code, "ensure.") then error(found, 0) end
  return nil
end

--- The paths on the way from a link to what it finally points to, which is the last one.
---@param target ensure.Target
---@param link ensure.Probe?
---@param timeout number
---@return string[]?  nil: it is no link
local function needed_by(target, link, timeout)
  local paths = {}
  while link and link.state.type == "link" and #paths < MOST_PATHS do
    paths[#paths + 1] = absolute(link.path, link.state.detail or "")
    link = try_probe(target, paths[#paths], false, timeout)
    paths[#paths + 1] = link and link.path
  end
  return paths[1] and paths or nil
end

--- Notes what depends on a link that cannot go back. One that points to something older than the run holds up nothing.
---@param target ensure.Target
---@param obstacle procedure.Obstacle
---@param backup string
---@param timeout number
local function add_dependents(target, obstacle, backup, timeout)
  local undo, needs = obstacles.current_undo(), obstacle.needs or {}
  if not undo or causes.are_made_by_ready_step(undo, target.id, needs) then return end
  local is_timed = causes.own_undos_after(undo, target.id)[1] and path_obstacles.can_check()
  obstacle.withholds = causes.possible_makers(undo, target.id,
    is_timed and select(2, changed_after(target, backup, { needs[#needs] }, timeout)) or nil)
  obstacle.is_in_effect = obstacle.withholds[1] ~= nil
end

--- A script's own undo may overwrite a kept file, for example with its own backup. So the rollback saves a copy, and
--- says at its end if the file has changed.
---@param target ensure.Target
---@param given ensure.PathObstacle
---@param what string
---@param timeout number
local function protect(target, given, what, timeout)
  local undo, files = obstacles.current_undo(), given.files or {}
  if not undo or not files[1] or not path_obstacles.can_check() then return end
  if not causes.own_undos_after(undo, target.id)[1] then return end
  local copies = path_obstacles.directory_for_found(step_kind.forward(undo.path), given.backup or "")
  local names = table.concat(text.map(files, function(file) return "." .. file .. "\n" end))
  target:change { script = scripts.SAVE, args = { "save", given.path }, touches = "/dev/null", timeout = timeout,
    what = "save a copy of " .. (given.what or given.path), note = { mark = "+" },
    stdin = table.concat({ given.backup, "", copies .. ".stage", "", "", "", "", "", "", copies, names }, "\n") }
  if native.is_plan() then
    undo.planned_copies = (undo.planned_copies or 0) + 1
    return
  end
  undo.saved_copies = (undo.saved_copies or 0) + 1
  local function stamp()
    local seconds = change_times(target, text.append({}, files, MOST_PATHS), timeout)
    return table.concat(text.map(seconds or {}, function(one) return ("%.6f"):format(one) end), " ")
  end
  local before = stamp()
  table.insert(obstacles.last_checks, function()
    if stamp() == before then return end
    native.warn(("%s was to be kept, but has changed during the rollback, probably by an undo of the script. What was"
      .. " there is saved below %s"):format(what, copies))
  end)
end

--- Where an undo saves what somebody else has changed. Each attempt has its own, so that none replaces another's copy.
---@param step string
---@param backup string
---@return string
function path_obstacles.directory_for_found(step, backup)
  return ("%s/found-%d"):format(backup, (native.step_state(step_kind.undo_of(step)) or { attempts = 1 }).attempts)
end

---@param target ensure.Target
---@param given ensure.PathObstacle
---@param timeout number
---@return "keep"|"restore"|"revert"
function path_obstacles.meet(target, given, timeout)
  local found, changed, backup = given.found, given.changed, given.backup or ""
  ---@type procedure.Obstacle
  local obstacle = { what = (given.what or given.path) .. (target.name and " on " .. target.name or ""),
    reason = given.reason, can_restore = given.can_restore, is_in_effect = given.code ~= "ensure.changed",
    can_revert = given.can_revert, revert_problem = given.revert_problem,
    error = select(2, native.pcall(target.fail, target, given.code, "restore " .. given.path,
      given.details or given.reason)),
    target = target.id, is_unmodelled = found and found.is_unmodelled, follows = given.follows,
    needs = (path_obstacles.can_check() or run.options.obstacles) and needed_by(target, found, timeout) or nil,
    changed_after = changed and path_obstacles.can_check() and function()
      return (changed_after(target, backup, changed, timeout))
    end or nil }
  if obstacle.needs and obstacle.is_in_effect then add_dependents(target, obstacle, backup, timeout) end
  local choice = obstacles.meet(obstacle)
  if choice == "keep" then protect(target, given, obstacle.what, timeout) end
  return choice
end

--- The links on this target whose undos the operator has skipped.
---@param target ensure.Target
---@param timeout number
---@return procedure.KeptLink[]
local function skipped_links(target, timeout)
  local skipped = native.internal("operator/questions/skips").steps
  return text.map(next(skipped) and path_obstacles.can_check() and ready_steps.all or {}, function(ready)
    if ready.kind ~= "link" or ready.target.id ~= target.id or not skipped[ready.step.path] then return nil end
    local name = ready.goals[1].subject
    local needs = needed_by(ready.target, try_probe(ready.target, name, false, timeout), timeout)
    return needs and { what = name, target = target.id, needs = needs }
  end)
end

--- True if the path has to stay, because a link that the rollback keeps points there.
---@param target ensure.Target
---@param path string  as the step names it
---@param resolved string
---@param with_content boolean  the undo also removes what is below the path
---@param timeout number
---@return boolean
function path_obstacles.is_needed(target, path, resolved, with_content, timeout)
  local link = obstacles.link_that_needs(target.id, resolved, with_content, skipped_links(target, timeout))
  if not link then return false end
  path_obstacles.meet(target, { code = "ensure.changed", path = path, follows = link,
    reason = "the link " .. link.what .. " points there" }, timeout)
  return true
end

--- True if a step that is not undone yet has removed this path, or a directory above it.
---@param target ensure.Target
---@param path string
---@return boolean
local function comes_back(target, path)
  for _, list in ipairs(native.internal("journal/subjects").changes_on(target.id, { path })) do
    for _, effect in ipairs((list.relation == "at" or list.relation == "above") and list.entries or {}) do
      local is_open = run.undos[effect.step] and not (native.step_state(step_kind.undo_of(effect.step)) or {}).finished
      if effect.deletes and is_open and not model.of(target).paths[effect.subjects[1]] then return true end
    end
  end
  return false
end

--- The previous target of a link, if it no longer exists. Housekeeping deletes old releases.
---@param target ensure.Target
---@param link string  resolved
---@param to string
---@param has_existed boolean?  the backup says so; those of older versions do not
---@param timeout number
---@return ensure.Probe?
function path_obstacles.missing_destination(target, link, to, has_existed, timeout)
  local undo = obstacles.current_undo()
  -- An earlier step of the script may have moved it away, and that undo is still to come.
  if not has_existed and undo and causes.own_undos_after(undo, target.id)[1] then return nil end
  local found = (path_obstacles.can_check() or run.options.obstacles)
    and try_probe(target, absolute(link, to), true, timeout)
  if not found or found.state.type ~= "absent" then return nil end
  for _, prefix in ipairs(VOLATILE) do
    if text.starts(found.path, prefix) and not text.starts(link, prefix) then return nil end
  end
  return not comes_back(target, found.path) and found or nil
end

return path_obstacles
