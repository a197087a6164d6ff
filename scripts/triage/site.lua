-- opshost triage [HOSTS] [OPTIONS]: shows each problem of a site, with the next command.
-- Exit code 2: there are problems, or something is unknown. Changes nothing. Without an inventory: this machine.
local command_line, data = require "triage.lib.command_line", require "data"
local run = require "triage.lib.run"

local ARGUMENTS = "[HOSTS] [--only CHECKS] [--sudo] [--context NAMES] [--verbose] [--json]"
local USAGE = "usage: opshost run [-i INVENTORY] triage.site " .. ARGUMENTS .. [[

Shows each problem of a site, with the next command. `opshost help triage.settings` lists the limits.
  HOSTS            a selection, such as db1,@web, or the name of a cluster
  --only CHECKS    only these areas or checks, such as host,mysql.locks
  --sudo           read as root on all hosts; ssh_as_user and ansible_become are followed without it
  --context NAMES  also check these contexts of the kubeconfig
  --verbose        all notes and changes
  --json           the result as one JSON object]]

local given = command_line.parse({ ... }, { "--only", "--context" },
  ARGUMENTS .. ", such as db1,@web --only host,mysql.locks")
if given.help then
  print(USAGE)
  return
end
local options = { hosts = given.hosts, sudo = given.sudo, verbose = given.verbose,
  only = command_line.names(given.values["--only"]), contexts = command_line.names(given.values["--context"]) }

local result = command_line.result_of(function() return (given.json and run.check or run.print)(options) end)
if given.json then print(data.to_json(result)) end
if not result.healthy then os.exit(2) end
