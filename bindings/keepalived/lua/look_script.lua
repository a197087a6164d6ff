-- The shell script of a look (look.lua): finds the daemon, and prints its state, the addresses and the configuration.
local look_script = {}

--- Shell: is_daemon PID. Other programs have names that begin alike, such as keepalived_exporter.
---@type string
look_script.IS_DAEMON = [=[
is_daemon() {
  [ -n "$1" ] && read -r comm <"/proc/$1/comm" || return 1
  case $comm in keepalived | keepalived_vrrp | keepalived_lvs | keepalived_bfd) return 0 ;; esac
  case $(readlink "/proc/$1/exe") in */keepalived | */keepalived' (deleted)') return 0 ;; esac
  return 1
}
]=]

-- find_daemon sets `pid`; empty: none runs with `file`. Pid files come first, then the processes of this network
-- namespace. Without -f a daemon reads the path that is compiled into it.
local DAEMON = look_script.IS_DAEMON .. [=[
parent_of() { while read -r key value; do [ "$key" != PPid: ] || echo "$value"; done <"/proc/$1/status"; }
arguments() { [ -z "$pid" ] || tr '\0' '\n' <"/proc/$pid/cmdline"; }
# option_of SHORT LONG: the value of this option of the daemon.
option_of() {
  arguments | sed -n "s/^--$2=//p; s/^-$1\(..*\)/\1/p; /^--$2\$/{n;p;}; /^-[A-Za-z]*$1\$/{n;p;}" | head -n 1
}
is_wanted() {
  its=$(option_of f use-file)
  case $its in '' | /*) ;; *) its=$(readlink "/proc/$pid/cwd")/$its ;; esac
  if [ -z "$file" ]; then return 0; fi
  if [ -n "$its" ]; then [ "$its" = "$file" ] || [ "/proc/$pid/root$its" -ef "$file" ]; return; fi
  if [ "$file" = "$usual" ] || [ "$file" -ef "$usual" ]; then return 0; fi
  case $file in /*/keepalived.conf) grep -qF -- "$file" "/proc/$pid/exe" ;; *) false ;; esac
}
find_daemon() {
  own_net=$(readlink /proc/self/ns/net)
  for known in /run/keepalived.pid /var/run/keepalived.pid /run/keepalived/keepalived*.pid; do
    [ -r "$known" ] && read -r pid <"$known" && is_daemon "$pid" && is_wanted && return
  done
  for process in /proc/[0-9]*; do
    pid=${process#/proc/}
    is_daemon "$pid" && ! is_daemon "$(parent_of "$pid")" || continue
    net=$(readlink "/proc/$pid/ns/net")
    [ -z "$net" ] || [ "$net" = "$own_net" ] || continue
    arguments | grep -qx -e -t -e --config-test -e --version -e --help && continue
    is_wanted && [ -d "/proc/$pid" ] && return
  done
  pid= its=
}
# The program of a daemon that does not run.
find_program() {
  command -v keepalived && return
  [ -x "$last_program" ] || last_program=$(systemctl show -p ExecStart -- "$service" |
    sed -n 's|^ExecStart={ path=\(/[^ ]*/keepalived\) .*|\1|p')
  [ ! -x "$last_program" ] || echo "$last_program"
}
# The file of a daemon without -f. A build with --prefix has another one, which newer versions name in their help.
default_file() {
  case $program in '' | /usr/sbin/keepalived) ;; *)
    for named in $("$runnable" --help 2>&1 | sed -n "s|^.*'\(/.*/keepalived.conf\)'.*|\1|p"); do
      [ ! -e "$named" ] || { echo "$named"; return; }
    done ;;
  esac
  echo "$usual"
}
version_of() { "$@" --version 2>&1 | sed -n 's/^Keepalived v\([0-9.]*\).*/\1/p'; }
number_of() {
  echo "$1" | { IFS=. read -r major minor patch rest; echo $((major * 10000 + minor * 100 + ${patch:-0})); }
}
]=]

-- conf FILE DEPTH prints a file and what it includes. Paths are those that the daemon sees, below `root`.
local CONF = [=[
# is_hidden FILE: this login cannot see what is in its folder.
is_hidden() {
  folder=$(dirname -- "$root$1")
  [ -d "$folder" ] && { [ ! -r "$folder" ] || [ ! -x "$folder" ]; }
}
# matches PATTERN DEPTH
matches() (
  IFS=
  for included in "$root"$1; do
    included=${included#"$root"}
    if [ -f "$root$included" ] || is_hidden "$included"; then (unset IFS; conf "$included" "$2"); fi
  done
)
conf() (
  if [ ! -e "$root$1" ]; then
    if is_hidden "$1"; then part "unreadable $1"; else part "missing $1"; fi
    exit
  fi
  mode=$(ls -lLd -- "$root$1")
  case ${mode%% *} in -*[xst]*) part "executable $1" ;; esac
  part "file $1"
  cat -- "$root$1" || { part "unreadable $1"; exit; }
  [ "$2" -lt 9 ] || exit
  sed -n 's/^[[:blank:]]*\(@[^[:blank:]]*[[:blank:]]*\)\{0,1\}include[rmwba]\{0,1\}[[:blank:]]\{1,\}//p' \
    -- "$root$1" | while read -r pattern rest; do
      pattern=${pattern#[\"\']} pattern=${pattern%[\"\']}
      case $pattern in /*) ;; *) case $1 in /*) pattern=${1%/*}/$pattern ;;
        *) pattern=$(cd "$(dirname -- "$1")" && pwd)/$pattern ;; esac ;; esac
      matches "$pattern" $(($2 + 1))
    done
)
]=]

-- dumps prints keepalived.data and keepalived.stats. Files that were there stay: exporters read them, and under SELinux
-- they carry the label that lets the daemon write. A signal is sent again after half a second, because a daemon that is
-- starting ignores it. The daemon handles one signal after the other, so the data is complete when the counters appear.
-- The lock separates the dumps of two daemons, which have the same names.
local DUMPS = [=[
stamp() { [ ! -s "$1" ] || stat -c '%i %y' -- "$1" || ls -li -- "$1"; }
# dump SIGNAL FILE OTHER: sets `dumped` to the one of them that the daemon writes.
dump() {
  first=$(stamp "$2") other= tries=0
  [ "$2" = "$3" ] || other=$(stamp "$3")
  while [ $tries -lt 60 ]; do
    [ $((tries % 10)) -ne 0 ] || kill -s "$1" "$pid" || return
    sleep 0.05 || sleep 1
    tries=$((tries + 1))
    dumped=$2 && [ -s "$2" ] && [ "$(stamp "$2")" != "$first" ] && return
    dumped=$3 && [ "$2" != "$3" ] && [ -s "$3" ] && [ "$(stamp "$3")" != "$other" ] && return
  done
  return 1
}
setting() { echo "$settings" | sed -n "s/^[[:blank:]]*$1[[:blank:]]\{1,\}\"\{0,1\}\([^\"[:space:]#!]*\).*/\1/p"; }
# Sets `stem` and `ending` of the file with the data.
name_dump() {
  named=keepalived.data settings=
  [ "$number" -lt 20205 ] || settings=$(conf "$file" 0 |
    grep -E '^[[:blank:]]*(state_dump_file|data_use_instance|instance|net_namespace)([[:space:]]|$)')
  [ -z "$settings" ] || named=$(setting state_dump_file | tail -n 1)
  case $named in '' | */) named=${named}keepalived.data ;; esac
  case $named in /*) stem=/proc/$pid/root$named ;; *) stem=$folder/${named##*/} ;; esac
  case ${stem##*/} in *.*) ending=.${stem##*.} stem=${stem%.*} ;; *) ending= ;; esac
  case $settings in *data_use_instance*) ;; *) return ;; esac
  case $(setting data_use_instance) in false | off | no) return ;; esac
  space=$(option_of s namespace) instance=$(setting instance)
  space=${space:-$(setting net_namespace)}
  [ -z "$space$instance" ] || ending=.$space${space:+${instance:+_}}$instance$ending
}
dumps() {
  folder=
  [ "$number" -lt 20205 ] || folder=$(tr '\0' '\n' <"/proc/$pid/environ" | sed -n 's|^TMPDIR=/|/|p')
  folder=/proc/$pid/root${folder:-/tmp}
  command exec 5<"$folder" && flock -w 5 5
  name_dump
  stats=$folder/keepalived.stats
  set --
  [ -e "$stats" ] || set -- "$stats"
  for kind in '' _parent _check _bfd; do
    for path in "$stem$kind$ending" "$folder/keepalived$kind.data"; do [ -e "$path" ] || set -- "$@" "$path"; done
  done
  if dump USR1 "$stem$ending" "$folder/keepalived.data" && command exec 3<"$dumped"; then
    if dump USR2 "$stats" "$stats"; then
      size=
      while now=$(wc -c <"$stats") && [ "$now" != "$size" ]; do size=$now; sleep 0.05 || sleep 1; done
      part keepalived.stats; cat "$stats"
    fi
    part keepalived.data
    sed -e '/^ *VRRP [A-Za-z ]* = /b' -e '/ = /!b' -e '/[Pp]assword/d' <&3
  fi
  rm -f -- "$@"
}
]=]

--- Arguments: the configuration file, empty: the running daemon's; what is wanted ("conf", "data"); the service; the
--- program that an earlier look saw; further patterns of included files. The first line of the answer is the mark that
--- stands before each part. It comes from the host, so that two plans have the same lines.
---
--- Up to 1.2.19 SIGUSR1 ends the daemon, so only a known version gets a signal.
---
--- The text comes by stdin, so that an error names a short command. The braces make the shell read all of it first.
---@type string
look_script.TEXT = [=[
{
file=$1 want=$2 service=$3 last_program=$4 mark=opshost-$$-$(date +%s) usual=/etc/keepalived/keepalived.conf
shift 4
echo "$mark"
PATH=$PATH:/usr/sbin:/sbin:/usr/local/sbin
part() { printf '\n%s %s\n' "$mark" "$1"; }
]=] .. DAEMON .. CONF .. DUMPS .. [=[
find_daemon 2>/dev/null
part user; id -u
[ -r /proc/1/comm ] || part hidden
part pid; echo "$pid"
enter= root= version=
if [ -n "$pid" ]; then
  runnable=/proc/$pid/exe
  program=$(readlink "$runnable")
  program=${program% (deleted)}
  version=$(version_of "$runnable")
  net=$(readlink "/proc/$pid/ns/net")
  [ -z "$net" ] || [ "$net" = "$own_net" ] || enter="nsenter --net=/proc/$pid/ns/net"
else
  program=$(find_program 2>/dev/null)
  runnable=$program
  [ -z "$program" ] || { version=$(version_of "$program"); part installed; }
fi
[ -n "$file" ] || file=${its:-$(default_file)}
its=${its:-$file}
# A daemon in a container has its own files, and maybe its own libraries.
if [ -n "$pid" ] && [ -d "/proc/$pid/root/." ] && [ "$(readlink "/proc/$pid/ns/mnt")" != "$(readlink /proc/$$/ns/mnt)" ]
then
  [ -n "$version" ] || version=$(version_of chroot "/proc/$pid/root" "$program")
  if ! [ "/proc/$pid/root${its%/*}/" -ef "$(dirname -- "$file")" ] && [ -e "/proc/$pid/root$its" ]; then
    root=/proc/$pid/root file=$its
    part own-mounts
  fi
fi
part program; echo "$program"
part enter; echo "$enter"
part version; echo "$version"
part conf-file; echo "$file"
id=$(option_of i config-id)
[ -n "$id" ] || [ -z "$pid" ] || part no-config-id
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
case $want in *conf*) { conf "$file" 0; for pattern; do matches "$pattern" 1; done; } 2>/dev/null ;; esac
if [ -n "$pid" ] && [ -n "$version" ]; then
  number=$(number_of "$version")
  case $want in *data*) [ "$number" -lt 10220 ] || [ "$(id -u)" != 0 ] || dumps 2>/dev/null ;; esac
  # Below 2.0 the first process outlives the one for VRRP, which always has a socket for protocol 112 or 51.
  if [ "$number" -lt 20000 ] && [ -r "/proc/$pid/net/raw" ]; then
    grep -qsE '^ *[0-9]+: [0-9A-F]+:00(70|33) ' "/proc/$pid/net/raw" "/proc/$pid/net/raw6" || part no-vrrp
  fi
fi
part end
exit
} </dev/null
]=]

return look_script
