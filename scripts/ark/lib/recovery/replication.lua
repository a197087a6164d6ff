-- Steps that make a server replicate from its partner again. Two errors are repaired as the guide has it, with settings
-- that are put back whatever happens. No row is overwritten without a copy and the consent of a person.
local database_steps = require "ark.lib.database_steps"
local ops = require "ops"
local pair_evidence = require "ark.lib.pair_evidence"
local pairs_of_databases = require "ark.lib.pairs"
local patience = require "ark.lib.patience"
local refused_row = require "ark.lib.recovery.refused_row"
local saved_tables = require "ark.lib.recovery.saved_tables"
local settings = require "ark.recovery.settings"
local site = require "ark.site"

local M = {}

-- State ---------------------------------------------------------------------------------------------------------------

-- Whether a thread has stopped with an error, so that waiting does not help.
local function is_stuck(replication)
  if not replication or not replication.errno then return false end
  return not replication.sql or not replication.io and not replication.connecting
end

local function error_of(replication) return replication.error or "an error without a text" end

local has_applied = pairs_of_databases.has_applied

-- Replication from another server would bring in the rows of another database.
local function require_source(ctx, server, side, partner)
  pair_evidence.identify(side, partner.side, partner)
  local problem = pairs_of_databases.source_problem(side, partner.side)
  if problem then ctx:fail(("%s %s; have database support rebuild it"):format(server.name, problem)) end
end

-- Starts the threads until both run, or one stops with an error. `partner`: nil if it is dead, so that the receiver
-- finds nobody.
local function start(ctx, server, partner)
  local is_started, alone = false, partner == nil
  ctx:step("replicate in " .. server.name, {
    title = "start replication in " .. server.name .. ", if it is stopped",
    done = function()
      local side = server.look()
      if not side.server_runs then return false, side.error or "its server does not run" end
      if partner then require_source(ctx, server, side, partner) end
      local both, seen = database_steps.threads(side)
      local replication = side.replication
      if both or alone and replication and replication.sql then return true, seen end
      -- An error of before may have passed.
      return is_started and is_stuck(replication), seen
    end,
    run = function()
      server.start()
      is_started = true
    end,
    timeout = site.times.start,
  })
end

-- Waits until it has applied what its partner had written, or stops with an error. One that is far behind goes on
-- alone.
local function catch_up(ctx, server, partner)
  local goal
  local _, late = ctx:try("catch up", function()
    ctx:step(server.name .. " has caught up", {
      title = "wait until " .. server.name .. " is in sync",
      done = function()
        local replication = server.look().replication
        if not replication then return true, "it does not replicate" end
        if is_stuck(replication) then return true, "no: replication stopped with " .. error_of(replication) end
        goal = goal or partner.query("SHOW MASTER STATUS")[1] or {}
        return replication.lag == 0 and (not goal.File or has_applied(replication, goal.File, tonumber(goal.Position))),
          (replication.lag or "unknown") .. " s behind"
      end,
      run = function() end,
      timeout = settings.times.catch_up,
    })
  end, { "procedure.goal" })
  if late then ctx:log(("%s replicates, and is still behind: %s"):format(server.name, late.message)) end
end

-- Settings ------------------------------------------------------------------------------------------------------------

-- By server: MariaDB, MySQL, newer MySQL. Some know more than one.
local MARIADB_WORKERS = "slave_parallel_threads"
local WORKERS = { MARIADB_WORKERS, "slave_parallel_workers", "replica_parallel_workers" }
local MODES = { "slave_exec_mode", "replica_exec_mode" }

-- The first of these variables that the server has: {name, value}.
local function setting(server, names)
  local values = {}
  for _, row in ipairs(server.query("SHOW GLOBAL VARIABLES")) do values[row.Variable_name] = row.Value end
  for _, name in ipairs(names) do
    if values[name] then return { name = name, value = values[name] } end
  end
  error(("%s has none of the variables %s"):format(server.name, table.concat(names, ", ")), 0)
end

-- Another mode than STRICT hides conflicts, and may be left over from a repair that was given up.
local function mode_afterwards(ctx, server, mode)
  if mode.value == "STRICT" then return mode.value end
  return ctx:choose("the mode afterwards", {
    text = ("%s has %s = %s, which silently ignores conflicts. An abandoned repair may have left this setting. Which "
      .. "mode should it have afterwards?"):format(server.name, mode.name, mode.value),
    choices = { "STRICT", mode.value },
    assume = "STRICT",
  })
end

-- Calls body(before) with the settings as they were, and puts them back at the end, also after a failure. They can only
-- be set while the replication is stopped.
local function with_settings(ctx, server, body)
  local before = ctx:fact("settings before", function()
    return { workers = setting(server, WORKERS), mode = setting(server, MODES) }
  end)
  local mode = mode_afterwards(ctx, server, before.mode)
  ctx:cleanup("put the settings of " .. server.name .. " back", function()
    server.stop()
    server.set(before.workers.name, before.workers.value)
    server.set(before.mode.name, mode)
    server.start()
  end, { title = "restore the replication settings of " .. server.name })
  return body(before)
end

-- Known errors --------------------------------------------------------------------------------------------------------

-- "Cannot execute the current event group in the parallel mode": one thread can.
local function apply_on_one_thread(ctx, server)
  return with_settings(ctx, server, function(before)
    -- Threads that stopped have left out changes between others. Fewer threads would not know which.
    if before.workers.name ~= MARIADB_WORKERS then
      ctx:step("close the gaps in " .. server.name, {
        title = "close the gaps of parallel replication in " .. server.name,
        run = function()
          server.stop()
          server.close_gaps()
        end,
        -- It stops by itself behind the last gap.
        verify = function()
          local replication = server.look().replication
          return replication ~= nil and not replication.sql, "its applier"
        end,
        timeout = settings.times.catch_up,
      })
    end
    local is_started = false
    return ctx:step("apply on one thread in " .. server.name, {
      title = "replicate on one thread in " .. server.name,
      done = function()
        local replication = server.look().replication or {}
        if is_stuck(replication) then return is_started, error_of(replication) end
        return replication.sql == true and replication.lag == 0, (replication.lag or "unknown") .. " s behind"
      end,
      run = function()
        server.stop()
        server.set(before.workers.name, 0)
        server.start()
        is_started = true
      end,
      timeout = settings.times.catch_up,
    })
  end)
end

-- The mode in which the partner's row replaces the one that is there: AliSQL has its own.
local function replacing_mode(server)
  for _, row in ipairs(server.query("SHOW GLOBAL VARIABLES LIKE 'version%'")) do
    if row.Value:lower():find("alisql", 1, true) then return "SMART" end
  end
  return "IDEMPOTENT"
end

-- Applies the transaction with the refused row, and no other, in that mode.
local function replace_row(ctx, server, refused, mode)
  return with_settings(ctx, server, function(before)
    local is_started = false
    return ctx:step(("apply the event at %s:%d in %s"):format(refused.log, refused.position, server.name), {
      title = ("apply %s:%d in %s as IDEMPOTENT"):format(refused.log, refused.position, server.name),
      irreversible = "the conflicting rows in " .. server.name .. " are overwritten",
      done = function()
        local replication = server.look().replication
        if has_applied(replication, refused.log, refused.position) then return true, "it has applied that" end
        return is_started and is_stuck(replication), replication and error_of(replication)
      end,
      run = function()
        server.stop()
        server.set(before.workers.name, 0)
        server.set(before.mode.name, mode)
        server.start_until(refused.log, refused.position)
        is_started = true
      end,
      timeout = settings.times.catch_up,
    })
  end)
end

local function repair_duplicate(ctx, server, partner, refused, rows, tables)
  local answer = ctx:choose("the refused row", {
    text = ("%s stopped at a duplicate key: %s, key %s, value %s, in the event that ends at %s:%d of "
      .. "its source's binary log.\n  %s has: %s\n  %s has: %s\nReplace the first by the second (slave_exec_mode = "
      .. "%s)? That also overwrites other conflicting rows of this transaction, which are not shown.%s%s"):format(
      server.name, refused.table, refused.key, refused.entry, refused.log, refused.position, server.name, rows.here,
      partner.name, rows.there, rows.mode,
      tables[1] and (" So these tables are copied there first: %s."):format(saved_tables.text(tables)) or "",
      rows.is_writable and (" %s is the primary: clients may have seen its row, and written it last."):format(
        server.name) or ""),
    choices = { "replace", "leave it" },
    assume = rows.is_writable and "leave it" or "replace",
  })
  if answer == "leave it" then
    ctx:fail(("%s does not replicate, and the choice was to leave the row in %s as it is"):format(server.name,
      refused.table))
  end
  saved_tables.save(ctx, server, tables)
  local result = replace_row(ctx, server, refused, rows.mode)
  if tables[1] then
    ctx:log(("%s keeps its rows of before the repair: %s. Drop the copies when you no longer need them"):format(
      server.name, saved_tables.text(tables)))
  end
  return result
end

-- The two sides had other data for a key, so more of the table may differ. Only a table that nobody writes to can be
-- seen to be equal.
local function compare_table(ctx, server, partner, name)
  local is_equal = ctx:fact("equal tables", function()
    local seconds, refused = ops.seconds(settings.times.compare), { table = name }
    return (ops.try(function()
      return (patience.look(seconds, function()
        return refused_row.checksum(server, refused) == refused_row.checksum(partner, refused)
      end))
    end, { "docker.timeout", "mysql.timeout" })) or false
  end)
  if is_equal then
    ctx:log(("%s is equal on both servers"):format(name))
    return
  end
  ctx:manual("compare the table", {
    text = ("%s could not be verified as equal on %s and %s: it differs, is being written to, or is too large. Compare "
      .. "its rows yourself."):format(name, server.name, partner.name),
    answer = "noted",
    hook = "ark.support.compare_table",
    args = { table = name, server = server.name, partner = partner.name },
  })
end

-- All of it -----------------------------------------------------------------------------------------------------------

local function escalate(ctx, server, state, why)
  ctx:manual("have it repaired", {
    text = ("%s does not replicate, and %s: error %s, %s. Call database support; the run's journal has the "
      .. "state of its replication."):format(server.name, why, state.errno or "unknown", state.error or "no text"),
    answer = "repaired",
    hook = "ark.support.repair_replication",
    args = { server = server.name, state = state },
    done = function()
      local both, seen = database_steps.threads(server.look())
      return both, seen
    end,
    timeout = settings.times.catch_up,
  })
end

local PARALLEL = "parallel mode"

local function is_same(state, earlier)
  return earlier ~= nil and state.errno == earlier.errno and state.log == earlier.log
    and state.position == earlier.position
end

-- The coordinator of MySQL 5.7 leaves the row out of its error, and its workers report it only with the performance
-- schema. A single thread names it. Returns what that thread has reported last; nil in a plan.
local function error_of_one_thread(ctx, server, state)
  local is_stuck_there = ctx:fact("the row is not named", function()
    return is_same(server.look().replication or {}, state)
  end, { if_unrecorded = false })
  if not is_stuck_there then return state.error end
  return ctx:group("find the row", function() return apply_on_one_thread(ctx, server).seen end)
end

-- Repairs what stopped the applier. Returns {goes_on, table}: whether to look again, and the table with a replaced row.
-- A plan has repaired nothing, so the same would follow again.
local function repair(ctx, server, partner, state, why_not)
  local refused = state.errno == 1062 and partner and refused_row.parse(state.error or "")
  if refused == nil and partner and not why_not and (state.error or ""):find("^Coordinator stopped") then
    local text = error_of_one_thread(ctx, server, state)
    refused = text and refused_row.parse(text)
    if not refused and text ~= state.error then return { goes_on = text ~= nil } end
  end
  local rows
  if refused and not why_not then
    refused.log = refused.log or state.log
    rows = ctx:fact("the refused row", function()
      local found = refused_row.compare(server, partner, refused)
      if found then found.mode, found.is_writable = replacing_mode(server), server.look().role == "RW" end
      return found or {}
    end)
  end
  local saved = rows and rows.here and ctx:fact("tables to save", function()
    -- The run of an earlier release may have applied the transaction already.
    if has_applied(server.look().replication, refused.log, refused.position) then return { tables = {} } end
    return saved_tables.find(server, partner, state, refused)
  end, { if_unrecorded = { tables = {} } }) or {}
  why_not = why_not or saved.problem
  if saved.tables then
    if repair_duplicate(ctx, server, partner, refused, rows, saved.tables).seen == nil then return {} end
    return { goes_on = true, table = refused.table }
  elseif not why_not and (state.error or ""):find(PARALLEL, 1, true) then
    return { goes_on = apply_on_one_thread(ctx, server).seen ~= nil }
  end
  escalate(ctx, server, state, why_not or "the guide has no repair for that")
  return {}
end

-- Why a server is not in sync within a short time; false: it is.
local function delay_of(server)
  local _, replication = patience.look(site.times.in_sync, function()
    local now = server.look().replication or {}
    return is_stuck(now) or now.lag == 0, now
  end)
  if is_stuck(replication) then return ("has stopped at error %d"):format(replication.errno) end
  return replication.lag ~= 0 and ("is %s s behind"):format(replication.lag or "unknown")
end

--- Makes a server replicate from its partner. `partner`: the other server; nil if it is dead. `on_delay`: optional,
--- called as on_delay(why) before a repair or a long wait, and perhaps more than once.
function M.restore(ctx, server, partner, on_delay)
  local tables, earlier = {}, nil
  for round = 1, settings.replication_repairs + 1 do
    local result = {}
    ctx:group(("replication of %s, %d"):format(server.name, round), function()
      start(ctx, server, partner)
      local delay = on_delay and not ctx.planning
        and ctx:fact("delay", function() return delay_of(server) end, { if_unrecorded = false })
      if delay then on_delay(delay) end
      if partner and not ctx.planning then catch_up(ctx, server, partner) end
      local state = ctx:fact("state", function() return server.look().replication or {} end)
      -- An error also ends the wait, so a plan would list a broken replica as caught up.
      if partner and ctx.planning and not is_stuck(state) then catch_up(ctx, server, partner) end
      if not is_stuck(state) then return end
      if on_delay then on_delay(("has stopped at error %d"):format(state.errno)) end
      local why_not = is_same(state, earlier) and "it stopped at the same position again after its repair"
        or round > settings.replication_repairs and ("it stopped again after %d repairs"):format(round - 1) or nil
      earlier = state
      result = repair(ctx, server, partner, state, why_not)
    end)
    if result.table and not tables[result.table] then
      tables[result.table] = true
      tables[#tables + 1] = result.table
    end
    if not result.goes_on then break end
  end
  for _, name in ipairs(tables) do
    ctx:group(("%s in %s"):format(name, server.name), function() compare_table(ctx, server, partner, name) end)
  end
end

return M
