-- Copies the binary logs that the repository lacks. Every part can be repeated, and two calls can run at once.
local list, machine, mysql, ops = require "ops.list", require "local", require "mysql", require "ops"
local encryption, history = require "mysql_ha.lib.backups.encryption", require "mysql_ha.lib.backups.history"
local single = require "mysql_ha.lib.single"
local states = require "mysql_ha.lib.backups.states"
local repositories = require "mysql_ha.lib.backups.repository"
local scanner, sets = require "mysql_ha.lib.backups.scanner", require "mysql_ha.lib.salvage.sets"
local shape, transactions = require "mysql_ha.lib.checks.shape", require "mysql_ha.lib.transactions"
local times, version = require("mysql_ha.library").settings.times, require "ops.version"
local server_text = require "shared.lib.server.text"

local archive = {}

--- The errors with which one server or the repository can fail.
archive.FAILURES = { "mysql.*", "ssh.*", "local.*" }

local NEW_REPOSITORY = "A recovery could mix the two histories. Name a new directory in "
  .. "settings.mysql_ha.backup.directory, and take a backup"

---@param server mysql_ha.Server
---@return string  the GTIDs after its last logged transaction
local function logged(server)
  return mysql.gtid_union(server:value(server:is_mariadb() and "@@GLOBAL.gtid_binlog_state"
    or "@@GLOBAL.gtid_executed"), "")
end

---@param server mysql_ha.Server
---@return string  see states.seeded
local function seeded(server)
  return server:is_mariadb() and states.seeded(server:value "@@GLOBAL.gtid_slave_pos", logged(server)) or ""
end

--- The backup that the archive has to continue: the oldest one that leads to its end, or is newer than that.
---@param catalog mysql_ha.Catalog
---@return mysql_ha.Backup
local function anchor_of(catalog)
  local tip = catalog.tip
  for _, backup in ipairs(catalog.backups) do
    if not tip or history.route(catalog, backup, tip.gtids, tip.server)
      or backup.finished >= tip.time and states.is_beyond(backup.gtids, tip.gtids) then
      return backup
    end
  end
  return catalog.backups[#catalog.backups]
end

---@class mysql_ha.LackingLogs
---@field logs mysql_ha.ArchivedLog[]  the closed ones, the oldest first
---@field closed string  the GTIDs before the active log
---@field connects boolean  with the active log, they continue the archive without a gap

--- Goes back through a server's logs until the archive can take over. It only reads.
---@param server mysql_ha.Server
---@param catalog mysql_ha.Catalog
---@return mysql_ha.LackingLogs
local function lacking_logs(server, catalog)
  local is_known, anchor, found, after = {}, anchor_of(catalog), { logs = {} }, nil
  for _, log in ipairs(catalog.logs) do is_known[log.identity] = true end
  -- Previous_gtids leaves out what a seed has set. Read before the list, so that a purge cannot make it too large.
  local purged = server:is_mariadb() and "" or server:value "@@GLOBAL.gtid_purged"
  local id, files = tostring(server:value "@@server_id"), server.db:query "SHOW BINARY LOGS"
  for i = #files, 1, -1 do
    local name, before, first = files[i].Log_name, "", nil
    for _, event in ipairs(server.db:query(("SHOW BINLOG EVENTS IN '%s' LIMIT 8"):format((name:gsub("'", "''"))))) do
      if event.Event_type == "Gtid_list" or event.Event_type == "Previous_gtids" then
        before = event.Info:gsub("[][%s]", "")
      end
      first = first or event.Event_type == "Gtid" and event.Info:match("GTID (%d+%-%d+%-%d+)")
    end
    before = mysql.gtid_union(before, purged)
    local identity = table.concat({ id, name, tostring(files[i].File_size), before, after }, " ")
    if is_known[identity] then break end
    if after and after ~= before then
      table.insert(found.logs, 1, { name = name, server = server.name, server_id = id, identity = identity,
        before = before, after = after, is_first = before == "" or nil })
    end
    found.closed, after = found.closed or before, before
    -- The first log of a seeded MariaDB lists no earlier GTIDs.
    local start = before == "" and first and first:gsub("%d+%-(%d+)$", function(number)
      return ("0-%d"):format(number - 1)
    end) or before
    found.connects = (start ~= "" or not server:is_mariadb()) and (not states.is_beyond(start, anchor.gtids)
      or history.route(catalog, anchor, start, server.name) ~= nil)
    if found.connects then break end
  end
  return found
end

--- A GTID that a log gives to another transaction than the archive does. Only its author can have done that.
---@param catalog mysql_ha.Catalog
---@param log mysql_ha.ArchivedLog
---@param server mysql_ha.Server
---@return string?
local function reused_gtid(catalog, log, server)
  local own = server:is_mariadb() and "^%d+%-" .. log.server_id .. "$"
    or server:value("@@server_uuid"):gsub("%-", "%%-")
  for _, run in ipairs(log.runs) do
    for _, other in ipairs(run.origin:find(own) and catalog.logs or {}) do
      for _, old in ipairs(other.runs) do
        if old.origin == run.origin and old.first <= run.last and run.first <= old.last
          and (run.began or 0) > (old.latest or 0) + 1 then
          return run.origin .. (sets.domain(run.origin) and "-" or ":") .. ("%d"):format(math.max(run.first, old.first))
        end
      end
    end
  end
  return nil
end

--- Whether a primary's next transaction would get a GTID that the repository knows, as after a reset or a recovery.
---@param server mysql_ha.Server
---@param tip mysql_ha.Tip
---@return boolean
local function has_gone_back(server, tip)
  local executed = server:executed()
  local own = transactions.divide(tip.gtids,
    { [tostring(server:value(server:is_mariadb() and "@@server_id" or "@@server_uuid"))] = true })
  return states.is_beyond(own, executed)
end

---@param repository mysql_ha.Repository
---@param server mysql_ha.Server
---@param logs mysql_ha.ArchivedLog[]
---@param each fun(log: mysql_ha.ArchivedLog)  gets each one once its file is in the repository, under a temporary name
local function fetch(repository, server, logs, each)
  local folder, variables = machine.temp(), server.db:variables()
  -- Only the server can decrypt its logs.
  local reads_files = server.has_files and not encryption.of_logs(variables)
  if not reads_files then mysql.copy_binary_logs(server.db, folder, { first = logs[1].name, timeout = times.copy }) end
  for _, log in ipairs(logs) do
    log.path = ("logs/%s-%s.%s.part"):format(log.server_id, log.name:gsub("[^%w._-]", "_"), folder:match("%w+$"))
    local file, stored = folder .. "/" .. log.name, repository:path(log.path)
    local options = { mode = "0600", timeout = times.copy, checksum = false }
    if reads_files then
      local original = variables.log_bin_basename:match("^.*/") .. log.name
      server:host():get(original, repository.host and file or stored, options)
    end
    if repository.host then
      repository.host:put(file, stored, options)
      machine.delete(file)
    elseif not reads_files then
      repository:run('mv "$1" "$2"; chmod 600 "$2"', { file, stored })
    end
    each(log)
  end
end

---@class mysql_ha.Archived
---@field count integer  of the new files
---@field refusal string?  why nothing more can be archived here
---@field is_reused boolean?  true: that is because GTIDs were given out twice
---@field problems string[]

--- Archives the logs of one server, and adds them to the catalog.
---@param repository mysql_ha.Repository
---@param catalog mysql_ha.Catalog
---@param server mysql_ha.Server
---@param result mysql_ha.Archived
---@param role "primary"|"newest"|"other"  whether its state is that of the cluster
local function collect(repository, catalog, server, result, role)
  ---@param gtids string
  ---@param time integer
  ---@param is_certain boolean?
  local function advance(gtids, time, is_certain)
    local tip = catalog.tip
    if is_certain or role ~= "other" and (not tip or states.is_beyond(gtids, tip.gtids)) then
      time = math.max(time, tip and tip.time or 0)
      catalog.tip = { gtids = gtids, time = time, server = server.name, recoverable = tip and tip.recoverable,
        is_cut_off = tip and tip.is_cut_off }
      if not is_certain then repository:write("archive.json", catalog.tip) end
    end
  end
  ---@param log mysql_ha.ArchivedLog
  local function store(log)
    scanner.index(repository, log, tonumber(server:value "UNIX_TIMESTAMP()") --[[@as integer]])
    local completed = history.settle(catalog, log, seeded(server))
    local part, reused = log.path, not result.refusal and reused_gtid(catalog, log, server)
    if reused then
      result.is_reused = true
      result.refusal = ("%s has given the GTID %s to another transaction than the one in %s, as after a recovery or a "
        .. "reset of its logs. %s"):format(server.name, reused, repository.name, NEW_REPOSITORY)
    end
    if result.refusal then
      repository:run('rm -f "$1"', { part })
      return
    end
    local checksum, size = repository:checksum(part)
    log.checksum, log.size, log.path = assert(checksum), assert(size), part:gsub("%.%w+%.part$", "-" .. checksum)
    repository:run('sync "$1"; mv "$1" "$2"', { part, log.path })
    for _, one in ipairs(completed) do repository:write(one.path .. ".json", one) end
    repository:write(log.path .. ".json", log)
    catalog.logs[#catalog.logs + 1], result.count = log, result.count + 1
    if log.flaw then
      table.insert(result.problems, ("%s of %s cannot be replayed: %s"):format(log.name, server.name, log.flaw))
    end
    advance(log.after, history.reach(log))
  end
  ---@return string  the GTIDs of the closed logs
  local function copy_closed()
    local lacking = lacking_logs(server, catalog)
    if lacking.logs[1] then fetch(repository, server, lacking.logs, store) end
    return lacking.closed
  end
  -- A rotation deletes expired logs, so the closed ones come first.
  local closed = copy_closed()
  local time = tonumber(server:value "UNIX_TIMESTAMP()") --[[@as integer]]
  local applied = server:is_mariadb() and server:value "@@GLOBAL.gtid_slave_pos" or ""
  if not result.refusal and logged(server) ~= closed then
    server.db:execute("FLUSH LOCAL BINARY LOGS", nil, { repeatable = true })
    closed = copy_closed()
  end
  if role == "primary" and not result.refusal then advance(mysql.gtid_union(closed, applied), time, true) end
end

--- Why the logs of a server are of no use for a recovery, or must not be stored; nil: they can be archived.
---@param server mysql_ha.Server
---@param is_single boolean?  true: it applies no transactions of other servers
---@return string?
function archive.obstacle(server, is_single)
  local unlogged = is_single and single.why_unlogged(server)
  if unlogged then return unlogged end
  local variables = server.db:variables()
  local lacking = shape.obstacle(variables, server.db:replica_channels()) or not is_single and shape.lacking(variables)
  if lacking then
    return ("the logs of %s do not have all transactions: %s. `opshost run mysql_ha.doctor` names the cure"):format(
      server.name, lacking)
  end
  if (variables.binlog_storage_engine or "") ~= "" then
    return ("%s keeps its binary logs in InnoDB (.ibb files), which opshost cannot read. Remove binlog_storage_engine "
      .. "from its options, and restart it"):format(server.name)
  end
  local is_new = not server:is_mariadb() and version.compare(variables.version:match("^[%d.]*%d"), "8.2") >= 0
  local status = server.db:one(is_new and "SHOW BINARY LOG STATUS" or "SHOW MASTER STATUS")
  if status.Binlog_Do_DB ~= "" or status.Binlog_Ignore_DB ~= "" then
    return ("%s leaves changes out of its logs, so a recovery would lack them. Remove binlog_do_db and "
      .. "binlog_ignore_db from its options, and restart it"):format(server.name)
  end
  return encryption.obstacle(server, encryption.of_logs(variables))
end

--- The primary; without one, the member that has the most transactions.
---@param survey table
---@return table?
local function newest_member(survey)
  local best = survey.primary and survey.by_name[survey.primary]
  for _, member in ipairs(not best and survey.members or {}) do
    if member.reachable and member.executed and (not best or states.is_beyond(member.executed, best.executed)
      and not states.is_beyond(best.executed, member.executed)) then
      best = member
    end
  end
  return best
end

--- Archives the newest logs of the cluster. If they leave a gap, it asks the other members too.
---@param repository mysql_ha.Repository
---@param group mysql_ha.Group
---@param catalog mysql_ha.Catalog  with at least one backup; it is updated
---@param survey table
---@return mysql_ha.Archived
function archive.run(repository, group, catalog, survey)
  local result, member = { count = 0, problems = {} }, newest_member(survey)
  local source, tip = member and group:get(member.name), catalog.tip
  if not source then
    result.refusal = "no server answers, so the newest logs are not archived"
    return result
  end
  result.refusal = archive.obstacle(source, single.name(survey) ~= nil)
  if not result.refusal and survey.primary and tip and has_gone_back(source, tip) then
    result.is_reused, result.refusal = true, ("%s lacks transactions that it has written itself, and that %s has, as "
      .. "after a recovery or a reset of its logs. %s"):format(source.name, repository.name, NEW_REPOSITORY)
  end
  if result.refusal then return result end
  -- A plan ends here, because it could not read the copies. --observe-only does too: a download is no change to it.
  assert(repository:run("mkdir -p logs", {}).exit_code == 0)
  -- After a gap, the anchor is the backup before it only as long as the tip has not moved.
  local anchor, known = anchor_of(catalog), #catalog.logs
  collect(repository, catalog, source, result, survey.primary and "primary" or "newest")
  -- A seeded MariaDB knows only the number of its seed, which an abandoned history may have too. The others know more.
  local first = catalog.logs[known + 1]
  local is_seeded = first and first.is_first and states.is_beyond(first.before, anchor.gtids)
  ---@param backup mysql_ha.Backup
  ---@return boolean
  local function leads_to_tip(backup)
    local newest = assert(history.tip(catalog))
    return history.route(catalog, backup, newest.gtids, newest.server) ~= nil
  end
  for _, other in ipairs(group:others(source.name)) do
    if result.refusal or not is_seeded and leads_to_tip(anchor) then break end
    local _, failure = ops.try(function()
      local before_gap = { backups = { anchor }, logs = catalog.logs, tip = catalog.tip }
      if survey.by_name[other.name].reachable and not archive.obstacle(other)
        and lacking_logs(other, before_gap).connects then
        collect(repository, before_gap, other, result, "other")
      end
    end, archive.FAILURES)
    if failure then
      table.insert(result.problems, ("the logs of %s: %s"):format(other.name, server_text.message(failure.message)))
    end
  end
  local is_recoverable = leads_to_tip(anchor) or list.filter(catalog.backups, leads_to_tip)[1] ~= nil
  if catalog.tip then
    catalog.tip.recoverable = is_recoverable and catalog.tip.time or catalog.tip.recoverable
    catalog.tip.is_cut_off = not is_recoverable or nil
    repository:write("archive.json", catalog.tip)
  end
  if not result.refusal and not is_recoverable then
    table.insert(result.problems, ("no backup leads to the present state: the archive has a gap that no server can "
      .. "fill, or the backups have transactions that the cluster has given up. Run `%s` now"):format(
      group:command "backup"))
  end
  return result
end

--- Refuses to delete the logs of servers while the archive needs them, and the primary's cannot replace them.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param names string[]
function archive.require_dispensable_logs(ctx, group, names)
  if not repositories.is_configured() then return end
  local needed = ctx:fact("logs that the archive needs", function()
    local is_read, name = pcall(function()
      local catalog, survey = repositories.open():catalog(), group:survey()
      local primary = catalog.backups[1] and survey.primary and group:get(survey.primary)
      if not primary or history.route(catalog, anchor_of(catalog), primary:executed(), primary.name)
        or lacking_logs(primary, catalog).connects then
        return nil
      end
      return list.filter(names, function(one)
        local server = survey.by_name[one].reachable and group:get(one)
        local lacking = server and not archive.obstacle(server) and lacking_logs(server, catalog)
        return lacking and lacking.connects and (lacking.logs[1] ~= nil or logged(server) ~= lacking.closed)
      end)[1]
    end)
    -- A repository that is down or damaged must not prevent a repair of the cluster.
    if not is_read then ctx:log(("It is unknown whether the archive needs these logs: %s"):format(name)) end
    return is_read and name or false
  end, { if_unrecorded = false })
  if needed then
    ctx:refuse(("this deletes the binary logs of %s, which the archive needs, because those of the primary leave a "
      .. "gap. First run `%s`"):format(needed, group:command "archive_logs"))
  end
end

return archive
