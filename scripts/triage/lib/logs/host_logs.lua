-- The check logs.host: the journal and the log files of a host.
local list = require "ops.list"
local findings, script = require "triage.lib.logs.findings", require "triage.lib.logs.script"
local settings = require("triage.library").settings

local host_logs = {}

local NAMED = 3
-- Simple init programs, shells, and what the survey runs.
local WITHOUT_LOG = { "init", "tini", "dumb-init", "getty", "agetty", "sh", "ash", "dash", "bash", "sudo", "sleep",
  "awk", "mawk", "gawk", "grep", "ls", "date", "stat", "opshost" }

---@class triage.LogSection  what the script has printed for the journal or for one file
---@field path string?
---@field unit string?  of the process that has the file open
---@field spans triage.LogPeriod[]
---@field is_undated boolean?

---@param section triage.LogSection
---@param writer string  a unit, "kernel", the name of a program, or "-" for all lines of a file
---@return triage.Log
local function new_log(section, writer)
  local log = { name = writer, file = section.path, entries = {}, spans = section.spans, subjects = {},
    paths = {}, is_undated = section.is_undated }
  local unit = writer:find("%.service$") and writer or writer == "-" and section.unit
  if unit then log.subjects[1] = "unit:" .. unit end
  if section.path then
    -- A file with the lines of several programs is no subject, because it would link their findings.
    if writer == "-" then log.name, log.subjects[#log.subjects + 1] = unit or section.path, "file:" .. section.path end
    log.next = { sh = { "tail", "-n", "50", section.path } }
  elseif writer == "kernel" then
    log.name, log.next = "the kernel", { sh = { "journalctl", "-k", "-n", "50" } }
  else
    log.next = unit and { logs = unit } or { sh = { "journalctl", "-t", writer, "-n", "50" } }
  end
  return log
end

--- The time before a unit's first start is no period in which it was free of errors.
---@param log triage.Log
---@param age number
local function begin_at(log, age)
  log.spans = list.map(list.filter(log.spans, function(span) return span.newest <= age end), function(span)
    return { oldest = math.min(span.oldest, age), newest = span.newest }
  end)
end

--- Parses the output of the script.
---@param output string
---@return triage.Log[]
---@return table<string, string[]> remarks  the other lines, by their first word
function host_logs.parse(output)
  local logs, remarks, of_journal, section, by_writer = {}, {}, {}, { spans = {} }, {}
  for kind, rest in output:gmatch("([%w_]+) ?([^\n]*)\n") do
    if kind == "log" then
      local source, unit, path = rest:match("^(%S+) (%S+) ?(.*)")
      section = { spans = {}, path = source == "file" and path or nil, unit = unit ~= "-" and unit or nil }
      by_writer = {}
      -- A second pass over the journal names its units. It reaches further back than the first.
      for name in (source == "journal" and path or ""):gmatch("%S+") do
        if of_journal[name] then of_journal[name].entries = {} end
      end
    elseif kind == "span" then
      local oldest, newest = rest:match("^(%d+) (%d+)")
      table.insert(section.spans, oldest and { oldest = tonumber(oldest), newest = tonumber(newest) })
    elseif kind == "undated" then
      section.is_undated = true
    elseif kind == "entry" then
      local writer, priority, times, text = rest:match("^(%S+) (%d) (%S+) (.*)")
      if not by_writer[writer] then
        by_writer[writer] = new_log(section, writer)
        logs[#logs + 1] = by_writer[writer]
        if not section.path then of_journal[writer] = by_writer[writer] end
      end
      local counts = {}
      for oldest, newest, count in times:gmatch("(%d+):(%d+):(%d+)") do
        counts[#counts + 1] = { oldest = tonumber(oldest), newest = tonumber(newest), count = tonumber(count) }
      end
      table.insert(by_writer[writer].entries, { text = text, priority = tonumber(priority), counts = counts })
    elseif kind == "path" then
      local failed, outcomes, writer, path = rest:match("^(%d+) (%S+) (%S+) (.*)")
      if by_writer[writer] then by_writer[writer].paths[path] = { failed = tonumber(failed), outcomes = outcomes } end
    else
      remarks[kind] = remarks[kind] or {}
      if not list.contains(remarks[kind], rest) then table.insert(remarks[kind], rest) end
    end
  end
  for _, line in ipairs(remarks.started or {}) do
    local unit, last, first = line:match("^(%S+) (%d+) (%S+)")
    for _, log in ipairs(logs) do
      if log.subjects[1] == "unit:" .. tostring(unit) then log.started = tonumber(last) end
    end
    if of_journal[unit] and tonumber(first) then begin_at(of_journal[unit], first + 0) end
  end
  return logs, remarks
end

---@param names string[]
---@return string
local function some(names)
  return table.concat(names, ", ", 1, math.min(#names, NAMED))
    .. (#names > NAMED and (" and %d more"):format(#names - NAMED) or "")
end

--- The files that the site lists for a host.
---@param host triage.Host
---@return string[]
function host_logs.listed(host)
  local files, own = list.map(settings.logs.files, tostring), host.vars.triage_log_files or {}
  for path in (type(own) == "table" and table.concat(own, ",") or tostring(own)):gmatch("%s*([^,]+)") do
    files[#files + 1] = path
  end
  for _, path in ipairs(files) do
    if not path:find("^/[^\n]*$") then error(("the log file %q needs an absolute path"):format(path), 0) end
  end
  return files
end

--- Whether the host has a journal, a listed file, or a process that may write a log.
---@param host triage.Host
---@return boolean
function host_logs.has_logs(host)
  if not host.reachable then return false end
  if host.survey.has.systemd or settings.logs.files[1] or host.vars.triage_log_files then return true end
  for name in pairs(host.processes) do
    if not (name:find("^sshd") or list.contains(WITHOUT_LOG, name)) then return true end
  end
  return not host.survey.uptime
end

---@param host triage.Host
---@param repeats integer  a log with fewer possible errors is left out
---@return table result  of the command
local function read(host, repeats)
  local remote = {}
  for _, line in ipairs(host.survey.lines.mount) do
    local path = line:match("^(/%S+) .* 1$")
    remote[#remote + 1] = path and path:gsub("\\040", " ")
  end
  local argv, program = script { recent = settings.recent, budget = settings.timeout * 0.6, remote = remote,
    repeats = repeats, has_journal = host.survey.has.systemd == true, files = host_logs.listed(host) }
  return host:read(argv, { stdin = program, max_output = "8MiB" })
end

---@param host triage.Host
---@param report triage.Report
---@param is_involved boolean  in a failed request
function host_logs.note_rare(host, report, is_involved)
  if is_involved then findings.note_rare(host_logs.parse(read(host, 1).stdout), report) end
end

---@param host triage.Host
---@param report triage.Report
---@return nil
function host_logs.check(host, report)
  local result = read(host, settings.logs.repeats)
  if result.stdout_tail or not result.stdout:find("end\n$") then
    return report:unknown { text = "the logs cannot be read; that needs sh, awk, cut, dd, grep, ls, stat and tr",
      evidence = { result.stderr:match("[^\n]+") or "no error message" } }
  end
  local logs, remarks = host_logs.parse(result.stdout)
  findings.report(logs, report)
  report.has_checked = not remarks.no_journal or logs[1] ~= nil
  if remarks.no_journal then
    report:not_seen(host.is_root and "the journal, because it is empty (see Storage= in journald.conf)"
      or "the logs of units (needs root, or the group adm)")
  end
  for _, case in ipairs {
    { "closed", "%s (needs root, or the group adm)" },
    { "missing", "%s, which the site lists as a log: it does not exist" .. (host.is_root and "" or ", or needs root"),
      host.is_root and "correct logs.files" or nil },
    { "remote", "%s, because a read from a network mount can hang" },
    { "late", "%s, for lack of time", "raise the setting `timeout`" },
  } do
    if remarks[case[1]] then report:not_seen(case[2]:format(some(remarks[case[1]])), nil, case[3]) end
  end
  if remarks.crowded then report:not_seen("some errors of a log that has more than 800 kinds of them") end
  if not host.is_root then report:not_seen("the log files that other users' services have open (needs root)") end
end

return host_logs
