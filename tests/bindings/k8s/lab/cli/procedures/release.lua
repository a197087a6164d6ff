-- A small release: its plan, its journal, and what a resume does with another cluster.
local k8s = require "k8s"
local machine = require "local"
local procedure = require "ops.procedure"
local secret = require "ops.secret"

return procedure.define {
  summary = "release web",
  uses = { k8s = "destroy", ["local"] = "observe" },
  params = {
    namespace = procedure.param.string { doc = "where it runs" },
    go = procedure.param.string { doc = "a file without which it stops half way" },
  },
  run = function(ctx, p)
    local cluster = k8s.connect { context = "admin", namespace = p.namespace }
    ctx:step("password", { run = function()
      cluster:apply { apiVersion = "v1", kind = "Secret", metadata = { name = "db" },
        data = { password = secret.from "env:DB_PASSWORD" } }
    end })
    ctx:step("environment", { run = function()
      cluster:object("deploy", "web"):set({ spec = { template = { spec = { containers = { { name = "web",
        env = { { name = "DB_PASSWORD", value = "hunter-22" }, { name = "LEVEL", value = "info" } } } } } } } },
        { lists = "merge" })
    end })
    ctx:require("it may go on", function() return machine.exists(p.go) ~= nil end)
    ctx:step("size", { run = function() cluster:workload "deployment/web":scale(2) end })
    ctx:step("tidy up", { run = function()
      local old = cluster:find_object("cm", "old")
      if old then old:delete() end
    end })
  end,
}
