-- Finds the runs whose changes a resume or a rollback could overwrite.
local native = ...

local text = native.internal("front/text")

local THIS_MACHINE = "this machine"
local MOST_CHANGES = 3
local LOOPBACK = { ["127.0.0.1"] = true, ["::1"] = true, localhost = true }

---@class history.Footprint
---@field targets string[]  the hosts that the run has locked
---@field changes table[]  one for each host or server
---@field local_changes table[]  one for each path on this machine, if the run has targets
---@field cwd string  relative paths start there
---@field by_hand boolean  a person has done a manual step
---@field sessions { time: string, ignored_runs: string[], rolls_back: boolean }[]
---@field folder { id: string, path: string }?  these three only of the run that is to continue
---@field pending table[]?  the only work that it will do
---@field unlocked string?  its procedure, if it goes forward without locked hosts

--- The names and addresses of the hosts or servers that a change went to. Empty: they cannot be identified.
---@param change table
---@return string[]
local function servers_of(change)
  local server = (change.subject or ""):gsub(" > .*", "")
  if server == THIS_MACHINE then return { server } end
  -- Two contexts can be one cluster, and a journal has only the name of the context.
  if server:find("^cluster ") then return { "Kubernetes" } end
  local ensemble, jump_host = server:match("^ensemble ([^ /]+)"), server:match(" via [^ @]*@([^ :]+)")
  local addresses = ensemble and text.words(ensemble .. ",", "%[?([^,]-)%]?:%d+,") or { change.address }
  return text.append(text.map(addresses, function(address)
    return LOOPBACK[address] and (jump_host or "localhost") or address:lower()
  end), { change.host })
end

--- nil: the run may have worked anywhere.
---@param footprint history.Footprint
---@return table<string, true?>?
local function all_servers(footprint)
  local names = {}
  for _, name in ipairs(footprint.targets) do names[name] = true end
  for _, change in ipairs(footprint.changes) do
    local servers = servers_of(change)
    if not servers[1] then return nil end
    for _, name in ipairs(servers) do names[name] = true end
  end
  return next(names) and names or nil
end

--- The absolute path of a change on this machine; nil: it is a command.
---@param change table
---@param cwd string
---@return string?
local function local_path(change, cwd)
  local path = change.subject:match("^" .. THIS_MACHINE .. " > (.+)")
  if not path then return nil end
  path = path:find("^/") and path or cwd .. "/" .. path
  -- Links are resolved as they are now. The file itself may be gone.
  local directory, name = path:match("^(.*/)([^/]*)$")
  path = native.real_path(path) or (native.real_path(directory) or directory) .. "/" .. name
  local parts = {}
  for part in path:gmatch("[^/]+") do
    if part == ".." then parts[#parts] = nil elseif part ~= "." then parts[#parts + 1] = part end
  end
  return "/" .. table.concat(parts, "/")
end

--- The changes of the later run to local paths that the run has changed, too.
---@param own history.Footprint
---@param later history.Footprint
---@return table[]
local function shared_local_changes(own, later)
  local paths = {}
  for _, path in ipairs(text.map(own.local_changes, function(change) return local_path(change, own.cwd) end)) do
    paths[path] = true
  end
  return text.map(later.local_changes, function(change)
    return paths[local_path(change, later.cwd) or ""] and change
  end)
end

--- What the later run has done where the run has worked; nil: nothing.
---@param own history.Footprint
---@param later history.Footprint
---@return string?
local function conflict(own, later)
  if not later.changes[1] and not later.by_hand then return nil end
  local names = all_servers(own)
  -- Runs for different hosts all keep their notes and downloads on the operator's machine, so only equal paths count.
  if names and own.targets[1] and later.targets[1] then names[THIS_MACHINE] = nil end
  local function shares(servers)
    return not names or not servers[1] or text.map(servers, function(name) return names[name] end)[1]
  end
  local function describe(change) return native.internal("history/run").without_checksums(change.call) end
  local shared = text.map(later.changes, function(change) return shares(servers_of(change)) and describe(change) end)
  if not shared[1] then shared = text.map(shared_local_changes(own, later), describe) end
  if shared[1] then return table.concat(text.append({}, shared, MOST_CHANGES), "; ") end
  if not (later.targets[1] or later.by_hand) or not shares(later.targets) then return nil end
  return later.changes[1] and describe(later.changes[1]) or "a manual step"
end

---@class history.Obstacle
---@field id string
---@field text string
---@field is_procedure boolean?
---@field only_warns boolean?
---@field blocks boolean?  it needs --ignore-later-runs
---@field can_roll_back boolean?

--- An override for a rollback does not hold for a resume, which also reaches hosts that the run has not changed yet.
---@param footprint history.Footprint
---@param rolls_back boolean
---@return table<string, string?>  id of a run -> the time at which the operator last ignored it
local function ignored_times(footprint, rolls_back)
  local times = {}
  for _, session in ipairs(footprint.sessions) do
    if rolls_back or not session.rolls_back then
      for _, id in ipairs(session.ignored_runs) do times[id] = session.time end
    end
  end
  return times
end

---@param work { path: string }[]
---@param change table
---@return boolean
local function is_part_of(work, change)
  local step = (change.step or ""):gsub("^undo: ", "") .. "/"
  return text.map(work, function(part) return text.starts(step, part.path:gsub("^undo: ", "") .. "/") end)[1] ~= nil
end

--- Reduces the footprint of a partial run to its pending work, if that belongs to known hosts.
---@param footprint history.Footprint
---@param folder { id: string, path: string }
---@param pending { path: string, host: string? }[]
local function keep_pending(footprint, folder, pending)
  local hosts = text.map(pending, function(work) return work.host end)
  if #hosts < #pending then return end
  footprint.targets, footprint.pending = hosts, pending
  footprint.changes = text.map(native.internal("history/run").read(folder).changes, function(change)
    return is_part_of(pending, change) and change
  end)
  footprint.local_changes = text.map(footprint.changes, function(change) return change.subject and change end)
end

--- A run that locks no hosts does not show where it has yet to work. Another run of its procedure may have been there.
---@param own history.Footprint
---@param other { id: string, path: string }
---@param since string
---@return string?
local function conflict_in_procedure(own, other, since)
  local Run = native.internal("history/run")
  return text.map(Run.read(other).changes, function(change)
    local counts = change.time > since and not text.starts(change.state, "not applied")
    return counts and (not own.pending or is_part_of(own.pending, change)) and Run.without_checksums(change.call)
  end)[1]
end

--- True if this run is in the way of a rollback of the other one, too.
---@param folder { id: string, path: string }
---@param other { id: string, path: string }
---@param other_start table
---@return boolean
local function blocks_in_turn(folder, other, other_start)
  local theirs = native.run_footprint(other, "")
  local since = ignored_times(theirs, true)[folder.id] or folder.id > other.id and "" or other_start.t
  return conflict(theirs, native.run_footprint(folder, since)) ~= nil
end

---@param other { id: string, path: string }
---@param own history.Footprint
---@param since string  only changes after this time count
---@return history.Obstacle?
local function obstacle_of(other, own, since)
  local summary = native.run_summary(other)
  if not summary or summary.last_time <= since then return nil end
  local is_same = own.unlocked == summary.start.procedure
  local change = conflict(own, native.run_footprint(other, since))
    or is_same and conflict_in_procedure(own, other, since)
  if not change then return nil end
  if summary.state == "rolled_back" then
    local left = native.internal("history/run").read(other):remains()[1]
    return left and { id = other.id, only_warns = true,
      text = ("the run %s is rolled back, except for %s"):format(other.id, left) }
  end
  local is_procedure = summary.start.script ~= true
  local name = summary.start.procedure == "shared.hosts" and "`opshost hosts run`"
    or summary.start.prompt and ("`opshost %s`"):format(summary.start.procedure) or summary.start.procedure
  -- Nothing says that another procedure works where a run without hosts and changes will.
  local is_guess = own.unlocked and not is_same and not own.changes[1] and not own.pending
  return { id = other.id, is_procedure = is_procedure, only_warns = summary.start.prompt or is_guess,
    can_roll_back = is_procedure and summary.state ~= "abandoned"
      and not blocks_in_turn(own.folder, other, summary.start),
    text = ("the run %s of %s (%s), for example: %s"):format(other.id, name, summary.state, change) }
end

---@param start table  the first record of a run
---@return boolean
local function only_observes(start)
  return start.uses ~= nil and not text.map(text.keys(start.uses), function(name)
    return start.uses[name] ~= "observe"
  end)[1]
end

---@param folder { id: string, path: string }
---@param options { rolls_back: boolean, is_done: boolean? }
---@return history.Obstacle[]  latest first
return function(folder, options)
  local summary, own = native.run_summary(folder), native.run_footprint(folder, "")
  local start, pending, ignored_at = summary.start, summary.pending, ignored_times(own, options.rolls_back)
  if not own.changes[1] and (options.rolls_back or only_observes(start)) then return {} end
  own.folder, own.unlocked = folder, not options.rolls_back and not own.targets[1] and start.procedure or nil
  if summary.state == "partial" and pending[1] and text.starts(pending[1].path, "undo: ") == options.rolls_back then
    keep_pending(own, folder, pending)
  end
  local found = text.map(native.list_runs(), function(other)
    -- An earlier run may have been resumed since. The clock of a test does not show that.
    local is_later = other.id > folder.id
    if other.id == folder.id or not is_later and start.mock then return nil end
    local ok, result = native.pcall(obstacle_of, other, own, ignored_at[other.id] or is_later and "" or start.t)
    if ok then return result end
    if native.is_stop(result) or not native.is_error(result) then error(result, 0) end
    return is_later and not ignored_at[other.id]
      and { id = other.id, is_procedure = true, text = ("the run %s: %s"):format(other.id, result.message) }
  end)
  local pruned = native.latest_removed_run()
  if pruned > folder.id and not ignored_at[pruned] then
    found[#found + 1] = { id = pruned,
      text = ("runs up to %s were deleted (`opshost runs --prune`), so their changes are unknown"):format(pruned) }
  end
  -- Repairs by hand must not block an unfinished run.
  for _, one in ipairs(found) do one.blocks = (one.is_procedure or options.is_done) and not one.only_warns end
  return found
end
