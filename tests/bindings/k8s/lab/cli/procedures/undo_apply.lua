-- Applies a manifest, lets others do something, fails, and rolls back.
local k8s = require "k8s"
local machine = require "local"
local procedure = require "ops.procedure"

return procedure.define {
  summary = "apply a manifest, and take it back",
  uses = { k8s = "destroy", ["local"] = "change" },
  on_failure = "rollback",
  params = {
    namespace = procedure.param.string { doc = "where the objects are" },
    manifest = procedure.param.string { doc = "a file" },
    meanwhile = procedure.param.string { doc = "what others do before the rollback", default = "true" },
  },
  run = function(ctx, p)
    local cluster = k8s.connect { context = "admin", namespace = p.namespace }
    local manifest = machine.read_file(p.manifest)
    ctx:step("apply", {
      run = function() cluster:apply(manifest, { force = true }) end,
      undo = function() cluster:undo_apply(manifest) end,
    })
    ctx:step("others", { run = function() machine.run { "sh", "-c", p.meanwhile } end, undo = function() end })
    ctx:fail "it does not work"
  end,
}
