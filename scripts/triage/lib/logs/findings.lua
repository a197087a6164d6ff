-- Turns the error lines of one writer, such as a unit or a container, into one problem or one note.
local evidence, list = require "triage.lib.logs.evidence", require "ops.list"
local format, settings = require "triage.lib.format", require("triage.library").settings
local lines, trend = require "triage.lib.logs.lines", require "triage.lib.logs.trend"
local recovery = require "triage.lib.logs.recovery"

local findings = {}

---@class triage.LogEntry
---@field text string  the latest line of its kind
---@field priority integer
---@field counts triage.LogCount[]

---@class triage.Log
---@field name string  its writer, as the finding names it: "nginx.service", "container web"
---@field file string?
---@field host string?
---@field subjects string[]
---@field next triage.Next
---@field entries triage.LogEntry[]
---@field spans triage.LogPeriod[]  the periods that were read
---@field paths table<string, triage.LogPath>?  of an access log: those that have failed
---@field started number?  the age of its writer's last start
---@field is_undated boolean?  its ages only give the order of the lines

---@class triage.LogPattern
---@field text string
---@field newest number
---@field is_failure boolean
---@field is_limit boolean  the server refuses what its clients send, which may be their fault
---@field counts triage.LogCount[]
---@field trend triage.Trend
---@field is_problem boolean  as long as it continues
---@field has_stopped boolean

local SHOWN = 3
-- Lines that are at most so many seconds apart belong to the same moment.
local MOMENT = 10
-- The same for a log without times, whose ages are estimates.
local UNDATED_MOMENT = 120
-- An error and the request that it has failed are logged within so many seconds.
local SAME_REQUEST = 2

---@param log triage.Log
---@return triage.LogPattern[]
local function patterns_of(log)
  local patterns, by_key = {}, {}
  for _, entry in ipairs(format.matches(settings.logs.ignore, log.name) and {} or log.entries) do
    local weight = not format.matches(settings.logs.ignore, entry.text)
      and (lines.weight(entry.text, entry.priority) or lines.is_size_limit(entry.text) and "limit")
    if weight then
      local key = weight .. lines.pattern(entry.text)
      local pattern = by_key[key] or { counts = {}, newest = math.huge, is_failure = weight == "failure",
        is_limit = weight == "limit" }
      if not by_key[key] then patterns[#patterns + 1], by_key[key] = pattern, pattern end
      for _, part in ipairs(entry.counts) do
        table.insert(pattern.counts, part)
        if part.newest <= pattern.newest then pattern.newest, pattern.text = part.newest, entry.text end
      end
    end
  end
  return patterns
end

--- A line of an access log says that a request has failed. Any other line may say why.
---@param pattern { text: string }
---@return boolean
local function gives_reason(pattern) return not lines.pattern(pattern.text):find("^status 5") end

--- The last burst of each status in the access logs, if later requests have succeeded.
---@param logs triage.Log[]
---@return triage.LogPeriod[]
local function ended_outages(logs)
  local outages = {}
  for _, log in ipairs(logs) do
    for _, pattern in ipairs(next(log.paths or {}) and patterns_of(log) or {}) do
      local found = not gives_reason(pattern) and trend.of(pattern.counts, log.spans, settings.recent, 3)
      outages[#outages + 1] = found and recovery.has_ended(log.paths, found) and found or nil
    end
  end
  return outages
end

--- Whether a pattern has missed four of its usual lines, has come and gone with an outage, or its writer has restarted.
---@param found triage.Trend
---@param log triage.Log
---@param waited number  seconds since triage has sent its requests, which may be the only ones
---@param outages triage.LogPeriod[]  those that have ended
---@return boolean
local function is_stopped(found, log, waited, outages)
  if log.started and log.started + MOMENT < found.newest then return true end
  for _, outage in ipairs(found.silence - waited > MOMENT and outages or {}) do
    if found.oldest <= outage.oldest + MOMENT and math.abs(found.newest - outage.newest) <= SAME_REQUEST then
      return true
    end
  end
  return found.silence - waited > math.max(log.is_undated and UNDATED_MOMENT or MOMENT, 4 * found.pause)
end

--- Whether a pattern is worth a line, and whether it is a problem. Without an earlier period, only its words and its
--- rate can distinguish a fault from the noise of a new service.
---@param pattern triage.LogPattern
---@return boolean is_shown
---@return boolean is_problem
local function judge(pattern)
  local found = pattern.trend
  if pattern.is_limit then return found.kind ~= "old" and not pattern.has_stopped, false end
  if found.kind == "again" and not pattern.is_failure then found.kind = "unknown" end
  local is_flood = found.rate >= 1
  if found.kind == "old" then
    return not pattern.has_stopped and (is_flood or pattern.is_failure and found.rate >= 0.1), false
  end
  if found.kind ~= "unknown" then return true, true end
  local is_frequent = found.rate * 300 >= 2 * settings.logs.repeats or found.burst >= settings.logs.repeats
  local is_problem = is_flood or pattern.is_failure and is_frequent
  return is_frequent and (is_problem or not pattern.has_stopped), is_problem
end

--- "50 times in the last 40 s".
---@param found triage.Trend
---@param log triage.Log
---@param has_stopped boolean?
---@return string
local function amount(found, log, has_stopped)
  local times = (found.is_sampled and "at least " or "") .. format.count(found.count, "time")
  if log.is_undated then return times .. " in its last lines" end
  if has_stopped then return ("%s, last %s ago"):format(times, format.age(found.newest)) end
  return ("%s in the last %s"):format(times, format.age(found.oldest + 1))
end

local VERBS = { new = "logs a new error", more = "logs an error much more often than before",
  again = "logs an error again", unknown = "keeps logging an error", old = "has logged an error for more than a day" }

--- The patterns of a log that are new, or much more frequent than before. The most telling one is the first.
---@param log triage.Log
---@param waited number
---@param outages triage.LogPeriod[]
---@return triage.LogPattern[]
local function shown_of(log, waited, outages)
  local shown = {}
  for _, pattern in ipairs(patterns_of(log)) do
    local least = settings.logs.repeats * ((pattern.is_failure or pattern.is_limit) and 1 or 2)
    local found, is_shown = trend.of(pattern.counts, log.spans, settings.recent, least), false
    if found then
      pattern.trend, pattern.has_stopped = found, is_stopped(found, log, waited, outages)
      is_shown, pattern.is_problem = judge(pattern)
    end
    shown[#shown + 1] = is_shown and pattern or nil
  end
  ---@param pattern triage.LogPattern
  ---@return integer
  local function rank(pattern)
    return (pattern.is_problem and 8 or 0) + (pattern.has_stopped and 0 or 4) + (gives_reason(pattern) and 2 or 0)
      + (pattern.is_failure and 1 or 0)
  end
  table.sort(shown, function(a, b)
    if rank(a) ~= rank(b) then return rank(a) > rank(b) end
    if a.has_stopped and a.newest ~= b.newest then return a.newest < b.newest end
    if a.trend.count ~= b.trend.count then return a.trend.count > b.trend.count end
    return a.text < b.text
  end)
  return shown
end

---@param pattern triage.LogPattern
---@param log triage.Log
---@return string
local function text_of(pattern, log)
  local found, place = pattern.trend, log.file and log.file ~= log.name and " in " .. log.file or ""
  local verb = pattern.has_stopped and "logged a burst of errors" or VERBS[found.kind]
  return ("%s %s%s, %s"):format(log.name, verb, place, amount(found, log, pattern.has_stopped))
end

---@param shown triage.LogPattern[]  the first one is a problem
---@param log triage.Log
---@return triage.Problem
local function problem_of(shown, log)
  local found, has_stopped = shown[1].trend, shown[1].has_stopped
  local problem = { host = log.host, text = text_of(shown[1], log), subjects = log.subjects,
    next = log.next, evidence = {}, needs = {}, stage = gives_reason(shown[1]) and "state" or "symptom",
    since = found.is_start_known and not log.is_undated and os.time() - found.oldest or nil,
    last_seen = not log.is_undated and os.time() - found.newest or nil, has_stopped = has_stopped or nil,
    client = not has_stopped and lines.client(shown[1].text, (log.subjects[1] or ""):match("^unit:(.*)")) or nil }
  for index, pattern in ipairs(shown) do
    if index > SHOWN or not pattern.is_problem or pattern.has_stopped ~= has_stopped then break end
    problem.harms = problem.harms or pattern.is_failure or pattern.trend.rate >= 1 or nil
    local times = has_stopped and amount(pattern.trend, log, true) or format.count(pattern.trend.count, "time")
    table.insert(problem.evidence, (index > 1 and ("and %s: "):format(times) or "") .. evidence(pattern.text))
    for _, need in ipairs(lines.needs(pattern.text)) do table.insert(problem.needs, need) end
  end
  return problem
end

--- A server's own limit is no problem by itself, but it explains the 503 that the server has logged at the same time.
---@param problem triage.Problem  of an access log
---@param main triage.LogPattern
---@param logs triage.Log[]
---@return boolean is_explained
local function add_limit(problem, main, logs)
  for _, log in ipairs(main.text:find(" 503 ") and logs or {}) do
    for _, entry in ipairs(log.subjects[1] == problem.subjects[1] and log.entries or {}) do
      local found = lines.is_limit(entry.text) and trend.of(entry.counts, log.spans, settings.recent, 1)
      if found and found.kind ~= "old" and math.abs(found.newest - main.newest) <= MOMENT then
        problem.text = ("%s %s 503 because of its own limit, %s"):format(log.name,
          problem.has_stopped and "answered" or "answers", amount(found, log, problem.has_stopped))
        problem.since = found.is_start_known and os.time() - found.oldest or nil
        problem.stage, problem.evidence[1], problem.next = "state", evidence(entry.text), log.next
        return true
      end
    end
  end
  return false
end

--- Reports each log that has something new. An access log is left out if another log of its unit gives a reason.
---@param logs triage.Log[]
---@param report triage.Report
function findings.report(logs, report)
  local problems, reasons, outages = {}, {}, ended_outages(logs)
  for _, log in ipairs(logs) do
    local shown = shown_of(log, report.waited or 0, outages)
    local problem = shown[1] and shown[1].is_problem and problem_of(shown, log) or nil
    local noted = not problem and shown[1]
      or list.filter(shown, function(pattern) return pattern.has_stopped ~= shown[1].has_stopped end)[1]
    if noted then
      report:note(("%s: %s"):format(text_of(noted, log), evidence(noted.text)), log.host,
        { age = noted.trend.newest, is_over = noted.has_stopped })
    end
    problems[#problems + 1] = problem
    if problem and (problem.stage == "state" or add_limit(problem, shown[1], logs)) then reasons[log.name] = problem end
  end
  for _, problem in ipairs(problems) do
    local reason = problem.stage == "symptom" and reasons[(problem.subjects[1] or ""):match("^unit:(.*)")]
    if reason and (problem.has_stopped or not reason.has_stopped) then
      reason.harms = true
    else
      report:problem(problem)
    end
  end
end

--- Notes the newest errors that are too rare for an alarm. A server may log the reason of a hang only once.
---@param logs triage.Log[]
---@param report triage.Report
function findings.note_rare(logs, report)
  local rare = {}
  for _, log in ipairs(logs) do
    local is_shown = {}
    for _, pattern in ipairs(shown_of(log, 0, {})) do is_shown[pattern.text] = true end
    for _, pattern in ipairs(patterns_of(log)) do
      local found = trend.of(pattern.counts, log.spans, settings.recent, 1)
      local is_new = found and found.oldest <= settings.recent and found.newest <= (log.started or math.huge) + MOMENT
      if found and is_new and not is_shown[pattern.text] and gives_reason(pattern) then
        rare[#rare + 1] = { age = found.newest, is_reason = true, text = ("requests fail, and %s has logged %s: %s")
          :format(log.name, amount(found, log, true), evidence(pattern.text)) }
      end
    end
  end
  table.sort(rare, function(a, b) return a.age < b.age or a.age == b.age and a.text < b.text end)
  for index = 1, math.min(#rare, SHOWN) do report:note(rare[index].text, nil, rare[index]) end
end

return findings
