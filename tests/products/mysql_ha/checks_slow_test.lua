-- The checks of a switchover that need no server: the syntax of grants, and a resume that decides again.
local t, three_servers = require "ops.test", require "products.mysql_ha.model"

local SWITCH = { "mysql_ha.switchover", to = "db2" }

local function options(fails) return { inventory = "site/hosts.ini", scripts = "site", fails = fails } end

t.test("names in a grant are not taken for privileges", function(site)
  three_servers(site).db2.grant = "GRANT SELECT (`a, EVENT ON *.* TO b`) ON `ALL PRIVILEGES ON *.*`.`t` TO `admin`@`%`"
  local run = site:run(SWITCH, options "procedure.require")
  t.truthy(run.error.message:find("PROCESS, EVENT", 1, true), "the missing privileges")
  t.equal(run.changes, {})
end)

t.test("SUPER and the other privileges are enough, also with ANSI_QUOTES", function(site)
  local model = three_servers(site)
  model.db2.grant = 'GRANT SELECT, RELOAD, PROCESS, SUPER, EVENT, REPLICATION SLAVE,SYSTEM_USER,XA_RECOVER_ADMIN '
    .. 'ON *.* TO "admin"@"%"'
  site:run(SWITCH, options())
  t.equal(model.writers(), { "db2" })
end)

t.crash_test("a resume checks again until writes have stopped", function(site)
  local model = three_servers(site)
  site:run(SWITCH, options())
  if not model.db1.writable then return site:resume() end
  model.db1.prepared = "x"
  t.truthy(site:resume({ fails = "procedure.refused" }).error.message:find("prepared XA transaction 'x'"), "the reason")
  t.equal(model.writers(), { "db1" })
end)

for name, advice in pairs {
  switchover = "to create the account, run `opshost run mysql_ha.prepare`",
  failover = "without a primary, create or correct the account on each replica, after `SET sql_log_bin = 0` and, on "
    .. "MySQL, with super_read_only = OFF for that time",
} do
  t.test(("a %s says how to create the replication account"):format(name), function(site)
    local model = three_servers(site)
    model.db1.is_down = name == "failover"
    site:at("mysql repl@192.0.2.2:3306"):allow("query", t.error "mysql.access")
    local message = site:run({ "mysql_ha." .. name, to = "db2" }, options "procedure.require").error.message
    t.truthy(message:find("Check settings.mysql_ha.replication; " .. advice, 1, true), message)
  end)
end
