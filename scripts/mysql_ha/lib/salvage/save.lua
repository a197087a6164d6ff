-- Saves the transactions of a log that another server lacks.
local here, mysql, ops = require "local", require "mysql", require "ops"
local errors, reader = require "mysql_ha.lib.salvage.errors", require "mysql_ha.lib.salvage.reader"
local sets, sources = require "mysql_ha.lib.salvage.sets", require "mysql_ha.lib.salvage.sources"
local writer = require "mysql_ha.lib.salvage.writer"

-- The files get their final names only after the sync, so that a crash cannot leave a partial file under such a name.
local PUBLISH = [[
set -e
sync -- "$1.part/sql" "$1.part/events"
mv -fT -- "$1.part/events" "$1.binlog"
mv -fT -- "$1.part/sql" "$1"
sync -- "$(dirname -- "$1")"]]

---@class mysql_ha.SaveOptions
---@field log "binary"|"relay"
---@field wanted string
---@field has string
---@field path string  gets the SQL; PATH.binlog gets the same transactions as a binary log
---@field timeout number
---@field most_bytes integer?  it leaves out the last transaction if that is larger

--- MariaDB's sets do not show a gap. So a domain's first saved transaction has to follow one that is in `has`: in the
--- log, or by its number.
---@param has mysql_ha.Ranges
---@return fun(origin: string, number: number, is_saved: boolean): boolean  takes each GTID; false: a gap is before it
local function continuity(has)
  local is_joined, ends = {}, {}
  for origin, ranges in pairs(has) do ends[("%s-%d"):format(sets.domain(origin) or "", ranges[1].last)] = true end
  local domains = setmetatable({}, { __index = function(known, origin)
    known[origin] = sets.domain(origin) or false
    return known[origin]
  end })
  return function(origin, number, is_saved)
    local domain = domains[origin]
    if not domain or is_joined[domain] then return true end
    is_joined[domain] = sets.contains(has, origin, number)
      or is_saved and (number == 1 or ends[("%s-%d"):format(domain, number - 1)])
    return is_joined[domain] or not is_saved
  end
end

--- The GTIDs of MySQL that are needed and not saved, although a later one is.
--- MySQL accepts such a gap, and would apply the later transactions to the wrong rows.
---@param needed mysql_ha.Ranges
---@param saved string
---@return string
local function holes(needed, saved)
  local span = {}
  for origin, ranges in pairs(sets.parse(saved)) do sets.add(span, origin, 1, ranges[#ranges].last) end
  return mysql.gtid_subtract(sets.common(needed, sets.text(span)), saved)
end

---@param server mysql_ha.Server
---@param source mysql_ha.LogSource
---@param needed mysql_ha.Ranges
---@param options mysql_ha.SaveOptions
---@param output mysql_ha.LogWriter
---@return string
local function copy(server, source, needed, options, output)
  local saved, highest, continues = {}, {}, continuity(sets.parse(options.has))
  ---@param problem string
  local function refuse(problem)
    errors.raise("mysql.dump", ("the %s log of %s %s"):format(options.log, server.name, problem))
  end
  local state = { kind = source.kind, wanted = needed }
  ---@param origin string
  ---@param number integer
  ---@return boolean
  function state.keeps(origin, number)
    if not sets.contains(needed, origin, number) then return false end
    if options.most_bytes and number == needed[origin][#needed[origin]].last then
      local with_it = mysql.gtid_union(sets.text(saved), sets.text { [origin] = { { first = number, last = number } } })
      state.most_bytes = mysql.gtid_subtract(sets.text(needed), with_it) == "" and options.most_bytes or nil
    end
    return true
  end
  ---@param transaction mysql_ha.Transaction
  function state.each(transaction)
    local origin, number = transaction.origin, transaction.number
    if number <= (highest[origin] or -1) then
      if source.kind == "relay" and (not transaction.events or sets.contains(saved, origin, number)) then return end
      if sets.domain(origin) then
        refuse(("has %s-%d after %s-%d, so GTIDs do not tell which transactions another server has")
          :format(origin, number, origin, highest[origin]))
      end
    end
    if not continues(origin, number, transaction.events ~= nil) and not source.has_start then
      refuse(("begins with %s-%d, and lacks the transactions before that"):format(origin, number))
    end
    if not transaction.events then return end
    highest[origin] = math.max(highest[origin] or 0, number)
    sets.add(saved, origin, number, number)
    output:add(transaction)
  end
  for _, file in ipairs(source.logs) do
    if source.kind ~= "relay" then
      for origin, ranges in pairs(sets.parse(reader.head(file).before or "")) do
        continues(origin, ranges[1].last, false)
      end
    end
    local scan = reader.scan(state, file)
    if scan.is_too_large and next(saved) and not scan.has_incident then break end
    local problem = scan.problem or scan.has_incident and "notes an incident: changes are missing in it"
    -- What comes after the last wanted transaction does not matter.
    if problem and mysql.gtid_subtract(sets.text(needed), sets.text(saved)) ~= ""
      or scan.has_incident and next(saved) then
      errors.raise("mysql.dump", ("%s on %s %s"):format(file.path, server.name, problem))
    end
  end
  output:flush()
  local gtids = sets.text(saved)
  if holes(needed, gtids) ~= "" then refuse(("lacks %s, and has later ones"):format(holes(needed, gtids))) end
  return gtids
end

--- Saves the complete transactions that are in `wanted` and not in `has`. It writes nothing on the server's host, and
--- leaves its replication alone. Call it in a repeatable step.
---@param server mysql_ha.Server
---@param options mysql_ha.SaveOptions
---@return string?  the GTIDs that it saved; nil in a plan
return function(server, options)
  local folder = options.path .. ".part"
  local is_run = writer.make_folder(folder)
  return ops.with({ close = function() writer.remove_folder(folder) end }, function()
    local what = ("saving the %s log of %s"):format(options.log, server.name)
    local saved = errors.within(options.timeout, what, function()
      local needed = is_run and sets.between(options.wanted, options.has) or nil
      local source
      if options.log == "binary" then
        source = sources.binary(server, needed, folder)
      elseif needed then
        source = sources.relay(server, needed)
      end
      if not needed or not source then return nil end
      writer.append(folder .. "/sql", ("-- Transactions from the %s log of %s. Replay them once, with mysql "
        .. "--binary-mode.\n"):format(options.log, server.name))
      return copy(server, source, needed, options, writer.open(server, folder .. "/sql", folder .. "/events"))
    end)
    here.run({ "sh", "-c", PUBLISH, "sh", options.path }, { repeatable = true })
    return saved
  end)
end
