-- The transactions that --take-back names: where they are in the archive, and what a server has after them.
local list = require "ops.list"
local history, restore = require "mysql_ha.lib.backups.history", require "mysql_ha.lib.backups.restore"
local states, stop = require "mysql_ha.lib.backups.states", require "mysql_ha.lib.backups.stop"
local scanner, sets = require "mysql_ha.lib.backups.scanner", require "mysql_ha.lib.salvage.sets"
local printable = require("mysql_ha.lib.report").printable

local accident = {}

---@class mysql_ha.Accident
---@field state string  as in mysql_ha.Goal, after the last transaction
---@field server string
---@field result string  as in mysql_ha.Recovery
---@field count integer  of all transactions from the first to the last
---@field chosen mysql_ha.Run[]?  those to take back; nil: all
---@field alike mysql_ha.Run[]?  only if the operator has to choose: those that are like the first

---@class mysql_ha.NamedAccident
---@field first mysql_ha.Stop
---@field last mysql_ha.Stop
---@field items mysql_ha.Stop[][]  one GTID, or the first and the last of a range
---@field tables string[]

-- They are arguments of one command.
local MOST_ITEMS = 1000

--- Whether two GTIDs are counted together, and the first has the lower number.
---@param one mysql_ha.Stop
---@param other mysql_ha.Stop
---@return boolean
local function precedes(one, other)
  local a, b = assert(one.gtid), assert(other.gtid)
  return (sets.domain(a.origin) or a.origin) == (sets.domain(b.origin) or b.origin) and a.number < b.number
end

---@param p table  the parameters of mysql_ha.recover
---@return mysql_ha.NamedAccident?
---@return string?  the problem
function accident.parse(p)
  if p.before or p["until"] or p.copy_back then
    return nil, "--take-back names the stop and finds the tables itself; leave out --before, --until and --copy-back"
  end
  if not p.into then return nil, "--take-back compares in a private server; add --into DIRECTORY" end
  local items, tables, has_range = {}, {}, false
  for word in p.take_back:gsub("%s*%.%.%s*", ".."):gmatch("[^,%s]+") do
    local from, to = word:gsub("^(.+:)(%d+)%-(%d+)$", "%1%2..%1%3"):match("^(.-)%.%.(.*)$")
    local first, last = stop.parse(from or word), stop.parse(to or word)
    if not (first and last) then
      return nil, ("--take-back takes GTIDs and ranges, as in 0-1-4711,0-1-4720..0-1-4729; got %q"):format(word)
    end
    items[#items + 1], has_range = { first, from and last }, has_range or from ~= nil
  end
  if not items[1] or #items > MOST_ITEMS then
    return nil, ("--take-back takes from 1 to %d GTIDs or ranges; got %d"):format(MOST_ITEMS, #items)
  end
  for name in (p.table or ""):gsub("`", ""):gmatch("%s*([^,]*[^,%s])") do
    if not name:find("^[^.]+%..") then return nil, ("name --table %q as DATABASE.TABLE"):format(name) end
    tables[#tables + 1] = name
  end
  if p.table and not (has_range and tables[1]) then
    return nil, "--table chooses transactions from a range; give --take-back FIRST..LAST, or leave out --table"
  end
  local first, last = items[1][1], items[#items][2] or items[#items][1]
  for _, item in ipairs(items) do
    if precedes(item[1], first) then first = item[1] end
    if precedes(last, item[#item]) then last = item[#item] end
  end
  return { first = first, last = last, items = items, tables = tables }, nil
end

---@param runs mysql_ha.Run[]
---@return integer
local function count_of(runs) return restore.count { { runs = runs } } end

--- The number of the transactions to take back.
---@param found mysql_ha.Accident
---@return integer
function accident.size(found) return found.chosen and count_of(found.chosen) or found.count end

--- The part of the archive between the end of a recovery and a later state.
---@param catalog mysql_ha.Catalog
---@param recovery mysql_ha.Goal|mysql_ha.Recovery
---@param later { state: string, server: string }
---@return mysql_ha.Piece[]
---@return mysql_ha.Piece[]  all from the backup on
function accident.pieces(catalog, recovery, later)
  local all, pieces = history.route(catalog, recovery.backup, later.state, later.server) or {}, {}
  for _, piece in ipairs(all) do
    local runs = states.clip(piece.runs, recovery.state, false, true)
    if runs[1] then pieces[#pieces + 1] = { log = piece.log, runs = runs } end
  end
  return pieces, all
end

--- The transactions at both ends, with their neighbours.
---@param first mysql_ha.FoundStop
---@param last mysql_ha.FoundStop
---@param chosen mysql_ha.Run[]
---@return string[]
local function lines_of(first, last, chosen)
  local lines, is_shown, unshown = {}, {}, count_of(chosen)
  ---@param transactions mysql_ha.LoggedTransaction[]
  local function add(transactions)
    for _, one in ipairs(list.filter(transactions, function(other) return not is_shown[other.gtid] end)) do
      local gtid = assert(assert(stop.parse(one.gtid)).gtid)
      local is_taken = states.has(chosen, gtid.origin, gtid.number)
      is_shown[one.gtid], unshown = true, unshown - (is_taken and 1 or 0)
      lines[#lines + 1] = printable(("%-9s  %s  %s  %s"):format(is_taken and "TAKE BACK" or "keep",
        stop.time_text(one.time), one.gtid, one.text))
    end
  end
  add(first.before)
  add { first.stop, unpack(first.after) }
  local middle = #lines + 1
  add(last.before)
  add { last.stop, unpack(last.after) }
  if unshown > 0 then table.insert(lines, middle, ("TAKE BACK  %d more"):format(unshown)) end
  return lines
end

---@param choice mysql_ha.Choice
---@return string[]
local function lines_of_kinds(choice)
  local lines = list.map(choice.kinds, function(kind)
    return printable(("%6d of the session %s, first at %s  %s  %s"):format(kind.count, kind.session,
      stop.time_text(kind.time), kind.gtid, kind.text))
  end)
  local more = choice.kind_count - #lines
  if more > 0 then lines[#lines + 1] = ("and %d more kinds"):format(more) end
  return { "The range has these transactions:", unpack(lines) }
end

--- Finds the named transactions, which begin at the stop of a recovery.
---@param ctx mysql_ha.Refuser
---@param repository mysql_ha.Repository
---@param catalog mysql_ha.Catalog
---@param goal mysql_ha.Goal  the state before the first one
---@param count integer  of the transactions that lead there
---@param named mysql_ha.NamedAccident
---@return mysql_ha.Accident
---@return mysql_ha.Piece[]  all that the private server applies
---@return string[]  for the operator
function accident.inspect(ctx, repository, catalog, goal, count, named)
  local last = named.last
  local first, gtid = assert(goal.found), assert(last.gtid)
  local disorder = ("%s does not follow %s in the archived logs. Name the earlier transaction first"):format(gtid.text,
    first.stop.gtid)
  if not states.is_beyond(gtid.text, goal.state) then ctx:refuse(disorder) end
  ---@type mysql_ha.Goal?, string?
  local ending, problem = goal, nil
  if gtid.text ~= first.stop.gtid then ending, problem = stop.resolve(repository, catalog, last, goal.backup.name) end
  if not ending then ctx:refuse(assert(problem)) end
  ---@cast ending -nil
  local found = { server = ending.server,
    state = states.after(ending.state, { { origin = gtid.origin, first = gtid.number, last = gtid.number } }) }
  local pieces, all = accident.pieces(catalog, goal, found)
  found.count, found.result = restore.count(pieces), history.result(goal.backup, all)
  local first_gtid = assert(assert(stop.parse(first.stop.gtid)).gtid)
  if not pieces[1] or restore.count(all) ~= count + found.count
    or not states.has(pieces[1].runs, first_gtid.origin, first_gtid.number) then
    ctx:refuse(disorder)
  end
  local choice = scanner.choose(repository, pieces, named.tables, named.items)
  if choice.missing then
    ctx:refuse(("%s is not between %s and %s in the archived logs. Check it, and name the earlier transaction first")
      :format(choice.missing, first.stop.gtid, gtid.text))
  elseif named.tables[1] and choice.compressed > 0 then
    ctx:refuse(("the tables of %d compressed transactions in the range are unknown. Name the GTIDs instead of --table")
      :format(choice.compressed))
  elseif named.tables[1] and choice.kind_count == 0 then
    ctx:refuse(("no transaction in the range names %s. For a cascade or a trigger, give the table of its statement")
      :format(table.concat(named.tables, " or ")))
  end
  local kind = choice.kinds[1]
  local is_mixed = choice.kind_count > 1 or kind and kind.session == "unknown" and kind.count > 1
  found.chosen, found.alike = choice.all, is_mixed and choice.alike or nil
  return found, all, is_mixed and lines_of_kinds(choice) or lines_of(first, assert(ending.found), choice.all)
end

--- Lets the operator choose, if a range may have the transactions of other clients.
---@param ctx ops.procedure.Context
---@param found mysql_ha.Accident  gets the choice
---@return boolean  false: none is taken back
function accident.ask(ctx, found)
  if not found.alike then return true end
  local all, alike = accident.size(found), count_of(found.alike)
  local answer = ctx:choose("the transactions", {
    choices = alike < all and { "all", "the first kind", "none" } or { "all", "none" }, assume = "all",
    text = ("The range may have the writes of other clients, which a take-back would undo too. Which of these %d "
      .. "transactions were wrong?"):format(all) })
  if answer == "the first kind" then found.chosen = found.alike end
  return answer ~= "none"
end

return accident
