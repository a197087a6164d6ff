-- Steps that run the applier with other settings for a while.
local states = require "shared.replication.state"
local has_applied, is_stuck, error_of = states.has_applied, states.is_stuck, states.error_of

local M = {}

-- Settings ------------------------------------------------------------------------------------------------------------

-- By server: MariaDB, MySQL, newer MySQL. Some know more than one.
local MARIADB_WORKERS = "slave_parallel_threads"
local WORKERS = { MARIADB_WORKERS, "slave_parallel_workers", "replica_parallel_workers" }
local MODES = { "slave_exec_mode", "replica_exec_mode" }

-- The first of these variables that the server has: {name, value}.
---@param server shared.ReplicaServer
---@param names string[]
---@return table
local function setting(server, names)
  local values = {}
  for _, row in ipairs(server.query("SHOW GLOBAL VARIABLES")) do values[row.Variable_name] = row.Value end
  for _, name in ipairs(names) do
    if values[name] then return { name = name, value = values[name] } end
  end
  error(("%s has none of the variables %s"):format(server.name, table.concat(names, ", ")), 0)
end

-- Another mode than STRICT hides conflicts, and may be left over from a repair that was given up.
---@param ctx any
---@param server shared.ReplicaServer
---@param mode any
---@return string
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
---@param ctx any
---@param server shared.ReplicaServer
---@param body function
---@return any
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
---@param ctx any
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@return table
function M.apply_on_one_thread(ctx, policy, server)
  return with_settings(ctx, server, function(before)
    -- Threads that stopped have left out changes between others. Fewer threads would not know which.
    if before.workers.name ~= MARIADB_WORKERS then
      ctx:step("close the gaps in " .. server.name, {
        host = server.host, title = "close the gaps of parallel replication in " .. server.name,
        run = function()
          server.stop()
          server.close_gaps()
        end,
        -- It stops by itself behind the last gap.
        verify = function()
          local replication = server.look().replication
          return replication ~= nil and not replication.sql, "its applier"
        end,
        timeout = policy.times.catch_up,
      })
    end
    local is_started = false
    return ctx:step("apply on one thread in " .. server.name, {
      host = server.host, title = "replicate on one thread in " .. server.name,
      trust_done = true,
      done = function()
        local replication = server.look().replication or {}
        if is_stuck(replication) then return is_started, error_of(replication) end
        return replication.sql == true and replication.lag == 0, (replication.lag or "unknown") .. " s behind"
      end,
      run = function()
        server.stop()
        server.set(before.workers.name, policy.workers or 0)
        server.start()
        is_started = true
      end,
      timeout = policy.times.catch_up,
    })
  end)
end

-- The mode in which the partner's row replaces the one that is there: AliSQL has its own.
---@param server shared.ReplicaServer
---@return string
function M.replacing_mode(server)
  for _, row in ipairs(server.query("SHOW GLOBAL VARIABLES LIKE 'version%'")) do
    if row.Value:lower():find("alisql", 1, true) then return "SMART" end
  end
  return "IDEMPOTENT"
end

-- Applies the transaction with the refused row, and no other, in that mode.
---@param ctx any
---@param policy shared.RepairPolicy
---@param server shared.ReplicaServer
---@param refused table
---@param mode any
---@return table
function M.replace_row(ctx, policy, server, refused, mode)
  return with_settings(ctx, server, function(before)
    local is_started = false
    return ctx:step(("apply the event at %s:%d in %s"):format(refused.log, refused.position, server.name), {
      host = server.host,
      title = ("apply %s:%d in %s as IDEMPOTENT"):format(refused.log, refused.position, server.name),
      irreversible = "the conflicting rows in " .. server.name .. " are overwritten", needs_no_undo = true,
      trust_done = true,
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
      timeout = policy.times.catch_up,
    })
  end)
end

return M
