-- opshost run triage.changes [HOSTS] [--since AGE] [--sudo] [--json]: one timeline of what has changed on a site.
-- Exit code 2: a host or a cluster has not answered. Changes nothing. Without an inventory: this machine.
local data, ops = require "data", require "ops"
local command_line = require "triage.lib.command_line"
local timeline = require "triage.lib.changes.timeline"

local ARGUMENTS = "[HOSTS] [--since AGE] [--sudo] [--json]"
local USAGE = "usage: opshost run [-i INVENTORY] triage.changes " .. ARGUMENTS .. [[

Lists changes of packages, files in /etc, releases, services and containers, and reboots, rollouts and runs of opshost.
  HOSTS        a selection, such as db1,@web
  --since AGE  the period, such as 30m, 6h or 7d; default: 1d
  --sudo       read as root on all hosts; ssh_as_user and ansible_become are followed without it
  --json       the result as one JSON object, with all files and packages of a merged line]]
local DAY = 86400

local given = command_line.parse({ ... }, { "--since" }, ARGUMENTS .. ", such as db1,@web --since 6h")
if given.help then
  print(USAGE)
  return
end
local age = DAY
for _, since in ipairs(given.values["--since"] or {}) do
  local ok, seconds = pcall(ops.seconds, since)
  if not ok or seconds <= 0 or seconds > 3650 * DAY then
    error(("--since takes an age such as 30m, 6h or 7d; got: %q"):format(since), 0)
  end
  age = seconds
end

local result = command_line.result_of(function() return timeline.read(given.hosts, age, given.sudo == true) end)
print(given.json and data.to_json(result) or timeline.text(result))
if result.unknown[1] then os.exit(2) end
