-- When mysql_ha.prepare must not begin. Pure functions of the facts.
local decision, list, merge = require "mysql_ha.lib.decision", require "ops.list", require("ops.table").merge
local options = require "mysql_ha.lib.prepare.options"

local refusals = {}

--- The first finding of `status` that prepare does not cure itself. It cures writable replicas and weak semi-sync.
---@param site mysql_ha.Site
---@param settings table
---@param primary string
---@return mysql_ha.Finding?
local function remaining_finding(site, settings, primary)
  local members = list.map(site.cluster.members, function(member)
    local state = member.semi_sync
    local is_waiting = member.name == primary and state and state.primary_active
    return merge(member, { writable = member.writable and (member.name == primary or not member.replica),
      semi_sync = state and not is_waiting and merge(state, { primary_enabled = false, primary_active = false })
        or state })
  end)
  local found = decision.decide(merge(site.cluster, { members = members }), merge(settings, { lossless = false }))
  return list.filter(found.findings, function(finding) return not finding.is_warning end)[1]
end

---@param site mysql_ha.Site
---@return string?
local function of_identity(site)
  local named = {}
  for i, member in ipairs(site.cluster.members) do
    if named[member.id] then
      return ("%s and %s have the server_id %s. Give a replica another one in its option file, and restart it")
        :format(named[member.id], member.name, member.id)
    elseif site.servers[i].is_mariadb ~= site.servers[1].is_mariadb then
      return "MySQL and MariaDB are mixed"
    end
    named[member.id] = member.name
  end
  return nil
end

--- Why nothing may be changed on this site.
---@param site mysql_ha.Site
---@param settings table
---@return string? reason
---@return string? primary  if there is no reason
function refusals.of_site(site, settings)
  for _, member in ipairs(site.cluster.members) do
    -- A server that misses a step of gtid_mode could not replicate afterwards.
    if member.state ~= "up" then
      return ("%s cannot be queried: %s. Start it, or repair the login"):format(member.name, member.error)
    end
  end
  for _, setup in ipairs(site.servers) do
    if setup.obstacle then return ("%s cannot be prepared: %s"):format(setup.name, setup.obstacle) end
  end
  local why = of_identity(site)
  if why then return why end

  -- A restart or a new position would hide a broken replica, and gtid_strict_mode stops one with errant transactions.
  local result = decision.decide(site.cluster, settings)
  local finding = not result.primary and result.findings[1] or remaining_finding(site, settings, result.primary or "")
  if finding then
    local unsupported = list.filter(site.servers, function(setup)
      return next(options.not_running(setup, options.LOGS)) ~= nil or (setup.variables.gtid_mode or "ON") ~= "ON"
    end)[1]
    return "replication has to work first, but " .. (unsupported and finding.text
      .. ". Correct that by hand: the other procedures need GTIDs and binary logs" or decision.sentence(finding))
  end

  for _, setup in ipairs(site.servers) do
    if setup.unknown_gtids then
      return ("%s lacks the GTIDs %s, although its position is after them. With GTIDs it would apply them again. If it "
        .. "has their data, add them to its gtid_purged; otherwise run `opshost run mysql_ha.rebuild --target %s%s`")
        :format(setup.name, setup.unknown_gtids, setup.name, site.cluster.selection)
    end
  end
  -- New accounts would get the wrong password, and so would each replica at the next switchover.
  if site.login_failure then
    return ("the replication account of the settings does not work: %s. Correct settings.mysql_ha.replication. If "
      .. "the password is unknown, name a new account there, which this procedure creates. If the account admits only "
      .. "the servers and opshost has no ssh, set check_login = false there"):format(site.login_failure)
  end
  return nil, result.primary
end

--- A reader with gtid_mode = OFF stops there.
refusals.AT_A_GTID = "at the first GTID"

--- Why the content of a binary log must not change.
---@param name string
---@param readers string[]?  of its binary log, outside of the group
---@param where string  they would stop
---@return string?
function refusals.of_readers(name, readers, where)
  if not readers then return ("it is unknown who reads the binary log of %s"):format(name) end
  return readers[1] and ("the binary log of %s has readers that are not in the inventory: %s. They would stop %s. Add "
    .. "replicas to the inventory, and stop other readers for this run"):format(name, table.concat(readers, ", "),
    where)
end

--- The statements for an administrator, if opshost's account may not send them.
---@param statements mysql_ha.Statements[]
---@param by_name table<string, mysql_ha.Setup>
---@return string?
function refusals.of_statements(statements, by_name)
  local texts = {}
  for _, one in ipairs(statements) do
    local setup = by_name[one.server]
    if not setup.administers then
      local sql = "SET sql_log_bin = 0; " .. table.concat(one.run, "; "):gsub(" BY %?", " BY 'PASSWORD'")
      if setup.variables.super_read_only == "ON" then
        sql = ("SET GLOBAL super_read_only = OFF; %s; SET GLOBAL super_read_only = ON"):format(sql)
      end
      texts[#texts + 1] = ("on %s: %s"):format(one.server, sql)
    end
  end
  return texts[1] and "opshost's account may not change accounts or plugins. Run as an administrator, and then start "
    .. "again:\n" .. table.concat(texts, "\n")
end

return refusals
