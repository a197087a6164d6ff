-- What a check reports to, and the bounds of what it reports.
local settings = require("triage.library").settings

--- The next command. Give one of sh, change, sql, logs, container_logs, lua and run. The values are plain text:
--- lib/commands.lua adds the quotes for the prompt or for a shell.
---@class triage.Next
---@field sh? string[]|string  a command that only reads: argv, or a shell line without any text from a server
---@field change? string[]|string  the same for a command that changes something
---@field sql? string  a statement
---@field logs? string  a systemd unit
---@field container_logs? string  a container
---@field lua? string  Lua code. HOST in it is replaced by the host's variable: "HOST.mysql:blockers()"
---@field run? string[]  the arguments of `opshost run`: { "mysql_ha.repair", "--target", "db3" }
---@field host? string  the host for the command; default is that of the finding

--- Where a problem is in a chain of causes. Findings of the same age are printed in this order.
--- - resource: a disk, memory, descriptors, the clock, a certificate
--- - process: a server or container is down, restarts or does not answer
--- - state: a running server is in a bad state, such as a held lock or a stopped applier
--- - symptom: what clients notice, such as lag, queues or missing endpoints
---@alias triage.Stage "resource"|"process"|"state"|"symptom"

---@class triage.Problem
---@field text string  one short line, without the host's name
---@field stage? triage.Stage  default is "state"
---@field host? string  default is the host of the check. A site check names a host, or a subject such as "kubernetes"
---@field evidence? string[]  what was seen, a line each; at most 8 are kept
---@field next? triage.Next
---@field subjects? string[]  what is broken on the finding's host; the first is the main subject: "unit:nginx.service",
---  "port:80", "socket:/run/app.sock", "mount:/var", "container:NAME", "pod:NAMESPACE/NAME" or "file:PATH"
---@field needs? string[]  what it has failed to reach or use: "address:10.0.0.5:3306", or a subject of the same host
---@field since? number  its start, in seconds since 1970 on this machine's clock; nil: unknown
---@field harms? boolean  true: requests fail now, so it is a problem however old it is
---@field last_seen? number  of a logged error: the time of its last line, as for `since`
---@field has_stopped? boolean  true: further lines are overdue. It is a note, unless it explains a problem that
---  began between `since` and `last_seen`
---@field client? triage.Client  a unit whose servers count as `needs`, although their addresses are not known
---@field explains? string[]  it is the cause only of findings whose evidence has one of these phrases, in lower case
---@field hint? string  a note for the case that no other finding gives a reason
---@field harmless? boolean  true: it is a note, unless it explains a problem
---@field may_serve? string[]  of a unit that is down: the ports and sockets that it probably serves when it runs
---@field cause? string  a name for the `because` of other problems, such as "disk", "memory" or "descriptors"
---@field because? string[]  causes on its host that would explain it; for a site's check, or without `subjects`

---@class triage.Finding: triage.Problem
---@field kind "problem"|"unknown"
---@field check string
---@field host string
---@field evidence string[]
---@field subjects string[]
---@field needs string[]
---@field id? integer  its position in the result
---@field effect_of? integer  the id of its probable cause, which may be on another host
---@field part_of? integer  the id of the finding that is about the same thing, and leads
---@field changes? string[]  what has changed on its host just before its start
---@field main_changes? string[]  those of them that the text shows
---@field follows? string  the check whose finding probably explains this one
---@field command? string  `next` as the user types it

--- A note, or something that the login may not read. It is listed, but does not change the exit code.
---@class triage.Remark
---@field host string
---@field check string
---@field text string
---@field remedy? string|false  how to see it, such as "add --sudo"; false: a finding explains why it was not seen
---@field age number?  of a note: seconds since what it describes last happened; nil: it holds now
---@field is_over boolean?  a note about errors that have stopped
---@field is_reason boolean?  a note about an error that may explain failed requests; the text shows the newest one
---@field is_unchecked boolean?  a note about a server that was not checked; the text always shows it

---@class triage.Report
---@field check string
---@field host string
---@field findings triage.Finding[]
---@field unseen triage.Remark[]
---@field notes triage.Remark[]
---@field has_checked boolean?  a check sets it if it has done part of its work, although something was not seen
---@field is_skipped boolean?  a check sets it if it could read nothing, and a note says so. It has then not passed
---@field waited number?  for a check that runs again: the seconds since its first run began
---@field omitted integer  the findings above MAX_FINDINGS
local Report = {}
Report.__index = Report

local report = {}

local STAGES = { resource = 1, process = 2, state = 3, symptom = 4 }
-- These limits keep a server with a thousand broken pods, or a log line of a megabyte, from hiding the other findings.
local MAX_FINDINGS, MAX_EVIDENCE, MAX_LINE, MAX_NAMES = 20, 8, 400, 50

---@param bytes string
---@return string
local function escaped(bytes) return (bytes:gsub(".", function(byte) return ("\\x%02x"):format(byte:byte()) end)) end

--- Keeps the first character of `bytes` if it is printable UTF-8, and escapes the rest.
---@param bytes string  a byte above 127, and the continuation bytes after it
---@return string
local function valid_utf8(bytes)
  local character = bytes:match("^\194[\160-\191]") or bytes:match("^[\195-\223].")
    or bytes:match("^\224[\160-\191].") or bytes:match("^\237[\128-\159].") or bytes:match("^[\225-\236\238\239]..")
    or bytes:match("^\240[\144-\191]..") or bytes:match("^[\241-\243]...") or bytes:match("^\244[\128-\143]..") or ""
  if character:find("^\226\128[\168-\174]") or character:find("^\226\129[\166-\169]") then character = "" end
  return character .. escaped(bytes:sub(#character + 1))
end

--- Text as one line of bounded length. Control characters, bidirectional overrides and invalid UTF-8 are escaped, so
--- that a server's output cannot clear the screen, forge a finding or break the JSON.
---@param text any
---@return string
function report.line(text)
  local line = tostring(text)
  if #line > MAX_LINE then line = line:sub(1, MAX_LINE):gsub("[\192-\255][\128-\191]*$", "") .. "..." end
  return (line:gsub("[ \t]*[\t\r\n][ \t\r\n]*", " "):gsub("[%z\1-\31\127]", escaped)
    :gsub("[\128-\255][\128-\191]*", valid_utf8))
end

---@param names string[]?
---@return string[]
local function names_of(names)
  local kept = {}
  for index, name in ipairs(names or {}) do kept[index] = index <= MAX_NAMES and report.line(name) or nil end
  return kept
end

--- Whether a finding harms nothing now, as far as its own check knows.
---@param finding triage.Finding
---@return boolean
function report.is_quiet(finding)
  if finding.has_stopped then return finding.kind == "problem" end
  return finding.kind == "problem" and not finding.harms
    and (finding.harmless or finding.since ~= nil and finding.since < os.time() - settings.recent)
end

--- Drops a finding above the limit: a quiet one if there is one, so that old failed jobs cannot hide a problem.
---@param self triage.Report
local function drop_one(self)
  local dropped = #self.findings
  for index, finding in ipairs(self.findings) do dropped = report.is_quiet(finding) and index or dropped end
  table.remove(self.findings, dropped)
  self.omitted = self.omitted + 1
end

---@param self triage.Report
---@param kind "problem"|"unknown"
---@param problem triage.Problem
local function add(self, kind, problem)
  if type(problem) ~= "table" or type(problem.text) ~= "string" or not STAGES[problem.stage or "state"] then
    error("a finding needs `text`, and its `stage` is resource, process, state or symptom", 3)
  end
  local evidence = {}
  for index, line in ipairs(problem.evidence or {}) do
    if index <= MAX_EVIDENCE then evidence[index] = report.line(line) end
  end
  self.findings[#self.findings + 1] = { kind = kind, check = self.check, host = report.line(problem.host or self.host),
    text = report.line(problem.text), stage = problem.stage or "state", evidence = evidence, next = problem.next,
    cause = problem.cause, because = problem.because, subjects = names_of(problem.subjects),
    needs = names_of(problem.needs), since = problem.since and math.floor(problem.since), harms = problem.harms,
    harmless = problem.harmless, may_serve = problem.may_serve, last_seen = problem.last_seen,
    has_stopped = problem.has_stopped, client = problem.client, explains = problem.explains,
    hint = problem.hint and report.line(problem.hint) }
  if #self.findings > MAX_FINDINGS then drop_one(self) end
end

--- Reports something that is wrong.
---@param problem triage.Problem
function Report:problem(problem) add(self, "problem", problem) end

--- Reports that something could not be checked, although it should have been possible. The exit code is then 2.
---@param problem triage.Problem
function Report:unknown(problem) add(self, "unknown", problem) end

--- Reports what the login may not read, or has no credentials for. The check then does not count as passed.
---@param text string  what is missing, and how to get it: "the kernel log (needs root)"
---@param host? string  default is the host of the check
---@param remedy? string|false  see triage.Remark. Without it, a text that names root gets the advice to use sudo
function Report:not_seen(text, host, remedy)
  table.insert(self.unseen, { host = report.line(host or self.host), check = self.check, text = report.line(text),
    remedy = remedy })
end

--- Reports a fact that may explain an alarm, but is not a problem by itself, such as a reboot.
---@param text string  hosts with the same text share a line
---@param host? string  default is the host of the check
---@param when? { age: number?, is_over: boolean?, is_reason: boolean? }  see triage.Remark
function Report:note(text, host, when)
  when = when or {}
  table.insert(self.notes, { host = report.line(host or self.host), check = self.check, text = report.line(text),
    age = when.age and math.floor(when.age), is_over = when.is_over or nil, is_reason = when.is_reason })
end

--- Names a server that runs on the host, but was not checked. It is a note, so the result stays complete.
---@param server string
---@param reason string
function Report:unchecked(server, reason)
  self:note(("%s runs here, and was not checked: %s"):format(server, reason))
  self.notes[#self.notes].is_unchecked = true
end

---@param check string
---@param host string
---@return triage.Report
function report.new(check, host)
  return setmetatable({ check = check, host = host, findings = {}, unseen = {}, notes = {}, omitted = 0 }, Report)
end

return report
