-- The timeline of a site: reads the changes of its hosts and clusters, and prints them.
local data, list, ops = require "data", require "ops.list", require "ops"
local clusters, hosts = require "triage.checks.kubernetes.clusters", require "triage.lib.hosts"
local format, reports, survey = require "triage.lib.format", require "triage.lib.report", require "triage.lib.survey"
local settings = require("triage.library").settings
local host_changes = require "triage.lib.changes.host"
local merge = require "triage.lib.changes.merge"
local rollouts = require "triage.lib.changes.rollouts"
local runs = require "triage.lib.changes.runs"

---@class triage.Timeline
---@field since string  times are in UTC: "2026-03-01T05:00:00Z"
---@field changes { time: string, last: string, kind: string, hosts: string[], text: string, details: string[] }[]
---@field not_seen { host: string, text: string }[]
---@field unknown { host: string, text: string }[]  the hosts and clusters that have not answered
---@field hosts integer

local timeline = {}

local MAX_NAMES, MAX_WIDTH = 4, 24

---@param seconds number
---@return string
local function utc(seconds) return tostring(os.date("!%Y-%m-%dT%H:%M:%SZ", math.floor(seconds))) end

--- Runs `fn` under the timeout.
---@param fn function
---@param ... any
---@return string? failure
local function attempt(fn, ...)
  local ok, failure = pcall(ops.deadline, settings.timeout, fn, ...)
  if ok then return nil end
  if type(failure) == "string" then return failure end
  return failure.code == "deadline.exceeded" and "no answer within " .. ops.duration_text(settings.timeout)
    or failure.message
end

---@param host triage.Host
---@param age number
---@return triage.Change[]
---@return string[] unseen
---@return string? failure
local function of_host(host, age)
  local report = reports.new("changes", host.name)
  local failure = attempt(survey.read, host, report)
  if not host.reachable then return {}, {}, failure or report.findings[#report.findings].text end
  local found, unseen, problem = host_changes.read(host, age)
  unseen[#unseen + 1] = host.sudo_remedy and ("what needs root, because sudo has failed (%s)"):format(host.sudo_remedy)
  return found, unseen, problem
end

---@param cluster triage.Cluster
---@param age number
---@return triage.Change[]
---@return string[] unseen
---@return string? failure
local function of_cluster(cluster, age)
  clusters.probe(cluster)
  if not cluster.has_answer then return {}, {}, cluster.failure.message end
  local found, forbidden
  local failure = attempt(function()
    found, forbidden = ops.try(function() return rollouts(cluster, os.time() - age) end, { "k8s.forbidden" })
  end)
  return found or {}, { forbidden and "rollouts (allow the user to list replicasets and controllerrevisions, or set"
    .. " k8s_namespace)" }, failure
end

--- Reads the changes of a site. Changes nothing, and prints nothing.
---@param selection string?
---@param age number  the period, in seconds before now
---@param wants_root boolean?  read as root on all hosts
---@return triage.Timeline
function timeline.read(selection, age, wants_root)
  local site = { hosts = hosts.select(selection), selection = selection }
  site.has_inventory = site.hosts[1].entry ~= nil
  local result = { since = utc(os.time() - age), not_seen = data.list {}, unknown = data.list {}, hosts = #site.hosts }
  local sent, sources, all = runs.read(age), {}, {}
  for _, host in ipairs(site.hosts) do
    host.wants_root = wants_root
    sources[#sources + 1] = { name = host.name, read = of_host, subject = host, runs = runs.on_host(sent, host) }
  end
  for _, cluster in ipairs(clusters.of(site)) do
    sources[#sources + 1] = { name = cluster.name, read = of_cluster, subject = cluster,
      runs = runs.on_cluster(sent, cluster.name) }
  end
  ops.each(sources, { parallel = settings.parallel }, function(source)
    source.found, source.unseen, source.failure = source.read(source.subject, age)
  end)
  for _, source in ipairs(sources) do
    -- Lets Ctrl-C and the connections work while a large site is merged.
    ops.sleep(0)
    local name = reports.line(source.name)
    table.move(source.runs, 1, #source.runs, #source.found + 1, source.found)
    for _, change in ipairs(merge.of_host(source.found)) do all[#all + 1], change.host = change, name end
    for _, text in ipairs(list.map(source.unseen, reports.line)) do
      table.insert(result.not_seen, { host = name, text = text })
    end
    if source.failure then table.insert(result.unknown, { host = name, text = reports.line(source.failure) }) end
  end
  result.changes = data.list(list.map(merge.across_hosts(all), function(change)
    table.sort(change.hosts)
    return { time = utc(change.time), last = utc(change.last), kind = change.kind, hosts = change.hosts,
      text = reports.line(change.text), details = data.list(list.map(change.details, reports.line)) }
  end))
  return result
end

---@param names string[]
---@return string
local function names_text(names)
  if #names <= MAX_NAMES then return table.concat(names, ",") end
  return ("%s +%d"):format(names[1], #names - 1)
end

--- Appends one line for each text, with its hosts.
---@param lines string[]
---@param title string
---@param remarks { host: string, text: string }[]
local function append_remarks(lines, title, remarks)
  local texts, names = {}, {}
  for _, remark in ipairs(remarks) do
    if not names[remark.text] then texts[#texts + 1], names[remark.text] = remark.text, {} end
    table.insert(names[remark.text], remark.host)
  end
  for _, text in ipairs(texts) do lines[#lines + 1] = ("%s on %s: %s"):format(title, names_text(names[text]), text) end
end

---@param result triage.Timeline
---@return string
function timeline.text(result)
  local lines, width, day, is_shortened = {}, 0, nil, false
  for _, change in ipairs(result.changes) do
    local length = #names_text(change.hosts)
    if length <= MAX_WIDTH then width = math.max(width, length) end
  end
  for _, change in ipairs(result.changes) do
    if change.time:sub(1, 10) ~= day then
      day = change.time:sub(1, 10)
      lines[#lines + 1] = day .. " (UTC)"
    end
    local names = names_text(change.hosts)
    local until_text = (" (until %s)"):format((change.last:sub(change.last:sub(1, 10) == day and 12 or 1, 19)
      :gsub("T", " ")))
    is_shortened = is_shortened or change.details[1] ~= nil or #change.hosts > MAX_NAMES
    lines[#lines + 1] = ("%s  %s  %s%s"):format(change.time:sub(12, 19), names .. (" "):rep(width - #names),
      change.text, change.last:sub(1, 16) ~= change.time:sub(1, 16) and until_text or "")
  end
  append_remarks(lines, "unknown", result.unknown)
  append_remarks(lines, "not seen", result.not_seen)
  lines[#lines + 1] = ("%s on %s since %s UTC%s%s"):format(
    result.changes[1] and format.count(#result.changes, "change") or "no change found",
    format.count(result.hosts, "host"), result.since:sub(1, 16):gsub("T", " "),
    (result.unknown[1] or result.not_seen[1]) and "; the list is incomplete, see above" or "",
    is_shortened and "; --json has all names" or "")
  return table.concat(lines, "\n")
end

return timeline
