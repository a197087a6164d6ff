-- Faults outside of a member's files: its user, the links to its peers, and the error in its log.
local data, files_model = require "data", require "products.zookeeper.files_model"
local model, t = require "products.zookeeper.model", require "ops.test"
local CURRENT, SITE, contains, refused = files_model.CURRENT, model.SITE, model.contains, model.refused

local function status(site)
  return data.from_json(site:run({ "zookeeper.status", "--json" }, { inventory = "hosts.ini", fails = "exit" }).output)
end

local function rebuild(target) return { "zookeeper.rebuild", target = target } end

local function log_of(error_line, exception)
  return ("[main] INFO QuorumPeerConfig - Reading configuration from: zoo.cfg\n[main] ERROR %s\n%s\n")
    :format(error_line, exception)
end
local UNLOADED = "QuorumPeer - Unable to load database on disk"

t.test("a follower whose user cannot write keeps the leader running, and its rebuild corrects the owner", function(site)
  local state = files_model.ensemble(site)
  state[2].is_denied = true
  local found = status(site)
  t.equal({ found.survives, found.findings }, { 0, { { server = "zk2", text = "will fail at the next election, because "
    .. "the server's user cannot write to /var/lib/zookeeper/version-2: run `chown -R 104:110 /var/lib/zookeeper` on "
    .. "zk2" } } })
  contains(refused(site, rebuild "zk1", "procedure.require"), "zk2 cannot take part in an election")
  contains(refused(site, { "zookeeper.restart" }), "zk2 would not start")
  site:run(rebuild "zk2", SITE)
  t.equal(state[2].owner, "104:110")
end)

t.test("the guessed user of a stopped server counts only if its log agrees", function(site)
  local state = files_model.ensemble(site)
  state[2].stop()
  state[2].is_denied = true
  t.equal(status(site).findings[1].command, "opshost run zookeeper.restart --target zk2")
  state[2].log = log_of("QuorumPeerMain - Unable to access datadir, exiting abnormally",
    "org.apache.zookeeper.server.persistence.FileTxnSnapLog$DatadirException: Cannot write to data directory /var/lib")
  local found = status(site).findings[1]
  t.equal(found.command, nil)
  contains(found.text, "on zk2. Then run `opshost run zookeeper.restart --target zk2`")
  state[2].is_denied, state[2].changed = false, "/var/lib/zookeeper/version-2\n"
  t.equal(status(site).findings[1].command, "opshost run zookeeper.restart --target zk2")
end)

t.test("followers that cannot reach each other keep the leader running, but may stop themselves", function(site)
  local state = files_model.ensemble(site)
  state[3].rejects = state[2]
  local found = status(site)
  t.equal({ found.survives, found.findings }, { 0, { { server = "zk3", text = "cannot connect to zk2 at zk2:3888: "
    .. "Connection refused. Check the firewalls, and that the servers listen on those addresses" } } })
  contains(refused(site, rebuild "zk1", "procedure.require"), "the others cannot elect a leader without zk1")
  site:run({ "zookeeper.restart", target = "zk2" }, SITE)
end)

t.test("no restart is advised for a member that cannot reach the leader", function(site)
  local state = files_model.ensemble(site)
  state[3].is_isolated = true
  local found = status(site).findings
  t.equal({ #found, found[1].command }, { 1 })
  contains(found[1].text, "is not part of a quorum; it cannot connect to zk1 at zk1:2888: Connection refused")
end)

t.test("a recovery that has failed is advised again only after a change of the configuration", function(site)
  local state = files_model.ensemble(site)
  for i = 1, 3 do state[i].stop() end
  state[1].log = log_of(UNLOADED, "java.io.IOException: Unreasonable length = 2000000")
  local found = status(site).findings
  t.equal(found[1], { text = "no quorum is visible: 0 of 3 voters are in sync. zk2 has every acknowledged write."
    .. " Correct why zk1 did not start. Then run `opshost run zookeeper.recover`" })
  contains(found[2].text, "Unreasonable length = 2000000). A transaction exceeds jute.maxbuffer")
  state[1].changed = "/etc/zookeeper/conf/java.env\n"
  t.equal(status(site).findings[1].command, "opshost run zookeeper.recover")
end)

t.test("older data is offered if the only member with the newest does not start", function(site)
  local state = files_model.ensemble(site)
  state.is_restoring, state.allows_empty = true, true
  for i = 1, 3 do state[i].stop() end
  files_model.give(state[1], 1, { { 1, 1, 6 } })
  files_model.give(state[2], 1, { { 1, 1, 2 } })
  state[1].log, state[1].fails_with = log_of(UNLOADED, "java.io.IOException: Failed to process transaction"), "tickTime"
  contains(status(site).findings[1].text, "Correct why zk1 did not start. Then run `opshost run zookeeper.recover`. To"
    .. " keep only the older data of zk3 instead: `opshost run zookeeper.recover --from zk3`")
  contains(site:run({ "zookeeper.recover", from = "zk3" },
    { inventory = "hosts.ini", yes = true, fails = "procedure.found" }).output, "zk1 has not joined")
end)

t.test("one connection that is too slow is no cut link", function(site)
  local state = files_model.ensemble(site)
  state[3].host:once("read", t.like "/dev/tcp/", { stdout = "2 124 \n" })
  site:run({ "zookeeper.status" }, SITE)
end)

t.test("a member that does not start without a snapshot is rebuilt", function(site)
  local state = files_model.ensemble(site)
  state[2].stop()
  state[2].host.files[CURRENT .. "snapshot.0"] = nil
  state[2].log = log_of(UNLOADED, "java.io.IOException: No snapshot found, but there are log entries.")
  local found = status(site).findings[1]
  contains(found.text, "It has logs, but no snapshot")
  t.equal(found.command, "opshost run zookeeper.rebuild --target zk2")
end)

t.test("an error of a server that went on running is no failed start", function(site)
  local state = files_model.ensemble(site)
  state[2].stop()
  state[2].log = log_of("LearnerHandler - Unexpected exception in LearnerHandler", "java.io.EOFException")
  t.equal(status(site).findings[1].command, "opshost run zookeeper.restart --target zk2")
end)

t.test("the writes of a member that has run standalone are no proposals to truncate", function(site)
  local state = files_model.ensemble(site)
  files_model.give(state[3], 1, { { 1, 1, 9 } })
  state[3].answer = "Zookeeper version: 3.8.4-1\nZxid: 0x100000009\nMode: standalone\nNode count: 24\n"
  contains(status(site).findings[1].text, "it runs standalone, and its files end at 0x100000009, which the serving")
  refused(site, { "zookeeper.restart", target = "zk3" })
  state[3].stop()
  contains(refused(site, rebuild "zk3", "procedure.require"), "zk3 may have the only copy of some writes")
end)
