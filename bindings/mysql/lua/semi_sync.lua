-- The state of semi-synchronous replication.
local native = ...

local replication = native.internal("mysql/replication")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")

module.record("SemiSync", "Semi-synchronous replication of a server, as a primary and as a replica", {
  { "primary_enabled", "boolean", "it is configured to wait for replicas at a commit", required = true },
  { "primary_active", "boolean", "it waits now; false also after a fallback to asynchronous", required = true },
  { "replicas", "integer", "number of connected replicas that acknowledge" },
  { "required", "integer", "number of acknowledgements that a commit waits for" },
  { "wait_point", "string", "AFTER_SYNC: before other sessions see the transaction; or AFTER_COMMIT" },
  { "timeout", "number", "how long a commit waits before the fallback, in seconds" },
  { "waits_without_replicas", "boolean", "false: it falls back as soon as too few replicas are connected" },
  { "fallbacks", "integer", "number of fallbacks since the start" },
  { "unacknowledged", "integer", "number of commits without an acknowledgement since the start" },
  { "replica_enabled", "boolean", "it is configured to acknowledge", required = true },
  { "replica_active", "boolean", "its I/O thread acknowledges", required = true },
})

---@param db table
---@param options table
---@return table? SemiSync nil: the server has no plugin for it
return function(db, options)
  local values = {}
  for _, kind in ipairs { "VARIABLES", "STATUS" } do
    for _, row in ipairs(replication.check(db, "SHOW GLOBAL " .. kind .. " LIKE 'rpl_semi_sync%'", options) or {}) do
      -- The plugins of MySQL 8.0.26 and later say source and replica.
      local name = row.Variable_name:lower():gsub("^rpl_semi_sync_", "")
      values[name:gsub("master", "source"):gsub("slave", "replica")] = row.Value
    end
  end
  if not next(values) then return nil end
  local state = { primary_enabled = values.source_enabled == "ON", primary_active = values.source_status == "ON",
    replica_enabled = values.replica_enabled == "ON", replica_active = values.replica_status == "ON" }
  if values.source_enabled then
    state.replicas = tonumber(values.source_clients)
    state.required = tonumber(values.source_wait_for_replica_count) or 1
    state.wait_point, state.timeout = values.source_wait_point or "AFTER_COMMIT", tonumber(values.source_timeout) / 1000
    state.waits_without_replicas = values.source_wait_no_replica == "ON"
    state.fallbacks, state.unacknowledged = tonumber(values.source_no_times), tonumber(values.source_no_tx)
  end
  return state
end
