-- What the survey finds in a member's files, and what status, restart and rebuild do about it.
local data, files_model = require "data", require "products.zookeeper.files_model"
local model, samples, t = require "products.zookeeper.model", require "products.zookeeper.samples", require "ops.test"
local CURRENT, SITE, contains, give, refused = files_model.CURRENT, model.SITE, model.contains, files_model.give,
  model.refused

local function findings(site)
  local output = site:run({ "zookeeper.status", "--json" }, { inventory = SITE.inventory, fails = "exit" }).output
  return data.from_json(output).findings
end

local function restart(target) return { "zookeeper.restart", target = target } end

t.test("followers with a hole in their logs are rebuilt, and nothing restarts before", function(site)
  local state = files_model.ensemble(site)
  for i = 2, 3 do give(state[i], 1, { { 1, 1, 2 } }, { { 1, 4, 5 } }) end
  t.equal(findings(site)[1], { server = "zk2", command = "opshost run zookeeper.rebuild --target zk2",
    text = "serves from memory, and its files are damaged: transactions are missing between 0x100000002 and "
      .. "0x100000004 of log.100000004" })
  contains(refused(site, restart()), "zk2 would start from damaged files")
  contains(refused(site, restart "zk1"), "zk2 could follow zk1 as the leader, and has damaged data")
  for _, name in ipairs { "zk2", "zk3" } do site:run({ "zookeeper.rebuild", target = name }, SITE) end
  site:run(restart(), SITE)
end)

t.test("the lost end of an epoch shows beside the logs of another member", function(site)
  local state = files_model.ensemble(site)
  for i = 1, 3 do give(state[i], 2, { { 1, 1, i == 3 and 2 or 5 } }, { { 2, 1, 1 } }) end
  contains(findings(site)[1].text, "its logs lack the transactions from 0x100000002 to 0x100000005, which zk1 has")
end)

t.test("a corrupt log is refused before any change, so the rebuild that status names is not locked out", function(site)
  local state, log = files_model.ensemble(site), CURRENT .. "log.100000001"
  state[2].stop()
  state[2].host.files[log] = state[2].host.files[log]:gsub("write", "wrote", 1)
  contains(refused(site, restart "zk2"), "log.100000001 is damaged after byte 0")
  t.equal(findings(site)[1].command, "opshost run zookeeper.rebuild --target zk2")
  site:run({ "zookeeper.rebuild", target = "zk2" }, SITE)
end)

t.test("a voter whose dataDir is full does not count", function(site)
  local state = files_model.ensemble(site)
  state[3].free, state[3].log_free = 0, 2 ^ 30
  contains(refused(site, { "zookeeper.rebuild", target = "zk1" }, "procedure.require"), "zk3 has a full disk")
  state[3].free = 100 * 1024
  site:run(restart "zk1", SITE)
end)

t.test("a leader with leaderServes=no is found by its quorum port", function(site)
  local state = files_model.ensemble(site)
  state[1].answer = "This ZooKeeper instance is not currently serving requests\n"
  state.on_start = function(i) state[i].answer = nil end
  contains(site:run({ "zookeeper.status" }, SITE).output, "3 of 3 voters are in sync")
  site:run(restart(), SITE)
  t.equal(state.stops, { "zk2", "zk3", "zk1" })
end)

t.test("a member that stale and empty ones have outvoted is neither started nor rebuilt unasked", function(site)
  local state = files_model.ensemble(site)
  give(state[1], 2, { { 1, 1, 2 } }, { { 2, 1, 1 } })
  give(state[2], 2)
  state[2].host.files[CURRENT .. "snapshot.200000001"] = samples.snapshot "tree"
  state[3].stop()
  t.equal(findings(site), { { server = "zk3", text = "may have the only copy of some writes: its files end at "
    .. "0x100000005, which the serving members lack. To keep the others' data: `opshost run zookeeper.rebuild --target "
    .. "zk3 --accept-loss`. To keep its data: `opshost run zookeeper.recover --from zk3 --accept-loss`" } })
  refused(site, restart "zk3")
  refused(site, { "zookeeper.rebuild", target = "zk3" }, "procedure.require")
  site:run({ "zookeeper.rebuild", target = "zk3", accept_loss = true }, SITE)
end)

for _, has_log in ipairs { true, false } do
  t.test("a resumed rebuild keeps what has become the only copy, in a " .. (has_log and "log" or "snapshot"),
    function(site)
      local state = files_model.ensemble(site)
      state[3].host:once("run", t.like "touch ", t.error "ssh.exit")
      site:run({ "zookeeper.rebuild", target = "zk3" }, { inventory = SITE.inventory, fails = "ssh.exit" })
      for i = 1, 2 do give(state[i], 2, { { 1, 1, 2 } }, { { 2, 1, 1 } }) end
      give(state[2], 2)
      state[2].host.files[CURRENT .. "snapshot.200000001"] = samples.snapshot "tree"
      if not has_log then
        give(state[3], 1)
        state[3].host.files[CURRENT .. "snapshot.100000005"] = samples.snapshot "tree"
      end
      local result = site:resume { fails = "procedure.guard" }
      contains(result.error.message, "zk3 may have the only copy of some writes")
      t.equal(result.changes, {})
    end)
end

t.test("settings that zoo.cfg cannot set are refused, and a whitelist needs no srvr", function(site)
  files_model.ensemble(site)
  t.equal(refused(site, { "zookeeper.restart", set = "jute.maxbuffer=4194304" }), "jute.maxbuffer has no effect in "
    .. "zoo.cfg. Add -Djute.maxbuffer=4194304 to the options of each server's JVM, such as SERVER_JVMFLAGS, and then "
    .. "restart without --set")
  contains(refused(site, { "zookeeper.restart", set = "readonlymode.enabled=true" }), "-Dreadonlymode.enabled=true")
  contains(refused(site, { "zookeeper.restart", set = "zookeeper.snapCount=9" }), "Use --set snapCount=9")
  site:run({ "zookeeper.restart", set = "4lw.commands.whitelist=stat,ruok", unset = "jute.maxbuffer" }, SITE)
end)

t.test("the status frees the hosts of a failed run before its other commands", function(site)
  local state = files_model.ensemble(site)
  state[2].fails_with = "tickTime"
  site:run(restart "zk2", { inventory = SITE.inventory, fails = "ssh.exit" })
  local found = findings(site)
  t.truthy(found[1].command:find "^opshost abandon %S+ %-%-reason superseded$", found[1].command)
  t.equal(found[2].command, "opshost run zookeeper.restart --target zk2")
end)
