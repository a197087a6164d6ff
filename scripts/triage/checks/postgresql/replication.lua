-- The replication of a PostgreSQL server: slots that retain WAL, and streams that have stopped.
local list, subjects = require "ops.list", require "triage.lib.result.subjects"
local format, limits = require "triage.lib.format", require("triage.library").settings.postgresql
local mounts, servers = require "triage.checks.host.mounts", require "triage.checks.postgresql.servers"

local replication = {}

--- Two WAL segments. A server keeps that much without any slot.
local HARMLESS_SIZE = 32 * 1024 * 1024
--- In seconds: how long a file may wait for an archiver that runs, and for one that has exited.
local SLOW_ARCHIVER, ARCHIVER_START = 120, 3

--- The free bytes of the file system with the data directory; nil: unknown.
---@param host triage.Host
---@param directory string
---@return number?
local function free_space(host, directory)
  local own = subjects.with_owners(host, "file:" .. directory .. "/pg_wal")[2]
  local mount = list.filter(mounts.of(host), function(one) return "mount:" .. one.path == own end)[1]
  return mount and mount.usage and mount.usage.free
end

--- Dropping a slot forces a new copy of its standby, so the next command only shows the slots.
---@param server triage.PostgresServer
---@param report triage.Report
---@param host triage.Host
function replication.slots(server, report, host)
  local rows = assert(server.rows)
  local free = rows.slot[1] and free_space(host, rows.server[1].directory) or math.huge
  for _, slot in ipairs(rows.slot) do
    local retained = slot.retained or 0
    local text = ("%s: the %s slot %s retains %s of WAL"):format(server.name, slot.is_active and "active" or "inactive",
      slot.name, format.size(retained))
    local next = { sh = servers.psql(server, "TABLE pg_replication_slots") }
    if slot.wal_status == "lost" then
      report:problem { subjects = { "slot:" .. slot.name }, next = next,
        text = ("%s: the slot %s has lost its WAL, so its client cannot continue"):format(server.name, slot.name) }
    elseif retained >= limits.slot_size or retained > math.max(free, HARMLESS_SIZE) then
      report:problem { stage = "resource", text = text, subjects = { "slot:" .. slot.name }, next = next,
        evidence = { free < math.huge and ("its disk has %s free"):format(format.size(free)) or nil } }
    elseif slot.retained and not slot.is_active then
      report:note(text)
    end
  end
end

---@param server triage.PostgresServer
---@param report triage.Report
local function check_standby(server, report)
  local state = assert(server.rows).server[1]
  local unit = (server.subjects[3] or ""):match("^unit:(.*)")
  local replayed = state.replayed_ago and ("its last transaction is from %s ago"):format(format.age(state.replayed_ago))
  if state.is_paused then
    report:problem { text = server.name .. " is a standby whose replay is paused", subjects = { "postgresql:replay" },
      evidence = { replayed }, next = { change = servers.psql(server, "SELECT pg_wal_replay_resume()") } }
  end
  -- A standby without primary_conninfo reads an archive.
  if not state.has_primary or state.receiver == "streaming" then return end
  local primary = state.primary_host and ("%s:%s"):format(state.primary_host, state.primary_port or "5432")
  report:problem { text = ("%s is a standby, and gets no WAL from %s"):format(server.name, primary or "its primary"),
    subjects = { "postgresql:receiver", server.subjects[3] }, needs = { primary and "address:" .. primary },
    evidence = { replayed }, next = unit and { logs = unit } or nil }
end

---@param server triage.PostgresServer
---@param report triage.Report
function replication.streams(server, report)
  local rows = assert(server.rows)
  if rows.server[1].is_standby then check_standby(server, report) end
  local commits, longest = 0, 0
  for _, session in ipairs(list.filter(rows.session, function(one) return one.wait_event == "SyncRep" end)) do
    commits, longest = commits + 1, math.max(longest, session.age or 0)
  end
  if commits > 0 and longest >= limits.lock_wait then
    report:problem { subjects = server.subjects, harms = true, since = os.time() - longest,
      text = ("%s: no synchronous standby confirms %s, for up to %s"):format(server.name,
        format.count(commits, "commit"), format.age(longest)),
      next = { sh = servers.psql(server, "TABLE pg_stat_replication") } }
  end
  for _, subscription in ipairs(rows.server[1].is_standby and {} or rows.subscription) do
    report:problem { subjects = { "subscription:" .. subscription.name },
      text = ("%s: the subscription %s is enabled, but does not run"):format(server.name, subscription.name),
      next = { sh = servers.psql(server, "TABLE pg_stat_subscription") } }
  end
  -- The archiver counts no failure if its command hangs. If the program is missing, it exits before it counts one.
  local archive = rows.archive[1]
  local patience = archive and archive.has_exited and ARCHIVER_START or SLOW_ARCHIVER
  if archive and (archive.has_failed or archive.stalled >= patience) then
    report:problem { subjects = { "postgresql:archive" }, next = { sh = servers.psql(server, "SHOW archive_command") },
      text = ("%s cannot archive %s, so its WAL grows"):format(server.name, archive.file),
      evidence = { ("%s not archived, and no progress for %s%s"):format(format.count(archive.waiting, "file"),
        format.age(archive.stalled), archive.has_exited and "; the archiver has exited" or "") } }
  end
end

return replication
