local machine, procedure = require "local", require "ops.procedure"
-- A built-in file that later versions have changed.
require "shared.planned"

return procedure.define { summary = "Change files", api = 1, uses = { ["local"] = "destroy" },
  params = { workers = procedure.param.string { doc = "their new number" } },
  run = function(ctx, p)
    local path = "/dev/fd/9/"
    ctx:each({ "a", "b" }, {}, function(name)
      ctx:step("write", {
        run = function() machine.write_file(path .. name, "workers = " .. p.workers .. "\n", { mode = "0640" }) end,
        undo = function() machine.delete(path .. name) end })
    end)
    local word = ctx:step("choose", { run = function() return machine.run({ "printf", "c" }).stdout end }).value
    ctx:step("use", { run = function() machine.run { "test", word } end })
  end }
