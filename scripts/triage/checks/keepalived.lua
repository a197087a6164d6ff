-- The area "keepalived": virtual addresses that no host or several hosts have, and hosts that could not take over.
local keepalived, list, ops = require "keepalived", require "ops.list", require "ops"
local settings = require("triage.library").settings

-- The share of the check's time that one command may take, so that a host that hangs does not hide the other hosts.
local PATIENCE = 0.6
local LOG, UNIT = { logs = "keepalived" }, { "unit:keepalived.service" }
-- These problems explain a split brain, and become its evidence.
local OF_SPLIT = { "adverts_missing", "auth_differs", "addresses_differ", "vrid_differs", "version_differs",
  "timing_differs" }
-- These warnings explain why a failing script does not move the address.
local OF_SCRIPT = { "never_takes_over", "weight_too_small" }

---@param status keepalived.ClusterStatus
---@param codes string[]
---@param name string
---@return string[]
local function texts_of(status, codes, name)
  return list.map(list.filter(status.problems, function(problem)
    return list.contains(codes, problem.code) and list.contains(problem.members, name)
  end), function(problem) return problem.text end)
end

--- The hosts whose configuration has an address, with the state of its instance.
---@param status keepalived.ClusterStatus
---@param address string
---@return { name: string, state: string }[]
local function candidates_of(status, address)
  local found = {}
  for _, member in ipairs(status.members) do
    for _, instance in ipairs(member.status and member.status.instances or {}) do
      if list.filter(instance.addresses, function(entry) return entry.address == address end)[1] then
        found[#found + 1] = { name = member.name, state = member.status.running and instance.state or "not running" }
      end
    end
  end
  return found
end

---@param status keepalived.ClusterStatus
---@param entry keepalived.AddressHolders
---@param report triage.Report
---@param is_partial boolean  a host that was not read may have the address
local function report_address(status, entry, report, is_partial)
  local holders = entry.holders
  if holders[2] then
    report:problem { host = holders[1], stage = "symptom", evidence = texts_of(status, OF_SPLIT, holders[1]),
      next = LOG,
      text = ("split brain: %s is on %s"):format(entry.address, table.concat(holders, " and ")),
      subjects = { "ip:" .. entry.address }, needs = UNIT, harms = true }
  end
  local candidates = candidates_of(status, entry.address)
  if holders[1] or not candidates[1] then return end
  local states = list.map(candidates, function(one) return one.state end)
  -- An instance stays a backup only while it receives adverts. So an unchecked host is the primary, and "no host has
  -- it" would be a false alarm. Without root, the state is unknown.
  local is_elsewhere = list.contains(states, "backup") and not list.contains(states, "primary")
  if is_elsewhere or list.contains(states, "unknown") and (is_partial or not candidates[2]) then
    report:not_seen(("the holder of %s, which is none of the checked hosts"):format(entry.address),
      candidates[1].name)
    return
  end
  report[is_partial and "unknown" or "problem"](report, { host = candidates[1].name, stage = "symptom", next = LOG,
    text = (is_partial and "none of the checked hosts has %s" or "no host has %s"):format(entry.address),
    subjects = { "ip:" .. entry.address }, needs = UNIT, harms = true,
    evidence = { table.concat(list.map(candidates, function(one) return one.name .. ": " .. one.state end), ", ") } })
end

--- A script with a weight puts no instance into FAULT, so the binding has no problem for it.
---@param status keepalived.ClusterStatus
---@param member keepalived.ClusterMember
---@param report triage.Report
---@return boolean has_failed
local function report_scripts(status, member, report)
  local is_reported = {}
  for _, instance in ipairs(member.status.instances) do
    for _, script in ipairs(instance.scripts) do
      if script.passing == false and not is_reported[script.name] then
        is_reported[script.name] = true
        report:problem { host = member.name, cause = "keepalived", subjects = UNIT,
          text = ("the keepalived script %s fails, and %s is %s"):format(script.name, instance.name,
            instance.state == "primary" and "still primary" or instance.state == "fault" and "in FAULT"
              or instance.state),
          evidence = texts_of(status, OF_SCRIPT, member.name), next = { lua = "HOST.keepalived:conf().scripts" } }
      end
    end
  end
  return next(is_reported) ~= nil
end

--- Warnings about a configuration are left out: they describe a risk, and a working site has some.
---@param status keepalived.ClusterStatus
---@param problem keepalived.Problem
---@param report triage.Report
---@param context { is_root: table<string, boolean>, has_failed: table<string, boolean> }
local function report_problem(status, problem, report, context)
  local name, code = problem.members[1], problem.code
  local text = problem.text:gsub("^[^ ]+: ", "")
  -- report_silent has those of the members that do not answer.
  if code == "no_answer" then return end
  if code == "no_details" and context.is_root[name] then
    report:unknown { host = name, text = "keepalived cannot be queried", evidence = { text }, next = LOG }
  elseif code == "no_details" or code == "conf" and not context.is_root[name] then
    report:not_seen("the state and the scripts of keepalived (needs root)", name)
  elseif code == "fault" and not context.has_failed[name] or problem.severity == "error" and code ~= "no_holder"
    and not (status.split and list.contains(OF_SPLIT, code)) then
    local first, rest = text:match("^(.-)[:.] (.+)$")
    report:problem { host = name, stage = code == "not_running" and "process" or "state", cause = "keepalived",
      subjects = UNIT, text = first or text, evidence = { rest }, next = LOG }
  end
end

---@param member keepalived.ClusterMember
---@param report triage.Report
local function report_silent(member, report)
  local is_late = member.error.code:find("%.timeout$") ~= nil
  report:unknown { host = member.name, text = "keepalived cannot be queried, and may have an address", next = LOG,
    evidence = { is_late and "no answer within " .. ops.duration_text(settings.timeout * PATIENCE)
      or member.error.message } }
end

---@param hosts triage.Host[]
---@param report triage.Report
---@param site triage.Site
local function addresses(hosts, report, site)
  local places, context = {}, { is_root = {}, has_failed = {} }
  local is_partial = site.selection ~= nil or not site.has_inventory
  for _, host in ipairs(hosts) do
    places[host.name], context.is_root[host.name] = host.reachable and host:place() or nil, host.is_root
    if not host.reachable then report:not_seen("keepalived, because its host does not answer", host.name, false) end
  end
  -- Any unreachable host may run keepalived and have the address, even if it is not in the group @keepalived.
  for _, host in ipairs(site.hosts) do is_partial = is_partial or not host.reachable end
  if not next(places) then return end
  report.has_checked = true
  local status = keepalived.cluster(places, { timeout = settings.timeout * PATIENCE }):status()
  for _, member in ipairs(status.members) do
    is_partial = is_partial or not member.status
    if not member.status then report_silent(member, report) end
    context.has_failed[member.name] = member.status ~= nil and report_scripts(status, member, report)
  end
  for _, problem in ipairs(status.problems) do report_problem(status, problem, report, context) end
  for _, entry in ipairs(status.addresses) do report_address(status, entry, report, is_partial) end
end

---@type triage.Area
return {
  name = "keepalived",
  applies = function(host) return host:in_group "keepalived" or host.processes.keepalived ~= nil end,
  checks = { { name = "keepalived.addresses", site = addresses } },
}
