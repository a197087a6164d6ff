-- Watches and large answers over a slow link, and with the middle hop restarted.
local relay = require "support.relay"
local support = require "bindings.zk.lab.support"
local t = require "testing"

local LARGE = relay.numbers(80000)

--- fn(z, link, direct, root): `z` is behind the relay.
local function test(name, fn)
  t.test(name, function()
    support.with_root({}, function(direct, root)
      relay.to("127.0.0.1:" .. support.ports[1], function(link)
        local z = support.connect { hosts = "127.0.0.1:" .. link.port, session_timeout = "30s" }
        fn(z, link, direct, root)
        z:close()
      end)
    end)
  end)
end

test("a watch reports what has changed during a restart", function(z, link, direct, root)
  local data, children = z:watch(root, { timeout = "30s" }), z:watch(root, { children = true, timeout = "30s" })
  data()
  t.equal(children().children, {})
  link:restart()
  direct:set(root, "new")
  direct:create(root .. "/child", "")
  t.equal({ data().data, children().children }, { "new", { "child" } })
end)

test("large data arrive whole, also after a restart in their middle", function(z, link, direct, root)
  local changes = z:watch(root, { timeout = "30s" })
  changes()
  for i, faults in ipairs { { rate = 1e6 }, { restart_after = 200000 }, { restart_after = 200000, reset = true } } do
    relay.same(link:during(faults, function()
      direct:set(root, LARGE .. i)
      return changes().data
    end), LARGE .. i)
    relay.same(link:during(faults, function() return z:get(root).data end), LARGE .. i)
  end
end)

test("a cut change is reported as in doubt", function(z, link, direct, root)
  local failure = link:breaks("zk.connection_lost", function() z:set(root, LARGE) end, "up")
  t.equal({ failure.maybe_applied, direct:get(root).stat.version }, { true, 0 })
end)
