-- The phases of ark.recover, in every state of a database pair, a broker group and their hosts.
local agendas = require "ark.lib.recovery.agenda"
local decision = require "ark.lib.recovery.decision"
local findings = require "ark.lib.recovery.findings"
local t = require "testing"
local targets = require "ark.lib.recovery.targets"
local test = t.test

local FAULTS = {
  stopped = { is_down = true },
  gone = { is_down = true, fault = "hardware", has_data = true },
  lost = { is_down = true, fault = "hardware" },
  failing = {},
}

local function container(name, class, component, host)
  return { id = name, name = name, class = class, component = component, host = host or "h1",
    pair = class == "database" and component or nil }
end

-- The findings in the order of their recovery. `parts`: a list of {container, state}; a state is a key of FAULTS, or
-- "RW", "RO" or "up".
local function decide(parts, more)
  local found, pair, containers = findings.new(), { name = "ark-metadb", sides = {} }, {}
  for index, part in ipairs(parts) do
    local one, state = part[1], part[2]
    containers[index] = one
    if FAULTS[state] then found:add_container(one, state, FAULTS[state]) end
    if one.pair and state ~= "gone" then
      local side = { id = one.id, container = one.name, host = one.host }
      table.insert(pair.sides, side)
      pair.writable, pair.read_only = state == "RW" and side or pair.writable, state == "RO" and side or pair.read_only
    end
  end
  if more then more(found) end
  decision.decide(found.findings, { pair }, containers)
  local list, phases = {}, { "hosts", "start", "roles", "recreate", "redundancy" }
  for _, stage in ipairs(agendas.new():stages(found.findings, phases)) do
    for _, batch in ipairs(stage) do list[#list + 1] = batch[1] end
  end
  return list
end

local function names(list)
  local found = {}
  for index, one in ipairs(list) do found[index] = one.phase .. " " .. (one.container or one.port or one.host) end
  return found
end

test("the five phases", function()
  t.equal(names(decide({
    { container("db1", "database", "ark-metadb"), "lost" }, { container("db2", "database", "ark-metadb", "h2"), "RO" },
    { container("zk2", "middleware", "zk", "h2"), "failing" },
    { container("zk3", "middleware", "zk", "h3"), "stopped" },
    { container("csb", "middleware", "csb-broker"), "lost" }, { container("ovs", "base"), "stopped" },
  })), { "hosts h1", "start zk3", "start zk2", "roles db2", "recreate csb", "redundancy db1" })
end)

test("a container waits for what is lost before it in `recoveries`, and for nothing after it", function()
  t.equal(names(decide {
    { container("console", "middleware", "tlog-console"), "stopped" },
    { container("hbase", "middleware", "tlog-hbase"), "lost" },
    { container("csb", "middleware", "csb-broker"), "stopped" },
  }), { "start csb", "recreate hbase", "recreate console" })
end)

local function check_state(states, hosts)
  local parts = {
    { container("db1", "database", "ark-metadb", hosts[1]), states[1] },
    { container("db2", "database", "ark-metadb", hosts[2]), states[2] },
    { container("mq1", "broker", "mq", hosts[1]), states[3] },
    { container("mq2", "broker", "mq", hosts[2]), states[4] },
    { container("zk", "middleware", "zk", "h3"), states[5] },
  }
  local list, at = decide(parts, function(found) found:add_host("h9", "it does not answer") end), {}
  for index, one in ipairs(list) do at[one.container or "host"] = index end
  local function holds(condition, rule)
    t.truthy(condition, ("%s: %s on %s: %s"):format(rule, table.concat(states, ", "), table.concat(hosts, ", "),
      table.concat(names(list), ", ")))
  end
  holds(at.host == 1, "hosts come first")
  for own = 1, 2 do
    local other = 3 - own
    local db, partner = at["db" .. own], at["db" .. other]
    if states[own] == "lost" then
      holds(list[db].phase == "redundancy" and (states[other] == "lost" or db == #list), "a rebuild comes last")
      holds(states[other] == "RW" or states[other] == "lost" or list[partner].phase == "roles", "the survivor serves")
    elseif db then
      holds(list[db].phase == (states[other] == "RW" and "redundancy" or "roles"), "only an outage is urgent")
      holds(states[own] ~= "gone" or not partner or states[other] == "gone" or db < partner,
        "a copy without a container gets one before the roles are decided")
    end
    if states[2 + own] == "lost" and (states[2 + other] == "stopped" or states[2 + other] == "gone") then
      local chosen = targets.select(list, { host = hosts[own], container = "mq" .. own })
      holds(at["mq" .. other] < at["mq" .. own] and chosen[1].container == "mq" .. other,
        "a broker's peer is back before it is recreated, also if the alarm names only the lost one")
    end
  end
end

test("in every state, and for both orders of the hosts' names, data is read before anything replaces it", function()
  local DATABASE, OTHER = { "RW", "RO", "failing", "stopped", "gone", "lost" }, { "up", "stopped", "gone", "lost" }
  local function each(choices, states)
    if #states == #choices then
      check_state(states, { "h1", "h2" })
      return check_state(states, { "h2", "h1" })
    end
    for _, state in ipairs(choices[#states + 1]) do
      local next_states = { unpack(states) }
      next_states[#states + 1] = state
      each(choices, next_states)
    end
  end
  each({ DATABASE, DATABASE, OTHER, OTHER, OTHER }, {})
end)

test("an alarm of a database also recovers the host of its partner, and what a switch needs", function()
  local list = decide({ { container("adha", "middleware", "adha-console"), "stopped" },
    { container("csb", "middleware", "csb-broker"), "stopped" } }, function(found)
    found:add { host = "h2", port = 3701, pair = "instance 5", procedure = "business_database", fault = "software",
      seen = "", place = 10, is_decided_once = true, partner = "h3" }
    for _, host in ipairs { "h1", "h3", "h4" } do found:add_host(host, "it does not answer") end
  end)
  t.equal(names(targets.select(list, { host = "h2", port = 3701 })),
    { "hosts h1", "hosts h3", "start adha", "roles 3701" })
  list = decide({ { container("db2", "database", "ark-metadb", "h2"), "stopped" } },
    function(found) found:add_host("h1", "it does not answer") end)
  t.equal(names(targets.select(list, { host = "h2", container = "db2", pair = "ark-metadb" })),
    { "hosts h1", "roles db2" })
end)
