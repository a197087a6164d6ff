-- Gives a web service more workers: changes its configuration, then reloads the service. `make try` plans this
-- procedure, kills it halfway and resumes it.
local ensure, http, machine, procedure = require "ops.ensure", require "http", require "local", require "ops.procedure"

return procedure.define {
  summary = "Give a web service more workers",
  api = 1,
  params = { workers = procedure.param.integer { default = 8, doc = "the new number of workers" } },
  uses = { ["local"] = "change", http = "change" },
  run = function(ctx, p)
    local service = "http://127.0.0.1:" .. machine.read_file("service.conf"):match("port = (%d+)")

    ensure.on(ctx, machine):line("service.conf", "workers = " .. p.workers,
      { match = "^workers =", name = "change the configuration" })
    -- `done` queries the service. After an interruption this shows whether the reload still has to be sent.
    ctx:step("reload the service", {
      done = function()
        local answer = http.get(service).body:match "[^\n]+"
        return tonumber(answer:match("^%d+")) == p.workers, answer
      end,
      run = function() http.post(service .. "/reload") end,
    })
  end,
}
