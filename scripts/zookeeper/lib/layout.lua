-- What the configuration files say about an ensemble: ids, voters and directories. A server without a quorum reports
-- none of that, and ZooKeeper 3.4 never reports its members.
local data, list, ops = require "data", require "ops.list", require "ops"
local tables, text = require "ops.table", require "ops.text"

---@class zookeeper.MemberLayout
---@field error string?  why its files cannot be read; the other fields are then missing
---@field id string?
---@field is_voter boolean?
---@field roles string  the ids of all members, with their observers marked
---@field data_dir string
---@field log_dir string

---@class zookeeper.Layout
---@field members table<string, zookeeper.MemberLayout>
---@field voters integer
---@field problem string?  why no procedure can work with this ensemble

---@alias zookeeper.Config table<string, string>
---@alias zookeeper.Servers table<string, { address: string, is_voter: boolean }>  by id

local layout = {}

---@param content string
---@param config zookeeper.Config
---@return zookeeper.Config
local function parse(content, config)
  for _, entry in ipairs(data.edit_properties(content):list()) do config[entry.name] = text.trim(entry.value) end
  return config
end

---@param member zookeeper.Member
---@return zookeeper.Config
local function read_config(member)
  local config = parse(member.host:read_file(member.config), {})
  if config.dynamicConfigFile then parse(member.host:read_file(config.dynamicConfigFile), config) end
  return config
end

--- Parses lines such as "server.2=zk2:2888:3888:observer;2181".
---@param config zookeeper.Config
---@return zookeeper.Servers
local function servers_of(config)
  local servers = {}
  for name, value in pairs(config) do
    local id, peer = name:match("^server%.(%d+)$"), value:lower():match("^[^;]*")
    if id then
      servers[id] = { address = peer:match("^%[(.-)%]") or peer:match("^[^:]*"), is_voter = not peer:find(":observer") }
    end
  end
  return servers
end

---@param servers zookeeper.Servers
---@return string
local function roles(servers)
  local parts = list.map(tables.keys(servers),
    function(id) return id .. (servers[id].is_voter and "" or " (observer)") end)
  return parts[1] and table.concat(parts, ", ") or "none"
end

---@param member zookeeper.Member
---@param config zookeeper.Config
---@return zookeeper.MemberLayout
local function read_member(member, config)
  local own = { data_dir = config.dataDir or "", log_dir = config.dataLogDir or config.dataDir or "" }
  if not own.data_dir:find("^/") or not own.log_dir:find("^/") then
    return { error = "dataDir and dataLogDir of " .. member.config .. " must be absolute paths" }
  end
  own.data_dir, own.log_dir = own.data_dir:gsub("(.)/+$", "%1"), (own.log_dir:gsub("(.)/+$", "%1"))
  local myid = ops.try(function() return member.host:read_file(own.data_dir .. "/myid") end, { "ssh.not_found" })
  own.id = myid and myid:match("^%s*(%d+)%s*$") or member.given_id and tostring(member.given_id)
  local servers = servers_of(config)
  own.id = own.id or list.filter(tables.keys(servers), function(id)
    return servers[id].address == member.address:lower() or servers[id].address == member.name:lower()
  end)[1]
  own.roles = roles(servers)
  own.is_voter = next(servers) == nil or servers[own.id] ~= nil and servers[own.id].is_voter
  return own
end

--- Why the configuration of one member does not suit this library; nil: it does.
---@param member zookeeper.Member
---@param config zookeeper.Config
---@param own zookeeper.MemberLayout
---@return string?
local function unsupported(member, config, own)
  local servers = servers_of(config)
  for name in pairs(config) do
    if name:find("^group%.") or name:find("^weight%.") then
      return "its servers vote in groups or with weights, which this library does not support"
    end
  end
  local has_plain_port = config.clientPort or (config["server." .. (own.id or "")] or ""):find(";")
  if config.secureClientPort and (not has_plain_port or tonumber(config.secureClientPort) == tonumber(member.port)) then
    return ("it requires TLS on port %s, and opshost sends four-letter commands without TLS. Give it a clientPort too,"
      .. " and name that in settings.zookeeper.port"):format(config.secureClientPort)
  end
  if next(servers) and not own.id then
    return ("%s/myid is missing, and no server.N line has its address. Set the host variable zookeeper_id"):format(
      own.data_dir)
  end
  if next(servers) and not servers[own.id] then return ("its id %s has no server.N line"):format(own.id) end
  local running = servers_of(parse(member:ask("conf") or "", {}))
  if next(running) and roles(running) ~= roles(servers) then
    return ("it runs with the servers %s, but its file has %s. Finish or revert that change of membership first")
      :format(roles(running), roles(servers))
  end
end

--- Why the members are not exactly one ensemble; nil: they are.
---@param group zookeeper.Group
---@param members table<string, zookeeper.MemberLayout>
---@param configs table<string, zookeeper.Config>
---@return string?
local function mismatch(group, members, configs)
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
  local count = math.max(#tables.keys(first), 1)
  if count == #group.members then return nil end
  return ("the ensemble has %d members, but --servers names %d. Name all of them, also observers"):format(count,
    #group.members)
end

---@param group zookeeper.Group
---@return zookeeper.Layout
---@return table<string, zookeeper.Config>  by member; they may contain passwords
function layout.read(group)
  local members, configs, problems = {}, {}, {}
  ops.each(group.members, {}, function(member)
    local own, failure = ops.try(function()
      local config = read_config(member)
      local read = read_member(member, config)
      if not read.error then configs[member.name], problems[member.name] = config, unsupported(member, config, read) end
      return read
    end, { "ssh.*", "data.*" })
    members[member.name] = own or { error = failure.message }
  end)
  local first, bad = tables.keys(configs)[1], tables.keys(problems)[1]
  if not first then
    return { members = members, voters = #group.members, problem = ("no member's configuration can be read: %s. Check"
      .. " ssh, and settings.zookeeper.config"):format(members[group.members[1].name].error) }, configs
  end
  local servers = servers_of(configs[first])
  local voters = #list.filter(tables.keys(servers), function(id) return servers[id].is_voter end)
  return { members = members, voters = math.max(voters, 1),
    problem = bad and bad .. ": " .. problems[bad] or mismatch(group, members, configs) }, configs
end

---@param group zookeeper.Group
---@param read zookeeper.Layout
function layout.apply(group, read)
  group.voters = read.voters
  for _, member in ipairs(group.members) do member.layout = read.members[member.name] end
end

--- How the membership differs from the recorded one, on which a resume or a rollback relies; nil: it does not.
---@param member zookeeper.Member
---@return string?
function layout.change_of(member)
  local now = roles(servers_of(read_config(member)))
  if now == member.layout.roles then return nil end
  return ("the run began with the servers %s, but %s now has %s"):format(member.layout.roles, member.name, now)
end

--- Reads the layout once in a run, and refuses an ensemble that the library cannot handle.
---@param ctx any
---@param group zookeeper.Group
---@return zookeeper.Group
function layout.require(ctx, group)
  layout.apply(group, ctx:fact("layout", function()
    local read = layout.read(group)
    return read.problem and ctx:refuse(read.problem) or read
  end))
  return group
end

return layout
