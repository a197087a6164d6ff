-- Every change on an ensemble that is broken already: it reaches its result, or raises and loses nothing.
-- opshost: any version
local machine = require "local"
local ops = require "ops"
local support = require "bindings.zk.lab.support"
local t = require "testing"
local test = t.test

local SERVERS = { "zk1", "zk2", "zk3" }

local function each_server(verb)
  for _, server in ipairs(SERVERS) do support.lab(verb, server) end
end

local function data_of(id)
  return machine.read_file(os.getenv("LAB_ZK_CONF_" .. id)):match("dataDir=([^\n]+)") .. "/version-2"
end

--- Copies the data of all servers. Returns a function that restarts them with that copy.
local function back_up()
  local folder = machine.temp()
  each_server "freeze"
  for id = 1, 3 do machine.run { "cp", "-a", data_of(id), folder .. "/" .. id } end
  each_server "thaw"
  return function()
    each_server "kill"
    for id = 1, 3 do
      machine.run { "rm", "-r", data_of(id) }
      machine.run { "cp", "-a", folder .. "/" .. id, data_of(id) }
    end
    -- Each start returns when its server serves, which needs a second one.
    ops.each(SERVERS, { parallel = 3 }, function(server) support.lab("start", server) end)
  end
end

--- Each gets a client and its own node, which has the data "old" and the child "child".
local CHANGES = {
  set = function(z, node) z:set(node, "new") end,
  set_acl = function(z, node) z:set_acl(node, { { permissions = "rcd" } }) end,
  create = function(z, node) z:create(node .. "/new") end,
  ensure_path = function(z, node) z:ensure_path(node .. "/new/below") end,
  delete = function(z, node) z:delete(node, { recursive = true }) end,
  transaction = function(z, node)
    z:transaction { { op = "set", path = node, data = "new" }, { op = "delete", path = node .. "/child" } }
  end,
  lock = function(z, node) z:lock(node .. "/new", { timeout = "20s" }, function() z:set(node, "new") end) end,
}
local BEFORE = "old cdrwa child"
local AFTER = { set = "new cdrwa child", set_acl = "old cdr child", create = "old cdrwa child,new",
  ensure_path = "old cdrwa child,new", delete = "gone", transaction = "new cdrwa ", lock = "new cdrwa child,new" }

local function prepare(z, root)
  for name in pairs(CHANGES) do
    z:create(root .. "/" .. name, "old", { makepath = true })
    z:create(root .. "/" .. name .. "/child")
  end
end

--- The nodes of all changes, as a new session sees them.
local function states(root)
  local z, found = support.connect(), {}
  z:sync()
  for name in pairs(CHANGES) do
    local path = root .. "/" .. name
    local node = z:find_node(path)
    found[name] = node and ("%s %s %s"):format(node.data, z:acl(path)[1].permissions,
      table.concat(z:children(path), ",")) or "gone"
  end
  z:close()
  return found
end

local function for_all(value)
  local all = {}
  for name in pairs(CHANGES) do all[name] = value end
  return all
end

--- A connected client for each change, with a session that is newer than any backup so far.
local function clients_for_all(root)
  local clients = {}
  for name in pairs(CHANGES) do
    clients[name] = support.connect { session_timeout = "40s" }
    clients[name]:sync(root)
  end
  return clients
end

--- Runs all changes at once, each again after a lost session. Returns "ok" or the error code for each.
local function change_all(clients, root, limit)
  local outcomes = {}
  ops.group(function(group)
    for name, change in pairs(CHANGES) do
      group:spawn(function()
        local function attempt()
          return pcall(ops.deadline, limit, function() change(clients[name], root .. "/" .. name) end)
        end
        local ok, failure = attempt()
        if not ok and failure.code == "zk.session_expired" and not failure.maybe_applied then
          ok, failure = attempt()
        end
        outcomes[name] = ok and "ok" or failure.code .. (failure.maybe_applied and ", maybe applied" or "")
      end)
    end
  end)
  return outcomes
end

local function close_all(clients)
  for _, client in pairs(clients) do client:close() end
end

test("without a quorum every change raises, is not sent later, and works when the quorum is back", function()
  support.with_root({ session_timeout = "40s" }, function(z, root)
    prepare(z, root)
    z:create(root .. "/mine", "", { ephemeral = true })
    local id, clients = z:session().id, clients_for_all(root)
    support.lab("kill", "zk1")
    support.lab("kill", "zk2")
    support.wait_nobody_serves()
    for _, client in pairs(clients) do support.wait_state(client, "suspended") end
    t.equal(change_all(clients, root, "3s"), for_all "deadline.exceeded")
    support.lab("start", "zk1")
    for _, client in pairs(clients) do client:sync() end
    t.equal(states(root), for_all(BEFORE))
    t.equal(change_all(clients, root, "30s"), for_all "ok")
    t.equal(states(root), AFTER)
    t.equal({ z:get(root .. "/mine").stat.owner_session, z:session().id }, { id, id })
    close_all(clients)
    support.lab("start", "zk2")
  end)
end)

test("after a restore every change works, a watch reports the older data, and a lock is lost", function()
  support.with_root({ session_timeout = "40s" }, function(z, root)
    prepare(z, root)
    z:create(root .. "/watched", "old")
    local restore = back_up()
    z:set(root .. "/watched", "newer")
    local changes = z:watch(root .. "/watched")
    t.equal(changes().data, "newer")
    local clients = clients_for_all(root)
    ops.group(function(group)
      group:spawn(function()
        t.raises("zk.lock_lost", nil, function() z:lock(root .. "/held", function() ops.sleep "1m" end) end)
      end)
      group:spawn(function()
        ops.wait_until(function() return #z:contenders(root .. "/held") == 1 end, { every = "20ms" })
        restore()
      end)
    end)
    t.equal(change_all(clients, root, "30s"), for_all "ok")
    t.equal(states(root), AFTER)
    local change = changes()
    t.equal({ change.data, change.missed }, { "old", true })
    close_all(clients)
  end)
end)

test("after a rebuild with empty data, whose servers refuse the old sessions, every change works", function()
  support.mended(function()
    local z = support.connect()
    prepare(z, "/before")
    for _ = 1, 100 do z:set("/before", "") end
    local clients = clients_for_all("/before")
    local changes = z:watch("/before")
    changes()
    support.lab("mend")  -- restarts the three ZooKeeper servers with empty data directories
    t.raises("zk.session_expired", nil, changes)
    prepare(z, "/after")
    t.equal(change_all(clients, "/after", "30s"), for_all "ok")
    t.equal(states("/after"), AFTER)
    close_all(clients)
    z:delete("/after", { recursive = true })
    z:close()
  end)
end)

test("a session follows a name to its new address", function()
  local hosts = machine.read_file "/etc/hosts"
  -- The lab's own copy is a mount point, which write_file refuses.
  local function write_hosts(more) machine.run({ "tee", "/etc/hosts" }, { stdin = hosts .. more }) end
  local ok, failure = pcall(support.with_root, {}, function(_, root)
    support.with_proxy(function(_, tell)
      write_hosts "127.0.0.77 zk.lab.test\n"
      local z = support.connect { hosts = "zk.lab.test:" .. support.ports[1], session_timeout = "40s" }
      z:sync(root)
      z:create(root .. "/mine", "", { ephemeral = true })
      local id = z:session().id
      tell "refuse"
      write_hosts "127.0.0.1 zk.lab.test\n"
      t.equal(z:get(root .. "/mine").stat.owner_session, id)
      t.equal(z:session().server, "127.0.0.1:" .. support.ports[1])
      z:close()
    end, "127.0.0.77")
  end)
  write_hosts ""
  if not ok then error(failure, 0) end
end)

test("a transaction refuses a field that its step would ignore", function()
  support.with_root({}, function(z, root)
    z:create(root .. "/a", "1")
    t.raises("usage.argument", ('step 2 of the transaction: `data` has no effect on a check of "%s/a"; read the node, '
      .. "and require its `version`"):format(root), function()
      z:transaction { { op = "set", path = root, data = "x" }, { op = "check", path = root .. "/a", data = "2" } }
    end)
    for _, step in ipairs { { op = "delete", data = "2" }, { op = "set", acl = "read" },
      { op = "set", ephemeral = true }, { op = "set", sequential = true }, { op = "create", version = 3 },
      { op = "delete", acl = "read" } } do
      step.path = root .. "/a"
      t.raises("usage.argument", nil, function() z:transaction { step } end)
    end
    t.equal({ z:get(root).data, z:get(root .. "/a").data }, { "", "1" })
  end)
end)
