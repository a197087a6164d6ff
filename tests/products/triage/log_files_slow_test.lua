-- The check logs.host on generated files, with each awk of this machine.
local list, machine, t = require "ops.list", require "local", require "testing"
local findings, host_logs = require "triage.lib.logs.findings", require "triage.lib.logs.host_logs"
local lines, reports = require "triage.lib.logs.lines", require "triage.lib.report"
local recovery, script = require "triage.lib.logs.recovery", require "triage.lib.logs.script"
local tables = require "ops.table"

local MINUTE, HOUR, DAY = 60, 3600, 86400
local REFUSED, ODD = "ERROR connect to 10.0.0.5:3306 failed: Connection refused", "ERROR no price for item #"

--- The lines of series { TEXT, OLDEST AGE, NEWEST AGE, PAUSE } in the order of time. # is a number.
local function log_of(series, form, offset)
  local all, now = {}, os.time()
  for _, one in ipairs(series) do
    for age = one[2], one[3] or one[2], -(one[4] or 1) do
      all[#all + 1] = { age, os.date("!" .. (form or "%F %T"), now - math.floor(age) + (offset or 0)) .. " "
        .. one[1]:gsub("#", #all) .. "\n" }
    end
  end
  table.sort(all, function(a, b) return a[1] > b[1] end)
  return table.concat(list.map(all, function(line) return line[2] end))
end

--- Writes the files into a new folder, and returns it.
local function folder_of(files)
  local folder = machine.temp()
  for name, text in pairs(files) do machine.write_file(folder .. "/" .. name, text) end
  return folder
end

--- The logs *.log of a folder by their names, as the script has read them.
local function read(folder, env)
  local argv, program = script { recent = 1800, repeats = 5, budget = 120, remote = {},
    files = { folder .. "/*.log" } }
  local result = machine.read(argv, { stdin = program, env = env or { TZ = "UTC0" }, timeout = "3m", accept = "any" })
  t.equal({ result.stderr, result.stdout:sub(-4) }, { "", "end\n" })
  local logs = {}
  for _, log in ipairs((host_logs.parse(result.stdout))) do
    if log.file:sub(1, #folder) == folder then logs[log.file:match("([^/]*)%.log$")] = log end
  end
  return logs, result.stdout
end

--- "new", "more", "again", "keeps", "note" or "quiet", and the problem.
local function verdict(log)
  local report = reports.new("logs.host", "web1")
  -- A slow machine takes a while from writing a log to reading it.
  report.waited = 100
  findings.report({ log }, report)
  local problem = report.findings[1]
  if not problem then return report.notes[1] and "note" or "quiet" end
  if reports.is_quiet(problem) then return "note" end
  local text = problem.text:gsub("^%S+", "")
  return text:match("new") or text:match("more") or text:match("again") or text:match("keeps"), problem
end

t.test("only what is new or much more frequent, and has not stopped, is a problem", function()
  local function nightly(age) return { REFUSED, age + 40, age, 2 } end
  local history = { "INFO started", 3 * DAY }
  local cases = {
    { "new", history, { REFUSED, 60, 0, 5 } },
    { "new", history, { ODD, 60, 0, 5 } },
    { "new", history, { REFUSED, 5 * HOUR, 0, MINUTE } },
    { "new", history, nightly(0), nightly(HOUR), nightly(2 * HOUR), nightly(3 * HOUR) },
    { "more", { REFUSED, 3 * DAY, 0, 10 * MINUTE }, { REFUSED, 100, 0, 4 } },
    { "more", { REFUSED, 2 * DAY, 0, 2 * MINUTE }, { REFUSED, 3 * HOUR, 0, 8 } },
    { "more", history, nightly(0), nightly(30 * HOUR) },
    { "again", nightly(0), { REFUSED, 22 * MINUTE, 20 * MINUTE } },
    { "keeps", { REFUSED, 5, 0, 1 } },
    { "keeps", { REFUSED, 3 * HOUR, 0, 10 } },
    { "note", history, { REFUSED, 11 * MINUTE, 10 * MINUTE, 1 } },
    { "note", { REFUSED, 2 * DAY, 0, 2 * MINUTE }, { REFUSED, 11 * MINUTE, 10 * MINUTE, 0.5 } },
    { "note", { ODD, 100, 0, 5 } },
    { "note", { ODD, 100, 0, 5 }, { ODD, 22 * MINUTE, 20 * MINUTE } },
    { "quiet", history, { REFUSED, 40, 0, 20 } },
    { "quiet", { REFUSED, 2 * DAY, 0, MINUTE } },
    { "quiet", { REFUSED, 20 * MINUTE, 0, MINUTE } },
    { "quiet", history, { "WARNING cannot use the option x", 100, 0, 1 } },
    { "quiet", history, nightly(0), nightly(DAY) },
    { "quiet", nightly(0), nightly(HOUR), nightly(2 * HOUR), nightly(3 * HOUR) },
    { "quiet", history, { REFUSED, 2 * HOUR, HOUR, 10 } },
  }
  local files = {}
  for index, case in ipairs(cases) do files[index .. ".log"] = log_of { unpack(case, 2) } end
  local logs = read(folder_of(files))
  local wrong = {}
  for index, case in ipairs(cases) do
    local kind = verdict(logs[tostring(index)])
    wrong[#wrong + 1] = kind ~= case[1] and ("case %d is %s"):format(index, kind) or nil
  end
  t.equal(wrong, {})
  local _, problem = verdict(logs["3"])
  t.equal({ problem.evidence, problem.needs, problem.harms }, { { REFUSED }, { "address:10.0.0.5:3306" }, true })
  t.truthy(problem.text:find("^/.*/3%.log logs a new error, 301 times in the last 5 h$"), problem.text)
  t.truthy(math.abs(os.time() - 5 * HOUR - problem.since) < 10 * MINUTE)
end)

--- The findings and notes for logs of one unit, each a list of { TEXT, OLDEST AGE, NEWEST AGE, COUNT }.
local function judged(waited, ...)
  local report = reports.new("logs.host", "web1")
  report.waited = waited
  findings.report(list.map({ ... }, function(series)
    return { name = "a.service", subjects = { "unit:a.service" }, spans = { { oldest = DAY, newest = 0 } },
      entries = list.map(series, function(one)
        return { text = one[1], priority = 6, counts = { { oldest = one[2], newest = one[3], count = one[4] } } }
      end) }
  end), report)
  return list.map(report.findings, function(one) return table.concat({ one.text, unpack(one.evidence) }, " | ") end),
    report
end

t.test("an error that continues comes before one that has stopped, which says when it was last seen", function()
  local found, report = judged(0, { { REFUSED, 70, 60, 90 }, { ODD, 9, 1, 20 } })
  t.equal({ found, report.findings[1].needs },
    { { "a.service logs a new error, 20 times in the last 10 s | " .. ODD }, {} })
  t.equal(report.notes[1].text, "a.service logged a burst of errors, 90 times, last 60 s ago: " .. REFUSED)
  t.equal(select(2, judged(0, { { REFUSED, 70, 60, 90 }, { ODD, 69, 1, 20 } })).notes, report.notes)
  t.equal(judged(0, { { REFUSED, 40, 30, 90 } }),
    { "a.service logged a burst of errors, 90 times, last 30 s ago | " .. REFUSED })
  t.equal(select(2, judged(25, { { REFUSED, 40, 30, 90 } })).findings[1].has_stopped, nil)
end)

t.test("distant bursts do not count as one, but a slow rhythm does", function()
  local function said(count, ...)
    local bursts = list.map({ ... }, function(age) return { REFUSED, age + 2, age, count } end)
    return judged(0, bursts)[1]:match("^a.service (.-) |")
  end
  t.equal(said(3, 40, 900), "logged a burst of errors, 3 times, last 40 s ago")
  t.equal(said(2, 40, 300, 1200), "logged a burst of errors, 2 times, last 40 s ago")
  t.equal(said(3, 1, 900), "logs a new error, 3 times in the last 4 s")
  t.equal(said(20, 1, 150), "logs a new error, 20 times in the last 4 s")
  t.equal(said(2, 200, 500, 800, 1100), "logs a new error, 8 times in the last 18 min")
end)

t.test("a problem is dated from its last burst, however many came before", function()
  local entry = { text = REFUSED, priority = 6, counts = list.map({ 1, 11, 50, 60, 150, 400, 440, 1200 }, function(age)
    return { oldest = age + 9, newest = age, count = 10 }
  end) }
  local log = { name = "a", subjects = {}, spans = { { oldest = DAY, newest = 0 } }, entries = { entry } }
  local _, problem = verdict(log)
  t.equal(problem.text, "a logs a new error, 20 times in the last 21 s")
end)

local function request(path, status) return ('"GET %s?page=# HTTP/1.1" %d 1 "-" "curl"'):format(path, status) end

t.test("each status of an access log has its own start", function()
  local text = log_of { { request("/", 502), 200, 22, 2 }, { request("/", 500), 20, 0 } }
  local entries = read(folder_of { ["a.log"] = text }).a.entries
  t.equal(list.map(entries, function(entry) return lines.pattern(entry.text) end), { "status 502", "status 500" })
end)

t.test("later successes of the same paths end an outage, and the errors that came with it", function()
  -- Five failures in a minute: four of their pauses have not passed.
  local failed, reason = { request("/item/#", 500), 63, 15, 12 }, { REFUSED, 63, 15, 12 }
  local function problems(errors, ...)
    local text = log_of { { "INFO started", DAY }, failed, ... }
    local logs = read(folder_of { ["access.log"] = text, ["app.log"] = log_of { { "INFO started", DAY }, errors } })
    local of_container = {}
    for line in text:gmatch("[^\n]+") do recovery.add(of_container, line, 0) end
    local function outcomes(paths) return tables.keys(paths)[1] and paths[tables.keys(paths)[1]].outcomes end
    t.equal(outcomes(of_container), outcomes(logs.access.paths))
    local report = reports.new("logs.host", "web1")
    -- A slow machine takes a while from writing a log to reading it.
    report.waited = logs.app.entries[1].counts[#logs.app.entries[1].counts].newest - 15
    findings.report({ logs.access, logs.app }, report)
    return list.map(list.filter(report.findings, function(one) return not one.has_stopped end),
      function(one) return one.text:match("(%a+)%.log") end)
  end
  local served = { request("/item/#", 200), 12, 0, 2 }
  t.equal(problems(reason, served), {})
  t.equal(problems(reason), { "access", "app" })
  t.equal(problems(reason, { request("/other", 200), 12, 0 }), { "access", "app" })
  t.equal(problems(reason, { request("/item/#", 200), 62, 0, 2 }), { "access", "app" })
  t.equal(problems({ REFUSED, 135, 15, 12 }, served), { "app" })
  t.equal(problems(reason, served, { request("/pay", 500), 40, 16, 12 }, { request("/pay", 404), 9, 0 }),
    { "access", "app" })
end)

t.test("a rate limit is no problem, but explains the 503 of the same time", function()
  local limit = '[error] 4#4: *7 limiting requests, excess: 2.9 by zone "a"'
  local access = '10.0.0.1 - - [01/Mar/2026:10:00:00 +0000] "GET / HTTP/1.1" 503 1 "-" "curl"'
  t.equal(judged(0, { { limit, 9, 1, 20 } }), {})
  t.equal(judged(0, { { limit, 9, 1, 20 } }, { { access, 9, 1, 20 } }), { "a.service answers 503 because of its own "
    .. 'limit, 20 times in the last 10 s | [error] limiting requests, excess: 2.9 by zone "a"' })
  t.equal(judged(0, { { limit, 99, 90, 20 } }, { { access, 9, 1, 20 } })[1]:match("| (.*)"), access)
  t.equal(#judged(0, { { REFUSED, 70, 60, 90 } }, { { access, 9, 1, 20 } }), 2)
end)

t.test("the requests of triage are no evidence", function()
  local function haproxy(client)
    return client .. ':4711 [01/Mar/2026:10:00:00.120] www a/b 0/0/0/1/1 500 9 - - ---- 1/1/0/0/0 0/0 "GET / HTTP/1.1"'
  end
  local logs = read(folder_of { ["a.log"] = log_of { { '"GET / HTTP/1.1" 500 1 "-" "opshost-triage"', 20, 0 } },
    ["b.log"] = log_of { { "lb haproxy[7]: " .. haproxy "192.0.2.1", 20, 2 },
      { "lb haproxy[7]: " .. haproxy "127.0.0.1", 0 } } })
  t.equal(logs.a, nil)
  t.truthy(logs.b.entries[1].text:find("192.0.2.1", 1, true))
end)

t.test("the rotated files are the earlier period", function()
  local now = log_of { { REFUSED, 10 * MINUTE, 0, 10 } }
  local folder = folder_of { ["usual.log"] = now, ["usual.log.1"] = log_of { { REFUSED, 26 * HOUR, 610, 10 } },
    ["new.log"] = now, ["new.log-20260301"] = log_of { { "INFO fine", DAY, HOUR, HOUR } },
    ["packed.log"] = now, ["packed.log.1"] = log_of { { "INFO fine", DAY, HOUR, HOUR } } }
  machine.run { "gzip", folder .. "/packed.log.1" }
  local logs = read(folder)
  t.equal({ verdict(logs.usual), verdict(logs.new), (verdict(logs.packed)) }, { "quiet", "new", "new" })
end)

t.test("a flood in a file of 10 GB is new, and the output stays small", function()
  local folder = folder_of { ["huge.log"] = log_of { { "INFO fine", 2 * DAY, DAY, MINUTE } },
    flood = "\n" .. log_of { { ODD, 20, 0, 0.001 } } }
  machine.run { "sh", "-ec", 'cd "$0"; truncate -s 10G huge.log; cat flood >>huge.log', folder }
  local logs, output = read(folder)
  t.equal((verdict(logs.huge)), "new")
  t.truthy(#output:match("huge%.log\n.-\nentry [^\n]*") < 2000)
end)

local TRACES = {
  ["ConnectionError: db is away"] = 'ERROR request # failed\nTraceback (most recent call last):\n  File "a.py"\n'
    .. '    run()\nKeyError: 1\n\nDuring handling of the above exception, another exception occurred:\n\n'
    .. 'Traceback (most recent call last):\n  File "a.py", line 2\n    raise error\nConnectionError: db is away',
  ["Caused by: java.io.IOException: gone"] = "ERROR request # failed\njava.lang.IllegalStateException: no\n"
    .. "\tat a.B.fail(B.java:1)\nCaused by: java.io.IOException: gone\n\tat a.Error.c(Error.java:2)\n\t... 3 more",
}

t.test("a stack trace is one entry, in a file and in a container", function()
  for telling, trace in pairs(TRACES) do
    local text, entries = log_of { { trace, 11, 0 } }, {}
    local _, problem = verdict(read(folder_of { ["a.log"] = text }).a)
    t.equal({ problem.evidence, problem.text:match("%d+ times") }, { { telling }, "12 times" })
    local add = lines.reader(function(entry, _, priority) entries[#entries + 1] = priority .. entry end)
    for line in text:gmatch("(.-)\n") do add(line, 0) end
    add(nil)
    t.equal(table.concat(entries), (2 .. telling):rep(12))
  end
end)

t.test("each awk reads the usual forms of a time, in the zone of the host or of the program", function()
  local forms = { { "%Y/%m/%d %T" }, { "%b %e %T web1 app[7]:" }, { "[%a %b %d %T.123456 %Y]" }, { "[%d-%b-%Y %T]" },
    { "7:M %d %b %Y %T.123" }, { "E%m%d %T.123456" }, { "%y%m%d %k:%M:%S" }, { "%FT%T.123Z", 0 }, { "%F %T", 0 },
    { "%F %T", 9 * HOUR }, { "[%d-%b-%Y %T America/New_York]", -5 * HOUR }, { "%F %T.123 CET", HOUR },
    { "%FT%T-07:00", -7 * HOUR }, { "[%d/%b/%Y:%T +0100]", HOUR }, { '{"a":"b","time":"%FT%TZ","msg":', 0 } }
  for _, awk in ipairs { "mawk", "gawk", "busybox" } do
    local program = machine.read({ "sh", "-c", 'command -v "$0"', awk }, { accept = "any" }).stdout:match("%S+")
    local files = { mawk = ('#!/bin/sh\nexec %s %s "$@"\n'):format(program, awk == "busybox" and "awk" or "") }
    for index, form in ipairs(program and forms or {}) do
      files[index .. ".log"] = log_of({ { "INFO fine", DAY }, { REFUSED, HOUR, 0, MINUTE } }, form[1], form[2] or 19800)
    end
    local folder = folder_of(files)
    machine.run { "chmod", "+x", folder .. "/mawk" }
    local logs = program and read(folder, { TZ = "IST-5:30", PATH = folder .. ":" .. os.getenv("PATH") })
    for index, form in ipairs(program and forms or {}) do
      local kind, problem = verdict(logs[tostring(index)])
      t.truthy(kind == "new" and math.abs(os.time() - HOUR - problem.since) < 10 * MINUTE, awk .. " " .. form[1])
    end
  end
end)

t.test("without times, the order of the lines decides", function()
  local fine, bad = ("served\n"):rep(500), (REFUSED .. "\n"):rep(20)
  local logs = read(folder_of { ["now.log"] = fine .. bad, ["past.log"] = bad .. fine,
    ["usual.log"] = (("served\n"):rep(30) .. REFUSED .. "\n"):rep(50) })
  local kind, problem = verdict(logs.now)
  t.equal({ kind, problem.since, problem.text:match(", (.*)") }, { "new", nil, "20 times in its last lines" })
  t.equal({ select(2, verdict(logs.past)), (verdict(logs.usual)) }, { nil, "quiet" })
end)

t.test("a server's text and a file's name stay text", function()
  local name = "it's $(touch x) a"
  local _, problem = verdict(read(folder_of { [name .. ".log"] = log_of {
    { "\27[31mERROR\27[0m timed out \27[2J\0\255\rend " .. ("x"):rep(20000), 11, 0 } } })[name])
  t.equal(problem.evidence, { "ERROR timed out \\x1b[2J\\xff end ..." })
end)

t.test("a listed path on a network mount is not even looked up", function()
  local folder = folder_of { ["a.log"] = "text\n" }
  local listed = { folder .. "/*.log", folder .. "/gone.log" }
  local argv, program = script { recent = 1800, repeats = 5, budget = 120, remote = { folder }, files = listed }
  local _, remarks = host_logs.parse(machine.read(argv, { stdin = program, timeout = "3m" }).stdout)
  t.equal({ remarks.remote, remarks.missing }, { listed })
end)

t.test("for a failed request, a rare error is noted if it is new", function()
  local report = reports.new("logs.host", "web1")
  local log = read(folder_of { ["a.log"] = log_of { { ODD, 2 * DAY, 0, 2 * MINUTE }, { REFUSED, 40, 0, 20 } } }).a
  findings.note_rare({ log }, report)
  t.equal({ verdict(log), #report.notes }, { "quiet", 1 })
  t.equal(report.notes[1].text:match("has logged 3 times, last .- ago: (.*)"), REFUSED)
end)

t.test("uploads that are suddenly too large are a note, and never a problem", function()
  local line = "2027/01/01 07:00:00 [error] 7#7: *9 client intended to send too large body: 2048 bytes"
  local found, report = judged(0, { { line, 40, 1, 30 } })
  t.equal({ #found, report.notes[1].text:match "too large body" }, { 0, "too large body" })
end)
