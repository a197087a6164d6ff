-- Changes on several hosts: one edit for all of them, and what to do when a change of several hosts fails.
local native = ...

local change = native.internal("keepalived/change")
local clusters = native.internal("keepalived/cluster")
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
      look.fail(state.target, "unknown", ("%s cannot be asked, and may have the address: %s"):format(member.name,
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

-- Whether the daemon still runs. One that cannot be asked may, and may have the address.
local function may_run(node)
  local ok, seen = shielded(look.at, node)
  return not ok or seen.pid ~= nil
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

-- The holder has its old settings, or ended with the new ones: all get their old files back.
local function go_back(state, work, options)
  local left = {}
  for name in pairs(work.begun) do
    if not shielded(change.restore, state.members[name], work.before[name]) then left[#left + 1] = name end
  end
  table.sort(left)
  local note = "All files have the old settings"
  if #left > 0 then note = "The old settings could not be written again on " .. table.concat(left, ", ") end
  local started = cluster_change.start_again(state, work.running, options)
  return note .. (started and ", and " .. started or "")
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
  if work.is_running then change.reload(state.members[work.holder], options, work.told) end
  for _, name in ipairs(state.names) do
    if name ~= work.holder then edit(name) end
  end
  for _, name in ipairs(others) do change.start(state.members[name], options) end
end

local function edit_all(state, fn, options)
  local work = { before = {}, begun = {}, edits = {}, told = {}, is_other = {} }
  for _, answer in ipairs(clusters.each(state, function(node) return change.prepare(node, fn, options) end)) do
    if not answer.ok then error(answer.error, 0) end
    work.before[answer.name] = answer.value
  end
  local result = cluster_change.healthy_status(state)
  work.running = names_where(result, true)
  work.holder = clusters.first_holder(result.addresses) or work.running[1] or state.names[1]
  work.is_running = cluster_change.member_named(result, work.holder).status.running
  local ok, failure = native.pcall(edit_in_turn, state, work, fn, options)
  if not ok then
    if native.is_plan() then error(failure, 0) end
    local is_new = work.told.yes and may_run(state.members[work.holder])
    cluster_change.fail_with(failure, is_new and go_on(state, work, fn, options) or go_back(state, work, options))
  end
  local stopped = names_where(result, false)
  if #work.running > 0 and #stopped > 0 then
    native.warn("keepalived does not run on " .. table.concat(stopped, ", ") .. ", as before the edit")
  end
  return work.edits
end

module.record("ClusterEditOptions", "How to edit the configuration of all hosts", {
  { "backup", "string", "ending of a backup copy beside each file, with the same permissions: \".bak\"" },
  { "accept_changes", "boolean", "true: also take lines that keepalived reads otherwise than they are written",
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
    "keepalived.not_applied" },
  doc = "Change what all hosts need to have equal, such as the password: the others are stopped while the holder "
    .. "changes",
  run = edit_all,
}

return cluster_change
