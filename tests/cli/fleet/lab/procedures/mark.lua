-- Appends each host's name to the file `log` in --world. Files there steer it: with `fail.HOST` the host fails before
-- that, with `hold.HOST` its command waits after it, and with `stuck` its clean-up fails.
local procedure = require "ops.procedure"
local ssh = require "ssh"
local param = procedure.param

local MARK = 'cd "$1" && echo "$2" >>log && while [ -e "hold.$2" ]; do sleep 0.1; done'

return procedure.define {
  summary = "Mark each host once",
  shardable = true,
  params = {
    hosts = param.hosts { doc = "the hosts" },
    world = param.string { doc = "the folder of the log" },
    on_error = param.choice { choices = { "stop", "collect" }, default = "stop", doc = "that of the fan-out" },
    tidy = param.boolean { default = false, doc = "each host has a clean-up" },
    half = param.boolean { default = false, doc = "each host has a step that fails in a `try` after its change" },
  },
  uses = { ssh = "change" },
  run = function(ctx, p)
    local results = ctx:each(p.hosts, { on_error = p.on_error }, function(name)
      local host = ssh.connect { host = name }
      if p.tidy then
        ctx:cleanup("tidy", function() host:run({ "test", "!", "-e", p.world .. "/stuck" }, { repeatable = true }) end)
      end
      if p.half then
        local append = { "sh", "-c", 'echo "$2" >>"$1/half"; false', "sh", p.world, name }
        ctx:try("try", function() ctx:step("half", { run = function() host:run(append) end }) end, { "ssh.exit" })
      end
      -- A fleet stores no reads, so a resume would ask about a step that reads before its change.
      local is_out_of_order = host:exists(p.world .. "/fail." .. name)
      ctx:step("mark", {
        run = function()
          if is_out_of_order then ctx:fail("it is out of order") end
          host:run({ "sh", "-c", MARK, "sh", p.world, name }, { timeout = "5m" })
        end,
        undo = function() host:run { "sh", "-c", 'echo "$2" >>"$1/undone"', "sh", p.world, name } end,
      })
    end)
    return #results
  end,
}
