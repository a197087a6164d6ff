-- Which backup and which archived transactions lead to a state of the cluster. Pure functions of the catalog.
--
-- A log's server had `before`, and then its transactions. So a route is found backwards, from the wanted state: take a
-- log that passes through it, continue with that log's `before`, and stop inside the backup. Logs of an abandoned
-- history never pass through a later state, and neither file names nor times take part.
local list, mysql = require "ops.list", require "mysql"
local sets, transactions = require "mysql_ha.lib.salvage.sets", require "mysql_ha.lib.transactions"
local states = require "mysql_ha.lib.backups.states"
local UNKNOWN, clip, highest, is_after = states.UNKNOWN, states.clip, states.highest, states.is_after
local is_same_position, positions = states.is_same_position, states.positions

---@class mysql_ha.Piece
---@field log mysql_ha.ArchivedLog
---@field runs mysql_ha.Run[]  the transactions to apply

---@class mysql_ha.Window  The cluster can be recovered to any time in it.
---@field from integer
---@field to integer
---@field gtids string  the state at its end
---@field backups mysql_ha.Backup[]  the oldest first
---@field pieces mysql_ha.Piece[]  from the oldest backup to the end

local history = {}

--- Completes the description of a log from what its server says about its two ends.
---@param catalog mysql_ha.Catalog
---@param log mysql_ha.ArchivedLog  with all runs of the file
---@param seeded string  see states.seeded
---@return mysql_ha.ArchivedLog[]  earlier logs of its server, completed with what this one shows of the seed
function history.settle(catalog, log, seeded)
  local listed, changed = log.before, {}
  -- After a crash the file may end in a part of a transaction.
  log.runs = clip(log.runs, log.after, true)
  if states.is_beyond(log.after, states.after(log.before, log.runs)) then
    log.flaw = log.flaw or "it lacks transactions that its server has, or is damaged"
  end
  local tops, is_begun = positions(log.before), {}
  for _, run in ipairs(log.runs) do
    local domain = sets.domain(run.origin)
    local top = (tops[domain or ""] or { number = 0 }).number
    if domain and run.first > top + 1 then
      if is_begun[domain] then log.flaw = ("its numbers jump to %s-%d"):format(run.origin, run.first) end
      log.before = mysql.gtid_union(log.before, ("%s-%s-%d"):format(domain, UNKNOWN, run.first - 1))
    end
    if domain then tops[domain], is_begun[domain] = { number = math.max(top, run.last), authors = {} }, true end
  end
  log.before, log.after = mysql.gtid_union(log.before, seeded), mysql.gtid_union(log.after, seeded)
  local later, unlisted = log, states.seeded(log.before, listed)
  for i = unlisted ~= "" and #catalog.logs or 0, 1, -1 do
    local earlier = catalog.logs[i]
    if earlier.server == log.server then
      local more = states.seeded(unlisted, earlier.after)
      if later.is_first or more == "" or states.is_beyond(later.before, mysql.gtid_union(earlier.after, more)) then
        break
      end
      earlier.before, earlier.after = mysql.gtid_union(earlier.before, more), mysql.gtid_union(earlier.after, more)
      later, changed[#changed + 1] = earlier, earlier
    end
  end
  return changed
end

--- Whether a log passes through a state. What the backup has does not count.
---@param log mysql_ha.ArchivedLog
---@param runs mysql_ha.Run[]  those of the log that are in the state
---@param state string
---@param base string  the GTIDs of the backup
---@return boolean
local function passes(log, runs, state, base)
  local reached = states.after(log.before, runs)
  if states.is_beyond(reached, mysql.gtid_union(state, base)) then return false end
  if state:find(":", 1, true) then return not states.is_beyond(state, mysql.gtid_union(reached, base)) end
  local tops = positions(reached)
  for domain, top in pairs(positions(state)) do
    if top.number > transactions.last_in(base, domain) and not is_same_position(tops[domain], top) then return false end
  end
  return true
end

--- MariaDB without gtid_strict_mode logs a number twice after a write on a replica. Numbers then cannot tell which
--- transactions a backup has.
---@param log mysql_ha.ArchivedLog
---@param base string
---@return boolean
local function repeats_numbers_of(log, base)
  local tops = {}
  for _, run in ipairs(log.runs) do
    local domain = sets.domain(run.origin)
    if not domain then return false end
    local top, floor = tops[domain] or transactions.last_in(log.before, domain), transactions.last_in(base, domain)
    if run.first <= floor and top >= floor then return true end
    tops[domain] = math.max(top, run.last)
  end
  return false
end

--- The transactions of a log that are in a state. That of a seeded MariaDB does not name the authors of the seed, so
--- what leads up to one of its transactions belongs to it. What a replica has written itself repeats a number.
---@param log mysql_ha.ArchivedLog
---@param state string
---@return mysql_ha.Run[]
local function runs_within(log, state)
  local runs, following = {}, {}
  for i = #log.runs, 1, -1 do
    local run, domain = log.runs[i], sets.domain(log.runs[i].origin)
    local parts = domain and following[domain] == run.last + 1 and { run } or clip({ run }, state, true)
    for j = #parts, 1, -1 do table.insert(runs, 1, parts[j]) end
    if domain and parts[1] then following[domain] = parts[1].first end
  end
  return runs
end

--- The log in which a route continues backwards. The same server's is preferred, as it has that server's order.
---@param logs mysql_ha.ArchivedLog[]
---@param state string
---@param base string
---@param server string?
---@return mysql_ha.ArchivedLog?
---@return mysql_ha.Run[]?  its transactions in that state
local function log_through(logs, state, base, server)
  for _, is_own in ipairs { true, false } do
    for i = #logs, 1, -1 do
      local log = logs[i]
      local is_near = not log.flaw and (log.server == server) == is_own and not is_after(log, state)
      for key, number in pairs(is_near and highest[state] or {}) do
        is_near = is_near and number <= math.max(highest[log.after][key] or 0, highest[base][key] or 0)
      end
      local runs = is_near and runs_within(log, state)
      if runs and clip(runs, base, false, true)[1] and passes(log, runs, state, base)
        and not repeats_numbers_of(log, base) then
        return log, runs
      end
    end
  end
  return nil, nil
end

---@param catalog mysql_ha.Catalog
---@param runs mysql_ha.Run[]  all that a route has passed
---@param start string  the state before them
---@param base string
---@return boolean  false: the backup is of a later state, or of another history
local function begins_at(catalog, runs, start, base)
  local tops = positions(start)
  for domain, top in pairs(positions(base)) do
    local is_passed = is_same_position(tops[domain], top) or states.has(runs, domain .. "-" .. next(top.authors),
      top.number)
    -- A seeded server does not know the domains that were last used before its seed.
    local is_used = tops[domain] ~= nil
    for _, log in ipairs(not is_passed and catalog.logs or {}) do
      for _, run in ipairs(log.runs) do is_used = is_used or sets.domain(run.origin) == domain end
    end
    if not is_passed and is_used then return false end
  end
  return true
end

--- Names the author of a seed's last transaction. After a failover with a loss two transactions have its number, and
--- the cluster has continued with the later one.
---@param catalog mysql_ha.Catalog
---@param state string
---@param backup mysql_ha.Backup
---@param time number  the seed is older
---@return string
local function with_authors(catalog, state, backup, time)
  for domain, top in pairs(positions(state)) do
    local last
    for _, log in ipairs(top.authors[UNKNOWN] and catalog.logs or {}) do
      for _, run in ipairs(log.runs) do
        if sets.domain(run.origin) == domain and run.first <= top.number and run.began <= time
          and (not last or run.began > last.began or run.began == last.began and run.last > last.last) then
          last = run
        end
      end
    end
    if last and (top.number > transactions.last_in(backup.gtids, domain)
      or last.last >= top.number and last.began >= backup.finished) then
      state = mysql.gtid_union(state, ("%s-%d"):format(last.origin, top.number))
    end
  end
  return state
end

--- The state before some runs of a log, without what its MariaDB may have written itself as a replica.
---@param log mysql_ha.ArchivedLog
---@param runs mysql_ha.Run[]
---@param state string  after them
---@param base string
---@return string
local function state_before(log, runs, state, base)
  if state:find(":", 1, true) then return log.before end
  local next_numbers = {}
  for i = #runs, 1, -1 do next_numbers[sets.domain(runs[i].origin) or ""] = runs[i].first end
  return mysql.gtid_union(log.before:gsub("(%d+)%-(%d+)%-(%d+)", function(domain, author, digits)
    local number, gtid = tonumber(digits), ("%s-%s-%s"):format(domain, author, digits)
    local is_repeated = number >= (next_numbers[domain] or math.huge)
      or transactions.last_in(select(2, transactions.divide(log.before, { [author] = true })), domain) >= number
    return author == log.server_id and is_repeated and number > transactions.last_in(base, domain)
      and mysql.gtid_subtract(gtid, state) ~= "" and "" or nil
  end), "")
end

--- The transactions between a backup and a state, in their order.
---@param catalog mysql_ha.Catalog
---@param backup mysql_ha.Backup
---@param goal string
---@param server string?  the one that had this state
---@return mysql_ha.Piece[]?
---@return string?  without a route: the state that no archived log reaches; nil if the backup is not in its history
function history.route(catalog, backup, goal, server)
  local base, state, backwards, passed, crossings, ending = backup.gtids, goal, {}, {}, { goal }, {}
  if base:find(":", 1, true) and states.is_beyond(base, goal) then return nil, nil end
  for _, log in ipairs(catalog.logs) do ending[log.server .. " " .. log.after] = log end
  while true do
    local log = ending[(server or "") .. " " .. state]
    local runs = log and not log.flaw and is_after(log, base) and log.runs or nil
    local is_whole = runs
    if not is_whole then
      state = with_authors(catalog, state, backup, backwards[1] and backwards[#backwards].log.closed or math.huge)
      if not states.is_beyond(state, base) then break end
      log, runs = log_through({ log }, state, base, server)
    end
    if not log then
      crossings[#crossings + 1], log, runs = state, log_through(catalog.logs, state, base, server)
    end
    if not (log and runs) then return nil, state end
    backwards[#backwards + 1] = { log = log, runs = is_whole or clip(runs, base, false, true) }
    for _, run in ipairs(runs) do passed[#passed + 1] = run end
    state, server = is_whole and log.before or state_before(log, runs, state, base), log.server
  end
  if not begins_at(catalog, passed, state, base) then return nil, nil end
  -- Positions do not show what a MariaDB wrote itself while it was a replica.
  for origin, digits in (base:find(":", 1, true) and "" or table.concat(crossings, ",")):gmatch("(%d+%-%d+)%-(%d+)") do
    local domain, number = sets.domain(origin), tonumber(digits) or 0
    if domain and origin ~= domain .. "-" .. UNKNOWN and number > transactions.last_in(base, domain)
      and not states.has(passed, origin, number) then
      return nil, ("%s-%s"):format(origin, digits)
    end
  end
  local pieces = {}
  for i = #backwards, 1, -1 do pieces[#pieces + 1] = backwards[i] end
  return pieces, nil
end

--- What a server reports after it has applied a route: all GTIDs for MySQL, the position for MariaDB.
---@param backup mysql_ha.Backup
---@param pieces mysql_ha.Piece[]
---@return string
function history.result(backup, pieces)
  local gtids, last = backup.gtids, {}
  for gtid, domain in gtids:gmatch("((%d+)%-%d+%-%d+)") do last[domain] = gtid end
  for _, piece in ipairs(pieces) do
    gtids = states.after(gtids, piece.runs)
    for _, run in ipairs(piece.runs) do last[sets.domain(run.origin) or ""] = ("%s-%d"):format(run.origin, run.last) end
  end
  if not backup.is_mariadb then return gtids end
  local words = {}
  for _, gtid in pairs(last) do words[#words + 1] = gtid end
  table.sort(words)
  return table.concat(words, ",")
end

--- The newest state that the repository knows. A backup may be newer than the archive.
---@param catalog mysql_ha.Catalog
---@return mysql_ha.Tip?
function history.tip(catalog)
  local tip, newest = catalog.tip, catalog.backups[#catalog.backups]
  if newest and (not tip or newest.finished >= tip.time and states.is_beyond(newest.gtids, tip.gtids)) then
    return { gtids = newest.gtids, time = newest.finished + 1, server = newest.server }
  end
  return tip
end

--- The time up to which a log shows the cluster's state. A replica that lags closes its log much later.
---@param log mysql_ha.ArchivedLog
---@return integer
function history.reach(log)
  local latest = 0
  for _, run in ipairs(log.runs) do latest = math.max(latest, run.latest or 0) end
  return math.min(latest, log.closed)
end

--- The logs that no other one continues, the newest first.
---@param catalog mysql_ha.Catalog
---@return mysql_ha.ArchivedLog[]
local function ends(catalog)
  local is_continued, found = {}, {}
  for _, log in ipairs(catalog.logs) do is_continued[log.before] = is_continued[log.before] or not log.flaw end
  for _, log in ipairs(catalog.logs) do
    if not log.flaw and not is_continued[log.after] then table.insert(found, 1, log) end
  end
  return found
end

--- The periods of the cluster's present history that can be recovered, the oldest first. Between two of them is a gap.
---@param catalog mysql_ha.Catalog
---@return mysql_ha.Window[]
---@return mysql_ha.Backup[]  those of an abandoned history
function history.windows(catalog)
  local tip, windows = history.tip(catalog), {}
  if not tip then return {}, {} end
  local left = catalog.backups
  ---@param gtids string
  ---@param time integer
  ---@param server string
  local function add(gtids, time, server)
    local lost = transactions.lacking(gtids, "", tip.gtids)
    -- The last log of a failed primary may end in transactions that its successor never had.
    if lost ~= "" then return end
    local window = { gtids = gtids, backups = {} }
    left = list.filter(left, function(backup)
      local pieces = history.route(catalog, backup, gtids, server)
      if not pieces then return true end
      window.pieces, window.from = window.pieces or pieces, window.from or backup.finished + 1
      window.backups[#window.backups + 1], window.to = backup, math.max(time, window.from)
      return false
    end)
    windows[#windows + 1] = window.from and window or nil
  end
  add(tip.gtids, tip.time, tip.server)
  for _, log in ipairs(left[1] and ends(catalog) or {}) do add(log.after, history.reach(log), log.server) end
  for i = #catalog.backups, 1, -1 do
    local backup = catalog.backups[i]
    if list.contains(left, backup) then add(backup.gtids, backup.finished + 1, backup.server) end
  end
  table.sort(windows, function(a, b) return a.from < b.from end)
  return windows, left
end

--- The archived transactions that the cluster has given up, as after a failover with --accept-loss.
---@param catalog mysql_ha.Catalog
---@return string[]
function history.abandoned(catalog)
  local tip, found = history.tip(catalog), {}
  if not tip then return found end
  for _, log in ipairs(ends(catalog)) do
    local is_abandoned = transactions.lacking(log.after, "", tip.gtids) ~= ""
    for _, run in ipairs(is_abandoned and clip(log.runs, tip.gtids, false) or {}) do
      local separator = sets.domain(run.origin) and "-" or ":"
      found[#found + 1] = ("%s%s%d to %d, in %s of %s"):format(run.origin, separator, run.first, run.last, log.name,
        log.server)
    end
  end
  return found
end

--- What retention deletes. It keeps the backups of the recovery window, the newest one before it, the last tested
--- one, and every log that a kept backup lacks.
---@param catalog mysql_ha.Catalog
---@param oldest number  the start of the recovery window
---@return mysql_ha.Backup[]
---@return mysql_ha.ArchivedLog[]
function history.expired(catalog, oldest)
  local _, abandoned = history.windows(catalog)
  local all, tested, base, expired, kept = { unpack(catalog.unlogged or {}) }, nil, nil, {}, {}
  for _, backup in ipairs(catalog.backups) do all[#all + 1] = backup end
  for _, backup in ipairs(all) do
    if backup.tested and (not tested or backup.tested >= tested.tested) then tested = backup end
    local is_before = backup.finished < oldest and not list.contains(abandoned, backup)
    if is_before and (not base or backup.finished >= base.finished) then base = backup end
  end
  for _, backup in ipairs(all) do
    if backup ~= all[#all] and backup ~= tested and backup ~= base and backup.finished < oldest then
      expired[#expired + 1] = backup
    elseif not backup.is_unlogged then
      kept[#kept + 1] = backup
    end
  end
  return expired, list.filter(kept[1] and catalog.logs or {}, function(log)
    for _, backup in ipairs(kept) do
      if is_after(log, backup.gtids) or clip(log.runs, backup.gtids, false, true)[1] then return false end
    end
    return true
  end)
end

return history
