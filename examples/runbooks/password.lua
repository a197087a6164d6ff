-- Rotates the database password of an application, without a failed login.
-- Two accounts take turns: the spare one gets a new password, the hosts change to it, and the other one is locked.
-- `opshost show RUN` names the file with the new password.
local accounts, http, mysql, ssh = require "everyday.mysql_account", require "http", require "mysql", require "ssh"
local ensure, inventory, procedure = require "ops.ensure", require "ops.inventory", require "ops.procedure"
local list, ops, param, service = require "ops.list", require "ops", procedure.param, require "ops.service"

local A, B, CONFIG, SERVICE = "api1", "api2", "/etc/api.cnf", "api"
local HEALTH = "http://%s:9000/"  -- a page that logs in to the database
local ALPHABET = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"  -- "_" is for validate_password

return procedure.define {
  summary = "Rotate the application's database password", api = 2,
  params = {
    hosts = param.hosts { doc = "all hosts that log in with the account" },
    database = param.host { doc = "the MySQL primary" },
    replicas = param.hosts { optional = true, doc = "its replicas" },
    unlisted = param.integer { default = 0, doc = "how many further replicas exist, which no client logs in to" },
    quiet_time = param.duration { default = "1m", doc = "how long the old account must be unused before it is locked" },
  },
  uses = { ssh = "change", mysql = "change", http = "observe" },
  run = function(ctx, p)
    local db, password = mysql.connect(p.database), ctx:secret("password", { alphabet = ALPHABET })
    local replicas = list.map(p.replicas or {}, function(name) return mysql.connect(name) end)
    local servers = { db, unpack(replicas) }
    local turn = ctx:fact("accounts", function()
      if inventory.limit() then ctx:refuse "all hosts must get the new account; run it without --limit" end
      local unlisted = accounts.usage(servers, A).unlisted
      if unlisted > p.unlisted then
        ctx:refuse(("--replicas lacks %d of the replicas; add them, or give --unlisted %d"):format(unlisted, unlisted))
      end
      local a, b = accounts.hosts(db, A).unlocked[1], accounts.hosts(db, B).unlocked[1]
      if a and b then ctx:refuse(("%s and %s are unlocked; finish or roll back the last rotation"):format(A, B)) end
      if not a and not b then ctx:refuse(("%s and %s are locked or missing; check the names"):format(A, B)) end
      return a and { old = A, new = B } or { old = B, new = A }
    end)
    accounts.copy(ctx, db, turn.new, { from = turn.old, password = password, replicas = replicas })

    local results = ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host = ssh.connect { host = name, as_user = "root" }
      ctx:handler("reload", {
        run = function() service.reload(host, SERVICE) end,
        verify = function() return http.answers(HEALTH:format(inventory.host(name).address)) end,
      }, function()
        ensure.on(ctx, host):setting(CONFIG, "client.password", password, { also = { ["client.user"] = turn.new } })
      end)
    end)
    if results.failed[1] then ctx:fail "a skipped host still needs the old account; resume when that host is back" end

    local total, since
    ctx:wait("no other client uses the old account", function()
      local logins = accounts.usage(servers, turn.old)
      if logins.open > 0 or logins.total ~= total then total, since = logins.total, ops.now() end
      return ops.now() - since >= p.quiet_time and logins.open == 0, logins
    end, { timeout = p.quiet_time + 600, every = p.quiet_time / 4 })
    accounts.lock(ctx, db, turn.old, { replicas = replicas })
  end,
}
