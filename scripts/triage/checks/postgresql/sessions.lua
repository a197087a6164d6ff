-- The sessions of a PostgreSQL server: who blocks whom, and how many there are.
local evidence, list, tables = require "triage.lib.logs.evidence", require "ops.list", require "ops.table"
local format, limits = require "triage.lib.format", require("triage.library").settings.postgresql
local servers = require "triage.checks.postgresql.servers"

local sessions = {}

--- pg_blocking_pids gives this for a prepared transaction, which has no session.
local PREPARED = 0
local SHOWN_CLIENTS = 3

--- The sessions at the head of the queues in which this one waits.
---@param session table
---@param by_pid table<integer, table?>
---@return integer[]
local function holders_of(session, by_pid)
  local holders, queue, is_known = {}, { session }, { [session.pid] = true }
  for _, waiting in ipairs(queue) do
    for _, pid in ipairs(waiting.blockers) do
      local waits_too = by_pid[pid] and (by_pid[pid].blockers or {})[1]
      if not is_known[pid] then
        if waits_too then
          table.insert(queue, by_pid[pid])
        else
          table.insert(holders, pid)
        end
      end
      is_known[pid] = true
    end
  end
  return holders
end

---@param holder table
---@return string
local function activity_of(holder)
  local age = format.age(holder.age or 0)
  if holder.wait_event == "SyncRep" then return "waits for a synchronous standby" end
  if holder.state == "active" then return "has been running a statement for " .. age end
  return ("is %s for %s"):format((holder.state or "idle"):gsub("in transaction", "in a transaction"), age)
end

--- A statement's age also has its work before the wait. No wait is older than the transaction that causes it.
---@param waiting table
---@param holder table?
---@return number  seconds
local function wait_of(waiting, holder) return math.min(waiting.age, holder and holder.transaction_age or math.huge) end

---@param server triage.PostgresServer
---@param pid integer
---@param holder table?
---@param blocked table[]  the longest wait first
---@return triage.Problem
local function lock_problem(server, pid, holder, blocked)
  local longest, count = blocked[1], format.count(#blocked, "session")
  local wait = wait_of(longest, holder)
  local problem = { cause = "lock", subjects = server.subjects, since = os.time() - wait, harms = true,
    evidence = { ("the longest wait is up to %s: %s"):format(format.age(wait), evidence(longest.query or "")) } }
  if pid == PREPARED or not holder then
    problem.text = ("%s: a prepared transaction blocks %s"):format(server.name, count)
    problem.next = { sh = servers.psql(server, "TABLE pg_prepared_xacts") }
    return problem
  end
  problem.text = ("%s: session %d (%s) %s, and blocks %s"):format(server.name, pid,
    holder.role and holder.role .. "@" .. holder.address or holder.backend_type, activity_of(holder), count)
  table.insert(problem.evidence, "its last statement: " .. evidence(holder.query or ""))
  -- The end of a server's own process, such as that of the recovery, would stop the server.
  if holder.backend_type == "client backend" and holder.wait_event ~= "SyncRep" then
    problem.next = { change = servers.psql(server, ("SELECT pg_terminate_backend(%d)"):format(pid)) }
  end
  return problem
end

--- Applications wait for advisory locks by design, so the query leaves those out.
---@param server triage.PostgresServer
---@param report triage.Report
function sessions.locks(server, report)
  local all, by_pid, blocked_by, holders = assert(server.rows).session, {}, {}, {}
  for _, session in ipairs(all) do by_pid[session.pid] = session end
  local waiting = list.filter(all, function(session) return session.blockers ~= nil and session.age ~= nil end)
  table.sort(waiting, function(a, b) return a.age > b.age end)
  for _, session in ipairs(waiting) do
    for _, pid in ipairs(holders_of(session, by_pid)) do
      if not blocked_by[pid] then table.insert(holders, pid) end
      blocked_by[pid] = blocked_by[pid] or {}
      table.insert(blocked_by[pid], session)
    end
  end
  for _, pid in ipairs(holders) do
    -- A session that has ended since the first part of the query has no row.
    local exists = by_pid[pid] ~= nil or pid == PREPARED
    if exists and wait_of(blocked_by[pid][1], by_pid[pid]) >= limits.lock_wait then
      report:problem(lock_problem(server, pid, by_pid[pid], blocked_by[pid]))
    end
  end
end

---@param server triage.PostgresServer
---@param report triage.Report
---@param whose string  empty for the whole server
---@param groups table[]  of equal clients, the largest first
---@param most integer  negative: there is no limit
local function check_limit(server, report, whose, groups, most)
  local count = 0
  for _, group in ipairs(groups) do count = count + group.count end
  if most < 0 or count < most * limits.connections_percent / 100 then return end
  local largest = list.map({ unpack(groups, 1, math.min(#groups, SHOWN_CLIENTS)) }, function(group)
    return ("%d of %s@%s are %s"):format(group.count, group.role or "?", group.address, group.state or "starting")
  end)
  report:problem { stage = "resource", cause = "connections", subjects = server.subjects, harms = count >= most,
    text = ("%s has %d of %d connections%s"):format(server.name, count, most, whose), evidence = largest,
    next = { sh = servers.psql(server, "SELECT pid, usename, client_addr, state, query FROM pg_stat_activity") } }
end

---@param server triage.PostgresServer
---@param report triage.Report
function sessions.connections(server, report)
  local rows = assert(server.rows)
  check_limit(server, report, "", rows.clients, rows.server[1].most_clients)
  for _, field in ipairs { "role", "database" } do
    local by_name = {}
    for _, group in ipairs(rows.clients) do
      local name = group[field] or "?"
      by_name[name] = by_name[name] or {}
      table.insert(by_name[name], group)
    end
    for _, name in ipairs(tables.keys(by_name)) do
      local groups = by_name[name]
      check_limit(server, report, (" for the %s %s"):format(field, name), groups, groups[1][field .. "_limit"] or -1)
    end
  end
end

return sessions
