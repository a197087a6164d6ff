-- Why a running member is not part of the quorum: it may not reach the ports of the other members.
local list = require "ops.list"
local configuration, links = require "zookeeper.lib.configuration", require "shared.lib.zookeeper_links"

local peers = {}

--- The election port of each member that serves, and the quorum port of the leader.
---@param config zookeeper.Config
---@param rows table[]  the servers of zookeeper.status
---@return zookeeper.PeerPort[]
local function ports_of(config, rows)
  local servers, ports = links.peers(config), {}
  for _, row in ipairs(list.filter(rows, function(one) return one.in_sync and one.voter and servers[one.id] end)) do
    local peer = servers[row.id]
    for _, port in ipairs { peer.election_port, row.mode == "leader" and peer.quorum_port or nil } do
      ports[#ports + 1] = { name = row.name, address = peer.address, port = port }
    end
  end
  return ports
end

--- A line for each port that the member's host cannot reach. A container has another network, and is not tried.
---@param host triage.Host
---@param member zookeeper.Member
---@param rows table[]
---@return string[]
function peers.unreachable(host, member, rows)
  if member.container then return {} end
  local ports = ports_of(configuration.read(member, member.config), rows)
  return list.map(links.failures(ports, function(argv) return (host:evidence(argv)) end),
    function(failure) return failure.text end)
end

--- The same for an ensemble without a leader, whose running voters all need each other. The library has tried them.
---@param name string
---@param members zookeeper.MemberFacts[]
---@return string[]
function peers.unreachable_in_election(name, members)
  local own, lines = list.filter(members, function(one) return one.name == name end)[1], {}
  for _, other in ipairs(own.cuts and members or {}) do
    if other.state ~= "down" then lines[#lines + 1] = own.cuts[other.name] end
  end
  return lines
end

return peers
