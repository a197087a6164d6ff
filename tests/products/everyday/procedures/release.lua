-- A Job and a Helm release, for kubernetes_test.lua.
local procedure = require "ops.procedure"

return procedure.define {
  summary = "Release",
  params = { part = procedure.param.string { default = "", doc = "job or helm: it gets a secret" } },
  uses = { k8s = "destroy", ["local"] = "change" },
  run = function(ctx, p)
    local cluster = require("k8s").connect { context = "prod", namespace = "shop" }
    local secret = { [p.part] = require("ops.secret").hide "orange-marmalade" }
    local release = { chart = "./chart", values = { image = { tag = "2" }, key = secret.helm } }
    require("everyday.helm").check(ctx, cluster, "shop", release)
    require("everyday.job").run(ctx, cluster, { manifest = {
      apiVersion = "batch/v1", kind = "Job", metadata = { name = "migrate" }, spec = { key = secret.job } } })
  end,
}
