-- The probes of one side of a control database, and the conditions for stopping it or making it writable.
local answers = require "ark.lib.answers"
local guards = require "ark.lib.guards"
local ops = require "ops"
local pair_evidence = require "ark.lib.pair_evidence"
local pairs_of_databases = require "ark.lib.pairs"
local patience = require "shared.patience"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local sync = require "shared.lib.sync"

local M = {}

--- The current state of a side. `engine` has to see its machine.
function M.look(engine, side)
  local status, failure = ops.try(function() return engine:container(side.id):status() end,
    { "docker.not_found", "docker.server" })
  -- Swarm's answer for a container on a host that it does not reach.
  local is_host_down = failure ~= nil and failure.message:find("unhealthy node", 1, true) ~= nil
  if failure and failure.code == "docker.server" and not is_host_down then error(failure, 0) end
  return survey.database_side(engine, {
    id = side.id, name = side.container, host = side.host, running = status ~= nil and status.status == "running",
    is_host_down = is_host_down,
  })
end

-- In these states the server's process exists, but cannot be queried.
local HOLDS_A_SERVER = { paused = true, restarting = true }

--- Returns whether the server's process exists, and what was seen. In a paused container it does.
function M.server_runs(machine, name)
  local result, state = machine:ask(name, site.commands.database_processes, { accept = { 0, 1 } })
  if not result then return HOLDS_A_SERVER[state] == true, state end
  return result.exit_code == 0, result.exit_code == 0 and "its server runs" or "no server runs in it"
end

--- Whether the side's role is known, because it has to be restored. If the server runs but does not answer, the role is
--- unknown.
function M.role_is_known(world, of)
  local name = of.side.container
  if of.side.role then return true, name .. " is " .. of.side.role end
  local runs, seen = M.server_runs(world.machine, name)
  if not runs then return true, name .. ": " .. seen end
  return false, ("%s: its server runs, and its role is not known (%s)"):format(name,
    of.side.error or "it did not answer")
end

local function server_of(engine, side)
  return survey.pair_server(engine, { id = side.id, name = side.container, host = side.host, running = true })
end

--- The side on this machine, through the handle that the machine has cached by its name.
function M.own_server(world, side)
  return survey.pair_server(world.machine, { id = side.container, name = side.container, running = true })
end

--- Whether the remaining side can serve the database alone. Waits for a replica that is only behind.
function M.survivor(world, of)
  local _, holds, seen = patience.look(ops.seconds(site.times.database_level), function()
    local side = of.other and M.look(world.swarm, of.other)
    local runs = M.server_runs(world.machine, of.side.container)
    if side and runs and side.role == "RO" and of.side.role == "RW" and guards.survivor(side, runs, of.side) then
      pair_evidence.await_sync(side, server_of(world.swarm, of.other), M.own_server(world, of.side))
    end
    local holds, seen = guards.survivor(side, runs, of.side)
    local lag = side and side.replication and side.replication.lag or 0
    return holds or lag == 0, holds, seen
  end)
  return holds, seen
end

-- Start ---------------------------------------------------------------------------------------------------------------

--- The current state of the side on this machine.
function M.look_here(world, of)
  if not world.machine:docker_runs() then
    return { host = of.side.host, container = of.side.container, container_runs = false, server_runs = false }
  end
  return M.look(world.machine.engine, of.side)
end

--- Runs a statement that may run twice, in the database of a container on this machine.
function M.run_sql(world, name, statement)
  world.machine:container(name):run(survey.client(statement), { repeatable = true })
end

--- Whether both replication threads of a side run, and what they do.
function M.threads(side)
  local replication = side.replication
  if not replication then return false, "it has no replication source" end
  if replication.errno then
    return false, ("error %d: %s"):format(replication.errno, replication.error or "no text")
  end
  return replication.io and replication.sql, ("receiver %s, applier %s"):format(
    replication.io and "runs" or replication.connecting and "connects" or "stopped",
    replication.sql and "runs" or "stopped")
end

--- Whether both replication threads run and all received changes are applied.
function M.level(side)
  if not side.server_runs or side.is_unknown then return false, side.error or "its server does not run" end
  local both, seen = M.threads(side)
  local lag = side.replication and side.replication.lag
  if not both then return false, seen end
  return not sync.thread_problem(side.replication),
    lag and lag .. " s behind" or "it does not report its replication lag"
end

local function place(side) return side.host .. "/" .. side.container end

-- Whether a side has applied all that its partner has written. Its lag alone does not tell: that is 0 s as well while
-- the receiver has connected and not yet got the first change.
local function has_all(replication, partner_engine, partner)
  local result, problem = survey.ask(partner_engine, partner, survey.client("SHOW MASTER STATUS\\G"))
  local log, position = answers.written(result and result.stdout or "")
  if not log then
    return false, ("%s does not report its binary log position%s"):format(place(partner),
      problem and ": " .. problem or "")
  end
  return replication.log == log and (replication.position or 0) >= position,
    ("it has applied %s:%s, and %s has written %s:%d"):format(replication.log or "no log", replication.position or "-",
      place(partner), log, position)
end

-- Why a side lacks changes of its partner; nil: it has all. `partner`: as it was recorded, with its addresses.
local function lack_of(side, partner, partner_engine)
  pair_evidence.identify(side, partner, server_of(partner_engine, partner))
  local foreign = pairs_of_databases.source_problem(side, partner)
  if foreign then return place(side) .. " " .. foreign end
  local is_level, seen = M.level(side)
  if is_level then is_level, seen = has_all(side.replication, partner_engine, partner) end
  return not is_level and ("%s is not in sync: %s"):format(place(side), seen) or nil
end

--- Why the side on this machine lacks changes of the other; nil: it has all.
function M.lack(world, of) return lack_of(M.look_here(world, of), of.other, world.swarm) end

--- Why one of the two sides lacks changes of the other; nil: both have all.
function M.apart(world, of, other) return M.lack(world, of) or lack_of(other, of.side, world.machine.engine) end

--- Whether this side may become writable: the other side has to answer and be read-only. `levelled`: both sides were up
--- to date, and have to be so still.
function M.may_write(world, of, partner_dead, levelled)
  if not of.other then return true, "there is no second server" end
  local other = M.look(world.swarm, of.other)
  if other.role == "RW" then return false, place(other) .. " is writable: two primaries would diverge" end
  if other.is_unknown then return false, place(other) .. ": " .. other.error end
  if other.role ~= "RO" then
    return partner_dead, place(other) .. " does not answer" .. (other.error and ": " .. other.error or "")
  end
  local problem = levelled and M.apart(world, of, other)
  if problem then return false, problem end
  return true, place(other) .. " is read-only"
end

--- Whether the partner of the side on this machine is the only primary.
function M.is_replaced(world, of)
  return of.other and M.look(world.swarm, of.other).role == "RW"
    and M.look_here(world, of).role == "RO"
end

return M
