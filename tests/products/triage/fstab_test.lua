-- Entries of /etc/fstab whose path has a symbolic link. The links are real, and the test gives the survey's output.
local list, machine, t = require "ops.list", require "local", require "testing"
local mounts, reports = require "triage.checks.host.mounts", require "triage.lib.report"
local survey = require "triage.lib.survey"

local folder = machine.read({ "realpath", machine.temp() }).stdout:gsub("\n$", "")
machine.read({ "sh", "-ec", [[cd "$0"; mkdir -p 'srv/my data' nfs
ln -s 'srv/my data' data; ln -s /proc kernel; ln -s ../srv/../kernel nfs/inner; ln -s nfs/inner outer; ln -s loop loop
]], folder })

--- The findings for these entries. `answer` is the probe's line for a network mount on nfs; nil: there is none.
local function findings(names, answer, evidence)
  local lines = list.map(names, function(name) return ("unmounted %s/%s defaults\n"):format(folder, name) end)
  lines[#lines + 1] = answer and ("mount %s/nfs nfs4 0:50 / rw rw - 1\n"):format(folder)
  local host = { survey = assert(survey.parse(table.concat(lines) .. "now 9 1 1\nend\ntime 1\n", 1, 1)) }
  function host.read(_, _, options) options.on_line(answer, "stdout") end
  function host.evidence(_, argv) return evidence or machine.read(argv, { accept = "any" }).stdout end
  function host.once(_, _, fn) return fn() end
  local report = reports.new("host.mounts", "web1")
  mounts.answer(host, report)
  return list.map(report.findings, function(finding)
    return finding.kind .. ": " .. finding.text:gsub(folder:gsub("%p", "%%%0") .. "/", "")
  end)
end

t.test("a link counts as mounted only if its target is a mount point", function()
  t.equal(findings { "data", "kernel", "plain", "loop" }, { "problem: data is in /etc/fstab, but is not mounted",
    "problem: plain is in /etc/fstab, but is not mounted", "problem: loop is in /etc/fstab, but is not mounted" })
end)

t.test("links are followed into a network mount only if that answers", function()
  t.equal(findings({ "outer" }, "4096 100 90 90 0 0 opshost-triage"), {})
  t.equal(findings({ "outer" }, "Stale file handle"), { "problem: mount nfs (nfs4) is broken: Stale file handle",
    "unknown: outer is in /etc/fstab, and may not be mounted" })
end)

t.test("an entry whose links were not resolved in time is unknown", function()
  t.equal(findings({ "kernel" }, nil, ""), { "unknown: kernel is in /etc/fstab, and may not be mounted" })
end)
