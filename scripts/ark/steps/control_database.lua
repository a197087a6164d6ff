-- Maintenance guide 3.4 and fault recovery guide 4.2: starts one side of a control database, and gives it its role.
local control_databases = require "ark.lib.control_databases"
local library = require "ark.library"
local relay_log = require "ark.lib.recovery.relay_log"
local server_text = require "shared.lib.server.text"
local site = require "ark.site"

local M = {}

---@alias ark.PairSide { pair: table, side: table, other: table? }  `side` is on `world.machine`; `other` is its partner

--- Starts the server of a side in its container.
---@param ctx any
---@param world any
---@param of ark.PairSide
function M.start_server(ctx, world, of)
  local name = of.side.container
  ctx:step("start the server in " .. name, {
    host = world.machine.name, subject = name,
    title = "start MySQL in " .. name,
    trust_done = true,
    done = function()
      local side = control_databases.look_here(world, of)
      return side.server_runs, side.server_runs and "it answers as " .. tostring(side.role) or side.error
    end,
    -- After an interrupted start the server may still be starting: then wait instead of starting it again.
    run = function()
      if control_databases.server_runs(world.machine, name) then return end
      world.machine:container(name):run(library:command "commands.database_start",
        { timeout = site.times.database_start, repeatable = true })
    end,
    timeout = site.times.database_start,
  })
end

--- Makes a side read-only, in case its own options have opened it.
---@param ctx any
---@param world any
---@param of ark.PairSide
function M.keep_read_only(ctx, world, of)
  local name = of.side.container
  ctx:step("keep " .. name .. " read-only", {
    host = world.machine.name, subject = name,
    title = "set read_only in " .. name .. ", if it is writable",
    trust_done = true,
    done = function()
      local now = control_databases.look_here(world, of)
      return now.role ~= "RW" and not now.is_unknown, now.role or now.error or "it does not answer"
    end,
    run = function() control_databases.run_sql(world, name, "SET GLOBAL read_only = 1") end,
  })
end

--- Runs START SLAVE also on the side that will write, because each side replicates from the other. `nobody`: the other
--- side is dead or not started yet, so it is enough that the receiver waits for it.
---@param ctx any
---@param world any
---@param of ark.PairSide
---@param nobody boolean?
function M.replicate(ctx, world, of, nobody)
  local name = of.side.container
  ctx:step("replicate in " .. name, {
    host = world.machine.name, subject = name,
    title = "start replication in " .. name,
    trust_done = true,
    done = function()
      local side = control_databases.look_here(world, of)
      local is_level, seen = control_databases.level(side)
      if nobody and side.replication and side.replication.sql then
        return true, (select(2, control_databases.threads(side)))
      end
      return is_level, seen
    end,
    -- A server may start its replication by itself; then just wait until it has caught up.
    run = function()
      if control_databases.threads(control_databases.look_here(world, of)) then return end
      control_databases.run_sql(world, name, library:command "commands.replicate")
    end,
    timeout = site.times.database_start,
  })
end

--- Waits until a side has applied what it had received from its dead partner, and fails if its applier stops before
--- that.
---@param ctx any
---@param world any
---@param of ark.PairSide
---@param starts_applier boolean?  no earlier step has started its replication
function M.await_relay_log(ctx, world, of, starts_applier)
  local name, may_be_stopped = of.side.container, starts_applier
  local server = control_databases.own_server(world, of.side)
  local function refuse(seen, why)
    ctx:fail(("%s stays read-only, because its relay log is not applied: %s, and %s. Have database support apply or "
      .. "discard it, and run this again"):format(name, seen, why))
  end
  local function is_applied()
    local applied, seen, stopped = relay_log.check(server)
    if stopped and not may_be_stopped and not ctx.planning then
      local has_error = (tonumber(stopped.Last_SQL_Errno) or 0) ~= 0
      refuse(seen, "its applier has stopped" .. (has_error and (" with error %s, %s"):format(stopped.Last_SQL_Errno,
        server_text.message(stopped.Last_SQL_Error)) or ""))
    end
    return applied, seen
  end
  if not starts_applier then
    ctx:wait(name .. " has applied its relay log", is_applied,
      { host = of.side.host, timeout = site.times.database_start, recheck = false })
    return
  end
  ctx:step(name .. " has applied its relay log", {
    host = world.machine.name, subject = name,
    title = ("apply the relay log of %s, and start its applier if that is stopped"):format(name),
    trust_done = true,
    done = is_applied,
    run = function()
      local _, seen, stopped = relay_log.check(server)
      if stopped and relay_log.is_deleted_by_start(stopped) then
        refuse(seen, "MariaDB would delete it at the start of a replication thread")
      end
      -- A plan may not have started the server yet.
      if stopped or ctx.planning then control_databases.run_sql(world, name, "START SLAVE SQL_THREAD") end
      may_be_stopped = false
    end,
    timeout = site.times.database_start,
  })
end

--- Waits until both sides are up to date, so that neither lacks changes of the other when this one becomes writable.
--- Returns false in a plan, which does not wait.
---@param ctx any
---@param world any
---@param of ark.PairSide
---@return boolean
function M.await_level(ctx, world, of)
  local result = ctx:wait("both sides of " .. of.pair.name .. " are level", function()
    local problem = control_databases.apart(world, of, control_databases.look(world.swarm, of.other))
    return problem == nil, problem or "both apply all that they receive"
  end, { title = "primary and replica of " .. of.pair.name .. " are in sync", timeout = site.times.database_start,
    host = of.side.host })
  return result.seen ~= nil
end

--- Makes a side writable while the other one is not. `partner_dead`, `levelled`: see control_databases.may_write.
---@param ctx any
---@param world any
---@param of ark.PairSide
---@param partner_dead boolean?
---@param levelled boolean?
function M.open_for_writing(ctx, world, of, partner_dead, levelled)
  local name = of.side.container
  ctx:guard("only one side of " .. of.pair.name .. " is writable", function()
    return control_databases.may_write(world, of, partner_dead, levelled)
  end, function()
    ctx:step("make " .. name .. " writable", {
      host = world.machine.name, subject = name,
      title = "make " .. name .. " the primary (writable)",
      trust_done = true,
      done = function()
        local side = control_databases.look_here(world, of)
        return side.role == "RW", side.role or side.error
      end,
      run = function() control_databases.run_sql(world, name, library:command "commands.open_for_writing") end,
    })
  end, { in_rollback = false })
end

return M
