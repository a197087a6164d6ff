-- The site of the fault test. The test writes `variant` beside a copy of this file.
local machine, variant = require "local", require "variant"

local function on(server, script) machine.run({ variant.on, server, "sh", "-c", script }, { repeatable = true }) end

local hooks = {}
-- Like a power switch. The host may boot again, but without its server.
hooks["mysql_ha.fence"] = function(failed)
  machine.run({ "sh", "-c", [[rm -f "$LAB_HA_DIR/$0"/etc/rc?.d/S01mysql && "$LAB_COMMAND" kill "$0"]], failed.server },
    { repeatable = true })
end
hooks["mysql_ha.unfence"] = function(fenced)
  machine.run({ variant.lab, "start", fenced.server }, { repeatable = true })
  on(fenced.server, "ln -sf ../init.d/mysql /etc/rc2.d/S01mysql && service mysql start")
end

return {
  settings = { mysql_ha = {
    replication = { password = "env:LAB_HA_REPLICATION_PASSWORD" },
    lossless = variant.lossless,
    service = "mysql",
    times = { query = "2s", statement = "5s", attach = "8s", apply = "20s", start = "60s" },
  } },
  hooks = variant.has_power_switch and hooks or nil,
}
