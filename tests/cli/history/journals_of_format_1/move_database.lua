-- The procedure whose runs these journals are of. Do not edit it: they know its hash.
local procedure = require "ops.procedure"
local machine = require "local"
local param = procedure.param

return procedure.define {
  summary = "Move a database to another address", api = 1,
  params = { host = param.host { doc = "the database" }, to = param.string { doc = "its new address" } },
  uses = { ["local"] = "change" },
  run = function(ctx, p)
    local before = ctx:fact("address before", function() return machine.read_file("address") end)
    -- Too long for a record: it is in a file of the run's folder.
    local clients = ctx:fact("clients", function() return ("client\n"):rep(5000) end)
    local _, missing = ctx:try("read the override", function() return machine.read_file("override") end,
      { "local.not_found" })
    ctx:confirm("window", { text = "Is the maintenance window open?" })
    ctx:group("maintenance", function()
      ctx:cleanup("mode back", function()
        machine.read_file("ready")
        machine.write_file("mode", "normal")
      end)
      ctx:step("mode on", {
        done = function() return machine.read_file("mode") == "maintenance" end,
        run = function() machine.write_file("mode", "maintenance") end,
        undo = function() machine.write_file("mode", "normal") end,
      })
      local moved = ctx:step("move", {
        run = function()
          machine.write_file("address", p.to)
          return { from = before, override = missing.code }
        end,
        undo = function(value) machine.write_file("address", value.from) end,
      }).value
      -- No `done` tells whether it happened, and it must not happen twice.
      ctx:step("announce", {
        run = function()
          machine.run { "sh", "-c", 'echo "$1" >>mail', "sh", "moved from " .. moved.from .. ", " .. moved.override }
        end,
        undo = function() machine.run { "sh", "-c", "echo 'moved back' >>mail" } end,
      })
    end)
    ctx:step("tell the clients", {
      run = function()
        machine.read_file("ready")
        machine.write_file("told", tostring(#clients))
      end,
      undo = function() machine.write_file("told", "") end,
    })
    return "moved"
  end,
}
