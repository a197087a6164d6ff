-- The one decision of the library: what is wrong, what to run next, and whether a procedure may act. It is a pure
-- function of the facts that evidence.lua reads. `status` prints its findings, and every procedure asks it first.
--
--   decision/pair.lua         which side of a two-way pair is the primary
--   decision/roles.lua        which server is the primary, or was the last one
--   decision/health.lua       what is wrong, with the next command
--   decision/failover.lua     whether to replace the primary, and with which flags
--   decision/candidate.lua    which survivor is the best one, and which servers can follow it
--   decision/preference.lua   the site's rules about the next primary
--   decision/history.lua      which transactions are the old primary's, and where a candidate can get them
--   decision/verdict.lua      what a failover can promise about acknowledged writes
--   decision/repair.lua       whether to reopen a read-only primary
--   decision/rejoin.lua       whether a server can replicate from the primary
--   decision/errant.lua       whether errant transactions can be declared harmless
--   decision/switchover.lua   which replica takes over from a healthy primary
local health, roles = require "mysql_ha.lib.decision.health", require "mysql_ha.lib.decision.roles"
local errant, topology = require "mysql_ha.lib.decision.errant", require "mysql_ha.lib.decision.topology"
local drift, pair = require "mysql_ha.lib.decision.drift", require "mysql_ha.lib.decision.pair"

local RULES = {
  declare_harmless = errant.decide,
  failover = require("mysql_ha.lib.decision.failover").decide,
  rejoin = require("mysql_ha.lib.decision.rejoin").decide,
  repair = require("mysql_ha.lib.decision.repair").decide,
  switchover = require("mysql_ha.lib.decision.switchover").decide,
}

---@class mysql_ha.Facts  Plain data. A field that could not be read is nil.
---@field members mysql_ha.Member[]  sorted by name
---@field selection string  what every command needs to select these servers: "" or " --servers db1,db2"
---@field earlier_failure mysql_ha.EarlierFailure?  of the latest failover, if that has promoted no server

---@class mysql_ha.Member  The fields from `version` to `is_jammed` need the state "up".
---@field name string
---@field state "up"|"down"|"hanging"|"unknown"  hanging: it runs, and does not answer. unknown: it refuses opshost
---@field error string?  why it is not up
---@field writable boolean?  may also be known of a server that hangs
---@field id string?  its server_id
---@field origin string?  its name in GTIDs: the server_uuid of MySQL, the server_id of MariaDB
---@field version string
---@field executed string  GTIDs
---@field received string  `executed`, and its relay log
---@field logged string?  MariaDB: gtid_binlog_state
---@field purged string?  its binary log can send only what follows these GTIDs
---@field may_skip boolean?  MariaDB without gtid_strict_mode, which skips what precedes an unknown position
---@field is_empty boolean?  it lacks its databases, for example after an interrupted rebuild
---@field unchecked string?  says that `is_empty` could not be read
---@field errant string?  what it has executed and its source lacks
---@field examined mysql_ha.Examined?  its errant transactions, as its binary log shows them
---@field filter string?  a filter that drops data of applications
---@field has_filters boolean?  also true for filters of system schemas
---@field replica mysql_ha.Channel?  nil: it has no source
---@field semi_sync mysql.SemiSync?
---@field variables table<string, string>?  the global variables that decision/drift.lua compares
---@field skipped_errors integer?  how many errors its applier has ignored since the server's start
---@field lock string?  describes a lock that blocks its applier, or every write
---@field stalled string?  describes commits that have waited for long
---@field blocked string?  describes writers that have waited for long for another session
---@field is_jammed boolean?  they have waited for a lock on tables so long that it counts as an outage
---@field disk string?  describes a full disk
---@field last_poll mysql_ha.Poll?  of a silent primary: what the watcher has seen last
---@field has_ssh boolean?  its host answers, so its files can be read
---@field is_stopped boolean?  its host shows that no server runs
---@field is_starting boolean?  its host shows a server that does not listen yet, as in crash recovery
---@field is_fenced boolean?  its host shows a fence
---@field is_unreachable boolean?  its host does not answer by ssh either, so it may only be cut off from opshost
---@field older string?  MySQL: what it had before the first transaction in the log of its dead primary
---@field has_keepalived boolean?
---@field promotion ("prefer"|"avoid"|"never")?  this and the next three are host variables
---@field kept_source string?  the source with which a switchover leaves it
---@field location string?
---@field in_maintenance boolean?
---@field has_address boolean?  it holds the address of keepalived; only read of a pair with two writable sides
---@field log mysql_ha.Log?  its binary log, read as files; only if that can decide something
---@field unread string?  evidence that should be readable and is not, with the cure

---@class mysql_ha.Channel
---@field source string?  the member that it points to; nil: it is not identified
---@field host string
---@field port integer
---@field origin string?  of its source; nil: it has not connected since its start
---@field io "running"|"stopped"|"connecting"
---@field applier "running"|"stopped"|"connecting"
---@field is_paused boolean?  its I/O thread waits for disk space, or for room in the relay log
---@field io_error { errno: integer, message: string }?
---@field applier_error { errno: integer, message: string }?
---@field lag integer?
---@field delay integer
---@field file string  of the source's binary log that it reads; "": none since its relay log was deleted
---@field position integer  in that file
---@field applied string?  MariaDB: gtid_slave_pos

---@class mysql_ha.Request  A procedure with its parameters.
---@field procedure "declare_harmless"|"failover"|"rejoin"|"repair"|"switchover"
---@field old string?
---@field to string?
---@field target string?
---@field primary string?  repair: the side of a read-only pair that was the primary
---@field events string[]?
---@field accept_loss boolean?
---@field allow_async boolean?
---@field allow_older boolean?
---@field examines boolean?  the errant transactions of the target are read, even if that takes long
---@field wanted string?  failover, after the fence: the old primary's transactions as they were known before it
---@field writable string[]?  failover, after the fence: the survivors that were writable before it
---@field locked string[]?  failover, after the fence: the survivors on which a probe has found a backup lock
---@field other_head string?  failover: the survivor that an earlier decision could not rule out as the primary
---@field is_final boolean?  failover: the server of `to` gets no further transactions
---@field reads_no_logs boolean?  failover: no server can get transactions from the logs of others
---@field retry_logs boolean?  failover: logs that have failed in an earlier run are tried again
---@field failed_logs mysql_ha.FailedLogs?  failover, after the fence: these are not tried again
---@field planned string?  failover, after the fence: the server that the decision before has chosen. Only a caller that
---  chooses again when a log fails may give this
---@field is_covered boolean?  failover, after the fence: as in the action before it
---@field keeps_choice boolean?  failover: the caller does not choose again when a log fails
---@field probed string?  failover: a server that this run has just tried to reach
---@field refusing string[]?  failover: the servers to which no replica could log in

---@class mysql_ha.Finding
---@field server string?
---@field text string
---@field command string?  nil: it needs a person, or passes by itself
---@field is_warning boolean?  it stops no procedure
---@field may_pass boolean?  of a refusal: it ends by itself if the host of `server` is dead

---@class mysql_ha.Decision
---@field primary string?  the server that takes the writes
---@field findings mysql_ha.Finding[]  the most urgent one first
---@field outage mysql_ha.Finding?  the one that keeps the clients from writing
---@field warnings { server: string, text: string }[]?  without a request: the differing settings of replicas
---@field refusal mysql_ha.Finding?  why the requested procedure must not act
---@field action table?  what it does otherwise; see the file of its rules

local decision = {}

---@param facts mysql_ha.Facts
---@param settings table
---@param request mysql_ha.Request?
---@return mysql_ha.View
local function view_of(facts, settings, request)
  local tree, found = pair.open(facts, settings, request)
  local view = topology.of(tree, settings)
  view.pair, view.reconsider = found, function(other) return decision.decide(facts, settings, other) end
  view.roles, view.earlier_failure = roles.of(view), facts.earlier_failure
  return view
end

---@param facts mysql_ha.Facts
---@param settings { lossless: boolean, keepalived: boolean, max_lag: integer, two_way: string[]? }
---@param request mysql_ha.Request?
---@return mysql_ha.Decision
function decision.decide(facts, settings, request)
  local view = view_of(facts, settings, request)
  view.findings = health.findings(view)
  local result = { primary = view.roles.primary and view.roles.primary.name, findings = view.findings,
    outage = view.outage }
  result.warnings = not request and drift.warnings(view) or nil
  if request then result.action, result.refusal = RULES[request.procedure](view, request) end
  return result
end

--- The errant transactions that the evidence has to read.
---@param facts mysql_ha.Facts
---@param settings table
---@return { member: mysql_ha.Member, gtids: string, source: mysql_ha.Member }[]
function decision.errant(facts, settings)
  local view, found = view_of(facts, settings), {}
  for _, member in ipairs(view.roles.primary and view:others(view.roles.primary) or {}) do
    local gtids, source = errant.of(view, member)
    if gtids ~= "" and not member.is_empty then
      found[#found + 1] = { member = member, gtids = gtids, source = source }
    end
  end
  return found
end

decision.sentence = topology.sentence

return decision
