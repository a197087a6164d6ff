-- More cases of evidence_slow_test.lua.
local files_model, model = require "products.zookeeper.files_model", require "products.zookeeper.model"
local samples, t = require "products.zookeeper.samples", require "ops.test"
local CURRENT, SITE, contains, give, refused = files_model.CURRENT, model.SITE, model.contains, files_model.give,
  model.refused

local function restart(target) return { "zookeeper.restart", target = target } end

t.test("a hole that appears during a run stops it before that member", function(site)
  local state = files_model.ensemble(site)
  state.on_start = function() give(state[3], 1, { { 1, 1, 2 } }, { { 1, 4, 5 } }) end
  site:run(restart(), { inventory = SITE.inventory, fails = "procedure.guard" })
  t.equal(state.stops, { "zk2" })
end)

t.test("a start falls back to an older snapshot, so its logs count if the newest one is damaged", function(site)
  local state = files_model.ensemble(site)
  give(state[2], 1, { { 1, 1, 1 } }, { { 1, 4, 5 } })
  state[2].host.files[CURRENT .. "snapshot.100000004"] = samples.snapshot "tree"
  site:run({ "zookeeper.status" }, SITE)
  state[2].host.files[CURRENT .. "snapshot.100000004"] = samples.snapshot("tree"):gsub("tree", "trex")
  contains(refused(site, restart "zk2"), "transactions are missing")
end)

t.test("digest mismatches after a restart end the run, if they rise", function(site)
  local state, writes, mismatches = files_model.ensemble(site), 5, 0
  site:at("zk"):on("ask", "zk2:2181", "mntr", function()
    local answer = ("zk_digest_mismatches_count\t%d\n"):format(mismatches)
    mismatches = mismatches + (state.rises and state[2].starts > 1 and 1 or 0)
    return answer
  end)
  site:at("zk"):on("ask", "zk2:2181", "srvr", function()
    if site:now() < state[2].up_at then return t.error "zk.unreachable" end
    writes = writes + 1
    return ("Zookeeper version: 3.8.4\nZxid: 0x1%08x\nMode: follower\nNode count: 20\n"):format(writes)
  end)
  state.on_start = function() mismatches = 3 end
  site:run(restart "zk2", SITE)
  state.rises = true
  contains(site:run(restart "zk2", { inventory = SITE.inventory, fails = "procedure.goal" }).error.message,
    "zk2 has other data than the leader")
end)

t.test("under writes, answers at unequal positions do not hide missing nodes", function(site)
  local asked = 0
  files_model.ensemble(site)
  site:at("zk"):on("ask", "zk3:2181", "srvr", function()
    asked = asked + 1
    return ("Zookeeper version: 3.8.4\nZxid: 0x10000000%d\nMode: follower\nNode count: 12\n"):format(
      asked % 5 == 0 and 5 or 6)
  end)
  contains(refused(site, restart()), "zk3 has 12 nodes, and the leader 20")
end)

t.test("proposals that no other voter got are copied, and the member starts", function(site)
  local state = files_model.ensemble(site)
  for i = 1, 2 do give(state[i], 2, { { 1, 1, 4 } }, { { 2, 1, 1 } }) end
  state[3].stop()
  site:run(restart "zk3", SITE)
  t.equal(state.copies, { zk3 = "opshost-logs-0x100000005" })
end)

t.test("a member that hangs is killed, also without a quorum", function(site)
  local state = files_model.ensemble(site)
  state[2].is_cut, state[3].is_cut = true, true
  site:run(restart "zk2", SITE)
  site:run({ "zookeeper.rebuild", target = "zk3" }, SITE)
  t.equal(state.killed, { zk2 = true, zk3 = true })
end)

t.test("a start that cannot give a quorum does not wait for one", function(site)
  local state = files_model.ensemble(site)
  for i = 1, 3 do state[i].stop() end
  local result = site:run(restart "zk1", { inventory = SITE.inventory, fails = "procedure.found" })
  contains(result.output, "zk1 runs, but too few members do for a quorum")
  site:run(restart "zk2", SITE)
end)
