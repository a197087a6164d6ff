-- opshost run --if-locked replace mysql_ha.restore_test --target HOST --into /var/lib: for a timer.
-- `--if-locked replace` ends any stopped run of the same procedure. With `recover --test`, that could be the real
-- recovery of an operator, so the timer has a procedure of its own.
local procedure, recovery = require "ops.procedure", require "mysql_ha.lib.backups.recovery"
local param = procedure.param

return procedure.define {
  summary = "Test the recovery of the newest state, and delete the result", replaceable = true,
  forbid_skips = "an untested backup could count as tested",
  params = {
    servers = param.strings { default = { "@mysql" }, doc = "the primary and all its replicas" },
    target = param.host { lock_as = function(p) return p.into and "the private recovery" end,
      doc = "a host with the same version of the server; without --into, one that serves nobody" },
    into = param.string { optional = true, doc = "test the recovery into a private server below this directory" },
  },
  uses = { mysql = "change", ssh = "destroy", ["local"] = "destroy" },
  run = function(ctx, p)
    return recovery(ctx, { servers = p.servers, target = p.target, into = p.into, ["until"] = "latest", test = true,
      cleans_up = true })
  end,
}
