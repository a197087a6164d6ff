-- Tasks that wait for a CPU, for I/O or for memory. A host is sampled for a second only if its averages are high.
local list = require "ops.list"
local format, settings = require "triage.lib.format", require("triage.library").settings
local memory, subjects = require "triage.checks.host.memory", require "triage.lib.result.subjects"

local pressure = {}

-- A host that is merely busy has about one runnable thread for each CPU.
local THREADS_PER_CPU = 2
-- A cgroup that is throttled in fewer of its periods only has bursts.
local THROTTLED_SHARE = 0.8

-- Prints the runnable and the blocked threads, and for each name of a process the ticks and bytes of one second.
local SAMPLE = [=[export LC_ALL=C
processes() { printf '%s\n' /proc/[0-9]*/stat /proc/[0-9]*/io | xargs grep -sE '\) |^(read|write)_bytes'; }
threads() { printf '%s\n' /proc/[0-9]*/task/*/stat | xargs cat; }
{ processes; sleep 1; echo second; processes; echo threads; threads; } 2>/dev/null |
awk '/^(second|threads)$/ { part++; next }
part == 2 { sub(/.*\) /, ""); states[$1]++; next }
{ split($0, path, "/"); pid = path[3] }
/^\/proc\/[0-9]+\/io:/ {
  if (!part) bytes[$1] = $2; else if ($1 in bytes) io[name[pid]] += $2 - bytes[$1]
  next
}
match($0, /\) [A-Za-z] [^)]*$/) {
  open = index($0, "("); name[pid] = substr($0, open + 1, RSTART - open - 1); split(substr($0, RSTART + 2), f, " ")
  if (!part) ticks[pid] = f[12] + f[13]; else cpu[name[pid]] += f[12] + f[13] - ticks[pid]
}
END {
  print "threads", states["R"] + 0, states["D"] + 0
  for (one in cpu) if (cpu[one] > 0) printf "cpu %.0f %s\n", cpu[one], one
  for (one in io) if (io[one] > 0) printf "io %.0f %s\n", io[one], one
}']=]

--- The percentage of the last 10 s in which tasks have waited. nil: the kernel does not measure it.
---@param survey triage.Survey
---@param resource string
---@param kind "some"|"full"
---@return number?
local function stalled(survey, resource, kind)
  local files, own = survey.files, resource .. ".pressure"
  local text = files["/sys/fs/cgroup/" .. own] or files["/sys/fs/cgroup/unified/" .. own]
    or not survey.shares_kernel and files["/proc/pressure/" .. resource]
  return text and tonumber(text:match(kind .. " avg10=([%d.]+)")) or nil
end

---@param survey triage.Survey
---@return integer
local function cpu_count(survey)
  local count = 0
  for first, last in (survey.files["/sys/devices/system/cpu/online"] or "0"):gmatch("(%d+)%-?(%d*)") do
    count = count + (tonumber(last) or first) - first + 1
  end
  return count
end

--- The three largest consumers in a sample.
---@param sample string
---@param kind "cpu"|"io"
---@return string[]
local function consumers(sample, kind)
  local rows = {}
  for amount, name in sample:gmatch("\n" .. kind .. " (%d+) ([^\n]*)") do
    rows[#rows + 1] = { tonumber(amount), name }
  end
  table.sort(rows, function(a, b) return a[1] > b[1] end)
  return list.map({ rows[1], rows[2], rows[3] }, function(row)
    return kind == "cpu" and ("%s: %d%% of a CPU"):format(row[2], row[1])
      or ("%s: %s/s"):format(row[2], format.size(row[1]))
  end)
end

---@param host triage.Host
---@param report triage.Report
---@return nil
function pressure.waiting(host, report)
  local survey, limits = host.survey, settings.host
  local cpu, io = stalled(survey, "cpu", "some"), stalled(survey, "io", "full")
  local waits = stalled(survey, "memory", "full")
  if not cpu and survey.shares_kernel then
    return report:not_seen("OOM kills and pressure: it shares its kernel, and has no cgroup of its own")
  end
  if waits and waits >= limits.memory_pressure then
    report:problem { stage = "resource", cause = "memory", subjects = { "resource:reclaim" },
      needs = { "resource:memory" }, evidence = memory.largest(host),
      text = ("it is swapping or reclaiming memory: all tasks wait %d%% of the time"):format(waits),
      next = { sh = { "vmstat", "1", "5" } } }
  end
  -- Without pressure stall information (before Linux 4.20, or turned off), the load average stands for both.
  local many = cpu_count(survey) * THREADS_PER_CPU
  local load = tonumber((survey.files["/proc/loadavg"] or ""):match("^%S+") or "")
  if not cpu and not load then return report:unknown { text = "/proc/loadavg cannot be read" } end
  local is_cpu, is_io = (cpu or 0) >= limits.cpu_pressure, (io or 0) >= limits.io_pressure
  if not (is_cpu or is_io or not cpu and load > many) then return end

  local sample = host:read({ "sh", "-c", SAMPLE }, { accept = { 0 } }).stdout
  local runnable, blocked = sample:match("^threads (%d+) (%d+)")
  local without_psi = not cpu and ("the load average is %.1f"):format(load)
  -- The process that reads the states is runnable itself.
  if (is_cpu or not cpu) and runnable - 1 > many then
    report:problem { stage = "resource", cause = "cpu", subjects = { "resource:cpu" },
      evidence = consumers(sample, "cpu"),
      text = ("CPU is overloaded: %d threads want %s, and %s"):format(runnable - 1,
        format.count(cpu_count(survey), "CPU"), without_psi or ("tasks wait %d%% of the time"):format(cpu)),
      next = { sh = "top -b -n 1 | head -n 20" } }
  end
  if is_io or not cpu and blocked + 0 > many then
    report:problem { stage = "resource", cause = "io", subjects = { "resource:io" }, needs = { "resource:reclaim" },
      evidence = consumers(sample, "io"), next = { sh = "ps -eo state,pid,wchan:20,args | grep '^D'" },
      text = "I/O is overloaded: " .. (without_psi and ("%d threads wait for it, and %s"):format(blocked, without_psi)
        or ("all tasks wait %d%% of the time"):format(io)) }
  end
end

--- The counters have no time, so only a sample shows whether a cgroup is throttled now.
---@param host triage.Host
---@param report triage.Report
function pressure.throttling(host, report)
  local files = host.survey.lines.throttled
  if not files[1] then return end
  local twice = 'grep -sH ^nr_ "$@"; sleep 1; grep -sH ^nr_ "$@"'
  local output = host:read({ "sh", "-c", twice, "sh", unpack(files) }).stdout
  local first, growth = {}, {}
  for key, value in output:gmatch("([^\n]+) (%d+)\n") do
    growth[key], first[key] = first[key] and value - first[key], value
  end
  for _, file in ipairs(files) do
    local periods, throttled = growth[file .. ":nr_periods"] or 0, growth[file .. ":nr_throttled"] or 0
    if periods >= 5 and throttled >= periods * THROTTLED_SHARE then
      local owner, next = format.cgroup(file:match("^(.*)/"))
      report:problem { stage = "resource", cause = "cpu limit", next = next,
        subjects = { subjects.of_cgroup(file) or "resource:cpu" },
        text = ("%s is at its CPU limit: throttled in %d of %d periods"):format(owner, throttled, periods) }
    end
  end
end

return pressure
