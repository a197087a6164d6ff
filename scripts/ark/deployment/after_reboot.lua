-- opshost run --inventory FILE ark.deployment.after_reboot --target HOST: makes the containers of a physical host
-- reachable after its reboot, and says what else is broken there. Docker starts containers in any order, also before
-- there is a network for them.
local closing = require "ark.lib.checks.closing"
local component = require "ark.lib.recovery.component"
local diagnosis = require "ark.lib.recovery.diagnosis"
local docker_steps = require "ark.steps.docker"
local planned = require "shared.planned"
local procedure = require "ops.procedure"
local report = require "ark.lib.report"
local targets = require "ark.lib.recovery.targets"
local worlds = require "ark.lib.recovery.world"
local param = procedure.param

-- Looks at the host as ark.recover does. Databases and servers do not all come up by themselves. The run ends in any
-- case, because an unfinished run would keep ark.recover off the host.
local function conclude(ctx, world, name)
  local seen, target = diagnosis.read(world), { host = name }
  local broken, unseen, left_alone = targets.select(seen.findings, target), targets.unseen(seen.unseen, target)
  for _, note in ipairs(seen.notes) do ctx:log(note) end
  if #broken > 0 then
    local rows = { { "container", "what is wrong" } }
    for _, one in ipairs(broken) do rows[#rows + 1] = { one.container or one.port or "the host", one.seen } end
    return ctx:found(("these parts are broken on %s; repair them with ark.recover --target %s:\n%s"):format(name, name,
      report.columns(rows, 2)))
  end
  if left_alone and #left_alone > 0 then return ctx:found(table.concat(left_alone, "; ")) end
  if #unseen > 0 then
    return ctx:found(("no fault was found on %s, but some checks could not run: %s"):format(name,
      table.concat(unseen, "; ")))
  end
  local left_out = closing.left_out(seen, target)
  ctx:log("nothing is broken on " .. name .. (left_out and "; " .. left_out or ""))
end

local function run(ctx, p)
  closing.is_deferred = true
  local has_network = ctx:call("ark.recovery.host", { target = p.target })
  closing.is_deferred = false
  local world = worlds.of_host(ctx, p.target)
  if has_network then
    ctx:section("deployment 7.2", function()
      -- So that the next boot needs nothing of this.
      docker_steps.keep_module(ctx, world.machine)
    end)
  else
    ctx:log(("no container on %s has an address of its own: the hosts' network needs nothing after a reboot"):format(
      p.target))
  end
  if not planned.is_plan(ctx, "look at the host") then conclude(ctx, world, p.target) end
end

return procedure.define {
  summary = "Make the containers of an Ark host reachable after its reboot",
  source = "Ark deployment guide 7.2",
  command_timeout = "60s",
  params = { target = param.host { doc = "host of the inventory that was rebooted" } },
  uses = component.USES,
  run = run,
}
