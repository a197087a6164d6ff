-- The Lua part of `zk`: functions that call functions of the script, and the health of an ensemble.
local native = ...

local declare = native.internal("declare")
local ensemble = native.internal("zk/ensemble")
local inventory = native.internal("zk/inventory")
local locking = native.internal("zk/locking")
local shapes = native.internal("shapes")

local hidden = native.hidden("zk")
local raw_error = error

local module = declare.module("zk", "ZooKeeper: nodes, watches, locks, the health of an ensemble")

module.exports.connect = inventory.connect(native.internal("zk/clients")(module.exports.connect))
module.exports.ask = inventory.ask(module.exports.ask)
native.internal("zk/subtrees")

-- Walks ---------------------------------------------------------------------------------------------------------------

module.record("WalkOptions", "Options for walking a tree", {
  { "prune", "function",
    "called as prune(node) for each node; true: skip the nodes below it" },
  { "data", "boolean", "read each node's data too", default = false },
  { "acl", "boolean", "read each node's access list too" },
  { "denied", "boolean", "continue after a node that may not be read. That node has `denied = true`, and its stat, data"
    .. " and children are unknown" },
  { "timeout", "duration", "timeout of each step", default = "60s" },
})

module.method("Client", { "walk",
  params = { { "path", "string", "the first node" }, { "options", "WalkOptions?", "data, pruning, timeout" } },
  returns = "function",
  returns_doc = "an iterator of nodes: path, depth (0 for the first), stat, and with their options `data` and `acl`."
    .. " `null` is true if the data is null, not only empty",
  waits = true,
  raises = { "zk.not_found", "zk.no_auth", "zk.timeout", "zk.unreachable", "zk.session_expired", "zk.auth_failed",
    "zk.server" },
  doc = "Visit a node and all nodes below it, depth first, children by name; in constant memory, with parallel"
    .. " requests",
  run = function(self, path, options)
    local extras = (options.acl or options.denied) and { acl = options.acl, denied = options.denied } or nil
    local walk = hidden.walk_begin(self, path, options.data, extras)
    local prune, step = options.prune, { timeout = options.timeout }
    return function()
      local node = hidden.walk_next(walk, step)
      if node and prune and prune(node) then hidden.walk_prune(walk) end
      return node
    end
  end,
})

-- Waiting for a node --------------------------------------------------------------------------------------------------

module.record("WaitNodeOptions", "How to wait for a node", {
  { "timeout", "duration", "time until wait.timeout is raised", default = "60s" },
  { "every", "duration", "also call the function at this interval when nothing changes", default = "10s" },
})

local function describe_node(change)
  if not change then return "nothing" end
  if not change.exists then return change.path .. " does not exist" end
  return change.path .. " has version " .. change.stat.version .. " and data " .. native.describe(change.data)
end

local function wait_timeout(path, options, seen, unasked)
  raw_error(native.new_error("wait.timeout", "waited " .. native.duration_text(options.timeout) .. " for "
    .. path .. "; last seen: " .. describe_node(seen)
    .. (unasked and ". The current state is unknown: " .. unasked.message or ""),
    { detail = { seen = seen }, cause = unasked }), 0)
end

--- The next change. nil: none in that time; also returns the error if no server answered.
local function next_change(changes, time)
  local ok, change = native.pcall(hidden.follow_next, changes, { timeout = time })
  if ok then return change end
  if not native.is_error(change) or change.code ~= "zk.timeout" then raw_error(change, 0) end
  return nil, not hidden.follow_fresh(changes) and change or nil
end

local NODE = shapes.new("Node", { "path", "data", "stat" })

local function node_of(change)
  if not change.exists then return nil end
  return shapes.set({ path = change.path, data = change.data, stat = change.stat }, NODE)
end

local function has_reached(reached, node)
  local done = reached(node)
  if type(done) == "boolean" then return done end
  raw_error(native.new_error("wait.not_boolean", "the function given to wait_node returned " .. type(done)
    .. ", not a boolean (a missing return?)"), 0)
end

module.method("Client", { "wait_node",
  params = {
    { "path", "string", "the node" },
    { "reached", "function", "called as reached(node), with nil if the node does not exist; true ends the wait" },
    { "options", "WaitNodeOptions?", "timeout and interval" },
  },
  returns = "any",
  returns_doc = "the node: path, data, stat; nil if it does not exist",
  waits = true,
  raises = { "wait.timeout", "wait.not_boolean", "zk.no_auth", "zk.unreachable", "zk.session_expired", "zk.auth_failed",
    "zk.server" },
  doc = "Wait until a function accepts the state of a node; it is called at the start and after each change",
  run = function(self, path, reached, options)
    local give_up = native.now() + options.timeout
    local changes = hidden.follow(self, path)
    local seen, unasked
    while true do
      local left = give_up - native.now()
      if left <= 0 then wait_timeout(path, options, seen, unasked) end
      local change
      change, unasked = next_change(changes, math.min(left, options.every))
      seen = change or seen
      -- Do not end the wait on a state that no server has confirmed.
      if not unasked and has_reached(reached, node_of(seen)) then return node_of(seen) end
    end
  end,
})

-- Locks ---------------------------------------------------------------------------------------------------------------

module.error("zk.lock_busy", "a lock was not free in time",
  "wait longer, or ask the holder in the message to release it")
module.error("zk.lock_lost", "a lock was lost while it was held or waited for",
  "its function was stopped in the middle; check the state of what it changed, then run it again")
module.error("zk.lock_left", "a lock could not be released",
  "delete the node in the message, or wait until the session expires")

module.record("LockOptions", "How to take a lock", {
  { "timeout", "duration", "how long to wait for the lock", default = "60s" },
  { "owner", "string", "the holder's name for others; default: user, host and process" },
  { "acl", "any", "permissions of the lock's nodes, like `acl` of `create`" },
})

module.method("Client", { "lock",
  params = {
    { "path", "string", "the lock's node; created if missing" },
    { "options", "LockOptions?", "timeout, owner and permissions" },
    { "fn", "function", "called as fn(lock) while the lock is held; lock.token is a text that increases with every"
      .. " holder" },
  },
  returns = "any",
  returns_doc = "the results of fn",
  waits = true,
  raises = { "zk.lock_busy", "zk.lock_lost", "zk.lock_left", "zk.timeout", "zk.not_found", "zk.no_auth",
    "zk.ephemeral_parent", "zk.invalid_acl", "zk.connection_lost", "zk.read_only", "zk.unreachable",
    "zk.session_expired", "zk.auth_failed", "zk.server" },
  doc = "Run a function under a lock, so that no other machine runs it. It pauses while no server answers, and stops"
    .. " when the "
    .. "lock is lost. Locks of other programs (kazoo, Curator) at the same node are not respected: use another node"
    .. " for "
    .. "them",
  run = function(self, path, options, fn)
    return locking.lock(hidden, self, path, options, fn)
  end,
})

-- The options stand before the function, so that they do not end up below a long block. They may be left out.
local client_methods = native.methods("zk", "Client")
local lock_with_options = client_methods.lock
function client_methods.lock(self, path, options, fn, ...)
  if type(options) == "function" and fn == nil then return lock_with_options(self, path, nil, options, ...) end
  return lock_with_options(self, path, options, fn, ...)
end

-- The ensemble --------------------------------------------------------------------------------------------------------

module.record("EnsembleServer", "One server of an ensemble", {
  { "server", "string", "host and port", required = true },
  { "mode", '"leader"|"follower"|"observer"|"standalone"|"read-only"|"not_serving"|"unreachable"',
    "not_serving: it runs without a quorum; unreachable: no answer", required = true },
  { "ok", "boolean", "its answer to ruok; nil: that command is not allowed" },
  { "version", "string", "its ZooKeeper version" },
  { "zxid", "string", "its last transaction" },
  { "connections", "integer", "number of connected clients" },
  { "outstanding", "integer", "number of unanswered requests" },
  { "latency", "number", "average time to answer, in milliseconds" },
  { "nodes", "integer", "number of nodes" },
  { "followers", "integer", "for a leader: number of synchronized followers" },
  { "survives_loss", "boolean", "true: the others keep a quorum without this one; nil: not known" },
  { "refused_words", "string[]", "commands that its 4lw.commands.whitelist does not allow" },
  { "error", "string", "why its state is unknown, or why it does not count" },
})
module.record("Ensemble", "The health of an ensemble", {
  { "servers", "EnsembleServer[]", "in the given order", required = true },
  { "leader", "string", "the leader; nil: none of the queried servers" },
  { "quorum", "boolean", "true: changes are possible; nil: not known, since too few servers were queried or answered" },
  { "voters", "integer", "number of voting servers by their configuration; if unknown, the number of queried ones",
    required = true },
  { "voters_known", "boolean", "false: no server reports the number of voters" },
  { "asked", "integer", "number of voters that were queried", required = true },
  { "serving", "integer", "number of serving voters, as observed or reported by the leader", required = true },
  { "problem", "string", "why the other fields may be uncertain" },
  { "zxid_spread", "integer", "transactions between the most and the least advanced server; nil if their epochs"
    .. " differ" },
})
module.record("EnsembleOptions", "How to query an ensemble", {
  { "via", "Host", "an SSH connection or a pod to tunnel through" },
  { "timeout", "duration", "timeout for each server", default = "10s" },
  { "connect_timeout", "duration", "timeout for each connection", default = "5s" },
  { "tls", "any", "true, or TLS options, as for `connect`" },
  { "sasl", "any", "a login as for `connect`. A session reads the voters if the command `conf` is not allowed" },
})

module.fn { "ensemble",
  params = {
    { "hosts", "any", "its servers: \"zk1:2181,zk2:2181\", \"@GROUP\", or a list, also of inventory hosts" },
    { "options", "EnsembleOptions?", "timeouts, jump host, TLS and login" },
  },
  returns = "Ensemble",
  waits = true,
  doc = "Query the health of all servers in parallel",
  run = function(hosts, options)
    return ensemble.look(hidden, module.exports, inventory.for_servers(hosts, options))
  end,
}

module.fn { "ensemble_text",
  params = { { "ensemble", "Ensemble", "the result of zk.ensemble" } },
  returns = "string",
  doc = "Format the health of an ensemble as a table",
  example = [[
local zk = require "zk"
print(zk.ensemble_text(zk.ensemble("127.0.0.1:1", { connect_timeout = "1s" })))]],
  run = ensemble.text,
}

return module.seal()
