local procedure, releases = require "ops.procedure", require "everyday.releases"

return procedure.define {
  summary = "Remove old releases", uses = { ssh = "change" },
  params = { release = procedure.param.string { default = "new" } },
  run = function(ctx, p)
    releases.prune(ctx, require("ssh").connect { host = "web1" },
      { directory = "/srv/releases/", current = "/srv/current", release = p.release, keep = 3 })
  end,
}
