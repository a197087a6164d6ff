-- Whether a member's host can connect to the election and quorum ports of its peers.
local configuration, list = require "zookeeper.lib.configuration", require "ops.list"

---@class zookeeper.Peer  a server.N line
---@field address string
---@field quorum_port string
---@field election_port string

---@class zookeeper.PeerPort
---@field name string  of the peer
---@field address string
---@field port string
---@field is_closed boolean?  nothing listens there now, so a refusal is normal

local links = {}

-- Arguments: ADDRESS PORT for each peer. Prints the exit code and the error of each connection.
local CONNECT = [[export LC_ALL=C; index=0
while [ $# -gt 0 ]; do
  index=$((index + 1))
  { error=$(timeout 2 bash -c ': <"/dev/tcp/$0/$1"' "$1" "$2" 2>&1); echo "$index $? ${error##*: }"; } &
  shift 2
done
wait]]
local TIMEOUT, FAILED, NO_ANSWER = "124", "1", "no answer within 2s"

--- By id. A line with several addresses is left out: the peers need only one of them.
---@param config zookeeper.Config
---@return table<string, zookeeper.Peer>
function links.peers(config)
  local peers = {}
  for id, server in pairs(configuration.servers(config)) do
    local line = config["server." .. id]
    local quorum, election = line:gsub("^%b[]", ""):match("^[^:]*:(%d+):(%d+)")
    if election and not line:find("|", 1, true) then
      peers[id] = { address = server.address, quorum_port = quorum, election_port = election }
    end
  end
  return peers
end

--- Tries the ports. Returns those that fail, each with a line for messages.
---@param ports zookeeper.PeerPort[]
---@param read fun(argv: string[]): string  runs a command on the member's host
---@return { name: string, text: string }[]
function links.failures(ports, read)
  local argv, found = { "sh", "-c", CONNECT, "sh" }, {}
  for _, peer in ipairs(ports) do argv[#argv + 1], argv[#argv + 2] = peer.address, peer.port end
  for index, code, message in (ports[1] and read(argv) or ""):gmatch("(%d+) (%d+) ([^\n]*)") do
    local peer = ports[tonumber(index)]
    if code == TIMEOUT or code == FAILED and not (peer.is_closed and message == "Connection refused") then
      found[#found + 1] = { name = peer.name, text = ("%s at %s:%s: %s"):format(peer.name, peer.address, peer.port,
        code == TIMEOUT and NO_ANSWER or message) }
    end
  end
  table.sort(found, function(one, other) return one.text < other.text end)
  return found
end

--- The peers that a member cannot reach, with the reason. A container has another network, and is not tried.
---@param group zookeeper.Group
---@param member zookeeper.Member
---@param states table<string, zookeeper.State>  of the members to try
---@return table<string, string>?  nil: there are none
function links.cuts(group, member, states)
  local peers, ports = not member.container and member.layout.peers or {}, {}
  for _, other in ipairs(group.members) do
    local peer, state = other ~= member and other.layout.is_voter and peers[other.layout.id], states[other.name]
    if peer and state then
      ports[#ports + 1] = { name = other.name, address = peer.address, port = peer.election_port,
        is_closed = state.mode == "unreachable" or state.mode == "standalone" }
      -- A member that serves has proved the leader's port, and the leader logs an error for each probe.
      if state.mode ~= "leader" or not states[member.name].zxid then
        ports[#ports + 1] = { name = other.name, address = peer.address, port = peer.quorum_port,
          is_closed = state.mode ~= "leader" }
      end
    end
  end
  local function read(argv) return member.host:read(argv).stdout end
  local failures, cuts = links.failures(ports, read), {}
  -- A busy host or a slow name server can miss the limit once.
  if list.filter(failures, function(failure) return failure.text:find(NO_ANSWER, 1, true) end)[1] then
    failures = links.failures(ports, read)
  end
  for _, failure in ipairs(failures) do cuts[failure.name] = cuts[failure.name] or failure.text end
  return next(cuts) and cuts or nil
end

return links
