local t = require "ops.test"

local CONF, SITE = "/etc/zookeeper/conf/zoo.cfg", { inventory = "test_hosts.ini" }
local RESTART = { "zookeeper_restart.lua", hosts = "@zookeeper", set = "maxClientCnxns=200" }
local BEFORE = "dataDir=/data\nclientPort=2181\n"
  .. "server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\nserver.3=zk3:2888:3888\n"
local AFTER = BEFORE .. "maxClientCnxns=200\n"

-- Three servers with the leader zk1. Each is down for 20 seconds after a restart.
local function ensemble(site)
  local state = { order = {}, down_until = { 0, 0, 0 }, settings = {} }
  local function serves(i) return site:now() >= state.down_until[i] end
  local function others_serve(i) return serves(i % 3 + 1) and serves((i + 1) % 3 + 1) end
  for i = 1, 3 do
    local host = site:host("zk" .. i)
    host.files[CONF], state.settings[i], host.services.zookeeper = BEFORE, BEFORE, "running"
    host.files["/data/myid"] = i .. "\n"
    require "zookeeper.testing.host"(host)
    site:at("zk"):allow("ask", "zk" .. i .. ":2181", t.any, function(_, word)
      if state.before_read then state.before_read() end
      if word ~= "srvr" then return "" end
      if not serves(i) then return "This ZooKeeper instance is not currently serving requests\n" end
      return ("Zxid: 0x100000007\nMode: %s\nNode count: 5\n"):format(i == 1 and "leader" or "follower")
    end)
    host.on_service = function()
      t.truthy(others_serve(i), "the quorum without zk" .. i)
      table.insert(state.order, "zk" .. i)
      state.down_until[i], state.settings[i] = site:now() + 20, host.files[CONF]
    end
  end
  site:at("zk"):on("ensemble", function()
    local seen = { leader = "zk1:2181", voters = 3, serving = 0 }
    for i = 1, 3 do seen.serving = seen.serving + (serves(i) and 1 or 0) end
    return seen
  end)
  return state
end

t.test("nothing begins while a server is down", function(site)
  ensemble(site).down_until[3] = math.huge
  t.equal(site:run(RESTART, { inventory = SITE.inventory, fails = "procedure.require" }).changes, {})
end)

t.test("no server is restarted after another one has failed", function(site)
  local state, second = ensemble(site), site:host "zk2"
  state.before_read = function()
    if second.files[CONF]:find("maxClientCnxns") then state.down_until[3] = math.huge end
  end
  site:run(RESTART, { inventory = SITE.inventory, fails = "procedure.guard" })
  t.equal(state.order, {})
end)

t.crash_test("each server restarts once, the leader last", function(site)
  local state = ensemble(site)
  site:run(RESTART, SITE)
  site:resume()
  t.equal(state.order, { "zk2", "zk3", "zk1" })
  t.equal(state.settings[1], AFTER)
end)

t.crash_test("a rollback restores the settings without losing the quorum", function(site)
  local state = ensemble(site)
  site:run(RESTART, SITE)
  site:rollback()
  t.equal(state.settings, { BEFORE, BEFORE, BEFORE })
end)

t.failure_test("after any failure, a resume finishes all servers without losing the quorum", function(site)
  local state = ensemble(site)
  site:run(RESTART, SITE)
  site:reconnect()
  site:resume()
  for i = 1, 3 do t.equal(state.settings[i], AFTER) end
  t.equal(state.order[#state.order], "zk1")
end)
