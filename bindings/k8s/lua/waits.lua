-- Waits for a state of objects. They watch; nothing is asked again and again.
local native = ...

local waiting = native.internal("waiting")
local watch = native.internal("k8s/watch")

local raw_pcall, raw_error = native.pcall, error

local waits = {}

--- The documents of one source, by "NAMESPACE/NAME". Signals each change.
local function keep_up(reader, view, signal)
  while true do
    local event = reader:next()
    if event.type == "listed" then
      view.is_listed = true
    elseif event.type ~= "gap" then
      local metadata = event.object.metadata
      local is_deleted = event.type == "deleted"
      event.object.is_deleted = is_deleted or nil
      view.documents[(metadata.namespace or "") .. "/" .. metadata.name] =
        (not is_deleted or view.keeps_deleted) and event.object or nil
    end
    -- Changes that came together are one.
    if view.is_listed and reader.told == #reader.ready then signal.ring() end
  end
end

--- signal.ring() opens the latch in signal.latch, and puts a new one there.
function waits.new_signal()
  local signal = { latch = native.latch() }
  function signal.ring()
    local latch = signal.latch
    signal.latch = native.latch()
    native.open_latch(latch)
  end
  return signal
end

local function are_listed(views)
  for _, view in ipairs(views) do
    if not view.is_listed then return false end
  end
  return true
end

--- Calls fn(...), at most for that long. Returns false if the time was up, else true and the result.
function waits.within(seconds, fn, ...)
  local ok, result = raw_pcall(waiting.deadline, seconds, fn, ...)
  if ok then return true, result end
  if not native.is_stop(result) and native.is_error(result) and result.code == "deadline.exceeded" then return false end
  raw_error(result, 0)
end

--- Seconds that the server has for its first lists, also if the timeout is shorter. A wait that ends before it has
--- looked would deny a state that is reached.
local FIRST_LOOK = 5

--- Returns true and the results of `look`; or false, what was seen last, and the seconds that it has waited.
local function look_until(views, signal, options, look)
  local began = native.now()
  local limit, seen = math.max(options.timeout, FIRST_LOOK), "the API server has not listed the objects"
  while true do
    local latch = signal.latch  -- taken before the look, which may wait
    if signal.failure then raw_error(signal.failure, 0) end
    if are_listed(views) then
      local reached, what, value = look(unpack(views))
      if reached then return true, what, value end
      limit, seen = options.timeout, what
    end
    local left = began + limit - native.now()
    if left <= 0 then return false, seen, limit end
    waits.within(math.min(left, options.every), native.wait_latch, latch, "a change of the objects")
  end
end

--- Returns lasts(key, holds), which is true when something has held for that many seconds: an image may come at the
--- next try, and controllers take a moment to see that a change has ended a failure.
function waits.new_patience(seconds)
  local since = {}
  return function(key, holds)
    since[key] = holds and (since[key] or native.now()) or nil
    return holds and native.now() - since[key] >= seconds
  end
end

--- True in a plan behind a change: nothing will come of it.
function waits.is_in_vain() return native.is_plan() and native.planned_changes() > 0 end

--- Calls look(documents...) at the start, after each change and each `every` seconds, until it returns true. There is
--- one argument for each source {kind, options}: a table of its documents. `what`: "deployment web in shop to be rolled
--- out". Returns the second and third result of `look`; raises wait.timeout with the second one, followed by
--- the text of explain(). A source with `keeps_deleted` keeps the last state of a deleted object, marked `is_deleted`.
function waits.until_true(cluster, sources, options, what, look, explain)
  if waits.is_in_vain() then return native.unknown("what was seen of " .. what) end
  local views, signal, group = {}, waits.new_signal(), native.group()
  for i, source in ipairs(sources) do
    views[i] = { documents = {}, keeps_deleted = source.keeps_deleted }
    local reader = watch.open(cluster, source[1], source[2])
    native.spawn(group, function()
      local _, failure = raw_pcall(keep_up, reader, views[i], signal)
      if not native.is_stop(failure) then signal.failure = failure end
      signal.ring()
    end)
  end
  local function look_at(...)
    local all = { ... }
    for i, view in ipairs(all) do all[i] = view.documents end
    return look(unpack(all))
  end
  local ok, reached, seen, value = raw_pcall(look_until, views, signal, options, look_at)
  native.stop(group)
  raw_pcall(native.join, group, 0)
  if not ok then raw_error(reached, 0) end
  if reached then return seen, value end
  raw_error(native.new_error("wait.timeout", ("waited %s for %s%s%s"):format(native.duration_text(value), what,
    seen ~= nil and "; last seen: " .. (type(seen) == "string" and seen or native.seen_in_error(seen)) or "",
    explain and explain() or ""), { target = cluster.name, detail = { seen = seen } }), 0)
end

return waits
