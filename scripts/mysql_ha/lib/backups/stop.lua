-- Where a recovery stops: turns a GTID or a time into one state of the cluster, and finds a backup that leads to it.
local list, mysql = require "ops.list", require "mysql"
local history, scanner = require "mysql_ha.lib.backups.history", require "mysql_ha.lib.backups.scanner"
local states = require "mysql_ha.lib.backups.states"

local stop = {}

---@class mysql_ha.Stop  One of the three.
---@field gtid { origin: string, number: number, text: string }?
---@field time integer?
---@field is_latest boolean?

---@class mysql_ha.Goal
---@field backup mysql_ha.Backup
---@field state string  the GTIDs to reach
---@field server string  one that had this state
---@field found mysql_ha.FoundStop?  nil: no archived transaction follows

---@param seconds number
---@return string
function stop.time_text(seconds) return tostring(os.date("!%Y-%m-%dT%H:%M:%SZ", seconds)) end

--- A time without a zone could be hours off: the server, the operator and the repository may each have another one.
---@param text string
---@return integer?
---@return string?  why it is no time
function stop.parse_time(text)
  local day, clock, zone = text:upper():match("^%s*(%d%d%d%d%-%d%d%-%d%d)[T ]+(%d%d:%d%d:?%d*)%s*(.-)%s*$")
  local example = "such as 2027-03-01T14:05:00+08:00, or 2027-03-01T06:05:00Z for UTC"
  if zone == "" then return nil, ("%q has no time zone; write a time %s"):format(text, example) end
  local hours, minutes = ((zone == "Z" or zone == "UTC") and "+00" or zone or ""):match("^([+-]%d%d):?(%d?%d?)$")
  local is_valid, seconds = pcall(function()
    return mysql.to_epoch(day .. " " .. (#clock == 5 and clock .. ":00" or clock),
      { utc_offset = hours .. ":" .. (minutes == "" and "00" or minutes) })
  end)
  if not (is_valid and seconds) then return nil, ("%q is no time in whole seconds, %s"):format(text, example) end
  return seconds --[[@as integer]], nil
end

---@param before string?
---@param time string?
---@return mysql_ha.Stop?
---@return string?  why they name no stop
function stop.parse(before, time)
  if (before == nil) == (time == nil) then
    return nil, "name the end of the recovery with one of --before GTID, --until TIME and --until latest"
  end
  if time then
    if time == "latest" then return { is_latest = true }, nil end
    local seconds, problem = stop.parse_time(time)
    return seconds and { time = seconds }, problem
  end
  local text = assert(before):lower():match("^%s*(.-)%s*$")
  local origin, number = text:match("^(%d+%-%d+)%-(%d+)$")
  for _, tag in ipairs { "", ":[%a_][%w_]*" } do
    if not origin then origin, number = text:match("^(%x+%-%x+%-%x+%-%x+%-%x+" .. tag .. "):(%d+)$") end
  end
  if not origin then return nil, ("--before takes one GTID, such as 0-1-4711 or UUID:4711, not %q"):format(before) end
  return { gtid = { origin = origin, number = tonumber(number), text = text } }, nil
end

---@param catalog mysql_ha.Catalog
---@param wanted mysql_ha.Stop
---@return mysql_ha.ArchivedLog[]
local function logs_with(catalog, wanted)
  return list.filter(catalog.logs, function(log)
    return not log.flaw and states.has(log.runs, wanted.gtid.origin, wanted.gtid.number)
  end)
end

--- Whether newer logs could not change the result.
---@param catalog mysql_ha.Catalog
---@param wanted mysql_ha.Stop
---@return boolean
function stop.is_archived(catalog, wanted)
  if wanted.gtid then return logs_with(catalog, wanted)[1] ~= nil end
  return wanted.time ~= nil and wanted.time <= assert(history.tip(catalog)).time
end

---@param window mysql_ha.Window
---@return string
function stop.window_text(window) return stop.time_text(window.from) .. " to " .. stop.time_text(window.to) end

--- The states that a stop can mean, with their servers. A GTID may be in the logs of several.
---@param repository mysql_ha.Repository
---@param catalog mysql_ha.Catalog
---@param wanted mysql_ha.Stop
---@param windows mysql_ha.Window[]
---@return table[]
local function goals_of(repository, catalog, wanted, windows)
  ---@param found mysql_ha.FoundStop
  ---@return table
  local function before(found)
    return { state = states.after(found.log.before, found.runs), server = found.log.server, found = found }
  end
  if wanted.gtid then
    return list.map(logs_with(catalog, wanted), function(log)
      return before(assert(scanner.stop(repository, { { log = log, runs = log.runs } }, wanted.gtid.origin,
        ("%d"):format(wanted.gtid.number))))
    end)
  end
  local tip = assert(history.tip(catalog))
  if wanted.is_latest then return { { state = tip.gtids, server = tip.server } } end
  local window = list.filter(windows, function(one) return one.from <= wanted.time and wanted.time <= one.to end)[1]
  if not window then return {} end
  -- Times in a log are not in order, and a session can set its own. So the stop is the first transaction with such a
  -- time at which its log was still open.
  local pieces = list.filter(window.pieces, function(piece) return piece.log.closed >= wanted.time end)
  local found = scanner.stop(repository, pieces, ("%d"):format(wanted.time))
  local last = window.pieces[#window.pieces]
  return { found and before(found) or { state = window.gtids, server = last and last.log.server or tip.server } }
end

--- Finds the newest backup that leads to a stop.
---@param repository mysql_ha.Repository
---@param catalog mysql_ha.Catalog
---@param wanted mysql_ha.Stop
---@param name string?  the only backup to use
---@return mysql_ha.Goal?
---@return string?  why there is none
function stop.resolve(repository, catalog, wanted, name)
  local windows, lacking = history.windows(catalog), nil
  local goals = goals_of(repository, catalog, wanted, windows)
  for i = #catalog.backups, 1, -1 do
    local backup = catalog.backups[i]
    for _, goal in ipairs((name or backup.name) == backup.name and goals or {}) do
      local pieces, unreached = history.route(catalog, backup, goal.state, goal.server)
      goal.backup, lacking = backup, lacking or unreached
      if pieces then return goal, nil end
    end
  end
  local cause = lacking and ("the archive has a gap: no usable log leads to %s"):format(lacking)
    or goals[1] and (name and "the backup " .. name .. " is not" or "no backup is") .. " from before that point"
    or wanted.gtid and ("no usable log of the archive has %s"):format(wanted.gtid.text)
    or ("%s is before the oldest backup, in a gap, or after the end of the archive"):format(stop.time_text(wanted.time))
  return nil, ("%s. %s can recover to: %s"):format(cause, repository.name,
    windows[1] and table.concat(list.map(windows, stop.window_text), ", and ") or "no time")
end

return stop
