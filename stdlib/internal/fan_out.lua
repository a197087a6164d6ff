-- ops.each and ops.group: run many fibers and collect their results. A group ends when all its fibers have ended. After
-- the first error, waits and reads of the others are cancelled at once, and changes in flight end or reach their
-- deadline. The error names every item.
local native = ...

local raw_pcall, raw_error = native.pcall, error
local is_stop = native.is_stop
local is_object = native.internal("object").is_object
local overlooked = native.internal("overlooked")
local shapes = native.internal("shapes")

local fan_out = {}

--- The name of an item in messages.
local function item_name(item)
  if type(item) == "table" then
    return tostring(rawget(item, "name") or rawget(item, "host") or rawget(item, "id") or item)
  end
  return tostring(item)
end

fan_out.item_name = item_name

local function text_of(result)
  result = overlooked.shown(result)
  if result.skipped then return "skipped" end
  if not result.ok then return tostring(result.error and result.error.message or result.error) end
  local value = result.value
  local stdout = type(value) == "table" and (rawget(value, "stdout") or rawget(value, "stdout_tail")
    and ("[the first %s bytes are missing]\n"):format(value.stdout_dropped) .. value.stdout_tail)
  local stderr = stdout and (rawget(value, "stderr") or rawget(value, "stderr_tail"))
  if stdout then return tostring(stdout) .. tostring(stderr or "") end
  return type(value) == "table" and not is_object(value) and native.describe(value) or tostring(value)
end

--- Each different outcome once, in the order of the items: { text, items, key }. `describe` returns the text of a
--- result, and optionally what else distinguishes it.
function fan_out.outcomes(results, describe)
  local groups, known = {}, {}
  for _, result in ipairs(results) do
    local text, key = describe(result)
    local group = known[(key or "") .. text]
    if not group then
      group = { text = text, items = {}, key = key }
      known[(key or "") .. text] = group
      groups[#groups + 1] = group
    end
    table.insert(group.items, item_name(result.item))
  end
  return groups
end

--- Each different output once, under the names of its items.
function fan_out.folded(results)
  local parts = {}
  for i, group in ipairs(fan_out.outcomes(results, text_of)) do
    parts[i] = table.concat(group.items, ", ") .. " (" .. #group.items .. "):\n"
      .. group.text:gsub("\n$", ""):gsub("[^\n]+", "  %0") .. "\n"
  end
  return native.internal("plain_text").for_terminal(table.concat(parts))
end

-- .failed and .succeeded of each result list, in the order of the items. Reading one counts as checking the failures.
local sorted_of = setmetatable({}, { __mode = "k" })

local function look_at_all(results)
  local sorted = sorted_of[results]
  if not sorted then return end
  sorted_of[results] = nil
  results.failed, results.succeeded = sorted.failed, sorted.succeeded
  for _, result in ipairs(sorted.failed) do overlooked.look_at(result) end
end

--- True for the error of an item that the operator has left out. It stops no other item, and is never raised.
local function is_left_out(failure) return native.is_error(failure) and failure.code == "procedure.skipped" end
fan_out.is_left_out = is_left_out

--- The failed items without those.
local function real_failures(results)
  local failed = {}
  for _, result in ipairs(results.failed) do failed[#failed + 1] = not is_left_out(result.error) and result or nil end
  return failed
end
fan_out.real_failures = real_failures

-- Hides the fields of failures until the script reads them; those never read are reported at its end.
local function hide_failures(results)
  for _, result in ipairs(real_failures(results)) do overlooked.add(result, item_name(result.item)) end
  sorted_of[results] = { failed = results.failed, succeeded = results.succeeded }
  results.failed, results.succeeded = nil, nil
end

--- The results with all fields, for printing.
function fan_out.shown(results)
  local list = native.returned_list {}
  for i, result in ipairs(results) do list[i] = overlooked.shown(result) end
  return list
end

local results_metatable = {
  is_results = true,
  __tostring = fan_out.folded,
  -- r[name] is the result of the item with that name.
  __index = function(results, name)
    if name == "failed" or name == "succeeded" then
      look_at_all(results)
      return rawget(results, name)
    end
    for i = 1, #results do
      if results[i].item == name or item_name(results[i].item) == name then return results[i] end
    end
    return nil
  end,
  __pairs = function(results)
    look_at_all(results)
    return next, results, nil
  end,
}

function fan_out.is_results(value)
  return type(value) == "table" and getmetatable(value) == results_metatable
end

local function new_results()
  return setmetatable({ failed = native.returned_list {}, succeeded = native.returned_list {} }, results_metatable)
end

fan_out.new_results = new_results

local function count_of(number, noun)
  return number .. " " .. noun .. (number == 1 and "" or "s")
end

local function first_line(failure)
  return (failure.message or tostring(failure)):match("[^\n]*")
end

--- Why an item failed: the first line of its error, or all lines for a nested fan-out, whose items have the reasons.
local function reason_of(failure)
  return failure.code == "group.failed" and failure.message:gsub("\n", "\n  ") or first_line(failure)
end

local MOST_NAMED = 20

local function failure_lines(results)
  local lines = {}
  for i, result in ipairs(results.failed) do
    if i > MOST_NAMED then
      lines[#lines + 1] = "  and " .. (#results.failed - MOST_NAMED) .. " more"
      break
    end
    lines[#lines + 1] = "  " .. item_name(result.item) .. ": " .. reason_of(result.error)
  end
  return table.concat(lines, "\n")
end

local function skipped_of(results)
  local skipped = 0
  for i = 1, #results do
    if results[i].skipped then skipped = skipped + 1 end
  end
  return skipped
end

local function data_of(results)
  local items = {}
  for i = 1, #results do
    local result = results[i]
    items[i] = { item = item_name(result.item), ok = result.ok, skipped = result.skipped or false,
      error = result.error and reason_of(result.error) or nil, code = result.error and result.error.code or nil }
  end
  return items
end

--- The common cause of all failed items, which decides the exit code; nil if they differ.
local function common_cause(results)
  local first = results.failed[1].error
  for _, result in ipairs(results.failed) do
    if result.error.code ~= first.code then return nil end
  end
  return first
end

--- The common position of all errors, which is more exact than that of the fan-out; nil if they differ.
local function common_place(results)
  local first = results.failed[1].error.at
  for _, result in ipairs(results.failed) do
    if result.error.at ~= first then return nil end
  end
  return first
end

local function group_error(results)
  local failed = real_failures(results)
  local skipped = skipped_of(results) + #results.failed - #failed
  results.failed = failed
  local message = count_of(#results.failed, "item") .. " of " .. #results .. " failed"
    .. (skipped > 0 and ", " .. skipped .. " not begun or stopped" or "") .. ":\n" .. failure_lines(results)
  local failure = native.new_error("group.failed", message, {
    detail = { items = data_of(results) },
    cause = common_cause(results),
    maybe_applied = false,
  })
  failure.at = common_place(results) or failure.at
  return failure
end

fan_out.group_error = group_error

local function settle(results)
  for i = 1, #results do
    local result = shapes.set(results[i], overlooked.ITEM)
    if result.ok then
      results.succeeded[#results.succeeded + 1] = result
    elseif not result.skipped then
      results.failed[#results.failed + 1] = result
    end
  end
end

-- In a plan, items run one after the other, so that the changes always have the same order. Read-only functions may run
-- in parallel.
local function is_planned_in_order()
  return native.is_plan() and not native.is_read_only()
end

local function plan_order() return native.internal("plan/order") end

-- The state of a fan-out: its group, results, whether it is being stopped, and the stops that ended its items. By its
-- `fork` a plan knows that the items may overtake each other. `parallel`: nil for a group.
local function new_state(collect, parallel)
  return { group = native.group(), results = new_results(), collect = collect, stopping = false, stops = {},
    fork = parallel ~= 1 and is_planned_in_order() and plan_order().fork(parallel) or nil }
end

-- Stops that end the whole script. No fan-out collects them.
local ENDS_ALL = { exit = true, ["procedure.aborted"] = true, ["gate.not_planned"] = true,
  ["fleet.stopped"] = true }

--- Only a stop that ends the whole script at once cuts a step of another item in two.
local function stop_others(state, exit)
  state.stopping = true
  local stop = exit and not exit.is_question and native.stop or native.stop_gently
  stop(state.group)
end

local function record(state, index, item, ok, value)
  local result = state.results[index]
  result.ok = ok
  if ok then
    result.value = value
  elseif is_stop(value) then
    -- The item was stopped and did not fail itself. An unknown of a plan ends only the item.
    result.skipped = true
    state.stops[index] = value
    if value.code == "plan.unknown" then native.plan_unknown(value.path or item_name(item), value) end
    if ENDS_ALL[value.code] then state.exit = value end
    -- The deadline is around the fan-out, which may wait on for a person's decision about another item.
    if native.stop_scope(value) ~= 0 then state.late = value end
    -- The other items finish their steps.
    if value.code == "procedure.paused" then state.paused = state.paused or value end
  else
    result.error = native.to_error(value)
  end
  local failed = not ok and not is_left_out(value) and (not result.skipped or state.exit)
  if failed and (not state.collect or state.exit) and not state.stopping then stop_others(state, state.exit) end
end

-- fiber -> state of the fan-out that it belongs to
local states = {}

local function begin(state, fibers, item, fn, ...)
  local index = #state.results + 1
  state.results[index] = { item = item, ok = false }
  native.spawn(fibers, function(...)
    native.set_fiber_origin(fn)
    local fiber = native.fiber()
    states[fiber] = state
    local branch = state.fork and plan_order().begin(state.fork, item_name(item))
    record(state, index, item, raw_pcall(fn, ...))
    if state.fork then plan_order().finish(state.fork, branch) end
    states[fiber] = nil
  end, ...)
end

--- Call it when the current item will fail: stops the others at once, before its clean-ups run.
function fan_out.failing(failure)
  local state = states[native.fiber()]
  if not state or state.stopping then return end
  local ends_all = is_stop(failure) and ENDS_ALL[failure.code]
  if not ends_all and (state.collect or is_stop(failure)) then return end
  stop_others(state, ends_all and failure)
end

-- Stops of fan-outs with a doubtful item; an outer fan-out counts that item as doubtful, too.
local doubtful_stops = setmetatable({}, { __mode = "k" })

local IN_DOUBT = "may have been applied"
local PROGRESS = { "done", "failed", IN_DOUBT, "stopped", "not begun" }

local function progress_of(state, index)
  -- rawget, because an item may have a number as its name.
  local result, stop = rawget(state.results, index), state.stops[index]
  if stop then return (stop.maybe_applied or doubtful_stops[stop]) and IN_DOUBT or "stopped" end
  if not result or result.skipped then return "not begun" end
  return result.ok and "done" or "failed"
end

-- Names all doubtful items, because somebody has to check each of them.
local function progress_line(progress, names)
  local most = progress == IN_DOUBT and #names or math.min(#names, MOST_NAMED)
  return "\n  " .. progress .. " (" .. #names .. "): " .. table.concat(names, ", ", 1, most)
    .. (most < #names and ", ..." or "")
end

--- Adds the state of every item to the error, because the operator needs it if a cluster is half changed.
local function tell_progress(stop, state, list)
  local names = {}
  for i = 1, #list do
    local progress = progress_of(state, i)
    names[progress] = names[progress] or {}
    table.insert(names[progress], item_name(list[i]))
  end
  local lines = ""
  for _, progress in ipairs(PROGRESS) do
    if names[progress] then lines = lines .. progress_line(progress, names[progress]) end
  end
  stop.message, stop.detail = stop.message .. lines, { internal = { progress = lines } }
  doubtful_stops[stop] = names[IN_DOUBT] ~= nil
end

-- Waits until at most `most` fibers run. When stopped, native.join first stops the group's fibers and raises after they
-- have ended.
local function join_items(state, most, list)
  local joined, stop = raw_pcall(native.join, state.group, most)
  if joined then return end
  if is_stop(stop) then tell_progress(stop, state, list) end
  raw_error(stop, 0)
end

-- Collects the results after all fibers have ended.
local function finish(state)
  if state.exit then raw_error(state.exit, 0) end
  settle(state.results)
  if real_failures(state.results)[1] and not state.collect then raw_error(group_error(state.results), 0) end
  if state.late or state.paused then raw_error(state.late or state.paused, 0) end
  if #state.results.failed > 0 then hide_failures(state.results) end
  return state.results
end

--- The failures in fan-outs that the script never checked, as one error; else what a procedure has found (ctx:found),
--- or nil. Called at the end of the script; clears the list.
function native.overlooked_failures()
  local failed = overlooked.take()
  if #failed == 0 then return native.internal("process/run").found end
  local them = #failed == 1 and "it" or "them"
  local failure = native.new_error("group.overlooked",
    count_of(#failed, "item") .. " failed, and the script did not check " .. them .. ":\n"
      .. failure_lines { failed = failed },
    { detail = { items = data_of(failed) }, cause = common_cause { failed = failed }, maybe_applied = false })
  failure.at = failed[1].at
  return failure
end

function fan_out.each(list, options, fn)
  if options.parallel < 1 then
    raw_error(native.new_error("usage.argument",
      "ops.each: argument 2 \"options.parallel\": expected at least 1, got " .. options.parallel), 0)
  end
  local state = new_state(options.on_error == "collect", options.parallel)
  local parallel = state.fork and 1 or options.parallel
  for i = 1, #list do
    if not state.stopping then join_items(state, parallel - 1, list) end
    if state.stopping or state.paused then
      state.results[i] = { item = list[i], ok = false, skipped = true }
    else
      begin(state, state.group, list[i], fn, list[i], i)
    end
  end
  join_items(state, 0, list)
  if state.fork then plan_order().join(state.fork) end
  return finish(state)
end

-- The function of ops.group is a fiber of the group, too, so an error of another fiber ends its waits.
local function run_body(state, fn, group)
  native.set_fiber_origin(fn)
  if state.fork then plan_order().begin(state.fork) end
  local ok, failure = raw_pcall(fn, group)
  if state.fork then plan_order().finish(state.fork) end
  if ok then return end
  if is_stop(failure) and ENDS_ALL[failure.code] then state.exit = failure end
  if is_stop(failure) and failure.code == "procedure.paused" then
    state.paused = failure
  elseif not state.stopping then
    state.body_failure = failure
    stop_others(state, state.exit)
  elseif not is_stop(failure) then
    state.results[#state.results + 1] = { item = "the function of the group", ok = false,
      error = native.to_error(failure) }
  end
end

function fan_out.group(fn, options)
  local state = new_state(options.on_error == "collect")
  local group = {}
  function group.spawn(_, child, ...)
    if state.ended then
      raw_error(native.new_error("usage.argument",
        "group:spawn: the group has ended; start its fibers in the function given to ops.group"), 0)
    end
    if state.stopping then return end
    local in_order = state.fork ~= nil
    -- To wait for the new fiber alone, it needs a group of its own. A stop of this group reaches it through the wait.
    local fibers = in_order and native.group() or state.group
    begin(state, fibers, "fiber " .. (#state.results + 1), child, ...)
    if in_order then native.join(fibers, 0) end
  end
  native.spawn(state.group, run_body, state, fn, group)
  native.join(state.group, 0)
  if state.fork then plan_order().join(state.fork) end
  state.ended = true
  if state.body_failure ~= nil and not state.exit then raw_error(state.body_failure, 0) end
  return finish(state)
end

return fan_out
