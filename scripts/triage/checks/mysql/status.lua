-- The check mysql.status: servers that do not answer, and the findings of mysql_ha.status for each replication group.
local list, ops = require "ops.list", require "ops"
local groups, lag_evidence = require "triage.checks.mysql.groups", require "triage.checks.mysql.lag"
local server, settings = require "triage.checks.mysql.server", require("triage.library").settings
local advice = require "triage.lib.advice"

local REPLICATION = { "mysql:replication" }
local REFUSALS = { "Too many connections", "is blocked because of many connection errors" }

---@param failure any
---@return boolean
local function is_late(failure) return failure.code == "deadline.exceeded" or failure.code == "mysql.timeout" end

--- The reason in the message of a server that is alive, but refuses further connections.
---@param message string?
---@return string?
local function refusal_in(message)
  return list.filter(REFUSALS, function(text) return (message or ""):find(text, 1, true) end)[1]
end

--- Reports a server that cannot be queried. A refused login or a failed tunnel does not show that it is down.
---@param member triage.MysqlMember
---@param failure { code: string?, message: string }
---@param report triage.Report
local function report_silence(member, failure, report)
  local host = member.host
  local problem = { host = member.name, stage = "process", evidence = { failure.message }, harms = true,
    subjects = server.subjects(host), needs = { server.files(member.seen) },
    next = { sh = { "ss", "-tan", "sport", "=", ":" .. server.port(host) } } }
  local runs = (host.processes.mysqld or host.processes.mariadbd or host.ports[server.port(host)]) ~= nil
  local refusal = refusal_in(failure.message)
  if refusal then
    problem.text = "MySQL refuses connections: " .. refusal:gsub("^is", "this host is")
    problem.stage, problem.needs = "symptom", { problem.subjects[1] }
  elseif is_late(failure) then
    problem.text = ("MySQL does not answer within %s"):format(ops.duration_text(server.patience()))
    problem.evidence = { runs and "its process runs, so it hangs, is overloaded, or is behind a firewall" or nil }
  elseif failure.code ~= "mysql.unreachable" and failure.code ~= "mysql.lost" then
    problem.text, problem.next = "MySQL cannot be queried", nil
    report:unknown(problem)
    return
  elseif runs then
    problem.text = "MySQL runs, but accepts no connection from here"
  else
    problem.text = "MySQL is down"
    problem.next = { logs = server.unit(host) }
  end
  report:problem(problem)
end

--- What replication needs: its source if it is not connected, and else the locks and the disk of its own server.
---@param member triage.MysqlMember
---@return string[]
local function replication_needs(member)
  local channel, source = member.channels[1], member.source
  if channel and channel.io == "connecting" then
    return { source and ("address:%s:%d"):format(source.name, server.port(source.host))
      or ("address:%s:%d"):format(channel.primary_host, channel.primary_port) }
  end
  local is_applying = channel and channel.applier == "running" and channel.io == "running"
  return is_applying and { "mysql:locks", server.files(member.seen) } or {}
end

--- The threads and the lag of a replica in a topology that mysql_ha does not judge.
---@param member triage.MysqlMember
---@param report triage.Report
local function report_channels(member, report)
  for _, channel in ipairs(member.channels) do
    local problem = { host = member.name, subjects = REPLICATION, needs = replication_needs(member),
      next = { lua = "HOST.mysql:replica_channels()" } }
    local thread = channel.applier ~= "running" and "applier" or channel.io ~= "running" and "io"
    if thread then
      problem.text = ("the %s for %s is %s"):format(thread == "io" and "I/O thread" or thread, channel.primary_host,
        channel[thread])
      problem.evidence = { (channel[thread .. "_error"] or {}).message }
    elseif (channel.lag or 0) > settings.mysql.lag + channel.delay then
      problem.text, problem.stage = ("is %d s behind %s"):format(channel.lag, channel.primary_host), "symptom"
      problem.evidence = lag_evidence(member)
    end
    if problem.text then report:problem(problem) end
  end
end

--- The findings of mysql_ha.status for one group, and its servers by name.
---@param members triage.MysqlMember[]
---@return mysql_ha.Finding[]
---@return table<string, table>
local function ask_mysql_ha(members)
  -- mysql.locks reports the blocked writers.
  local options, names, by_name = { max_lag = settings.mysql.lag, skips_sessions = true, without_ssh = {} }, {}, {}
  local logins = {}
  for index, member in ipairs(members) do
    local host = member.host
    names[index], logins[member.name] = member.name, host.mysql_socket and { db = member.seen.db, host = {
      name = host.name, address = host.address,
      vars = setmetatable({ mysql_port = server.port(host) }, { __index = host.vars }) } }
    -- mysql_ha reads hosts as root, and would wait again for one that does not answer.
    if not (member.host.reachable and member.host.is_root) then table.insert(options.without_ssh, member.name) end
    if member.seen.failure and is_late(member.seen.failure) then
      options.frozen = { name = member.name, message = "no answer within " .. ops.duration_text(server.patience()) }
    end
  end
  local state = require("mysql_ha.lib.report").read(require("mysql_ha.lib.group").open(names, logins), options)
  for _, one in ipairs(state.servers) do by_name[one.name] = one end
  return state.findings, by_name
end

---@param finding mysql_ha.Finding
---@param member triage.MysqlMember?
---@param facts table?  the server in the result of mysql_ha.status
---@param report triage.Report
local function report_finding(finding, member, facts, report)
  local problem = advice.problem(finding, "mysql_ha.status")
  problem.stage, problem.subjects = facts and facts.state ~= "up" and "process" or "state", REPLICATION
  if member and problem.stage == "process" then
    problem.subjects, problem.needs = server.subjects(member.host), { server.files(member.seen) }
  elseif member then
    problem.needs = finding.text:find("disk") and { server.files(member.seen) }
      or (finding.text:find(" s behind") or finding.text:find("I/O")) and replication_needs(member) or nil
  end
  if member and finding.text:find(" is %d+ s behind") then
    problem.stage = "symptom"
    for _, line in ipairs(lag_evidence(member)) do table.insert(problem.evidence, line) end
  end
  local socket = member and member.host.mysql_socket
  -- The procedures of mysql_ha take their login only from the inventory.
  if member and socket and problem.next.run then
    table.insert(problem.evidence, ("to use `opshost run %s`, add mysql_via=ssh mysql_user=root mysql_socket=%s to "
      .. "the inventory"):format(table.concat(problem.next.run, " "), socket.path))
    problem.next = problem.stage == "process" and { logs = server.unit(member.host) }
      or { lua = "HOST.mysql:replica_channels()" }
  end
  -- A warning without a cure says what could not be read.
  if finding.is_warning and not finding.command then
    report:not_seen(finding.text, finding.server)
    return
  end
  report:problem(problem)
end

---@param group triage.MysqlMember[]
---@param report triage.Report
---@param ends number  when the check has to end, so that its timeout does not hide which server is silent
local function report_group(group, report, ends)
  local findings, facts, by_name, is_covered, failures = nil, {}, {}, {}, {}
  for _, member in ipairs(group) do by_name[member.name] = member end
  if groups.suits_mysql_ha(group) then
    local _, failure = ops.try(function()
      findings, facts = ops.deadline(math.max(ends - ops.now(), 0.1), ask_mysql_ha, group)
    end, { "deadline.exceeded", "mysql.*", "ssh.*", "inventory.*" })
    if failure then
      report:unknown { text = "the replication group of " .. group[1].name .. " was not checked completely",
        evidence = { advice.reason(failure) }, next = { run = { "mysql_ha.status" } } }
    end
  end
  for _, finding in ipairs(findings or {}) do
    local member, own = by_name[finding.server], facts[finding.server]
    -- mysql_ha takes a refusal for lack of connections as "down" or "unknown", and advises SIGKILL. A server at its
    -- limit may refuse only one of the two logins.
    local failure = own and own.state ~= "up" and (member.seen.failure or { message = own.error })
    if failure and (refusal_in(failure.message) or member.seen.failure and own.state == "unknown") then
      failures[member] = failure
    else
      report_finding(finding, member, own, report)
      if failure then is_covered[member] = true end
    end
  end
  for _, member in ipairs(group) do
    local failure = failures[member] or member.seen.failure
    if failure and not is_covered[member] then report_silence(member, failure, report) end
    if not findings then report_channels(member, report) end
  end
end

---@param host triage.Host
---@param report triage.Report
---@return triage.MysqlMember
local function member_of(host, report)
  local seen = server.of(host)
  local channels, failure = ops.try(function()
    return not seen.failure and server.in_turn(seen, function() return seen.db:replica_channels() end)
  end, { "mysql.*" })
  if failure and failure.code == "mysql.access" then
    report:not_seen("the replication of MySQL (needs REPLICATION CLIENT, or SLAVE MONITOR on MariaDB)", host.name)
  elseif failure then
    report:unknown { host = host.name, text = "its replication cannot be queried", evidence = { failure.message } }
  end
  return { name = host.name, host = host, seen = seen, channels = channels or {} }
end

---@param hosts triage.Host[]
---@param report triage.Report
return function(hosts, report)
  local ends = ops.now() + settings.timeout * 0.9
  local found = {}
  ops.each(hosts, { parallel = settings.parallel }, function(host)
    local seen = server.has_login(host) and server.of(host)
    if not seen and server.is_absent(host) then
      report:problem { host = host.name, stage = "process", text = "MySQL is down", harms = true,
        subjects = server.subjects(host), next = { logs = server.unit(host) } }
    elseif not seen then
      server.report_no_login(host, report)
    elseif seen.unseen then
      report:not_seen(seen.unseen, host.name, seen.remedy)
    else
      if seen.note then report:note(seen.note, host.name) end
      found[host], report.has_checked = member_of(host, report), true
    end
  end)
  local members = list.map(list.filter(hosts, function(host) return found[host] end), function(host)
    return found[host]
  end)
  ops.each(groups.of(members), { parallel = settings.parallel }, function(group) report_group(group, report, ends) end)
end
