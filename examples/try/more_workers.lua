-- Gives a web service more workers: changes its configuration, then reloads the service. `make try` plans this
-- procedure, kills it halfway, resumes it and rolls it back.
local ensure, http, machine, procedure = require "ops.ensure", require "http", require "local", require "ops.procedure"

return procedure.define {
  summary = "Give a web service more workers",
  params = { workers = procedure.param.integer { default = 8, doc = "the new number of workers" } },
  uses = { ["local"] = "change", http = "change" },
  run = function(ctx, p)
    local service = "http://127.0.0.1:" .. machine.read_file("service.conf"):match("port = (%d+)")
    local function reload() http.post(service .. "/reload") end
    local function has_reloaded()
      local configured = machine.read_file("service.conf"):match("workers = (%d+)")
      local answer = http.get(service).body:match("[^\n]+")
      return answer:match("^%d+") == configured, answer
    end

    -- The handler runs if the step inside it has changed the file, and its undo after a rollback has restored the file.
    ctx:handler("reload the service", {
      run = reload, verify = has_reloaded,
      undo = reload, verify_undo = has_reloaded,
      repeatable = false,  -- a resume never sends the reload again without asking
    }, function()
      ensure.on(ctx, machine):line("service.conf", "workers = " .. p.workers,
        { match = "^workers =", name = "change the configuration" })
    end)
  end,
}
