-- Three MySQL 8.4 servers with lossless semi-sync, for tests without servers. db1 is the primary. The model fails a
-- test as soon as two servers are writable, or a writable one lacks an acknowledged transaction.
local t, of_checks = require "ops.test", require "products.mysql_ha.model_of_checks"

local NAMES, UUID = { "db1", "db2", "db3" }, "00000000-0000-0000-0000-000000000001"

local function address(name) return "192.0.2." .. name:sub(3) end
local function uuid(own) return UUID:sub(1, -2) .. own.id end
local function gtids(count) return UUID .. ":1-" .. count end

local function status_of(model, own)
  if not own.source then return nil end
  local source = model[own.source]
  local is_lost = source.is_down and not source.is_heard
  return { channel = "", primary_host = address(own.source), primary_port = 3306, primary_server_id = source.id,
    primary_uuid = uuid(source), io = not own.receives and "stopped" or is_lost and "connecting" or "running",
    applier = own.applies and "running" or "stopped", lag = 0, delay = own.delay or 0, uses_gtid = true,
    filters = {}, io_error = own.io_error, applier_error = own.applier_error,
    received = { file = "bin.000001", position = 4 }, applied = { file = "bin.000001", position = 4 } }
end

local function acknowledging(model, name)
  local count = 0
  for _, other in ipairs(NAMES) do
    local replica = model[other]
    if replica.source == name and replica.receives and not replica.is_down then count = count + 1 end
  end
  return count
end

-- Replication takes no time, unless a thread is stopped or the test holds the applier.
local function replicate(model)
  for _ = 1, 2 do
    for _, name in ipairs(NAMES) do
      local own = model[name]
      local source = own.source and model[own.source]
      if source and own.receives and not source.is_down then own.received = math.max(own.received, source.executed) end
      if own.applies and not own.is_held then own.executed = own.received end
    end
  end
end

local function member_of(model, name)
  local own = model[name]
  if own.is_down then
    return { name = name, reachable = false,
      error = own.error or { code = "mysql.unreachable", message = "no connection" } }
  end
  return { name = name, reachable = true, version = own.version, server_id = own.id, server_uuid = uuid(own),
    writable = own.writable,
    replicas = { (status_of(model, own)) }, executed = gtids(own.executed), received = gtids(own.received),
    filters = {}, errant = "", error = false,
    semi_sync = { primary_enabled = own.source_enabled == "ON", primary_active = own.source_enabled == "ON",
      replicas = acknowledging(model, name), required = 1, wait_point = "AFTER_SYNC", timeout = 4294967,
      waits_without_replicas = true, replica_enabled = true, replica_active = own.source ~= nil } }
end

local function add_server(site, model, name)
  local own, db = model[name], site:at("mysql " .. name)
  local function on(method, answer)
    db:allow(method, function(...)
      if own.is_down then return t.error "mysql.unreachable" end
      replicate(model)
      return answer(...)
    end)
  end
  on("one", function(sql)
    if of_checks(sql, own) then return of_checks(sql, own)[1] end
    local values = { ["1"] = 1, ["VERSION()"] = own.version, ["@@server_id"] = tonumber(own.id),
      ["@@GLOBAL.read_only"] = own.writable and 0 or 1, ["@@GLOBAL.gtid_executed"] = gtids(own.executed),
      ["@@GLOBAL.event_scheduler"] = own.event_scheduler or "OFF", ["@@datadir"] = "/var/lib/mysql/",
      ["@@sync_binlog"] = 1, ["@@innodb_flush_log_at_trx_commit"] = 1 }
    return { value = sql:find("persisted_variables") and 0 or assert(values[sql:match("^SELECT (.*) AS value$")], sql) }
  end)
  on("query", function(sql)
    if of_checks(sql, own) then return of_checks(sql, own) end
    if own.on_databases and sql == "SHOW DATABASES" then own.on_databases() end
    if own.sessions and sql == "SHOW PROCESSLIST" then return own.sessions() end
    if own.purged and sql:find("gtid_purged") then return { { purged = gtids(own.purged) } } end
    local clients = acknowledging(model, name)
    local values = sql:find("VARIABLES LIKE") and { source_enabled = own.source_enabled, replica_enabled = "ON" }
      or sql:find("GLOBAL STATUS") and { source_status = own.source_enabled, source_clients = clients }
    local rows = {}
    for key, value in pairs(values or {}) do
      rows[#rows + 1] = { Variable_name = "rpl_semi_sync_" .. key, Value = tostring(value) }
    end
    return rows
  end)
  on("variables", function()
    return require("ops.table").merge({ version = own.version, log_bin = "ON", log_replica_updates = "ON",
      gtid_mode = "ON" }, own.variables or {})
  end)
  on("replica_status", function() return status_of(model, own) end)
  on("replica_channels", function() return { (status_of(model, own)) } end)
  on("replica_settings", function() return own.source and { tls = false } end)
  on("gtids", function() return { executed = gtids(own.executed), received = gtids(own.received) } end)
  on("set_global", function(variable, value) own[variable:gsub("^rpl_semi_sync_", "")] = value end)
  on("stop_replica", function() own.receives = false end)
  on("start_replica", function(options)
    own.applies, own.receives = true, own.receives or not (options and options.thread == "applier")
  end)
  on("apply_relay_log", function()
    own.applies, own.executed = true, own.received
    return {}
  end)
  on("wait_caught_up", function() return {} end)
  on("reset_replica", function() own.source, own.received = nil, own.executed end)
  on("replicate_from", function(primary)
    own.source, own.received, own.receives, own.applies = "db" .. primary.host:sub(-1), own.executed, true, true
  end)
  on("set_read_only", function(read_only)
    if not read_only and not own.writable then
      t.equal(model.writers(), {})
      t.truthy(own.executed >= model.acknowledged, name .. " having every acknowledged transaction")
      t.equal(own.source_enabled, "ON")
      own.executed, own.received = own.executed + 1, own.executed + 1  -- a client writes at once
      model.acknowledged = own.executed
    end
    own.writable = not read_only
  end)
end

return function(site)
  local model = { acknowledged = 10 }
  for i, name in ipairs(NAMES) do
    model[name] = { id = tostring(i), version = "8.4.2", writable = i == 1, source = i > 1 and "db1" or nil,
      source_enabled = i == 1 and "ON" or "OFF", executed = 10, received = 10, receives = true, applies = true }
    add_server(site, model, name)
    site:host(name):allow("read", { "true" }, {})
    -- No option file starts the event scheduler, and the server's log is empty.
    site:host(name):allow("read", t.like "^sh %-s .*opshost%-start%.cnf$", {})
    site:host(name):allow("read", t.like "^sh %-c kind=$1 name=$2 ", {})
    site:host(name):allow("read", t.like "echo keepalived", function()
      return { stdout = (model[name].is_down and "" or "runs\n") .. "disk 99999 4096 9 9 /var/lib/mysql\n" }
    end)
  end
  -- A primary that only seems dead counts until it is powered off.
  function model.writers()
    return require("ops.list").filter(NAMES, function(name) return model[name].writable end)
  end
  function model.roles()
    return { model.db1.source or "-", model.db2.source or "-", model.db3.source or "-", model.writers() }
  end
  function model.restart(name)
    local own = model[name]
    own.is_down, own.writable, own.source_enabled, own.received = false, false, "OFF", own.executed
  end
  site:host("local"):allow("run", t.like "^power%-off", function(argv)
    model[argv[2]].is_down, model[argv[2]].writable = true, false
    return {}
  end)
  site:at("mysql"):allow("topology", function(servers)
    replicate(model)
    local members, writable = {}, {}
    for _, name in ipairs(NAMES) do
      members[#members + 1] = servers[name] and member_of(model, name) or nil
      if servers[name] and members[#members].writable then writable[#writable + 1] = name end
    end
    return { members = members, writable = writable, problems = {} }
  end)
  return model
end
