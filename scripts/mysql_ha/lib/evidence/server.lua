-- What a server that answers shows beyond replication: its sessions, databases, variables, and the start of its log.
local list, mysql, ops = require "ops.list", require "mysql", require "ops"
local sessions, transactions = require "mysql_ha.lib.evidence.sessions", require "mysql_ha.lib.transactions"
local drift_evidence, settings = require "mysql_ha.lib.evidence.drift", require("mysql_ha.library").settings
local server_text = require "shared.lib.server.text"

--- A rebuild creates this schema before it deletes data, and drops it when the data is complete.
local REBUILDING = "opshost_rebuilding"
local NOT_OF_APPLICATIONS = { "mysql", "sys", "information_schema", "performance_schema", "lost+found",
  "#mysql50#lost+found", REBUILDING, settings.repair.schema }

--- The errors of a temporary table that finds no space.
local NO_SPACE = { [1021] = true, [1114] = true }

---@alias mysql_ha.Query fun(sql: string, is_optional: boolean?): table[]?

--- Where the binary log of a MariaDB begins. After a seed it begins later than its list of earlier GTIDs says.
---@param query mysql_ha.Query
---@param member mysql_ha.Member
---@return string?
local function purged_of_mariadb(query, member)
  local logs, purged, has_begun = query("SHOW BINARY LOGS", true), nil, false
  for _, log in ipairs(logs or {}) do
    local events = query(("SHOW BINLOG EVENTS IN '%s' LIMIT 8"):format((log.Log_name:gsub("['\\]", "%0%0"))), true)
    if not events then return nil end
    for _, event in ipairs(events) do
      local origin, number = (event.Info or ""):match("GTID (%d+%-%d+)%-(%d+)")
      if event.Event_type == "Gtid_list" then purged = purged or event.Info:gsub("[%[%]]", "") end
      if event.Event_type == "Gtid" and not has_begun then
        has_begun = true
        if transactions.last_in(purged or "", origin:match("^%d+")) == 0 and number ~= "1" then
          purged = ("%s,%s-%d"):format(purged or "", origin, number - 1)
        end
      end
    end
    if has_begun then break end
  end
  for part, domain in (purged and member.executed or ""):gmatch("((%d+)%-%d+%-%d+)") do
    if transactions.last_in(member.logged or "", domain) == 0 then purged = purged .. "," .. part end
  end
  return purged and mysql.gtid_union(purged, "")
end

--- Describes a commit that hangs. A long statement may only just have begun its commit, so that needs a second look,
--- unless no replica can acknowledge it.
---@param query mysql_ha.Query
---@param member mysql_ha.Member
---@param all mysql_ha.Session[]
---@param is_mariadb boolean
---@return string?
local function stalled(query, member, all, is_mariadb)
  local commit, state = sessions.old_commit(all), member.semi_sync or {}
  if commit and not member.disk and not (state.primary_active and state.replicas < state.required) then
    ops.sleep(math.max(settings.max_lag, 1))
    local later = sessions.old_commit(sessions.read(query, is_mariadb), commit.id)
    commit = later and later.seconds > commit.seconds and later or nil
  end
  return commit and ("the commit of the session %s waits for %s; its statement began %d s ago"):format(commit.id,
    commit.state:find("semi-sync", 1, true) and "a replica" or "the disk", commit.seconds)
end

--- Adds to the facts of a member.
---@param server mysql_ha.Server
---@param member mysql_ha.Member
---@param seen table  its part of the survey
---@return { databases: integer?, directories: string[] }  the number of its databases, and where it writes
return function(server, member, seen)
  -- A timeout ends the queries, or a server that hangs would take that time for each. A slow optional query is only not
  -- sent again: it must not hide the evidence of the others.
  local has_timed_out, is_slow = false, {}
  ---@type mysql_ha.Query
  local function query(sql, is_optional)
    if has_timed_out or is_slow[sql] then return nil end
    local rows, failure = ops.try(function() return server.db:query(sql, nil, { timeout = settings.times.query }) end,
      { "mysql.*" })
    if not failure then return rows end
    is_slow[sql] = failure.code == "mysql.timeout"
    has_timed_out = is_slow[sql] and not is_optional
    if NO_SPACE[failure.detail and failure.detail.errno] then
      member.disk = "a query has found no space for its temporary table"
    elseif is_slow[sql] or not is_optional then
      member.unread = member.unread or ("%s cannot be checked completely%s: %s"):format(member.name,
        failure.code == "mysql.access" and "; the doctor prints the GRANT that opshost needs" or "",
        server_text.message(failure.message))
    end
    return nil
  end

  local all = sessions.read(query, seen.mariadb)
  member.disk, member.lock = sessions.disk(all) or member.disk, sessions.lock(all, member.writable or false)
  if member.writable then
    member.stalled = stalled(query, member, all, seen.mariadb)
    member.blocked, member.is_jammed = sessions.blocked(all)
  end

  -- The databases decide whether a server may be promoted, so they are queried even if its sessions were too slow.
  has_timed_out = false
  local schemas = query "SHOW DATABASES"
  member.unchecked = not schemas and ("%s has not answered SHOW DATABASES, so it may have incomplete data from a "
    .. "rebuild or a filter"):format(member.name) or nil
  local names = list.map(schemas or {}, function(row) return row.Database end)
  member.is_empty = list.contains(names, REBUILDING) or nil

  local own = (query("SELECT @@datadir AS data, @@tmpdir AS temporary, @@log_bin_basename AS log, @@relay_log_basename "
    .. "AS relay, " .. (seen.mariadb and "@@GLOBAL.gtid_strict_mode AS is_strict, @@GLOBAL.gtid_slave_pos AS applied"
    or "@@GLOBAL.gtid_purged AS purged")) or {})[1] or {}
  local directories = {}
  for _, path in pairs { own.data, (own.temporary or ""):match("^[^:]+"), (own.log or ""):match("^.*/"),
    (own.relay or ""):match("^.*/") } do
    directories[#directories + 1] = path
  end
  if seen.mariadb then
    member.may_skip = own.is_strict ~= 1
    -- The status column Gtid_Slave_Pos shows gtid_current_pos, which includes the replica's own transactions. A higher
    -- position must not replace it: that is from after the survey, and would look like skipped transactions.
    local channel = member.replica
    if channel and own.applied and transactions.reaches(channel.applied or "", own.applied) then
      channel.applied = own.applied
    end
    -- A commit that waits for a replica or for space keeps the binary log locked.
    local state = member.semi_sync or {}
    local is_log_locked = seen.error or seen.waiting or state.primary_active and state.replicas == 0
    member.purged = not is_log_locked and purged_of_mariadb(query, member) or nil
  else
    member.purged = own.purged and mysql.gtid_union(own.purged, "")
  end
  drift_evidence.read(query, member)
  member.unread = member.unread or seen.error and not member.disk
    and ("%s cannot be checked completely: %s"):format(member.name, server_text.message(seen.error.message)) or nil
  local databases = list.filter(names, function(name) return not list.contains(NOT_OF_APPLICATIONS, name) end)
  return { directories = directories, databases = schemas and #databases }
end
