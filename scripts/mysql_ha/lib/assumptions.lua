-- What the library assumes. The site of each check is a group. Servers that do not answer are left to "health".
local doctor, list, version = require "ops.doctor", require "ops.list", require "ops.version"
local boot, findings = require "mysql_ha.lib.boot", require "mysql_ha.lib.findings"
local replication, semi_sync = require "mysql_ha.lib.replication", require "mysql_ha.lib.semi_sync"
local ops, promotion, writes = require "ops", require "mysql_ha.lib.promotion", require "mysql_ha.lib.writes"
local settings = require("mysql_ha.library").settings

---@param group mysql_ha.Group
---@return mysql_ha.Server[]
local function answering(group)
  local answers = ops.each(group.servers, {}, function(server) return (server:answers()) end)
  return list.map(list.filter(answers, function(one) return one.value end), function(one) return one.item end)
end

---@param group mysql_ha.Group
---@return table[]  members of a survey
local function members(group) return list.filter(group:survey().members, function(one) return one.reachable end) end

---@param server mysql_ha.Server
---@return boolean
---@return string seen
local function is_supported(server)
  local v, channels = server.db:variables(), server.db:replica_channels()
  local is_mariadb = server:is_mariadb()
  local why = v.wsrep_on == "ON" and "it is a member of a Galera cluster"
    or (v.group_replication_group_name or "") ~= "" and "it is configured for Group Replication"
    or (#channels > 1 or channels[1] and channels[1].channel ~= "") and "it has named channels (multi-source)"
    or v.log_bin ~= "ON" and "log_bin is OFF"
    or (v.log_replica_updates or v.log_slave_updates) ~= "ON" and "log_slave_updates is OFF"
    or not is_mariadb and v.gtid_mode ~= "ON" and "gtid_mode is not ON"
    or version.compare(v.version:match("^[%d.]*%d"), is_mariadb and "10.11" or "5.7") < 0 and v.version .. " is too old"
  return not why, why or v.version
end

return doctor.declare("mysql_ha", {
  { id = "supported", subjects = answering, check = is_supported,
    text = "Each server logs all transactions with GTIDs, and uses no Galera, Group Replication or named channel." },
  { id = "identity", text = "The servers are of one product, and their server_ids differ.",
    check = function(group)
      local servers, named = answering(group), {}
      for _, server in ipairs(servers) do
        local id = server:value "@@server_id"
        if named[id] then return false, ("%s and %s have the server_id %s"):format(named[id], server.name, id) end
        if server:is_mariadb() ~= servers[1]:is_mariadb() then return false, "MySQL and MariaDB are mixed" end
        named[id] = server.name
      end
      return true, #servers .. " servers"
    end },
  { id = "health", text = "One server is writable, and the others follow without errors, lag or errant transactions.",
    check = function(group)
      local found = findings.of(group, group:survey())
      return #found == 0, found[1] and table.concat(list.map(found, findings.sentence), "; ") or "no findings"
    end },
  { id = "gtid", text = "Each replica finds its position by GTID.", subjects = members,
    check = function(member)
      local uses_gtid = not member.status or member.status.uses_gtid
      return uses_gtid, uses_gtid and "" or "it replicates by file and position"
    end },
  { id = "filters", text = "No server filters the data of applications.", subjects = members,
    check = function(member) return not promotion.filter_of(member), promotion.filter_of(member) end },
  { id = "login", text = "The replication account can log in to each server.", subjects = answering,
    setting = "settings.mysql_ha.replication",
    check = function(server, group)
      local replica = list.filter(answering(group), function(other) return other ~= server end)[1] or server
      return replication.can_log_in(server, replica, replication.settings(replica) or replication.settings(server))
    end },
  { id = "long writes", text = "No write has been open for long.", subjects = answering,
    setting = "settings.mysql_ha.max_lag",
    check = function(server)
      local first = server:is_writable() and writes.blockers(server)[1]
      return not first, first and ("the session %s of %s has been writing for %s s; wait for it, or KILL it")
        :format(first.id, first.user, first.seconds) or ""
    end },
  { id = "persisted", text = "No server has stored read_only = OFF with SET PERSIST.", subjects = answering,
    check = function(server)
      local is_stored = boot.persists_writable(server)
      return not is_stored, is_stored and "it would start writable; run RESET PERSIST read_only" or ""
    end },
  { id = "boot", text = "Each server starts read-only. The check needs ssh.", check = boot.is_read_only,
    subjects = function(group) return list.filter(group.servers, function(one) return one.service ~= nil end) end },
  { id = "bypass", text = "Only administrators have accounts that bypass read_only. The check lists them.",
    subjects = answering, check = function(server) return true, table.concat(writes.bypassing(server), ", ") end },
  { id = "lossless", setting = "settings.mysql_ha.lossless",
    text = "With `lossless`, each server acknowledges, and as a primary would wait at AFTER_SYNC without a fallback.",
    subjects = function(group) return settings.lossless and members(group) or {} end,
    check = function(member)
      local weakness = semi_sync.weakness(member.semi_sync)
        or member.status and not member.semi_sync.replica_enabled and "it does not acknowledge"
      return not weakness, weakness or "AFTER_SYNC"
    end },
  { id = "durable", text = "With `lossless`, each server writes every commit to disk.",
    subjects = function(group) return settings.lossless and answering(group) or {} end,
    check = function(server)
      local log, engine = server:value "@@sync_binlog", server:value "@@innodb_flush_log_at_trx_commit"
      return log == 1 and engine == 1, ("sync_binlog = %s, innodb_flush_log_at_trx_commit = %s"):format(log, engine)
    end },
})
