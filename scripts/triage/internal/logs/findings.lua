-- Turns the error lines of one writer, such as a unit or a container, into one problem or one note.
local format, settings = require "triage.lib.format", require("triage.library").settings
local lines, trend = require "triage.internal.logs.lines", require "triage.internal.logs.trend"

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
---@field started number?  the age of its writer's last start
---@field is_undated boolean?  its ages only give the order of the lines

---@class triage.LogPattern
---@field text string
---@field newest number
---@field is_failure boolean
---@field counts triage.LogCount[]
---@field trend triage.Trend
---@field is_problem boolean

local SHOWN = 3

---@param log triage.Log
---@return triage.LogPattern[]
local function patterns_of(log)
  local patterns, by_key = {}, {}
  for _, entry in ipairs(log.entries) do
    local weight = not format.matches(settings.logs.ignore, entry.text) and lines.weight(entry.text, entry.priority)
    if weight then
      local key = weight .. lines.pattern(entry.text)
      local pattern = by_key[key] or { counts = {}, newest = math.huge, is_failure = weight == "failure" }
      if not by_key[key] then patterns[#patterns + 1], by_key[key] = pattern, pattern end
      for _, part in ipairs(entry.counts) do
        table.insert(pattern.counts, part)
        if part.newest <= pattern.newest then pattern.newest, pattern.text = part.newest, entry.text end
      end
    end
  end
  return patterns
end

--- Whether a pattern is worth a line, and whether it is a problem. Without an earlier period, only its words and its
--- rate can distinguish a fault from the noise of a new service.
---@param pattern triage.LogPattern
---@param log triage.Log
---@return boolean is_shown
---@return boolean is_problem
local function judge(pattern, log)
  local found = pattern.trend
  if log.started and log.started + 10 < found.newest then found.has_ended = true end
  if found.kind == "again" and not pattern.is_failure then found.kind = "unknown" end
  local is_flood = found.rate >= 1
  if found.kind == "old" then
    return not found.has_ended and (is_flood or pattern.is_failure and found.rate >= 0.1), false
  end
  if found.kind ~= "unknown" then return true, not found.has_ended end
  local is_frequent = found.rate * 300 >= 2 * settings.logs.repeats or found.burst >= settings.logs.repeats
  return is_frequent and not found.has_ended, not found.has_ended and (is_flood or pattern.is_failure and is_frequent)
end

--- "50 times in 40 s".
---@param found triage.Trend
---@param log triage.Log
---@return string
local function amount(found, log)
  local times = (found.is_sampled and "at least " or "") .. format.count(found.count, "time")
  if log.is_undated then return times .. " in its last lines" end
  if found.has_ended then return ("%s, last %s ago"):format(times, format.age(found.newest)) end
  return ("%s in the last %s"):format(times, format.age(found.oldest + 1))
end

local VERBS = { new = "logs a new error", more = "logs an error much more often than before",
  again = "logs an error again", unknown = "keeps logging an error", old = "has logged an error for more than a day" }

--- The patterns of a log that are new, or much more frequent than before.
---@param log triage.Log
---@return triage.Problem?
---@return string? note  instead of a problem
local function finding_of(log)
  local shown = {}
  for _, pattern in ipairs(format.matches(settings.logs.ignore, log.name) and {} or patterns_of(log)) do
    local least = settings.logs.repeats * (pattern.is_failure and 1 or 2)
    local found, is_shown = trend.of(pattern.counts, log.spans, settings.recent, least), false
    if found then
      pattern.trend = found
      is_shown, pattern.is_problem = judge(pattern, log)
    end
    shown[#shown + 1] = is_shown and pattern or nil
  end
  ---@param pattern triage.LogPattern
  ---@return integer
  local function rank(pattern)
    -- A line of an access log says that a request has failed. Any other line may say why.
    return (pattern.is_problem and 4 or 0) + (lines.pattern(pattern.text) ~= "status 5xx" and 2 or 0)
      + (pattern.is_failure and 1 or 0)
  end
  table.sort(shown, function(a, b)
    if rank(a) ~= rank(b) then return rank(a) > rank(b) end
    if a.trend.count ~= b.trend.count then return a.trend.count > b.trend.count end
    return a.text < b.text
  end)
  local main = shown[1]
  if not main then return end
  local found, place = main.trend, log.file and log.file ~= log.name and " in " .. log.file or ""
  local text = ("%s %s%s, %s"):format(log.name, found.has_ended and "logged a burst of errors" or VERBS[found.kind],
    place, amount(found, log))
  if not main.is_problem then return nil, ("%s: %s"):format(text, lines.shown(main.text)) end
  local problem = { host = log.host, text = text, subjects = log.subjects, next = log.next, evidence = {}, needs = {},
    stage = rank(main) < 6 and "symptom" or "state",
    since = found.is_start_known and not log.is_undated and os.time() - found.oldest or nil }
  for index, pattern in ipairs(shown) do
    if index > SHOWN or not pattern.is_problem then break end
    problem.harms = problem.harms or pattern.is_failure or pattern.trend.rate >= 1 or nil
    table.insert(problem.evidence, (index > 1 and ("and %s: "):format(format.count(pattern.trend.count, "time")) or "")
      .. lines.shown(pattern.text))
    for _, need in ipairs(lines.needs(pattern.text)) do table.insert(problem.needs, need) end
  end
  return problem
end

--- Reports each log that has something new. An access log is left out if another log of its unit gives a reason.
---@param logs triage.Log[]
---@param report triage.Report
function findings.report(logs, report)
  local problems, reasons = {}, {}
  for _, log in ipairs(logs) do
    local problem, note = finding_of(log)
    if note then report:note(note, log.host) end
    problems[#problems + 1] = problem
    if problem and problem.stage == "state" then reasons[log.name] = problem end
  end
  for _, problem in ipairs(problems) do
    local reason = problem.stage == "symptom" and reasons[(problem.subjects[1] or ""):match("^unit:(.*)")]
    if reason then reason.harms = true else report:problem(problem) end
  end
end

return findings
