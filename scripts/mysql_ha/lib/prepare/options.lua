-- The options of the supported shape, and which of them a server lacks. Pure functions of the facts.
local option_files, version = require "mysql_ha.lib.prepare.option_files", require "ops.version"

local options = {}

options.LOGS = { log_bin = "ON", log_replica_updates = "ON" }
options.STRICT = { gtid_strict_mode = "ON" }
options.GTIDS = { gtid_mode = "ON", enforce_gtid_consistency = "ON" }
--- The timeout is MySQL's longest one, 49 days.
options.LOSSLESS = { rpl_semi_sync_replica_enabled = "ON", rpl_semi_sync_source_wait_point = "AFTER_SYNC",
  rpl_semi_sync_source_timeout = "4294967295", rpl_semi_sync_source_wait_no_replica = "ON", sync_binlog = "1",
  innodb_flush_log_at_trx_commit = "1" }
--- Every server starts as a replica, whose applier would wait for replicas of its own.
options.LOSSLESS_BOOT = { rpl_semi_sync_source_enabled = "OFF" }

local DEFAULTS = { innodb_flush_log_at_trx_commit = "1", rpl_semi_sync_source_wait_no_replica = "ON",
  rpl_semi_sync_source_enabled = "OFF", rpl_semi_sync_replica_enabled = "OFF", rpl_semi_sync_source_timeout = "10000" }
local DEFAULTS_OF_MYSQL = { sync_binlog = "1", rpl_semi_sync_source_wait_point = "AFTER_SYNC" }
-- The limit of semi_sync.weakness. After a shorter timeout, a primary would soon acknowledge commits without a replica.
local NO_FALLBACK_MS = 3600 * 1000

---@param name string
---@param value string?
---@param wanted string
---@return boolean
local function suffices(name, value, wanted)
  if name == "rpl_semi_sync_source_timeout" then return (tonumber(value) or 0) >= NO_FALLBACK_MS end
  return option_files.equal(value, wanted)
end

--- Whether the names of a server's plugins have "source" and "replica". MySQL cannot load both kinds.
---@param setup mysql_ha.Setup
---@return boolean
local function has_new_names(setup)
  local loaded = setup.spellings.rpl_semi_sync_source_enabled or setup.spellings.rpl_semi_sync_replica_enabled
  if loaded then return loaded == option_files.canonical(loaded) end
  return not setup.is_mariadb and version.compare(setup.variables.version:match("^[%d.]*%d"), "8.0.26") >= 0
end

--- The server's own name of a variable, also before its plugin is loaded.
---@param setup mysql_ha.Setup
---@param name string
---@return string
function options.spelling(setup, name)
  local is_old = name:find("^rpl_semi_sync") and not has_new_names(setup)
  return setup.spellings[name] or is_old and (name:gsub("source", "master"):gsub("replica", "slave")) or name
end

--- The value that a plugin of MySQL has, or will have once it is loaded.
---@param setup mysql_ha.Setup
---@param name string
---@return string?
function options.value(setup, name)
  return setup.variables[name] or DEFAULTS[name] or DEFAULTS_OF_MYSQL[name]
end

--- Those of the options that the running server lacks.
---@param setup mysql_ha.Setup
---@param wanted table<string, string>
---@return table<string, string>
function options.not_running(setup, wanted)
  local found = {}
  for name, value in pairs(wanted) do
    if not suffices(name, options.value(setup, name), value) then found[name] = value end
  end
  return found
end

--- Those that it would lack after a restart. If its files are unknown, it is taken to start as it runs.
---@param setup mysql_ha.Setup
---@param wanted table<string, string>
---@return table<string, string>
function options.not_stored(setup, wanted)
  local found = {}
  for name, value in pairs(wanted) do
    local stored = (setup.persisted or {})[name] or setup.files and setup.files.values[name]
    -- Only an option or a default can have switched these on.
    if not stored and (options.LOGS[name] or not setup.files) then stored = setup.variables[name] end
    stored = stored or DEFAULTS[name] or not setup.is_mariadb and DEFAULTS_OF_MYSQL[name] or nil
    if not suffices(name, stored, value) then found[name] = value end
  end
  return found
end

--- What a server needs to start read-only; empty: it does.
---@param setup mysql_ha.Setup
---@return table<string, string>
function options.for_boot(setup)
  local values, persisted = setup.files and setup.files.values or {}, setup.persisted or {}
  local is_configured = option_files.equal(values.read_only, "ON") or option_files.equal(values.super_read_only, "ON")
  if is_configured and not option_files.equal(persisted.read_only, "OFF") then return {} end
  return { read_only = "ON", super_read_only = not setup.is_mariadb and "ON" or nil }
end

--- Whether the facts show that a server would start writable.
---@param setup mysql_ha.Setup
---@return boolean
function options.starts_writable(setup)
  return setup.files ~= nil and next(options.for_boot(setup)) ~= nil
    or option_files.equal((setup.persisted or {}).read_only, "OFF")
end

--- Options as a file has them. A new binary log gets the format and the expiry of the primary's: one in another format
--- can stop the applier, and one without an expiry fills the disk.
---@param setup mysql_ha.Setup
---@param wanted table<string, string>
---@param primary mysql_ha.Setup
---@return table<string, string>
function options.for_file(setup, wanted, primary)
  local found = {}
  for name, value in pairs(wanted) do
    -- MySQL does not start with an option of a plugin that it has not loaded, as during its initialization.
    local prefix = not setup.is_mariadb and name:find("^rpl_semi_sync") and "loose_" or ""
    found[prefix .. options.spelling(setup, name)] = name == "log_bin" and "mysql-bin" or value
  end
  if wanted.log_bin and setup.variables.log_bin ~= "ON" then
    local expiry = setup.variables.binlog_expire_logs_seconds and "binlog_expire_logs_seconds" or "expire_logs_days"
    for _, name in ipairs { "binlog_format", expiry } do
      if primary.variables[name] ~= setup.variables[name] then found[name] = primary.variables[name] end
    end
  end
  return found
end

--- The statements that load the plugins for semi-sync, which MariaDB has built in; nil: they are loaded.
---@param setup mysql_ha.Setup
---@return mysql_ha.Statements?
function options.plugins(setup)
  local found = { server = setup.name, title = "install the plugins for semi-sync", run = {}, undo = {} }
  for _, side in ipairs { "source", "replica" } do
    local variable = ("rpl_semi_sync_%s_enabled"):format(side)
    if not setup.variables[variable] then
      local word = options.spelling(setup, variable):match("^rpl_semi_sync_(%l+)")
      table.insert(found.run, ("INSTALL PLUGIN rpl_semi_sync_%s SONAME 'semisync_%s.so'"):format(word, word))
      table.insert(found.undo, "UNINSTALL PLUGIN rpl_semi_sync_" .. word)
    end
  end
  return found.run[1] and found or nil
end

return options
