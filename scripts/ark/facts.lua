-- opshost run ark.facts tcp://SWARM:4000: shows the state of an Ark site. Exit code 2: a part of it is unknown.
-- Changes nothing.
local addresses = require "ark.lib.addresses"
local ensembles = require "ark.lib.ensembles"
local ops = require "ops"
local reachability = require "ark.lib.reachability"
local report = require "ark.lib.report"
local survey = require "ark.lib.survey"
local swarm = require "ark.lib.swarm"

local endpoint = ops.args[1] or error("give the address of Swarm, for example: opshost run ark.facts "
  .. "tcp://10.0.0.1:4000", 0)
local engine = swarm.open(endpoint)
local site = survey.read(engine)
site.ensembles = ensembles.read(engine, site)
site.unreachable = reachability.check(engine, site.containers)
site.disconnected = addresses.disconnected(engine, site.containers)
print(report.text(site))
if report.has_unknowns(site) then os.exit(2) end
