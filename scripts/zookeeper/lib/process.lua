-- The ZooKeeper processes of a host or a container, from /proc: their configuration files, ports and open logs.
local list = require "ops.list"

---@class zookeeper.Process
---@field pid string
---@field config string  the file on its command line, as an absolute path
---@field has_config boolean?  that is the member's file; nil: unknown, because the process's file does not exist
---@field is_outdated boolean?  its file has changed since its start
---@field ports table<integer, boolean>  on which it listens
---@field other_log_dir string?  where it writes its log, unless that is the member's directory

local process = {}

-- Arguments: a process of the container or nothing, the member's zoo.cfg, and its client port. The host's /proc also
-- has the processes of containers, whose paths and ports mean something else. Journals and recordings identify
-- the changes that use this script by its text, so even an edit of its first line would make them differ.
local FUNCTIONS = [[
# opshost: health check
main='^org\.apache\.zookeeper\.server\.(quorum\.QuorumPeerMain|ZooKeeperServerMain)$'
if [ -n "$1" ]; then anchor=$1 space=mnt root=/proc/$1/root; else anchor=self space=pid root=; fi
servers() {
  for file in $(grep -lszE "$main" /proc/[0-9]*/cmdline); do
    [ "$(readlink "${file%/*}/ns/$space")" != "$(readlink "/proc/$anchor/ns/$space")" ] || basename "${file%/*}"
  done
}
config_of() {
  file=$(tr '\0' '\n' <"/proc/$1/cmdline" | grep -E -A1 -m1 "$main" | sed 1d)
  case $file in /*) ;; *) file=$(readlink "/proc/$1/cwd")/$file ;; esac
  printf '%s\n' "$file"
}
ports_of() {
  open=$(ls -l "/proc/$1/fd")
  cat "/proc/$1/net/tcp" "/proc/$1/net/tcp6" | awk '$4 == "0A" { print $2, $10 }' | while read -r address inode; do
    case $open in *"socket:[$inode]"*) echo "port $((0x${address#*:}))" ;; esac
  done
}
same() { [ "$1" = "$2" ] || [ "$root$1" -ef "$root$2" ]; }
exec 2>/dev/null
]]
local EACH_OWN = FUNCTIONS .. [[
for pid in $(servers); do
  same "$(config_of "$pid")" "$2" || ports_of "$pid" | grep -qx "port $3" || continue
]]
local PIDS = EACH_OWN .. 'echo "$pid"; done'
local JARS = EACH_OWN .. [=[ls -l "/proc/$pid/fd" | grep -o '/zookeeper-[0-9][^/]*\.jar' || :; done]=]
-- A further argument: dataLogDir. The times of /proc are rounded down twice.
local DESCRIBE = FUNCTIONS .. [[
echo listed
for pid in $(servers); do
  file=$(config_of "$pid")
  printf 'process %s %s\n' "$pid" "$file"
  if same "$file" "$2"; then echo "config same"; elif [ -f "$root$file" ]; then echo "config other"; fi
  ticks=$(sed 's/.*) //' "/proc/$pid/stat" | cut -d' ' -f20)
  started=$(($(sed -n 's/^btime //p' /proc/stat) + ${ticks:-0} / 100 + 2))
  [ ! -f "$root$file" ] || [ "$(stat -Lc %Z "$root$file")" -le "$started" ] || echo outdated
  ports_of "$pid"
  ls -l "/proc/$pid/fd" | sed -n 's,.* -> \(/.*\)/version-2/log\.[0-9a-f]*$,\1,p' | while IFS= read -r directory; do
    same "$directory" "$4" || printf 'logs %s\n' "$directory"
  done
done]]
local LISTENERS = 'grep -Ehs ":$2 [0-9A-F:]+ 0A " "/proc/$1/net/tcp" "/proc/$1/net/tcp6"; :'

--- The command that prints the ids of a member's processes: those with its file or its port. Not for a container.
---@param member zookeeper.Member
---@return string[]
function process.pids_command(member)
  return { "sh", "-c", PIDS, "sh", "", member.config, tostring(member.own_port) }
end

--- The version of the jar that a member's process has open; nil: it does not run, or the jar's name has none.
---@param member zookeeper.Member
---@param anchor integer?  a process of the member's container
---@return string?
function process.version(member, anchor)
  local command = { "sh", "-c", JARS, "sh", tostring(anchor or ""), member.config, tostring(member.own_port) }
  return member.host:read(command).stdout:match("/zookeeper%-(%d+%.%d+%.%d+)")
end

--- All ZooKeeper processes beside which a member runs.
---@param member zookeeper.Member
---@param log_dir string  as the server sees it
---@param anchor integer?  a process of the member's container
---@return zookeeper.Process[]
function process.list(member, log_dir, anchor)
  local shown = member.host:read({ "sh", "-c", DESCRIBE, "sh", tostring(anchor or ""), member.config, "", log_dir })
  local found = {}
  for word, rest in shown.stdout:gmatch("(%l+) ?([^\n]*)\n") do
    local last = found[#found]
    if word == "process" then
      found[#found + 1] = { pid = rest:match("^%d+"), config = rest:match(" (.*)"), ports = {} }
    elseif word == "config" then
      last.has_config = rest == "same"
    elseif word == "outdated" then
      last.is_outdated = true
    elseif word == "port" then
      last.ports[tonumber(rest)] = true
    elseif word == "logs" then
      last.other_log_dir = rest
    end
  end
  return found
end

--- An address of /proc/net/tcp or tcp6, whose words of 32 bits are little-endian. A wildcard becomes the loopback.
---@param digits string
---@return string
local function address_of(digits)
  local bytes = digits:gsub("(..)(..)(..)(..)", "%4%3%2%1"):gsub("^00000000000000000000FFFF", "")
  if bytes:find("^0+$") then return "127.0.0.1" end
  if #bytes > 8 then return (bytes:gsub("....", ":%0"):sub(2)) end
  return (bytes:gsub("..", function(byte) return "." .. tonumber(byte, 16) end):sub(2))
end

--- The addresses on which something listens on a port.
---@param member zookeeper.Member
---@param port integer
---@param anchor integer?  a process of the member's container
---@return string[]
function process.listeners(member, port, anchor)
  local shown = member.host:read({ "sh", "-c", LISTENERS, "sh", tostring(anchor or "self"),
    ("%04X"):format(port) }).stdout
  local found = {}
  for digits in shown:gmatch("%d+: (%x+):%x+ ") do found[#found + 1] = digits end
  return list.map(found, address_of)
end

return process
