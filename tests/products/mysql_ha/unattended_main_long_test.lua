-- What mysql_ha.heal reports and resumes over several calls, and what status and doctor predict.
local t, watcher = require "ops.test", require "products.mysql_ha.watched"
local FAILS, has, watched, dead = watcher.FAILS, watcher.has, watcher.watched, watcher.dead

local OWN_FAILOVER = { "mysql_ha.failover", "--note", "started by mysql_ha.heal" }

t.test("a primary that answers again during the observations stays", function(site)
  local world = dead(site)
  function world.model.db2.on_databases() world.model.db1.is_down = false end
  t.equal({ world.heal().exit_code, world.commands, world.pages }, { 0, {}, {} })
end)

t.test("each reason pages once in an outage, and a page that fails is repeated", function(site)
  local world = dead(site, "proxy ssh")
  world.is_pager_down = true
  world.heal { fails = "local.exit" }
  world.is_pager_down, world.pages = false, {}
  world.heal(FAILS)
  world.heal(FAILS)
  t.equal(world.pages, { "refused: no unattended failover, because only a person could move the clients. Set "
    .. "settings.mysql_ha.keepalived, or the hook mysql_ha.move_clients" })
  world.model.db1.is_heard = true
  world.refuses "still hears"
  world.model.db1.is_down = false
  world.heal()
  world.model.db1.is_down = true
  world.heal(FAILS)
  t.equal(#world.pages, 3)
end)

t.test("a failover that is refused is started three times", function(site)
  local world = dead(site)
  world.child = { exit_code = 5 }
  for _ = 1, 3 do t.equal(world.heal(FAILS).exit_code, 5) end
  world.refuses "the failover of db1 has not succeeded, and is not started again"
  t.equal(#world.commands, 3)
end)

local function killed(world, words)
  world.kill_at = "12"
  t.equal(world.run(words, FAILS).exit_code, 137)
  world.kill_at = nil
end

t.test("it resumes its own killed failover twice", function(site)
  local world = dead(site)
  killed(world, OWN_FAILOVER)
  world.inventory = "watched_site/marked.ini"
  world.refuses "db3 has mysql_maintenance"
  world.inventory = "site/hosts.ini"
  world.heal()
  world.heal()
  world.refuses "(killed while running)"
  local resume = world.pages[#world.pages]:match "`opshost (resume %S+)`"
  t.equal(world.commands, { resume, resume })
end)

t.test("it does not resume the failover of an operator", function(site)
  local world = dead(site)
  killed(world, { "mysql_ha.failover" })
  world.refuses "of mysql_ha.failover is not finished (killed while running)"
end)

t.test("its failed failover is the operator's", function(site)
  local world = dead(site)
  site:at("mysql db2"):once("reset_replica", t.error "mysql.lost")
  world.run(OWN_FAILOVER, { fails = "procedure.failed" })
  world.refuses "of mysql_ha.failover is not finished (failed)"
end)

t.test("status says whether it would fail over, and when it has polled", function(site)
  local world = watched(site)
  has(world.run({ "mysql_ha.status" }).output, "Healthy.")
  local metrics = world.run({ "mysql_ha.status", "--prometheus" }).output
  has(metrics, 'mysql_ha_unattended_failover_ready{cluster="@mysql"} 1')
  has(metrics, 'mysql_ha_watcher_last_poll_timestamp_seconds{cluster="@mysql"} 1893456000')
  world.inventory = "watched_site/marked.ini"
  local status = world.run({ "mysql_ha.status" }, FAILS)
  t.equal(status.exit_code, 2)
  has(status.output, "- no unattended failover would start, because db3 has mysql_maintenance")
  world.run { "pause" }
  has(world.run({ "mysql_ha.status" }, FAILS).output, "because mysql_ha.heal has not polled these servers since ")
end)

t.test("an unfinished run is a finding, and doctor predicts no promotion", function(site)
  local world = watched(site, "watcher ssh")
  site:at("mysql db2"):once("set_read_only", false, t.error("mysql.lost", { applied = true }))
  local run = world.run({ "mysql_ha.switchover", to = "db2" }, { fails = "procedure.failed" })
  local status = world.run({ "mysql_ha.status" }, FAILS)
  t.equal({ status.exit_code, status.output:match "\n%- ([^\n]*)" }, { 2, ("the run %s of mysql_ha.switchover is not "
    .. "finished (failed), and locks the servers against a failover. `opshost show %s` lists the commands that end it")
    :format(run.run, run.run) })
  site:host("local"):allow("read", t.like "command %-v mysql", {})
  local doctor = world.run({ "mysql_ha.doctor" }).output
  has(doctor, "A failover would be refused now, because the run " .. run.run)
  t.equal(doctor:match "would be promoted", nil)
end)

t.test("a repair that waits for its first answer does not prevent a failover", function(site)
  local world = watched(site)
  world.model.db3.applies = false
  world.run({ "mysql_ha.repair" }, { fails = "answer.needed" })
  world.model.db1.is_down = true
  t.equal({ world.heal().exit_code, #world.commands }, { 0, 1 })
  t.equal(world.run({ "mysql_ha.failover" }).state, "done")
end)

t.test("an error pages too", function(site)
  local world = dead(site)
  world.child = t.error "local.not_found"
  world.heal { fails = "local.not_found" }
  t.equal(#world.pages, 1)
end)
