-- Where ZooKeeper logs, and which of its lines are errors.
local server_log = require "shared.lib.server.log"
local settings = require("zookeeper.library").settings

-- Arguments: zoo.cfg, the link to the release, then a command that prints process ids. A running server shows its
-- logs; for a stopped one, these are the places of zkServer.sh and of the packages.
local FILES = [[
conf=${1%/*} home=$2; shift 2
{
  for pid in $("$@"); do
    readlink "/proc/$pid/fd/1" "/proc/$pid/fd/2"
    readlink "/proc/$pid"/fd/* | grep -E '\.(log|out)$'
  done
  {
    cat "$conf/environment" "$conf/zookeeper-env.sh" "$conf/java.env" /etc/default/zookeeper |
      sed -n 's/^ *\(export  *\)\{0,1\}ZOO_LOG_DIR=//p' | tr -d "\"'"
    printf '%s\n' /var/log/zookeeper "$conf/../logs" "$home/logs"
  } | while IFS= read -r directory; do printf '%s\n' "$directory"/*.log "$directory"/*.out; done
  printf '%s\n' /var/log/zookeeper*.log /var/log/zookeeper*.out "$conf/../zookeeper.out" "$conf/../bin/zookeeper.out"
} | grep -viE '(audit|trace|gc)[^/]*$']]

local LEVELS = { "%f[%w]TRACE%f[%W]", "%f[%w]DEBUG%f[%W]", "%f[%w]INFO%f[%W]", "%f[%w]WARN%f[%W]" }
-- The JVM and the shell write without a level.
local ERRORS = { "%f[%w]ERROR%f[%W]", "%f[%w]FATAL%f[%W]", "^Error", "^Exception in thread", "^Unrecognized ",
  "^Invalid ", ": Permission denied$", ": No such file or directory$", " not found$" }
local EXCEPTIONS = { "^[%w.$]+Exception%f[%W]", "^[%w.$]+Error%f[%W]", "^Caused by: " }

--- An exception counts only below an error. Below a warning it is routine, such as a peer that is down.
---@param lines string[]
---@return string[]
local function errors(lines)
  local found, is_routine = {}, false
  for _, line in ipairs(lines) do
    if server_log.matches(line, EXCEPTIONS) then
      if not is_routine then found[#found + 1] = line end
    elseif server_log.matches(line, LEVELS) then
      is_routine = true
    elseif server_log.matches(line, ERRORS) then
      found[#found + 1], is_routine = line, false
    end
  end
  return found
end

---@param member zookeeper.Member
---@return shared.LogFormat
return function(member)
  return { files = FILES, arguments = { member.config, settings.link, unpack(member.control.pids()) },
    banners = { "Reading configuration from" }, errors = errors }
end
