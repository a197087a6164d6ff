-- Limits of the kernel that are almost reached: descriptors, tasks and connections. Also processes that cannot work.
local format, settings = require "triage.lib.format", require("triage.library").settings
local subjects = require "triage.lib.result.subjects"

local limits = {}

-- A count lists each descriptor of a process. The limit bounds that load on a host with many suspects.
local MAX_COUNTED = 20
-- A few zombies are normal. This many mean that their parent never waits for its children.
local MANY_ZOMBIES = 200
-- Hardened units have a tiny TasksMax, which they fill by design. They count only after a refused fork.
local SMALL_TASK_LIMIT = 100

-- For each pid: its descriptors, and its sockets. ls reads only the links, so a dead mount cannot block it.
local COUNT = [[for pid; do ls -l "/proc/$pid/fd" 2>/dev/null |
awk -v pid="$pid" '/ -> / { all++ } / -> socket:/ { sockets++ } END { print pid, all + 0, sockets + 0 }'; done]]

---@param used number|string|nil
---@param limit number|string|nil
---@return boolean
local function is_near(used, limit)
  return used ~= nil and limit ~= nil and limit + 0 > 0 and used * 100 >= limit * settings.host.limit_percent
end

---@param host triage.Host
---@param report triage.Report
function limits.descriptors(host, report)
  local used, limit = (host.survey.files["/proc/sys/fs/file-nr"] or ""):match("^(%d+)%s+%d+%s+(%d+)")
  if is_near(used, limit) then
    report:problem { stage = "resource", cause = "descriptors", next = { sh = { "sysctl", "fs.file-nr" } },
      subjects = { "resource:descriptors" },
      text = ("the kernel has %s of %s files open (fs.file-max)"):format(used, limit) }
  end
  report.has_checked = true
  if not host.is_root then report:not_seen("the open files of other users' processes (needs root)") end
  local argv, suspects = { "sh", "-c", COUNT, "sh" }, {}
  for index, line in ipairs(host.survey.lines.descriptors) do
    local pid, soft, name = line:match("^(%d+) (%d+) (.*)")
    if index <= MAX_COUNTED then argv[#argv + 1], suspects[pid] = pid, { limit = soft, name = name } end
  end
  if not next(suspects) then return end
  for pid, open, sockets in host:read(argv).stdout:gmatch("(%d+) (%d+) (%d+)") do
    local process = suspects[pid]
    if is_near(open, process.limit) then
      report:problem { stage = "resource", cause = "descriptors", subjects = subjects.of_process(host, pid),
        text = ("%s (pid %s) has %s of %s file descriptors open"):format(process.name, pid, open, process.limit),
        evidence = { sockets .. " of them are sockets" }, next = { sh = ("ls -l /proc/%s/fd | tail"):format(pid) } }
    end
  end
end

---@param host triage.Host
---@param report triage.Report
function limits.tasks(host, report)
  local files, lines = host.survey.files, host.survey.lines
  local threads = (files["/proc/loadavg"] or ""):match("/(%d+)")
  for _, name in ipairs { "pid_max", "threads-max" } do
    local limit = files["/proc/sys/kernel/" .. name]
    if is_near(threads, limit) then
      report:problem { stage = "resource", cause = "tasks", next = { sh = "ps -eo nlwp,pid,args --sort=-nlwp | head" },
        subjects = { "resource:tasks" },
        text = ("the kernel has %s of %s tasks (kernel.%s)"):format(threads, limit, name) }
    end
  end
  for _, line in ipairs(lines.zombies) do
    local pid, count, name = line:match("^(%d+) (%d+) (.*)")
    if count + 0 >= MANY_ZOMBIES then
      report:problem { stage = "resource", cause = "zombies", next = { sh = { "ps", "-f", "-p", pid } },
        subjects = subjects.of_process(host, pid),
        text = ("%s (pid %s) does not reap its children: %s zombies"):format(name, pid, count) }
    end
  end
  for _, line in ipairs(lines.tasks) do
    local used, limit, refused, directory = line:match("^(%d+) (%d+) (%d+) (.*)")
    if used and (refused ~= "0" or limit + 0 >= SMALL_TASK_LIMIT) then
      local owner, next = format.cgroup(directory)
      local own = { subjects.of_cgroup(directory) or "resource:tasks" }
      report:problem { stage = "resource", cause = "tasks", subjects = own, needs = own, next = next,
        text = ("%s has %s of %s tasks"):format(owner, used, limit),
        evidence = { refused ~= "0" and "the kernel has refused " .. format.count(refused + 0, "fork") or nil } }
    end
  end
  -- The processes of a service share one command, which continues all of them.
  local commands = {}
  for _, line in ipairs(lines.stopped) do
    local pid, name = line:match("^(%d+) (.*)")
    local own = subjects.of_process(host, pid)
    commands[own[1]] = commands[own[1]] or { "kill", "-CONT" }
    table.insert(commands[own[1]], pid)
    report:problem { stage = "process", cause = "stopped " .. name, next = { change = commands[own[1]] },
      subjects = own, text = ("%s (pid %s) is stopped by a signal"):format(name, pid) }
  end
end

---@param host triage.Host
---@param report triage.Report
---@return nil
function limits.network(host, report)
  local survey, prefix = host.survey, "/proc/sys/net/netfilter/nf_conntrack_"
  local used, limit = survey.files[prefix .. "count"], survey.files[prefix .. "max"]
  if is_near(used, limit) then
    report:problem { stage = "resource", cause = "network", next = { sh = { "ss", "-s" } },
      subjects = { "resource:network" },
      text = ("the connection tracking table has %s of %s entries; when it is full, packets are dropped")
        :format(used, limit) }
  end
  local is_queued = false
  for _, line in ipairs(survey.lines.port) do
    local port = line:match("^(%x+) 1")
    -- Our own logins wait in the queue of sshd.
    is_queued = is_queued or port ~= nil and tonumber(port, 16) ~= survey.ssh_port
  end
  if not is_queued then return end
  local result = host:read { "sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; exec ss -ltnp" }
  if result.exit_code ~= 0 then return report:not_seen("the length of listen queues (needs ss)") end
  for waiting, backlog, address, rest in result.stdout:gmatch("\nLISTEN +(%d+) +(%d+) +(%S+)([^\n]*)") do
    if waiting + 0 > backlog + 0 then
      local name = rest:match('users:%(%("(.-)",pid') or "the server"
      report:problem { stage = "symptom", subjects = { "port:" .. address:match("%d*$") }, harms = true,
        text = ("%s does not accept connections on %s: %s wait, and its queue is full"):format(name, address, waiting),
        next = { sh = { "ss", "-ltnp" } } }
    end
  end
end

return limits
