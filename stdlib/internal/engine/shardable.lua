-- The rules of a procedure with `shardable = true`, and what it does differently as a shard of a fleet. The rules hold
-- in plans and ordinary runs, too, so that their author meets them before a fleet does.
local native = ...

local run = native.internal("process/run")
local frames = native.internal("process/frame")
local fan_out = native.internal("fan_out")
local params = native.internal("library/params")

local raw_pcall, raw_error = native.pcall, error

local shardable = {}

local function refuse(text) frames.fail("procedure.definition", text) end

--- The name of the parameter whose hosts the shards share. Raises if the definition does not suit shards.
function shardable.parameter(definition)
  local names = {}
  for _, name in ipairs(params.names(definition)) do
    if definition.params[name].kind == "hosts" then names[#names + 1] = name end
  end
  if #names ~= 1 then
    refuse("a shardable procedure needs exactly one param.hosts, which is divided among the shards; this one has "
      .. #names)
  end
  if (definition.uses["local"] or "observe") ~= "observe" then
    refuse('a shardable procedure cannot make changes with `local`, which is a pod in a fleet; use "observe"')
  end
  return names[1]
end

local own_hosts, named_hosts = {}, {}

--- Sets the hosts for which steps may be made.
function shardable.work_for(hosts)
  own_hosts = {}
  for _, name in ipairs(hosts) do own_hosts[name] = true end
end

-- It only reads on the host, so `uses` does not tell that it writes a file here.
local function refuse_downloads()
  native.globals.require("ssh")
  native.methods("ssh", "Host").get = function()
    refuse("a shardable procedure cannot use Host:get, because in a fleet the file would be lost with its pod")
  end
end

--- Raises for a host that the run would lock now: a lock in a pod keeps nobody out.
function shardable.check_targets(names)
  for _, name in ipairs(names) do
    if not own_hosts[name] and not named_hosts[name] then
      refuse(("the host %s is not named by a parameter, so a fleet could not lock it; in a shardable procedure name it "
        .. "with a param.host"):format(native.describe(name)))
    end
  end
end

--- Call it before the procedure runs. In a shard it takes over what the coordinator has sent.
function shardable.begin(definition, p, request)
  shardable.work_for(p[shardable.parameter(definition)] or {})
  for name, param in pairs(definition.params) do
    if param.kind == "host" and p[name] then named_hosts[p[name]] = true end
  end
  if definition.uses.ssh then refuse_downloads() end
  run.shard = request.shard
  if not run.shard then return end
  request.options, run.shard.secrets = run.shard.options, request.secrets
  if run.shard.inventory then native.internal("inventory/chosen").give(run.shard.inventory, run.shard.hosts) end
end

--- Raises unless the current fiber works for one host. `what`: "the step".
function shardable.check_place(what, path)
  if frames.current().host then return end
  refuse(('%s "%s" does not belong to one host, so each shard of a fleet would repeat it; in a shardable procedure '
    .. "put it inside a ctx:each over the hosts of the parameter"):format(what, path))
end

--- Raises for a method of ctx that would mean something else in each shard.
function shardable.refuse_method(name, why)
  refuse(("a shardable procedure cannot use ctx:%s, because %s"):format(name, why))
end

--- True if this fan-out is the one that gives each host its frame.
function shardable.is_over_hosts(list, options, frame)
  if frame.host then return false end
  for _, item in ipairs(list) do
    if not own_hosts[fan_out.item_name(item)] then return false end
  end
  if options.parallel == 1 then
    refuse("a shardable procedure cannot use ctx:each over its hosts with `parallel = 1`, because every shard would "
      .. "work on one host, all at the same time")
  end
  return true
end

local function is_in_try(frame) return frame ~= nil and (frame.caught ~= nil or is_in_try(frame.parent)) end

-- The coordinator learns of each host by a record. A failure waits for its disk, so other shards stop in time.
local function reporting(fn, stops, on_failure)
  return function(item, index)
    local name = fan_out.item_name(item)
    local ok, value = raw_pcall(fn, item, index)
    if ok then
      native.append("host", { name = name, state = "done" }, true)
      return value
    end
    if not native.is_stop(value) then
      on_failure()
      fan_out.failing(value)
      native.record("host", { name = name, state = "failed", error = native.to_error(value), stops = stops }, true)
    end
    raw_error(value, 0)
  end
end

--- ctx:each over the hosts, in a shard. in_frame(fn) is the function for an item.
function shardable.each_host(list, options, fn, in_frame, has_default_limit)
  local frame, left_out, has_failed = frames.current(), false, false
  if frames.replaying_for_cleanup() then return fan_out.each(list, options, in_frame(fn)) end
  local work = in_frame(reporting(fn, options.on_error == "stop" and not is_in_try(frame),
    function() has_failed = true end))
  -- --parallel may replace the default. A limit that the author has set may have a reason.
  local parallel = run.shard.parallel or options.parallel
  if not has_default_limit then parallel = math.min(parallel, options.parallel) end
  local results = fan_out.each(list, { parallel = parallel, on_error = options.on_error },
    function(item, index)
      if not native.shard_must_stop() then return work(item, index) end
      left_out = true
      raw_error(native.new_stop("cancelled", "the shard was told to stop"), 0)
    end)
  -- With failed hosts it stays unfinished, so that the resume of the fleet runs them again.
  if not left_out and not (has_failed and native.shard_must_stop()) then return results end
  raw_error(native.new_stop("fleet.stopped", "the shard was told to stop"), 0)
end

return shardable
