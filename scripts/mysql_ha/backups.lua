-- opshost run mysql_ha.backups [--servers HOSTS] [--json]: shows the backups, the times to which they can recover the
-- cluster, and every gap. Exit code 2: the newest archived state cannot be recovered.
-- With --table DATABASE.TABLE [--since TIME] [--until TIME] [--match TEXT] it archives the newest logs, and lists the
-- transactions that have changed that table.
local data, list, ops = require "data", require "ops.list", require "ops"
local archive, history = require "mysql_ha.lib.backups.archive", require "mysql_ha.lib.backups.history"
local cluster = require "mysql_ha.lib.backups.cluster"
local copy_back = require "mysql_ha.lib.backups.copy_back"
local row_programs = require "mysql_ha.lib.backups.row_programs"
local repositories = require "mysql_ha.lib.backups.repository"
local scanner, stop = require "mysql_ha.lib.backups.scanner", require "mysql_ha.lib.backups.stop"
local printable, size_text = require("mysql_ha.lib.report").printable, require("mysql_ha.lib.seed.data").text
local quoted, time_text = require("mysql_ha.lib.discovery.arguments").quoted, stop.time_text

local USAGE = "[--servers HOSTS] [--json] [--table DATABASE.TABLE [--since TIME] [--until TIME] [--match TEXT]]"

---@diagnostic disable-next-line: undefined-field (each run sets ops.args)
local arguments = ops.args
if list.contains(arguments, "--help") then
  return print(("usage: opshost run mysql_ha.backups %s\n\nTIME has a zone, as in 2027-03-01T14:05:00+08:00, or is a "
    .. "duration before now, such as 2h."):format(USAGE))
end
local given = require "mysql_ha.lib.flags"(arguments, { "servers", "table", "since", "until", "match" },
  "use " .. USAGE)
local is_json, repository = list.contains(arguments, "--json"), repositories.open()
local catalog, group = repository:catalog(), cluster(given.servers or "@mysql")

---@param format string
---@param ... any
local function say(format, ...)
  if not is_json then print(printable(format:format(...))) end
end

---@param flag string
---@return number?
local function time_of(flag)
  local text = given[flag]
  if not text then return nil end
  if text:find("^%d[%d.]*%l[%w.]*$") then return math.floor(os.time() - ops.seconds(text)) end
  local seconds, problem = stop.parse_time(text)
  return seconds or error(("--%s: %s"):format(flag, problem), 0)
end

--- The tables whose foreign keys cascade to a table. No log names the rows of a cascade.
---@param name string
---@return string[]?  nil: the primary cannot be asked
local function parents_of(name)
  local result = ops.try(function()
    local primary = group.names[1] and group:survey().primary
    local server = primary and group:get(primary)
    return server and server.has_files and server:host():read({ "env", "LC_ALL=C", "perl", "-e",
      row_programs.text "parents", "--", table.concat(copy_back.client(server), "\n"), name })
  end, archive.FAILURES)
  return result and row_programs.labelled(result.stdout, "parent") or nil
end

---@return table
local function find()
  local name = given.table:gsub("`", "")
  if not name:find("^[^.]+%..") then error(("name the table %q as DATABASE.TABLE"):format(given.table), 0) end
  local parents = parents_of(name)
  local wanted = { table = name, parents = parents or {}, since = time_of "since" or 0,
    before = time_of "until" or (2 ^ 40), text = given.match or "" }
  local archived, failure = ops.try(function()
    return { refusal = repository:obstacle(group) or archive.run(repository, group, catalog, group:survey()).refusal }
  end, { "gate.observe_only", unpack(archive.FAILURES) })
  local unarchived = failure and failure.message or archived.refusal
  local pieces, windows = {}, history.windows(catalog)
  for _, window in ipairs(windows) do
    for _, piece in ipairs(window.pieces) do
      if piece.log.closed >= wanted.since then pieces[#pieces + 1] = piece end
    end
  end
  local found = scanner.find(repository, pieces, wanted)
  for _, one in ipairs(found.transactions) do
    say("%s  %s  %7d B  %s", time_text(one.time), one.gtid, one.size, one.text)
  end
  say("%d %s changed %s in the archive of %s.", found.count, found.count == 1 and "transaction has"
    or "transactions have", given.table, windows[1] and table.concat(list.map(windows, stop.window_text), ", and ")
    or "no time")
  if not parents then
    say "Cascades were not searched, because root on the primary could not be asked for the table's parents."
  elseif parents[1] then
    say("That includes the updates and deletes of %s, which can cascade to it.", table.concat(parents, ", "))
  end
  if found.count > #found.transactions then
    say("These are the schema changes, the largest, the rarest and the last. --since, --until and --match narrow the "
      .. "search.")
  end
  if found.compressed > 0 then say("%d compressed transactions were not searched.", found.compressed) end
  if unarchived then say("Newer logs were not searched: %s.", unarchived) end
  if found.count > 0 then
    say("To get the table as it was before one of them: %s", group:command("recover --target HOST --into /var/lib "
      .. "--before GTID --copy-back " .. quoted(given.table)))
    say("To undo the row changes of one, and keep later writes: %s",
      group:command "recover --target HOST --into /var/lib --take-back GTID")
  end
  return { transactions = data.list(found.transactions), count = found.count, compressed = found.compressed,
    unarchived = unarchived }
end

---@return table
local function overview()
  local windows, abandoned_backups = history.windows(catalog)
  local tip, last, gaps = assert(history.tip(catalog)), windows[#windows], {}
  for _, backup in ipairs(catalog.backups) do
    say("%s  of %s by %s, %s, %s%s", backup.name, backup.server, backup.method, size_text(backup.size),
      backup.tested and "tested " .. time_text(backup.tested) or "not tested",
      list.contains(abandoned_backups, backup) and "; it has transactions that the cluster has given up" or "")
  end
  say("%d archived logs.", #catalog.logs)
  local is_current = last ~= nil and last.gtids == tip.gtids
  for i, window in ipairs(windows) do
    say("Recoverable: %s", stop.window_text(window))
    local next_start = windows[i + 1] and windows[i + 1].from or not is_current and tip.time
    if next_start then
      gaps[#gaps + 1] = { from = window.to, to = next_start, after = window.gtids }
      say("Gap:         %s, after the GTIDs %s", stop.window_text(gaps[#gaps]), window.gtids)
    end
  end
  for _, log in ipairs(catalog.logs) do
    if log.flaw then say("Unusable: %s of %s: %s.", log.name, log.server, log.flaw) end
  end
  local abandoned = history.abandoned(catalog)
  for _, text in ipairs(abandoned) do say("Given up by the cluster, and never replayed: %s.", text) end
  if not is_current then say("No backup leads to the present state. Run `%s`.", group:command "backup") end
  return { is_current = is_current, backups = data.list(catalog.backups), gaps = data.list(gaps),
    abandoned = data.list(abandoned), windows = data.list(list.map(windows, function(window)
      return { from = window.from, to = window.to, gtids = window.gtids }
    end)) }
end

if not given.table and (given.since or given["until"] or given.match) then
  error("--since, --until and --match need --table; use " .. USAGE, 0)
end
local owner = group.names[1] and repository:other_owner(group)
if owner then error(owner, 0) end
local result = { is_current = false }
for _, backup in ipairs(catalog.unlogged) do
  say("%s  of %s by %s, %s, without a binary log", backup.name, backup.server, backup.method, size_text(backup.size))
end
if catalog.backups[1] then
  result = given.table and find() or overview()
elseif catalog.unlogged[1] then
  say "There are no logs. `mysql_ha.recover --until latest --backup NAME` recovers the data of one backup."
else
  say("%s has no backup. Run `%s`.", repository.name, group:command "backup")
end
result.unlogged = catalog.unlogged[1] and data.list(catalog.unlogged)
if is_json then print(data.to_json(result)) end
if result.is_current == false then os.exit(2) end
