-- keepalived.cluster: the hosts that share virtual addresses, looked at together.
local native = ...

local addresses = native.internal("keepalived/addresses")
local compare = native.internal("keepalived/compare")
local fan_out = native.internal("fan_out")
local host_group = native.internal("inventory/host_group")
local look = native.internal("keepalived/look")
local module = native.internal("keepalived/records")
local nodes = native.internal("keepalived/node")
local status = native.internal("keepalived/status")
local waiting = native.internal("waiting")

local cluster = module.handle("Cluster", "Hosts that share virtual addresses, from keepalived.cluster")
nodes.confirm_changes(cluster)

-- For the other files of this binding.
local clusters = { handle = cluster }

module.error("keepalived.unknown", "a host that may have the address cannot be queried",
  "restore the connection to it; if you know that it is powered off, leave it out of the cluster")

module.record("AddressHolders", "A virtual address and the hosts whose kernel has it", {
  { "address", "string", "the address", required = true },
  { "holders", "string[]", "names of the hosts; several: split brain; none: the address is down", required = true },
})
module.error("keepalived.split_brain", "several hosts have the same virtual address",
  "err.detail has the holders; cluster:status() says why, and node:delete_address removes a stale address",
  "AddressHolders")
module.record("ClusterMember", "A host of a cluster", {
  { "name", "string", "its name in the cluster", required = true },
  { "status", "NodeStatus", "its status; nil: it could not be queried" },
  { "error", "any", "why it could not be queried" },
})
module.record("ClusterStatus", "The hosts of a cluster", {
  { "addresses", "AddressHolders[]", "every virtual address and its holders", required = true },
  { "members", "ClusterMember[]", "all hosts, sorted by name", required = true },
  { "split", "boolean", "true: several hosts have the same address", required = true },
  { "problems", "Problem[]", "what is wrong; empty: nothing was found", required = true },
})
module.record("ClusterStatusOptions", "Options for reading the status", {
  { "port", "integer", "also connect to this TCP port of each virtual address" },
  { "from", "any", "where to connect from: an ssh connection; default: this machine" },
})
module.record("HeldByOptions", "How to wait for a holder", {
  { "address", "string", "the virtual address; default: all of them" },
  { "port", "integer", "also wait until this TCP port of the address accepts a connection" },
  { "from", "any", "where to connect from: an ssh connection; default: this machine" },
  { "steady", "duration", "how long the host must be the only holder", default = "2s" },
  { "timeout", "duration", "how long to wait", default = "60s" },
  { "every", "duration", "polling interval", default = "1s" },
})

--- Calls fn(node's state, name) for all hosts at once. Returns its ItemResults, in the order of the names.
function clusters.each(state, fn)
  local results = fan_out.each(state.names, { parallel = #state.names, on_error = "collect" }, function(name)
    return fn(state.members[name], name)
  end)
  local plain = {}
  for i, name in ipairs(state.names) do
    local result = results[i]
    plain[i] = { name = name, ok = result.ok, value = result.value, error = result.error }
    if result.skipped then
      plain[i].error = native.new_error("keepalived.no_answer", name .. " was not queried", { target = name })
    end
  end
  return plain
end

-- The place that connects, for messages.
local function origin_of(options)
  return type(options.from) == "userdata" and nodes.name_of(options.from) or "this machine"
end

-- Connects to the address as a client does, with what its ARP cache says.
local function answers(address, options)
  local machine = native.globals.require("local")
  local via = options.from ~= machine and options.from or nil
  return machine.port_answers(address, options.port, { via = via })
end

local function join(names) return table.concat(names, " and ") end

--- Who has which address: a list of AddressHolders. `looks` are results of clusters.each whose value has `seen`.
local function holders_of(looks, wanted)
  local list = {}
  for i, address in ipairs(wanted) do
    list[i] = { address = address, holders = {} }
    for _, result in ipairs(looks) do
      local known = result.ok and result.value.seen.addresses[address]
      if known and not known.flaw then table.insert(list[i].holders, result.name) end
    end
  end
  return list
end

local function all_addresses(looks)
  local list, known = {}, {}
  for _, result in ipairs(looks) do
    for _, address in ipairs(result.ok and result.value.virtual or {}) do
      if not known[address] then list[#list + 1] = address end
      known[address] = true
    end
  end
  return list
end

-- A look at the kernels alone; the files say which addresses there are.
local function look_at_kernels(state, address)
  local looks = clusters.each(state, function(node)
    local seen = look.at(node, address and "" or "conf")
    local conf, failure
    if not address then conf, failure = status.configuration(node, seen) end
    return { seen = seen, failure = failure, virtual = conf and status.virtual_addresses({}, conf) or {} }
  end)
  return looks, holders_of(looks, address and { addresses.normal(address) } or all_addresses(looks))
end

local function silent_of(looks)
  local names, texts = {}, {}
  for _, result in ipairs(looks) do
    if not result.ok then
      names[#names + 1] = result.name
      texts[#texts + 1] = result.name .. ": " .. result.error.message
    end
  end
  return #names > 0 and join(names) or nil, table.concat(texts, "; ")
end

-- Why no virtual address is known: the configurations name none, or one of them could not be read.
local function why_no_address(looks)
  for _, result in ipairs(looks) do
    if result.ok and result.value.failure then return result.value.failure.message .. "; or name the address" end
  end
  return "no configuration names a virtual address; name it"
end

function clusters.fail_split(state, entry)
  look.fail(state.target, "split_brain", ("%s is on %s at the same time"):format(entry.address, join(entry.holders)),
    { detail = entry })
end

--- The first host that has one of these addresses, a list of AddressHolders; nil: nobody. With the `known` addresses:
--- raises unless it is the only one.
function clusters.first_holder(list, known)
  local holder
  for _, entry in ipairs(list) do
    local name = entry.holders[1]
    if known and holder and name and holder ~= name then
      error(native.new_error("usage.argument", ("the cluster has several addresses on different hosts (%s); name one")
        :format(table.concat(known, ", "))), 0)
    end
    holder = holder or name
  end
  return holder
end

-- The one host that has these addresses; nil: nobody. Raises where that cannot be said.
local function only_holder(state, looks, list)
  for _, entry in ipairs(list) do
    if #entry.holders > 1 then clusters.fail_split(state, entry) end
  end
  local holder = clusters.first_holder(list, all_addresses(looks))
  local silent, why = silent_of(looks)
  if silent then
    look.fail(state.target, "unknown", ("%s cannot be queried, and may have the address%s: %s"):format(silent,
      holder and ", which " .. holder .. " has" or "", why))
  end
  return holder
end

cluster.method { "find_holder",
  params = { { "address", "string?", "the virtual address; not needed where one host has all of them" } },
  returns = "string?",
  returns_doc = "the name of the host whose kernel has it; nil: all hosts were queried, and none has it",
  waits = true,
  timeout = "30s",
  raises = { "keepalived.split_brain", "keepalived.unknown" },
  doc = "Find the host that has the virtual address",
  run = function(state, address)
    local looks, list = look_at_kernels(state, address)
    if #list == 0 then
      local silent, why = silent_of(looks)
      look.fail(state.target, "unknown", silent and silent .. " cannot be queried: " .. why
        or why_no_address(looks))
    end
    return only_holder(state, looks, list)
  end,
}

-- What keeps clients away from an address, and what to do.
local function why_unreachable(looks, entry)
  local holder = entry.holders[1]
  if #entry.holders ~= 1 then return "unreachable", "No single host has the address" end
  for _, look_result in ipairs(looks) do
    local conf = look_result.name == holder and look_result.value.conf
    if conf and conf.strict then
      return "strict_blocks", holder .. " has vrrp_strict, which drops packets to the address: remove that line"
    end
  end
  return "unreachable", "If the service runs on " .. holder .. ", neighbours still send to the old MAC address: "
    .. "call announce there"
end

local function add_unreachable(looks, result, options)
  for _, entry in ipairs(result.addresses) do
    local reached, seen = answers(entry.address, options)
    if not reached then
      local code, advice = why_unreachable(looks, entry)
      status.add(result.problems, "error", code, "port %d of %s cannot be reached from %s: %s. %s", options.port,
        entry.address, origin_of(options), seen, advice)
      result.problems[#result.problems].members = entry.holders
    end
  end
end

-- What keepalived does on this host, in a word.
local function activity_of(member, address)
  if not member.status.running then return "not running" end
  for _, instance in ipairs(member.status.instances) do
    for _, entry in ipairs(instance.addresses) do
      if entry.address == address then return instance.state end
    end
  end
  return "without it"
end

-- Addresses that nobody has. A host that did not answer may have them.
local function add_no_holder(result)
  for _, member in ipairs(result.members) do
    if not member.status then return end
  end
  for _, entry in ipairs(result.addresses) do
    if #entry.holders == 0 then
      local names, words = {}, {}
      for i, member in ipairs(result.members) do
        names[i] = member.name
        words[i] = member.name .. " is " .. activity_of(member, entry.address)
      end
      status.add(result.problems, "error", "no_holder", "no host has %s, so clients cannot reach it: %s. Start "
        .. "keepalived, or fix what prevents it from taking the address", entry.address, table.concat(words, ", "))
      result.problems[#result.problems].members = names
    end
  end
end

--- The ClusterStatus; and for changes the looks, in the order of the members.
function clusters.status(state, options)
  local looks = clusters.each(state, function(node)
    local result, more = status.of(node, true)
    more.status, more.virtual = result, status.virtual_addresses(result.instances, more.conf)
    return more
  end)
  local result = { addresses = holders_of(looks, all_addresses(looks)), members = {}, split = false, problems = {} }
  for i, answer in ipairs(looks) do
    result.members[i] = { name = answer.name, status = answer.ok and answer.value.status or nil, error = answer.error }
    if not answer.ok then
      status.add(result.problems, "error", "no_answer", "%s cannot be queried, and may have an address: %s",
        answer.name,
        answer.error.message)
    end
    for _, problem in ipairs(answer.ok and answer.value.status.problems or {}) do
      table.insert(result.problems, { code = problem.code, severity = problem.severity, members = { answer.name },
        text = problem.text, line = problem.line, file = problem.file })
    end
  end
  for _, entry in ipairs(result.addresses) do result.split = result.split or #entry.holders > 1 end
  add_no_holder(result)
  compare.add_problems(state, looks, result)
  if options.port then add_unreachable(looks, result, options) end
  return result, looks
end

cluster.method { "status",
  params = { { "options", "ClusterStatusOptions?", "whether to connect to a port as well" } },
  returns = "ClusterStatus",
  waits = true,
  timeout = "60s",
  doc = "Read the status of all hosts: who has the addresses, and current or expected problems",
  run = function(state, options) return (clusters.status(state, options)) end,
}

local function check_name(state, name)
  if state.members[name] then return end
  error(native.new_error("usage.argument", ("the cluster has no host %q%s; it has %s"):format(name,
    native.nearest(name, state.names), table.concat(state.names, ", "))), 0)
end
clusters.check_name = check_name

-- Whether `name` alone has the addresses, and what was seen.
local function is_alone(state, name, options)
  local looks, list = look_at_kernels(state, options.address)
  local silent, why = silent_of(looks)
  if silent then return false, silent .. " cannot be queried: " .. why end
  if #list == 0 then return false, why_no_address(looks) end
  for _, entry in ipairs(list) do
    local seen = (#entry.holders > 0 and join(entry.holders) or "nobody") .. " has " .. entry.address
    if #entry.holders ~= 1 or entry.holders[1] ~= name then return false, seen end
    if options.port then
      local reached, problem = answers(entry.address, options)
      if not reached then return false, seen .. ", and port " .. options.port .. " does not answer: " .. problem end
    end
  end
  return true, name .. " has it, but not for long enough"
end

--- Waits until that host alone has the address for `steady`; returns the ClusterStatus.
function clusters.wait_held_by(state, name, options)
  check_name(state, name)
  local since
  local unknown = waiting.wait_until(function()
    local alone, seen = is_alone(state, name, options)
    if not alone then since = nil else since = since or native.now() end
    return alone and native.now() - since >= options.steady, seen
  end, { timeout = options.timeout, every = options.every, what = name .. " to have "
    .. (options.address or "the virtual address") .. " alone" })
  return since and clusters.status(state, { port = options.port, from = options.from }) or unknown
end

cluster.method { "wait_held_by",
  params = {
    { "name", "string", "the host, by its name in the cluster" },
    { "options", "HeldByOptions?", "address, port and how long to wait" },
  },
  returns = "ClusterStatus",
  waits = true,
  raises = { "wait.timeout" },
  doc = "Wait until only this host has the virtual address, and clients reach it",
  run = clusters.wait_held_by,
}

local function member_of(name, place, options)
  if cluster.has_method(name) then
    error(native.new_error("usage.argument", ("keepalived.cluster: a host cannot be named %q, which is a method; "
      .. "give it another name"):format(name)), 0)
  end
  local known = nodes.handle.state_of(place)
  return known and place or nodes.at(place, options, name)
end

module.fn { "cluster",
  params = {
    { "hosts", "table<string, any>",
      "\"@GROUP\", a list of hosts, or name -> a connection from ssh.connect, the module `local`, or a Node" },
    { "options", "NodeOptions?", "user, configuration file, service; for all hosts that are not given as a Node" },
  },
  returns = "Cluster",
  returns_doc = "the hosts; `cluster.NAME` is the Node of one of them",
  doc = "Create a handle for the hosts that share virtual addresses",
  run = function(hosts, options)
    local state, fields = { names = {}, members = {} }, {}
    for name, place in pairs(hosts) do
      fields[name] = member_of(name, place, options)
      state.members[name] = nodes.handle.state_of(fields[name])
      state.names[#state.names + 1] = name
    end
    table.sort(state.names)
    state.target = "the cluster of " .. table.concat(state.names, ", ")
    return cluster.new(state, "keepalived of " .. table.concat(state.names, ", "), fields)
  end,
}

---@param member inventory.GroupMember
---@return any
local function place_of(member)
  local host = member.host
  local is_local = type(host) == "table" and native.internal("inventory/connect_options").is_this_machine(host)
  return member.ssh or is_local and native.globals.require("local") or native.globals.require("ssh").connect(host)
end

local of_places = module.exports.cluster
function module.exports.cluster(hosts, options, ...)
  return of_places(host_group.connect(hosts, place_of, options == nil and "keepalived") or hosts, options, ...)
end

return clusters
