-- What the sessions of a MySQL server do: lock waits, open transactions, slow statements, and their number.
local list, tables = require "ops.list", require "ops.table"
local format, limits = require "triage.lib.format", require("triage.library").settings.mysql
local server = require "triage.checks.mysql.server"

local sessions = {}

local LOCKS = { row = "a row lock", metadata = "a metadata lock", global = "the global read lock",
  flush = "a table flush", table = "a table lock" }
local PROCESSLIST = { sql = "SHOW FULL PROCESSLIST" }

---@param id integer
---@param user string?
---@param host string?
---@return string
local function name_of(id, user, host)
  host = (host or ""):gsub(":%d+$", "")
  return ("session %s (%s%s)"):format(id, user or "?", host ~= "" and "@" .. host or "")
end

--- Replication and the server's own threads run for as long as the server.
---@param row table  of SHOW PROCESSLIST
---@return boolean
local function is_client(row)
  return row.User ~= "system user" and row.Command ~= "Daemon" and not row.Command:find("^Binlog Dump")
end

--- Applications wait for GET_LOCK by design, such as the standby of a scheduler.
---@param seen triage.MysqlServer
---@param host triage.Host
---@return mysql.Blocker[]
local function blockers_of(seen, host)
  return host:once(sessions, function()
    return list.filter(seen.db:blockers(), function(one) return LOCKS[one.lock] and one.waited >= limits.lock_wait end)
  end)
end

---@param blocker mysql.Blocker
---@return string
local function activity_of(blocker)
  if not blocker.idle then return "runs a statement" end
  return ("is idle%s for %s"):format(blocker.transaction and " in a transaction" or "", format.age(blocker.idle))
end

--- KILL is advised only for a holder that the server names. A wrong guess would roll back the work of another client.
---@param blocker mysql.Blocker
---@return triage.Problem
local function lock_problem(blocker)
  local waiting = format.count(blocker.blocks, "session")
  local problem = { cause = "lock", next = { lua = "HOST.mysql:blockers()" }, evidence = {
    ("the longest wait for %s is %s%s"):format(LOCKS[blocker.lock], format.age(blocker.waited),
      blocker.waiting_statement and ": " .. blocker.waiting_statement or ""),
    blocker.statement and "it runs: " .. blocker.statement } }
  if blocker.id then
    problem.text = ("%s %s, and %sblocks %s"):format(name_of(blocker.id, blocker.user, blocker.host),
      activity_of(blocker), blocker.certain and "" or "probably ", waiting)
    -- "system user" is a replication thread, and a KILL would stop the replication.
    if blocker.certain and blocker.user ~= "system user" then problem.next = { sql = "KILL " .. blocker.id } end
  elseif blocker.transaction then
    problem.text = ("a transaction without a session (prepared XA, or a rollback) blocks %s"):format(waiting)
    problem.next = { sql = "XA RECOVER" }
  else
    problem.text = ("%s blocks %s; the server does not show its holder"):format(LOCKS[blocker.lock], waiting)
  end
  local suspects = blocker.suspects or {}
  if suspects[blocker.id and 2 or 1] then
    table.insert(problem.evidence, ("possible holders: %s%s"):format(
      table.concat(suspects, ", ", 1, math.min(#suspects, 10)), suspects[11] and ", ..." or ""))
  end
  return problem
end

---@param seen triage.MysqlServer
---@param report triage.Report
---@param host triage.Host
function sessions.locks(seen, report, host)
  for _, blocker in ipairs(blockers_of(seen, host)) do
    local problem = lock_problem(blocker)
    problem.subjects, problem.since, problem.harms = server.subjects(host), os.time() - blocker.waited, true
    table.insert(problem.subjects, "mysql:locks")
    -- An idle holder does not wait for the disk.
    problem.needs = { not blocker.idle and server.files(seen) or nil }
    report:problem(problem)
  end
end

--- The sessions that mysql.locks reports.
---@param seen triage.MysqlServer
---@param host triage.Host
---@return table<integer, boolean>  0 stands for a transaction without a session
local function in_lock_waits(seen, host)
  local ids = {}
  for _, blocker in ipairs(blockers_of(seen, host)) do
    if blocker.id or blocker.transaction then ids[blocker.id or 0] = true end
    for _, id in ipairs(blocker.waiters) do ids[id] = true end
  end
  return ids
end

-- InnoDB shows its times in the system's time zone, while NOW() is in that of the session.
local TRANSACTIONS = "SELECT trx_mysql_thread_id AS id, trx_state AS state, trx_rows_modified AS changed, "
  .. "trx_rows_locked AS locked, TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')) "
  .. "AS age FROM information_schema.INNODB_TRX ORDER BY trx_started LIMIT 1000"

---@param transaction table
---@param row table?  its session
---@return string? text
---@return triage.Next? next
local function transaction_trouble(transaction, row)
  local age = format.age(transaction.age)
  if transaction.age < math.min(limits.idle_transaction, limits.long_transaction) then return nil end
  if transaction.state == "ROLLING BACK" then
    return ("a transaction that began %s ago is rolling back; a restart would not end that"):format(age),
      { sql = "SHOW ENGINE INNODB STATUS" }
  end
  -- The server's own transactions have no session either, but are short or change nothing.
  if transaction.id == 0 and tonumber(transaction.changed) > 0 then
    return ("a transaction without a session has been open for %s, probably prepared XA"):format(age),
      { sql = "XA RECOVER" }
  end
  if not (row and is_client(row)) then return nil end
  local name = name_of(row.Id, row.User, row.Host)
  if row.Command == "Sleep" and row.Time >= limits.idle_transaction then
    return ("%s is idle in a transaction for %s"):format(name, format.age(row.Time)), { sql = "KILL " .. row.Id }
  end
  return transaction.age >= limits.long_transaction and ("%s has a transaction open for %s"):format(name, age) or nil,
    PROCESSLIST
end

---@param seen triage.MysqlServer
---@param report triage.Report
---@param host triage.Host
function sessions.transactions(seen, report, host)
  local is_reported, by_id = in_lock_waits(seen, host), {}
  for _, row in ipairs(seen.sessions) do by_id[row.Id] = row end
  for _, transaction in ipairs(seen.db:query(TRANSACTIONS)) do
    local row = by_id[transaction.id]
    local text, next = transaction_trouble(transaction, row)
    if text and not is_reported[transaction.id] then
      report:problem { text = text, next = next, subjects = { "mysql:transactions" }, harms = true,
        since = os.time() - transaction.age, evidence = {
        ("it has changed %s and locked %s, and InnoDB cannot purge old rows"):format(
          format.count(tonumber(transaction.changed) or 0, "row"), transaction.locked),
        row and row.Info and "it runs: " .. row.Info } }
    end
  end
end

--- Groups rows by a key.
---@param rows table[]
---@param key_of fun(row: table): string
---@return { key: string, rows: table[] }[]  the largest group first
local function grouped(rows, key_of)
  local by_key = {}
  for _, row in ipairs(rows) do
    local key = key_of(row)
    by_key[key] = by_key[key] or { key = key, rows = {} }
    table.insert(by_key[key].rows, row)
  end
  local groups = list.map(tables.keys(by_key), function(key) return by_key[key] end)
  table.sort(groups, function(a, b) return #a.rows > #b.rows or #a.rows == #b.rows and a.key < b.key end)
  return groups
end

--- A session's state, and its statement without the values.
---@param row table
---@return string
local function kind_of(row)
  local statement = row.Info:gsub("\\.", ""):gsub("['\"].*", function(rest)
    return (rest:gsub("(['\"]).-%1", "?"):gsub("['\"].*", "?"))
  end)
  return ("(%s) %s"):format(row.State or "", statement:gsub("%f[%w_]%d+", "?"))
end

--- Notes what the server is busy with while requests fail. A few statements can occupy all workers of a small pool.
---@param seen triage.MysqlServer
---@param report triage.Report
function sessions.running(seen, report)
  local running = list.filter(seen.sessions, function(row) return is_client(row) and row.Info and row.Time >= 1 end)
  local kinds = grouped(running, kind_of)
  for index = 1, math.min(#kinds, 3) do
    local longest = 0
    for _, row in ipairs(kinds[index].rows) do longest = math.max(longest, row.Time) end
    report:note(("requests fail, and MySQL has been running %s for up to %s: %s"):format(
      format.count(#kinds[index].rows, "statement"), format.age(longest), kinds[index].key))
  end
end

--- Statements that pile up without a lock, such as after a lost index. One slow report or backup is no finding.
---@param seen triage.MysqlServer
---@param report triage.Report
---@param host triage.Host
function sessions.queries(seen, report, host)
  local is_reported = in_lock_waits(seen, host)
  local slow = list.filter(seen.sessions, function(row)
    return is_client(row) and row.Info ~= nil and row.Time >= limits.slow_statement and not is_reported[row.Id]
      and row.State ~= "User lock"
  end)
  if #slow < limits.slow_sessions then return end
  local longest = 0
  for _, row in ipairs(slow) do longest = math.max(longest, row.Time) end
  local kinds = grouped(slow, kind_of)
  report:problem { stage = "symptom", cause = "queries", subjects = server.subjects(host), harms = true,
    needs = { server.files(seen) }, since = os.time() - longest, next = PROCESSLIST,
    text = ("%d statements have been running for more than %s"):format(#slow, format.age(limits.slow_statement)),
    evidence = list.map({ unpack(kinds, 1, math.min(#kinds, 3)) },
      function(kind) return ("%d times %s"):format(#kind.rows, kind.key) end) }
end

---@param rows table[]
---@return string[]
local function top_clients(rows)
  local clients = grouped(rows, function(row) return row.User .. "@" .. (row.Host or ""):gsub(":%d+$", "") end)
  return list.map({ unpack(clients, 1, math.min(#clients, 3)) }, function(client)
    return ("%s has %d, of which %d are idle"):format(client.key, #client.rows,
      #list.filter(client.rows, function(row) return row.Command == "Sleep" end))
  end)
end

---@param seen triage.MysqlServer
---@param report triage.Report
---@param host triage.Host
function sessions.connections(seen, report, host)
  local clients, values = list.filter(seen.sessions, is_client), seen.values
  ---@param text string
  ---@param used number
  ---@param most number
  ---@param rows table[]
  local function compare(text, used, most, rows)
    if most == 0 or used < most * limits.connections_percent / 100 then return end
    report:problem { stage = "symptom", subjects = server.subjects(host), needs = { "port:" .. server.port(host) },
      next = PROCESSLIST, text = text:format(used, most), evidence = top_clients(rows) }
  end
  compare("MySQL uses %d of %d connections (max_connections)", values.threads_connected + 0, values.max_connections + 0,
    clients)
  local account = grouped(clients, function(row) return row.User end)[1]
  compare("one account uses %d of %d connections (max_user_connections)", account and #account.rows or 0,
    math.max(values.max_user_connections + 0, 0), account and account.rows)
end

return sessions
