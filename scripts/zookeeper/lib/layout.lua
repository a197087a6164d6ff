-- What the configuration files say about an ensemble: ids, voters and directories. A server without a quorum reports
-- none of that, and ZooKeeper 3.4 never reports its members.
local list, ops, tables = require "ops.list", require "ops", require "ops.table"
local configuration, running = require "zookeeper.lib.configuration", require "zookeeper.lib.running"
local links = require "shared.lib.zookeeper_links"
local server_text = require "shared.lib.server.text"
local roles, servers_of = configuration.roles, configuration.servers

--- Paths are those of the host, also for a container.
---@class zookeeper.MemberLayout
---@field error string?  why its files cannot be read; the other fields, except for the ports and TLS, are then missing
---@field id string?
---@field is_voter boolean?
---@field roles string  the ids of all members, with their observers marked
---@field data_dir string
---@field log_dir string
---@field is_unreachable boolean?  with `error`: ssh has failed, not the files
---@field port integer?  the client port on the host
---@field own_port integer?  the same as the server sees it
---@field has_tls boolean?  opshost uses TLS on that port: the inventory asks for it, or the server has no other port
---@field plain_ports integer[]?  the client port that is not used because of TLS, on the host and as the server sees it
---@field quorum_port integer?  as the server sees it
---@field peers table<string, zookeeper.Peer>?  its server.N lines
---@field directories string[]?  dataDir and dataLogDir, as the server sees them
---@field needs_tunnel boolean?  the host's address with `port` does not lead to this server
---@field config string?  zoo.cfg
---@field config_problem string?  why an edit of that file would have no effect
---@field control_problem string?  why the settings would not start and stop this server
---@field mismatch string?  how the running server differs from zoo.cfg in its port, directories or members

---@class zookeeper.Layout
---@field members table<string, zookeeper.MemberLayout>
---@field voters integer
---@field problem string?  why no procedure can work with this ensemble
---@field has_conflict boolean?  that problem is a contradiction between the members, which no setting of opshost causes

local layout = {}

---@param member zookeeper.Member
---@param config zookeeper.Config
---@param data_dir string
---@return string?
local function id_of(member, config, data_dir)
  local myid = ops.try(function() return member.host:read_file(data_dir .. "/myid") end, { "ssh.not_found" })
  local servers = servers_of(config)
  return myid and myid:match("^%s*(%d+)%s*$") or member.given_id and tostring(member.given_id)
    or list.filter(tables.keys(servers), function(id)
      local address = servers[id].address
      return address == member.address:lower() or address == member.name:lower()
    end)[1]
    -- No other member could reach this address, so the line is the member's own.
    or list.filter(tables.keys(servers), function(id) return servers[id].address == "0.0.0.0" end)[1]
end

--- Replaces the paths of a container with those of its host.
---@param container shared.Container
---@param facts shared.ContainerFacts
---@param own zookeeper.MemberLayout
---@return string? problem
local function use_host_paths(container, facts, own)
  for _, field in ipairs { "data_dir", "log_dir" } do
    local path, problem = container:host_path(facts, own[field])
    if not path then return problem .. ". Keep the data in a local volume or a bind mount" end
    -- On the host, opshost would read and move the directory that this mount hides, and not the data.
    if container:host_path(facts, own[field] .. "/version-2") ~= path .. "/version-2" then
      return ("%s/version-2 of %s is a mount of its own. Mount its parent instead"):format(own[field], container.name)
    end
    own[field] = path
  end
  local path, problem = container:host_path(facts, own.config)
  own.config, own.config_problem = path, problem and problem .. ". Mount it, or change the container's settings"
end

---@param member zookeeper.Member
---@param config zookeeper.Config
---@param facts shared.ContainerFacts?
---@return zookeeper.MemberLayout
local function read_member(member, config, facts)
  local own, servers = { config = member.config }, servers_of(config)
  own.data_dir, own.log_dir = configuration.directories(config)
  own.directories, own.peers = { own.data_dir, own.log_dir }, links.peers(config)
  -- A relative path depends on the server's working directory, so opshost would read and move the wrong files.
  if not own.data_dir:find("^/") or not own.log_dir:find("^/") then
    return { error = "dataDir and dataLogDir of " .. member.config .. " must be absolute paths" }
  end
  local problem = facts and use_host_paths(member.container, facts, own)
  if problem then return { error = problem } end
  own.id, own.roles = id_of(member, config, own.data_dir), roles(servers)
  own.is_voter = next(servers) == nil or servers[own.id] ~= nil and servers[own.id].is_voter
  local port = configuration.client_port(config, own.id)
  local secure = tonumber(config.secureClientPort or "")
  own.has_tls = member:wants_tls() or secure and (not port or port == secure) or nil
  own.own_port = own.has_tls and secure or port or member.own_port
  if port and port ~= own.own_port then
    own.plain_ports = { facts and member.container.published(facts, port, member.address) or port, port }
  end
  own.quorum_port = configuration.quorum_port(config, own.id)
  local published = facts and member.container.published(facts, own.own_port, member.address)
  own.port, own.needs_tunnel = published or own.own_port, facts and not published or nil
  return own
end

--- Why the configuration of one member does not suit this library; nil: it does.
---@param config zookeeper.Config
---@param own zookeeper.MemberLayout
---@return string?
local function unsupported(config, own)
  local servers = servers_of(config)
  for name in pairs(config) do
    -- The rules count a simple majority, so they could allow a stop that loses such a quorum.
    if name:find("^group%.") or name:find("^weight%.") then
      return "its servers vote in groups or with weights, which this library does not support"
    end
  end
  if next(servers) and not own.id then
    return ("%s/myid is missing, and no server.N line has its address. Set the host variable zookeeper_id"):format(
      own.data_dir)
  end
  if next(servers) and not servers[own.id] then return ("its id %s has no server.N line"):format(own.id) end
end

--- Why TLS keeps opshost from a member. A procedure could stop that member, and would never see it return.
---@param member zookeeper.Member
---@param config zookeeper.Config
---@return string?
local function tls_problem(member, config)
  if not member.layout.has_tls then return nil end
  if not config.secureClientPort and (config["client.portUnification"] or ""):lower() ~= "true" then
    return ("the inventory asks for TLS, but %s has no secureClientPort. Add one, or set the host variable "
      .. "zk_tls=False"):format(member.config)
  end
  local _, failure = member:ask("srvr")
  if not failure or failure.code ~= "zk.tls" then return nil end
  local is_expired = (failure.detail or {}).problem == "expired" or failure.message:find("certificate has expired")
  return ("it requires TLS on port %d, and %s. %s"):format(member.own_port, failure.message, is_expired
    and "To replace the server's expired certificate, set the host variable zk_tls_verify=False for that restart"
    or "Check the host variables zk_ca_file, zk_cert_file, zk_key_file and zk_server_name")
end

--- How the members contradict each other about their ensemble; nil: they agree.
---@param members table<string, zookeeper.MemberLayout>
---@param configs table<string, zookeeper.Config>
---@return string?
local function conflict_of(members, configs)
  local names, owners, addresses = tables.keys(configs), {}, {}
  local first = servers_of(configs[names[1]])
  for _, name in ipairs(names) do
    local servers, id = servers_of(configs[name]), members[name].id or ""
    if roles(servers) ~= roles(first) then
      return ("%s has the servers %s, but %s has %s. Make their server.N lines equal"):format(names[1], roles(first),
        name, roles(servers))
    end
    if owners[id] and next(servers) then return ("%s and %s both have the id %s"):format(owners[id], name, id) end
    owners[id] = name
    for _, other in ipairs(tables.keys(servers)) do
      -- A member's own line often has 0.0.0.0.
      local known = other ~= id and addresses[other]
      if known and known.address ~= servers[other].address then
        return ("server.%s is %s on %s, but %s on %s. Name the members of one ensemble, with equal server.N lines")
          :format(other, known.address, known.name, servers[other].address, name)
      end
      if other ~= id then addresses[other] = { address = servers[other].address, name = name } end
    end
  end
end

--- A member that is not named could have the newest data, and recover and restore would neither stop nor fence it.
---@param group zookeeper.Group
---@param servers table<string, table>  the server.N lines
---@return string?
local function wrong_count(group, servers)
  local count = math.max(#tables.keys(servers), 1)
  if count == #group.members then return nil end
  return ("the ensemble has %d members, but --servers names %d. Name all of them, also observers"):format(count,
    #group.members)
end

--- A member that cannot be read probably has the port of the others. The default could be that of another ensemble.
---@param group zookeeper.Group
---@param members table<string, zookeeper.MemberLayout>
---@param known zookeeper.MemberLayout
local function guess_ports(group, members, known)
  for _, member in ipairs(group.members) do
    local own = members[member.name]
    local given = member.given_port
    if own.error and (not given or given == known.port or list.contains(known.plain_ports or {}, given)) then
      own.port, own.own_port, own.has_tls = known.port, known.own_port, known.has_tls or own.has_tls
    end
  end
end

--- Reads all members, and compares each with its running server. It does not raise for a member that cannot be read.
---@param group zookeeper.Group
---@return zookeeper.Layout
---@return table<string, zookeeper.Config>  by member; they may contain passwords
function layout.read(group)
  local members, configs, problems = {}, {}, {}
  ops.each(group.members, {}, function(member)
    local own, failure = ops.try(function()
      local facts = member.container and member.container:inspect()
      local config = configuration.read(member, member.config)
      local read = read_member(member, config, facts)
      if read.error then return read end
      member:use(read)
      local problem = unsupported(config, read) or tls_problem(member, config)
      if not problem then running.compare(member, config, facts) end
      configs[member.name], problems[member.name] = config, read.mismatch or problem
      return read
    end, { "ssh.*", "data.*" })
    members[member.name] = own or { error = server_text.message(failure.message),
      is_unreachable = list.contains({ "ssh.unreachable", "ssh.timeout", "ssh.lost" }, failure.code) or nil }
    if members[member.name].error then members[member.name].has_tls = member:wants_tls() or nil end
  end)
  local first, bad = tables.keys(configs)[1], tables.keys(problems)[1]
  if not first then
    return { members = members, voters = #group.members, problem = ("no member's configuration can be read: %s. Check"
      .. " ssh, and settings.zookeeper.config"):format(members[group.members[1].name].error) }, configs
  end
  guess_ports(group, members, members[first])
  local servers = servers_of(configs[first])
  local voters = #list.filter(tables.keys(servers), function(id) return servers[id].is_voter end)
  local conflict = not bad and conflict_of(members, configs)
  return { members = members, voters = math.max(voters, 1), has_conflict = conflict and true or nil,
    problem = bad and bad .. ": " .. problems[bad] or conflict or wrong_count(group, servers) }, configs
end

---@param group zookeeper.Group
---@param read zookeeper.Layout
function layout.apply(group, read)
  group.voters = read.voters
  for _, member in ipairs(group.members) do member:use(read.members[member.name]) end
end

--- How the membership or the data directories differ from the recorded ones, on which a resume or a rollback relies;
--- nil: they do not.
---@param member zookeeper.Member
---@param reads_mounts boolean?  of a container too
---@return string?
function layout.change_of(member, reads_mounts)
  local own, config = member.layout, configuration.read(member, member.config)
  local now = roles(servers_of(config))
  if now ~= own.roles then
    return ("the run began with the servers %s, but %s now has %s"):format(own.roles, member.name, now)
  end
  local before, after = { own.data_dir, own.log_dir }, { configuration.directories(config) }
  if member.container and reads_mounts then
    local read = read_member(member, config, member.container:inspect())
    if read.error then return member.name .. ": " .. read.error end
    after = { read.data_dir, read.log_dir }
  elseif member.container then
    before = assert(own.directories)
  end
  for i, name in ipairs { "dataDir", "dataLogDir" } do
    if before[i] ~= after[i] then
      return ("the run began with the %s %s, but %s now has %s"):format(name, before[i], member.name, after[i])
    end
  end
end

--- Reads the layout once in a run. Refuses an ensemble that the library cannot handle, and settings that do not match
--- its servers: the guard would protect one ensemble while the steps change another.
---@param ctx ops.procedure.Context
---@param group zookeeper.Group
---@param needs { controls: string[]?, edits: boolean? }?  the members that the run starts or stops (default: all), and
--- whether it edits their zoo.cfg
---@return zookeeper.Group
function layout.require(ctx, group, needs)
  needs = needs or {}
  layout.apply(group, ctx:fact("layout", function()
    local read = layout.read(group)
    if read.problem then ctx:refuse(read.problem) end
    for _, name in ipairs(needs.controls or tables.keys(read.members)) do
      local own = read.members[name] or {}
      local problem = own.control_problem or needs.edits and own.config_problem
      if problem then ctx:refuse(name .. ": " .. problem) end
    end
    return read
  end))
  return group
end

return layout
