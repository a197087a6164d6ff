-- Recoveries of message brokers, on hosts that are made up.
local driver = require "products.driver"
local fake_site = require "products.ark.fake_site"
local t = require "testing"
local test = t.test

local RECOVER = "products.ark.drivers.recover"
local BROKER = "task_7_g0_middleware-mq-deploy-broker_mq_1"

test("a broker is not restarted because no name server can be queried", function(site)
  local name_server = { name = "task_7_g0_middleware-mq-deploy-namesrv_mq_1", status = "running", answers = {} }
  local world = fake_site.world(fake_site.machine { name = "h1", containers = {
    { name = BROKER, status = "running", address = "10.0.1.33" }, name_server } })
  local run = driver.run(site, { RECOVER, "broker", world, { name = BROKER, address = "10.0.1.33", labels = {} } },
    { fails = "procedure.failed" })
  t.equal(run.message, "the state of " .. BROKER .. " is unknown: no probe, but no name server can be queried for it")
  t.equal(world.machine.did, {})
end)

-- The archive of a store exists after the command that writes it.
local function keep_archives(machine)
  local run = machine.ssh.run
  function machine.ssh.run(self, command)
    if command[1] == "sh" and command[4]:find("%.tar$") then machine.files[command[4]] = {} end
    return run(self, command)
  end
end

-- Replaces a broker that is gone, while an earlier recovery has left a new one. `peer`: the name of the other broker,
-- if that exists. Returns what was asked and what was done.
local function replace(site, has_store, peer)
  local scripts = { ["/s/h1/a.sh"] = ("docker run -d --name %s --ip 10.0.1.33 mq:1"):format(BROKER) }
  local function on_host(words)
    if words:find("--numeric-owner", 1, true) then return "drwxr-xr-x 500/500 0 2018-03-31 10:00 store/\n" end
    if words:find("docker cp", 1, true) then return { exit_code = has_store and 0 or 1, stdout = "", stderr = "" } end
    return { exit_code = 1, stdout = "", stderr = "" }
  end
  local world = fake_site.world(fake_site.machine { name = "h1", vars = { run_scripts = "/s", control_host = "h1" },
    containers = { { name = BROKER .. ".new", status = "created" } },
    answers = fake_site.run_scripts(scripts, on_host) })
  local container = { name = BROKER, address = "10.0.1.33", is_gone = true, labels = {} }
  keep_archives(world.machine)
  local run = driver.run(site, { "products.ark.drivers.remake_broker", world, container }, {
    questions = { { "messages", "go on" } },
    replace = {
      ["ark.lib.recovery.broker_group"] = {
        find = function() return { cluster = "c", name = "a", role = "primary", peer = "10.0.1.34" } end,
        container_of = function() return peer and { host = "h1", name = peer } or nil end,
      },
      ["ark.lib.recovery.message_store"] = { require_room = function() end },
    },
  })
  return run.asked[1], world.machine.did
end

test("a new broker that was never finished is not deleted if it has the only copy of the messages", function(site)
  local asked, did = replace(site, true)
  t.equal(did, { ("rename %s.new %s"):format(BROKER, BROKER) })
  t.equal(asked, "The broker 10.0.1.33 is the primary of the group c/a. Its store comes from a copy in the new "
    .. "container that an earlier recovery has not finished, because no other broker of the group runs any more, and "
    .. "so messages may be lost: those missing from the copy, which may be incomplete. Continue?")
end)

test("and it is kept beside the new one if another broker of the group runs, which may have less", function(site)
  local asked, did = replace(site, true, "peer")
  t.truthy(asked:find("What an earlier recovery had copied is kept in a container beside the new one. Continue?", 1,
    true))
  t.truthy(did[1]:find(".tar peer", 1, true), "the peer's store is copied first")
  t.equal({ (did[2]:gsub("%x+$", "ID")), did[3] }, { ("rename %s.new %s.new.old-ID"):format(BROKER, BROKER),
    ("create %s.new"):format(BROKER) })
end)

test("a restored store is given to its owner: in a volume before the start, or else with a restart", function(site)
  for mount, expected in pairs { ["/v:/home/admin"] = { "ssh chown -R 500:500 /v/store", "start " .. BROKER },
    ["/v:/logs"] = { "start " .. BROKER, "exec " .. BROKER .. ": chown -R 500:500 /home/admin/store", "stop " .. BROKER,
      "start " .. BROKER } } do
    local world = fake_site.world(fake_site.machine { name = "h1",
      containers = { { name = BROKER, status = "created" } } })
    driver.run(site, { RECOVER, "broker", world,
      { name = BROKER, labels = {}, store_owner = "500:500", mounts = { mount } } })
    t.equal(world.machine.did, expected)
  end
end)

test("one without messages is deleted", function(site)
  local asked, did = replace(site, false)
  t.equal({ did[1], did[2] }, { ("delete %s.new"):format(BROKER), ("create %s.new"):format(BROKER) })
  t.truthy(asked:find("ALL unconsumed messages of the group", 1, true))
end)

test("a lost broker gets the store of a stopped peer, also of one that is back only in a resume", function(site)
  local peer = { name = BROKER:gsub("1$", "2"), status = "exited", address = "10.0.1.34" }
  local function on_host(words)
    if words:find("--numeric-owner", 1, true) then return "drwxr-xr-x 0/0 0 2018-03-31 10:00 store/\n" end
    return words:find(peer.name, 1, true) and "" or { exit_code = 1, stdout = "", stderr = "" }
  end
  local world = fake_site.world(fake_site.machine { name = "h1", vars = { run_scripts = "/s", control_host = "h1" },
    answers = fake_site.run_scripts({ ["/s/h1/a.sh"] = ("docker run --name %s --ip 10.0.1.33 mq:1"):format(BROKER) },
      on_host) })
  keep_archives(world.machine)
  local run = driver.run(site, { "products.ark.drivers.remake_broker", world,
    { name = BROKER, address = "10.0.1.33", is_gone = true, labels = {} } }, {
    questions = { { "messages", false, function() world.machine:add(peer) end }, { "messages", "go on" } },
    replace = {
      ["ark.lib.recovery.broker_group"] = {
        find = function() return { cluster = "c", name = "a", role = "primary", peer = "10.0.1.34" } end },
      ["ark.lib.recovery.message_store"] = { require_room = function() end },
    },
  })
  t.truthy(run.asked[1]:find("comes from nowhere", 1, true), run.asked[1])
  t.truthy(run.asked[2]:find("comes from " .. peer.name .. " on h1", 1, true), run.asked[2])
  t.truthy(world.machine.did[1]:find('docker cp "$1:$3" -', 1, true), "the copy is made without a running broker")
  t.truthy(world.machine.did[1]:find(".tar " .. peer.name, 1, true), world.machine.did[1])
end)

-- ZooKeeper -----------------------------------------------------------------------------------------------------------

-- ark.recovery.broker_group with a ZooKeeper that serves those who ask through `ways`: {[ssh of a host] = true}.
local function groups_with(ways)
  local used = {}
  local fakes = { zk = {
    ensemble = function(_, options)
      local mode = ways[options.via or "here"] and "leader" or "unreachable"
      return { servers = { { mode = "unreachable" }, { mode = mode } } }
    end,
    connect = function(options)
      used[#used + 1] = options
      return { walk = function() return function() end end }
    end,
  } }
  local kept = {}
  for _, name in ipairs { "zk", "ark.lib.ensembles", "ark.lib.recovery.zookeepers", "ark.lib.recovery.broker_group" } do
    kept[name], package.loaded[name] = package.loaded[name], fakes[name]
  end
  local groups = require "ark.lib.recovery.broker_group"
  for name, module in pairs(kept) do package.loaded[name] = module end
  return groups, used
end

test("ZooKeeper is asked from where it can be reached: this machine, or a host", function()
  local server = { name = "task_7_g0_zk_middleWare_1", status = "running", address = "10.0.1.21" }
  local h1 = fake_site.machine { name = "h1", containers = { server } }
  local h2 = fake_site.machine { name = "h2" }
  local world = fake_site.world(h1, h2)
  for _, via in ipairs { h2.ssh, "here" } do
    local groups, used = groups_with { [via] = true }
    t.equal({ groups.find(world, "10.0.1.33") }, { nil, "no group in ZooKeeper has the broker 10.0.1.33" })
    t.equal({ used[1].hosts, used[1].via == h2.ssh }, { { "10.0.1.21:2188" }, via == h2.ssh })
  end
  local groups, used = groups_with { here = true }
  local is_whole = groups.watch(world, "10.0.1.33")
  t.equal({ { is_whole() }, { is_whole() }, #used }, { { false, "no group has 10.0.1.33" },
    { false, "no group has 10.0.1.33" }, 1 })
  t.equal({ groups_with({}).find(world, "10.0.1.33") }, { nil, "cannot find the group of the broker 10.0.1.33: no "
    .. "ZooKeeper of the middleware serves, neither from h1, h2 nor from this machine: 10.0.1.21:2188" })
end)
