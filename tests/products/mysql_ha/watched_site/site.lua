-- A site with an unattended failover. The variable WITHOUT names what it lacks.
local machine = require "local"

local function has(what) return not (os.getenv "WITHOUT" or ""):find(what, 1, true) end

return {
  settings = { mysql_ha = { lossless = has "lossless", service = has "ssh" and "mysql" or nil,
    replication = { check_login = false }, heal = { failover = has "watcher" } } },
  hooks = {
    ["mysql_ha.fence"] = has "fence" and function(failed) machine.run { "power-off", failed.server } end or nil,
    ["mysql_ha.move_clients"] = has "proxy" and function() end or nil,
  },
  on_finish = function(run)
    if run.procedure == "mysql_ha.heal" then machine.run { "page", run.state, run.error } end
  end,
}
