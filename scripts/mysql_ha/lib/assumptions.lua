-- What the library assumes. The site of each check is a group. Servers that do not answer are left to "health".
local doctor, list = require "ops.doctor", require "ops.list"
local boot, findings = require "mysql_ha.lib.boot", require "mysql_ha.lib.findings"
local replication, semi_sync = require "mysql_ha.lib.replication", require "mysql_ha.lib.semi_sync"
local ops, promotion, writes = require "ops", require "mysql_ha.lib.promotion", require "mysql_ha.lib.writes"
local accounts, bypass = require "mysql_ha.lib.checks.accounts", require "mysql_ha.lib.checks.bypass"
local certificates, clients = require "mysql_ha.lib.checks.certificates", require "mysql_ha.lib.clients"
local events, login = require "mysql_ha.lib.events", require "mysql_ha.lib.login"
local memory_tables, privileges = require "mysql_ha.lib.checks.memory_tables", require "mysql_ha.lib.checks.privileges"
local catch_up, sessions = require "mysql_ha.lib.catch_up", require "mysql_ha.lib.sessions"
local option_files, shape = require "mysql_ha.lib.prepare.option_files", require "mysql_ha.lib.checks.shape"
local drift, drift_evidence = require "mysql_ha.lib.decision.drift", require "mysql_ha.lib.evidence.drift"
local settings = require("mysql_ha.library").settings
local login_failure = require "mysql_ha.lib.checks.login_failure"

---@param group mysql_ha.Group
---@return mysql_ha.Server[]
local function answering(group)
  local answers = ops.each(group.servers, {}, function(server) return (server:answers()) end)
  return list.map(list.filter(answers, function(one) return one.value end), function(one) return one.item end)
end

---@param group mysql_ha.Group
---@return table[]  members of a survey
local function members(group) return list.filter(group:survey().members, function(one) return one.reachable end) end

--- Makes the check of an assumption from one that compares a replica with the primary.
---@param compare fun(primary: mysql_ha.Server, replica: mysql_ha.Server): boolean, string
---@return fun(server: mysql_ha.Server, group: mysql_ha.Group): boolean?, string
local function against_primary(compare)
  return function(server, group)
    local writable = list.filter(answering(group), function(one) return one:is_writable() end)
    if #writable ~= 1 then return nil, "there is no single primary to compare with" end
    return compare(writable[1], server)
  end
end

---@param group mysql_ha.Group
---@return mysql_ha.Server[]
local function read_only(group) return list.filter(answering(group), function(one) return not one:is_writable() end) end

--- Makes a check unknown while the server would hide rows from opshost's account.
---@param check function
---@return function
local function if_visible(check)
  return function(server, group)
    if not privileges.suffice(server, { "switchover" }) then return nil, "opshost's account lacks privileges" end
    return check(server, group)
  end
end

--- The servers that verify certificates, or would as replicas, each with its settings.
---@param group mysql_ha.Group
---@return { server: mysql_ha.Server, channel: table }[]
local function verifying(group)
  local usual = replication.usual_settings(group)
  return list.filter(list.map(answering(group), function(server)
    return { server = server, channel = replication.settings(server) or usual }
  end), function(one) return certificates.are_verified(one.server, one.channel) end)
end

---@param server mysql_ha.Server
---@param group mysql_ha.Group
---@return boolean?
---@return string seen
local function has_accepted_certificate(server, group)
  for _, other in ipairs(verifying(group)) do
    if other.server ~= server then
      local is_accepted, seen = certificates.are_accepted(server, other.server, other.channel)
      if not is_accepted then return is_accepted, seen end
    end
  end
  return true, server.address
end

--- Adds the command that cures what a check finds.
---@param check function
---@param pattern string?  only to findings that match
---@return function
local function cured_by_prepare(check, pattern)
  return function(subject, group)
    local holds, seen = check(subject, group)
    local is_cured = holds == false and seen:find(pattern or "")
    return holds, is_cured and ("%s; run `%s`"):format(seen, group:command "prepare") or seen
  end
end

--- A primary needs log_slave_updates only once it is a replica. So it may hand over before the restart that loads the
--- option. Its log then lacks what it applies until that restart, which a delayed MariaDB could skip without an error.
---@param server mysql_ha.Server
---@param group mysql_ha.Group
---@return boolean
local function gets_updates_by_restart(server, group)
  local options = server:is_writable() and option_files.read(server)
  return options and option_files.equal(options.values.log_replica_updates, "ON")
    and not list.filter(members(group), function(one) return one.status and one.status.delay > 0 end)[1] or false
end

---@param server mysql_ha.Server
---@param group mysql_ha.Group
---@return boolean
---@return string seen
local function is_supported(server, group)
  local v = server.db:variables()
  local obstacle, lacking = shape.obstacle(v, server.db:replica_channels()), shape.lacking(v)
  if obstacle then return false, obstacle end
  if not lacking or lacking == shape.NO_UPDATES and gets_updates_by_restart(server, group) then
    return true, v.version
  end
  return false, ("%s; run `%s`"):format(lacking, group:command "prepare")
end

--- How to create the replication account. `prepare` needs a primary and all servers, so it is of no use in a failover.
---@param group mysql_ha.Group
---@return string
local function account_advice(group)
  local up = answering(group)
  if #read_only(group) == #up then
    return "without a primary, create or correct the account on each replica, after `SET sql_log_bin = 0` and, on "
      .. "MySQL, with super_read_only = OFF for that time"
  end
  if #up < #group.servers then return "create or correct the account on the primary, with REPLICATION SLAVE" end
  -- `prepare` changes no password. MySQL Shell's ReplicaSet generates passwords, and shows them to nobody.
  local is_used = list.filter(up, function(server)
    return server.db:query("SELECT 1 FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%' AND "
      .. "USER = ?", { settings.replication.user })[1] ~= nil
  end)[1]
  return (is_used and login_failure(group, group:survey()) and "a replica uses this account, so correct its password "
    .. "there. If that is unknown, name a new account there, and create it with `%s`"
    or "to create the account, run `%s`"):format(group:command "prepare")
end

return doctor.declare("mysql_ha", {
  { id = "supported", subjects = answering, check = is_supported,
    text = "Each server logs all transactions with GTIDs, and uses no Galera, Group Replication or named channel." },
  -- A replica ignores transactions that have its own server_id, so equal ids can lose data without an error.
  { id = "identity", text = "The servers are of one product, and their server_ids differ.",
    check = function(group)
      local servers, named = answering(group), {}
      for _, server in ipairs(servers) do
        local id = server:value "@@server_id"
        if named[id] then
          return false, ("%s and %s have the server_id %s; give a replica another one in its option file, and restart "
            .. "it"):format(named[id], server.name, id)
        end
        if server:is_mariadb() ~= servers[1]:is_mariadb() then return false, "MySQL and MariaDB are mixed" end
        named[id] = server.name
      end
      if #servers == 0 then return nil, "no server answers" end
      return true, #servers .. " servers"
    end },
  -- A missing privilege would stop a procedure halfway, for example after the old primary is fenced.
  { id = "privileges", text = "opshost's account can change the roles of the servers.", subjects = answering,
    check = function(server) return privileges.suffice(server, { "roles" }) end },
  { id = "switchover privileges", text = "It can also see and end sessions, move events, and read the accounts.",
    subjects = answering, check = function(server) return privileges.suffice(server, { "roles", "switchover" }) end },
  { id = "replay privileges", subjects = answering, check = function(server) return catch_up.is_possible(server) end,
    text = "It can also copy and apply the binary log of a failed primary, with the mysql client of this machine." },
  { id = "health", text = "One server is writable, and the others follow without errors, lag or errant transactions.",
    check = function(group)
      local found = findings.of(group, group:survey())
      return #found == 0, found[1] and table.concat(list.map(found, findings.sentence), "; ") or "no findings"
    end },
  -- A file and a position are valid on one source only, so they cannot be used to follow a new primary.
  { id = "gtid", text = "Each replica finds its position by GTID.", subjects = members,
    check = cured_by_prepare(function(member)
      local uses_gtid = not member.status or member.status.uses_gtid
      return uses_gtid, uses_gtid and "" or "it replicates by file and position"
    end) },
  { id = "restart", text = "No server waits for a restart that loads log_slave_updates.",
    subjects = function(group)
      return list.filter(answering(group), function(server)
        return shape.lacking(server.db:variables()) == shape.NO_UPDATES and gets_updates_by_restart(server, group)
      end)
    end,
    check = cured_by_prepare(function() return false, "only its option files have log_slave_updates" end) },
  -- A filter drops changes without an error. They are lost when a server that lacks them is promoted.
  { id = "filters", text = "No server filters the data of applications.", subjects = members,
    check = cured_by_prepare(function(member)
      return not promotion.filter_of(member), promotion.filter_of(member)
    end) },
  { id = "skipped errors", text = "No replica has skipped a replication error since its start.",
    subjects = function(group)
      return list.filter(members(group), function(one) return one.version ~= nil and not one.writable end)
    end,
    check = function(member, group)
      local damage = drift_evidence.damage(group:get(member.name), member.version)
      return not damage, damage and drift.with_cure(damage, group:command "verify") or "none is counted"
    end },
  -- Any server may become the primary. If it refuses the account, it has no replicas after its promotion.
  { id = "login", text = "The replication account can log in to each server.",
    subjects = function(group)
      return settings.replication.check_login and (group.candidate and { group.candidate } or answering(group)) or {}
    end,
    check = function(server, group)
      local replica = list.filter(answering(group), function(other) return other ~= server end)[1] or server
      local channel = replication.settings(replica) or replication.settings(server)
      local can, seen = login.can_log_in(server, replica, channel)
      return can, can and seen or ("%s. Check settings.mysql_ha.replication; %s"):format(seen, account_advice(group))
    end },
  { id = "long writes", text = "No write has been open for long.", subjects = answering,
    setting = "settings.mysql_ha.max_lag", check = writes.are_short },
  { id = "prepared", text = "No XA transaction stays prepared for long.", check = sessions.prepared_ones_end,
    subjects = function(group) return list.filter(answering(group), function(one) return one:is_writable() end) end },
  { id = "certificates", text = "Replicas that verify certificates accept that of each server. Needs openssl.",
    subjects = function(group) return verifying(group)[1] and answering(group) or {} end,
    check = has_accepted_certificate },
  { id = "accounts", text = "Each replica has the accounts of the applications, with their privileges on data.",
    subjects = read_only, check = if_visible(against_primary(accounts.are_on)) },
  { id = "events", text = "Each replica has the enabled events of the primary, and a scheduler that can start.",
    subjects = read_only, check = if_visible(against_primary(events.can_move)) },
  { id = "keepalived", text = "With `keepalived`, some replica has it, and the address can move to each that does.",
    subjects = function(group)
      local replicas = settings.keepalived and read_only(group) or {}
      local found = clients.with_keepalived(replicas)
      return found[1] and found or replicas
    end,
    check = cured_by_prepare(function(server, group) return clients.can_move(group, server) end, "nopreempt") },
  { id = "memory tables", text = "No server has MEMORY tables.", subjects = answering,
    check = function(server)
      local names = memory_tables.names(server)
      if #names == 0 and not memory_tables.are_visible(server) then
        return nil, "opshost's account does not see all tables; run on the primary: GRANT REFERENCES ON *.* TO "
          .. privileges.own_account(server)
      end
      return #names == 0, names[1] and ("a restart empties %s, which gives a replica an errant transaction; use ALTER "
        .. "TABLE ... ENGINE = InnoDB"):format(table.concat(names, ", ")) or "none"
    end },
  { id = "persisted", text = "No server has stored read_only = OFF with SET PERSIST.", subjects = answering,
    check = cured_by_prepare(function(server)
      local is_stored = boot.persists_writable(server)
      return not is_stored, is_stored and "it would start writable, and needs RESET PERSIST read_only" or ""
    end) },
  { id = "boot", text = "Each server starts read-only. The check needs ssh.",
    check = cured_by_prepare(boot.is_read_only),
    subjects = function(group) return list.filter(group.servers, function(one) return one.runner ~= nil end) end },
  { id = "bypass", text = "Only administrators have accounts that bypass read_only.", subjects = answering,
    check = function(server, group)
      local holds, seen = bypass.only_administrators(server)
      return holds, holds and seen or ("%s. `%s` can do that"):format(seen, group:command "prepare")
    end },
  { id = "routines", text = "No procedure that may write runs as an account that bypasses read_only.",
    subjects = answering, check = function(server) return bypass.no_routines(server) end },
  { id = "lossless",
    text = "With `lossless`, each server acknowledges, and as a primary would wait at AFTER_SYNC without a fallback.",
    subjects = function(group) return settings.lossless and members(group) or {} end,
    check = cured_by_prepare(function(member)
      local weakness = semi_sync.weakness(member.semi_sync)
        or member.status and not member.semi_sync.replica_enabled and "it does not acknowledge"
      return not weakness, weakness or "AFTER_SYNC"
    end) },
  -- Otherwise a power failure can remove acknowledged commits from the server's binary log or from its tables.
  { id = "durable", text = "With `lossless`, each server writes every commit to disk.",
    subjects = function(group) return settings.lossless and answering(group) or {} end,
    check = cured_by_prepare(function(server)
      local log, engine = server:value "@@sync_binlog", server:value "@@innodb_flush_log_at_trx_commit"
      return log == 1 and engine == 1, ("sync_binlog = %s, innodb_flush_log_at_trx_commit = %s"):format(log, engine)
    end) },
})
