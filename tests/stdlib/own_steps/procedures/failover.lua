-- Two manual tasks between commands. One task has an undo.
local files = require "files"
local machines = require "machines"
local procedure = require "ops.procedure"

return procedure.define { summary = "Fail over to the second host", uses = { ssh = "change" },
  params = { hosts = procedure.param.hosts { doc = "the servers" } },
  run = function(ctx, p)
    local old, new = machines.connect(p.hosts[1]), machines.connect(p.hosts[2])
    files.install(ctx, old, p.hosts[1])
    files.install(ctx, new, p.hosts[2])
    ctx:step("freeze", {
      run = function() old:run { "db", "freeze" } end,
      undo = function() old:run { "db", "thaw" } end })
    ctx:manual("failover", { text = "Press Failover in the console.", undo = "Press Failback in the console." })
    ctx:manual("dashboard", { text = "Check the dashboard." })
    ctx:step("open", {
      run = function()
        new:run { "db", "open" }
        new:run { "db", "announce" }
      end,
      undo = function() new:run { "db", "close" } end })
  end }
