-- Compares a range of rows of the primary with a replica, while clients write. Only reads are sent, so nothing enters
-- a binary log. Rows are equal if the replica has a state that the primary had. A mismatch may be a write that is on
-- its way, so it becomes a difference only once the primary's rows are known to have stood still.
local keys, list, ops = require("ops.table").keys, require "ops.list", require "ops"
local tables = require "mysql_ha.lib.verify.tables"
local times = require("mysql_ha.library").settings.times

local chunk = {}

local ATTEMPTS, MOST_LOCKS, LOCK_SECONDS = 3, 200, 2
local TOO_LARGE = "a row is too large for max_allowed_packet"

---@class mysql_ha.Pair
---@field primary mysql_ha.Server
---@field replica mysql_ha.Server
---@field path mysql_ha.Server[]  from the primary to the replica

---@class mysql_ha.Outcome  Without a field, the rows are equal.
---@field difference string?
---@field unknown string?  why they are not compared

-- Keys are written as text, and that of a TIMESTAMP depends on the time zone.
local IN_UTC = "SET SESSION time_zone = '+00:00'"

---@param server mysql_ha.Server
---@param of mysql_ha.Table
---@param sql string
---@return table[]
function chunk.query(server, of, sql)
  local limit = { timeout = times.compare }
  if not list.filter(of.key or {}, function(column) return column.type == "timestamp" end)[1] then
    return server.db:query(sql, nil, limit)
  end
  return server.db:session(function(session)
    session:execute(IN_UTC)
    return session:query(sql, nil, limit)
  end)
end

--- Waits until the replica has what the primary has now. Positions without GTIDs hold only from one server to the next.
---@param pair mysql_ha.Pair
---@param timeout number
function chunk.catch_up(pair, timeout)
  for i = 2, #pair.path do
    pair.path[i].db:wait_caught_up(pair.path[i - 1].db, { timeout = timeout, every = "10ms" })
  end
end

---@param server mysql_ha.Server
---@param of mysql_ha.Table
---@param where string
---@return { rows: number, text: string?  }  without `text`, a row has no digest
function chunk.sum(server, of, where)
  local row = chunk.query(server, of, tables.sum_query(of, where))[1]
  return { rows = row.n, text = not row.total:find("^%-") and ("%d %s"):format(row.n, row.total) or nil }
end

--- For rows that cannot be locked: they differ if neither server's change during several comparisons.
---@param pair mysql_ha.Pair
---@param of mysql_ha.Table
---@param where string
---@return mysql_ha.Outcome
local function by_repeating(pair, of, where)
  local last, repeats = nil, 0
  for _ = 1, 3 * ATTEMPTS do
    local ours = chunk.sum(pair.primary, of, where)
    chunk.catch_up(pair, times.apply)
    local theirs = chunk.sum(pair.replica, of, where)
    if not (ours.text and theirs.text) then return { unknown = TOO_LARGE } end
    if ours.text == theirs.text then return {} end
    local both = ours.text .. " " .. theirs.text
    last, repeats = both, both == last and repeats + 1 or 0
    if repeats == ATTEMPTS then
      return { difference = ("%s%d rows, and %s has %d%s"):format(where == "TRUE" and "" or ("where "
        .. tables.readable(where) .. " it has "), theirs.rows, pair.primary.name, ours.rows,
        ours.rows == theirs.rows and " with other values" or "") }
    end
  end
  return { unknown = "its rows keep changing, and cannot be locked without InnoDB and a primary key" }
end

--- MySQL releases the locks of a transaction before gtid_executed has it. Until then, gtid_owned has it.
--- Without this wait, the replica could be read before it has that transaction, and the row would look different.
---@param pair mysql_ha.Pair
local function await_commits(pair)
  local owned = pair.primary:is_mariadb() and "" or pair.primary:value("@@GLOBAL.gtid_owned"):gsub("#%d+", "")
  if owned == "" then return end
  ops.wait_until(function()
    return pair.primary.db:one("SELECT GTID_SUBSET(?, @@GLOBAL.gtid_executed) AS is_done", { owned }).is_done == 1
  end, { timeout = LOCK_SECONDS, every = "2ms" })
end

--- Compares one row while it cannot change on the primary. With a single lock, no client loses a deadlock to this.
---@param pair mysql_ha.Pair
---@param of mysql_ha.Table
---@param where string
---@return mysql_ha.Outcome
local function under_lock(pair, of, where)
  local sql = tables.rows_query(of, where)
  return pair.primary.db:session(function(session)
    -- wait_timeout releases the lock if opshost freezes. Only REPEATABLE READ also locks a row that is absent.
    session:execute(("%s, innodb_lock_wait_timeout = %d, wait_timeout = %d"):format(IN_UTC, LOCK_SECONDS,
      2 * LOCK_SECONDS))
    session:execute "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"
    session:execute "START TRANSACTION READ ONLY"
    local ours = session:execute(sql .. " LOCK IN SHARE MODE", nil, { timeout = times.query }).results[1][1]
    local theirs = ops.deadline(LOCK_SECONDS, function()
      await_commits(pair)
      chunk.catch_up(pair, LOCK_SECONDS)
      return chunk.query(pair.replica, of, sql)[1]
    end)
    session:execute "ROLLBACK"  -- raises if the lock was lost meanwhile
    if ours and not ours.digest or theirs and not theirs.digest then return { unknown = TOO_LARGE } end
    if (ours or {}).digest == (theirs or {}).digest then return {} end
    return { difference = ("the row %s %s"):format(tables.readable(where),
      not theirs and "is missing" or not ours and ("is not on " .. pair.primary.name) or "has other values") }
  end)
end

---@param pair mysql_ha.Pair
---@param of mysql_ha.Table
---@param where string
---@return mysql_ha.Outcome
local function one_row(pair, of, where)
  for _ = 1, ATTEMPTS do
    chunk.catch_up(pair, times.apply)  -- so that the lock is short
    local outcome = ops.try(function() return under_lock(pair, of, where) end,
      { "mysql.lock_timeout", "mysql.deadlock", "wait.timeout", "deadline.exceeded" })
    if outcome then return outcome end
  end
  return { unknown = ("the row %s stays locked, or its changes take more than %d s to arrive"):format(
    tables.readable(where), LOCK_SECONDS) }
end

---@param server mysql_ha.Server
---@param of mysql_ha.Table
---@param where string
---@param most integer
---@return table<string, string|false>  the digest of each row, by its condition
---@return boolean  true: there may be more rows
local function digests(server, of, where, most)
  local rows, found = chunk.query(server, of, ("%s LIMIT %d"):format(tables.rows_query(of, where), most)), {}
  for _, row in ipairs(rows) do found[tables.condition(of, "=", tables.key_of(of, row))] = row.digest or false end
  return found, #rows == most
end

--- Most rows match in one of a few comparisons. Only the others are locked, one at a time.
---@param pair mysql_ha.Pair
---@param of mysql_ha.Table
---@param where string
---@param size integer
---@return mysql_ha.Outcome
local function by_rows(pair, of, where, size)
  local suspects, unknown
  for _ = 1, ATTEMPTS do
    local ours, has_more = digests(pair.primary, of, where, 10 * size + 1000)
    chunk.catch_up(pair, times.apply)
    local theirs, replica_has_more = digests(pair.replica, of, where, 10 * size + 1000)
    if has_more or replica_has_more then unknown = "a chunk has grown too much" end
    local mismatches = {}
    for _, rows in ipairs { ours, theirs } do
      for row, digest in pairs(rows) do
        if (not digest or ours[row] ~= theirs[row]) and (not suspects or suspects[row]) then mismatches[row] = true end
      end
    end
    suspects = mismatches
    if not next(suspects) then break end
  end
  for i, row in ipairs(keys(suspects)) do
    if i > MOST_LOCKS then return { unknown = "too many of its rows keep changing; try smaller --chunk-rows" } end
    local outcome = one_row(pair, of, row)
    if outcome.difference or outcome.unknown then return outcome end
  end
  return { unknown = unknown }
end

--- For a range whose sums have not matched.
---@param pair mysql_ha.Pair
---@param of mysql_ha.Table
---@param where string
---@param size integer  about how many rows it has
---@return mysql_ha.Outcome
function chunk.examine(pair, of, where, size)
  if of.key and of.has_row_locks then return by_rows(pair, of, where, size) end
  return by_repeating(pair, of, where)
end

return chunk
