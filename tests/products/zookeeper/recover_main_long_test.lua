local files_model, t = require "products.zookeeper.files_model", require "ops.test"

t.crash_test("a recovery that is killed at any point keeps its order", function(site)
  local state = files_model.lost_quorum(site)
  site:run({ "zookeeper.recover" }, { inventory = "hosts.ini", yes = true })
  site:resume { yes = true }
  t.equal(state.starts, { "zk3", "zk1", "zk2" })
  t.equal(state.copies, { zk1 = "opshost-logs-2", zk3 = "opshost-logs-2" })
end)
