-- The steps of zookeeper.recover. The folder states has its decisions.
local files_model, model = require "products.zookeeper.files_model", require "products.zookeeper.model"
local list, t = require "ops.list", require "ops.test"
local CURRENT, contains, give, refused = files_model.CURRENT, model.contains, files_model.give, model.refused
local lost_quorum = files_model.lost_quorum

local RECOVER, ACCEPTING = { "zookeeper.recover" }, { "zookeeper.recover", accept_loss = true }

local function yes(code, answers) return { inventory = "hosts.ini", yes = true, fails = code, answers = answers } end

t.test("the newest data starts first, and the empty member last; a quorum is left alone", function(site)
  local state = lost_quorum(site)
  site:plan(RECOVER, yes())
  t.equal(state.starts, {})
  site:run(RECOVER, yes())
  t.equal(state.starts, { "zk3", "zk1", "zk2" })
  t.equal(state.copies, { zk1 = "opshost-logs-2", zk3 = "opshost-logs-2" })
  t.equal(site:run(RECOVER, yes()).changes, {})
end)

t.test("without a majority of intact members it needs the flag and a fence, which --yes does not give", function(site)
  local state = lost_quorum(site)
  state[3].host:on("read_file", t.error "ssh.unreachable")
  give(state[2], 1, { { 1, 1, 1 } }, { { 1, 3, 3 } })
  t.equal(site:run(RECOVER, yes "procedure.refused").error.message, "The data of zk1 ends at 0x100000002, and other "
    .. "writes may be lost: fewer than 2 of 3 voters have intact data (zk2 has damaged files, zk3 cannot be read); zk2 "
    .. "has writes up to 0x100000003 that zk1 lacks. To accept that, add --accept-loss")
  t.equal(site:run(ACCEPTING, yes "answer.needed").changes, {})
  state.allows_empty = true
  contains(site:run(ACCEPTING, yes("procedure.found", { ["fence zk3"] = "fenced" })).output,
    "zk3 still has its old data. Before it starts, run `opshost run zookeeper.rebuild --target zk3`")
  t.equal(state[1].host.files[CURRENT .. "currentEpoch"], "1001")
end)

t.test("too few hosts, and no data at all, are tasks for a person", function(site)
  local state = lost_quorum(site)
  state[1].free, state[3].free = 0, 0
  t.equal(refused(site, RECOVER), "Only 1 of 3 voters can start, and a quorum needs 2: free disk space on zk1, or free "
    .. "disk space on zk3")
  state[1].free, state[3].free = 2 ^ 30, 2 ^ 30
  give(state[1], 0)
  give(state[3], 0)
  contains(refused(site, RECOVER), "`opshost run zookeeper.restore --from BACKUP`")
end)

t.test("a voter that does not start is replaced by the next one, and keeps no lock", function(site)
  local state = files_model.ensemble(site)
  for i = 1, 3 do state[i].stop() end
  state[2].fails_with = "tickTime"
  contains(site:run(RECOVER, yes "procedure.found").output, "zk2 has not joined")
  state[2].fails_with = nil
  site:run({ "zookeeper.restart", target = "zk2" }, model.SITE)
end)

t.test("a resume does not apply its old choice to members that have written since", function(site)
  local state = lost_quorum(site)
  state[3].host:once("run", t.like "cp %-p", t.error "ssh.exit")
  site:run(RECOVER, yes "ssh.exit")
  give(state[1], 2, { { 1, 1, 2 } }, { { 2, 1, 1 } })
  contains(site:resume({ yes = true, fails = "procedure.guard" }).error.message, "the files of zk1 now end at")
  t.equal(state.starts, {})
end)

--- Calls `change` at each stop of the member.
local function on_stop(member, change)
  local on_service = member.host.on_service
  function member.host.on_service(name, verb)
    if verb == "stop" then change() end
    return on_service(name, verb)
  end
end

t.test("a member that seems down is stopped too, because it may be in a crash loop", function(site)
  local state, starts_before_stop = lost_quorum(site), nil
  state[1].host.services.zookeeper = "failed"
  on_stop(state[1], function() starts_before_stop = starts_before_stop or #state.starts end)
  site:run(RECOVER, yes())
  t.equal(starts_before_stop, 0)
end)

t.test("--from keeps its risks and its margin of epochs when the stopped members look alike", function(site)
  local state = files_model.ensemble(site)
  state.is_restoring, state.allows_empty = true, true
  site:run({ "zookeeper.recover", from = "zk1", accept_loss = true },
    { inventory = "hosts.ini", answers = { recover = "yes" } })
  t.equal(state[1].host.files[CURRENT .. "currentEpoch"], "1001")
  -- Only the empty member that the quorum needs gets a vote.
  t.equal({ state[2].may_vote_empty, state[3].may_vote_empty }, { true })
end)

t.test("another source or a further loss after the stops needs a second answer", function(site)
  local state = lost_quorum(site)
  on_stop(state[2], function() give(state[3], 1, { { 1, 1, 1 } }, { { 1, 3, 5 } }) end)
  local result = site:run(ACCEPTING,
    { inventory = "hosts.ini", answers = { recover = "yes" }, fails = "answer.needed" })
  contains(result.error.message, "recover after the stop")
  t.equal(state.starts, {})
end)

local function epochs(state)
  return list.map({ 1, 2, 3 }, function(i) return state[i].host.files[CURRENT .. "currentEpoch"] or "none" end)
end

local function all_down(site)
  local state = files_model.ensemble(site)
  state.is_restoring = true
  for i = 1, 3 do state[i].stop() end
  return state
end

t.test("a source that wins anyway keeps its epoch, so not even a kill leaves it preferred", function(site)
  local state = all_down(site)
  site:run(RECOVER, yes())
  t.equal(epochs(state), { "1", "1", "1" })
end)

t.test("members without logs need the flag, and one that does not start never gets a higher epoch", function(site)
  local state = all_down(site)
  for i = 1, 3 do give(state[i], 1) end
  state.allows_empty, state[1].fails_with = true, "tickTime"
  contains(refused(site, RECOVER), "zk2 has no transaction log, zk3 has no transaction log). To accept that")
  state.on_start = function() t.equal(epochs(state), { "1", "1", "1" }) end
  site:run(ACCEPTING, yes "ssh.exit")
  t.equal(epochs(state), { "1", "1", "1" })
end)

t.test("without a quorum the raised epoch is taken back, and a resume raises it again", function(site)
  local state = all_down(site)
  give(state[2], 2, { { 1, 1, 2 } })
  state[2].fails_with, state[3].free = "tickTime", 0
  site:run(RECOVER, yes "ssh.exit")
  t.equal({ epochs(state), state[1].host.services.zookeeper }, { { "1", "2", "1" }, "stopped" })
  state[2].fails_with = nil
  site:resume { yes = true, fails = "procedure.found" }
  t.equal({ epochs(state), state[1].host.services.zookeeper }, { { "3", "2", "1" }, "running" })
end)

t.test("a resume does not test the leader's start with its low epoch beside a voter that runs", function(site)
  local state = all_down(site)
  give(state[2], 2)
  give(state[3], 0)
  state.allows_empty, state[2].is_isolated, state[3].free = true, true, 0
  site:run(ACCEPTING, yes "procedure.goal")
  t.equal({ epochs(state)[1], state[2].host.services.zookeeper }, { "1", "running" })
  state[2].is_isolated = false
  give(state[2], 0)
  function state.on_start(i) t.equal({ i, epochs(state)[1] }, { 1, "1002" }) end
  site:resume { yes = true, fails = "procedure.found" }
end)

t.test("a resume finishes after the repair of a link to a voter that has kept its files", function(site)
  local state = all_down(site)
  give(state[2], 2, { { 1, 1, 2 } })
  state[2].is_isolated, state[3].free = true, 0
  site:run(RECOVER, yes "procedure.goal")
  state[2].is_isolated = false
  site:resume { yes = true, fails = "procedure.found" }
  t.equal({ epochs(state), state[1].host.services.zookeeper }, { { "3", "2", "1" }, "running" })
end)

t.test("a voter with the same data replaces a chosen one that does not start", function(site)
  local state = all_down(site)
  give(state[3], 1, { { 1, 1, 2 } })
  state[1].fails_with = "tickTime"
  local result = site:run(RECOVER, yes "procedure.found")
  contains(result.output, "zk1 has not started, so zk2 starts first")
  t.equal(state.starts, { "zk1", "zk2", "zk3" })
end)

t.test("a stale voter does not replace it, and a resume after the correction finishes", function(site)
  local state = all_down(site)
  give(state[1], 1, { { 1, 1, 6 } })
  state[1].fails_with = "tickTime"
  site:run(RECOVER, yes "ssh.exit")
  t.equal(state.starts, { "zk1" })
  state[1].fails_with = nil
  site:resume { yes = true }
end)

t.test("a cause that all voters share stops the run while a resume can still form a quorum", function(site)
  local state = all_down(site)
  for i = 1, 3 do state[i].fails_with = "tickTime" end
  site:run(RECOVER, yes "ssh.exit")
  for i = 1, 3 do state[i].fails_with = nil end
  site:resume { yes = true, fails = "procedure.found" }
  t.equal(state.starts, { "zk1", "zk2", "zk2", "zk3" })
end)

for _, failing in ipairs { 1, 2 } do
  t.test(("a resume after a failed start of zk%d reads each zoo.cfg again"):format(failing), function(site)
    local state = all_down(site)
    state[failing].fails_with, state[3].free = "tickTime", 0
    site:run(RECOVER, yes "ssh.exit")
    state[failing].fails_with, state[3].host.files[model.CONFIG] = nil, state.config .. "dataLogDir=/logs\n"
    local result = site:resume { yes = true, fails = "procedure.guard" }
    contains(result.error.message, "the run began with the dataLogDir /var/lib/zookeeper, but zk3 now has /logs, so "
      .. "this run's choice of data is outdated. Abandon it, and see `opshost run zookeeper.status`")
    t.equal(result.changes, {})
  end)
end

t.test("a resume starts no further voter beside newer logs that have appeared", function(site)
  local state = all_down(site)
  state[2].fails_with, state[3].free = "tickTime", 0
  site:run(RECOVER, yes "ssh.exit")
  state[2].fails_with = nil
  give(state[3], 1, { { 1, 1, 9 } })
  contains(site:resume({ yes = true, fails = "procedure.guard" }).error.message,
    "the files of zk3 now end at 0x100000009, which zk1 lacks")
end)

for _, case in ipairs { { 1, 5, "running" }, { 2, 5, "running" }, { 2, 3, "stopped" } } do
  local isolated, last, service = unpack(case)
  t.test(("the third voter starts if zk%d is isolated, with its data up to %d"):format(isolated, last), function(site)
    local state = all_down(site)
    give(state[isolated], 1, { { 1, 1, last } })
    state[isolated].is_isolated = true
    contains(site:run(RECOVER, yes "procedure.found").output, ("zk%d has not joined"):format(isolated))
    t.equal({ state.starts, state[isolated].host.services.zookeeper }, { { "zk1", "zk2", "zk3" }, service })
    t.truthy(site:now() < 120, "a cut link ends the wait early")
  end)
end

t.test("a mounted version-2 of a member that would be emptied is refused before any stop", function(site)
  local state = lost_quorum(site)
  state[2].stat = "2050 directory\n"
  local result = site:run(RECOVER, yes "procedure.refused")
  contains(result.error.message, "on zk2 is a link or a mount point")
  t.equal(result.changes, {})
end)

t.test("a last log that ends within its header is moved aside before the start", function(site)
  local state, torn = lost_quorum(site), CURRENT .. "log.100000006"
  state[3].host.files[torn] = "ZKLG\0\0"
  site:run(RECOVER, yes())
  t.equal({ state.starts[1], state[3].host.files[torn] }, { "zk3" })
end)
