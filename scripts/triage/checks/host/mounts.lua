-- File systems that are full, read-only, missing or dead.
local list, ops = require "ops.list", require "ops"
local format, settings = require "triage.lib.format", require("triage.library").settings
local reports = require "triage.lib.report"

---@class triage.Usage
---@field size number  what a user can fill, in bytes: without the blocks that are reserved for root
---@field free number
---@field inodes number  0: the file system has no limit
---@field free_inodes number

---@class triage.Mount
---@field path string
---@field type string
---@field device string  "MAJOR:MINOR"
---@field root string  the directory of the file system that is mounted
---@field options string
---@field super_options string  those of the file system, which its mounts share
---@field fstab string?  the options in /etc/fstab
---@field remote boolean  a network or FUSE mount, or below one: any access can hang
---@field usage triage.Usage?

local mounts = {}

-- The last word marks the process, so that a later run recognises a probe that is stuck.
local PROBE_FORMAT = "%S %b %f %a %c %d opshost-triage"
-- One stat at a time: a dead server with a hundred mounts holds only one process.
local PROBE = [[export LC_ALL=C; format=$1; shift
for path; do result=$(stat -f -c "$format" "$path" 2>&1); printf '%s\n' "${result##*: }"; done]]
-- Arguments: the mounts that may hang, "--", then paths. Prints all mount points, then each path without its links.
-- readlink -f would enter those mounts, and each run would leave a stuck process. Below them, links are not followed.
local RESOLVE = [[
awk '{ print "mount", $5 }' /proc/self/mountinfo || exit
is_safe() {
  for mount; do
    [ "$mount" != -- ] || return 0
    case $real/ in "$mount"/) return 1 ;; "$mount"/*) state=unsure; return 1 ;; esac
  done
}
number=
for rest; do
  [ -n "$number" ] || { [ "$rest" != -- ] || number=0; continue; }
  number=$((number + 1)) real= links=0 state=resolved
  while [ -n "$rest" ]; do
    name=${rest%%/*}; rest=${rest#"$name"}; rest=${rest#/}
    case $name in '' | .) continue ;; ..) real=${real%/*}; continue ;; esac
    real=$real/$name
    is_safe "$@" && [ "$links" -lt 40 ] && [ -L "$real" ] || continue
    rest=$(readlink "$real")/$rest links=$((links + 1))
    case $rest in /*) real= ;; *) real=${real%/*} ;; esac
  done
  printf '%s %s %s\n' "$state" "$number" "${real:-/}"
done]]
-- Read-only mounts here are usually meant so, even if /etc/fstab does not list them.
local OFTEN_READ_ONLY = { "/mnt*", "/media/*", "/run/*", "/usr*", "/boot*", "/sysroot*", "/etc/*", "/nix*", "/snap/*",
  "*/.snapshots/*", "*/.zfs/*", "/var/lib/kubelet/*" }

---@param text string  as the kernel escapes a path
---@return string
local function unescaped(text)
  return (text:gsub("\\([0-3][0-7][0-7])", function(octal) return string.char(tonumber(octal, 8)) end))
end

---@param options string?
---@param name string
---@return boolean
local function has(options, name) return ("," .. (options or "") .. ","):find("," .. name .. ",", 1, true) ~= nil end

---@param line string
---@return triage.Usage?, string? rest
local function usage_of(line)
  local block, blocks, free, available, inodes, free_inodes, rest = line:match("^" .. ("(%d+) "):rep(6) .. "(.*)")
  if not block then return nil end
  return { size = (blocks - free + available) * block, free = available * block, inodes = tonumber(inodes),
    free_inodes = tonumber(free_inodes) }, rest
end

--- All mounts of the survey. Whole file systems come first, so that a finding names them and not a bind mount.
---@param host triage.Host
---@return triage.Mount[]
function mounts.of(host)
  return host:once(mounts, function()
    local usages, result = {}, {}
    for _, line in ipairs(host.survey.lines.usage) do
      local usage, path = usage_of(line)
      usages[path or ""] = usage
    end
    for _, line in ipairs(host.survey.lines.mount) do
      local path, kind, device, root, options, super, fstab, remote = line:match(("(%S+) "):rep(7) .. "(%d)")
      result[#result + 1] = path and { path = unescaped(path), type = kind, device = device, root = root,
        options = options, super_options = super, fstab = fstab ~= "-" and fstab or nil, remote = remote == "1",
        usage = usages[path] }
    end
    ---@param mount triage.Mount
    ---@return string
    local function rank(mount)
      return (mount.root == "/" and "a" or mount.path:find("^/etc/") and "c" or "b") .. mount.path
    end
    table.sort(result, function(a, b) return rank(a) < rank(b) end)
    return result
  end)
end

--- One mount for each file system that matches.
---@param host triage.Host
---@param matches fun(mount: triage.Mount): any
---@return triage.Mount[]
local function chosen(host, matches)
  local seen = {}
  return list.filter(mounts.of(host), function(mount)
    if seen[mount.device] or not matches(mount) then return false end
    seen[mount.device] = true
    return not format.matches(settings.host.ignore_mounts, mount.path)
  end)
end

--- The problem of a file system that is full. One that is mounted read-only is full by design.
---@param mount triage.Mount
---@param usage triage.Usage
---@return triage.Problem?, boolean? of_inodes
local function fullness(mount, usage)
  if has(mount.options, "ro") then return nil end
  local share = 1 - settings.host.disk_percent / 100
  local problem = { stage = "resource", subjects = { "mount:" .. mount.path, "resource:disk" }, evidence = {} }
  -- A disk that still has room explains no other finding.
  local is_full = usage.size > 0 and usage.free <= usage.size / 200
  local lacks_inodes = usage.inodes > 0 and usage.free_inodes <= usage.inodes / 200
  problem.cause = (is_full or lacks_inodes) and "disk" or nil
  if usage.size > 0 and usage.free <= usage.size * share and usage.free < settings.host.disk_free then
    problem.text = ("disk %s is %s: %s of %s free"):format(mount.path,
      is_full and "full" or "almost full", format.size(usage.free), format.size(usage.size))
    problem.next = { sh = { "du", "-xh", "-d", "2", mount.path } }
    return problem, false
  elseif usage.inodes > 0 and usage.free_inodes <= usage.inodes * share then
    problem.text = ("disk %s is %sout of inodes: %d of %d free"):format(mount.path,
      lacks_inodes and "" or "almost ", usage.free_inodes, usage.inodes)
    problem.next = { sh = { "du", "-x", "--inodes", "-d", "2", mount.path } }
    return problem, true
  end
end

--- After an I/O error the kernel makes the file system read-only, but leaves "rw" in the options of its mounts.
---@param mount triage.Mount
---@return string? why  it should be writable
local function wrongly_read_only(mount)
  local is_super = has(mount.super_options, "ro") or has(mount.super_options, "emergency_ro")
  if has(mount.fstab, "ro") or not (is_super or has(mount.options, "ro")) then return nil end
  if not has(mount.options, "ro") then return "it was mounted read-write, so the kernel may have seen an I/O error" end
  if mount.fstab then return "/etc/fstab has it as read-write" end
  local is_data = is_super and not mount.remote and mount.root == "/" and mount.path ~= "/"
  return is_data and not format.matches(OFTEN_READ_ONLY, mount.path) and "/etc/fstab does not list it" or nil
end

---@param host triage.Host
---@param report triage.Report
function mounts.read_only(host, report)
  for _, mount in ipairs(chosen(host, wrongly_read_only)) do
    report:problem { stage = "resource", cause = "disk", text = ("disk %s is read-only"):format(mount.path),
      subjects = { "mount:" .. mount.path, "resource:disk" },
      evidence = { wrongly_read_only(mount) }, next = { sh = "dmesg | tail -n 30" } }
  end
end

--- The mounts on which the probe of an earlier run still hangs. Each further probe would hang there too.
---@param host triage.Host
---@return table<string, string> ages  by path
local function stuck_probes(host)
  local ages = {}
  for _, line in ipairs(host.survey.lines.probe) do
    local pid, ticks = line:match("^(%d+) (%d+)")
    local argv = pid and ticks / 100 >= 1 and host:read({ "cat", "/proc/" .. pid .. "/cmdline" }).stdout or ""
    local path = argv:match(" opshost%-triage%z(%Z+)")
    if path then ages[path] = format.age(ticks / 100) end
  end
  return ages
end

---@param mount triage.Mount
---@param text string
---@param evidence string?
---@return triage.Problem
local function dead(mount, text, evidence)
  return { stage = "resource", cause = "mount", text = ("mount %s (%s) %s"):format(mount.path, mount.type, text),
    subjects = { "mount:" .. mount.path, "resource:mount" },
    evidence = { evidence }, next = { sh = { "grep", "-F", mount.path, "/proc/mounts" } } }
end

--- Probes the mounts in turn, until one hangs.
---@param host triage.Host
---@param report triage.Report
---@param pending triage.Mount[]
local function probe(host, report, pending)
  -- The probe ends before the check times out, so that the finding can name the mount that hangs.
  local argv, answered, timeout = { "sh", "-c", PROBE, "sh", PROBE_FORMAT }, 0, settings.timeout / 2
  for _, mount in ipairs(pending) do argv[#argv + 1] = mount.path end
  ---@param line string
  ---@param stream string
  local function on_line(line, stream)
    local mount = stream == "stdout" and pending[answered + 1]
    if not mount then return end
    answered = answered + 1
    local usage = usage_of(line)
    local problem = usage and fullness(mount, usage)
    if problem then report:problem(problem) end
    if line == "Permission denied" then
      report:not_seen(("the mount %s (permission denied)"):format(mount.path))
    elseif not usage and line ~= "No such file or directory" then
      report:problem(dead(mount, "is broken: " .. line))
    end
  end
  ops.try(function() return ops.deadline(timeout, host.read, host, argv, { on_line = on_line }) end,
    { "deadline.exceeded" })
  if not pending[answered + 1] then return end
  report:problem(dead(pending[answered + 1], "does not answer", "no answer within " .. ops.duration_text(timeout)))
  if pending[answered + 2] then
    report:unknown { text = ("%s not checked, such as %s"):format(
      format.count(#pending - answered - 1, "further mount"), pending[answered + 2].path) }
  end
end

--- Probes the mounts that the survey has left out or could not read, once for all checks.
---@param host triage.Host
---@return triage.Report
local function probed(host)
  return host:once(probe, function()
    local report = reports.new("host.mounts", host.name)
    local pending = chosen(host, function(mount) return not mount.usage end)
    local stuck = pending[1] and stuck_probes(host) or {}
    pending = list.filter(pending, function(mount)
      if stuck[mount.path] then
        report:problem(dead(mount, "does not answer", "an earlier probe has been stuck for " .. stuck[mount.path]))
      end
      return not stuck[mount.path]
    end)
    if pending[1] then probe(host, report, pending) end
    return report
  end)
end

--- False if the probes have shown that a network or FUSE mount answers.
---@param host triage.Host
---@param mount triage.Mount
---@return boolean
local function may_hang(host, mount)
  -- An ignored mount is not probed, so it may be dead.
  return format.matches(settings.host.ignore_mounts, mount.path)
    or list.filter(probed(host).findings, function(finding) return not finding.text:find("^disk ") end)[1] ~= nil
end

--- The kernel lists a mount point without its symbolic links, so a path of /etc/fstab may be mounted under another one.
---@param host triage.Host
---@param paths string[]
---@return table<integer, { path: string, is_mounted: boolean, is_sure: boolean }>  lacks those without an answer
---@return string? failure
local function resolve(host, paths)
  local argv, is_mounted, targets = { "sh", "-c", RESOLVE, "sh" }, {}, {}
  for _, mount in ipairs(mounts.of(host)) do
    argv[#argv + 1] = mount.remote and may_hang(host, mount) and mount.path or nil
  end
  for _, word in ipairs { "--", unpack(paths) } do argv[#argv + 1] = word end
  local output, failure = host:evidence(argv)
  for kind, rest in output:gmatch("(%l+) ([^\n]*)\n") do
    local number, path = rest:match("^(%d+) (.*)")
    if kind == "mount" then
      is_mounted[unescaped(rest)] = true
    elseif number then
      targets[tonumber(number)] = { path = path, is_mounted = is_mounted[path] == true, is_sure = kind == "resolved" }
    end
  end
  return targets, failure
end

---@param host triage.Host
---@param report triage.Report
local function missing(host, report)
  local paths, ignored = {}, settings.host.ignore_mounts
  for _, line in ipairs(host.survey.lines.unmounted) do
    local escaped, options = line:match("^(%S+) (%S+)")
    local path, is_optional = unescaped(escaped), has(options, "noauto") or has(options, "nofail")
    paths[#paths + 1] = not is_optional and not format.matches(ignored, path) and path or nil
  end
  if not paths[1] then return end
  local targets, failure = resolve(host, paths)
  for i, path in ipairs(paths) do
    local target, verify = targets[i], { sh = { "findmnt", "--verify", "--verbose" } }
    local is_fine = target and (target.is_mounted or format.matches(ignored, target.path))
    if target and target.is_sure and not is_fine then
      report:problem { stage = "resource", cause = "mount", text = path .. " is in /etc/fstab, but is not mounted",
        subjects = { "mount:" .. path },
        evidence = { target.path ~= path and "it resolves to " .. target.path or nil }, next = verify }
    elseif not is_fine then
      -- findmnt --verify would enter the mount that hangs.
      report:unknown { text = path .. " is in /etc/fstab, and may not be mounted", next = { sh = "cat /proc/mounts" },
        evidence = { target and "its symbolic links were not followed into a mount that may hang" or failure } }
    end
  end
end

---@param host triage.Host
---@param report triage.Report
function mounts.answer(host, report)
  local result = probed(host)
  report.has_checked = true
  for _, finding in ipairs(result.findings) do report[finding.kind](report, finding) end
  for _, unseen in ipairs(result.unseen) do report:not_seen(unseen.text) end
  missing(host, report)
end

--- du calls stat() on a mount point even if it is excluded. On a dead mount, each run would leave a stuck du.
---@param host triage.Host
---@param mount triage.Mount
---@param remote triage.Mount[]
---@return boolean
local function can_search(host, mount, remote)
  local prefix = mount.path:gsub("/?$", "/", 1)
  for _, other in ipairs(remote) do
    if other.path:sub(1, #prefix) == prefix and may_hang(host, other) then return false end
  end
  return true
end

---@param host triage.Host
---@param report triage.Report
function mounts.space(host, report)
  local full = {}
  for _, mount in ipairs(chosen(host, function(one) return one.usage and not has(one.options, "ro") end)) do
    local problem, of_inodes = fullness(mount, mount.usage)
    full[#full + 1] = problem and { mount = mount, problem = problem, of_inodes = of_inodes }
  end
  if not full[1] then return end
  local remote = list.filter(mounts.of(host), function(mount) return mount.remote end)
  -- At most three are searched, so that triage does not add to the load of a host with many full disks.
  ops.each(full, {}, function(one, index)
    if index > 3 then return end
    if can_search(host, one.mount, remote) then
      require("triage.checks.host.disk_usage").explain(host, one.mount, one.problem, one.of_inodes, remote)
    else
      one.problem.evidence, one.problem.next = { "not searched, because a mount below it may hang" }, nil
    end
  end)
  for _, one in ipairs(full) do report:problem(one.problem) end
  if not host.is_root then report:not_seen("what other users store on a full disk (needs root)") end
end

return mounts
