-- Docker, MySQL and ZooKeeper have no model. Their results must survive a recording.
local observe = require "observe"
local show = observe.show

return observe.procedure(function(ctx, box)
  local db, zk = require("place").db(), require("place").zk()
  print(db, zk, box, box:id())
  ctx:step("all", { repeatable = true, run = function()
    local rows = db:query "SELECT 18446744073709551615 AS big, NULL AS nothing, x'00ff' AS bytes, 1.5e0 AS half"
    show("rows", function()
      return { rows, rows.columns, rows[1].column_info, db:query "SELECT 1 AS a FROM dual WHERE 0" }
    end)
    show("error", function() return select(2, pcall(db.query, db, "SELECT nothing")).detail end)
    show("transaction", db.transaction, db, function(tx) return tx:one "SELECT 1 AS a" end)
    show("status", db.replica_status, db)
    zk:lock("/contract/lock", {}, function(lock) print(lock.token) end)
    show("node", zk.get, zk, "/contract")
    for node in zk:walk("/contract") do show("walk", function() return node end) end
    zk:delete("/contract", { recursive = true })
    show("inspect", function() return box:inspect().State end)
    for line in box:logs() do show("log", function() return line end) end
    box:rename("contract-renamed")
    print(box, box:name())
    box:rename("contract")
  end })
end)
