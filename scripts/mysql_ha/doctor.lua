-- opshost run mysql_ha.doctor [--servers HOSTS]: checks that a switchover and a failover would work.
-- Exit code 2: something differs or is unknown. Changes nothing.
local assumptions, groups, ops = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.group", require "ops"

local group = groups.of_arguments(ops.args)
for _, server in ipairs(group.servers) do
  if not server.service then
    print(("%s: without ssh, opshost cannot fence it, or check its options. Set settings.mysql_ha.service.")
      :format(server.name))
  end
end
assumptions:doctor(group)
