-- The runs of the team, as this machine sees them.
local native = ...

local index = native.internal("journal/index")
local machine = native.internal("team/machine")
local messages = native.internal("operator/messages")
local text = native.internal("front/text")

---@class team.CopyState
---@field word "free"|"busy"|"taken"  busy: its process is connected; taken: the run continues on that machine itself
---@field silent_ms integer  since that process last reported
---@field who string  has last begun or continued it
---@field is_own boolean  the journal here is the one that goes on
---@field is_behind boolean  and it has records that the copy lacks

local runs = {}

---@param name string
---@return history.Folder?
---@return table? failure
function runs.find_here(name)
  local ok, folder = native.pcall(native.find_run, name)
  if not ok and (not native.is_error(folder) or folder.code ~= "usage.run") then error(folder, 0) end
  return ok and folder or nil, not ok and folder or nil
end

--- Finds a run here or in the team, and uses the machine of its copy. `last` is always an own run.
---@param name string
---@param given team.Given
---@return string id
---@return history.Folder? folder  nil: it is only on that machine
---@return boolean has_copy
function runs.find(name, given)
  local folder, failure = runs.find_here(name)
  if folder then return folder.id, folder, machine.use_of_run(folder, given) end
  assert(failure)
  if name == "last" or not messages.internal(failure).is_unknown or not machine.use_of_team(given) then
    error(failure, 0)
  end
  local id = machine.ask("find", { name = name })
  if not id then text.fail("usage.run", "%s and on %s", failure.message, native.copy_target()) end
  return id, nil, true
end

---@param id string
---@param state team.CopyState
---@return history.Folder
function runs.fetch(id, state)
  local folder = native.fetch_run(id, true, state.word == "busy")
  machine.store(folder)
  return folder
end

--- Brings the older of the two journals of a run up to date. A run that is not here is fetched.
---@param id string
---@return nil
function runs.refresh(id)
  local folder = runs.find_here(id)
  if folder and native.is_run_busy(folder) then return end
  ---@type team.CopyState?
  local state = native.state_of_copy(id)
  if not state then return end
  if not state.is_own then
    runs.fetch(id, state)
  elseif state.is_behind and state.word == "free" then
    native.complete_copy(id)
  end
end

--- True if this run has its copy on the machine in use.
---@param folder history.Folder
---@return boolean
function runs.has_copy(folder)
  local start = (index.summary(folder) or {}).start
  return start ~= nil and (start.copy == native.copy_target() or native.fetched_records(folder.path) > 0)
end

--- Refreshes the runs that are unfinished here, because a colleague may have finished them.
---@return nil
function runs.refresh_unfinished()
  for _, folder in ipairs(native.find_runs { with = { "unfinished" }, without = { "script", "unreadable" } }) do
    if runs.has_copy(folder) then runs.refresh(folder.id) end
  end
end

--- The latest journal of a run, for reading. Call it again for a newer one.
---@param name string
---@return history.Folder
---@return boolean is_fetched
function runs.view(name)
  local id, folder, has_copy = runs.find(name, {})
  if folder and (not has_copy or native.is_run_busy(folder)) then return folder, false end
  local state, failure = machine.try(native.state_of_copy, id)
  if state and not state.is_own then return native.fetch_run(id, false, state.word == "busy"), true end
  if not folder then error(failure or native.new_error("usage.run", ("the run %s has no record yet"):format(id)), 0) end
  if failure then native.warn("a colleague may have continued this run: " .. failure.message) end
  return folder, false
end

---@param options table  of `opshost runs`
---@param most integer?
---@return history.Summary[]
local function list(options, most)
  if native.is_copy_machine_here() then return {} end
  runs.refresh_unfinished()
  for _, id in ipairs(machine.ask("unfinished", {})) do
    if runs.find_here(id) then runs.refresh(id) end
  end
  local filter = { procedure = options.procedure, host = options.host, state = options.state, since = options.since,
    before = options.before }
  return text.map(machine.ask("runs", { options = filter, most = most }), function(run)
    local id = tostring(run.folder.id)
    run.folder = { id = id, path = native.state_folder() .. "/runs/" .. id }
    return id:find("^[%d-]+$") and run
  end)
end

--- The team's runs that match, latest first.
---@param options table  of `opshost runs`
---@param most integer?
---@return history.Summary[]
function runs.list(options, most)
  if not machine.use_of_team {} then return {} end
  local found, failure = machine.try(list, options, most)
  if failure then native.warn("the team's runs are left out: " .. failure.message) end
  return found or {}
end

--- For ops.procedure.unfinished. Without an answer of the machine, a script that only advises goes on.
---@param hosts string[]
---@param urgent others.Urgency?
---@return table[]
function runs.locking(hosts, urgent)
  local project = native.project or {}
  if not native.copy_target() and project.journal_copy then machine.use(project.journal_copy, native.project) end
  if not native.copy_target() then return native.internal("journal/locking_runs")(hosts, urgent) end
  local there, failure = machine.try(function()
    if native.is_copy_machine_here() then return {} end
    runs.refresh_unfinished()
    return machine.ask("locking_runs", { hosts = hosts, urgent = urgent })
  end)
  if failure then native.warn("the team's runs are unknown: " .. failure.message) end
  local found = native.internal("journal/locking_runs")(hosts, urgent)
  for _, run in ipairs(there or {}) do
    if not runs.find_here(run.run) then found[#found + 1] = run end
  end
  table.sort(found, function(a, b) return a.run > b.run end)
  return found
end

return runs
