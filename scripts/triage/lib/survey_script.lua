-- The command that surveys a host: sh, grep, awk, ls, date and stat. lib/survey.lua parses its lines.
--
-- - grep reads the files, because a read error ends mawk: a process may exit while its file is read.
-- - It touches no network or FUSE mount and sends no request to a daemon, because either can hang.
-- - awk prints only totals and suspects, at most 500 of a kind, so a fork storm cannot flood the connection.

local AWK = [=[
 function suspect(kind, text) { if (++printed[kind] <= 500) print kind, text; else cut[kind] = 1 }
 function cgroup(pid,   file, line, group) {
  file = "/proc/" pid "/cgroup"; group = "-"
  while ((getline line < file) > 0) if (line ~ /^0::\/.|:name=systemd:\/./) { group = line; gsub(/ /, "", group) }
  close(file)
  return group
}
 function suspect_process(kind, pid, text) {
  suspect(kind, pid " " text)
  if (!(kind in cut)) print "cgroup", pid, cgroup(pid)
}
 function in_container(pid,   depth) {
  for (depth = 0; depth < 64 && (pid = parent[pid]) > 1; depth++)
    if (name[pid] ~ /^(containerd-shim|docker-containe|conmon)/) return 1
  return 0
}
# The kernel assigns the lowest free descriptor. So one open() shows whether counting them is worthwhile.
 function nears_limit(pid, limit) { return is_open(pid, sprintf("%.0f", int(limit * percent / 100) - 1)) }
# Most processes are not even near the smallest limit, so their own one is not read.
 function check_descriptors(pid,   file, line, field) {
  if (!nears_limit(pid, 16)) return
  file = "/proc/" pid "/limits"
  while ((getline line < file) > 0) if (line ~ /^Max open files/) { split(line, field, " "); break }
  close(file)
  if (field[4] + 0 >= 16 && nears_limit(pid, field[4])) suspect_process("descriptors", pid, field[4] " " name[pid])
}
# Listening sockets come first. The rest of the table can take seconds on a busy server.
 function listeners(file,   line, field, known) {
  getline line < file
  while ((getline line < file) > 0 && split(line, field, " ") && field[4] == "0A") {
    if (!known[field[2]]++ && ++bound <= 500) { print "listener", field[10], field[2]; listening[field[10]] = 1 }
    sub(/.*:/, "", field[2])
    if (field[5] !~ /:0+$/) queued[field[2]] = 1
    ports[field[2]] = 1
  }
  close(file)
}
# The table has each connection too, so only its beginning is read. The sockets of systemd and of logins are left out.
 function unix_listeners(file,   line, field, count) {
  while (++count <= 20000 && (getline line < file) > 0)
    if (split(line, field, " ") == 8 && field[4] == "00010000" && field[8] ~ /^\// &&
        field[8] !~ /^\/(run\/(systemd|user|udev|dbus|containerd)\/|(var\/)?run\/docker\/|tmp\/(ssh|tmux)-)/ &&
        ++sockets <= 200) { print "listener", field[7], field[8]; listening[field[7]] = 1 }
  close(file)
}
 function is_open(pid, number,   file, line, found) {
  file = "/proc/" pid "/fdinfo/" number
  found = (getline line < file) > 0
  close(file)
  return found
}
# Chooses 300 processes that may own a socket, with four workers of each server. The names take turns, so that a crowd
# of one name does not hide the server beside it.
 function choose_owners(chosen,   pid, workers, of_name, in_turn, turn, ids, size, i, count) {
  for (pid in name) {
    if (state[pid] == "Z" || pid + 0 == 1 || name[pid] ~ /^(sshd|sh$|bash$|sudo$|grep$|m?awk$|sleep$)/) continue
    if (name[pid] == name[parent[pid]] && ++workers[parent[pid]] > 4) continue
    turn = ++of_name[name[pid]]
    in_turn[turn] = in_turn[turn] " " pid
  }
  for (turn = 1; turn in in_turn; turn++) {
    size = split(in_turn[turn], ids, " ")
    for (i = 1; i <= size && count < 300; i++) if (is_open(ids[i], 2)) { chosen[ids[i]] = 1; count++ }
  }
}
# Finds the processes of the listening sockets. To bound the cost, it reads only the lowest descriptors of a process
# that has many.
 function owners(   chosen, pid, large, paths, i, command, line) {
  choose_owners(chosen)
  for (pid in chosen) {
    if (!is_open(pid, 1000) && !is_open(pid, 2000)) paths = paths " " pid "/fd/"
    else if (++large <= 20) for (i = 0; i < 300; i++) paths = paths " " pid "/fd/" i
  }
  if (paths == "") return
  command = "cd /proc && exec ls -ln self/fd/0" paths " 2>/dev/null"
  while ((command | getline line) > 0) {
    if (match(line, /(^| )[0-9]+\/fd\//)) pid = substr(line, RSTART, RLENGTH) + 0
    if (!match(line, / -> socket:\[[0-9]+\]$/)) continue
    i = substr(line, RSTART + 12, RLENGTH - 13)
    if (i in listening && (!(i in owner) || started[pid] + 0 < started[owner[i]] + 0)) owner[i] = pid
  }
  close(command)
  for (i in owner) print "owner", i, owner[i], cgroup(owner[i]), name[owner[i]]
}
# A router has a million routes, so only the beginning is read.
 function addresses(file,   line, field, last, count, known) {
  while (++count <= 5000 && (getline line < file) > 0) {
    if (line ~ /\/32 host LOCAL/ && split(last, field, " ") && !known[field[2]]++) print "address", field[2]
    last = line
  }
  close(file)
}
{ colon = index($0, ":"); file = substr($0, 1, colon - 1); $0 = substr($0, colon + 1) }
file ~ /^\/proc\/[0-9self]+\/stat$/ {
  if (!match($0, /\) [A-Za-z] [^)]*$/)) next
  split(substr($0, RSTART + 2), f, " ")
  if (file == "/proc/self/stat") { now = f[20]; next }
  pid = substr(file, 7) + 0
  if (int(f[7] / 2097152) % 2) { kernel = 1; next }
  open = index($0, "(")
  name[pid] = substr($0, open + 1, RSTART - open - 1)
  state[pid] = f[1]; parent[pid] = f[2]; tty[pid] = f[5]; threads[pid] = f[18]; started[pid] = f[20]
  next
}
file == "/proc/self/mountinfo" {
  for (i = 7; i < NF && $i != "-"; i++) continue
  if (!($5 in type)) paths[++mounts] = $5
  type[$5] = $(i + 1); mount[$5] = $3 " " $4 " " $6 " " $NF
  next
}
file == "/etc/fstab" {
  if ($1 !~ /^#/ && $2 ~ /^\// && $3 != "swap") {
    if ($2 != "/") sub(/\/+$/, "", $2)
    fstab[$2] = NF > 3 ? $4 : "defaults"
  }
  next
}
file == "/proc/net/sockstat6" { if ($1 == "TCP6:" && $3 == 0) lacks_tcp6 = 1; next }
file ~ /\/pids\.(max|current|events)$/ { pids[file] = $NF; next }
file ~ /\/memory\.(events|oom_control)$/ { if ($1 == "oom_kill" && $2 > 0) suspect("oom", $2 " " file); next }
file ~ /\/cpu\.stat$/ { if ($1 == "nr_throttled" && $2 > 0) suspect("throttled", file); next }
file ~ /\/(meminfo|vmstat|status|memory\.stat)$/ {
  if ($1 ~ /^(Mem[TFA]|Swap[TF]|Cached|Uid|oom_kill|(total_)?(in)?active_file)/) print "file", file, $1, $2
  next
}
{ print "file", file, $0 }
END {
  print "now", now, (1 in name) ? started[1] : "-", kernel + 0
  for (pid in name) {
    if (state[pid] == "Z" && threads[pid] < 2) { zombies[parent[pid]]++; continue }
    if (!in_container(pid)) running[name[pid]]++
    else if (name[pid] ~ /^(postgres|postmaster|redis-server|valkey-server|mongod|memcached)$/) contained[name[pid]] = 1
    if (name[pid] == "stat") suspect("probe", pid " " now - started[pid])
    if (now - started[pid] < 100 || name[pid] ~ /^sshd/ && name[parent[pid]] ~ /^sshd/) continue
    if (state[pid] == "T" && tty[pid] == 0) suspect_process("stopped", pid, name[pid])
    check_descriptors(pid)
  }
  for (one in running) suspect("process", running[one] " " one)
  for (one in contained) print "contained", one
  for (pid in zombies) if (zombies[pid] > 9) suspect_process("zombies", pid, zombies[pid] " " name[pid])
  for (file in pids) if (file ~ /max$/ && pids[file] != "max") {
    group = substr(file, 1, length(file) - 9)
    if (pids[group "/pids.current"] * 100 >= pids[file] * percent)
      suspect("tasks", pids[group "/pids.current"] " " pids[file] " " pids[group "/pids.events"] + 0 " " group)
  }
  listeners("/proc/net/tcp")
  # To find that a table is empty, the kernel walks all its hash buckets.
  if (!lacks_tcp6) listeners("/proc/net/tcp6")
  unix_listeners("/proc/net/unix")
  owners()
  addresses("/proc/net/fib_trie")
  for (port in ports) suspect("port", port " " (port in queued))
  for (path in fstab) if (!(path in type)) suspect("unmounted", path " " fstab[path])
  for (path in type)
    if (type[path] ~ /^(nfs4?|cifs|smb3|ceph|glusterfs|lustre|gpfs|beegfs|9p|afs|virtiofs|ocfs2|gfs2|fuse(blk|\..*)?)$/)
      remote[path] = 1
  for (i = 1; i <= mounts; i++) {
    path = paths[i]
    if (path ~ /^\/(proc|sys|dev)(\/|$)/ && path != "/dev/shm") continue
    if (path ~ /^\/run\/(credentials|user|containerd|docker)\//) continue
    if (path ~ /^\/var\/lib\/(docker\/(containers|overlay2)|containers\/storage)\//) continue
    if (path ~ /^\/var\/lib\/kubelet\/pods\// && type[path] == "tmpfs") continue
    is_remote = path in remote
    if (!is_remote && type[path] !~ /^(ext[234]|xfs|btrfs|zfs|f2fs|jfs|bcachefs|vfat|tmpfs)$/ && path != "/") continue
    for (above = path; !is_remote && sub(/\/[^\/]*$/, "", above);) is_remote = above in remote
    suspect("mount", path " " type[path] " " mount[path] " " ((path in fstab) ? fstab[path] : "-") " " is_remote)
    # Only plain names are put into a shell line. checks/host/mounts.lua passes the others as arguments.
    if (!is_remote && path ~ /^[A-Za-z0-9_.\/@:+,=-]+$/ && printed["mount"] <= 500) plain = plain " " path
  }
  for (kind in cut) print "cut", kind
  print "end"
  fflush()
  system("date '+time %s'; exec stat -f -c 'usage %S %b %f %a %c %d %n'" plain " 2>/dev/null")
}]=]

-- $1 is the awk program, and $2 the percentage of a limit from which descriptors and tasks are printed.
local SHELL = [=[
export LC_ALL=C
program=$1 percent=$2 c=/sys/fs/cgroup pressure=/proc/pressure/ suffix= awk=awk
command -v mawk >/dev/null && awk=mawk
[ -d /run/systemd/system ] && echo has systemd
[ -S /var/run/docker.sock ] && echo has docker_socket
[ -w /var/run/docker.sock ] && echo has docker_access
[ -d $c/memory ] && [ ! -e $c/memory/release_agent ] && echo has own_cgroup
for own in $c $c/unified; do
  [ -e $own/cgroup.type ] && pressure=$own/ suffix=.pressure && echo has own_cgroup
done
echo "login ${SSH_CONNECTION##* }"
add() {
  root=$1; shift
  for file; do
    files="$files $root/$file $root/system.slice/*/$file $root/system.slice/*.slice/*/$file $root/docker/*/$file"
  done
}
files=
if [ -e $c/cgroup.controllers ]; then add $c pids.max pids.current pids.events memory.events cpu.stat
else add $c/pids pids.max pids.current pids.events; add $c/memory memory.oom_control; add $c/cpu cpu.stat; fi
grep -sH '' /proc/self/stat /proc/self/status /proc/self/mountinfo /etc/fstab /proc/meminfo /proc/vmstat /proc/loadavg \
  /proc/sys/fs/file-nr /proc/sys/kernel/pid_max /proc/sys/kernel/threads-max /sys/devices/system/cpu/online \
  /proc/sys/kernel/hostname \
  /proc/sys/net/netfilter/nf_conntrack_count /proc/sys/net/netfilter/nf_conntrack_max /proc/net/sockstat6 \
  ${pressure}cpu$suffix ${pressure}io$suffix ${pressure}memory$suffix \
  $c/memory.max $c/memory.current $c/memory.stat \
  $c/memory/memory.limit_in_bytes $c/memory/memory.usage_in_bytes $c/memory/memory.stat \
  $files /proc/[0-9]*/stat | $awk -v percent="$percent" "$program"]=]

---@param percent integer
---@return string[]
return function(percent) return { "sh", "-c", SHELL, "opshost-triage", AWK, tostring(percent) } end
