-- The examples in the reference of `keepalived`.
local lab = require "bindings.keepalived.lab.support"
local run_examples = require "bindings.examples"
local t = require "testing"

t.test("the examples run", lab.with_services(function()
  run_examples("keepalived", {
    connect = { ssh = function(options) return options.host == "db1" and lab.a or lab.b end },
    replace = { ["192.0.2.100"] = lab.address },
    after = {
      ["keepalived.cluster"] = "db1",
      ["Cluster:switch"] = function() t.equal(lab.pair():find_holder(), "b") end,
    },
  })
end))
