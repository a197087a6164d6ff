-- Steps that make a server replicate from its source again, for all libraries. They use positions of the binary log, so
-- they also serve MySQL 5.6 and pairs that replicate in both directions. Two errors are repaired, with settings that
-- are put back whatever happens. No row is overwritten without a copy and the consent of a person.
-- Journals have the names of these steps.
local applier = require "shared.replication.applier"
local ops = require "ops"
local saved_tables = require "shared.replication.saved_tables"
local states = require "shared.replication.state"
local has_applied, is_stuck, error_of = states.has_applied, states.is_stuck, states.error_of

local M = {}

---@class shared.ReplicaServer  What changes something may be called twice
---@field name string
---@field host string|false|nil  for step hooks
---@field look fun(): table  {server_runs, error, role, replication}; `role`: "RW" or "RO"; `replication`: see state.of
---@field query fun(sql: string, timeout: any?): any  rows; each has `columns`
---@field start fun()  both threads
---@field stop fun()
---@field set fun(name: string, value: any)  a global variable
---@field start_until fun(log: string, position: integer)
---@field close_gaps fun()  applies what MySQL's parallel workers have left out
---@field run_unlogged fun(statements: string[])  in one session, without the binary log
---@field log_status string?  its statement in place of SHOW MASTER STATUS

---@class shared.RepairPolicy  What differs between the libraries
---@field times table<"start"|"catch_up"|"in_sync"|"compare", any>
---@field repairs integer  the most repairs in one run
---@field workers integer?  the parallel workers while it applies on one thread; default: 0
---@field saved_tables {schema: string, most: string, setting: string}  `setting`: the name of `most`, for a message
---@field rows table  parse, compare and checksum of shared.replication.refused_row
---@field poll function  shared.patience.look
---@field threads fun(side: table): boolean, string  whether both threads run
---@field require_source fun(ctx: any, server: any, side: table, partner: any)?
---@field while_saving fun(ctx: any, server: any, save: function)?  lets the copies be written
---@field compares_all boolean?  true: compare all saved tables afterwards, not only that of the refused row
---@field asks_first boolean?  true: no start precedes the question about a duplicate key whose row still exists
---@field unequal fun(ctx: any, server: any, partner: any, name: string)  a table is not verified as equal
---@field escalate fun(ctx: any, server: any, state: table, why: string?)  no repair; `why` is nil if none is known

-- Starting ------------------------------------------------------------------------------------------------------------

-- Whether a start would only meet the same duplicate key. It would still count as a change, so a run that then waits
-- for its answer would keep the locks of the servers.
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param partner any
---@param replication table?
---@return boolean
local function has_conflict(policy, server, partner, replication)
  if not (policy.asks_first and partner and replication and replication.io) then return false end
  local refused = replication.errno == 1062 and policy.rows.parse(states.exact_error(replication) or "")
  return refused and policy.rows.compare(server, partner, refused) ~= nil or false
end

-- Starts the threads until both run, or one stops with an error. `partner`: nil if it is dead, so that the receiver
-- finds nobody.
---@param ctx any
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param partner any
local function start(ctx, policy, server, partner)
  local is_started, alone = false, partner == nil
  ctx:step("replicate in " .. server.name, {
    host = server.host, title = "start replication in " .. server.name .. ", if it is stopped",
    trust_done = true,
    done = function()
      local side = server.look()
      if not side.server_runs then return false, side.error or "its server does not run" end
      if partner and policy.require_source then policy.require_source(ctx, server, side, partner) end
      local both, seen = policy.threads(side)
      local replication = side.replication
      if both or alone and replication and replication.sql then return true, seen end
      -- An error of before may have passed.
      local has_tried = is_started or has_conflict(policy, server, partner, replication)
      return has_tried and is_stuck(replication), seen
    end,
    run = function()
      server.start()
      is_started = true
    end,
    timeout = policy.times.start,
  })
end

-- Waits until it has applied what its partner had written, or stops with an error. One that is far behind goes on
-- alone.
---@param ctx any
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param partner any
local function catch_up(ctx, policy, server, partner)
  local goal
  local _, late = ctx:try("catch up", function()
    ctx:wait(server.name .. " has caught up", function()
      local replication = server.look().replication
      if not replication then return true, "it does not replicate" end
      if is_stuck(replication) then return true, "no: replication stopped with " .. error_of(replication) end
      goal = goal or partner.query(partner.log_status or "SHOW MASTER STATUS")[1] or {}
      return replication.lag == 0 and (not goal.File or has_applied(replication, goal.File, tonumber(goal.Position))),
        (replication.lag or "unknown") .. " s behind"
    end, { title = server.name .. " is in sync", timeout = policy.times.catch_up, recheck = false,
      host = server.host })
  end, { "procedure.goal" })
  if late then ctx:log(("%s replicates, and is still behind: %s"):format(server.name, late.message)) end
end

-- Duplicate keys ------------------------------------------------------------------------------------------------------

---@param ctx any
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param partner any
---@param refused table
---@param rows table
---@param tables shared.SavedTable[]
---@return table
local function repair_duplicate(ctx, policy, server, partner, refused, rows, tables)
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
    ctx:fail(("%s does not replicate, because you chose to keep the conflicting row in %s"):format(server.name,
      refused.table))
  end
  local function save() saved_tables.save(ctx, server, tables, policy.saved_tables.schema) end
  if policy.while_saving then policy.while_saving(ctx, server, save) else save() end
  local result = applier.replace_row(ctx, policy, server, refused, rows.mode)
  if tables[1] then
    ctx:log(("%s keeps its rows of before the repair: %s. Drop the copies when you no longer need them"):format(
      server.name, saved_tables.text(tables)))
  end
  return result
end

-- The two sides had other data for a key, so more of the table may differ. Only a table that nobody writes to can be
-- seen to be equal.
---@param ctx any
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param partner any
---@param name string
local function compare_table(ctx, policy, server, partner, name)
  local is_equal = ctx:fact("equal tables", function()
    local seconds, refused = ops.seconds(policy.times.compare), { table = name }
    return (ops.try(function()
      return (policy.poll(seconds, function()
        return policy.rows.checksum(server, refused) == policy.rows.checksum(partner, refused)
      end))
    end, { "docker.timeout", "mysql.timeout" })) or false
  end)
  if is_equal then
    ctx:log(("%s is equal on both servers"):format(name))
    return
  end
  policy.unequal(ctx, server, partner, name)
end

-- All of it -----------------------------------------------------------------------------------------------------------

local PARALLEL = "parallel mode"

---@param state table
---@param earlier table?
---@return boolean
local function is_same(state, earlier)
  return earlier ~= nil and state.errno == earlier.errno and state.log == earlier.log
    and state.position == earlier.position
end

-- The coordinator of MySQL 5.7 leaves the row out of its error, and its workers report it only with the performance
-- schema. A single thread names it. Returns what that thread has reported last; nil in a plan.
---@param ctx any
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param state table
---@return string?
local function error_of_one_thread(ctx, policy, server, state)
  local is_stuck_there = ctx:fact("the row is not named", function()
    return is_same(server.look().replication or {}, state)
  end, { if_unrecorded = false })
  if not is_stuck_there then return state.error end
  return ctx:group("find the row", function() return applier.apply_on_one_thread(ctx, policy, server).seen end)
end

-- The key of the refused row may look like a secret, and is then masked in the recorded error. Returns nil if the
-- server no longer reports that error.
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param state table
---@param refused table
---@return table?
local function with_exact_key(policy, server, state, refused)
  if not (refused.entry or ""):find("***", 1, true) then return refused end
  local now = server.look().replication or {}
  return is_same(now, state) and policy.rows.parse(states.exact_error(now) or "") or nil
end

-- Repairs what stopped the applier. Returns {goes_on, tables}: whether to look again, and the tables to compare.
-- A plan has repaired nothing, so the same would follow again.
---@param ctx any
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param partner any
---@param state table
---@param why_not string?
---@return table
local function repair(ctx, policy, server, partner, state, why_not)
  ---@type any
  local refused = state.errno == 1062 and partner and policy.rows.parse(state.error or "")
  if refused == nil and partner and not why_not and (state.error or ""):find("^Coordinator stopped") then
    local text = error_of_one_thread(ctx, policy, server, state)
    refused = text and policy.rows.parse(text)
    if not refused and text ~= state.error then return { goes_on = text ~= nil } end
  end
  local rows
  if refused and not why_not then
    refused.log = refused.log or state.log
    rows = ctx:fact("the refused row", function()
      local exact = with_exact_key(policy, server, state, refused)
      local found = exact and policy.rows.compare(server, partner, exact)
      if found then found.mode, found.is_writable = applier.replacing_mode(server), server.look().role == "RW" end
      return found or {}
    end)
  end
  local saved = rows and rows.here and ctx:fact("tables to save", function()
    -- The transaction may have been applied since the run recorded the row.
    if refused.position > 0 and has_applied(server.look().replication, refused.log, refused.position) then
      return { tables = {} }
    end
    return saved_tables.find(server, partner, state, refused, policy)
  end, { if_unrecorded = { tables = {} } }) or {}
  why_not = why_not or saved.problem
  if saved.tables then
    -- MariaDB 11.4 and later write the position 0 into the events of a transaction.
    if refused.position == 0 then refused.log, refused.position = saved.log, saved.position end
    if repair_duplicate(ctx, policy, server, partner, refused, rows, saved.tables).seen == nil then return {} end
    local names = { refused.table }
    for _, one in ipairs(policy.compares_all and saved.tables or {}) do names[#names + 1] = one.table end
    return { goes_on = true, tables = names }
  elseif not why_not and (state.error or ""):find(PARALLEL, 1, true) then
    return { goes_on = applier.apply_on_one_thread(ctx, policy, server).seen ~= nil }
  end
  policy.escalate(ctx, server, state, why_not)
  return {}
end

-- Why a server is not in sync within a short time; false: it is.
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@return string|false
local function delay_of(policy, server)
  local _, replication = policy.poll(policy.times.in_sync, function()
    local now = server.look().replication or {}
    return is_stuck(now) or now.lag == 0, now
  end)
  if is_stuck(replication) then return ("has stopped at error %d"):format(replication.errno) end
  return replication.lag ~= 0 and ("is %s s behind"):format(replication.lag or "unknown")
end

--- Makes a server replicate from its partner. `partner`: the other server; nil if it is dead. `on_delay`: optional,
--- called as on_delay(why) before a repair or a long wait, and perhaps more than once.
---@param ctx any
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param partner any
---@param on_delay function?
function M.restore(ctx, policy, server, partner, on_delay)
  local tables, earlier = {}, nil
  for round = 1, policy.repairs + 1 do
    local result = {}
    ctx:group(("replication of %s, %d"):format(server.name, round), function()
      start(ctx, policy, server, partner)
      local delay = on_delay and not ctx.planning
        and ctx:fact("delay", function() return delay_of(policy, server) end, { if_unrecorded = false })
      if on_delay and delay then on_delay(delay) end
      if partner and not ctx.planning then catch_up(ctx, policy, server, partner) end
      local state = ctx:fact("state", function() return server.look().replication or {} end)
      -- An error also ends the wait, so a plan would list a broken replica as caught up.
      if partner and ctx.planning and not is_stuck(state) then catch_up(ctx, policy, server, partner) end
      if not is_stuck(state) then return end
      if on_delay then on_delay(("has stopped at error %d"):format(state.errno)) end
      local why_not = is_same(state, earlier) and "it stopped at the same position again after its repair"
        or round > policy.repairs and ("it stopped again after %d repairs"):format(round - 1) or nil
      earlier = state
      result = repair(ctx, policy, server, partner, state, why_not)
    end)
    for _, name in ipairs(result.tables or {}) do
      if not tables[name] then tables[name], tables[#tables + 1] = true, name end
    end
    if not result.goes_on then break end
  end
  for _, name in ipairs(tables) do
    ctx:group(("%s in %s"):format(name, server.name), function()
      compare_table(ctx, policy, server, partner, name)
    end)
  end
end

return M
