-- The examples in the reference of `zk`.
-- opshost: any version
local support = require "bindings.zk.lab.support"
local run_examples = require "bindings.examples"
local t = require "testing"

t.test("the examples run", function()
  support.with_root({}, function(client, root)
    run_examples("zk", {
      connect = { zk = function() return client end },
      replace = { ["zk1,zk2,zk3"] = support.hosts, ["zk1:2181"] = "127.0.0.1:" .. support.ports[1], ["/shop"] = root },
      after = { ["Client:get"] = "open", ["Client:watch"] = "initial maintenance", ["Client:acl"] = "world anyone ra" },
    })
  end)
end)
