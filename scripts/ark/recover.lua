-- opshost run ark.recover --inventory FILE [--target WHAT] [--force ACTION]: finds what is broken in an Ark site and
-- recovers it, each part by its own procedure. WHAT is what the alarm names: an address, a container, a host or a
-- business database.
--
-- A round surveys the site (lib/recovery/diagnosis.lua), gives each fault a phase (lib/recovery/decision.lua), and runs
-- the phases in order. After a phase that has repaired something, a new round begins. Inside a phase, the order is that
-- of `recoveries` in recovery/settings.lua. The steps of a round are in steps/rounds.lua.
local alarm = require "ark.lib.recovery.alarm"
local assumptions = require "ark.lib.assumptions"
local component = require "ark.lib.recovery.component"
local maintenance = require "ark.lib.recovery.maintenance"
local procedure = require "ops.procedure"
local rounds = require "ark.steps.rounds"
local targets = require "ark.lib.recovery.targets"
local verdict = require "ark.steps.verdict"
local worlds = require "ark.lib.recovery.world"
local param = procedure.param

-- A part that fails or waits for an answer does not stop the phases after it. A failed part is tried again before the
-- last phase, which can take hours.
local PHASES = {
  -- 1. Bring back the hosts: power, Docker, the base containers and the network. Guide 2.13, 3.14.
  "hosts",
  -- 2. Start everything that still has its data, and restart what fails. Guide 1.2 to 1.6, 1.12, 2.2 to 2.7, 4.3.
  "start",
  -- 3. Decide the roles of each database without a primary. Its servers are first started read-only. Guide 4.1.1, 4.1.2
  --    for business databases, 4.2 for control databases.
  "roles",
  -- 4. Recreate what is lost, and start the containers that had to wait for it or for a database. Guide 2.4, 3.2
  --    to 3.8.
  "recreate",
  -- 5. Restore the redundancy: start and repair replicas (guide 4.1.3), then have lost databases rebuilt (3.1, 3.9 to
  --    3.13).
  "redundancy",
}

local function run(ctx, p)
  local world = worlds.open(ctx)
  assumptions:require(ctx, world, { "settings", "recoveries" })
  world.target = p.target and ctx:fact("target", function() return targets.find(ctx, world, p.target) end) or nil
  alarm.accept(ctx, world, p.force)
  maintenance.check(ctx, world)
  ctx:section("recovery", {
    deviation = "The guide has one procedure for each alarm. This surveys the site, and calls the procedure of each "
      .. "fault, in these phases: " .. table.concat(PHASES, ", ") .. ".",
  }, function() rounds.run(ctx, world, PHASES) end)
  verdict.give(ctx, world)
end

return procedure.define {
  summary = "Find what is broken in an Ark site, and recover it",
  source = "Ark fault recovery guide",
  command_timeout = "60s",
  forbid_skips = "a database pair could get two primaries, or ZooKeeper could lose its quorum",
  params = {
    target = param.string {
      optional = true, doc = "what the alarm names: an address, a container or a host; default is the whole site",
    },
    force = param.choice { choices = alarm.ACTIONS, optional = true, doc = alarm.DOC },
  },
  uses = component.USES,
  after_rollback = function()
    return "a recovery has no undo, so what was broken may still be down. To finish it: opshost run ark.recover"
  end,
  run = run,
}
