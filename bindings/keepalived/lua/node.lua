-- keepalived.node: keepalived on one host.
local native = ...

local addresses = native.internal("keepalived/addresses")
local look = native.internal("keepalived/look")
local module = native.internal("keepalived/records")
local status = native.internal("keepalived/status")
local waiting = native.internal("waiting")

local node = module.handle("Node", "keepalived on one host, from keepalived.node")

-- For the other files of this binding.
local nodes = { handle = node }

--- Lets the changes of a handle type call `confirm` of their nodes first. The prompt sets it on a node that it has
--- opened with sudo only for reading.
---@param handle table
function nodes.confirm_changes(handle)
  local declare = handle.method
  function handle.method(spec)
    local run = spec.run
    spec.run = spec.effect ~= "change" and run or function(state, ...)
      local confirm = state.confirm
      for _, member in pairs(state.members or {}) do confirm = confirm or member.confirm end
      if confirm then confirm(("%s of keepalived on %s"):format(spec[1], state.target)) end
      return run(state, ...)
    end
    declare(spec)
  end
end
nodes.confirm_changes(node)

-- What every look may raise, besides the errors of the place.
local LOOK = { "keepalived.not_installed", "keepalived.no_answer" }

--- True where this kernel serves the address.
function nodes.holds(state, address)
  local known = look.at(state).addresses[addresses.normal(address)]
  return known ~= nil and not known.flaw
end

node.method { "holds",
  params = { { "address", "string", "the virtual address" } },
  returns = "boolean",
  waits = true,
  timeout = "30s",
  raises = { "keepalived.no_answer" },
  doc = "Check whether the kernel of the host has an address, regardless of keepalived's state",
  run = nodes.holds,
}

node.method { "status",
  params = { { "options", "StatusOptions?", "what to query" } },
  returns = "NodeStatus",
  waits = true,
  timeout = "60s",
  raises = LOOK,
  doc = "Read the status of the daemon: instances, scripts, addresses and problems",
  run = function(state, options) return (status.of(state, options.details)) end,
}

node.method { "counters",
  returns = "InstanceCounters[]",
  params = {},
  waits = true,
  timeout = "60s",
  raises = { "keepalived.not_installed", "keepalived.no_answer", "keepalived.not_running", "keepalived.too_old" },
  doc = "Read the counters of the instances: adverts, and errors by kind",
  run = function(state)
    local _, more = status.of(state, true)
    if more.counters then return more.counters end
    if not more.seen.pid then
      look.fail(state.target, "not_running", state.target .. ": keepalived does not run, so it has no counters")
    end
    look.fail(state.target, status.is_too_old(more.seen) and "too_old" or "no_answer",
      state.target .. ": " .. status.why_no_details(more.seen))
  end,
}

-- The instances that a wait is for.
local function chosen(state, result, name)
  if not name then return result.instances end
  local names = {}
  for i, instance in ipairs(result.instances) do
    if instance.name == name then return { instance } end
    names[i] = instance.name
  end
  error(native.new_error("usage.argument", ("%s has no instance %q%s"):format(state.target, name,
    native.nearest(name, names)), { target = state.target }), 0)
end

local function describe_states(instances)
  local texts = {}
  for i, instance in ipairs(instances) do texts[i] = instance.name .. " is " .. instance.state end
  return #texts > 0 and table.concat(texts, ", ") or "there is no instance"
end

-- Looks until reached(instances, status) is true. Its second result is what was seen.
local function wait_for(state, options, what, reached)
  local last
  local unknown = waiting.wait_until(function()
    last = status.of(state, true)
    return reached(chosen(state, last, options.instance), last)
  end, { timeout = options.timeout, every = options.every, what = state.target .. " " .. what })
  return last or unknown
end

local function all_are(wanted)
  return function(instances, result)
    if not result.running then return false, "keepalived does not run" end
    for _, instance in ipairs(instances) do
      if instance.state ~= wanted then return false, describe_states(instances) end
    end
    return #instances > 0, describe_states(instances)
  end
end

local function scripts_pass(instances, result)
  if not result.running then return false, "keepalived does not run" end
  local failing = {}
  for _, instance in ipairs(instances) do
    for _, script in ipairs(instance.scripts) do
      if not script.passing then failing[#failing + 1] = script.name end
    end
  end
  if #failing > 0 then return false, "not passing: " .. table.concat(failing, ", ") end
  return #instances > 0, describe_states(instances)
end

local function is_stopped(_, result)
  if result.running then return false, "process " .. result.pid .. " runs" end
  return #result.addresses == 0, #result.addresses > 0 and "it left " .. table.concat(result.addresses, ", ") or nil
end

local function wait_method(name, what, doc, reached)
  node.method { name,
    params = { { "options", "InstanceWaitOptions?", "which instance, timeout and interval" } },
    returns = "NodeStatus",
    waits = true,
    raises = { "wait.timeout", "keepalived.not_installed", "keepalived.no_answer" },
    doc = doc,
    run = function(state, options) return wait_for(state, options, what, reached) end,
  }
end
wait_method("wait_primary", "to be primary", "Wait until the host is primary", all_are("primary"))
wait_method("wait_backup", "to be backup", "Wait until the host is backup", all_are("backup"))
wait_method("wait_scripts_passing", "to have no failing script", "Wait until all scripts of the host pass",
  scripts_pass)
wait_method("wait_stopped", "to stop", "Wait until the daemon and its addresses are gone", is_stopped)

-- A place has the methods of ssh.connect, or is the module `local`.
local function is_place(place)
  local kind = type(place)
  if kind ~= "table" and kind ~= "userdata" then return false end
  local ok, read = native.pcall(function() return place.read end)
  return ok and type(read) == "function"
end

--- "host db1", "this machine".
function nodes.name_of(place)
  return type(place) == "userdata" and tostring(place):match("^<?(.-)>?$") or "this machine"
end

--- Makes the handle. `name` is that of a cluster's member.
function nodes.at(place, options, name)
  if not is_place(place) then
    error(native.new_error("usage.argument", "keepalived.node: argument 1 \"place\": expected a connection from "
      .. "ssh.connect or the module `local`, got " .. native.describe(place)), 0)
  end
  local where = nodes.name_of(place)
  local state = { place = place, target = name or where }
  for key, value in pairs(options) do state[key] = value end
  return node.new(state, "keepalived of " .. where)
end

module.fn { "node",
  params = {
    { "place", "any", "a connection from ssh.connect, or the module `local`" },
    { "options", "NodeOptions?", "user, configuration file, service" },
  },
  returns = "Node",
  doc = "Create a handle for keepalived on one host",
  run = function(place, options) return nodes.at(place, options) end,
}

return nodes
