-- Hosts that ark.maintenance.stop has taken out of the site. ark.recover changes nothing on them. The journals on this
-- machine do not show a start by hand or from another machine, so a host whose Docker runs is never passed over.
local agendas = require "ark.lib.recovery.agenda"
local ops = require "ops"

local M = {}

-- A stop in these states holds no lock, and what it has stopped stays so. Stored stops may be "rolled_back".
local ENDED = { done = true, rolled_back = true, abandoned = true }

--- The hosts that were stopped, and not started since.
---@param ctx any
---@param world any
---@return table<string, string>  host -> the run of its stop
function M.stopped_hosts(ctx, world)
  local away = {}
  for _, machine in ipairs(world.machines) do
    local stop = ctx:last("ark.maintenance.stop", { target = machine.name })
    local start = ctx:last("ark.maintenance.start", { target = machine.name })
    if stop and ENDED[stop.state] and not (start and start.run > stop.run) then away[machine.name] = stop.run end
  end
  return away
end

---@param ctx any
---@param machine any
---@param run string
---@return boolean
local function is_brought_back(ctx, machine, run)
  local runs = ctx:fact("Docker runs on " .. machine.name, function()
    return ops.try(function() return machine:docker_runs() end, { "ssh.*", "service.*" }) == true
  end, { if_unrecorded = false })
  return runs and ctx:choose("maintenance of " .. machine.name, {
    text = ("Run %s stopped %s, no start followed here, and Docker runs there. Is the host still out of service (its "
      .. "faults are only reported), or was it brought back (they are recovered)?"):format(run, machine.name),
    choices = { "still out", "brought back" },
    default = "still out",
  }) == "brought back"
end

--- Sets `world.away`: host -> the run of its stop. Refuses a target on such a host.
---@param ctx any
---@param world any
function M.check(ctx, world)
  local stopped = ctx:fact("out for maintenance", function() return M.stopped_hosts(ctx, world) end)
  world.away = {}
  for _, machine in ipairs(world.machines) do
    local host, run = machine.name, stopped[machine.name]
    if run and not is_brought_back(ctx, machine, run) then
      if world.target and world.target.host == host then
        ctx:refuse(("%s is out for maintenance since run %s; ark.maintenance.start brings it back"):format(host, run))
      end
      world.away[host] = run
      ctx:log(("%s is out for maintenance since run %s: left alone"):format(host, run))
    end
  end
end

--- Removes the findings on hosts that are out from a diagnosis. They become faults without a repair if the host's
--- Docker runs, or if clients cannot write. Adds the hosts to `seen.skipped`.
---@param world any
---@param seen table  from ark.lib.recovery.diagnosis
function M.leave_out(world, seen)
  local kept, skipped = {}, {}
  local function report(host, text, pair)
    table.insert(seen.unseen, { host = host, pair = pair, is_fault = true,
      seen = ("%s. It was not recovered, because %s is out for maintenance: end that with ark.maintenance.start, or "
        .. 'answer "maintenance of %s" with "brought back"'):format(text, host, host) })
  end
  for _, finding in ipairs(seen.findings) do
    if not world.away[finding.host or ""] then
      kept[#kept + 1] = finding
    elseif world.swarm.answered[finding.host] or finding.port and finding.is_decided_once then
      report(finding.host, agendas.name(finding) .. ": " .. finding.seen, finding.pair)
    end
  end
  for _, one in ipairs(seen.skipped or {}) do
    if world.away[one.host or ""] then report(one.host, one.seen) else skipped[#skipped + 1] = one end
  end
  for _, machine in ipairs(world.machines) do
    local run = world.away[machine.name]
    if run and not world.swarm.answered[machine.name] then
      table.insert(skipped, 1, { seen = ("%s, which is out for maintenance since run %s"):format(machine.name, run) })
    end
  end
  seen.findings, seen.skipped = kept, skipped
end

return M
