-- Turns the end of a log into evidence, and finds the causes that it names.
local evidence, list = require "triage.lib.logs.evidence", require "ops.list"

local last_lines = {}

local SHOWN = 3
-- The patterns take quadratic time on a long word.
local MAX_SEARCHED = 500

-- Messages of the C library and of common runtimes, and the `cause` of the finding that would explain them.
local CAUSES = { { "no space left", "disk" }, { "read-only file system", "disk" }, { "disk is full", "disk" },
  { "too many open files", "descriptors" }, { "cannot allocate memory", "memory" }, { "out of memory", "memory" },
  { "resource temporarily unavailable", "tasks" }, { "cannot fork", "tasks" }, { "not yet valid", "clock" },
  { "stale file handle", "mount" }, { "transport endpoint is not connected", "mount" },
  { "temporary failure in name resolution", "dns" }, { "unknownhostexception", "dns" }, { "could not resolve", "dns" } }

-- Words of a line about a connection that has failed.
local UNREACHED = { "connect", "refused", "timed out", "unreachable", "no route", "dial " }

local OF_CLIENT = { 'request: "[^"]*"', ', host: "[^"]*"', "referr?er: %S*", "%f[%w]client:? %S+",
  "%f[%w]from /?%d%S+", 'remote[_%a]*"?[=: ]+%S+', "[%d.]+:%d+%->" }

--- Removes USER:PASSWORD before an "@", which would pass for HOST:PORT if the password begins with a digit.
---@param line string
---@return string
function last_lines.without_logins(line)
  return (line:gsub("%f[%w_.-][%w_.-]+:%d[^%s\"']*@", "@"))
end

--- Removes the client and its request. The port of a client is temporary.
---@param line string
---@return string
function last_lines.without_clients(line)
  for _, form in ipairs(OF_CLIENT) do line = line:gsub(form, "") end
  return line
end

--- The file that a line has failed to use. The program that reports the failure may be on another file system.
---@param line string
---@return string?
local function file_in(line)
  line = line:gsub("Stack trace:.*", ""):gsub("%u%u%u+ /%S* HTTP/", "")
  local file
  for path, after in line:gmatch("[ '\"(](/[%w_./@+-]+)()") do
    local has_line_number = line:find("^[:(]%d", after) or line:find('^[",: on]+line %d', after)
    if not has_line_number then file = path end
  end
  return file
end

--- The address or socket that a line fails to reach, in the forms of Go, Python, Java, libpq and MySQL's clients.
---@param line string
---@return string?
local function peer_in(line)
  local path = line:match("(/[%w_./@-]+%.sock)%f[%W]")
  if path then return "socket:" .. path end
  for _, form in ipairs { "(%d+%.%d+%.%d+%.%d+):(%d+)", "%('([%w.-]+)', (%d+)%)", "host='([%w.-]+)', port=(%d+)",
    '([%w.-]+)[")]*,? port (%d+)', "%f[%w./_-](%a[%w.-]*):(%d%d+)%f[^%w:]" } do
    local address, port = line:match(form)
    if address then return ("address:%s:%s"):format(address, port) end
  end
  local server = line:match("server on '([%w.-]+)'")
  return server and ("address:%s:3306"):format(server)
end

--- What a line of a log has failed to reach or use. A full disk counts only for a path on it, if the line has one.
---@param line string
---@return string?
local function need_in(line)
  local text = line:lower()
  for _, cause in ipairs(CAUSES) do
    if text:find(cause[1], 1, true) then
      local path = (cause[2] == "disk" or cause[2] == "mount") and file_in(line)
      return path and "file:" .. path or "resource:" .. cause[2]
    end
  end
  for _, word in ipairs(UNREACHED) do
    if text:find(word, 1, true) and not text:find("connected") and not text:find("ready for") then
      return peer_in(last_lines.without_clients(last_lines.without_logins(line)))
    end
  end
end

--- The latest line that reports a failure. A server often logs its shutdown after the reason.
---@param lines string[]
---@return string?
local function last_failure(lines)
  local weight = require("triage.lib.logs.lines").weight
  for index = #lines, 1, -1 do
    if weight(lines[index]:sub(1, MAX_SEARCHED), 6) == "failure" then return lines[index] end
  end
  return nil
end

--- Adds the last different lines to a problem's evidence, and what the log has failed to reach or use to its `needs`.
--- So an unrelated full disk is not blamed for a crash.
---@param problem triage.Problem
---@param lines string[]  oldest first
function last_lines.add(problem, lines)
  local kept, seen, text = {}, {}, table.concat(lines, "\n"):lower()
  problem.needs = problem.needs or {}
  for index = #lines, 1, -1 do
    local line = lines[index]
    if #kept < SHOWN and line:find("%S") and not seen[line] then table.insert(kept, 1, line) end
    local need = not seen[line] and need_in(line:sub(1, MAX_SEARCHED))
    if need and not list.contains(problem.needs, need) then table.insert(problem.needs, need) end
    seen[line] = true
  end
  local failure = lines[SHOWN + 1] and last_failure(lines)
  if failure and not list.contains(kept, failure) then kept[1] = failure end
  problem.evidence, problem.because = problem.evidence or {}, problem.because or {}
  for _, line in ipairs(kept) do table.insert(problem.evidence, evidence(line)) end
  for _, cause in ipairs(CAUSES) do
    if text:find(cause[1], 1, true) then table.insert(problem.because, cause[2]) end
  end
end

return last_lines
