-- Runs the checks of all areas, each under its own deadline.
local list, ops = require "ops.list", require "ops"
local clusters, library = require "triage.checks.kubernetes.clusters", require "triage.library"
local context, coverage = require "triage.lib.result.context", require "triage.lib.result.coverage"
local hosts, verdict = require "triage.lib.hosts", require "triage.lib.result.verdict"
local joined, note_unchecked = require "triage.lib.joined", require "triage.lib.result.unchecked"
local reports, survey = require "triage.lib.report", require "triage.lib.survey"

---@class triage.Site
---@field hosts triage.Host[]
---@field selection string?  as the user gave it; nil: the whole site
---@field contexts string[]?  the clusters that the user has named
---@field has_inventory boolean

---@class triage.Options
---@field hosts? string  a selection; default is the whole inventory, or this machine if there is none.
---  It may name clusters too
---@field contexts? string[]  contexts of the kubeconfig to check
---@field sudo? boolean  read as root on all hosts
---@field only? string[]  run only these checks or areas
---@field verbose? boolean  print all notes and changes
---@field prompt? boolean  write the next commands for the prompt

---@class triage.Result
---@field healthy boolean  there is no problem, and nothing is unknown
---@field complete boolean  there is no gap, and nothing is unknown
---@field checked string[]?  the subjects of the checks that have run; nil with `only`, which names them
---@field gaps triage.Gap[]
---@field findings triage.Finding[]  the most urgent first, and each cause before its effects
---@field notes triage.Remark[]
---@field not_seen triage.Remark[]
---@field problems integer
---@field unknown integer
---@field passed integer  the checks that have seen everything and found nothing
---@field hosts integer
---@field seconds number

local run = {}

-- In seconds. An error that is older than a failed request by more than this is not its reason.
local SAME_TIME = 10

---@param names string[]
---@param check string
---@return boolean
local function is_named(names, check)
  return list.contains(names, check) or list.contains(names, check:match("^[^.]*"))
end

---@param host triage.Host
---@return string[]
local function skipped_on(host)
  local value = host.vars.triage_skip or {}
  if type(value) == "table" then return value end
  local names = {}
  for name in tostring(value):gmatch("[^,%s]+") do names[#names + 1] = name end
  return names
end

--- Runs one check. Its error or timeout becomes a finding, so it neither passes as healthy nor stops the others.
---@param report triage.Report
---@param fn function
---@param subject any
---@param site triage.Site
local function attempt(report, fn, subject, site)
  local timeout = library.settings.timeout
  local ok, failure = pcall(ops.deadline, timeout, fn, subject, report, site)
  local last = report.findings[#report.findings]
  if report.omitted > 0 then last.evidence[#last.evidence + 1] = ("and %d more findings"):format(report.omitted) end
  if ok then return end
  local is_error = type(failure) ~= "string" and failure ~= nil
  local message = is_error and failure.message or tostring(failure)
  local is_late = is_error and failure.code == "deadline.exceeded"
  if is_late then message = "no answer within " .. ops.duration_text(timeout) end
  table.insert(report.findings, { kind = "unknown", check = report.check, host = report.host, stage = "state",
    text = reports.line(("%s: %s"):format(report.check, message)), evidence = {}, subjects = {}, needs = {} })
end

--- The built-in areas, and the checks of site.lua as the area "site".
---@return triage.Area[]
local function all_areas()
  local own = {}
  for name, fn in pairs(library:checks()) do own[#own + 1] = { name = "site." .. name, host = fn } end
  table.sort(own, function(a, b) return a.name < b.name end)
  local areas = list.map(require "triage.lib.areas", function(area) return area end)
  areas[#areas + 1] = { name = "site", checks = own, applies = function(host) return host.reachable end }
  return areas
end

--- Refuses a misspelt name, because `--only` would then check nothing and report a healthy site.
---@param areas triage.Area[]
---@param names string[]
---@param where string
local function require_known(areas, names, where)
  local known = {}
  for _, area in ipairs(areas) do
    known[#known + 1] = area.name
    for _, check in ipairs(area.checks) do known[#known + 1] = check.name end
  end
  for _, name in ipairs(names) do
    if not list.contains(known, name) then
      error(("%s: there is no check %q; use one of: %s"):format(where, name, table.concat(known, ", ")), 0)
    end
  end
end

---@class triage.Job
---@field report triage.Report
---@field run function
---@field subject any
---@field after_requests boolean?
---@field on_failure function?

--- The checks to run: one list for the whole site, and one for each host.
---@param site triage.Site
---@param areas triage.Area[]
---@param only string[]?
---@return triage.Job[][]
local function jobs_of(site, areas, only)
  local of_site, of_host, skipped = {}, {}, {}
  for _, host in ipairs(site.hosts) do of_host[host], skipped[host] = {}, skipped_on(host) end
  for _, area in ipairs(areas) do
    local checks = list.filter(area.checks, function(check)
      return not is_named(library.settings.skip, check.name) and (not only or is_named(only, check.name))
    end)
    local members = checks[1] and list.filter(site.hosts, area.applies) or {}
    for _, check in ipairs(checks) do
      local chosen = list.filter(members, function(host) return not is_named(skipped[host], check.name) end)
      if check.applies then chosen = list.filter(chosen, check.applies) end
      for _, host in ipairs(check.host and chosen or {}) do
        table.insert(of_host[host], { report = reports.new(check.name, host.name), run = check.host, subject = host,
          after_requests = check.after_requests, on_failure = check.on_failure })
      end
      local without_hosts = check.without_hosts or area.without_hosts
      if check.site and (chosen[1] or without_hosts and without_hosts(site)) then
        table.insert(of_site, { report = reports.new(check.name, area.name), run = check.site, subject = chosen })
      end
    end
  end
  local result = list.map(site.hosts, function(host) return of_host[host] end)
  table.insert(result, 1, of_site)
  return result
end

--- Thresholds decide only whether to raise an alarm. Once a request has failed, the checks note what is below them.
--- An access log does not name the servers of a request, so the errors of its time count on all hosts.
---@param jobs triage.Job[]
---@param is_involved table<string, boolean>  by host
---@param logged_at number?  the time of the last failed request in an access log
---@param site triage.Site
---@return table<triage.Job, triage.Remark[]>
local function below_thresholds(jobs, is_involved, logged_at, site)
  local notes, oldest = {}, logged_at and os.time() - logged_at + SAME_TIME
  local chosen = list.filter(jobs, function(job)
    return job.on_failure ~= nil and (job.report.findings[1] or {}).kind ~= "unknown"
  end)
  ops.each(chosen, { parallel = library.settings.parallel }, function(job)
    local report, is_near = reports.new(job.report.check, job.report.host), is_involved[job.report.host] == true
    attempt(report, function(host) job.on_failure(host, report, is_near or oldest ~= nil) end, job.subject, site)
    for _, failure in ipairs(report.findings) do
      report:note("the details for the failed request are missing: " .. failure.text)
    end
    notes[job] = list.filter(report.notes, function(note) return is_near or not oldest or (note.age or 0) <= oldest end)
  end)
  return notes
end

--- Reads logs again after a request has failed: on its host, and where they had a problem. A slow failure is logged
--- only now, and an error that triage's requests have not repeated is not their cause.
---@param jobs triage.Job[]
---@param site triage.Site
---@param began number  when the checks began
local function repeat_logs(jobs, site, began)
  local findings, has_failed, logged_at, notes = {}, {}, nil, {}
  for _, job in ipairs(jobs) do
    for _, finding in ipairs(job.report.findings) do
      findings[#findings + 1] = finding
      has_failed[finding.host] = has_failed[finding.host] or finding.check:find("^web%.") and finding.harms
      local is_of_access_log = finding.stage == "symptom" and not finding.has_stopped and finding.last_seen
      if is_of_access_log then logged_at = math.max(logged_at or 0, finding.last_seen) end
    end
  end
  if not (next(has_failed) or logged_at) then return end
  local chosen = list.filter(next(has_failed) and jobs or {}, function(job)
    local first = job.report.findings[1]
    return job.after_requests and (first and first.kind == "problem" or not first and has_failed[job.report.host])
  end)
  ---@param job triage.Job
  local function run_again(job)
    local report = reports.new(job.report.check, job.report.host)
    report.waited = ops.now() - began
    attempt(report, job.run, job.subject, site)
    local is_unknown = list.filter(report.findings, function(one) return one.kind == "unknown" end)[1]
    if not is_unknown and #report.unseen <= #job.report.unseen then job.report = report end
  end
  ops.group(function(group)
    group:spawn(function()
      notes = below_thresholds(jobs, context.involved_hosts(site, findings, has_failed), logged_at, site)
    end)
    ops.each(chosen, { parallel = library.settings.parallel }, run_again)
  end)
  for job, more in pairs(notes) do job.report.notes = joined(job.report.notes, more) end
end

---@param options triage.Options
---@return triage.Site
local function site_of(options)
  local site, words = { contexts = { unpack(options.contexts or {}) }, selection = options.hosts }, {}
  for word in (options.hosts or ""):gmatch("[^,]+") do
    table.insert(word:find("^%w[^*?[]*$") and clusters.is_name(word) and site.contexts or words, word)
  end
  local names_clusters = #site.contexts > #(options.contexts or {})
  site.hosts = names_clusters and not words[1] and {}
    or hosts.select(names_clusters and table.concat(words, ",") or options.hosts)
  site.has_inventory = site.hosts[1] ~= nil and site.hosts[1].entry ~= nil
  -- This machine is the default only if nothing else was named.
  if site.contexts[1] and not options.hosts and not site.has_inventory then site.hosts = {} end
  for _, host in ipairs(site.hosts) do host.wants_root = options.sudo end
  return site
end

--- Checks a site. Changes nothing, and prints nothing.
---@param options? triage.Options
---@return triage.Result
function run.check(options)
  options = options or {}
  local started, areas, parallel = ops.now(), all_areas(), library.settings.parallel
  require_known(areas, options.only or {}, "--only")
  require_known(areas, library.settings.skip, "settings.triage.skip")
  local site = site_of(options)

  local all = list.map(site.hosts, function(host) return reports.new(host.is_local and "sh" or "ssh", host.name) end)
  ops.each(site.hosts, { parallel = parallel }, function(host, index) attempt(all[index], survey.read, host, site) end)
  for index, host in ipairs(not options.only and site.hosts or {}) do note_unchecked(host, all[index]) end
  local groups, began = jobs_of(site, areas, options.only), ops.now()
  -- All checks of a host run at once. In turn, a host that hangs would delay the result by one timeout for each check.
  ops.each(groups, { parallel = parallel + 1 }, function(jobs)
    ops.each(jobs, { parallel = #jobs + 1 }, function(job) attempt(job.report, job.run, job.subject, site) end)
  end)
  local jobs = {}
  for _, some in ipairs(groups) do table.move(some, 1, #some, #jobs + 1, jobs) end
  repeat_logs(jobs, site, began)
  local checks = list.map(jobs, function(job) return job.report end)
  local wants_clusters = not options.only and not options.hosts
    or list.filter(options.only or {}, function(name) return name:find("^kubernetes") end)[1]
  if wants_clusters and not list.contains(library.settings.skip, "kubernetes") then
    all[#all + 1] = reports.new("kubernetes", "kubernetes")
    clusters.report_unused(site, all[#all])
  end
  local result = verdict.of(site, all, checks, options)
  if not options.only then result.checked = coverage(checks, site.hosts) end
  result.seconds = math.floor((ops.now() - started) * 10 + 0.5) / 10
  return result
end

--- Checks a site, and prints the findings. The prompt's `:triage` calls this.
---@param options? triage.Options
---@return triage.Result
function run.print(options)
  local result = run.check(options)
  print(require("triage.lib.layout").text(result, options and options.verbose))
  return result
end

return run
