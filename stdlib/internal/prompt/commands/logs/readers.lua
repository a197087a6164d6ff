-- Reads the log of a unit, a file, a container or a pod for :logs. The filter is applied before the limit of lines.
local native = ...

local access = native.internal("prompt/access")
local hosts = native.internal("prompt/hosts")
local place = native.internal("place")

local readers = {}

--- Following begins with these old lines, and skips those that were shown. So none is lost between the two requests.
local OVERLAP, FOLLOW_TIMEOUT = 1000, "720h"
--- How much of the end of a log a filter searches.
local SEARCHED_LINES, SEARCHED_MIB = 100000, 64
local LONGEST_LINE = 4096
--- Of a pattern. Each file takes a session of ssh.
local MOST_FILES = 40

---@class prompt.LogLine
---@field time number? seconds since 1970; a file has none
---@field text string
---@field host string?
---@field order integer?

---@class prompt.Log
---@field lines prompt.LogLine[]  the last ones that match
---@field is_empty boolean?  it has no lines at all
---@field files string[]?  further logs: those that its unit writes, or that its pattern matches
---@field searched string?  the part that was searched, if the log has more
---@field follow fun(add: fun(line: prompt.LogLine))  passes the new lines, until the log ends

-- $1 is the filter, $2 the most entries to print and $3 to search. An entry matches if one of its lines does.
local JOURNAL = [=[filter=$1 count=$2 most=$3; shift 3
journalctl --quiet --no-pager --reverse --lines="$most" "$@" |
FILTER=$filter LC_ALL=C awk -v count="$count" -v most="$most" '
function finish() { if (matches) { print entry; found++ }; matches = 0 }
{ text = $0 }
/^[0-9]/ { finish(); if (found >= count) exit; entry = $0; read++; sub(/^[^ ]* [^ ]* /, "", text) }
!/^[0-9]/ { entry = entry "\n" $0 }
tolower(text) ~ ENVIRON["FILTER"] { matches = 1 }
END { finish(); if (found < count && read >= most) print "cut" }']=]

-- Prints the files that match the pattern $1, except compressed ones. It fails if there are none.
local GLOB = [=[[ ! -e "$1" ] || { printf '%s\n' "$1"; exit; }
IFS= code=1
for file in $1; do
  case $file in *.gz | *.xz | *.zst | *.bz2) continue ;; esac
  [ -f "$file" ] && code=0 && printf '%s\n' "$file"
done
exit $code]=]

-- The arguments: the file, the filter, the most lines, the bytes to search, the age of the oldest line or 0, a program.
-- The first line of the output says what was found out about the file. A line without a time has that of the last one.
local FILE = [=[[ -f "$1" ] || [ ! -e "$1" ] || { echo "$1 is not a regular file" >&2; exit 1; }
size=$(tail -c 1 "$1" >/dev/null && stat -L -c %s "$1") || exit
last=$(tail -c 16384 "$1" | tr -d '\000') changed=$(stat -L -c %Y "$1")
tail -c "$4" "$1" | tr -d '\000' | FILTER=$2 LAST=$last LC_ALL=C awk -v count="$3" -v is_cut=$((size > $4)) \
  -v since="$5" -v changed="$changed" -v date="$(date '+%s %Y %z')" "$6"]=]
local FILE_PROGRAM = [=[
BEGIN {
  split(date, today, " "); now = today[1]; this_year = today[2]; zone = offset_of(today[3])
  for (i = split(ENVIRON["LAST"], last, "\n"); i > 0; i--) if (time_of(last[i])) { adopt_zone(last[i], changed); break }
}
is_cut && NR == 1 { next }
since && (own = time_of($0)) { time = own; if (time < now - since) is_cut = 0 }
(!since || time >= now - since) && tolower($0) ~ ENVIRON["FILTER"] { kept[found++ % count] = substr($0, 1, 16384) }
END {
  print (since && NR && !time ? "undated" : is_cut && found < count ? "cut" : "whole")
  for (i = found > count ? found - count : 0; i < found; i++) print kept[i % count]
}]=]

---@param line prompt.LogLine
---@return prompt.LogLine
local function bounded(line)
  line.text = native.redact(line.text):sub(1, LONGEST_LINE)
  return line
end

--- Where a log is read.
---@param host prompt.Host
---@param query prompt.LogQuery
---@param log string  for the notice
---@param test string[]  a command that fails if the user may not read the log
---@return any place
local function place_of(host, query, log, test)
  if query.options["-u"] then return access.place(host, query.options["-u"] --[[@as string]]) end
  local at, user = access.borrow(host, test)
  if at then access.note(host, ("the login may not read %s, so it is read as %s"):format(log, user)) end
  return at or hosts.place(host)
end

---@param at any
---@param argv string[]
---@param options { timeout: string?, stdin: string?, accept: any }
---@param add fun(line: string)
local function read_lines(at, argv, options, add)
  local command, stdin = native.globals.require("triage.lib.commands").through_stdin(argv, options.stdin)
  place.call(at, "read", command, { timeout = options.timeout, accept = options.accept, stdin = stdin,
    max_output = "64KiB",
    on_line = function(line, stream)
      if stream == "stdout" then add(line) end
    end })
end

--- Returns a function for the lines of journalctl. The further lines of a message have no time of their own.
---@param add fun(line: prompt.LogLine, is_first: boolean)
---@return fun(line: string)
local function journal_parser(add)
  local time
  return function(line)
    local stamp, message = line:match("^(%d%S+) %S+ (.*)")
    local seconds = stamp and (tonumber(stamp) or native.parse_timestamp((stamp:gsub("([+-]%d%d)(%d%d)$", "%1:%2"))))
    time = seconds or time
    add(bounded { time = time, text = seconds and message or line }, seconds ~= nil)
  end
end

---@param host prompt.Host
---@param unit string
---@param query prompt.LogQuery
---@return prompt.Log
function readers.journal(host, unit, query)
  local at = place_of(host, query, "the journal", { "sh", "-c", "journalctl --system --quiet --lines=1 | grep -q ." })
  local format = "--output=short-unix"
  ---@param count integer
  ---@param follows boolean
  ---@param add fun(line: prompt.LogLine)
  local function read(count, follows, add)
    read_lines(at, { "journalctl", "--quiet", "--no-pager", format, "--lines=" .. count,
      "--unit=" .. unit, follows and "--follow" or nil }, { timeout = follows and FOLLOW_TIMEOUT or nil },
      journal_parser(add))
  end
  local log = { lines = {}, follow = function(add) read(OVERLAP, true, add) end }
  local is_search = query.filter or query.since
  -- Before a search, this shows whether the unit has a log, and gives the errors of journalctl.
  local function read_last()
    read(is_search and 1 or query.count, false, function(line) table.insert(log.lines, line) end)
  end
  local ok, failure = native.pcall(read_last)
  if not ok then
    if not native.is_error(failure) or not failure.message:find("Unknown output format", 1, true) then
      error(failure, 0)
    end
    -- For systemd before 230, as on CentOS 7. It has only whole seconds.
    format = "--output=short-iso"
    read_last()
  end
  log.is_empty = not log.lines[1]
  if log.is_empty or not is_search then return log end
  local entries = {}
  local parse = journal_parser(function(line, is_first)
    if is_first or not entries[1] then entries[#entries + 1] = {} end
    table.insert(entries[#entries], line)
  end)
  read_lines(at, { "sh", "-c", JOURNAL, "sh", query.expression, tostring(query.count), tostring(SEARCHED_LINES),
    format, "--unit=" .. unit, query.since and ("--since=-%d s"):format(query.since) }, {}, function(line)
    if line == "cut" then log.searched = SEARCHED_LINES .. " entries" else parse(line) end
  end)
  log.lines = {}
  for index = #entries, 1, -1 do
    for _, line in ipairs(entries[index]) do table.insert(log.lines, line) end
  end
  return log
end

--- The log files that triage knows of a unit: those that it has open, and the usual ones of its name.
---@param host prompt.Host
---@param unit string
---@param query prompt.LogQuery
---@return string[]
function readers.files_of(host, unit, query)
  local at = place_of(host, query, "which files a unit writes", { "test", "-r", "/proc/1/fd" })
  local argv, program = native.globals.require("triage.lib.logs.script") { lists_files = true, budget = access.PATIENCE,
    recent = 0, repeats = 0, has_journal = false, files = {}, remote = {} }
  local name, files = unit:gsub("%.service$", ""), {}
  read_lines(at, argv, { stdin = program, accept = "any" }, function(line)
    local writer, path = line:match("^file (%S+) (.*)")
    local is_own = writer == name .. ".service" or path and path:match("^/var/log/([^/.]+)") == name
    files[#files + 1] = is_own and path or nil
  end)
  table.sort(files)
  return files
end

--- A pattern has no lines of its own.
---@param host prompt.Host
---@param pattern string
---@param query prompt.LogQuery
---@return prompt.Log
function readers.glob(host, pattern, query)
  local argv, files = { "sh", "-c", GLOB, "sh", pattern }, {}
  local at = place_of(host, query, pattern, { "sh", "-c", 'IFS=; set -- $1; test -r "$1"', "sh", pattern })
  read_lines(at, argv, { accept = { 0, 1 } }, function(line) files[#files + 1] = line end)
  if not files[1] or files[MOST_FILES + 1] then
    error(native.new_error("usage.command", files[1]
      and ("%s matches %d files; select at most %d"):format(pattern, #files, MOST_FILES)
      or ("%s matches no uncompressed file that this user may list"):format(pattern)), 0)
  end
  return { lines = {}, is_empty = true, files = files, follow = function() end }
end

---@param host prompt.Host
---@param path string
---@param query prompt.LogQuery
---@return prompt.Log
function readers.file(host, path, query)
  local at = place_of(host, query, path, { "test", "-r", path })
  local log, state = { lines = {} }, nil
  function log.follow(add)
    read_lines(at, { "tail", "-n", "0", "-F", path }, { timeout = FOLLOW_TIMEOUT }, function(line)
      add(bounded { text = line })
    end)
  end
  ---@param line string
  local function add(line) table.insert(log.lines, bounded { text = line }) end
  if not (query.filter or query.since) then
    read_lines(at, { "tail", "-n", tostring(query.count), path }, {}, add)
    return log
  end
  local program = native.globals.require("triage.lib.logs.times") .. FILE_PROGRAM
  read_lines(at, { "sh", "-c", FILE, "sh", path, query.expression, tostring(query.count),
    ("%d"):format(SEARCHED_MIB * 2 ^ 20), ("%d"):format(query.since or 0), program }, {}, function(line)
    if state then add(line) else state = line end
  end)
  if state == "undated" then
    error(native.new_error("usage.command", ("the lines of %s have no time in a known form; leave out --since")
      :format(path)), 0)
  end
  log.searched = state == "cut" and SEARCHED_MIB .. " MiB" or nil
  return log
end

--- The log of a container or a pod. Their servers cannot filter, so the lines are searched here.
---@param open fun(options: table): fun(): { text: string, time: string? }?
---@param query prompt.LogQuery
---@return prompt.Log
function readers.stream(open, query)
  local log, kept, found, read = { lines = {} }, {}, 0, 0
  ---@param line { text: string, time: string? }
  ---@return prompt.LogLine
  local function parsed(line)
    return bounded { time = line.time and native.parse_timestamp(line.time), text = line.text }
  end
  for line in open { tail = query.filter and SEARCHED_LINES or query.count, since = query.since } do
    read = read + 1
    if query.matches(line.text) then
      line.text = line.text:sub(1, 4 * LONGEST_LINE)
      kept[found % query.count], found = line, found + 1
    end
  end
  for index = math.max(found - query.count, 0), found - 1 do
    table.insert(log.lines, parsed(kept[index % query.count]))
  end
  log.searched = read >= SEARCHED_LINES and found < query.count and SEARCHED_LINES .. " lines" or nil
  function log.follow(add)
    for line in open { tail = OVERLAP, since = query.since, follow = true, timeout = FOLLOW_TIMEOUT } do
      add(parsed(line))
    end
  end
  return log
end

return readers
