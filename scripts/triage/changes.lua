-- opshost run triage.changes [HOSTS] [--since AGE] [--sudo] [--json]: one timeline of what has changed on a site.
-- Exit code 2: a host or a cluster has not answered. Changes nothing. Without an inventory: this machine.
local data, ops, param = require "data", require "ops", require("ops.procedure").param
local timeline, plain_errors = require "triage.lib.changes.timeline", require "triage.lib.plain_errors"

local LONGEST = 3650 * 86400

local OPTIONS = {
  summary = "Lists changes of packages, files in /etc, releases, services and containers, and reboots, rollouts and"
    .. " runs of opshost.",
  params = {
    hosts = param.string { optional = true, doc = "a selection, such as db1,@web" },
    since = param.duration { default = "1d", doc = "the period, such as 30m, 6h or 7d" },
    sudo = param.boolean { doc = "read as root on all hosts; ssh_as_user and ansible_become apply without it" },
    json = param.boolean { doc = "the result as one JSON object, with all files and packages of a merged line" },
  },
  positional = { "hosts" },
}

local p = plain_errors(function() return ops.options(OPTIONS) end)
local age = ops.seconds(p.since)
if age <= 0 or age > LONGEST then error("--since takes an age above 0 and up to ten years, such as 6h or 7d", 0) end

local result = plain_errors(function() return timeline.read(p.hosts, age, p.sudo) end)
print(p.json and data.to_json(result) or timeline.text(result))
if result.unknown[1] then os.exit(2) end
