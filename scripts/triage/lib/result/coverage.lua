-- What a triage has checked, in a few words. An area that no host has, such as services without systemd, is no gap, so
-- only this list shows that it was left out.
local data = require "data"
local list = require "ops.list"

--- The area "host" has too many subjects to be named as a whole.
local SUBJECTS_OF_HOST = {
  ["host.space"] = "disks",
  ["host.read_only"] = "disks",
  ["host.mounts"] = "disks",
  ["host.memory"] = "memory",
  ["host.oom"] = "memory",
  ["host.throttling"] = "load",
  ["host.pressure"] = "load",
  ["host.descriptors"] = "limits",
  ["host.tasks"] = "limits",
  ["host.network"] = "limits",
  ["host.clock"] = "clock",
  ["host.reboot"] = "reboots",
  ["host.runs"] = "runs",
}

---@param reports triage.Report[]
---@param hosts triage.Host[]
---@return string[]  { "disks", "services (2 of 3 hosts)", "logs" }
return function(reports, hosts)
  local answering, with_systemd = 0, 0
  for _, host in ipairs(hosts) do
    if host.reachable then answering = answering + 1 end
    if host.reachable and host.survey.has.systemd then with_systemd = with_systemd + 1 end
  end
  local subjects = data.list {}
  for _, report in ipairs(reports) do
    local subject = SUBJECTS_OF_HOST[report.check] or report.check:match("^[^.]*")
    if subject == "services" and with_systemd < answering then
      subject = ("services (%d of %d hosts)"):format(with_systemd, answering)
    end
    local has_seen = not report.is_skipped and (report.has_checked or report.findings[1] or not report.unseen[1])
    local has_failed = list.filter(report.findings, function(finding) return finding.kind == "unknown" end)[1]
    if has_seen and not has_failed and not list.contains(subjects, subject) then table.insert(subjects, subject) end
  end
  return subjects
end
