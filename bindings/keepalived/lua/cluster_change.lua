-- Changes on several hosts: one edit for all of them, and what to do when a change of several hosts fails.
local native = ...

local address_change = native.internal("keepalived/address_change")
local applied = native.internal("keepalived/applied")
local change = native.internal("keepalived/change")
local clusters = native.internal("keepalived/cluster")
local holders = native.internal("keepalived/holders")
local look = native.internal("keepalived/look")
local module = native.internal("keepalived/records")

local cluster = clusters.handle

--- For cluster:switch.
local cluster_change = {}

--- All must answer and agree before anything is changed. Returns the ClusterStatus and the looks of its members.
function cluster_change.healthy_status(state)
  local result, looks = clusters.status(state, {})
  for _, member in ipairs(result.members) do
    if not member.status then
      look.fail(state.target, "unknown", ("%s cannot be queried, and may have the address: %s"):format(member.name,
        member.error.message))
    end
  end
  for _, entry in ipairs(result.addresses) do
    if #entry.holders > 1 then clusters.fail_split(state, entry) end
  end
  return result, looks
end

function cluster_change.member_named(result, name)
  for _, member in ipairs(result.members) do
    if member.name == name then return member end
  end
end

-- After a failure -----------------------------------------------------------------------------------------------------

--- Raises the error with a further sentence. A stop has no text of its own, so the log says it.
function cluster_change.fail_with(failure, note)
  if not note then error(failure, 0) end
  if native.is_stop(failure) or not native.is_error(failure) then
    native.warn(note)
    error(failure, 0)
  end
  error(native.new_error(failure.code, failure.message .. ". " .. note, { target = failure.target,
    detail = failure.detail, maybe_applied = failure.maybe_applied, cause = failure.cause }), 0)
end

-- Calls fn(...) also if the fiber is being stopped; returns the results of pcall.
local function shielded(fn, ...)
  native.shield()
  return (function(...)
    native.unshield()
    return ...
  end)(native.pcall(fn, ...))
end

-- A start after a failure has at least so many seconds: a slow one shall not count as failed.
local SHORTEST_START = 30

--- Starts keepalived on these hosts where it does not run. Returns what to say of it; nil without hosts.
function cluster_change.start_again(state, names, options)
  local failed = {}
  local how = { timeout = math.max(options.timeout, SHORTEST_START), accept_changes = true }
  for _, name in ipairs(names) do
    if not shielded(change.start, state.members[name], how) then failed[#failed + 1] = name end
  end
  if #failed > 0 then return "keepalived could not be started again on " .. table.concat(failed, ", ") end
  return #names > 0 and "keepalived runs on " .. table.concat(names, ", ") or nil
end

-- Edit ----------------------------------------------------------------------------------------------------------------

-- The hosts whose keepalived runs, or does not.
local function names_where(result, is_running)
  local names = {}
  for _, member in ipairs(result.members) do
    if member.status.running == is_running then names[#names + 1] = member.name end
  end
  return names
end

-- Whether the daemon still runs and has an address that it had. One that cannot be asked may.
local function may_serve(state, work)
  local ok, seen = shielded(look.at, state.members[work.holder])
  if not ok then return true end
  local had = cluster_change.member_named(work.status, work.holder).status.addresses
  local has = #had == 0
  for _, address in ipairs(had) do has = has or seen.addresses[address] ~= nil end
  return seen.pid ~= nil and has
end

-- The holder has the new settings, and the edit failed later. With their old files the others would take the address as
-- well, so they start with the new one or not at all.
local function go_on(state, work, fn, options)
  local ready, left = { work.holder }, {}
  for _, name in ipairs(state.names) do
    local is_edited = work.edits[name] or shielded(change.edit, state.members[name], fn, options)
    if not is_edited then
      left[#left + 1] = name
    elseif work.is_other[name] then
      ready[#ready + 1] = name
    end
  end
  local note = "All files have the new settings, and "
  if #left > 0 then
    note = "The file of " .. table.concat(left, ", ") .. " could not be edited, so keepalived stays stopped there: it "
      .. "would take the address as well. Edit it, then start keepalived; "
  end
  return note .. cluster_change.start_again(state, ready, options)
end

-- Options for a reload or start with a file that was tested, or that ran before.
local function tested(options) return { timeout = options.timeout, accept_changes = true } end

-- Has the holder read its old file. A VRRP process that has ended needs a start.
local function reload_old(node, options)
  local seen = look.at(node)
  if seen.has_no_vrrp then
    change.end_process(node, options)
  elseif seen.pid then
    change.reload(node, tested(options))
  end
end

-- After a split the neighbours may still send to the host that has given the address up.
local function announce_all(state)
  for _, entry in ipairs(clusters.status(state, {}).addresses) do
    if #entry.holders == 1 and not entry.address:find(":", 1, true) then
      address_change.announce(state.members[entry.holders[1]], entry.address)
    end
  end
end

-- All get their old files back. As on the way there, only the holder runs while the settings differ.
local function go_back(state, work, options, was_split)
  local notes, left, is_left = {}, {}, {}
  local function try(what, fn, ...)
    local ok, failure = shielded(fn, ...)
    if not ok then
      notes[#notes + 1] = what .. ": " .. tostring(native.is_error(failure) and failure.message or failure)
    end
    return ok
  end
  local patient = { timeout = math.max(options.timeout, SHORTEST_START) }
  for _, name in ipairs(work.started) do
    try("keepalived could not be stopped on " .. name, change.stop, state.members[name], patient)
  end
  for name in pairs(work.begun) do
    if not shielded(change.restore, state.members[name], work.before[name]) then
      left[#left + 1], is_left[name] = name, true
    end
  end
  table.sort(left)
  if work.told.yes then
    try("The reload of the old settings failed", reload_old, state.members[work.holder], patient)
  end
  local note = "All files have the old settings"
  if #left > 0 then note = "The old settings could not be restored on " .. table.concat(left, ", ") end
  -- A host that keeps the new file would take the address as well.
  local ready = {}
  for _, name in ipairs(work.running) do
    if name == work.holder or not is_left[name] then ready[#ready + 1] = name end
  end
  local started = cluster_change.start_again(state, ready, options)
  local is_whole = not work.told.yes
    or try("The addresses are not as before", holders.require_one, state, work.status, patient.timeout)
  if is_whole and was_split then try("Clients may still use the wrong host", announce_all, state) end
  table.insert(notes, 1, note .. (started and ", and " .. started or ""))
  return table.concat(notes, ". ")
end

-- Hosts with different settings each take the address, so only the holder runs while the files differ. `work` says how
-- far it came.
local function edit_in_turn(state, work, fn, options)
  local function edit(name)
    work.begun[name] = true
    work.edits[name] = change.edit(state.members[name], fn, options)
  end
  local others = {}
  for _, name in ipairs(work.running) do
    if name ~= work.holder then others[#others + 1], work.is_other[name] = name, true end
  end
  for _, name in ipairs(others) do change.stop(state.members[name], options) end
  edit(work.holder)
  if work.is_running then change.reload(state.members[work.holder], tested(options), work.told) end
  for _, name in ipairs(state.names) do
    if name ~= work.holder then edit(name) end
  end
  for _, name in ipairs(others) do
    work.started[#work.started + 1] = name
    change.start(state.members[name], tested(options))
  end
  if #work.running > 0 then holders.require_one(state, work.status, options.timeout) end
end

-- True if a daemon runs with other values than its file has, as after an edit without a reload.
local function needs_reload(looks)
  for _, answer in ipairs(looks) do
    local more = answer.value
    if more.seen.data and more.conf and applied.difference(more.status.instances, more.conf) then return true end
  end
  return false
end

-- Failures that say that the new settings do not work.
local HARMFUL = { ["keepalived.address_lost"] = true, ["keepalived.split_brain"] = true,
  ["keepalived.not_running"] = true }

local function recover(state, work, fn, options, failure)
  local code = native.is_error(failure) and failure.code or ""
  if work.told.yes and not HARMFUL[code] and may_serve(state, work) then return go_on(state, work, fn, options) end
  return go_back(state, work, options, code == "keepalived.split_brain")
end

local function edit_all(state, fn, options)
  local work = { before = {}, begun = {}, edits = {}, told = {}, is_other = {}, started = {} }
  local changes, unchanged = false, {}
  for _, answer in ipairs(clusters.each(state, function(node) return change.prepare(node, fn, options) end)) do
    if not answer.ok then error(answer.error, 0) end
    work.before[answer.name], unchanged[answer.name] = answer.value.text, { changed = false }
    changes = changes or answer.value.changes
  end
  local result, looks = cluster_change.healthy_status(state)
  if not changes and not needs_reload(looks) then return unchanged end
  work.status, work.running = result, names_where(result, true)
  work.holder = clusters.first_holder(result.addresses) or work.running[1] or state.names[1]
  work.is_running = cluster_change.member_named(result, work.holder).status.running
  local ok, failure = native.pcall(edit_in_turn, state, work, fn, options)
  if not ok then
    if native.is_plan() then error(failure, 0) end
    cluster_change.fail_with(failure, recover(state, work, fn, options, failure))
  end
  local stopped = names_where(result, false)
  if #work.running > 0 and #stopped > 0 then
    native.warn("keepalived does not run on " .. table.concat(stopped, ", ") .. ", as before the edit")
  end
  return work.edits
end

module.record("ClusterEditOptions", "How to edit the configuration of all hosts", {
  { "backup", "string", "suffix of a backup copy beside each file, with the same permissions: \".bak\"" },
  { "accept_changes", "boolean", "true: the edit may add lines that keepalived alters or ignores",
    default = false },
  { "timeout", "duration", "how long each stop, reload and start may take", default = "60s" },
})

cluster.method { "edit",
  params = {
    { "change", "function", "called as change(conf_text) for each host, with its ConfText" },
    { "options", "ClusterEditOptions?", "backup, and what to accept" },
  },
  returns = "table<string, EditResult>",
  returns_doc = "for each host, by its name",
  effect = "change",
  touches = "hosts",
  waits = true,
  raises = { "keepalived.conf", "keepalived.edit", "keepalived.unknown", "keepalived.split_brain",
    "keepalived.not_applied", "keepalived.address_lost" },
  doc = "Edit a setting that all hosts share, such as the password: the others are stopped while the holder "
    .. "changes. It returns when each address has one holder; if one is lost or split, or an instance goes to FAULT, "
    .. "the old files are restored. An edit that changes nothing stops nothing",
  run = edit_all,
}

return cluster_change
