-- Rotates an application's database password, without a failed login. `opshost show RUN` names the new one's file.
-- Two accounts take turns: the spare one gets a new password, the hosts change to it, and the other one is locked.
-- A rare client of the old account, such as a nightly job, is not noticed, and is locked out.
local accounts, health = require "everyday.mysql_account", require "everyday.health"
local data, mysql, ssh = require "data", require "mysql", require "ssh"
local ensure, inventory, procedure = require "ops.ensure", require "ops.inventory", require "ops.procedure"
local list, param, service = require "ops.list", procedure.param, require "ops.service"

local A, B, CONFIG, SERVICE = "api1", "api2", "/etc/api.cnf", "api"
local HEALTH = "http://ADDRESS:9000/"  -- a page that logs in to the database
local ALPHABET = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"  -- "_" is for validate_password

return procedure.define {
  summary = "Rotate the application's database password",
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
    local servers, pages = { db, unpack(replicas) }, {}
    local turn = ctx:fact("accounts", function()
      if inventory.limit() then ctx:refuse "all hosts must get the new account; run it without --limit" end
      local unlisted = accounts.usage(servers, A).unlisted
      if unlisted > p.unlisted then
        ctx:refuse(("--replicas lacks %d of the replicas; add them, or give --unlisted %d"):format(unlisted, unlisted))
      end
      local a, b = accounts.hosts(db, A).unlocked[1], accounts.hosts(db, B).unlocked[1]
      if a and b then ctx:refuse(("%s and %s are unlocked; finish or roll back the last rotation"):format(A, B)) end
      if not a and not b then ctx:refuse(("%s and %s are locked or missing; check the names"):format(A, B)) end
      local new = a and B or A
      return { old = a and A or B, new = new, logins = accounts.usage(servers, new).total }
    end)
    local function inspect(name)
      local host = ssh.connect { host = name, as_user = "root" }
      ctx:require("it logs in with one of the two accounts", function()
        service.status(host, SERVICE)  -- raises for a wrong name
        local user = data.edit_ini(host:read_file(CONFIG), { file = CONFIG }):get "client.user"
        return user == A or user == B, ("client.user is %s in %s"):format(user or "missing", CONFIG)
      end)
      pages[name] = health.page(ctx, host, HEALTH)
    end
    ctx:group("check", function() ctx:each(p.hosts, {}, inspect) end)
    accounts.copy(ctx, db, turn.new, { from = turn.old, password = password, replicas = replicas })
    local results = ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host = ssh.connect { host = name, as_user = "root" }
      ctx:handler("reload", { run = function() service.reload(host, SERVICE) end,
        verify = pages[name].verify, verify_undo = pages[name].verify_undo }, function()
        ensure.on(ctx, host):setting(CONFIG, "client.password", password, { also = { ["client.user"] = turn.new } })
      end)
    end)
    if results.failed[1] then ctx:fail "a skipped host still needs the old account; resume when that host is back" end
    accounts.retire(ctx, db, turn.old, { successor = turn.new, logins_before = turn.logins, clients = pages,
      quiet_time = p.quiet_time, replicas = replicas })
  end,
}
