-- Reads the facts for prepare/decision.lua. It changes nothing, and the result has no secret.
local keepalived, list, machine = require "keepalived", require "ops.list", require "local"
local mysql, ops = require "mysql", require "ops"
local bypass, clients = require "mysql_ha.lib.checks.bypass", require "mysql_ha.lib.clients"
local decision, evidence = require "mysql_ha.lib.decision", require "mysql_ha.lib.evidence"
local grants, library = require "mysql_ha.lib.checks.grants", require "mysql_ha.library"
local login_failure = require "mysql_ha.lib.checks.login_failure"
local memory_tables = require "mysql_ha.lib.checks.memory_tables"
local option_files, privileges = require "mysql_ha.lib.prepare.option_files", require "mysql_ha.lib.checks.privileges"
local readers, readiness = require "mysql_ha.lib.readers", require "mysql_ha.lib.checks.readiness"
local shape = require "mysql_ha.lib.checks.shape"
local settings, timeouts = library.settings, require "mysql_ha.lib.checks.timeouts"

---@class mysql_ha.Site
---@field cluster mysql_ha.Facts
---@field servers mysql_ha.Setup[]  in the order of the members; empty unless all are up
---@field moves_clients boolean  the site has keepalived, or the hook
---@field login_failure string?  a replica's source refuses the replication account of the settings
---@field successor string?  if the primary lacks log_slave_updates: the replica that could take over now
---@field no_switchover string?  why none could

---@class mysql_ha.Setup  One server. After an `obstacle`, the other fields are missing.
---@field name string
---@field obstacle string?  it cannot be operated, or opshost's account lacks privileges
---@field is_mariadb boolean
---@field variables table<string, string>  by the names of option_files.canonical
---@field spellings table<string, string>  the server's own name for each
---@field persisted table<string, string>?  what SET PERSIST has stored; nil: the server has no such statement
---@field files mysql_ha.Options?  nil: unknown
---@field why_no_files string?
---@field can_restart boolean
---@field by_position boolean  it replicates by file and position
---@field pace mysql_ha.Pace?  of its channel; only read for --replica-timeout
---@field unknown_gtids string?  its source has them, and it has passed them without recording them
---@field ip string  from which it connects to the others
---@field aliases string[]  the names by which they may know it
---@field accounts { host: string, replicates: boolean }[]  those of the replication user
---@field requires_tls boolean  one of these has REQUIRE
---@field has_account boolean  the account of --account exists
---@field administers boolean  opshost's account may create accounts and schemas
---@field least string[]  the privileges for opshost's account
---@field bypassing string[]  accounts of applications that can write in spite of read_only
---@field grantees string[]  the accounts and roles that give them that privilege
---@field shares_grantee boolean?  opshost's own account has the privilege only from one of these
---@field readers string[]?  those of its binary log that are not in the group; nil: unknown
---@field memory string[]  its MEMORY tables
---@field preempting { name: string, is_primary: boolean, preempts: boolean }[]  instances of keepalived

local facts = {}

local VARIABLES = { "version", "log_bin", "log_replica_updates", "gtid_mode", "enforce_gtid_consistency",
  "gtid_strict_mode", "super_read_only", "sync_binlog", "innodb_flush_log_at_trx_commit", "binlog_format",
  "binlog_expire_logs_seconds", "expire_logs_days", "skip_name_resolve", "read_only", "event_scheduler",
  timeouts.VARIABLE }

---@param key string
---@return boolean
local function is_relevant(key) return list.contains(VARIABLES, key) or key:find("^rpl_semi_sync") ~= nil end

---@param setup table
---@param all table<string, string>
local function add_variables(setup, all)
  setup.variables, setup.spellings = {}, {}
  for name, value in pairs(all) do
    local key = option_files.canonical(name)
    -- MySQL 8 has some variables under both names.
    if is_relevant(key) and (name == key or not all[key]) then
      setup.variables[key], setup.spellings[key] = value, name
    end
  end
end

---@param server mysql_ha.Server
---@return table<string, string>?
local function persisted(server)
  if server:is_mariadb() or server.version:find("^5%.") then return nil end
  local values = {}
  for _, row in ipairs(server.db:query("SELECT VARIABLE_NAME AS name, VARIABLE_VALUE AS value FROM "
    .. "performance_schema.persisted_variables")) do
    local key = option_files.canonical(row.name)
    if is_relevant(key) then values[key] = row.value end
  end
  return values
end

--- Accounts are matched by address, unless the server resolves names.
---@param address string
---@return string
local function ip_of(address)
  if address:find("^[%d.]+$") or address:find(":", 1, true) then return address end
  return machine.read({ "getent", "ahosts", address }, { accept = "any" }).stdout:match("^%S+") or address
end

---@param setup table
---@param server mysql_ha.Server
---@param account string?
local function add_accounts(setup, server, account)
  local all = grants.accounts(server)
  local named, user = grants.by_name(all), settings.replication.user
  setup.accounts = list.map(list.filter(all, function(one) return one.user == user and not one.is_role end),
    function(one)
      return { host = one.host, replicates = grants.giving(one.grants, "REPLICATION SLAVE", "*.*") ~= nil }
    end)
  setup.requires_tls = server.db:query("SELECT 1 FROM mysql.user WHERE User = ? AND ssl_type <> ''", { user })[1] ~= nil
  setup.has_account = named[account or ""] ~= nil
  setup.administers, setup.least = privileges.administers(server), privileges.least(server)
  setup.bypassing, setup.grantees = {}, {}
  if server:is_mariadb() then
    local others = list.filter(all, function(one) return one.name ~= account end)
    setup.bypassing, setup.grantees = bypass.holders(server, others)
    local own = named[server:value "CURRENT_USER()"]
    setup.shares_grantee = own and not grants.giving(list.filter(grants.effective(own, named), function(grant)
      return not list.contains(setup.grantees, (named[grant.grantee] or own).sql)
    end), "READ_ONLY ADMIN", "*.*")
  end
end

--- The GTIDs of a MySQL source that its replica does not receive, because it has begun after them. With GTIDs it would
--- request them, and apply them a second time.
---@param server mysql_ha.Server
---@param source mysql_ha.Server
---@return string
function facts.unknown_gtids(server, source)
  local executed, unknown = source:executed(), ""
  ops.try(function()
    return ops.wait_until(function()
      unknown = mysql.gtid_subtract(executed, server.db:gtids().received)
      return unknown == ""
    end, { timeout = settings.times.attach, every = "100ms" })
  end, { "wait.timeout" })
  return unknown
end

--- The instances that would take the address back, by the configuration or in the running daemon.
---@param server mysql_ha.Server
---@return { name: string, is_primary: boolean, preempts: boolean }[]
function facts.preempting(server)
  local node, found, running = keepalived.node(server:host()), {}, {}
  for _, instance in ipairs(node:status().instances) do running[instance.name] = instance.preempt end
  for _, instance in ipairs(node:conf().instances) do
    if instance.preempt or instance.initial == "primary" or running[instance.name] then
      found[#found + 1] = { name = instance.name, is_primary = instance.initial == "primary",
        preempts = instance.preempt }
    end
  end
  return found
end

--- The names of the readers of a server's binary log that are not in the group; nil: unknown.
---@param group mysql_ha.Group
---@param survey table
---@param name string
---@return string[]?
function facts.readers(group, survey, name)
  local member = survey.by_name[name]
  local unlisted, hosts = readers.unlisted(group, survey, member), readers.clients(group:get(name).db)
  if not unlisted or not hosts then return nil end
  -- mysqlbinlog and some tools that capture changes do not register.
  local replicas = list.filter(survey.members, function(other) return other.source == name end)
  if unlisted[1] or #hosts <= #replicas then return list.map(unlisted, readers.name) end
  return { ("%d of the connections from %s"):format(#hosts - #replicas, table.concat(hosts, ", ")) }
end

---@param group mysql_ha.Group
---@param survey table
---@param member mysql_ha.Member
---@param request mysql_ha.Preparation
---@return mysql_ha.Setup
local function read_server(group, survey, member, request)
  local server, seen = group:get(member.name), survey.by_name[member.name]
  local all = server.db:variables()
  local setup = { name = server.name, is_mariadb = server:is_mariadb(), obstacle = shape.obstacle(all, seen.replicas) }
  local suffice, lacking = privileges.suffice(server, privileges.ALL)
  setup.obstacle = setup.obstacle or not suffice and lacking or member.unread
  if setup.obstacle then return setup end
  add_variables(setup, all)
  add_accounts(setup, server, request.account)
  setup.persisted, setup.can_restart = persisted(server), server.runner ~= nil
  setup.files, setup.why_no_files = option_files.read(server, request.replica_timeout ~= nil)
  setup.pace = request.replica_timeout and timeouts.pace(server)
  setup.ip, setup.aliases = ip_of(server.address), { server.address, server.name, seen.hostname }
  setup.by_position = seen.status ~= nil and not seen.status.uses_gtid
  if setup.by_position and all.gtid_mode == "ON" and seen.is_source_known and seen.status.io == "running" then
    local unknown = facts.unknown_gtids(server, group:get(seen.source))
    setup.unknown_gtids = unknown ~= "" and unknown or nil
  end
  setup.readers, setup.memory = facts.readers(group, survey, server.name), memory_tables.names(server)
  setup.preempting = settings.keepalived and member.has_keepalived and facts.preempting(server) or {}
  return setup
end

---@param site mysql_ha.Site
---@param group mysql_ha.Group
---@param to string?
local function add_successor(site, group, to)
  local result = decision.decide(site.cluster, settings, { procedure = "switchover", to = to })
  local primary = list.filter(site.servers, function(setup) return setup.name == result.primary end)[1]
  if not primary or primary.obstacle or primary.variables.log_replica_updates == "ON" then return end
  if not result.action then
    site.no_switchover = result.refusal.text
    return
  end
  local can_move, seen = clients.can_move(group, group:get(result.action.new))
  site.no_switchover = readiness.problems(group, result.action)[1] or not can_move and seen or nil
  site.successor = not site.no_switchover and result.action.new or nil
end

---@param group mysql_ha.Group
---@param request mysql_ha.Preparation
---@return mysql_ha.Site
function facts.read(group, request)
  local survey = group:survey()
  local site = { cluster = evidence.read(group, nil, survey), servers = {},
    moves_clients = settings.keepalived or library:hook("mysql_ha.move_clients") ~= nil }
  local members = site.cluster.members
  if list.filter(members, function(member) return member.state ~= "up" end)[1] then return site end
  site.servers = list.map(ops.each(members, {}, function(member)
    return read_server(group, survey, member, request)
  end), function(result) return result.value end)
  if list.filter(site.servers, function(setup) return setup.obstacle end)[1] then return site end
  site.login_failure = login_failure(group, survey)
  add_successor(site, group, request.to)
  return site
end

return facts
