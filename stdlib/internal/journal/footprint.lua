-- Where a stored run has worked: its hosts and servers, and the subjects on them.
local native = ...

local effects = native.internal("journal/effects")
local file_effects = native.internal("file_effects")
local places = native.internal("journal/same_place")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

--- A change as `show` has it, and what it has touched.
---@class history.Call
---@field time string
---@field order_time string  compare this: host/runtime/journal/store/order_time.hpp
---@field step string?
---@field subject string?
---@field call string  for people
---@field called string
---@field arguments any[]
---@field has_undo boolean
---@field error table?
---@field is_of_handler boolean?
---@field effect procedure.Effect
---@field is_command boolean  its effect is unknown

---@class history.Subject
---@field place history.Place
---@field name string  "/etc/app.conf", "service shop", "packages/nginx", "namespace shop/deployment web"
---@field step string
---@field call history.Call?  nil: its step has found nothing to change, or has failed before that
---@field only_exists boolean?  it is a directory, whose content is not meant

--- The fields of run_footprint in host/cli/natives/run_tables.cpp, and those that `read` adds.
---@class history.Footprint
---@field id string
---@field summary table  native.run_summary
---@field start table  the first record
---@field is_script boolean  a plain script or a prompt
---@field targets string[]  the hosts that the run has locked
---@field changes table[]  one for each host or server
---@field calls history.Call[]  latest first
---@field has_all_calls boolean  false: a plain script has too many
---@field sample history.Footprint?  of a procedure with very many calls or steps, whose LONG_LISTS are read only when
--- they are used. The sample has some of each server, so it shows whether that is necessary
---@field ready_steps { path: string, subjects: string[], left: ensure.Record? }[]
---@field handlers string[]
---@field subjects history.Subject[]
---@field cwd string  relative paths start there
---@field by_hand boolean  a person has done a manual step
---@field sessions { order_time: string, ignored_runs: string[], rolls_back: boolean }[]

local footprint = {}

local LONG_LISTS = { calls = true, subjects = true, ready_steps = true, handlers = true }

--- A path on this machine as it is written, and with the links of its directory resolved as they are now.
---@param path string  absolute
---@param follows_link boolean  a link at the path itself is resolved, too
---@return string[]
local function local_names(path, follows_link)
  local directory, name = path:match("^(.*/)([^/]*)$")
  local resolved = follows_link and native.real_path(path) or (native.real_path(directory) or directory) .. "/" .. name
  return text.unique(text.map({ path, resolved }, function(one)
    local parts = {}
    for part in one:gmatch("[^/]+") do
      if part == ".." then parts[#parts] = nil elseif part ~= "." then parts[#parts + 1] = part end
    end
    return "/" .. table.concat(parts, "/")
  end))
end

--- The subjects for these names on a target. Inside of a container, a name is a part of that container.
---@param target string  as ensure.Target.id
---@param names string[]
---@param follows_link boolean?
---@return history.Subject[]
local function subjects_on(target, names, follows_link)
  local place, found = places.of(target:match("^<(.*)>$") or target), {}
  for _, name in ipairs(names) do
    local is_local_path = target == "local" and name:find("^/")
    for _, one in ipairs(is_local_path and local_names(name, follows_link or false) or { name }) do
      table.insert(found, { place = place, name = text.join("/", place.part, one) })
    end
  end
  return found
end

--- The subjects of a ready step. The objects of manifests are in its changes, and a reboot leaves no state.
---@param step { subjects: string[], left: ensure.Record? }
---@param cwd string?
---@return history.Subject[]
function footprint.of_ready_step(step, cwd)
  local found = {}
  for i, whole in ipairs(step.subjects) do
    local target, name = whole:match("^(<.-[^ ]>) (.*)")
    if not target then target, name = whole:match("^(%S*) ?(.*)") end
    local recorded = step.left and (step.left.subjects or {})[i]
    local service = name:match("^service (.*)")
    local names = recorded and recorded.names or { service and effects.service(service)
      or name == "packages" and name or effects.normalized(target, name, cwd) }
    if recorded and recorded.parts then
      names = text.map(recorded.parts, function(part) return "packages/" .. part end)
    end
    if name ~= "boot" and not text.starts(name, "manifests ") then
      text.append(found, subjects_on(recorded and step.left.target or target, names))
    end
  end
  for _, subject in ipairs(found) do subject.only_exists = step.left and step.left.kind == "directory" end
  return found
end

--- A model in a test gets a whole manifest in one call, and a real cluster gets one call for each object.
---@param place history.Place
---@param manifest any
---@return history.Subject[]
local function objects_of(place, manifest)
  return text.map(type(manifest) == "table" and manifest[1] and manifest or { manifest }, function(document)
    local metadata = type(document) == "table" and document.metadata
    if not metadata then return { place = place, name = "manifests" } end
    return { place = place, name = text.join("/",
      metadata.namespace and "namespace " .. metadata.namespace,
      ("%s %s"):format(document.kind, metadata.name):lower()) }
  end)
end

--- The subjects that a change names itself.
---@param call history.Call
---@param is_of_ready_step boolean
---@return history.Subject[]
local function subjects_of_call(call, is_of_ready_step)
  local place, method = places.of(call.subject or "", call), call.called:match("[^.:]*$")
  if place.kind == "mysql" or place.kind == "ensemble" then return { { place = place, name = place.kind } } end
  local has_manifest = call.called == "Cluster:apply" or call.called == "Cluster:create"
  if has_manifest then return objects_of(place, call.arguments[1]) end
  -- A container step also connects networks and pulls images, which it shares with other containers.
  if is_of_ready_step and (place.kind ~= "cluster" or method == "run") then return {} end
  if place.part and method ~= "run" then return { { place = place, name = place.part } } end
  local created = call.called == "Engine:create" and (call.arguments[1] or {}).name
  if type(created) == "string" then return { { place = place, name = "container " .. created } } end
  local found = subjects_on(call.effect.target or "", call.effect.subjects, file_effects.writes_content(call.called))
  for _, subject in ipairs(found) do subject.only_exists = file_effects.of(call.called).action == "mkdir" end
  return found
end

--- Sets `effect` and `is_command` of a change, and returns the subjects that it names itself.
---@param call history.Call
---@param ready { left: ensure.Record? }?  its step, if that is a ready one
---@param cwd string?
---@return history.Subject[]
function footprint.of_call(call, ready, cwd)
  call.effect = effects.of_change(call, ready and ready.left, cwd)
  local named = subjects_of_call(call, ready ~= nil)
  for _, subject in ipairs(named) do subject.step, subject.call = call.step or "", call end
  -- Only systemctl is trusted to leave everything else alone.
  call.is_command = not ready
    and (not named[1] or call.called:find("run$") ~= nil and not named[1].name:find("^service "))
  return named
end

---@param folder { id: string, path: string }
---@param summary table
---@param since string
---@param is_whole boolean  false: a large journal is condensed
---@return history.Footprint
local function from_journal(folder, summary, since, is_whole)
  local run, ready, is_handler = native.run_footprint(folder, since, is_whole), {}, {}
  for _, path in ipairs(run.handlers) do is_handler[path] = true end
  run.id, run.summary, run.start, run.subjects = folder.id, summary, summary.start, {}
  run.is_script = run.start.script == true
  for _, step in ipairs(run.ready_steps) do
    -- The journal may have only the size of a large record.
    if step.left and not rawget(step.left, "outcomes") then step.left = nil end
    ready[step.path] = { subjects = footprint.of_ready_step(step, run.cwd), left = step.left }
    for _, subject in ipairs(ready[step.path].subjects) do subject.step = step.path end
    text.append(run.subjects, ready[step.path].subjects)
  end
  for _, call in ipairs(run.calls) do
    local step = ready[step_kind.forward(call.step or "")]
    -- The journals of 0.1 do not show which steps have an undo.
    call.has_undo = call.has_undo or text.starts(run.start.version, "0.1.")
    call.is_of_handler = is_handler[step_kind.first_round(call.step or "")]
    for _, subject in ipairs(step and step.subjects or {}) do subject.call = call end
    text.append(run.subjects, footprint.of_call(call, step, run.cwd))
  end
  return run
end

---@param folder { id: string, path: string }
---@param since string  only the changes after this order time count; "": all
---@return history.Footprint?  nil: the run has no record
function footprint.read(folder, since)
  local summary = native.run_summary(folder)
  if not summary then return nil end
  local condensed = from_journal(folder, summary, since, false)
  if condensed.has_all_calls or condensed.is_script then return condensed end
  local run = {}
  for name, value in pairs(condensed) do
    if not LONG_LISTS[name] then run[name] = value end
  end
  run.sample, run.has_all_calls = condensed, true
  local whole
  return setmetatable(run, { __index = function(_, name)
    if not LONG_LISTS[name] then return nil end
    whole = whole or from_journal(folder, summary, since, true)
    return whole[name]
  end })
end

--- Reduces the footprint of a partial run to its pending work, if that belongs to known hosts.
---@param run history.Footprint
function footprint.keep_pending(run)
  local pending, is_within = run.summary.pending, native.internal("journal/subjects").is_within
  local hosts = text.map(pending, function(work) return work.host end)
  if #hosts < #pending then return end
  local function if_pending(one)
    local step = step_kind.forward(one.step or "")
    return text.any(pending, function(work) return is_within(step, step_kind.forward(work.path)) end) and one
  end
  run.targets, run.calls, run.subjects = hosts, text.map(run.calls, if_pending), text.map(run.subjects, if_pending)
  run.changes = run.calls
end

--- `read` for a journal that may be damaged.
---@param folder { id: string, path: string }
---@param since string
---@return history.Footprint?
---@return string? problem
function footprint.try_read(folder, since)
  local ok, result = native.pcall(footprint.read, folder, since)
  if ok then return result end
  if native.is_stop(result) or not native.is_error(result) then error(result, 0) end
  return nil, result.message
end

--- The other runs that may have changed something since this one began, latest first. That includes earlier runs that
--- were resumed, except in a test, whose clock does not show it.
---@param folder { id: string, path: string }
---@param start table
---@return { id: string, path: string }[]
function footprint.runs_after(folder, start)
  local since = start.mock and "" or start.order_time
  return text.map(native.internal("journal/index").changing_runs_since(since), function(other)
    return (other.id > folder.id or other.id < folder.id and not start.mock) and other
  end)
end

--- The library name of a run's procedure, or else its path within its project or its repository.
---@param start table  the first record of a run
---@param root "project"|"checkout"
---@return string
local function name_within(start, root)
  local place = (start.setup or {})[root]
  if type(place) ~= "string" then return start.procedure end
  place = root == "project" and place:match("^(.*)/") or place
  return text.starts(start.procedure, place .. "/") and start.procedure:sub(#place + 1) or start.procedure
end

--- "same": the same procedure, also in another copy of its project. "namesake": it has another summary there.
---@param start table  the first record of a run
---@param other table
---@return "same"|"namesake"|"other"
function footprint.relation(start, other)
  if start.procedure == other.procedure then return "same" end
  local root = (start.setup or {}).project and (other.setup or {}).project and "project" or "checkout"
  if name_within(start, root) ~= name_within(other, root) then return "other" end
  return start.summary == other.summary and "same" or "namesake"
end

return footprint
