-- One look at keepalived on one host: a single command reads the daemon, the kernel's addresses, the configuration and
-- the daemon's own state, so that they belong together.
local native = ...

local in_place = native.internal("place")
local addresses = native.internal("keepalived/addresses")

local look = {}

--- Shell: is_daemon PID. Other programs have names that begin alike, such as keepalived_exporter.
look.IS_DAEMON = [=[
is_daemon() {
  [ -n "$1" ] && read -r comm <"/proc/$1/comm" || return 1
  case $comm in keepalived | keepalived_vrrp | keepalived_lvs | keepalived_bfd) return 0 ;; esac
  case $(readlink "/proc/$1/exe") in */keepalived | */keepalived' (deleted)') return 0 ;; esac
  return 1
}
]=]

--- Shell: find_daemon sets `pid`, empty: there is none in this network namespace.
look.FIND_DAEMON = look.IS_DAEMON .. [=[
parent_of() { while read -r key value; do [ "$key" != PPid: ] || echo "$value"; done <"/proc/$1/status"; }
find_daemon() {
  own_net=$(readlink /proc/self/ns/net)
  for known in /run/keepalived.pid /var/run/keepalived.pid /run/keepalived/keepalived*.pid; do
    [ -r "$known" ] && read -r pid <"$known" && is_daemon "$pid" && return
  done
  for process in /proc/[0-9]*; do
    pid=${process#/proc/}
    is_daemon "$pid" && ! is_daemon "$(parent_of "$pid")" || continue
    net=$(readlink "/proc/$pid/ns/net")
    [ -n "$net" ] && [ "$net" != "$own_net" ] || return
  done
  pid=
}
]=]

-- Arguments: the configuration file, empty: the running daemon's; what is wanted ("conf", "data"). The first line of
-- the answer is the mark that stands before each part. It comes from the host, so that two plans have the same lines.
--
-- The daemon is found by its pid file, else among the processes of this network namespace. Up to 1.2.19 SIGUSR1 ends
-- the daemon, so only a known version gets a signal. A signal is sent again after half a second: a daemon that is
-- starting ignores it.
--
-- The text comes by stdin, so that an error names a short command. The braces make the shell read all of it first.
local SCRIPT = [=[
{
file=$1 want=$2 mark=opshost-$$-$(date +%s)
echo "$mark"
PATH=$PATH:/usr/sbin:/sbin:/usr/local/sbin
part() { printf '\n%s %s\n' "$mark" "$1"; }

]=] .. look.FIND_DAEMON .. [=[

# option_of SHORT LONG: the value of this option of the daemon.
option_of() {
  [ -z "$pid" ] || tr '\0' '\n' <"/proc/$pid/cmdline" |
    sed -n "s/^--$2=//p; s/^-$1\(..*\)/\1/p; /^--$2\$/{n;p;}; /^-[A-Za-z]*$1\$/{n;p;}" | head -n 1
}
version_of() { "$@" --version 2>&1 | sed -n 's/^Keepalived v\([0-9.]*\).*/\1/p'; }
number_of() {
  echo "$1" | { IFS=. read -r major minor patch rest; echo $((major * 10000 + minor * 100 + ${patch:-0})); }
}

# is_hidden FILE: this login cannot see what is in its folder.
is_hidden() {
  folder=$(dirname -- "$1")
  [ -d "$folder" ] && { [ ! -r "$folder" ] || [ ! -x "$folder" ]; }
}
conf() (
  if [ ! -e "$1" ]; then
    if is_hidden "$1"; then part "unreadable $1"; else part "missing $1"; fi
    exit
  fi
  mode=$(ls -lLd -- "$1")
  case ${mode%% *} in -*[xst]*) part "executable $1" ;; esac
  part "file $1"
  cat -- "$1" || { part "unreadable $1"; exit; }
  cd "$(dirname -- "$1")" && [ "$2" -lt 9 ] || exit
  sed -n 's/^[[:blank:]]*\(@[^[:blank:]]*[[:blank:]]*\)\{0,1\}include[rmwba]\{0,1\}[[:blank:]]\{1,\}//p' -- "$1" |
    while read -r pattern rest; do
      pattern=${pattern#[\"\']} pattern=${pattern%[\"\']}
      for included in $pattern; do
        case $included in /*) ;; *) included=$(pwd)/$included ;; esac
        if [ -f "$included" ] || is_hidden "$included"; then conf "$included" $(($2 + 1)); fi
      done
    done
)

dump() {
  rm -f -- "$folder/$2"
  tries=0 size=
  while [ $tries -lt 60 ]; do
    [ $((tries % 10)) -ne 0 ] || kill -s "$1" "$pid" || return
    sleep 0.05 2>/dev/null || sleep 1
    tries=$((tries + 1))
    [ -s "$folder/$2" ] || continue
    now=$(wc -c <"$folder/$2")
    [ "$now" != "$size" ] || break
    size=$now
  done
  [ -n "$size" ] || return
  part "$2"
  sed '/[Pp]assword/d' "$folder/$2"
  rm -f -- "$folder/$2"
}

find_daemon 2>/dev/null
part user; id -u
[ -r /proc/1/comm ] || part hidden
part pid; echo "$pid"
enter=
if [ -n "$pid" ]; then
  version=$(version_of "/proc/$pid/exe")
  net=$(readlink "/proc/$pid/ns/net")
  [ -z "$net" ] || [ "$net" = "$own_net" ] || enter="nsenter --net=/proc/$pid/ns/net"
elif command -v keepalived >/dev/null; then
  version=$(version_of keepalived)
  part installed
fi
part enter; echo "$enter"
part version; echo "$version"
[ -n "$file" ] || file=$(option_of f use-file)
file=${file:-/etc/keepalived/keepalived.conf}
part conf-file; echo "$file"
id=$(option_of i config-id)
part config-id; echo "${id:-$(uname -n | sed 's/[.].*//')}"
if command -v ip >/dev/null; then
  part links; $enter ip -o link show 2>&1 || part "failed ip -o link show"
  part addresses; $enter ip -o addr show 2>&1 || part "failed ip -o addr show"
else
  part routes; cat "/proc/${pid:-self}/net/fib_trie" 2>&1 || part "failed cat /proc/net/fib_trie"
  # A kernel without IPv6 has no such file.
  inet6=/proc/${pid:-self}/net/if_inet6
  part inet6; [ ! -e "$inet6" ] || cat "$inet6" 2>&1 || part "failed cat /proc/net/if_inet6"
fi
case $want in *conf*) conf "$file" 0 2>/dev/null ;; esac
case $want in *data*)
  if [ -n "$pid" ] && [ -n "$version" ] && [ "$(number_of "$version")" -ge 10220 ] && [ "$(id -u)" = 0 ]; then
    folder=
    [ "$(number_of "$version")" -lt 20205 ] ||
      folder=$(tr '\0' '\n' <"/proc/$pid/environ" | sed -n 's/^TMPDIR=//p')
    folder=/proc/$pid/root${folder:-/tmp}
    dump USR1 keepalived.data
    dump USR2 keepalived.stats
    rm -f -- "$folder/keepalived_parent.data" "$folder/keepalived_check.data" "$folder/keepalived_bfd.data"
  fi ;;
esac
part end
exit
} </dev/null
]=]

-- Splits the answer into its parts: "pid" -> text. "file PATH" becomes files[PATH].
local function parts_of(text)
  local parts, files = {}, {}
  local mark = text:match("^[^\n]*")
  local from = text:find("\n" .. mark .. " ", 1, true)
  while from do
    local head_end = text:find("\n", from + 1, true) or #text + 1
    local name = text:sub(from + #mark + 2, head_end - 1)
    local next_from = text:find("\n" .. mark .. " ", head_end, true)
    local body = text:sub(head_end + 1, (next_from or #text + 1) - 1)
    local path = name:match("^file (.*)$")
    if path then files[path] = body else parts[name] = body end
    from = next_from
  end
  return parts, files
end

local function first_line(text)
  local line = text and text:match("^[^\n]*")
  return line ~= "" and line or nil
end

function look.fail(target, code, message, more)
  more = more or {}
  more.target = target
  error(native.new_error("keepalived." .. code, message, more), 0)
end

-- A part "failed COMMAND" stands behind the output of a command that failed.
local function check_commands(target, parts)
  for name in pairs(parts) do
    local command = name:match("^failed (.*)$")
    if command then
      local said = parts[command:find("link") and "links" or command:find("addr") and "addresses"
        or command:find("inet6") and "inet6" or "routes"]
      look.fail(target, "no_answer", ("%s: `%s` failed, so its addresses are unknown: %s"):format(target, command,
        first_line(said) or "it wrote nothing"))
    end
  end
end

--- Options of one command on the place.
function look.how(node, more)
  local how = { as_user = node.as_user, as_user_password = node.as_user_password, timeout = node.timeout }
  for name, value in pairs(more or {}) do how[name] = value end
  return how
end

--- "2.2.7" -> 20207; 0 where the version is unknown.
function look.version_number(version)
  local major, minor, patch = (version or ""):match("^(%d+)%.(%d+)%.?(%d*)")
  return major and major * 10000 + minor * 100 + (tonumber(patch) or 0) or 0
end

-- The files that parts "WORD PATH" name.
local function marked(parts, word)
  local paths = {}
  for name in pairs(parts) do paths[#paths + 1] = name:match("^" .. word .. " (.*)$") end
  table.sort(paths)
  return paths
end

local function seen_of(parts, files)
  local file = first_line(parts["conf-file"])
  local has_ip = parts.routes == nil
  local unreadable = marked(parts, "unreadable")
  for _, path in ipairs(unreadable) do files[path] = nil end
  return {
    pid = tonumber(parts.pid),
    enter = first_line(parts.enter),  -- the command that leads into the daemon's network namespace
    version = first_line(parts.version),
    installed = parts.installed ~= nil or tonumber(parts.pid) ~= nil,
    is_root = tonumber(parts.user) == 0,
    file = file,
    files = files,  -- path -> text: the file and what it includes
    missing = parts["missing " .. file] ~= nil,
    unreadable = unreadable,
    executable = marked(parts, "executable"),
    config_id = first_line(parts["config-id"]),
    interfaces = has_ip and addresses.interfaces(parts.links) or nil,
    addresses = has_ip and addresses.from_ip(parts.links, parts.addresses)
      or addresses.from_kernel(parts.routes, parts.inet6 or ""),
    data = parts["keepalived.data"],
    stats = parts["keepalived.stats"],
  }
end

--- Looks once. `want` has the words "conf" and "data" for what is wanted besides the daemon and the addresses.
function look.at(node, want)
  local result = in_place.call(node.place, "read",
    { "sh", "-s", "--", node.file or "", want or "" }, look.how(node, { stdin = SCRIPT, accept = "any" }))
  local parts, files = parts_of(result.stdout)
  if not parts["end"] then
    look.fail(node.target, "no_answer", ("%s: the look was cut off after %d bytes, with exit code %s: %s"):format(
      node.target, #result.stdout, tostring(result.exit_code), first_line(result.stderr) or "it wrote no error"))
  end
  check_commands(node.target, parts)
  if parts.hidden and not tonumber(parts.pid) then
    look.fail(node.target, "no_answer", node.target .. ": this login cannot see the processes of others, so it is "
      .. "unknown whether keepalived runs")
  end
  return seen_of(parts, files)
end

return look
