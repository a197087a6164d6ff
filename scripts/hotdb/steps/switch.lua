-- Handbook 2.4.5.1 and 2.4.5.2: switch the virtual address of a pair over to the other compute node, and back if that
-- node does not serve.
local library = require "hotdb.library"
local machine = require "local"
local ops = require "ops"
local pair_checks = require "hotdb.lib.checks.pair"
local pair_steps = require "hotdb.steps.pair"
local probes = require "hotdb.lib.program.probes"
local program_steps = require "hotdb.steps.program"
local resumes = require "hotdb.lib.resumes"
local site = require "hotdb.site"

local M = {}

-- Waits until `to` has the address and serves. Gives up early if it only has the address: then the command that
-- keepalived runs at its arrival has failed, or the node still waits for its storage.
local function await_switch(ctx, pair, to, world)
  local port, arrived = world.ports[to.name].service, nil
  ctx:wait(("clients reach %s at %s"):format(to.name, world.address), function()
    local serves, seen = pair:serves(to, world.address, port)
    if serves or not pair:has_address(to) then return serves, seen end
    arrived = arrived or ops.now()
    if ops.now() - arrived > ops.seconds(site.times.online) then
      ctx:fail(to.name .. " has the virtual address, but does not serve clients", seen)
    end
    return serves, seen
  end, { host = to.name, timeout = site.times.switch, recheck = false })
end

-- Opens the service port where the address is and the command of keepalived has failed. Nobody is asked, because nobody
-- is served meanwhile. On another host it would close the port that serves.
local function first_aid(ctx, pair, to, world)
  if not ctx:fact("the address has moved", function() return pair:has_address(to) end) then return false end
  return ctx:try("first aid", function()
    ctx:guard(to.name .. " has the address", function()
      local has = pair:has_address(to)
      return has, has and world.address or "it has moved again"
    end, function()
      ctx:step("open the service port of " .. to.name, {
        host = to.name, trust_done = true,
        done = function() return pair:serves(to, world.address, world.ports[to.name].service) end,
        run = function()
          local db = to:manager(world.ports[to.name].manager).db
          db:execute(library:command "commands.online", nil, { timeout = site.times.storage, repeatable = true })
        end,
        timeout = site.times.storage,
      })
    end, { in_rollback = false })
    return true
  end, { "procedure.goal", "procedure.guard", "mysql.*" }) == true
end

-- What may go wrong with a host that is down. The other one has to serve all the same.
local DOWN = { "ssh.*", "keepalived.*", "wait.timeout", "procedure.goal", "procedure.failed" }

-- Lets `from` serve again. keepalived of `to` is stopped first, so that it cannot take the address meanwhile.
-- Returns advice if `to` does not come back as the backup.
local function go_back(ctx, pair, from, goal, world)
  local to, keep = pair:partner(from), { keep = true }
  local port = world.ports[to.name].service
  -- Asked from here: the host may be down.
  local function is_closed()
    local answers = machine.port_answers(to.machine.address, port)
    return not answers, ("port %d of %s is %s"):format(port, to.name, answers and "open" or "closed")
  end
  ctx:try("take the address away", function() pair_steps.stop_keepalived(ctx, pair, to, keep) end, DOWN)
  ctx:try("close the port", function()
    ctx:step(to.name .. " serves no clients", {
      host = to.name, trust_done = true,
      done = is_closed,
      run = function() program_steps.control(to, "stop", { repeatable = true }) end,
      timeout = site.times.node_stop,
    })
  end, DOWN)
  ctx:guard(to.name .. " serves no clients", is_closed, function()
    local name = ("start the compute node on %s again"):format(from.name)
    program_steps.start(ctx, from, ops.table.merge(goal, { step = name, keep = true }))
  end, { in_rollback = false })
  pair_steps.await_service(ctx, pair, from, world.address, world.ports[from.name].service)
  local _, failure = ctx:try("backup", function()
    program_steps.start(ctx, to, { ports = world.ports[to.name], keep = true, user = goal.user,
      open = probes.WAITING.open, closed = probes.WAITING.closed })
    -- After its start, `from` keeps the lower priority until keepalived has run the checks again. If keepalived of `to`
    -- started meanwhile, it would take the virtual address and keep it: the primary has `nopreempt`.
    ctx:wait("the checks of keepalived pass on " .. from.name, function()
      pair:keepalived(from):wait_scripts_passing { timeout = site.times.switch }
      return true
    end, { host = from.name, timeout = site.times.switch, recheck = false })
    pair_steps.start_keepalived(ctx, pair, to, keep)
  end, DOWN)
  return failure and ("the pair has no failover (%s); abandon this run, and use hotdb.pair.rebuild")
    :format(failure.message)
end

--- Switches the virtual address from `from` to the other node, by stopping the node there. keepalived runs on. If the
--- other node does not serve in time, `from` serves again and the run ends as failed; a resume tries again. `way_on`:
--- what else to do then. After a switch a rollback is refused, because it would start a second primary. `goal`: how
--- `from` serves now (see `program_steps.stop`). `ports`: those of each node by its name. `confirm`: asks the operator
--- before each attempt.
function M.switch(ctx, pair, from, goal, ports, way_on, confirm)
  local to = pair:partner(from)
  goal.may_undo = pair_checks.only_before_switch(ctx, pair, from)
  goal.title = "switch over to " .. to.name .. ": stop the compute node"
  goal.impact = "all connections are lost, and no client can connect until " .. to.name .. " serves"
  goal.irreversible = "the switchover to " .. to.name .. "; after it, a rollback is refused"
  resumes.until_success(ctx, function()
    confirm()
    local world = { ports = ports, address = ctx:fact("address", function() return pair:address() end) }
    ctx:offer_rollback_if(function() return (pair:serves(from, world.address, ports[from.name].service)) end)
    ctx:section("2.4.5.1", function()
      ctx:guard(to.name .. " can take over", function() return pair_checks.can_take_over(pair, from, ports) end,
        function() program_steps.stop(ctx, from, goal) end, { in_rollback = false })
    end)
    return ctx:section("2.4.5.2", {
      deviation = "Sends `online` if the service port stays closed. If that fails too, starts the old primary again.",
    }, function()
      local switched = ctx:try("switch", function()
        await_switch(ctx, pair, to, world)
        return true
      end, { "procedure.goal", "procedure.failed" })
      if switched or first_aid(ctx, pair, to, world) then return false end
      return ctx:group("back", function() return go_back(ctx, pair, from, goal, world) or way_on end)
    end)
  end, function(advice)
    ctx:fail(("%s did not take over, and %s serves again; %s"):format(to.name, from.name, advice))
  end)
  ctx:point_of_no_return("switched", ("%s serves clients, and %s would come back as a second primary. Resume the run "
    .. "to finish it, or abandon it and use hotdb.pair.rebuild"):format(to.name, from.name))
  ctx:raise_hook_errors()
end

return M
