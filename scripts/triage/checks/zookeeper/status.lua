-- The check zookeeper.status: servers that do not serve, and the findings of zookeeper.status for the group @zookeeper.
local list, ops = require "ops.list", require "ops"
local advice, settings = require "triage.lib.advice", require("triage.library").settings
local peers, server = require "triage.checks.zookeeper.peers", require "triage.checks.zookeeper.server"

-- A finding of zookeeper.status that begins so has the server as its subject.
local VERBS = { "is", "runs", "does", "has", "cannot", "closes" }

---@param seen triage.ZookeeperServer
---@return boolean
local function hangs(seen) return seen.failure ~= nil and seen.failure.code == "deadline.exceeded" end

--- Reports a server that does not take part in an ensemble, from its answer alone.
---@param host triage.Host
---@param report triage.Report
---@param has_peers boolean
local function report_answer(host, report, has_peers)
  local seen, port = server.of(host), server.port(host)
  local code = seen.failure and seen.failure.code
  local problem = { host = host.name, stage = "process", subjects = server.subjects(host),
    evidence = { code and seen.failure.message },
    next = { logs = host.vars.zookeeper_service or require("zookeeper.library").settings.service } }
  if hangs(seen) then
    problem.text = ("ZooKeeper does not answer within %s"):format(ops.duration_text(server.patience()))
    problem.evidence = { host.ports[port] and "its port is open, so it hangs, is overloaded, or is behind a firewall"
      or nil }
  elseif code == "zk.unreachable" then
    problem.text = host.ports[port] and "ZooKeeper runs, but accepts no connection from here" or "ZooKeeper is down"
  elseif code == "zk.word_refused" and not seen.failure.message:find("whitelist", 1, true) then
    problem.text = "ZooKeeper closes the connection: maxClientCnxns is reached, or the port requires TLS"
    problem.evidence, problem.next = {}, { sh = { "ss", "-tn", "sport", "=", ":" .. port } }
  elseif code then
    problem.text = "ZooKeeper cannot be queried"
    report:unknown(problem)
    return
  elseif not seen.mode or seen.mode == "read-only" then
    problem.text = "ZooKeeper runs, but is not part of a quorum"
  elseif seen.mode == "standalone" and has_peers then
    problem.text = "ZooKeeper runs standalone, apart from the other servers of @zookeeper"
  end
  if problem.text then report:problem(problem) end
end

--- Why zookeeper.status cannot run; nil: it can. It would wait for a hanging member several times.
---@param members triage.Host[]
---@return string?
local function obstacle(members)
  for _, host in ipairs(members) do
    if not host.reachable or hangs(server.of(host)) then return host.name .. " does not answer" end
    if not host.is_root then return "that needs root" end
  end
end

--- Replaces the advice to restart a member, if it is cut off from the others.
---@param problem triage.Problem
---@param lines string[]  the ports that it cannot reach
local function explain_isolation(problem, lines)
  if not lines[1] then return end
  problem.text = "ZooKeeper is not part of the quorum, because it cannot connect to its peers"
  problem.evidence, problem.next = lines, { sh = "iptables -S; nft list ruleset; ip route" }
end

--- Reports the findings of zookeeper.status.
---@param members triage.Host[]
---@param report triage.Report
---@return string? obstacle  why there are none
local function report_library(members, report)
  local group = require("zookeeper.lib.group").open(list.map(members, function(host) return host.name end))
  local state, facts = require("zookeeper.lib.findings").with_facts(group)
  if state.has_conflict then
    report:problem { text = "the members disagree about the ensemble", evidence = { state.problem },
      subjects = { "zookeeper:ensemble" }, next = { run = { "zookeeper.status" } } }
  end
  if state.problem then return state.problem end
  local rows, hosts = {}, {}
  for _, host in ipairs(members) do hosts[host.name] = host end
  for _, row in ipairs(state.servers) do rows[row.name] = row end
  for _, finding in ipairs(state.findings) do
    local row, problem = rows[finding.server], advice.problem(finding, "zookeeper.status")
    problem.stage = row and not row.in_sync and "process" or "state"
    problem.subjects = problem.stage == "process" and server.subjects(hosts[row.name]) or { "zookeeper:ensemble" }
    if row and finding.text == group:get(row.name).layout.control_problem then
      -- A site that never restarts its servers with opshost has no reason to configure that.
      report:note(finding.text, row.name)
    elseif row and row.error and row.in_sync then
      report:not_seen("the files of ZooKeeper: " .. row.error, row.name)
    else
      -- A host may run other servers too.
      if row and list.contains(VERBS, problem.text:match("^%a+")) then problem.text = "ZooKeeper " .. problem.text end
      if row and (row.mode == "not_serving" or row.mode == "read-only") and finding.text:find("of a quorum") then
        local member = group:get(row.name) --[[@as zookeeper.Member]]
        explain_isolation(problem, not facts.leader and peers.unreachable_in_election(row.name, facts.members)
          or peers.unreachable(hosts[row.name], member, state.servers))
      end
      report:problem(problem)
    end
  end
end

--- Each part of a split ensemble looks healthy by itself, and acknowledges writes that the other parts never get.
---@param members triage.Host[]
---@param report triage.Report
local function report_leaders(members, report)
  local leaders = list.filter(members, function(host) return server.of(host).mode == "leader" end)
  if not leaders[2] then return end
  report:problem { subjects = { "zookeeper:ensemble" }, next = { run = { "zookeeper.status" } },
    text = ("@zookeeper is split into several ensembles: %s are leaders"):format(
      table.concat(list.map(leaders, function(host) return host.name end), ", ")),
    evidence = { "if that is intended, keep only one ensemble in the group @zookeeper" } }
end

---@param hosts triage.Host[]
---@param report triage.Report
return function(hosts, report)
  -- The library's status must end before the check times out, so that each server's own answer is still reported.
  local ends = ops.now() + settings.timeout * 0.9
  ops.each(hosts, { parallel = settings.parallel }, server.of)
  report.has_checked = true
  local members = list.filter(hosts, function(host) return host:in_group "zookeeper" end)
  local reason, failure = obstacle(members), nil
  if members[1] and not reason then
    reason, failure = ops.try(function()
      return ops.deadline(math.max(ends - ops.now(), 0.1), report_library, members, report)
    end, { "deadline.exceeded", "ssh.*", "zk.*" })
  end
  if reason then report:not_seen("whether the members of ZooKeeper are in sync: " .. reason) end
  if failure then
    report:unknown { text = "the ensemble was not checked completely", evidence = { advice.reason(failure) },
      next = { run = { "zookeeper.status" } } }
  end
  if reason or failure then report_leaders(members, report) end
  for _, host in ipairs(hosts) do
    local is_member = host:in_group "zookeeper"
    if reason or failure or not is_member then report_answer(host, report, is_member and #members > 1) end
  end
end
