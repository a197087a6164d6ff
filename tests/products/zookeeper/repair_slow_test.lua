local data, model, samples = require "data", require "products.zookeeper.model", require "products.zookeeper.samples"
local t = require "ops.test"
local DATA, SITE, contains, refused = model.DATA, model.SITE, model.contains, model.refused

local LOG, OLD_LOG = DATA .. "/version-2/log.100000001", DATA .. "/opshost-old-1/version-2/log.100000001"
local REBUILD, RESTORE = { "zookeeper.rebuild", target = "zk2" }, { "zookeeper.restore", from = "/backup" }
local YES = { inventory = SITE.inventory, yes = true }

t.test("no rebuild without the others' quorum, without room, or of a mounted version-2", function(site)
  local state = model.ensemble(site)
  state[3].is_cut = true
  contains(refused(site, REBUILD, "procedure.require"), "zk2 may have the only copy of some writes")
  state[3].is_cut, state[2].free = false, 1024
  contains(refused(site, REBUILD, "procedure.require"), "1 MiB are free")
  state[2].free, state[2].stat = 2 ^ 30, "2050 directory\n"
  contains(refused(site, REBUILD), "a link or a mount point")
end)

t.test("an emptied member does not start without a quorum, and a rollback gives it its data back", function(site)
  local state = model.ensemble(site)
  local function cut_when_empty(argv)
    state[2].host.files[OLD_LOG], state[2].host.files[LOG] = state[2].host.files[LOG], nil
    state[2].host.files[DATA .. "/" .. argv[8] .. "/complete"], state[3].is_cut = "", true
    state[2].host.files[DATA .. "/opshost-old-1/version-2/snapshot.0"] = samples.snapshot "tree"
    return {}
  end
  state[2].host:once("run", t.like "touch ", cut_when_empty)
  site:run(REBUILD, { inventory = SITE.inventory, fails = "procedure.guard" })
  site:rollback()
  t.equal({ state[2].host.files[LOG], state[2].host.services.zookeeper }, { model.LOG, "running" })
end)

t.test("the leader is rebuilt if the majority has other data, and a lost id is found by the address", function(site)
  local state = model.ensemble(site)
  state[1].nodes, state[1].host.files[DATA .. "/myid"] = 7, nil
  state.on_start = function(i) state[i].nodes = 20 end
  refused(site, REBUILD, "procedure.require")
  site:run({ "zookeeper.rebuild", target = "zk1" }, SITE)
  t.equal(state[1].host.files[DATA .. "/myid"], "1\n")
end)

t.crash_test("a rebuild keeps the old files", function(site)
  local state = model.ensemble(site)
  site:run(REBUILD, SITE)
  site:resume()
  t.equal({ state[2].host.files[OLD_LOG], state[2].host.files[LOG], state[2].starts }, { model.LOG, model.NEW_LOG, 1 })
end)

-- A backup up to 0x100000005, and an ensemble in which only zk1 still runs, with a log up to `last`.
local function lost_quorum(site, last)
  local state, here = model.ensemble(site), site:host "local"
  local snapshot, log = samples.snapshot "tree", samples.log("saved", { 1, 1, 5 })
  here.files["/backup/snapshot.0"], here.files["/backup/log.100000001"] = snapshot, log
  here.files["/backup/backup.json"] = data.to_json { format = 1, taken = 0, servers = "zk1,zk2,zk3",
    version = "3.8.4", start = "0000000000000000", zxid = "0000000100000005",
    files = { { name = "snapshot.0", size = #snapshot }, { name = "log.100000001", size = #log } } }
  state.is_restoring, state.saved, state.own = true, log, samples.log("own", { 1, 1, last })
  for i = 1, 3 do state[i].host.files[LOG] = state.own end
  state[2].stop()
  state[3].stop()
  return state, here
end

t.test("a restore names newer data and the backup's age, and --yes does not accept the loss", function(site)
  local state = lost_quorum(site, 4)
  state[3].host.files[LOG] = samples.log("own", { 1, 1, 9 })
  local message = site:run(RESTORE,
    { inventory = SITE.inventory, yes = true, fails = "procedure.refused" }).error.message
  t.equal(message:gsub("is %d+d%w* old", "is AGE old"),
    "The backup of zk1,zk2,zk3 (version 3.8.4) is AGE old, and ends at 0x100000005. zk3 has newer data, up to "
    .. "0x100000009. If a quorum still has its data, start those members instead. Otherwise add --accept-loss")
end)

t.test("a damaged or unfinished backup is refused", function(site)
  local state, here = lost_quorum(site, 4)
  here.files["/backup/log.100000001"] = state.saved:sub(1, -3) .. "XB"
  contains(refused(site, RESTORE), "its logs are damaged after 0x100000004")
  here.files["/backup/snapshot.0"] = nil
  contains(refused(site, RESTORE), "snapshot.0 is missing")
  here.files["/backup/backup.json"] = nil
  contains(refused(site, RESTORE), "it lacks backup.json")
end)

t.test("an unreachable member is fenced by a person, and the restore continues in a later epoch", function(site)
  local state, accepting = lost_quorum(site, 4), { "zookeeper.restore", from = "/backup", accept_loss = true }
  state[3].host:on("read_file", t.error "ssh.unreachable")
  state[2].host.files[DATA .. "/version-2/acceptedEpoch"] = "17"
  contains(refused(site, RESTORE), "zk3 cannot be read")
  t.equal(site:run(accepting, { inventory = SITE.inventory, yes = true, fails = "answer.needed" }).changes, {})
  local result = site:run(accepting, { inventory = SITE.inventory, yes = true, answers = { ["fence zk3"] = "fenced" },
    fails = "procedure.found" })
  contains(result.output, "zookeeper.rebuild --target zk3")
  t.equal(state[1].host.files[DATA .. "/version-2/currentEpoch"], "1017")
end)

t.test("a restore that fails before the start is rolled back", function(site)
  local state = lost_quorum(site, 4)
  state[3].host:once("run", t.like "incoming.*sync", t.error "ssh.exit")
  site:run(RESTORE, { inventory = SITE.inventory, yes = true, fails = "ssh.exit" })
  site:rollback()
  for i = 1, 3 do
    t.equal({ state[i].host.files[LOG], state[i].host.services.zookeeper },
      { state.own, i == 1 and "running" or "stopped" })
  end
end)

t.test("no member starts before all have the backup", function(site)
  local state = lost_quorum(site, 5)
  state.on_start = function()
    for i = 1, 3 do t.equal({ state[i].host.files[LOG], state[i].host.files[OLD_LOG] }, { state.saved, state.own }) end
  end
  site:run(RESTORE, YES)
  t.equal(state.all "starts", { 1, 1, 1 })
end)

t.test("a quorum that returns after the comparison is not stopped, also with --accept-loss", function(site)
  local state = lost_quorum(site, 4)
  site:run({ "zookeeper.restore", from = "/backup", accept_loss = true },
    { inventory = SITE.inventory, fails = "answer.needed" })
  for i = 2, 3 do state[i].host.services.zookeeper, state[i].was_running = "running", true end
  contains(site:resume({ yes = true, fails = "procedure.refused" }).error.message, "has a quorum, led by zk1")
  t.equal(state.stops, {})
end)

for phase, script in pairs { clear = "touch ", install = "incoming.*sync" } do
  t.test("a resume in the phase " .. phase .. " keeps writes that came after the last comparison", function(site)
    local state, newer = lost_quorum(site, 4), samples.log("own", { 1, 1, 9 })
    state[3].host:once("run", t.like(script), t.error "ssh.exit")
    site:run(RESTORE, { inventory = SITE.inventory, yes = true, fails = "ssh.exit" })
    state[3].host.files[LOG] = newer
    contains(site:resume({ yes = true, fails = "procedure.guard" }).error.message, "zk3 has newer data")
    t.equal(state[3].host.files[LOG], newer)
  end)
end

for zxid, is_replaced in pairs { ["0x200000000"] = true, ["0x200000001"] = false } do
  t.test("a resume with --accept-loss and a stale quorum that has elected a leader at " .. zxid, function(site)
    local state = lost_quorum(site, 4)
    for i = 1, 3 do
      state[i].host.services.zookeeper, state[i].was_running, state[i].zxid = "running", true, "0x100000004"
    end
    for i = 1, 3 do state[i].host:once("run", t.like "stop", t.error "ssh.exit") end
    site:run({ "zookeeper.restore", from = "/backup", accept_loss = true },
      { inventory = SITE.inventory, yes = true, fails = "ssh.exit" })
    state[1].stop()
    state[2].zxid, state[3].zxid = zxid, zxid
    function state.on_start() state[2].zxid, state[3].zxid = state[1].zxid, state[1].zxid end
    site:resume { yes = true, fails = not is_replaced and "procedure.guard" or nil }
    t.equal(state[2].host.files[LOG], is_replaced and state.saved or state.own)
  end)
end

t.test("restored members that have started by themselves are kept, and the last one is rebuilt", function(site)
  local state = lost_quorum(site, 4)
  state[3].host:once("run", t.like "incoming.*sync", t.error "ssh.exit")
  local run = site:run({ "zookeeper.restore", from = "/backup", accept_loss = true },
    { inventory = SITE.inventory, yes = true, fails = "ssh.exit" })
  for i = 1, 3 do state[i].zxid = "0x3ea00000000" end
  for i = 1, 2 do state[i].host.services.zookeeper, state[i].was_running = "running", true end
  contains(site:resume({ yes = true, fails = "procedure.guard" }).error.message, "restored members have started by "
    .. "themselves, and zk1 leads them. A rollback would discard their new writes. End this run with `opshost abandon "
    .. run.run .. " --reason started`; then, for each member that does not serve, run `opshost run zookeeper.rebuild "
    .. "--target MEMBER`")
  local folder = site:run({ "state_folder" }, { scripts = "../mysql_ha/site" }).value
  require("local").run { "sh", "-c", 'OPSHOST_STATE=$0 "/proc/$PPID/exe" abandon "$1" --reason test', folder, run.run }
  site:run({ "zookeeper.rebuild", target = "zk3" }, SITE)
  t.equal({ state[1].host.files[LOG], state[3].host.services.zookeeper }, { state.saved, "running" })
end)

--- A restore that has installed the backup on zk1 and zk2, and has failed on zk3.
local function half_installed(site)
  local state = lost_quorum(site, 4)
  state[3].host:once("run", t.like "incoming.*sync", t.error "ssh.exit")
  site:run(RESTORE, { inventory = SITE.inventory, yes = true, fails = "ssh.exit" })
  return state
end

t.test("a rollback does not stop restored members that have started by themselves", function(site)
  local state = half_installed(site)
  for i = 1, 2 do
    state[i].host.services.zookeeper, state[i].was_running, state[i].zxid = "running", true, "0x3ea00000000"
  end
  local result = site:rollback { fails = "procedure.guard" }
  contains(result.error.message, "restored members have started by themselves, and zk1 leads them")
  t.equal(result.changes, {})
end)

t.test("a rollback keeps the writes of restored members that have started and stopped again", function(site)
  local state = half_installed(site)
  state[1].host.files[DATA .. "/version-2/log.3ea00000001"] = samples.log("new", { 0x3ea, 1, 2 })
  local result = site:rollback { fails = "procedure.guard" }
  contains(result.error.message, "zk1 has new writes in " .. DATA .. "/version-2/log.3ea00000001")
  t.equal(result.changes, {})
end)

t.test("a member whose logs cannot be listed does not keep the others from being rolled back", function(site)
  local state = half_installed(site)
  state[1].host:on("list", t.error "ssh.unreachable")
  site:rollback { fails = "ssh.unreachable" }
  t.equal({ state[1].host.files[LOG], state[2].host.files[LOG] }, { state.saved, state.own })
end)
