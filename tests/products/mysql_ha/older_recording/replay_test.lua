-- errant.rec was recorded by f468e618 on MariaDB 10.11, after an INSERT on the replica db3. Its queries have marks.
local t = require "ops.test"

t.test("a status that 0.4.0 has recorded still shows the errant transaction with its statement", function(site)
  site:replay "errant.rec"
  for _, name in ipairs { "db1", "db2", "db3" } do
    site:at("mysql " .. name):allow("query", t.like " AS utc_offsets, ", {})
  end
  local run = site:run({ "mysql_ha.status" }, { inventory = "hosts.ini", fails = "exit" })
  t.truthy(run.output:find("db3 has errant transactions: 0-3-3 (INSERT INTO app.t VALUES (77))", 1, true), run.output)
end)
