-- Reads archived binary logs on the machine of the repository. It is Perl, because Lua without the JIT compiler would
-- need minutes for a gigabyte, and the bytes would have to cross the network. The program is files/scanner.pl.
local library, list = require "mysql_ha.library", require "ops.list"
local sets, times = require "mysql_ha.lib.salvage.sets", library.settings.times
local server_text = require "shared.lib.server.text"

local scanner = {}

--- The text of the Perl program.
---@return string
function scanner.program() return library:read "files/scanner.pl" end

--- The input of the script.
---@param pieces mysql_ha.Piece[]
---@return string
function scanner.input(pieces)
  return table.concat(list.map(pieces, function(piece)
    return ("%s %d %s\n"):format(piece.log.path, piece.log.closed or 0, table.concat(list.map(piece.runs, function(run)
      return ("%s %d %d"):format(run.origin, run.first, run.last)
    end), " "))
  end))
end

---@param repository mysql_ha.Repository
---@param pieces mysql_ha.Piece[]
---@param ... string  the mode and its arguments
---@return string  begins with a line break
local function scan(repository, pieces, ...)
  local result = repository:read({ "env", "LC_ALL=C", "perl", "-e", scanner.program(), "--", ... },
    { stdin = scanner.input(pieces), cwd = repository.directory, timeout = times.copy, max_output = "1GiB" })
  return "\n" .. result.stdout
end

---@param output string
---@param label string?
---@return mysql_ha.Run[]
local function runs_in(output, label)
  local runs = {}
  local pattern = "\n" .. (label or "run") .. " (%S+) (%d+) (%d+) (%d+) (%d+)"
  for origin, first, last, began, latest in output:gmatch(pattern) do
    runs[#runs + 1] = { origin = origin, first = tonumber(first), last = tonumber(last), began = tonumber(began),
      latest = tonumber(latest) }
  end
  return runs
end

---@param origin string
---@param number string
---@return string
local function gtid_text(origin, number) return origin .. (sets.domain(origin) and "-" or ":") .. number end

---@class mysql_ha.LoggedTransaction
---@field gtid string
---@field time integer
---@field size integer  bytes in the log
---@field text string  its first statements, and the tables of its row changes; without secrets

---@param output string
---@param label string
---@return mysql_ha.LoggedTransaction[]
local function transactions_in(output, label)
  local found = {}
  for origin, number, time, size, text in output:gmatch("\n" .. label .. " (%S+) (%d+) (%d+) (%d+) ([^\n]*)") do
    found[#found + 1] = { gtid = gtid_text(origin, number), time = tonumber(time),
      size = tonumber(size), text = server_text.statement(text) }
  end
  return found
end

--- Fills in what the file of a log says.
---@param repository mysql_ha.Repository
---@param log mysql_ha.ArchivedLog
---@param now integer  by the clock of its server
function scanner.index(repository, log, now)
  -- A replica's log has the times of the primary, whose clock may be a little ahead.
  local output = scan(repository, { { log = log, runs = {} } }, "index", ("%d"):format(now + 60))
  local version, closed, flaw = output:match("\nlog (%S*) (%d+) ([^\n]*)")
  log.version, log.flaw, log.runs = version, flaw ~= "" and flaw or nil, runs_in(output)
  log.closed = tonumber(closed) --[[@as integer]]
end

---@class mysql_ha.FoundStop
---@field log mysql_ha.ArchivedLog
---@field runs mysql_ha.Run[]  all of that log before the stop
---@field before mysql_ha.LoggedTransaction[]
---@field stop mysql_ha.LoggedTransaction
---@field after mysql_ha.LoggedTransaction[]
---@field table string?  DATABASE.TABLE, if it changes rows
---@field database string?  the default database of its statement

--- The first transaction of some pieces that has a time or a later one, or that has a GTID.
---@param repository mysql_ha.Repository
---@param pieces mysql_ha.Piece[]
---@param ... string  seconds since 1970; or an origin and a number
---@return mysql_ha.FoundStop?
function scanner.stop(repository, pieces, ...)
  local output = scan(repository, pieces, "stop", ...)
  local piece = list.filter(pieces, function(one) return one.log.path == output:match("\nfile (%S+)") end)[1]
  return piece and { log = piece.log, runs = runs_in(output), before = transactions_in(output, "before"),
    stop = transactions_in(output, "stop")[1], after = transactions_in(output, "after"),
    table = output:match("\ntable ([^\n]+)"), database = output:match("\ndatabase ([^\n]+)") }
end

--- The transactions that change a table. Of many: the schema changes, the largest, the rarest and the last.
---@param repository mysql_ha.Repository
---@param pieces mysql_ha.Piece[]
---@param wanted { table: string, parents: string[], since: number, before: number, text: string }
---@return { transactions: mysql_ha.LoggedTransaction[], count: integer, compressed: integer }
function scanner.find(repository, pieces, wanted)
  local output = scan(repository, pieces, "find", wanted.table, table.concat(wanted.parents, "\n"),
    ("%d"):format(wanted.since), ("%d"):format(wanted.before), wanted.text)
  local count, compressed = output:match("\ncount (%d+) (%d+)")
  return { transactions = transactions_in(output, "found"), count = tonumber(count), compressed = tonumber(compressed) }
end

---@class mysql_ha.Kind : mysql_ha.LoggedTransaction  The first of the transactions of one session and shape.
---@field count integer
---@field session string  its number, or "unknown"

---@class mysql_ha.Choice
---@field all mysql_ha.Run[]
---@field alike mysql_ha.Run[]  without the kinds after the first
---@field kinds mysql_ha.Kind[]  the first ones in the ranges
---@field kind_count integer
---@field compressed integer  transactions in the ranges whose tables are unknown
---@field missing string?  a GTID that the pieces lack, or the end of a range that precedes its start

--- Finds single transactions, and those of ranges that change one of some tables.
---@param repository mysql_ha.Repository
---@param pieces mysql_ha.Piece[]
---@param tables string[]  none: any
---@param items mysql_ha.Stop[][]  one GTID, or the first and the last
---@return mysql_ha.Choice
function scanner.choose(repository, pieces, tables, items)
  local words = list.map(items, function(item)
    local ends = list.map(item, function(one) return ("%s %d"):format(one.gtid.origin, one.gtid.number) end)
    return table.concat(ends, " ")
  end)
  local output = scan(repository, pieces, "choose", table.concat(tables, "\n"), unpack(words))
  local kinds, number = transactions_in(output, "example") --[[@as mysql_ha.Kind[] ]], 0
  for count, session in output:gmatch("\nkind (%d+) (%S+)") do
    number = number + 1
    kinds[number].count, kinds[number].session = tonumber(count) --[[@as integer]], session
  end
  local kind_count, compressed = output:match("\ncount (%d+) (%d+)")
  local origin, missing = output:match("\nmissing (%S+) (%d+)")
  return { all = runs_in(output), alike = runs_in(output, "alike"), kinds = kinds, kind_count = tonumber(kind_count),
    compressed = tonumber(compressed), missing = origin and gtid_text(origin, missing) }
end

return scanner
