-- opshost plan mysql_ha.declare_harmless --target db3
-- Ends the errant transactions of a replica without a rebuild, if its binary log shows that they leave no difference in
-- the data. lib/decision/errant.lua has the rules, and lib/statements.lua the statements.
local list, mysql, procedure = require "ops.list", require "mysql", require "ops.procedure"
local assumptions, errant = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.decision.errant"
local evidence, groups = require "mysql_ha.lib.evidence", require "mysql_ha.lib.group"
local promotion, sets = require "mysql_ha.lib.promotion", require "mysql_ha.lib.salvage.sets"
local keys, transactions = require("ops.table").keys, require "mysql_ha.lib.transactions"
local archive, ring = require "mysql_ha.lib.backups.archive", require "mysql_ha.lib.ring"
local param, times = procedure.param, require("mysql_ha.library").settings.times
local server_text = require "shared.lib.server.text"

local AGAIN = { repeatable = true }

--- MySQL: a step that commits an empty transaction under each GTID. The server ignores a GTID that it has.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param gtids string
local function commit_empty(ctx, server, gtids)
  local set = sets.parse(gtids)
  ctx:step("empty transactions on " .. server.name, { repeatable = true,
    title = ("commit empty transactions as %s on %s"):format(gtids, server.name),
    run = function()
      server.db:session(function(session)
        for _, origin in ipairs(keys(set)) do
          for _, range in ipairs(set[origin]) do
            for number = range.first, range.last do
              for _, sql in ipairs { ("SET gtid_next = '%s:%d'"):format(origin, number), "BEGIN", "COMMIT" } do
                session:execute(sql, nil, AGAIN)
              end
            end
          end
        end
        session:execute("SET gtid_next = 'AUTOMATIC'", nil, AGAIN)
      end)
    end })
end

-- One statement, so that neither a write nor the death of opshost comes between the check and the new state.
local RESET = [[
BEGIN NOT ATOMIC
  IF @@GLOBAL.gtid_binlog_state <> @before OR CONCAT(@@GLOBAL.read_only) IN ('0', 'OFF') THEN
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'the server is writable, or has just written something';
  END IF;
  RESET MASTER;
  SET GLOBAL gtid_binlog_state = @state;
  IF @@GLOBAL.gtid_slave_pos <> @position THEN SET GLOBAL gtid_slave_pos = @position; END IF;
END]]

--- The GTIDs of a MariaDB before and after the reset. Fails if the reset is not safe.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param found mysql_ha.Harmless
---@return { before: string, applied: string, state: string, position: string }
local function gtids_of(ctx, server, found)
  local gtids = found.examined.gtids
  local now = server.db:one "SELECT @@GLOBAL.gtid_binlog_state AS `before`, @@GLOBAL.gtid_slave_pos AS applied"
  now = { before = now.before, applied = now.applied }
  now.state, now.position = errant.without(now.before, now.applied, gtids, found.known)

  -- A resume may come days after the log was read. The reset would hide a DELETE of that time.
  local writers = { [tostring(server:value "@@server_id")] = true }
  for id in gtids:gmatch("%d+%-(%d+)%-%d+") do writers[id] = true end
  local own = transactions.divide(mysql.gtid_union(now.before, now.applied), writers)
  local unread = mysql.gtid_subtract(own, mysql.gtid_union(found.known, gtids))
  if unread ~= "" then ctx:fail(("%s has got %s since the log was read"):format(server.name, unread)) end

  -- A position before the predecessor of the first errant transaction would apply transactions twice.
  for domain, digits in mysql.gtid_subtract(now.applied, now.state):gmatch("(%d+)%-%d+%-(%d+)") do
    local first = tonumber(digits) or 0
    for _, one in ipairs(found.examined.statements) do
      first = math.min(first, tonumber(one.gtid:match("^" .. domain .. "%-%d+%-(%d+)")) or first)
    end
    if transactions.last_in(now.position, domain) < first - 1 then
      ctx:fail(("%s does not show what it applied before %s, so it needs a rebuild"):format(server.name, gtids))
    end
  end
  return now
end

--- MariaDB: removes the errant GTIDs from a server's state. That is only possible with an empty binary log.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param found mysql_ha.Harmless
local function forget(ctx, server, found)
  local now = gtids_of(ctx, server, found)
  if mysql.gtid_subtract(mysql.gtid_union(now.before, now.applied), now.state) == "" then return end
  if now.position ~= now.applied and server.db:replica_status() then server.db:stop_replica() end
  server.db:session(function(session)
    -- A saved plan compares statements, and only the run knows these values.
    session:query("SELECT @before := ?, @state := ?, @position := ?", { now.before, now.state, now.position })
    session:execute(RESET, nil, AGAIN)
  end)
end

---@param group mysql_ha.Group
---@param one mysql_ha.HarmlessServer
local function start(group, one)
  local db = group:get(one.name).db
  -- A start with both threads stopped deletes the relay log, so the applier does not start without the I/O thread.
  if one.starts.io and db:replica_status() then db:start_replica { thread = not one.starts.applier and "io" or nil } end
end

--- Steps for a MariaDB and its replicas. The target keeps its I/O thread, so it still acknowledges commits.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param found mysql_ha.Harmless
---@return boolean  false: it has failed, and is reported
local function reset_logs(ctx, group, found)
  ---@param one mysql_ha.HarmlessServer
  ---@param is_target boolean
  local function stop(one, is_target)
    local db = group:get(one.name).db
    if not db:replica_status() then return end
    -- A replica below the target must catch up first: the reset deletes the binary logs that it still needs.
    if not is_target and not ctx.planning then
      start(group, one)
      db:wait_caught_up(group:get(one.source).db, { timeout = times.apply, every = "50ms" })
    end
    db:stop_replica { thread = is_target and "applier" or nil }
  end
  local _, failure = ctx:try("reset", function()
    -- The errant transactions may wait in the relay log of the primary.
    if found.reader then ring.cut(ctx, group:get(found.reader), group:get(found.servers[1].name), true) end
    -- One step, because a server that restarts before a resume starts its threads again.
    ctx:step("reset the binary logs", { repeatable = true,
      title = ("delete the binary logs of %s, and keep all GTIDs except %s"):format(table.concat(
        list.map(found.servers, function(one) return one.name end), ", "), found.examined.gtids),
      run = function()
        for i, one in ipairs(found.servers) do stop(one, i == 1) end
        -- Check all servers first: a refusal after the first RESET MASTER would leave only some of them reset.
        for _, one in ipairs(found.servers) do gtids_of(ctx, group:get(one.name), found) end
        for i = #found.servers, 1, -1 do forget(ctx, group:get(found.servers[i].name), found) end
      end })
  end, groups.FAILURES)
  ctx:step("start replication", { title = "start replication", repeatable = true, run = function()
    for _, one in ipairs(found.servers) do start(group, one) end
  end })
  if failure then
    ctx:found(("the declaration has failed: %s. `%s` names the next command"):format(
      server_text.message(failure.message), group:command "status"))
  end
  return not failure
end

return procedure.define {
  summary = "End errant transactions that change no data, without a rebuild",
  command_timeout = "60s",
  forbid_skips = "a replica with other data could count as healthy",
  params = { servers = groups.PARAM, target = param.string { doc = "the server that has the errant transactions" } },
  uses = groups.USES,
  run = function(ctx, p)
    local group = groups.open(p.servers)
    return group:locked(function()
      assumptions:require(ctx, group, { "supported", "identity", "privileges" })
      local found = ctx:fact("errant transactions", function()
        return evidence.require_action(ctx, group,
          { procedure = "declare_harmless", target = p.target, examines = true })
      end)
      if found.is_mariadb then
        archive.require_dispensable_logs(ctx, group, list.map(found.servers, function(one) return one.name end))
      end
      local examined = found.examined
      for _, one in ipairs(examined.statements) do ctx:log(("%s  %s"):format(one.gtid, one.text)) end
      if examined.has_more then ctx:log "More follow, which were all read." end
      ctx:confirm("harmless", { text = ("These transactions of %s leave no difference in the data. %s Continue?")
        :format(p.target, found.is_mariadb
          and "MariaDB forgets a GTID only with all binary logs of the server, so a backup or another reader that "
            .. "needs those loses them."
          or "The other servers get empty transactions with their GTIDs.") })
      ctx:point_of_no_return("declaration", found.is_mariadb and "the binary logs are deleted"
        or "a GTID cannot be taken back")
      local is_done = promotion.with_advice(ctx, group, function()
        if found.is_mariadb then return reset_logs(ctx, group, found) end
        for _, one in ipairs(found.servers) do commit_empty(ctx, group:get(one.name), examined.gtids) end
        return true
      end)
      if not is_done then return nil end
      if found.is_mariadb and found.reader then
        ctx:log(("Close the ring with `%s`"):format(group:command("rejoin --target " .. p.target)))
      end
      local left = not ctx.planning and ctx:fact("errant afterwards", function()
        return group:survey().by_name[p.target].errant or ""
      end) or ""
      if left ~= "" then
        ctx:found(("%s has also written %s. `%s` names the next command"):format(p.target, left,
          group:command "status"))
      end
      return { gtids = examined.gtids }
    end)
  end,
}
