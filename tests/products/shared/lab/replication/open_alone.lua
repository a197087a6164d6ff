-- Opens db2 as Ark does when its partner is dead. The client runs on this machine instead of in a container.
local database_steps = require "ark.steps.control_database"
local control_databases, machine = require "ark.lib.control_databases", require "local"

local container = {
  read = function(_, ...) return machine.read(...) end,
  run = function(_, ...) return machine.run(...) end,
}
local world = { machine = { container = function() return container end } }

return require("ops.procedure").define { summary = "Open db2", uses = { ["local"] = "change" },
  run = function(ctx)
    database_steps.await_relay_log(ctx, world, { side = { container = "db2" } }, true)
    ctx:step("open", { run = function() control_databases.run_sql(world, "db2", "SET GLOBAL read_only = 0") end })
  end }
