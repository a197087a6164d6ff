-- Hosts of ctx:rolling that fail within max_fail: the run continues. procedure/failed_hosts.lua names them at its end.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local stored_error = native.internal("journal/stored_error")

local tolerated = {}

-- { path =, name =, message =, around =, is_final = }
--   around    path -> true for the frames around the host. Its own path does not tell them: a name may have a "/"
--   is_final  a `try` around it has its outcome, so no resume runs it again
local hosts = {}
tolerated.hosts = hosts

local function frames_around()
  local paths, frame = {}, frames.current()
  while frame do paths[frame.path], frame = true, frame.parent end
  return paths
end

--- Adds a host of the current frame. Its error is recorded as a fact: a replay has to go on behind the host as the run
--- did, because it needs the undos and clean-ups of the steps that follow.
function tolerated.add(name, failure)
  hosts[#hosts + 1] = { path = frames.path(name), name = name, message = failure.message, around = frames_around() }
  if native.internal("engine/plans/planned").lists_changes() then
    native.internal("plan/certain").note_tolerated(frames.path(name), failure)
  end
  if run.mode == "plan" or frames.replaying_for_cleanup() then return end
  notes.tolerated_failure(frames.path(name)):record_failure(failure, true)
end

--- The error with which the run went on behind this host of the current frame, or nil.
function tolerated.recorded_error(name)
  local record = notes.tolerated_failure(frames.path(name)):read()
  return record and stored_error.restore(record.value)
end

--- Records the hosts of a `try` that has succeeded, and returns their number for its record; nil: none. A replay of
--- the `try` may end before ctx:rolling, so it cannot be relied on to find them again.
function tolerated.record_final(path)
  local count = 0
  for _, host in ipairs(hosts) do
    if host.around[path] then
      count = count + 1
      notes.final_failure(path, count):append {
        value = { path = host.path, name = host.name, message = host.message } }
    end
  end
  return count > 0 and count or nil
end

--- After the replay of a `try`: adds those of its `count` recorded hosts that the replay has not reached.
function tolerated.add_final(path, count)
  local known, around = {}, frames_around()
  around[path] = true
  for _, host in ipairs(hosts) do known[host.path] = true end
  for number = 1, count do
    local host = notes.final_failure(path, number):read().value
    if not known[host.path] then
      hosts[#hosts + 1] = { path = host.path, name = host.name, message = stored_error.message(host), around = around }
    end
  end
end

--- Call it when a `try` has its outcome. If it has failed, the script handles that, and its hosts no longer count.
function tolerated.end_try(path, ok)
  for i = #hosts, 1, -1 do
    if hosts[i].around[path] then
      if ok then hosts[i].is_final = true else table.remove(hosts, i) end
    end
  end
end

return tolerated
