-- The logs from which a failover could not transfer transactions. A further attempt would fail in the same way, and
-- prolong the outage. No server shows such a failure, so the library takes it from the journal.
local list, procedure = require "ops.list", require "ops.procedure"

local failed_logs = {}

---@alias mysql_ha.FailedLogs table<string, string>  for each log, such as "binary log of db1", why it has failed

---@class mysql_ha.EarlierFailure
---@field old string  the failed primary
---@field wanted string  its transactions. With others it is another incident, in which the logs are tried again
---@field logs mysql_ha.FailedLogs
---@field is_covered boolean?  as in its last decision

--- The errors that depend on the data of the server that applies: a row or a table exists already, or is missing.
local OF_ROWS = { "1032", "1050", "1062", "1451", "1452" }

---@param source mysql_ha.Source
---@param candidate string?  given: the log has failed for this server only
---@return string
function failed_logs.name(source, candidate)
  return ("%s log of %s%s"):format(source.log, source.server, candidate and " for " .. candidate or "")
end

--- Whether a failure is the fault of the candidate, so that the log may still help another one.
---@param failure table
---@return boolean
function failed_logs.is_of_rows(failure) return list.contains(OF_ROWS, failure.message:match("ERROR (%d+)")) end

--- The fact in which a run records them after each attempt.
---@param attempt integer
---@return string
function failed_logs.fact(attempt) return "failed logs " .. attempt end

--- Those of the latest failover on these servers, unless it has promoted one.
---@param group mysql_ha.Group
---@return mysql_ha.EarlierFailure?
function failed_logs.of_last_run(group)
  local latest
  for _, name in ipairs(group.names) do
    local run = procedure.last("mysql_ha.failover", { target = name })
    if run and (not latest or run.run > latest.run) then latest = run end  -- an id begins with the time
  end
  local roles = latest and not latest.result and (latest.facts.roles or latest.facts.situation)
  if not roles then return nil end
  local logs, attempt = roles.failed_logs, 1
  while latest.facts[failed_logs.fact(attempt)] do
    logs, attempt = latest.facts[failed_logs.fact(attempt)], attempt + 1
  end
  if not (logs and next(logs)) then return nil end
  return { old = roles.old, wanted = roles.wanted, logs = logs, is_covered = roles.is_covered }
end

--- Sentences that say what has failed.
---@param logs mysql_ha.FailedLogs
---@return string
function failed_logs.text(logs)
  local sentences = {}
  for key, why in pairs(logs) do
    local name, candidate = key:match("^(.*) for( .*)$")
    sentences[#sentences + 1] = ("The %s did not help%s: %s"):format(name or key, candidate or "", why)
  end
  table.sort(sentences)
  return table.concat(sentences, ". ")
end

return failed_logs
