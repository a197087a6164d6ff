-- The command that reads the journal and the log files of a host. lib/logs/host_logs.lua parses its lines.
--
-- - It reads the end of each log, and samples of earlier periods. So the cost does not depend on the size of a log, and
--   a flood that fills the end still has a "before".
-- - It sends no log, but one example of each kind of line that may be an error, and when such lines were written.
--   lib/logs/lines.lua decides what an error is.
-- - All times are ages in seconds, so the host's clock may be wrong.
local lines = require "triage.lib.logs.lines"

local COUNTING = [=[
 function quoted(text) { gsub(/'/, "'\"'\"'", text); return "'" text "'" }
 function whole(number) { return sprintf("%.0f", number) }
 function clock(   line) { getline line < "/proc/uptime"; close("/proc/uptime"); return line + 0 }
 function is_late() { return clock() > ends }
 function limited(command,   left) {
  left = ends - clock()
  return (has_timeout ? "timeout -s KILL " whole(left < 1 ? 1 : left + 0.5) " " : "") command
}
 function begin_log(kind, unit, path) {
  print "log", kind, unit, path
  keys = 0; split("", number_of); split("", count); split("", newest); split("", lately); is_suspect = 0
  split("", outcomes); split("", failed); failed_paths = 0; is_newest_sample = 1
}
 function end_log(   k, i, n, slot, text) {
  for (k = 1; k <= keys; k++) if (lately[writer[k]] >= repeats) {
    n = split(slots[k], slot, " "); text = ""
    for (i = 1; i <= n; i++) text = text "," oldest[k, slot[i]] ":" newest[k, slot[i]] ":" count[k, slot[i]]
    print "entry", writer[k], severity[k], text, example[k]
  }
  for (k in outcomes) print "path", failed[k], outcomes[k], k
  fflush()
}
# The status in a line of an access log, as lines.status finds it.
 function status_of(text) {
  if (match(text, /HTTP\/[0-9.]+\\?" [0-9][0-9][0-9] |\/[-+0-9]+\/[-+0-9]+\/[-+0-9]+ [0-9][0-9][0-9] /))
    return substr(text, RSTART + RLENGTH - 4, 3)
}
# Keeps the outcomes of each path that has failed, as recovery.add does. Further paths share a key that never recovers.
 function add_request(name, age, text,   key, status) {
  if (!match(text, /"[A-Z]+ \/[^ "?]*/) || text ~ /opshost-triage/) return
  key = substr(text, RSTART, RLENGTH); status = status_of(text)
  gsub(/\/[^\/]*[0-9][^\/]*/, "/", key); key = name " " substr(key, 1, 100)
  if (status ~ /^50[0234]/) {
    if (!(key in outcomes) && ++failed_paths > 200) key = name " others"
    failed[key] = age
  } else if (!(key in outcomes) || status !~ /^[23]/) return
  outcomes[key] = substr(outcomes[key], length(outcomes[key]) < 300 ? 1 : 2) (status ~ /^5/ ? "x" : ".")
}
 function add(name, age, priority, text,   key, k, slot, is_local, status) {
  if (text ~ /opshost-triage/) return
  if (status = status_of(text)) {
    if (status !~ /50[0234]/) return
    key = status (text ~ /NOSRV/)
  } else {
    key = text
    sub(/, (client|referer): .*/, "", key)
    gsub(/'[^' ]*'|\/[^ "',]*|[-A-Za-z_.]*[0-9@][-A-Za-z0-9_.@]*/, "", key)
    gsub(/[^A-Za-z]+/, " ", key)
    sub(/^ ?((Mon|Tue|Wed|Thu|Fri|Sat|Sun) )?(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) /, "", key)
    key = (match(text, /status[_a-zA-Z]*"?[=:] ?"?50[0234]/) ? substr(text, RSTART, RLENGTH) : "") substr(key, 1, 200)
  }
  key = name " " priority " " key
  # Lines that all differ must not use up the room of the others.
  if (!(key in number_of) && keys >= 400) key = substr(key, 1, length(name) + 24)
  if (!(key in number_of)) {
    if (keys >= 800) { if (age <= recent && !said_crowded++) print "crowded"; return }
    k = number_of[key] = ++keys; writer[k] = name; severity[k] = priority; slots[k] = ""; last[k] = 1e12
  }
  k = number_of[key]
  # Without a user agent, a request from the host itself may be that of triage. A visitor's is the better example.
  is_local = text ~ /(^|: )(127\.0\.0\.1|::1):[0-9]+ \[|, client: (127\.0\.0\.1|::1),/
  if (age + is_local * recent <= last[k]) { last[k] = age + is_local * recent; example[k] = text }
  if (age <= recent && ++lately[name] >= repeats) is_suspect = 1
  slot = age - age % (age < 600 ? 10 : age < 7200 ? 60 : age < 172800 ? 300 : 3600)
  if (!count[k, slot]++) { slots[k] = slots[k] " " slot; oldest[k, slot] = newest[k, slot] = age }
  if (age > oldest[k, slot]) oldest[k, slot] = age
  if (age < newest[k, slot]) newest[k, slot] = age
}
 function close_entry(name) {
  if (name in held) add(name, held_age[name], held_priority[name], held[name])
  delete held[name]; delete in_trace[name]
}
 function close_entries(   name, names) {
  for (name in held) names[name] = 1
  for (name in names) close_entry(name)
  is_newest_sample = 0
}
 function is_exception(text) { return text ~ /^[A-Za-z0-9_.$]*(Error|Exception)( \[[A-Z_]+\])?(:|$)/ }
# Joins a stack trace to one entry, as lines.reader does for containers. Such an entry has the priority 2.
 function read_line(name, age, priority, text,   is_frame) {
  gsub(/\033\[[0-9;]*m|\r$/, "", text)
  if (text == "") return
  if (is_newest_sample && age <= recent) add_request(name, age, text)
  if (name in held && held_age[name] - age > 5) close_entry(name)
  is_frame = text ~ /^[ \t]+(at |File "|from )|^#[0-9]+ /
  if (text ~ /^Traceback \(most/) {
    if (name in in_trace && in_trace[name] == "ended") close_entry(name)
    if (!(name in held)) { held[name] = text; held_age[name] = age }
    in_trace[name] = "python"; held_priority[name] = 2
  } else if (name in held && (is_frame || text ~ /^([ \t]|Stack trace:)/)) {
    if (is_frame) held_priority[name] = 2
  } else if (name in held && text ~ /^(During handling of|The above exception)/) in_trace[name] = "chained"
  else if (name in in_trace && in_trace[name] == "python") { held[name] = text; in_trace[name] = "ended" }
  else if (name in held && (text ~ /^Caused by: / || is_exception(text) && !(name in in_trace) &&
    !is_exception(held[name]))) { held[name] = text; in_trace[name] = "ended" }
  else if (!is_frame) {
    if (name in held) close_entry(name)
    if (priority > 3 && !is_candidate(tolower(text))) return
    held[name] = text; held_age[name] = age; held_priority[name] = priority
  }
}
# Triage has come in through these programs. What they log is about its own login, or about scanners.
 function is_login(name) { return name ~ /^(sudo|su|sshd(-[a-z]+)?|systemd-logind)$/ }
 function age_of(time) { return time > now ? 0 : int(now - time) }
]=]

local JOURNAL = [=[
# Reads the last `most` entries with an age from `skipped` to `reach`. Returns the age that it has reached, or -1 if
# there is nothing older to read. Leaves the number of entries of each unit in `share`.
 function journal_sample(matches, skipped, reach, most,   command, line, n, i, j, part, field, value, name, age, bytes,
  entry) {
  command = "TZ=UTC0 " limited("journalctl -q --system --no-pager -a -r -o verbose " fields " -n " most) \
    (skipped ? " --until @" whole(now - skipped + 1) : "") matches \
    " 2>/dev/null | tr -d '\\000' | cut -b 1-1500"
  split("", share)
  while ((command | getline line) > 0 && (bytes += length(line)) < 8000000) {
    if (line ~ /^[A-Z]/) {
      split(line, part, /[- .]/)
      age = age_of(seconds(part[2] + 0, part[3] + 0, part[4] + 0, part[5]))
      if (age > reach || n % 200 == 199 && is_late()) break
      entry[++n] = age
    } else if (match(line, /^    [A-Z_]+=/)) {
      field = substr(line, 5, RLENGTH - 5)
      entry[n, field] = substr(line, RLENGTH + 1)
    } else if (field == "MESSAGE" && length(entry[n, field]) < 20000)
      entry[n, field] = entry[n, field] "\n" substr(line, 13)
  }
  close(command)
  for (i = n; i > 0; i--) {
    name = entry[i, "_TRANSPORT"] == "kernel" ? "kernel" : entry[i, "_SYSTEMD_UNIT"]
    share[name]++
    if (entry[i, "_PID"] == "1") {
      if (entry[i, "MESSAGE"] ~ /^Start(ed|ing) / && entry[i, "UNIT"] ~ /\.service$/)
        note_start(entry[i, "UNIT"], entry[i])
      continue
    }
    value = entry[i, "SYSLOG_IDENTIFIER"]
    if (is_login(value) || entry[i, "CONTAINER_NAME"] != "" || name ~ /^user@/) continue
    if (name !~ /\.service$/ && name != "kernel") name = value
    if (name !~ /^[!-~]+$/) continue
    if (entry[i] > first_line[name]) first_line[name] = entry[i]
    value = split(entry[i, "MESSAGE"], part, "\n")
    for (j = 1; j <= value; j++)
      read_line(name, entry[i], j == 1 && entry[i, "PRIORITY"] ~ /^[0-3]$/ ? 3 : 6, part[j])
  }
  close_entries()
  entries = n
  if (age > reach) { print "span", reach, skipped; return reach < HISTORY ? reach : -1 }
  if (n) print "span", entry[n], skipped
  if (n < most && is_late()) { if (!skipped) print "late the journal"; return -1 }
  return n >= most || bytes >= 8000000 ? entry[n] : -1
}
 function note_start(unit, age) {
  if (!(unit in last_start) || age < last_start[unit]) last_start[unit] = age
  if (age > first_start[unit]) first_start[unit] = age
}
# Earlier periods are read only if there is something to compare with them.
 function journal_history(matches, reached,   i, n, ages) {
  n = split("300 1800 7200 28800 86400 259200", ages, " ")
  if (reached >= 0 && is_suspect && !is_late())
    reached = journal_sample(matches, reached + 1, HISTORY, reached < recent ? 600 : 2500)
  for (i = 1; i <= n && reached >= 0 && is_suspect && !is_late(); i++)
    if (ages[i] > reached) reached = journal_sample(matches, ages[i], HISTORY, 600)
  if (is_suspect && is_late() && !said_late++) print "late the journal's earlier periods"
  end_log()
}
 function read_journal(   reached, unit, command, quiet, starts, names, n) {
  fields = "--output-fields=MESSAGE,PRIORITY,_SYSTEMD_UNIT,UNIT,_PID,_TRANSPORT,SYSLOG_IDENTIFIER,CONTAINER_NAME"
  begin_log("journal", "-", "")
  reached = journal_sample("", 0, recent, 3000)
  # systemd before 236 lacks the option.
  if (!entries && reached < 0 && !is_late()) { fields = ""; reached = journal_sample("", 0, recent, 2000) }
  if (!entries && reached < 0) {
    if (!is_late()) print "no_journal"
    return 0
  }
  # A talkative unit must not hide the others, so those are read again without it.
  if (reached >= 0 && reached < recent) {
    command = limited("journalctl -q --system -F _SYSTEMD_UNIT 2>/dev/null") " | grep '[.]service$' | head -n 2000"
    while ((command | getline unit) > 0)
      if (share[unit] < entries / 10 && unit !~ /@[0-9]+[-.]/ && ++n <= 300) {
        quiet = quiet " " quoted("_SYSTEMD_UNIT=" unit); starts = starts " " quoted("UNIT=" unit)
        names = names " " unit
      }
    close(command)
    if (n) quiet = quiet " + _PID=1" starts
    if (share["kernel"] < entries / 10) { quiet = quiet (n ? " +" : "") " _TRANSPORT=kernel"; names = names " kernel" }
  }
  journal_history("", reached)
  if (quiet != "" && !is_late()) {
    begin_log("journal", "-", names)
    journal_history(quiet, journal_sample(quiet, 0, recent, 2000))
  } else if (quiet != "") print "late the journal"
  for (unit in last_start)
    print "started", unit, last_start[unit], (first_start[unit] + 1 >= first_line[unit] ? first_start[unit] : "-")
  return 1
}
]=]

local FILES = [=[
# Reads a part of a file. Returns the age of its first line, or -1. `upto` is the age of its end, if that is known.
# Lines without any time count as 2 s each, back from the file's last change, so that their order can be judged.
 function file_sample(command, is_cut, upto,   n, i, line, text, time, age, first, name, dated, place) {
  command = command " 2>/dev/null | tr -d '\\000' | cut -b 1-1500"
  while ((command | getline line) > 0) if (!is_cut || i++) text[++n] = line
  close(command)
  if (upto == 0 && !n && is_late()) print "late", path
  if (upto < 0) n--
  if (is_dated == "") {
    for (i = n; i > 0 && i > n - 300 && !time; i--) time = time_of(text[i])
    if (time) adopt_zone(text[i + 1], changed)
    is_dated = time > 0
    if (!is_dated) print "undated"
  }
  if (!is_dated) {
    first = age_of(changed)
    for (i = n; i > 0; i--) { place[i] = first; if (text[i] ~ /^[^ \t]/) first += 2 }
  }
  for (i = 1; i <= n; i++) {
    line = text[i]; name = "-"
    if (!is_dated) age = place[i]
    else if (line !~ /^[ \t]/ && (time = time_of(line))) { age = age_of(time); if (!dated++) first = age }
    else if (!dated) continue
    if (match(line, /^([A-Z][a-z][a-z] +[0-9]+ [0-9:]+|20[-0-9]+T[-+0-9:.]+) [-A-Za-z0-9_.]+ ([a-z0-9]+\.[a-z]+ )?/) &&
        substr(line, RLENGTH + 1) ~ /^[A-Za-z][-A-Za-z0-9_.\/]*(\[[0-9]+\])?: /) {
      name = line = substr(line, RLENGTH + 1)
      sub(/(\[|:).*/, "", name); sub(/^[^ ]* /, "", line)
      if (is_login(name)) continue
    }
    if (age <= HISTORY) read_line(name, age, 6, line)
    if (i % 1000 == 0 && is_late()) { if (upto == 0) print "late", path; upto = -1; break }
  }
  close_entries()
  if (is_dated && !dated) return -1
  print "span", first, (upto < 0 ? age : upto)
  return first
}
 function blocks(path, first, count) {
  return limited("dd if=" quoted(path) " bs=32768 skip=" whole(first) " count=" count)
}
# Reads the end of a file, then parts at growing distances from it, and its beginning. Returns the age of that.
 function file_samples(path, size, upto, tail,   total, first, age, distance) {
  total = int(size / 32768) + 1; first = total > tail + 2 ? total - tail : 0
  age = file_sample(blocks(path, first, tail + 3), first > 0, upto)
  for (distance = 3 * tail; first > 0 && age < HISTORY && is_dated && is_suspect && !is_late(); distance *= 3) {
    first = total > distance + 2 ? total - distance : 0
    age = file_sample(blocks(path, first, first ? 1 : 2), first > 0, -1)
  }
  return first ? -1 : age
}
 function read_file(unit, size, born,   age, command, line, older, f, field, ended) {
  begin_log("file", unit, path)
  zone = host_zone; is_dated = ""
  age = file_samples(path, size, 0, 12)
  if (!is_suspect) return
  command = limited("stat -L -c '%Y %s %F:%n' " quoted(path) "[-._]*[0-9]* 2>/dev/null") " | sort -rn | head -n 2"
  while ((command | getline line) > 0) older[++f] = line
  close(command)
  for (f = 1; f in older && age < HISTORY && is_dated && !is_late(); f++) {
    split(older[f], field, " "); line = substr(older[f], index(older[f], ":") + 1)
    if (older[f] !~ /^[0-9]+ [0-9]+ regular/ || line ~ /\.(xz|zst|bz2|zip|lz4)$/) break
    born = 0
    # Between the last change of the rotated file and the first line of its successor, nothing was logged.
    ended = age_of(field[1])
    if (age >= 0 && ended > age) print "span", ended, age
    if (ended > HISTORY) break
    if (line ~ /\.gz$/) age = file_sample(limited("gzip -dc " quoted(line)) " 2>/dev/null | head -c 262144", 0, -1)
    else age = file_samples(line, field[2], ended, 4)
  }
  if (born > 0 && age >= 0 && is_dated && age_of(born) > age) print "span", age_of(born), age
  end_log()
}
 function consider(path, unit,   i) {
  if (path in unit_of) { if (unit_of[path] == "-") unit_of[path] = unit; return }
  for (i in remote) if (index(path, remote[i] "/") == 1) { unit_of[path] = unit; print "remote", path; return }
  unit_of[path] = unit; paths[++path_count] = path
}
# The logs that processes have open for writing. Two processes of each name in each unit stand for all of them.
 function find_open_files(has_journal,   command, line, pid, unit, group, list, n, seen, path, name) {
  command = "cd /proc && grep -sH '' [0-9]*/cgroup [0-9]*/comm"
  while ((command | getline line) > 0) {
    pid = line + 0
    if (line ~ /^[0-9]+\/cgroup:(0::\/.|.*name=systemd:)/) group[pid] = line
    if (!sub(/^[0-9]+\/comm:/, "", line) || group[pid] ~ /docker[-\/]|kubepods|libpod-|lxc\.payload/) continue
    if (line ~ /^(sshd|systemd|kworker|sudo$|auditd$|dockerd$|containerd|opshost$)|\//) continue
    if (has_journal && line ~ /^(r?syslog)/) continue
    unit[pid] = match(group[pid], /[^\/]+\.service/) ? substr(group[pid], RSTART, RLENGTH) : "-"
    if (unit[pid] ~ /^user@| /) continue
    if (++seen[unit[pid], line] <= 2 && ++n <= 400) list = list " " pid "/fd/"
  }
  close(command)
  if (list == "") return
  command = "cd /proc && " limited("ls -ln self/fd/0" list " 2>/dev/null") " | grep -e '/fd/:$' -e '^l.w.* -> /'"
  while ((command | getline line) > 0) {
    if (line ~ /^[0-9]+\/fd\/:$/) { pid = line + 0; continue }
    name = path = substr(line, index(line, " -> /") + 4); sub(/.*\//, "", name)
    if (path ~ /^\/(dev|proc|sys)\/| \(deleted\)$/ || unit[pid] == "") continue
    # Databases and queues keep data in files with such names, and a log of statements has any word.
    if (name ~ /^([0-9]+|tc|ddl_recovery.*)\.log$|slow|audit|general|query|^gc|[-.]bin\./) continue
    if (name ~ /\.(journal|[0-9a-f]+)$/) continue
    if (name ~ /[._-](log|err|out)$/ || path ~ /^\/var\/log\// && name !~ /tmp$|^lastlog$/ ||
        line ~ / [12] -> \// && unit[pid] != "-") consider(path, unit[pid])
  }
  close(command)
}
 function read_files(has_journal,   i, n, list, command, line, f, known, order, done) {
  split(ENVIRON["REMOTE"], remote, "\n")
  n = split(ENVIRON["LISTED"], list, "\n")
  for (i = 1; i <= n; i++) if (list[i] != "") consider(list[i], "-")
  n = split(ENVIRON["USUAL"] (has_journal ? "" : "\n/var/log/syslog\n/var/log/messages"), list, "\n")
  for (i = 1; i <= n; i++) if (list[i] != "") consider(list[i], "-")
  find_open_files(has_journal)
  for (i = 1; i <= path_count && i <= 1000; i++) order = order " " quoted(paths[i])
  if (order == "") return
  command = "for file in" order "; do [ -f \"$file\" ] || continue; [ -r \"$file\" ] && " \
    "stat -L -c '%Y %s %W %d:%i %n' \"$file\" || echo \"closed $file\"; done 2>/dev/null"
  for (n = 0; (command | getline line) > 0;) list[++n] = line
  close(command)
  for (i = 1; i <= n; i++) {
    if (list[i] ~ /^closed /) { print list[i]; continue }
    split(list[i], f, " "); path = substr(list[i], index(list[i], " /") + 1); changed = f[1]
    if (lists_files) print "file", unit_of[path], path
    if (lists_files || f[2] == 0 || age_of(changed) > recent || known[f[4]]++) continue
    if (is_late() || ++done > 40) print "late", path
    else read_file(unit_of[path], f[2], f[3] + 0)
  }
}
BEGIN {
  HISTORY = 8 * 86400; split(date, today, " "); now = today[1]; this_year = today[2]; host_zone = offset_of(today[3])
  began = clock(); ends = began + budget * 0.6
  has_journal = has_systemd && read_journal()
  ends = began + budget
  read_files(has_journal)
  print "end"
}
]=]

-- The arguments are those of triage.LogRequest: recent, budget, has_journal, remote, repeats, and then the files.
local SHELL = [=[
export LC_ALL=C LISTED= USUAL= REMOTE="$4" SYSTEMD_COLORS=0
program=$(cat) recent=$1 budget=$2 systemd=$3 repeats=$5 awk=awk timeout=0 IFS='
'
shift 5
command -v mawk >/dev/null && awk=mawk
timeout -s KILL 9 true 2>/dev/null && timeout=1
is_remote() {
  for mount in $REMOTE; do case $1 in "$mount"/*) return 0 ;; esac; done
  return 1
}
for pattern; do
  is_remote "$pattern" && echo "remote $pattern" && continue
  for file in $pattern; do [ -e "$file" ] && LISTED=$LISTED$IFS$file || echo "missing $file"; done
done
for pattern in 'nginx/*error*log' 'apache2/*error*log' 'httpd/*error*log' mysql/error.log 'mysql/*.err' mysqld.log \
  mariadb/mariadb.log 'php*fpm.log' 'php-fpm/*error*log' 'php*/*error*log' haproxy.log 'postgresql/*.log' 'redis/*.log'
do
  folder=/var/log/${pattern%/*}
  is_remote /var/log/ && echo "remote /var/log" && break
  is_remote "$folder/" && echo "remote $folder" && continue
  case $pattern in */*) [ -d "$folder" ] && [ ! -x "$folder" ] && echo "closed $folder" ;; esac
  for file in /var/log/$pattern; do [ -e "$file" ] && USUAL=$USUAL$IFS$file; done
done
exec $awk -v recent="$recent" -v budget="$budget" -v has_systemd="$systemd" -v has_timeout=$timeout \
  -v repeats="$repeats" -v date="$(date '+%s %Y %z')" "$program"]=]

local PROGRAM = ("function is_candidate(text) { return text ~ /%s/ }\n"):format(lines.CANDIDATES)
  .. require "triage.lib.logs.times" .. COUNTING .. JOURNAL .. FILES

---@class triage.LogRequest
---@field recent number  seconds; a log with fewer than `repeats` possible errors in this time is left out
---@field repeats integer
---@field budget number  seconds after which it reads no further log
---@field has_journal boolean
---@field files string[]  absolute paths, which may have wildcards
---@field remote string[]  mount points below which no file is touched, because that can hang
---@field lists_files boolean?  for the prompt's :logs: it prints "file UNIT PATH" for each log file, and reads none

---@param request triage.LogRequest
---@return string[] argv
---@return string stdin
return function(request)
  local argv = { "sh", "-c", SHELL, "opshost-triage", ("%d"):format(request.recent), ("%.1f"):format(request.budget),
    request.has_journal and "1" or "0", table.concat(request.remote, "\n"), ("%d"):format(request.repeats),
    unpack(request.files) }
  return argv, (request.lists_files and "BEGIN { lists_files = 1 }\n" or "") .. PROGRAM
end
