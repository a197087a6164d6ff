-- The obstacles of the undos of steps on paths, in the form that procedure/obstacles.lua takes.
local native = ...

local model = native.internal("ensure/model")
local obstacles = native.internal("procedure/obstacles")
local probe = native.internal("ensure/probe")
local run = native.internal("procedure/run")
local text = native.internal("front/text")

local path_obstacles = {}

--- %Z has whole seconds, and %z the fraction, which BusyBox may leave at zero.
local CHANGE_TIMES = [[for path; do stat -c '%Z %z' "$path" 2>/dev/null || echo; done]]

--- Programs create and remove these paths as they start and stop, so a link into them may dangle for a time.
local VOLATILE = { "/run/", "/var/run/", "/dev/", "/proc/", "/sys/" }

--- False in an offline test: its model and its recordings lack the reads of these checks.
---@return boolean
function path_obstacles.can_check() return not native.seam or native.is_recording == true end

--- The least time between the creation of the backup and the earliest change of these paths; nil: it is unknown.
---@param target ensure.Target
---@param backup string
---@param paths string[]
---@param timeout number
---@return number?
local function changed_after(target, backup, paths, timeout)
  local lines = text.lines(target:read { script = CHANGE_TIMES, what = "read " .. paths[1], timeout = timeout,
    args = { "change times", backup .. "/lock", unpack(paths) }, touches = native.is_plan() and "/dev/null" or nil })
  local seconds, is_rounded = {}, true
  for i = 1, #paths + 1 do
    local whole, fraction = (lines[i] or ""):match("^(%d+) %S+ [%d:]+(%.?%d*)")
    if not whole then return nil end
    seconds[i], is_rounded = tonumber(whole .. fraction), is_rounded and not fraction:find("[1-9]")
  end
  return math.min(unpack(seconds, 2)) - seconds[1] - (is_rounded and 1 or 0)
end

---@class ensure.PathObstacle
---@field code string
---@field path string  as the step names it
---@field reason string  for the list of all obstacles
---@field details string?  the reason for the error of this one obstacle
---@field what string?  if it is only a part of `path`
---@field can_restore boolean?
---@field found ensure.Probe?  what is at the path now
---@field changed string[]?  the resolved paths that somebody else has changed
---@field backup string?

--- The path to which a link points, with all links resolved.
---@param target ensure.Target
---@param link string  resolved
---@param to string
---@param timeout number
---@return ensure.Probe?  nil: this user cannot read it
local function destination(target, link, to, timeout)
  local path = (to:find("^/") and "" or probe.parent(link) .. "/") .. to:gsub("(.)/+$", "%1")
  local ok, found = native.pcall(probe.path, target, path, { follow = true, timeout = timeout })
  if ok then return found end
  if not native.is_error(found) or not text.starts(found.code, "ensure.") then error(found, 0) end
  return nil
end

---@param target ensure.Target
---@param given ensure.PathObstacle
---@param timeout number
---@return "keep"|"restore"
function path_obstacles.meet(target, given, timeout)
  local found, changed = given.found, given.changed
  local is_link = found and found.state.type == "link" and (path_obstacles.can_check() or run.options.obstacles)
  local needed = found and is_link and destination(target, found.path, found.state.detail or "", timeout)
  return obstacles.meet { what = (given.what or given.path) .. (target.name and " on " .. target.name or ""),
    reason = given.reason, can_restore = given.can_restore, is_in_effect = given.code ~= "ensure.changed",
    error = select(2, native.pcall(target.fail, target, given.code, "restore " .. given.path,
      given.details or given.reason)),
    target = target.id, needs = needed and needed.path or nil, is_unmodelled = found and found.is_unmodelled,
    changed_after = changed and path_obstacles.can_check() and function()
      return changed_after(target, given.backup or "", text.append({}, changed, 100), timeout)
    end or nil }
end

--- The links on this target whose undos the operator has skipped.
---@param target ensure.Target
---@param timeout number
---@return procedure.KeptLink[]
local function skipped_links(target, timeout)
  local skipped = native.internal("procedure/skips").steps
  return text.map(next(skipped) and path_obstacles.can_check() and run.ready_steps or {}, function(ready)
    if ready.kind ~= "link" or ready.target.id ~= target.id or not skipped[ready.step.path] then return nil end
    local name = ready.goals[1].subject
    local link = probe.path(ready.target, name, { timeout = timeout })
    local needed = link.state.type == "link" and destination(ready.target, link.path, link.state.detail or "", timeout)
    return needed and { what = name, target = target.id, needs = needed.path }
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
  path_obstacles.meet(target, { code = "ensure.changed", path = path, reason = "the link " .. link .. " points there" },
    timeout)
  return true
end

--- True if a step that is not undone yet has removed this path, or a directory above it.
---@param target ensure.Target
---@param path string
---@return boolean
local function comes_back(target, path)
  for _, list in ipairs(native.internal("procedure/subjects").changes_on(target.id, { path })) do
    for _, effect in ipairs((list.relation == "at" or list.relation == "above") and list.entries or {}) do
      local is_open = run.undos[effect.step] and not (native.step_state("undo: " .. effect.step) or {}).finished
      if effect.deletes and is_open and not model.of(target).paths[effect.subjects[1]] then return true end
    end
  end
  return false
end

--- The previous target of a link, if it no longer exists. Housekeeping deletes old releases.
---@param target ensure.Target
---@param link string  resolved
---@param to string
---@param timeout number
---@return ensure.Probe?
function path_obstacles.missing_destination(target, link, to, timeout)
  local found = (path_obstacles.can_check() or run.options.obstacles) and destination(target, link, to, timeout)
  if not found or found.state.type ~= "absent" then return nil end
  for _, prefix in ipairs(VOLATILE) do
    if text.starts(found.path, prefix) and not text.starts(link, prefix) then return nil end
  end
  return not comes_back(target, found.path) and found or nil
end

return path_obstacles
