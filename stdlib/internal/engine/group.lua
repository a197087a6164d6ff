-- ctx:group, ctx:each, ctx:rolling and ctx:call: the parts of a path, and parallel work.
local native = ...

local last_loop = native.internal("operator/last_loop")
local run = native.internal("process/run")
local definitions = native.internal("process/definitions")
local frames = native.internal("process/frame")
local fan_out = native.internal("fan_out")
local held = native.internal("process/held_locks")
local hook_errors = native.internal("engine/hook_errors")
local hooked = native.internal("engine/hooked")
local params = native.internal("library/params")
local pause = native.internal("operator/questions/pause")
local planned = native.internal("engine/plans/planned")
local points = native.internal("process/points")
local replay = native.internal("process/replay")
local skips = native.internal("operator/questions/skips")
local text = native.internal("front/text")
local tolerated = native.internal("engine/tolerated")
local is_host = native.internal("inventory/connect_options").is_host

local raw_pcall, raw_error = native.pcall, error

local group = { DEFAULT_PARALLEL = 32 }

local function shardable() return native.internal("engine/shardable") end

-- In settle mode, an unfinished fiber also ends the fiber around it, unless the run continued after it.
local function unwind_with_items(frame)
  if frame.unwound and replay.skips(frame.path) then frame.unwound = nil end
end

local function run_group(fn, options)
  local frame = frames.current()
  local value
  frame.collects = options.on_error == "collect"
  local results = fan_out.group(function(spawner) value = fn(spawner) end, options)
  unwind_with_items(frame)
  if #results > 0 and type(value) == "nil" then return results end
  return value
end

function group.group(name, fn, options)
  local path = frames.path(name)
  local ok, value = raw_pcall(frames.within, name, run_group, nil, fn, options)
  if not ok then ok, value = planned.pass_group(path, "group", value) end
  if not ok then raw_error(value, 0) end
  return value
end

-- In a replay the other items continue: a dead host must not hide their undos and clean-ups.
local function item_ended(ok, ...)
  local frame, failure = frames.current(), ...
  if ok then
    frame.has_returned = true
    if not frame.incomplete and not frames.replaying_for_cleanup() then
      native.append("item", { path = frame.path })
      frame.has_finished_item = true
    end
    return ...
  end
  if frame.is_left_out and not native.is_stop(failure) then frames.unwind(frame.path) end
  if run.mode ~= "settle" then
    fan_out.failing(failure)
    skips.offer(frame, failure)
  elseif not native.is_stop(failure) then
    table.insert(replay.failures, { frame = frame, error = failure })
  end
  raw_error(failure, 0)
end

local function run_item(name, scope, fn, item, index)
  local parent, path = frames.current(), frames.path(name)
  local ok, value = raw_pcall(frames.within, name, function()
    if skips.leaves_out_item(path, name) and not parent.is_left_out then
      return skips.leave_out_item(name, function() return fn(item, index) end)
    end
    return item_ended(raw_pcall(fn, item, index))
  end, scope)
  local loop = last_loop.loop
  if ok and loop and loop.path == parent.path then loop.done[name] = true end
  if ok then return value end
  -- The script has to take the branch that it took after the skip.
  raw_error(not parent.settled and frames.is_unwinding(value) and skips.error_of(path) or value, 0)
end

-- `is_of_hosts`: each item is a host of a shardable procedure.
local function in_frame(fn, is_of_hosts, in_batch)
  return function(item, index)
    local name = fan_out.item_name(item)
    local scope = { is_item = true, host = is_of_hosts and name or nil, in_batch = in_batch, item = name,
      item_host = (run.targets[name] or is_host(item) or in_batch and not frames.current().item_host) and name or nil }
    if not planned.lists_changes() then return run_item(name, scope, fn, item, index) end
    local path = frames.path(name)
    local ok, value = raw_pcall(function()
      if run.resume_plan then return run_item(name, scope, fn, item, index) end
      return frames.within(name, fn, scope, item, index)
    end)
    if ok then return value end
    local stop = planned.passing(value, native.change_behind())
    if stop then stop.path = path end
    raw_error(stop or value, 0)
  end
end

local function reach_hosts(names)
  if run.definition.shardable then shardable().check_targets(names) end
  points.call("hosts_reached", names)
end

-- Call it before the first item. Hosts of an inventory are locked for this run, like those of its parameters.
local function check_items(list)
  if next(skips.hosts) then native.internal("operator/questions/skipped_loops").check_items(list) end
  if not run.definition.makes_changes then return end
  reach_hosts(text.map(list, function(host) return is_host(host) and host.name end))
end

local function names_of(list)
  local names = {}
  for i = 1, #list do names[i] = fan_out.item_name(list[i]) end
  return names
end

-- Tells a person who watches the run what is to come.
local function announce(frame, list, are_hosts)
  if run.mode ~= "run" then return end
  local names = names_of(list)
  are_hosts = are_hosts or is_host(list[1]) or false
  frame.item_paths = frame.item_paths or {}
  for _, name in ipairs(run.resuming and names or {}) do frame.item_paths[frames.path(name)] = true end
  if not frame.item then last_loop.loop = { path = frame.path, names = names, done = {}, are_hosts = are_hosts } end
  native.expect_items(frame.path, names, are_hosts)
  points.call("loop_begins", names)
end

-- Does not read `failed`, which would count as the script's look at the failures.
local function has_failed(results)
  for i = 1, #results do
    if rawget(results[i], "ok") ~= true and not rawget(results[i], "skipped") then return true end
  end
  return false
end

-- In a replayed `try` an item fails as it did before. That must not stop the others, which repeat reopened steps.
local function ending_alone(settled, fn)
  return function(...)
    local ok, value = raw_pcall(fn, ...)
    if ok then return value end
    if native.is_stop(value) or settled.failure then raw_error(value, 0) end
    frames.unwind(frames.current().path)
  end
end

-- Ends an item that has failed in the replay of a whole run, without failing its fan-out.
local function unwind_item(frame, item)
  frame.unwound = true
  frames.unwind(frames.path(fan_out.item_name(item)))
end

local function replay_each(list, options, work)
  local frame = frames.current()
  return fan_out.each(list, options, function(item, index)
    local ok, value = raw_pcall(work, item, index)
    if ok then return value end
    if options.on_error == "collect" or native.is_stop(value) or fan_out.is_left_out(value) then raw_error(value, 0) end
    unwind_item(frame, item)
  end)
end

function group.each(list, options, fn)
  check_items(list)
  if planned.lists_changes() then fn = planned.as_one_pass(fn, false) end
  local frame = frames.current()
  if frame.settled and options.on_error ~= "collect" then fn = ending_alone(frame.settled, fn) end
  announce(frame, list)
  local is_of_hosts = run.definition.shardable and shardable().is_over_hosts(list, options, frame)
  local results
  if run.mode == "settle" then
    results = replay_each(list, options, in_frame(fn, is_of_hosts))
  elseif is_of_hosts and run.shard then
    results = shardable().each_host(list, options, fn, function(work) return in_frame(work, true) end,
      options.parallel == group.DEFAULT_PARALLEL)
  else
    results = fan_out.each(list, options, in_frame(fn, is_of_hosts))
  end
  skips.has_ended_loop = skips.has_pending
  if has_failed(results) then frames.mark_incomplete(frame) end
  unwind_with_items(frame)
  return results
end

local function refuse_option(name, expected, got)
  raw_error(native.new_error("usage.argument", 'Context:rolling: argument 2 "options.' .. name .. '": expected '
    .. expected .. ", got " .. native.describe(got)), 0)
end

-- The size of a batch. A percentage is rounded down, to at least one host.
local function batch_size(serial, count)
  if type(serial) == "number" and serial >= 1 and serial % 1 == 0 then return serial end
  local share = type(serial) == "string" and tonumber(serial:match("^(%d+)%%$"))
  if share and share >= 1 and share <= 100 then return math.max(1, math.floor(count * share / 100)) end
  refuse_option("serial", 'a positive number of hosts, or from "1%" to "100%" of them', serial)
end

-- Runs a batch, until all its hosts have ended. If more than max_fail hosts have failed in total, it ends
-- like a group after its first error.
local function run_batch(batch, all, options, fn)
  local frame, failed = frames.current(), #fan_out.real_failures(all)
  local guarded = in_frame(fn, false, true)
  local too_many
  local results = fan_out.each(batch, { parallel = #batch, on_error = "collect" }, function(host, index)
    if too_many then raw_error(native.new_stop("cancelled", "too many hosts failed before"), 0) end
    local ok, value = raw_pcall(guarded, host, index)
    if ok then return value end
    if frames.is_unwinding(value) and failed < options.max_fail then
      value = tolerated.recorded_error(fan_out.item_name(host)) or value
    end
    if not native.is_stop(value) and not fan_out.is_left_out(value) then
      if run.mode == "settle" and failed >= options.max_fail then unwind_item(frame, host) end
      failed = failed + 1
      too_many = too_many or failed > options.max_fail
    end
    raw_error(value, 0)
  end)
  text.append(all, results)
  text.append(all.failed, results.failed)
  text.append(all.succeeded, results.succeeded)
end

function group.rolling(hosts, options, fn)
  local frame = frames.current()
  if run.definition.shardable and not frame.host then
    shardable().refuse_method("rolling", "each shard would take a batch of its own at the same time")
  end
  local given = hosts
  if native.chosen_inventory() then hosts = native.internal("inventory/selection").expand(given) end
  if hosts ~= given and run.definition.makes_changes then reach_hosts(hosts) end
  local all = fan_out.new_results()
  local size = batch_size(options.serial, #hosts)
  if options.max_fail < 0 then refuse_option("max_fail", "at least 0", options.max_fail) end
  check_items(hosts)
  announce(frame, hosts, true)
  if planned.lists_changes() then fn = planned.as_one_pass(fn, true) end
  if planned.lists_changes() and options.max_fail > 0 and hosts[1] then
    planned.describe_check("max_fail", frame.path, ("max_fail: the run continues if up to %d of these %d hosts fail,"
      .. " and does not repair them"):format(math.min(options.max_fail, #hosts), #hosts), frame)
  end
  local from, unwound = 1, frame.unwound
  while from <= #hosts do
    local first = frames.path(fan_out.item_name(hosts[from]))
    for i = 1, hook_errors.has_caught() and from - 1 or 0 do
      hook_errors.raise(frames.path(fan_out.item_name(hosts[i])))
    end
    if run.mode == "run" and not native.has_steps_within(first) then pause.check(first) end
    if run.mode ~= "plan" and from > 1 then native.append("log", { path = frame.path, text = "next batch, from "
      .. fan_out.item_name(hosts[from]) }) end
    local batch = {}
    for i = from, math.min(from + size - 1, #hosts) do batch[#batch + 1] = hosts[i] end
    frame.batch = held.has_inherited and { names = names_of(batch), all = names_of(hosts), size = size } or nil
    run_batch(batch, all, options, fn)
    frame.batch = nil
    if #fan_out.real_failures(all) > options.max_fail then
      for i = from + size, #hosts do all[#all + 1] = { item = hosts[i], ok = false, skipped = true } end
      raw_error(fan_out.group_error(all), 0)
    end
    from = from + size
  end
  if not text.find(all, true, "skipped") then frame.unwound = unwound end
  unwind_with_items(frame)
  skips.has_ended_loop = skips.has_pending
  if #all.failed > 0 then frames.mark_incomplete(frame) end
  for _, one in ipairs(fan_out.real_failures(all)) do tolerated.add(fan_out.item_name(one.item), one.error) end
  return all
end

function group.call(name, given)
  local definition = definitions.of(native.globals.require(name), name)
  native.check_callee_uses(definition.uses)
  pause.check_allowed(definition)
  local p = params.from_table(definition, given)
  if run.definition.makes_changes and not run.resuming then native.internal("engine/host_names")(definition, p) end
  reach_hosts(definitions.targets(definition, p, true))
  local scope = { uses = definition.uses, procedure = name, forbid_skips = definition.forbid_skips,
    default_timeout = definition.command_timeout, targets = definitions.targets(definition, p) }
  local function after_call(...)
    if hook_errors.has_caught() then hook_errors.raise(frames.path(name)) end
    return ...
  end
  return after_call(frames.within(name, hooked.procedure, scope, definition.run, definitions.context,
    params.strict(definition, p)))
end

return group
