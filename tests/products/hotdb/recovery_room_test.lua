-- In which order a recovery room is upgraded, and that its nodes are as they were afterwards: with made-up nodes, whose
-- folders are not really replaced.
local driver = require "products.driver"
local settings = require "hotdb.site"
local t = require "testing"
local test = t.test

local OLD, NEW = "2.5.3-20190821", "2.5.4-20200320"
local PORTS = { service = 3323, manager = 3325 }

local did

-- A node that runs (true) or is switched off (false).
local function new_node(name, runs, version)
  local node = { name = name, kind = "node", title = "compute node", about = settings.programs.node, runs = runs,
    version = version or OLD }
  function node.path(_, file) return "/hotdb-server/" .. file end
  function node.processes() return node.runs and { { pid = 7, user = "hotdb" } } or {} end
  function node.running_version() return node.runs and node.version or nil end
  function node.log_sizes() return {} end
  function node.manager() return { usbkey = function() return { valid = true, nodes = 16 } end } end
  function node.update(to)
    did[#did + 1] = "replace " .. name
    node.version = to
  end
  node.machine = { ssh = {} }
  function node.machine.port_answers(_, port)
    return node.runs and (port == PORTS.manager or node.serves == true)
  end
  function node.machine.ssh.run(_, command)
    did[#did + 1] = command[3] .. " " .. name
    node.runs = command[3] == "start"
  end
  return node
end

-- `options`: those of driver.run, and `pair`, which replaces functions of hotdb.lib.pair. Without them the run stops
-- at the page first, which gives its text.
local function run(site, upgrade, world, options)
  if options then options.answers = { begin = "yes" } else options = { questions = { { "begin", "yes" } } } end
  options.replace = {
    ["hotdb.lib.config_db"] = {
      open = function() return { names = { "db" }, fingerprint = function() return "same" end } end,
      open_copy = function() return { has_tables = function() return true, "level" end } end,
    },
    ["hotdb.lib.new_folder"] = { differences = function() return "" end },
    ["hotdb.lib.installed"] = { is = function(node, package) return node.version == package.version end },
    ["hotdb.lib.pair"] = options.pair,
  }
  return driver.run(site, { "products.hotdb.drivers.upgrade_room", upgrade, world }, options)
end

-- A site whose center has the new version already. `mode`: "pair" or "cluster". Returns what `recovery_room.upgrade`
-- takes.
local function new_site(mode, nodes)
  did = {}
  local center = new_node("center1", true, NEW)
  center.serves = true
  local before = { center1 = { running = true, ports = PORTS, version = NEW } }
  for i, node in ipairs(nodes) do
    before[node.name] = { name = node.name, running = node.runs, ports = PORTS, version = node.version, ha_mode = mode,
      ha_state = i == 1 and "master" or "backup", data_nodes = 2 }
  end
  local upgrade = { nodes = nodes, pending = nodes, before = before, from = OLD, to = NEW, settings = {},
    package = { name = "hotdb-server-2.5.4.tar.gz", version = NEW } }
  for _, node in ipairs(nodes) do upgrade.settings[node.name] = { licence = {}, review_files = function() end } end
  return upgrade, { center = { center }, recovery = nodes, before = before }
end

test("nodes that are switched off stay so, and the page says it", function(site)
  local upgrade, world = new_site("cluster", { new_node("db1", false), new_node("db2", false) })
  local page = run(site, upgrade, world).asked[1]
  t.equal(did, { "replace db2", "replace db1" })
  t.equal(page:match("Nodes that.-\nSettings"), [[
Nodes that are switched off, and stay so:
  db1, db2
  Whether the new version starts there, and whether its licence is enough, is known only when somebody starts it
Settings]])
end)

test("of several nodes those are started that ran before", function(site)
  local nodes = { new_node("db1", true), new_node("db2", false), new_node("db3", true) }
  local upgrade, world = new_site("cluster", nodes)
  local page = run(site, upgrade, world).asked[1]
  t.equal(did, { "stop db3", "stop db1", "replace db3", "replace db2", "replace db1", "start db1", "start db3" })
  t.truthy(page:find("stay so:\n  db2\n", 1, true), page)
end)

test("a room that runs is not called switched off", function(site)
  local upgrade, world = new_site("cluster", { new_node("db1", true) })
  local page = run(site, upgrade, world).asked[1]
  t.equal(did, { "stop db1", "replace db1", "start db1" })
  t.equal(page:find("switched off", 1, true), nil)
end)

test("keepalived runs afterwards where it ran before, whether the node runs or not", function(site)
  local upgrade, world = new_site("pair", { new_node("db1", false), new_node("db2", true) })
  local runs = { db1 = true, db2 = false }
  local function open(nodes)
    return {
      holder = function() return runs.db1 and nodes[1] or nil end,
      keepalived = function(_, node)
        local function turn(word, value)
          return function()
            did[#did + 1] = word .. " keepalived " .. node.name
            runs[node.name] = value
          end
        end
        return { start = turn("start", true), stop = turn("stop", false),
          status = function() return { running = runs[node.name], addresses = {} } end }
      end,
    }
  end
  run(site, upgrade, world, { pair = { open = open } })
  t.equal(did, { "stop db2", "stop keepalived db1", "replace db2", "replace db1", "start keepalived db1", "start db2" })
end)

test("a node that somebody has started meanwhile keeps its folder", function(site)
  local upgrade, world = new_site("cluster", { new_node("db1", false) })
  upgrade.pending[1].runs = true
  local failure = run(site, upgrade, world, { fails = "procedure.guard" })
  t.equal(failure.message, 'the guard "the nodes are stopped" does not allow replace db1; seen: db1: process 7 runs')
  t.equal(did, {})
end)

test("a room that is switched off keeps its old version while the center does not serve", function(site)
  local upgrade, world = new_site("cluster", { new_node("db1", false) })
  world.center[1].runs = false
  local failure = run(site, upgrade, world, { fails = "procedure.require" })
  t.equal(failure.message, 'the precondition "the center serves" does not hold; seen: no node of the center '
    .. "serves with the new version")
  t.equal(did, {})
end)

test("files that are not those of the new version are noticed", function(site)
  local upgrade, world = new_site("cluster", { new_node("db1", false) })
  upgrade.package.version = "2.5.4-20200401"
  local failure = run(site, upgrade, world, { fails = "procedure.require" })
  t.equal(failure.message, 'the precondition "db1 has the files of version 2.5.4-20200401" does not hold; seen: '
    .. "it has others")
end)
