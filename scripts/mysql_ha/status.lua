-- opshost run mysql_ha.status [--servers HOSTS] [--json]: draws the topology, and names the procedure for each problem.
-- Exit code 2: there are problems. Changes nothing, and also works while a run holds the servers.
local data, list, ops = require "data", require "ops.list", require "ops"
local groups, report = require "mysql_ha.lib.group", require "mysql_ha.lib.report"

local state = report.read(groups.of_arguments(ops.args, "--json"))
print(list.contains(ops.args, "--json") and data.to_json(state) or report.text(state))
if not state.healthy then os.exit(2) end
