-- The options of a fleet: checked before the run begins, and kept for a resume.
local native = ...

local shardable = native.internal("engine/shardable")

local options = {}

local function refuse(text) error(native.new_error("usage.option", text), 0) end

local NOT_FOR_FLEETS = {
  { "as_planned", "--as-planned", "each shard makes only a part of the plan" },
  { "journal_copy", "--journal-copy", "the journals of its shards would not be copied" },
}

local function check_others(given)
  for _, entry in ipairs(NOT_FOR_FLEETS) do
    if given[entry[1]] then refuse(entry[2] .. " does not work with a fleet, because " .. entry[3]) end
  end
  if given.on_failure == "repl" then
    refuse("--on-failure repl does not work with a fleet, because a pod has no terminal")
  end
end

local function check_hosts(definition, p, shards)
  local name, known = shardable.parameter(definition), {}
  local hosts = p[name] or {}
  for _, host in ipairs(hosts) do
    if known[host] then refuse(("--%s names %s twice, and two shards would both change it"):format(
      name:gsub("_", "-"), native.describe(host))) end
    known[host] = true
  end
  if shards > #hosts then
    refuse(("--shards is %d, and there %s; a shard needs at least one"):format(shards,
      #hosts == 1 and "is 1 host" or "are " .. #hosts .. " hosts"))
  end
end

local function check_new(definition, p, fleet)
  if not fleet.on then
    refuse("--" .. next(fleet):gsub("_", "-") .. " is an option of a fleet; add --on k8s:CONTEXT, or leave it out")
  end
  if not fleet.on:find("^k8s:.") then
    refuse("--on takes k8s:CONTEXT, with a context of the kubeconfig, got " .. native.describe(fleet.on))
  end
  if not definition.shardable then
    refuse(definition.name .. " does not say `shardable = true`, so it cannot run as a fleet; see "
      .. "`opshost help fleets`")
  end
  if definition.name == "-" then refuse("pods cannot read a script from stdin; save it as a file") end
  if not fleet.shards then refuse("--on needs --shards N, the number of pods that share the hosts") end
  if not fleet.image and not fleet.pod_template then
    refuse("--on needs --image IMAGE, an image with this version of opshost; see `opshost help fleets`")
  end
  check_hosts(definition, p, fleet.shards)
end

--- The options for this process. `kept`: those of the run so far; nil: it begins.
function options.of(definition, p, request, kept)
  local given, fleet = request.options.fleet or {}, {}
  if not kept and request.mode ~= "run" and request.mode ~= "plan" then
    refuse("--" .. next(given):gsub("_", "-") .. " is an option of a fleet, and this run is not a fleet")
  end
  for name, value in pairs(kept or {}) do fleet[name] = value end
  for name, value in pairs(given) do fleet[name] = value end
  if kept and given.with then
    fleet.with = { unpack(kept.with or {}) }
    for _, what in ipairs(given.with) do table.insert(fleet.with, what) end
  end
  if not kept then check_new(definition, p, fleet) end
  if not definition.shardable then refuse(definition.name .. " no longer says `shardable = true`; restore the file") end
  check_others(request.options)
  return fleet
end

--- The hosts of each shard: neighbours stay together, and sizes differ by one at most.
function options.divide(hosts, count)
  local shards = {}
  for i, host in ipairs(hosts) do
    local number = math.floor((i - 1) * count / #hosts) + 1
    shards[number] = shards[number] or {}
    table.insert(shards[number], host)
  end
  return shards
end

return options
