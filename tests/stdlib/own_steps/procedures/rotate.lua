-- A generated password that three commands get. The first host has the database.
local files = require "files"
local machines = require "machines"
local procedure = require "ops.procedure"

return procedure.define { summary = "Rotate the shop's login", uses = { ssh = "change" },
  params = { hosts = procedure.param.hosts { doc = "the servers" } },
  run = function(ctx, p)
    local password, database = ctx:secret("password"), machines.connect(p.hosts[1])
    ctx:step("new account", {
      run = function()
        database:run({ "account", "create" }, { stdin = password })
        database:run { "account", "grant" }
      end,
      undo = function() database:run { "account", "drop" } end })
    ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host = machines.connect(name)
      files.install(ctx, host, name)
      ctx:step("new login", {
        run = function()
          host:run({ "login", "store" }, { stdin = password })
          host:run { "login", "reload" }
        end,
        undo = function()
          host:run { "login", "revert" }
          host:run { "login", "reload-old" }
        end })
      ctx:wait("healthy", function() return host:is_healthy() end, { timeout = machines.HEALTH_TIMEOUT })
    end)
  end }
