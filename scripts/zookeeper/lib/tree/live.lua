-- A session with the ensemble, and the nodes that it has now.
local ops, procedure = require "ops", require "ops.procedure"
local secret, zk = require "ops.secret", require "zk"
local group, layout = require "zookeeper.lib.group", require "zookeeper.lib.layout"
local identities, nodes = require "zookeeper.lib.tree.identities", require "zookeeper.lib.tree.nodes"
local param, times = procedure.param, require("zookeeper.library").settings.times

local live = {}

--- Adds the parameters that say how to reach the ensemble. They are no hosts of the run, because no member stops.
---@param params table
---@return table
function live.with_params(params)
  params.servers = param.string { default = "@zookeeper", doc = "all members, also observers" }
  params.connect = param.string { optional = true, doc = "HOST:PORT,... or @GROUP in place of --servers; needs no ssh" }
  params.user = param.string { optional = true, doc = "a login of the scheme digest, for nodes with an ACL" }
  params.password = param.string { default = "env:ZOOKEEPER_PASSWORD",
    doc = "where its password is: env:NAME, file:PATH or command:PROGRAM" }
  params.max_request = param.size { default = "1048575B", doc = "jute.maxbuffer of the servers" }
  return params
end

--- Returns a function that gives the session, which is opened on first use. It has seen all acknowledged writes.
---@param ctx ops.procedure.Context
---@param p table  with the parameters of live.with_params
---@return fun(): any session
---@return fun(): zookeeper.Identities  those of that session
---@return zookeeper.Group?  nil: with --connect
function live.session(ctx, p)
  local ensemble = not p.connect and layout.require(ctx, group.open(ctx:fact("members", function()
    local names = {}
    for i, member in ipairs(group.of_arguments({ "--servers", p.servers }).members) do names[i] = member.name end
    return names
  end)), { controls = {} })
  local auth, client = p.user and { user = p.user, password = secret.from(p.password) }, nil
  ---@param hosts any
  ---@param via any
  ---@param member zookeeper.Member?
  ---@return any client
  local function open(hosts, via, member)
    local opened = zk.connect { hosts = hosts, via = via, auth = auth, max_request = p.max_request,
      connect_timeout = times.query, session_timeout = "30s", tls = member and member:tls(),
      sasl = member and member:sasl() }
    -- A follower can lag. Without the sync, an export or a comparison could miss acknowledged writes.
    opened:sync("/")
    return opened
  end
  local reached, own
  local function session()
    if client or not ensemble then
      client = client or open(p.connect)
      return client
    end
    local problems = {}
    for _, member in ipairs(ensemble.members) do
      local failure
      client, failure = member:reach(function(endpoint, via) return open(endpoint, via, member) end)
      reached = member
      if client then break end
      problems[#problems + 1] = member.name .. ": " .. failure.message
    end
    return client or ctx:refuse(("no member accepts a session. See `%s`"):format(ensemble:command("status")),
      table.concat(problems, "; "))
  end
  return session, function()
    session()
    own = own or reached and identities.of_variables(reached.vars, reached:tls() ~= nil)
      or identities.of_connect(p.connect)
    return own
  end, ensemble or nil
end

--- The login as an ACL names it: the user, and the SHA-1 of user and password in Base64. An ACL from before a change
--- of the password has the same user, and does not admit the login.
---@param p table  with the parameters of live.with_params
---@return string?
function live.login_id(p)
  if not p.user then return nil end
  local login = secret.format("%s:%s", p.user, secret.from(p.password))
  return p.user .. ":" .. require("ops.text").checksum(login, { algorithm = "sha1", encoding = "base64" })
end

--- The node `top` and all below it, parents first. Empty if it does not exist.
---@param client any
---@param top string
---@return zookeeper.Node[]
function live.read(client, top)
  local list = {}
  local function prune(node) return node.path == "/zookeeper" end
  ops.try(function()
    for node in client:walk(top, { data = true, acl = true, denied = true, prune = top == "/" and prune or nil }) do
      if not prune(node) then
        list[#list + 1] = node.denied and { path = node.path, is_denied = true }
          or { path = node.path, data = not node.null and node.data, acl = nodes.acl_text(node.acl),
            version = node.stat.version, acl_version = node.stat.acl_version, is_ephemeral = node.stat.ephemeral or nil,
            next_number = (node.stat.children_version + node.stat.children_count) / 2 }
      end
    end
  end, { "zk.not_found" })
  return list
end

---@param client any
---@param top string
---@return table<string, zookeeper.Node>
function live.by_path(client, top)
  local found = {}
  for _, node in ipairs(live.read(client, top)) do found[node.path] = node end
  return found
end

return live
