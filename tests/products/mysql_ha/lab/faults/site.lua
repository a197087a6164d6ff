-- The site of the fault test. The test writes `variant` beside a copy of this file.
local machine, variant = require "local", require "variant"

local function on(server, script) machine.run({ variant.on, server, "sh", "-c", script }, { repeatable = true }) end

local hooks = {}
hooks["mysql_ha.move_clients"] = function(move)
  machine.run({ "sh", "-c", 'echo "$0" >>"$1"', move.new, variant.destination }, { repeatable = true })
end
if variant.has_power_switch then
  -- Like a power switch. The host may boot again, but without its server.
  hooks["mysql_ha.fence"] = function(failed)
    -- A test that kills opshost in the hook makes the file `hold`. Like the manual's example, this is not `repeatable`.
    if variant.has_watcher then machine.run { "sh", "-c", "echo >>fences; while [ -e hold ]; do sleep 0.1; done" } end
    local script = [[rm -f "$LAB_HA_DIR/$0"/etc/rc?.d/S01mysql && "$LAB_COMMAND" kill "$0"]]
    machine.run({ "sh", "-c", script, failed.server }, { repeatable = true })
  end
  hooks["mysql_ha.unfence"] = function(fenced)
    machine.run({ variant.lab, "start", fenced.server }, { repeatable = true })
    on(fenced.server, "ln -sf ../init.d/mysql /etc/rc2.d/S01mysql && service mysql start")
  end
end

return {
  settings = { mysql_ha = {
    replication = { password = "env:LAB_HA_REPLICATION_PASSWORD" },
    administrators = { "admin", "opshost" },
    lossless = variant.lossless,
    service = variant.has_ssh and "mysql" or nil,
    heal = { failover = variant.has_watcher },
    times = not variant.has_default_times
      and { query = "2s", statement = "5s", attach = "8s", apply = "10s", start = "60s" } or nil,
  } },
  hooks = hooks,
  on_finish = variant.has_watcher and function(run)
    machine.append_file("reports", ("%s %s %s\n"):format(run.procedure, run.state, run.error or ""))
  end or nil,
}
