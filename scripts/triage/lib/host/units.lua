-- What the properties and the journal of a systemd unit show: how its last run has ended, and what it would serve.
local units = {}

---@class triage.UnitLog
---@field lines string[]  what the unit itself has logged last; without such lines, those of systemd
---@field ending string?  how its last process has ended: "clean", "oom", "SIGKILL", "exit code 1", ...
---@field is_started_by_hand boolean?  its last start was no automatic restart
---@field loop_period number?  the longest time between its last automatic restarts, in seconds
---@field missing string?  why the journal was not read

-- The lines of a busy service would push those of PID 1 out of one query.
local JOURNAL = [[journalctl -q --no-pager -n 40 -o short-iso "--unit=$1"
journalctl -q --no-pager -n 12 -o cat _PID=1 "UNIT=$1" | sed 's/^/manager /']]

-- Where the servers of the distributions listen by default. A path that ends with / is a directory.
local USUAL = { { "^mariadb", "port:3306", "socket:/run/mysqld/" }, { "^mysql", "port:3306", "socket:/run/mysqld/" },
  { "^postgresql", "port:5432", "socket:/run/postgresql/" }, { "^redis", "port:6379", "socket:/run/redis/" },
  { "^memcached", "port:11211" }, { "^rabbitmq", "port:5672" }, { "^mongod", "port:27017" },
  { "^zookeeper", "port:2181" }, { "^elasticsearch", "port:9200" }, { "^tomcat", "port:8080" },
  { "^php.*fpm", "port:9000", "socket:/run/php/", "socket:/run/php-fpm/" }, { "^nginx", "port:80", "port:443" },
  { "^apache2", "port:80", "port:443" }, { "^httpd", "port:80", "port:443" }, { "^haproxy", "port:80", "port:443" } }

--- The last ending in the messages of PID 1. The result "oom-kill" follows the signal, and so replaces it.
---@param messages string[]
---@return string?
local function last_ending(messages)
  local ending
  for _, text in ipairs(messages) do
    local code = text:match("Main process exited, code=exited, status=(%d+)")
    local signal = text:match("Main process exited, code=%a+, status=%d+/(%u+)")
    local result = text:match("Failed with result '([%a-]+)'")
    ending = result == "oom-kill" and "oom" or (result == "watchdog" or result == "timeout") and result
      or code and code ~= "0" and "exit code " .. code or signal and "SIG" .. signal
      or (text:find("Deactivated successfully") or text:find(": Succeeded%.")) and "clean" or ending
  end
  return ending
end

--- systemd keeps its count of restarts if somebody restarts a unit that is waiting for the next one.
---@param messages string[]
---@return boolean
local function is_started_by_hand(messages)
  local is_started = false
  for index = #messages, 1, -1 do
    local text = messages[index]
    if text:find("Scheduled restart job") then return false end
    if last_ending { text } then return is_started end
    is_started = is_started or text:find("^Started ") ~= nil
  end
  return false
end

---@param output string  of the journal, with times
---@return number?  nil: it has fewer than two restarts
local function loop_period(output)
  local longest, previous = nil, nil
  for line in output:gmatch("[^\n]+") do
    local year, month, day, hour, min, sec = line:match("^(%d+)-(%d+)-(%d+)T(%d+):(%d+):(%d+)")
    if year and line:find(" systemd%[1%]: .*Scheduled restart job") then
      local time = os.time { year = year, month = month, day = day, hour = hour, min = min, sec = sec }
      -- The times are whole seconds.
      longest, previous = previous and math.max(longest or 0, time - previous + 1), time
    end
  end
  return longest
end

---@param host triage.Host
---@param name string
---@return triage.UnitLog
function units.log(host, name)
  local output, missing = host:evidence { "sh", "-c", JOURNAL, "sh", name }
  local own, all, messages = {}, {}, {}
  for line in output:gmatch("[^\n]+") do
    local sender, text = line:match("^%d%S+ %S+ (%S+): (.*)")
    all[#all + 1], messages[#messages + 1] = text, line:match("^manager (.*)")
    own[#own + 1] = sender ~= "systemd[1]" and text or nil
  end
  return { lines = own[1] and own or all, ending = last_ending(messages), missing = missing,
    is_started_by_hand = is_started_by_hand(messages), loop_period = loop_period(output) }
end

--- The ports and sockets that a unit may serve when it runs: by its name, its command line and its log.
---@param unit triage.Unit
---@param lines string[]  of its log
---@return string[]
function units.may_serve(unit, lines)
  local places, texts = {}, { (unit.ExecStart or ""):match("argv%[%]=(.-) ; ") or "", unit.Environment or "" }
  for _, usual in ipairs(USUAL) do
    for index = 2, unit.Id:find(usual[1]) and #usual or 0 do places[#places + 1] = usual[index] end
  end
  for name in (unit.RuntimeDirectory or ""):gmatch("%S+") do places[#places + 1] = "socket:/run/" .. name .. "/" end
  for _, line in ipairs(lines) do
    local text = line:lower()
    texts[#texts + 1] = (text:find("listen") or text:find("serving") or text:find("running on")) and line or nil
  end
  local text = table.concat(texts, " ") .. " "
  for port in text:gmatch("[ :=](%d%d+)%f[^%w.-]") do places[#places + 1] = "port:" .. port end
  for path in text:gmatch("(/[%w_./@-]+%.sock[%w]*)") do
    places[#places + 1] = "socket:" .. path:gsub("^/var/run/", "/run/")
  end
  return places
end

return units
