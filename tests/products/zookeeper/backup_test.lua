-- Which member a backup copies, and when its files count as complete.
local data, files_model = require "data", require "products.zookeeper.files_model"
local model, samples, t = require "products.zookeeper.model", require "products.zookeeper.samples", require "ops.test"
local CURRENT, contains, give = files_model.CURRENT, model.contains, files_model.give

local LOG = CURRENT .. "log.100000001"

local function ensemble(site)
  local state, here = files_model.ensemble(site), site:host "local"
  here:allow("run", t.like "^install ", function()
    here.directories["/backup"] = true
    return {}
  end)
  here:allow("run", t.like "truncate ", {})
  return state
end

--- Returns backup.json, or the message of the error `fails`.
local function backup(site, from, fails)
  local result = site:run({ "zookeeper.backup", to = "/backup", from = from },
    { inventory = "hosts.ini", fails = fails })
  return fails and result.error.message or data.from_json(site:host("local").files["/backup/backup.json"])
end

t.test("a follower with other values is not the source", function(site)
  ensemble(site)[2].mntr = "zk_digest_mismatches_count\t4\n"
  contains(backup(site, "zk2", "procedure.refused"), "zk2 has another digest than the majority")
  t.equal(backup(site).from, "zk3")
end)

t.test("a follower that lacks the end of an epoch is not the source", function(site)
  local state = ensemble(site)
  for i = 1, 3 do
    give(state[i], 2, { { 1, 1, i == 2 and 2 or 5 } }, { { 2, 1, 1 } })
    state[i].zxid = "0x200000001"
  end
  t.equal(backup(site).from, "zk3")
end)

t.test("a new leader without a write must have the last transaction of the others", function(site)
  local state = ensemble(site)
  state[1].zxid, state[1].host.files[LOG] = "0x200000000", samples.log("write", { 1, 1, 3 })
  contains(backup(site, "zk1", "procedure.failed"), "they end at 0x100000003, but the ensemble has applied 0x100000005")
  give(state[1], 2, { { 1, 1, 5 } })
  site:resume()
end)

t.test("a corrupt record in the last log of a new leader is refused", function(site)
  local state = ensemble(site)
  state[1].zxid, state[1].host.files[LOG] = "0x200000000", state[1].host.files[LOG]:gsub("writeB$", "wroteB")
  contains(backup(site, "zk1", "procedure.refused"), "log.100000001 is damaged after byte 216")
end)
