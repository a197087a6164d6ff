-- Turns the reports of all checks into the result: problems from cause to effect, notes, and what was not checked.
local data, list = require "data", require "ops.list"
local commands, reports = require "triage.lib.commands", require "triage.lib.report"
local context, links = require "triage.lib.result.context", require "triage.lib.result.links"
local settings = require("triage.library").settings

local verdict = {}

--- Something that was not checked, although no finding explains that.
---@class triage.Gap
---@field check string  a check or an area
---@field hosts string[]  empty if it concerns no host
---@field remedy string?  how to allow it, such as "add --sudo"

--- Moves the entries that are quiet with all their effects to the notes. A quiet cause of a problem stays.
---@param entries triage.Entry[]
---@param notes triage.Remark[]
---@return triage.Entry[]
local function without_quiet(entries, notes)
  return list.filter(entries, function(entry)
    entry.effects = without_quiet(entry.effects, notes)
    if entry.effects[1] or list.filter(entry.findings, function(one) return not reports.is_quiet(one) end)[1] then
      return true
    end
    for _, finding in ipairs(entry.findings) do
      local line = finding.has_stopped and finding.evidence[1]
      local text = line and ("%s: %s"):format(finding.text, line) or finding.text
      local last = finding.last_seen or finding.since
      table.insert(notes, { host = finding.host, check = finding.check, text = text, age = last and os.time() - last,
        is_over = finding.has_stopped })
    end
    return false
  end)
end

---@param result triage.Result
---@param entry triage.Entry
---@param command_of fun(finding: triage.Finding): string?
local function append(result, entry, command_of)
  local leader, cause = entry.findings[1], entry.cause and entry.cause.findings[1]
  local has_reason = cause or list.filter(entry.findings, function(one) return one.stage ~= "symptom" end)[1]
  for _, finding in ipairs(entry.findings) do
    if finding.hint and not has_reason then
      table.insert(result.notes, { host = finding.host, check = finding.check, text = finding.hint })
    end
    table.insert(result.findings, finding)
    local above = finding ~= leader and leader or cause
    finding.id, finding.follows, finding.command = #result.findings, above and above.check, command_of(finding)
    finding[finding == leader and "effect_of" or "part_of"] = above and above.id
    finding.next, finding.because, finding.may_serve, finding.harmless = nil, nil, nil, nil
    finding.client, finding.explains, finding.hint = nil, nil, nil
    for _, field in ipairs { "evidence", "subjects", "needs" } do finding[field] = data.list(finding[field] or {}) end
    local counter = finding.kind == "problem" and "problems" or "unknown"
    result[counter] = result[counter] + 1
  end
  for _, effect in ipairs(entry.effects) do append(result, effect, command_of) end
end

--- How to see what a check has not seen. sudo is no advice for a host on which it has failed.
---@param unseen triage.Remark
---@param host triage.Host?
---@return string?
local function remedy_of(unseen, host)
  if unseen.remedy ~= nil then return unseen.remedy or nil end
  if not host or host.is_root or not (unseen.text:find("root") or unseen.text:find("permission")) then return nil end
  return host.sudo_remedy or host.is_local and "run opshost as root" or "add --sudo"
end

---@param result triage.Result
---@param hosts table<string, triage.Host>
---@param findings triage.Finding[]
local function add_gaps(result, hosts, findings)
  local by_key, has_finding = {}, {}
  for _, finding in ipairs(findings) do
    has_finding[finding.host] = has_finding[finding.host] or not reports.is_quiet(finding)
  end
  for _, unseen in ipairs(result.not_seen) do
    -- The check that would explain it may be skipped.
    if unseen.remedy == false and not has_finding[unseen.host] then unseen.remedy = nil end
    if unseen.remedy ~= false then
      unseen.remedy = remedy_of(unseen, hosts[unseen.host])
      local key = unseen.check .. " " .. (unseen.remedy or "")
      local gap = by_key[key] or { check = unseen.check, hosts = data.list {}, remedy = unseen.remedy }
      if not by_key[key] then table.insert(result.gaps, gap) end
      if gap.hosts[#gap.hosts] ~= unseen.host then table.insert(gap.hosts, unseen.host) end
      by_key[key] = gap
    end
  end
end

---@param report triage.Report
---@return boolean
local function has_checked(report)
  if report.is_skipped then return false end
  return report.has_checked or report.findings[1] ~= nil or not report.unseen[1]
end

--- Each name of `--only` that has checked nothing is a gap. If all of them are, the run must not end as healthy.
---@param result triage.Result
---@param checks triage.Report[]
---@param only string[]
---@return triage.Finding?
local function judge_only(result, checks, only)
  local has_any = false
  for _, name in ipairs(only) do
    ---@param one { check: string }
    ---@return boolean
    local function is_named(one) return one.check == name or one.check:match("^[^.]*") == name end
    local own = list.filter(checks, is_named)
    has_any = has_any or list.filter(own, has_checked)[1] ~= nil
    if not own[1] and not list.filter(result.gaps, is_named)[1] then
      table.insert(result.gaps, { check = name, hosts = data.list {} })
    end
  end
  if has_any then return nil end
  local has_reason = result.not_seen[1] or result.notes[1]
  return { kind = "unknown", check = "only", host = "triage", stage = "state",
    text = ("--only %s has checked nothing"):format(table.concat(only, ",")),
    evidence = { not has_reason and "no selected host runs such a server, or the check is skipped" or nil } }
end

---@param site triage.Site
---@param logins triage.Report[]  of the surveys and of unused access, which do not count as checks
---@param checks triage.Report[]
---@param options triage.Options
---@return triage.Result
function verdict.of(site, logins, checks, options)
  local result = { findings = data.list {}, notes = data.list {}, not_seen = data.list {}, gaps = data.list {},
    problems = 0, unknown = 0, passed = 0, hosts = #site.hosts }
  local findings, hosts, ways, new_since = {}, {}, {}, os.time() - settings.recent
  for _, host in ipairs(site.hosts) do hosts[host.name], ways[host.name] = host, commands.way_to(host) end
  for _, all in ipairs { logins, checks } do
    for _, report in ipairs(all) do
      local has_passed = all == checks and not report.findings[1] and not report.unseen[1] and not report.is_skipped
      if has_passed then result.passed = result.passed + 1 end
      for _, unseen in ipairs(report.unseen) do table.insert(result.not_seen, unseen) end
      for _, note in ipairs(report.notes) do table.insert(result.notes, note) end
      for _, finding in ipairs(report.findings) do table.insert(findings, finding) end
    end
  end
  add_gaps(result, hosts, findings)
  -- A host that does not answer is the reason why nothing has run on it.
  local has_silent = list.filter(site.hosts, function(host) return not host.reachable end)[1]
  local nothing = options.only and options.only[1] and not has_silent and judge_only(result, checks, options.only)
  if nothing and not findings[1] then findings[1] = nothing end
  require "triage.lib.host.clients"(site, findings)
  context.resolve_names(site, findings)
  local roots = without_quiet(links.arrange(site, findings, new_since), result.notes)
  context.add_changes(site, roots)
  for _, root in ipairs(roots) do
    append(result, root, function(finding)
      local command = finding.next and commands.text(finding.next, finding.host, options.prompt, ways)
      -- A command that had to be escaped or cut would do something else than it shows.
      return command and reports.line(command) == command and command or nil
    end)
  end
  result.healthy, result.complete = not result.findings[1], not result.gaps[1] and result.unknown == 0
  return result
end

return verdict
