local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local library = require "shop.library"

return procedure.define {
  summary = "Write the configuration of shop", uses = { ["local"] = "change" },
  params = { workers = procedure.param.integer { default = 4, doc = "number of workers" } },
  run = function(ctx, p)
    ensure.on(ctx, machine):template(library:path "templates/shop.conf.j2", library.settings.file,
      { name = "write the configuration", vars = { port = library.settings.port, workers = p.workers } })
  end,
}
