-- What a log line says: whether it is an error, its pattern, and what its writer has failed to reach.
local last_lines = require "triage.lib.last_lines"

local lines = {}

-- All phrases are in lower case, and have only characters that are plain text in a regular expression.

-- A service cannot reach or use something. Such a line counts also as a warning, or without any level.
local FAILURES = { "connection refused", "econnrefused", "timed out", "etimedout", "permission denied", "eacces",
  "access denied", "authentication failed", "no space left", "enospc", "is full", "quota exceeded", "read-only file",
  "--read-only", "too many open files", "too many connections", "too many clients", "max_user_connections",
  "out of memory", "cannot allocate", "no route to host", "unreachable", "name resolution", "not known", "no such host",
  "enotfound", "could not resolve", "t connect", "unable to connect", "failed to connect", "lost connection",
  "gone away", "deadlock", "lock wait timeout", "no live upstreams", "no server available", "prematurely closed",
  "max_children", "maxrequestworkers", "are not enough", "certificate has expired", "certificate verify failed",
  "segfault", "exited on signal", "input/output error", "corrupt", "table full", "temporarily unavailable",
  "already in use", "deadline exceeded", "to upstream", "from upstream", "pool exhausted", "marked as crashed",
  "i/o timeout", "i/o error" }
local WORDS = { "error", "errors", "err", "fail", "fails", "failed", "failure", "fatal", "panic", "exception", "cannot",
  "unable", "denied", "refused", "timeout" }
local LEVELS = { emerg = 2, emergency = 2, alert = 2, crit = 2, critical = 2, fatal = 2, panic = 2, severe = 3,
  error = 3, err = 3, warn = 4, warning = 4, notice = 6, note = 6, info = 6, system = 6, log = 6, debug = 6, trace = 6 }
local LETTERS = { F = 2, E = 3, W = 4, I = 6 }
local EMPTY = { ["0"] = true, ['""'] = true, ["nil"] = true, ["<nil>"] = true, null = true, ["false"] = true }
-- What a client has done wrong, such as a scanner or triage itself. The server is healthy.
local OF_CLIENTS = { "directory index ", "access forbidden by rule", "client denied by server", "file does not exist",
  "not found or unable to stat", "primary script unknown", "client sent ", "client intended to send",
  "client prematurely", "client closed", "client timed out", "while ssl handshaking, client", "tls handshake error",
  "ssl handshake failure", "limiting requests", "limiting connections", "no user/password", "password mismatch",
  "was not found in", "invalid uri", "invalid method", "cannot serve directory", "invalid http_host", "routingerror",
  "code 400, message", "code 404, message", "code 501, message", "bad request", "invalid http request", "broken pipe",
  "brokenpipe", "[preauth]", "kex_", "invalid user", "failed password", "authentication failure", "banner exchange",
  "maximum authentication", "protocol major versions", "maxstartups", "break-in attempt", "received disconnect",
  "timeout before authentication", "sasl login", "noqueue: reject", "lost connection after", "ssl_accept error",
  "[ufw ", "reading communication packets", "closed normally without authentication", "could not be resolved: name",
  "authentication failed from", "org.freedesktop.login1", "@'localhost' (using password: no)" }

-- How the client libraries of Python, PHP, Java, Go, Ruby and Node.js report an error of MySQL.
local OF_MYSQL = { "mysql", "mariadb", "%lerror%)?:? %(%d%d%d%d, ", "sqlstate%[%w+%]:? [%a ]*[:%[] ?[1-4]%d%d%d%f[%D]",
  "error %d%d%d%d %(%w%w%w%w%w%)", "%f[%w_]er_%l[%l_]+:" }

-- What PostgreSQL and Redis answer when they refuse, and the names of their client libraries.
local OF_POSTGRESQL = { "psycopg", "psqlexception", "pg::", "canceling statement due to", "too many clients already",
  "connection slots are reserved" }
local OF_REDIS = { "misconf ", "oom command not allowed", "noreplicas ", "redis.exceptions", "max number of clients" }

--- A regular expression for awk. It matches the lower case of each line that `weight` may count.
lines.CANDIDATES = "err|fail|fatal|panic|exception|cannot|unable|denied|refused|timeout|emerg|alert|crit|severe"
  .. '|^[ef][0-9][0-9][0-9][0-9] |[ =:"]50[0234]([ ,"}]|$)|"level":[56]0|' .. table.concat(FAILURES, "|"):gsub("/", ".")

---@param text string
---@param phrases string[]
---@return boolean
local function has_any(text, phrases)
  for _, phrase in ipairs(phrases) do
    if text:find(phrase, 1, true) then return true end
  end
  return false
end

-- "t connect" of FAILURES stands for these and for "can't connect".
local NOT_CONNECTED = { "not connect", "cant connect" }

--- A phrase counts only as whole words: "client connected" and "is fully loaded" are no failures. A single word may be
--- part of a longer one, as in "corrupted" or the name of an exception.
---@param text string  in lower case
---@return boolean
local function has_failure(text)
  for _, phrase in ipairs(FAILURES) do
    if text:find(phrase, 1, true) then
      local ending = phrase:find("full$") and "%f[%A]" or ""
      if not phrase:find(" ") or text:find("%f[%a]" .. phrase:gsub("%p", "%%%0") .. ending) then return true end
    end
  end
  return has_any(text, NOT_CONNECTED)
end

--- The priority that a line gives itself, as in syslog.
---@param text string
---@return integer?
local function level_of(text)
  local named = text:match('[Ll]evel"?[=:] ?"?(%w+)') or text:match('"severity": ?"(%a+)')
  if named then return LEVELS[named:lower()] or named == "60" and 2 or named == "50" and 3 or 6 end
  for before, word, after in text:sub(1, 120):gmatch("([%[<:]?)(%a+)([%]>]?)") do
    local level = LEVELS[word:lower()]
    if level and (word == word:upper() or before ~= "" and after ~= "") then return level end
  end
  return LETTERS[text:match("^(%u)%d%d%d%d ")] or text:find("^%W*[Ww]arning") and 4 or text:find("PHP Warning") and 4
    or (text:find("PHP Notice") or text:find("PHP Deprecated")) and 6 or nil
end

--- The status in a line of an access log.
---@param text string
---@return string?
function lines.status(text)
  return text:match('HTTP/[%d.]+\\?" (%d%d%d) ') or text:match("/[-+%d]+/[-+%d]+/[-+%d]+ (%d%d%d) ")
    or text:match('status[_%a]*"?[=:] ?"?([1-5]%d%d)%f[%D]')
end

--- How bad an entry is. "failure": something does not work. "error": its writer calls it an error. nil: harmless.
---@param text string
---@param priority integer  as in syslog; 2 for an entry with a stack trace
---@return "failure"|"error"|nil
function lines.weight(text, priority)
  local status, level = lines.status(text), level_of(text)
  if text:find("opshost-triage", 1, true) then return nil end
  -- HAProxy answers 503 if no backend is for the request's host, and then names the frontend twice.
  if status and status:find("^50[0234]") then return not text:find(" (%S-)~? %1/<NOSRV>") and "failure" or nil end
  if status and not (level and level <= 3) then return nil end
  -- The request is a client's text, so its words say nothing about the server.
  local lower = text:lower():gsub(', request: ".*', ""):gsub(", referr?er: .*", "")
  if has_any(lower, OF_CLIENTS) or lower:find("script '.*' not found") or lower:find("denied for .*@'localhost'$")
    or lower:find('" failed %(2: ') or lower:find('" failed %(20: ') or lower:find('" failed %(36: ')
    or lower:find('" is not found %(2: ') or lower:find("connection reset by") and not lower:find("upstream") then
    return nil
  end
  if level == 6 then return nil end
  if has_failure(lower) or level == 2 or priority == 2 and level ~= 4 or lower:find("fatal error") then
    return "failure"
  end
  if level then return level == 3 and "error" or nil end
  if priority <= 3 or text:find("%lError%f[%W]") or text:find("%lException%f[%W]") then return "error" end
  -- Counters and empty fields, such as "0 errors", "failed=0" or "error=<nil>", and paths report no error.
  lower = lower:gsub("%f[%S]0 %a+", ""):gsub("%f[%w]no %a+", ""):gsub("/%S*", ""):gsub('timeout"?[=:] ?%d', "")
    :gsub('%a+"?[=:] ?([^%s,}]+)', function(value)
      return EMPTY[value] and "" or nil
    end)
  for _, word in ipairs(WORDS) do
    if lower:find("%f[%w_.-]" .. word .. "%f[^%w_-]") then return "error" end
  end
end

--- What lines of one kind share, without numbers, ids, addresses, times, paths and quoted names; or a request's status.
---@param text string
---@return string
function lines.pattern(text)
  local status = lines.status(text)
  if status and not text:find("[Ee]rr") or text:find('HTTP/[%d.]+\\?" %d') then return "status " .. (status or 5) end
  local pattern = text:gsub(", client: .*", ""):gsub(", referer: .*", ""):gsub("'[^' ]*'", ""):gsub("`[^` ]*`", "")
    :gsub('([%w_]+)("?[=:] ?)("?[^%s",]*"?)', function(name, joint, value)
      local is_field = joint ~= ": " and joint ~= ":" and (value:find('^".*"$') or not value:find('^"'))
      return is_field and not (name:find("^m[es]") or name:find("^err") or name == "event") and name or nil
    end)
    :gsub(' "[^" ]*"', " "):gsub("/[^%s\"',]*", ""):gsub("[%w_.@-]+", function(word)
      return (word:find("[%d@]") or word:find("^%x%x%x%x+$")) and "" or nil
    end):gsub("%A+", " ")
  for _ = 1, 2 do pattern = pattern:gsub("^ ?%u%l%l ", " ") end
  return pattern:sub(1, 160)
end

--- The addresses, sockets, files and resources that a failure names, as `needs` of a finding.
---@param text string
---@return string[]
function lines.needs(text)
  local needs, is_known = {}, {}
  ---@param need string
  local function add(need)
    if not is_known[need] then needs[#needs + 1], is_known[need] = need, true end
  end
  ---@param address string
  ---@param port string
  local function add_address(address, port)
    if tonumber(port) > 65535 then return end
    local is_own = address:find("^127%.") or address == "localhost" or address == "[::1]" or address == "0.0.0.0"
    add(is_own and "port:" .. port or ("address:%s:%s"):format(address, port))
  end
  if lines.status(text) and not text:find("[Ee]rr") then return needs end
  text = last_lines.without_clients(last_lines.without_logins(text))
  for path in text:gmatch("%f[%w/]unix:/*(/[^%s:\"'|,)]+)") do add("socket:" .. path) end
  for path in text:gmatch("[%s\"'(=](/[%w_./-]+%.socke?t?)%f[^%w_/]") do add("socket:" .. path) end
  for address, port in text:gmatch("%f[%w.](%d+%.%d+%.%d+%.%d+):(%d+)") do add_address(address, port) end
  for address, port in text:gmatch("(%[[%x:]+%]):(%d+)") do add_address(address, port) end
  for _, form in ipairs { "://([%w.-]+):(%d+)", "@(%a[%w.-]*):(%d+)", "%f[%w](localhost):(%d+)",
    " to (%a[%w.-]*):(%d%d+)", "tcp (%a[%w.-]*):(%d+)", "host='?([%w.-]+)'?,? port=(%d+)", "%('([%w.-]+)', (%d+)%)",
    '"([%w.-]+)"[^,]*, port (%d+)', "([%w.-]+) port (%d+)", "server on '([%w.-]+):(%d+)'" } do
    for address, port in text:gmatch(form) do add_address(address, port) end
  end
  local database = text:match("M[ya]%a+ server on '([%w.-]+)'") or text:match("to server on '([%w.-]+)'")
  if database and not needs[1] then add_address(database, "3306") end
  local resources = {}
  last_lines.add(resources, { text })
  for _, need in ipairs(resources.needs) do
    if need:find("^file:") or need:find("^resource:") then add(need) end
  end
  return needs
end

--- Whether a server has refused a request because of a rate or connection limit.
---@param text string
---@return boolean
function lines.is_limit(text)
  return (text:find("%d limiting requests, excess") or text:find("%d limiting connections by")) ~= nil
end

--- Whether nginx has refused a request with 413. If that is new and steady, its limit may have changed.
---@param text string
---@return boolean
function lines.is_size_limit(text) return text:find("client intended to send too large", 1, true) ~= nil end

--- The `client` of a finding, for a line that blames a server without giving its address.
---@param text string
---@param unit string?  its writer
---@return triage.Client?
function lines.client(text, unit)
  if not unit or lines.needs(text)[1] then return nil end
  local lower = text:lower():gsub(', request: ".*', "")
  for _, form in ipairs(OF_MYSQL) do
    if lower:find(form) then return { unit = unit, of_mysql = true } end
  end
  if has_any(lower, OF_POSTGRESQL) then return { unit = unit, programs = { "postgres", "postmaster" } } end
  if has_any(lower, OF_REDIS) then return { unit = unit, programs = { "redis-server", "valkey-server" } } end
  return has_any(lower, { "timeout", "timed out" }) and { unit = unit } or nil
end

---@param text string
---@return boolean
local function is_exception(text)
  local name = (text:gsub("^(%S+) %[[%u_]+%]", "%1") .. ":"):match("^([%w_.$]+):")
  return name ~= nil and (name:find("Error$") or name:find("Exception$")) ~= nil
end

--- Returns a function that takes the lines of a log in order, and nil at the end. It passes each entry to `add`. A
--- stack trace is one entry, whose text is its innermost exception. lib/logs/script.lua does the same on a host.
---@param add fun(text: string, age: number, priority: integer)
---@return fun(text: string?, age: number?)
function lines.reader(add)
  local held, held_age, priority, trace
  local function close()
    if held then add(held, held_age, priority) end
    held, trace = nil, nil
  end
  return function(text, age)
    if not text then return close() end
    text = text:sub(1, 1500):gsub("\27%[[%d;]*m", ""):gsub("\r$", "")
    if text == "" then return end
    if held and held_age - age > 5 then close() end
    local is_frame = text:find("^%s+at ") or text:find('^%s+File "') or text:find("^%s+from ") or text:find("^#%d+ ")
    if text:find("^Traceback %(most") then
      if trace == "ended" then close() end
      held, held_age, priority, trace = held or text, held and held_age or age, 2, "python"
    elseif held and (is_frame or text:find("^%s") or text:find("^Stack trace:")) then
      priority = is_frame and 2 or priority
    elseif held and (text:find("^During handling of") or text:find("^The above exception")) then
      trace = "chained"
    elseif trace == "python"
      or held and (text:find("^Caused by: ") or is_exception(text) and not trace and not is_exception(held)) then
      held, trace = text, "ended"
    elseif not is_frame then
      close()
      if lines.weight(text, 6) then held, held_age, priority = text, age, 6 end
    end
  end
end

return lines
