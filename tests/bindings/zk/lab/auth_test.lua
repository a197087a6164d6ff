-- Logins of scripts, with secrets, and what access lists let them do.
local machine = require "local"
local secret = require "ops.secret"
local support = require "bindings.zk.lab.support"
local t = require "testing"
local test = t.test

local function login(user, password)
  local file = machine.temp() .. "/password"
  machine.write_file(file, password .. "\n", { mode = "0600" })
  return { user = user, password = secret.file(file) }
end

--- As the servers keep a login: "user:base64(sha1(user:password))".
local function digest_of(user, password)
  local made = machine.run({ "bash", "-c", [[ printf %s "$1" | openssl dgst -sha1 -binary | base64 ]], "digest",
    user .. ":" .. password })
  return user .. ":" .. made.stdout:match("%S+")
end

test("a script logs in with a secret, and is logged in again after a broken connection", function()
  support.with_root({}, function(plain, root)
    support.with_proxy(function(hosts, tell)
      local z = support.connect({ hosts = hosts, session_timeout = "20s", auth = login("operator", "tiger-lily") })
      z:create(root .. "/mine", "hidden", { acl = "creator" })
      local id = z:session().id
      t.equal(z:acl(root .. "/mine"),
        { { scheme = "digest", id = digest_of("operator", "tiger-lily"), permissions = "cdrwa" } })
      plain:sync(root)
      t.raises("zk.no_auth", 'the access list of "' .. root .. '/mine" does not let us get', function()
        plain:get(root .. "/mine")
      end)
      tell "refuse"
      support.wait_state(z, "suspended")
      tell "pass"
      t.equal({ z:get(root .. "/mine").data, z:session().id }, { "hidden", id })
      z:delete(root .. "/mine")
      z:close()
    end)
  end)
end)

test("a new node below a protected one gets its access list", function()
  support.with_root({}, function(plain, root)
    local z = support.connect({ auth = login("operator", "tiger-lily") })
    local top = root .. "/mine"
    z:sync(root)
    z:create(top, "", { acl = { { scheme = "auth", id = "" },
      { scheme = "digest", id = digest_of("reader", "water-lily"), permissions = "r" } } })
    local expected = z:acl(top)
    z:create(top .. "/a", "hidden")
    z:create(top .. "/b/c", "", { makepath = true })
    z:ensure_path(top .. "/d/e")
    z:transaction { { op = "create", path = top .. "/f" }, { op = "create", path = top .. "/f/g" } }
    z:lock(top .. "/lock", function(lock) t.equal(z:acl(lock.node), expected) end)
    local numbered = z:create(top .. "/", "", { sequential = true }):sub(#top + 2)
    for _, name in ipairs { "a", "b", "b/c", "d", "d/e", "f", "f/g", "lock", numbered } do
      t.equal({ name, z:acl(top .. "/" .. name) }, { name, expected })
    end
    plain:sync(root)
    t.raises("zk.no_auth", nil, function() plain:get(top .. "/a") end)
    local readable = { { scheme = "auth", id = "" }, { permissions = "r" } }
    z:transaction { { op = "create", path = top .. "/public", acl = readable },
      { op = "create", path = top .. "/public/a" } }
    z:create(top .. "/public/b")
    t.equal({ z:acl(top .. "/public/a"), z:acl(top .. "/public/b") },
      { z:acl(top .. "/public"), z:acl(top .. "/public") })
    z:create(top .. "/inbox", "", { acl = { { scheme = "auth", id = "" }, { permissions = "cr" } } })
    plain:sync(root)
    t.equal(plain:acl(plain:create(top .. "/inbox/a")), plain:acl(root))
    z:delete(top, { recursive = true })
    z:close()
  end)
end)

test("an access list that the servers hide is not copied", function()
  if support.version() < 305 then return end -- ZooKeeper 3.4 shows it to everybody
  support.with_root({}, function(_, root)
    local admin = support.connect({ auth = login("operator", "tiger-lily") })
    local z = support.connect({ auth = login("writer", "water-lily") })
    admin:sync(root)
    for _, permissions in ipairs { "cdrw", "c" } do
      local top = root .. "/" .. permissions
      admin:create(top, "", { acl = { { scheme = "auth", id = "" },
        { scheme = "digest", id = digest_of("writer", "water-lily"), permissions = permissions } } })
      admin:create(top .. "/old")
      z:sync(root)
      t.raises("usage.argument", ('"%s/a" cannot get the access list of "%s", which the servers show only to a login '
        .. 'with its admin permission; use such a login, or give `acl`: "creator", a list of entries, or "open"')
        :format(top, top), function() z:create(top .. "/a") end)
      t.raises("usage.argument", nil, function() z:ensure_path(top .. "/a/b") end)
      t.raises("usage.argument", nil, function() z:transaction { { op = "create", path = top .. "/a" } } end)
      z:ensure_path(top .. "/old")
      t.raises("zk.exists", nil, function() z:create(top .. "/old") end)
      z:create(top .. "/own", "", { acl = "open" })
      admin:sync(root)
      t.equal(admin:children(top), { "old", "own" })
      admin:delete(top, { recursive = true })
    end
    admin:close()
    z:close()
  end)
end)

test("access lists by digest and by address", function()
  support.with_root({}, function(plain, root)
    -- ZooKeeper 3.4 takes single addresses alone.
    local others, us = "10.99.0.0/16", "127.0.0.0/8"
    if support.version() < 305 then
      t.raises("zk.invalid_acl", support.invalid_acl(root .. "/for-us"), function()
        plain:create(root .. "/for-us", "2", { acl = { { scheme = "ip", id = us, permissions = "r" } } })
      end)
      others, us = "10.99.0.1", "127.0.0.1"
    end
    plain:create(root .. "/for-operator", "1", { acl = {
      { scheme = "digest", id = digest_of("operator", "tiger-lily"), permissions = "r" },
      { scheme = "ip", id = others, permissions = "rwcda" },
    } })
    plain:create(root .. "/for-us", "2", { acl = { { scheme = "ip", id = us, permissions = "r" } } })
    t.raises("zk.no_auth", nil, function() plain:get(root .. "/for-operator") end)
    t.equal(plain:get(root .. "/for-us").data, "2")
    t.raises("zk.no_auth", '<*>"' .. root .. '/for-us"<*> set', function()
      plain:set(root .. "/for-us", "3")
    end)
    local right = support.connect({ auth = login("operator", "tiger-lily") })
    right:sync(root)
    t.equal(right:get(root .. "/for-operator").data, "1")
    t.raises("zk.no_auth", nil, function() right:set(root .. "/for-operator", "3") end)
    local wrong = support.connect({ auth = login("operator", "water-lily") })
    wrong:sync(root)
    t.raises("zk.no_auth", nil, function() wrong:get(root .. "/for-operator") end)
    -- Its list is of no matter for that: the one of the node above is.
    right:delete(root .. "/for-operator")
    right:close()
    wrong:close()
  end)
end)

test("a lock's nodes have the access list that its options give", function()
  support.with_root({}, function(plain, root)
    local z = support.connect({ auth = login("operator", "tiger-lily") })
    z:lock(root .. "/lock", { acl = "creator" }, function(lock)
      t.equal({ z:acl(lock.node)[1].scheme, z:acl(root .. "/lock")[1].scheme }, { "digest", "digest" })
      plain:sync(root)
      t.raises("zk.no_auth", nil, function() plain:delete(lock.node) end)
    end)
    z:delete(root .. "/lock")
    z:close()
  end)
end)
