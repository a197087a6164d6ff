local model, t = require "products.zookeeper.model", require "ops.test"
local CONFIG, SITE, contains, refused = model.CONFIG, model.SITE, model.contains, model.refused

local RESTART, SET = { "zookeeper.restart" }, { "zookeeper.restart", set = "maxClientCnxns=200" }

local function failing(code) return { inventory = SITE.inventory, fails = code } end
local function three(value) return { value, value, value } end

t.test("observers go first and never count as voters", function(site)
  local state = model.ensemble(site, { size = 5, observers = { [4] = true, [5] = true } })
  site:run({ "zookeeper.restart", servers = "@five" }, SITE)
  t.equal(state.stops, { "zk4", "zk5", "zk2", "zk3", "zk1" })
  state[3].stop()
  t.equal(refused(site, { "zookeeper.restart", servers = "@five", target = "zk2" }):match('^.-seen: "[^;]*'),
    "the others have no quorum without zk2. See `opshost run zookeeper.status --servers zk1,zk2,zk3,zk4,zk5`; "
    .. 'seen: "1 of 3 voters are in sync without zk2, and a quorum needs 2')
end)

t.test("a member that lags, lacks nodes or is down stops the run before it begins", function(site)
  local state = model.ensemble(site)
  state[3].zxid = "0x100000001"
  contains(refused(site, RESTART), "behind the leader's 0x100000005")
  state[3].zxid, state[3].nodes = "0x100000005", 19
  contains(refused(site, RESTART), "has 19 nodes, and the leader 20")
  state[3].stop()
  contains(refused(site, RESTART), "zk3 does not answer")
end)

t.test("followers keep their zxid after an election without writes", function(site)
  local state = model.ensemble(site)
  state[1].zxid = "0x200000000"
  site:run({ "zookeeper.restart", target = "zk2" }, SITE)
end)

t.test("a member that comes back with missing nodes ends the run", function(site)
  local state = model.ensemble(site)
  state.on_start = function(i) state[i].nodes = 12 end
  contains(site:run(RESTART, failing "procedure.goal").error.message, "zk2 has 12 nodes")
  t.equal(state.stops, { "zk2" })
end)

t.test("the closing check finds a member that has failed after its turn", function(site)
  local state = model.ensemble(site, { size = 5 })
  state.on_start = function(i) state[2].is_cut = i == 1 end
  local result = site:run({ "zookeeper.restart", servers = "@five" }, failing "procedure.found")
  t.equal({ result.state, result.exit_code }, { "done", 2 })
  contains(result.output, "zk2 does not answer")
  state.on_start = nil
  local output = site:run({ "zookeeper.restart", servers = "@five", target = "zk3" }, SITE).output
  contains(output, "Warning: zk2 does not answer")
  contains(output, "4 of 5 members are in sync. Not checked: a client's write; the digests of zk1,zk3,zk4,zk5, which"
    .. ' need ZooKeeper 3.6 and the command "mntr"')
end)

t.test("the next member waits until the last one has been in sync for a while", function(site)
  local state, starts = model.ensemble(site), {}
  state.on_start = function(i) starts[i] = site:now() end
  site:run(RESTART, SITE)
  t.truthy(starts[3] - starts[2] >= 15, "10 seconds to start and 5 to settle")
end)

t.test("the guard stops a run and its rollback while another member is missing", function(site)
  local state = model.ensemble(site, { size = 5 })
  state.on_start = function() state[4].is_cut, state[5].is_cut = true, true end
  site:run({ "zookeeper.restart", servers = "@five", set = "maxClientCnxns=200" }, failing "procedure.guard")
  site:rollback { fails = "procedure.guard" }
  t.equal(state.stops, { "zk2" })
end)

t.test("a rollback does not count votes by a membership that has changed", function(site)
  local state = model.ensemble(site)
  site:run(SET, SITE)
  state[1].host.files["/etc/dynamic"] = "server.4=zk4:2888:3888\n"
  state[1].host:on("read_file", CONFIG, state.config .. "dynamicConfigFile=/etc/dynamic\n")
  contains(site:rollback({ fails = "procedure.guard" }).error.message, "but zk1 now has 1, 2, 3, 4")
end)

t.test("a member that a setting has killed is rolled back, also without the others' quorum", function(site)
  local state = model.ensemble(site)
  state[2].fails_with = "maxClientCnxns"
  site:run(SET, failing "ssh.exit")
  state[3].stop()
  site:rollback()
  t.equal({ state[2].loaded, state[2].host.services.zookeeper }, { state.config, "running" })
end)

t.test("without a quorum, only a stopped member that has data is started", function(site)
  local state = model.ensemble(site)
  state[2].stop()
  state[3].stop()
  state[3].host.files[model.DATA .. "/version-2/log.100000001"] = nil
  refused(site, { "zookeeper.restart", target = "zk3" })
  refused(site, { "zookeeper.restart", target = "zk1" })
  site:run({ "zookeeper.restart", target = "zk2" }, SITE)
  t.equal(state.all "starts", { 0, 1, 0 })
end)

t.test("a value keeps its commas, and a member whose file has it already is restarted too", function(site)
  local state = model.ensemble(site)
  local wanted = state.config:gsub("tickTime=2000\n", "") .. "4lw.commands.whitelist=srvr,mntr\n"
  state[3].host.files[CONFIG] = wanted
  site:run({ "zookeeper.restart", set = "4lw.commands.whitelist=srvr,mntr", unset = "tickTime" }, SITE)
  t.equal(state.all "loaded", three(wanted))
end)

t.test("settings that a rolling restart cannot change are refused", function(site)
  for _, set in ipairs { "server.4=zk4:2888:3888", "dataDir=/data", "tickTime" } do
    refused(site, { "zookeeper.restart", set = set })
  end
end)

t.test("a server that the service does not run is refused", function(site)
  model.ensemble(site)[2].host:on("read", t.like "^grep ", { stdout = "0b2e-44\n" })
  contains(refused(site, RESTART), "settings.zookeeper.service")
end)

t.crash_test("each member restarts once, the leader last", function(site)
  local state = model.ensemble(site)
  site:run(RESTART, SITE)
  site:resume()
  t.equal(state.stops, { "zk2", "zk3", "zk1" })
end)

t.failure_test("a rollback restores the settings with a quorum", function(site)
  local state = model.ensemble(site)
  site:run(SET, SITE)
  site:reconnect()
  site:rollback()
  t.equal(state.all "loaded", three(state.config))
end, { faults = { "error", "lost_reply" } })
