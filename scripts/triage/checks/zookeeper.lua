-- The area "zookeeper": the ensemble, and the load that clients put on each server.
local list, ops, tables, zk = require "ops.list", require "ops", require "ops.table", require "zk"
local server, settings = require "triage.checks.zookeeper.server", require("triage.library").settings
local limits = settings.zookeeper

---@param report triage.Report
---@param failure any
---@param what string
local function report_missing(report, failure, what)
  if failure.code ~= "zk.word_refused" then error(failure, 0) end
  report:not_seen(what .. " in 4lw.commands.whitelist)", nil, "extend 4lw.commands.whitelist")
end

--- The client addresses of a server with their sums, the largest first.
---@param seen triage.ZookeeperServer
---@param weight fun(connection: zk.Connection): number
---@return { address: string, sum: number }[]?
---@return any failure
local function top_clients(seen, weight)
  local connections, failure = ops.try(function()
    return zk.connect({ hosts = seen.target, via = seen.via }):clients { timeout = server.patience() }
  end, { "zk.*" })
  if not connections then return nil, failure end
  local sums = {}
  for _, one in ipairs(connections) do sums[one.address] = (sums[one.address] or 0) + weight(one) end
  local clients = list.map(tables.keys(sums), function(address) return { address = address, sum = sums[address] } end)
  table.sort(clients, function(a, b) return a.sum > b.sum or a.sum == b.sum and a.address < b.address end)
  return clients
end

---@param seen triage.ZookeeperServer
---@param report triage.Report
---@param host triage.Host
local function requests(seen, report, host)
  ---@param text string
  ---@return number
  local function queued(text) return tonumber(text:match("Outstanding: (%d+)")) or 0 end
  if queued(seen.srvr) < limits.outstanding then return end
  -- A burst of pipelined requests is normal, so the queue has to last.
  ops.sleep(1)
  local later, failure = server.ask(seen, "srvr")
  if not later then error(failure, 0) end
  if queued(later) < limits.outstanding then return end
  local top = (top_clients(seen, function(connection) return connection.queued or 0 end) or {})[1]
  local is_stuck = later:match("Zxid: %w+") == seen.srvr:match("Zxid: %w+")
  local evidence = { is_stuck and "it has committed nothing for a second" or nil }
  evidence[#evidence + 1] = top and ("%d are from %s"):format(top.sum, top.address)
  report:problem { stage = "symptom", subjects = server.subjects(host), evidence = evidence,
    text = ("ZooKeeper has %d outstanding requests"):format(queued(later)), next = { lua = "HOST.zk:clients()" } }
end

---@param seen triage.ZookeeperServer
---@param report triage.Report
---@param host triage.Host
local function connections(seen, report, host)
  local clients, failure = top_clients(seen, function() return 1 end)
  if not clients then
    report_missing(report, failure, 'the clients of ZooKeeper (needs "cons"')
    return
  end
  if not clients[1] then return end
  local conf, refusal = server.ask(seen, "conf")
  if not conf then report_missing(report, refusal, 'maxClientCnxns of ZooKeeper (needs "conf"') end
  local most = tonumber((conf or ""):match("maxClientCnxns=(%d+)")) or 0
  for _, client in ipairs(clients) do
    local is_near = most > 0 and client.sum >= most * limits.connections_percent / 100
    if is_near or client.sum >= limits.connections then
      report:problem { stage = "resource", cause = "connections", next = { lua = "HOST.zk:clients()" },
        subjects = server.subjects(host),
        text = ("%s has %d connections to ZooKeeper%s"):format(client.address, client.sum,
          most > 0 and (", and maxClientCnxns is %d"):format(most) or "") }
    end
  end
end

---@param seen triage.ZookeeperServer
---@param report triage.Report
local function watches(seen, report)
  local mntr, failure = server.ask(seen, "mntr")
  if not mntr then
    report_missing(report, failure, 'the watches of ZooKeeper (needs "mntr"')
    return
  end
  local count = tonumber(mntr:match("zk_watch_count%s+(%d+)"))
  if not count then
    report:unknown { text = 'the answer of ZooKeeper to "mntr" has no zk_watch_count' }
    return
  end
  if count < limits.watches then return end
  report:problem { text = ("ZooKeeper has %d watches"):format(count), subjects = { "zookeeper:watches" },
    next = { lua = "HOST.zk:clients{watches = true}" },
    evidence = { "listing them can stall the server" } }
end

--- All members have the same nodes, so only the leader reports them.
---@param seen triage.ZookeeperServer
---@param report triage.Report
local function nodes(seen, report)
  local count = tonumber(seen.srvr:match("Node count: (%d+)")) or 0
  if count < limits.nodes or seen.mode ~= "leader" and seen.mode ~= "standalone" then return end
  report:problem { text = ("ZooKeeper has %d nodes"):format(count), subjects = { "zookeeper:nodes" },
    next = { lua = 'HOST.zk:subtrees("/", {depth = 2})' } }
end

---@type triage.Area
return {
  name = "zookeeper",
  applies = server.runs_on,
  checks = {
    { name = "zookeeper.status", site = require "triage.checks.zookeeper.status" },
    { name = "zookeeper.requests", host = server.check(requests) },
    { name = "zookeeper.connections", host = server.check(connections) },
    { name = "zookeeper.watches", host = server.check(watches) },
    { name = "zookeeper.nodes", host = server.check(nodes) },
  },
}
