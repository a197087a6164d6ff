-- Memory and swap that run out, and processes that the kernel has killed for memory.
local format, settings = require "triage.lib.format", require("triage.library").settings
local subjects = require "triage.lib.result.subjects"

local memory = {}

local CGROUP = "/sys/fs/cgroup/"

local LARGEST = [[export LC_ALL=C
grep -sE '^(Name|VmRSS):' /proc/[0-9]*/status | awk -F '\t' '
/:Name:/ { name = $2 } /:VmRSS:/ { size[name] += $2; count[name]++ }
END { for (name in size) printf "%.0f %d %s\n", size[name], count[name], name }' | sort -rn | head -n 3]]

-- The first line proves that the log was readable. Members of the group adm may read it only from the journal.
local KERNEL_LOG = [[export LC_ALL=C
{ dmesg || journalctl -q -k -n 20000 -o short-monotonic; } 2>/dev/null |
awk 'NR == 1 { print "readable" } /oom-kill:|Killed process/ { line[++count] = $0; delete line[count - 200] }
END { for (i = count - 199; i <= count; i++) if (i in line) print line[i] }']]

local MEMBERS = [[for pid in $(head -n 50 "$1/cgroup.procs"); do cat "/proc/$pid/stat"; done 2>/dev/null]]

--- The processes with the most resident memory, as lines of evidence.
---@param host triage.Host
---@return string[]
function memory.largest(host)
  local output, missing = host:evidence { "sh", "-c", LARGEST }
  local lines = { missing }
  for kib, count, name in output:gmatch("(%d+) (%d+) ([^\n]*)") do
    lines[#lines + 1] = ("%s: %s in %s"):format(name, format.size(kib * 1024), format.count(count + 0, "process"))
  end
  return lines
end

--- The size of the memory and what is available of it. A container's limit counts if it leaves less than the machine.
---@param files table<string, string>
---@param info table<string, number>
---@return number total, number available
local function room(files, info)
  local available = info.MemAvailable or info.MemFree + info.Cached
  local limit = tonumber(files[CGROUP .. "memory.max"] or files[CGROUP .. "memory/memory.limit_in_bytes"] or "")
  if not limit or limit >= info.MemTotal then return info.MemTotal, available end
  local free = limit - (files[CGROUP .. "memory.current"] or files[CGROUP .. "memory/memory.usage_in_bytes"])
  local version2 = files[CGROUP .. "memory.stat"]
  local caches = version2 or files[CGROUP .. "memory/memory.stat"]
  for bytes in caches:gmatch(version2 and "_file (%d+)" or "total_%S+ (%d+)") do free = free + bytes end
  if free < available then return limit, math.max(free, 0) end
  return info.MemTotal, available
end

---@param host triage.Host
---@param report triage.Report
---@return nil
function memory.available(host, report)
  local info, limits = {}, settings.host
  for name, kib in (host.survey.files["/proc/meminfo"] or ""):gmatch("(%a+): (%d+)") do info[name] = kib * 1024 end
  if not info.MemTotal then return report:unknown { text = "/proc/meminfo cannot be read" } end
  local total, available = room(host.survey.files, info)
  local share = 1 - limits.memory_percent / 100
  -- Full swap alone is harmless: it may hold idle pages while memory is plentiful.
  local is_swap_full = info.SwapTotal > 0 and info.SwapFree <= info.SwapTotal * share
  if available > total * share * (is_swap_full and 2 or 1) or available >= limits.memory_free then return end
  local evidence = memory.largest(host)
  if info.SwapTotal > 0 then
    evidence[#evidence + 1] = ("swap: %s of %s free"):format(format.size(info.SwapFree), format.size(info.SwapTotal))
  end
  report:problem { stage = "resource", cause = "memory", subjects = { "resource:memory" }, evidence = evidence,
    text = ("memory is short: %s of %s available"):format(format.size(available), format.size(total)),
    next = { sh = "ps -eo pid,rss,args --sort=-rss | head" } }
end

---@class triage.Kill
---@field age number
---@field name string
---@field cgroup string?
---@field line string

--- The OOM kills in the kernel's log, oldest first.
---@param log string
---@param now number
---@return triage.Kill[]
local function kills_in(log, now)
  local kills, cgroup = {}, nil
  for time, line in log:gmatch("%[ *(%d+)%.%d+%] ([^\n]*)") do
    cgroup = line:match("task_memcg=([^,]*)") or cgroup
    local name = line:match("Killed process %d+ %((.-)%)")
    if name then
      kills[#kills + 1], cgroup = { age = now - time, name = name, cgroup = cgroup, line = line:match("^[^,]*") }, nil
    end
  end
  return kills
end

--- Whether all processes of a cgroup are recent. Then so are its OOM kills, whose counter has no time.
---@param host triage.Host
---@param directory string
---@return boolean
local function is_recent(host, directory)
  local oldest
  for fields in host:evidence({ "sh", "-c", MEMBERS, "sh", directory }):gmatch("%) (%a [^)\n]*)\n") do
    oldest = math.min(oldest or math.huge, fields:match(("%S+ "):rep(19) .. "(%d+)") / 100)
  end
  return oldest ~= nil and host.survey.now - oldest < settings.recent
end

--- Reports the counters of the host's cgroups, where the kernel's log is not readable or includes other hosts.
---@param host triage.Host
---@param report triage.Report
local function kills_by_cgroup(host, report)
  local counters = host.survey.lines.oom
  for _, line in ipairs(counters) do
    local count, directory = line:match("^(%d+) (.*)/")
    local owner, next = format.cgroup(directory)
    local text = ("the kernel has killed %s of %s for lack of memory"):format(format.count(count + 0, "process"), owner)
    -- With cgroup v2, the counters of the root and of a slice include those below them.
    if #counters == 1 or owner ~= "this host" and not owner:find("%.slice$") then
      if is_recent(host, directory) then
        report:problem { stage = "resource", cause = "memory", text = text, next = next,
          subjects = { subjects.of_cgroup(directory) or "resource:memory" } }
      else
        report:note(text .. ", at an unknown time")
      end
    end
  end
end

---@param host triage.Host
---@param report triage.Report
---@return nil
function memory.kills(host, report)
  local survey = host.survey
  if survey.shares_kernel then
    if survey.has.own_cgroup then return kills_by_cgroup(host, report) end
    return report:not_seen("OOM kills and pressure: it shares its kernel, and has no cgroup of its own")
  end
  -- Kernels before 4.13 have no counter.
  if survey.files["/proc/vmstat"] == "oom_kill 0" then return end
  local log = host:read({ "sh", "-c", KERNEL_LOG }).stdout
  if log == "" then
    report:not_seen("the time of OOM kills, because the kernel log needs root")
    return kills_by_cgroup(host, report)
  end
  local names, last, counts = {}, {}, {}
  for _, kill in ipairs(kills_in(log, survey.now)) do
    if kill.age < settings.recent then
      if not last[kill.name] then names[#names + 1] = kill.name end
      last[kill.name], counts[kill.name] = kill, (counts[kill.name] or 0) + 1
    end
  end
  for _, name in ipairs(names) do
    local kill = last[name]
    report:problem { stage = "resource", cause = "memory", next = { sh = "dmesg -T | grep -i -e oom -e killed | tail" },
      text = ("the kernel killed %s for lack of memory %s ago%s"):format(name, format.age(kill.age),
        counts[name] > 1 and (", %d times in all"):format(counts[name]) or ""),
      subjects = { subjects.of_cgroup(kill.cgroup or "") or "resource:memory" },
      needs = { not kill.line:find("^Memory cgroup") and "resource:memory" or nil },
      since = survey.time - survey.clock_offset - kill.age,
      evidence = { kill.line, kill.cgroup and "in the cgroup " .. kill.cgroup } }
  end
end

return memory
