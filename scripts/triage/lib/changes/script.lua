-- The command that lists the recent changes of a host. It needs sh, awk, find, stat, date, sort and tail, also those of
-- BusyBox, and prints no content of a file.
--
-- - Each line begins with its kind. Times are seconds since 1970 on the host's clock.
-- - Each program that may be slow has a timeout. "late PART" or "failed PART" says that a part is incomplete.
-- - Each list keeps its newest MOST lines. It ends in `tail`, so that its lines do not mix with a "late".
-- - It enters no network, FUSE or automatic mount, because that can hang.

local script = { MOST = 1500 }

local SHELL = [=[
export LC_ALL=C
age=$1 seconds=$2 most=$3 root=$4; shift 4
# dpkg logs in the time zone of the system, not in that of a login.
[ -n "$root" ] || unset TZ
for tool in awk find stat date sort tail; do command -v $tool >/dev/null || { echo "lacks $tool"; exit; }; done
start=$(($(date +%s) - age)) minutes=$((age / 60 + 2)) limit=
timeout -s KILL 9 true 2>/dev/null && limit="timeout -s KILL $seconds"
exec 3>&1
bounded() {
  part=$1; shift
  $limit "$@" 3>&-
  status=$?
  if [ $status = 124 ] || [ $status -gt 128 ]; then echo "late $part" >&3
  elif [ $status != 0 ] && [ "$1" != find ]; then echo "failed $part" >&3; fi
}
newest() { sort -k 2,2n | tail -n "$most"; }
logs() {
  for log in "$root/var/log/$1"*; do
    [ -f "$log" ] && [ "$(stat -L -c %Y "$log")" -ge $start ] || continue
    [ -r "$log" ] || { echo "denied ${log#"$root"}" >&3; continue; }
    case $log in
      *.gz) bounded packages gzip -dc "$log" ;;
      *.xz) bounded packages xz -dc "$log" ;;
      *.bz2) bounded packages bzip2 -dc "$log" ;;
      *.zst) bounded packages zstd -qdc "$log" ;;
      *) bounded packages tail -c 20000000 "$log" ;;
    esac
  done
}

# `date` converts each hour by itself, because daylight saving time may begin or end in the period.
logs dpkg.log | awk -v first="$(date -d @$start '+%Y-%m-%d %H:%M:%S')" '
  function finish() { if (began) printf "dpkg %.0f until %.0f\n", began, last; began = 0 }
  $1 !~ /^[0-9]+-[0-9]+-[0-9]+$/ || $2 !~ /^[0-9][0-9]:[0-9][0-9]:[0-9][0-9]$/ || ($1 " " $2) < first { next }
  {
    hour = $1 " " substr($2, 1, 2)
    if (!(hour in at)) { command = "date -d \"" hour ":00:00\" +%s"; command | getline at[hour]; close(command) }
    time = at[hour] + substr($2, 4, 2) * 60 + substr($2, 7, 2)
    if ($3 == "startup" || time < last) finish()
    if (!began) began = time
    last = time
  }
  $3 ~ /^(install|upgrade|remove|purge)$/ { printf "dpkg %.0f %s %s %s %s\n", time, $3, $4, $5, $6 }
  END { finish() }' | newest
for database in /var/lib/dpkg/status /lib/apk/db/installed; do
  [ ! -f "$root$database" ] || stat -c "database %Y $database" "$root$database"
done
# Without a database, rpm would create one.
for database in "$root"/var/lib/rpm/Packages* "$root"/var/lib/rpm/rpmdb.sqlite; do
  [ -s "$database" ] || continue
  bounded packages rpm --dbpath "${database%/*}" -qa --qf 'rpm %{INSTALLTIME} %{NAME} %{VERSION}-%{RELEASE}\n' |
    awk -v start=$start '$2 >= start' | newest
  logs dnf.rpm.log | awk '$3 ~ /^(Erase|Upgraded|Downgraded):$/ { print "dnf", $1, $3, $4 }' | sort | tail -n "$most"
  break
done

remote=$(awk '$3 ~ /^(nfs4?|cifs|smb3|ceph|glusterfs|lustre|gpfs|beegfs|9p|afs|virtiofs|ocfs2|gfs2|autofs|fuse.*)$/ {
  gsub(/\\040/, " ", $2); print ":" $2 "/:" }' "$root/proc/self/mounts" 2>/dev/null)
# Runs $1 for the directory $2, or for its entries if a remote mount is below it. -e would follow a link into one.
on_local() {
  above=$2
  while [ -n "$above" ]; do
    case $remote in *":$above/:"*) printf '//remote 0 %s\n' "$2"; return ;; esac
    above=${above%/*}
  done
  case $remote in
    *":$2/"*) for entry in "$2"/*; do on_local "$1" "$entry"; done ;;
    *) [ ! -h "$2" ] && [ ! -e "$2" ] || "$1" "$2" ;;
  esac
}
# No path contains "//". So a line without it continues a name that has a line break.
one_line_each() {
  awk 'sub(/^\/\//, "") { if (NR > 1) print line; line = $0; next } { line = line "\\n" $0 } END { if (NR) print line }'
}
file='//file %Z %Y %W %f %U:%G %n'
configuration() { bounded files find "$1" -xdev -name .git -prune -o -cmin -$minutes -exec stat -c "$file" {} +; }
releases() {
  bounded releases find "$1" -maxdepth 4 \
    -type d -path '*/releases/*' -prune -cmin -$minutes -exec stat -c '//release %Z %W %n' {} + -o \
    -type d \( -name '.*' -o -name node_modules -o -name lib -o -name share -o -path '*/releases/*' \) -prune -o \
    -type l -cmin -$minutes -exec sh -c 'for link; do
      printf "//link %s %s//%s\n" "$(stat -c %Z "$link")" "$link" "$(readlink "$link" | tr -d "\n")"
    done' sh {} + -o \
    -type f \( -name '*.conf' -o -name '*.cnf' -o -name '*.cfg' -o -name '*.ini' -o -name '*.env' -o -name '*.toml' \
      -o -name '*.yml' -o -name '*.yaml' -o -name '*.properties' \) -cmin -$minutes -exec stat -c "$file" {} +
}
{ on_local configuration "$root/etc"; on_local configuration "$root/usr/local/etc"; } | one_line_each | newest
# find does not enter a directory that is a link, such as /srv -> /data/srv.
with_target() {
  releases "$1"
  [ "$1" = "$root$directory" ] && target=$(readlink "$1") || return 0
  case $target in /?*) on_local releases "${target%/}" ;; [!/]*) on_local releases "${1%/*}/${target%/}" ;; esac
}
for directory; do on_local with_target "$root$directory"; done | one_line_each | sort -u | newest

if [ -d "$root/run/systemd/system" ]; then
  bounded services systemctl show -p FinishTimestampMonotonic | awk -F= '{ print "booted", $2 }'
  # `show` costs PID 1 some milliseconds for each unit, so it gets only those that run, have failed or are enabled.
  units=$({ printf '%s\n' "$root"/etc/systemd/system/multi-user.target.wants/*
    bounded services systemctl list-units --all --type=service --plain --full --no-legend --no-pager; } | awk '
    /^\// { sub(/.*\//, ""); enabled[$0] = 1; next }
    { sub(/^[* ]+/, "") }
    $2 == "loaded" && ($3 == "inactive" ? ($1 in enabled) : $4 != "exited") { print $1 }')
  set -f
  [ -z "$units" ] || bounded services systemctl show --no-pager -p Id,Type,ActiveState,NRestarts,TriggeredBy \
    -p InactiveExitTimestampMonotonic,InactiveEnterTimestampMonotonic -- $units | awk -F= '
    function finish() {
      if (p["Id"] != "" && p["InactiveExitTimestampMonotonic"] > 0)
        print "unit", p["InactiveExitTimestampMonotonic"], p["InactiveEnterTimestampMonotonic"], p["Id"],
          p["ActiveState"], p["NRestarts"] + 0, (p["Type"] == "oneshot" || p["TriggeredBy"] ~ /\.timer/) + 0
      split("", p)
    }
    NF { p[$1] = $2; next } { finish() } END { finish() }' | newest
  [ -z "$(bounded services journalctl -q -n 1 -o cat _PID=1 2>/dev/null)" ] || echo "journal"
  # The ids are those of systemd's catalog. A unit in a crash loop must not displace the others.
  bounded services journalctl -q --no-pager -r -o export --since "$(date -d @$start '+%Y-%m-%d %H:%M:%S')" _PID=1 \
    MESSAGE_ID=39f53479d3a045ac8e11786248231fbf MESSAGE_ID=9d1aaa27d60140bd96365438aad20286 \
    MESSAGE_ID=7b05ebc668384222baa8881179cfda54 MESSAGE_ID=5eb03494b6584870a536b337290809b3 \
    MESSAGE_ID=d9b373ed55a64feb8242e02dbe79a49c MESSAGE_ID=b07a249cd024414a82dd00cd181378ff 2>/dev/null | awk -F= '
    BEGIN { split("39f5 start 9d1a stop 7b05 reload 5eb0 automatic d9b3 fail b07a boot", w, " ")
      for (i = 1; i < 12; i += 2) verb[w[i]] = w[i + 1] }
    function finish(   what, unit) {
      what = verb[substr(p["MESSAGE_ID"], 1, 4)]; unit = p["UNIT"]
      if (what == "boot") print "job", p["__REALTIME_TIMESTAMP"], what, p["USERSPACE_USEC"] + 0
      else if (unit ~ /\.service$/ && unit !~ /^user(-runtime-dir)?@/ && p["JOB_RESULT"] ~ /^(done)?$/) {
        if (++count[unit] <= 120) print "job", p["__REALTIME_TIMESTAMP"], what, unit
        else if (what != "start" && !cut[unit]++) print "job", p["__REALTIME_TIMESTAMP"], "more", unit
      }
      split("", p)
    }
    NF { p[$1] = $2; next } { finish() } END { finish() }' | newest
fi
echo end]=]

---@param age number  the period, in seconds
---@param timeout number  of each program, in seconds
---@param directories string[]  where releases are
---@param root string?  a directory that stands for "/", for tests
---@return string[]
function script.command(age, timeout, directories, root)
  return { "sh", "-c", SHELL, "opshost-changes", ("%d"):format(math.ceil(age)), ("%d"):format(math.ceil(timeout)),
    tostring(script.MOST), root or "", unpack(directories) }
end

--- The lines of the output by their kind, without it. A kind without lines is an empty list.
---@param output string
---@return table<string, string[]>
function script.lines(output)
  local lines = {}
  for kind, rest in output:gmatch("(%S+) ?([^\n]*)\n") do
    lines[kind] = lines[kind] or {}
    table.insert(lines[kind], rest)
  end
  return setmetatable(lines, { __index = function() return {} end })
end

return script
