-- $FAULT stops a run at one place. The journals have the checksum of this file.
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local secret = require "ops.secret"

local function fault(name, line)
  if os.getenv("FAULT") == name then machine.read { "sh", "-c", line } end
end

local function shell(line)
  return function() machine.run({ "sh", "-c", line }, { repeatable = true }) end
end

return procedure.define {
  summary = "Upgrade the shop", api = 1, uses = { ["local"] = "change" },
  run = function(ctx)
    local on = ensure.on(ctx, machine, { backups = "/mnt/backups" })
    ctx:cleanup("end maintenance", shell "rm -f maintenance")
    ctx:step("begin maintenance", { run = shell "touch maintenance", undo = shell "rm -f maintenance" })
    on:absent("data", { recursive = true })
    on:directory("data")
    ctx:step("import", {
      done = function() return machine.exists("imported") ~= nil end,
      run = shell "echo new >data/rows; touch imported",
      undo = shell "rm -f data/rows imported",
    })
    ctx:handler("restart", { run = shell "cat current/version login >served" }, function()
      on:archive("shop.tar", "releases/2")
      fault("paused", "../opshost pause last")
      on:line("login", secret.format("password=%s", secret.env("SHOP_PASSWORD")),
        { match = "^password=", validate = { "sh", "-c", '[ "${FAULT:-}" != failed ]', "%s" } })
      fault("killed", "kill -KILL $PPID")
      ensure.on(ctx, machine):line("login", "token=2", { match = "^token=" })
      ctx:step("fill the cache", { run = shell "touch cache", undo = function()
        fault("half_undone", "exit 1")
        shell "rm -f cache"()
      end })
      on:link("current", "releases/2")
    end)
    ctx:step("announce", {
      run = function()
        shell "touch announced"()
        fault("refused", "exit 1")
      end,
      undo = function()
        if os.getenv("FAULT") == "refused" then ctx:refuse("customers use the new version") end
        shell "rm announced"()
      end,
    })
  end,
}
