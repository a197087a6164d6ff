-- Makes each kind of change once, in the namespace that DIR/namespace names.
local k8s = require "k8s"
local machine = require "local"
local procedure = require "ops.procedure"

return procedure.define {
  summary = "change objects of a cluster in every way",
  uses = { k8s = "destroy", ["local"] = "observe" },
  params = { dir = procedure.param.string { doc = "a folder" } },
  run = function(ctx, p)
    local cluster = k8s.connect { context = "admin", namespace = machine.read_file(p.dir .. "/namespace") }
    local web, db = cluster:workload "deployment/web", cluster:workload "statefulset/db"
    ctx:step("apply", { run = function()
      cluster:apply { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "applied" }, data = { a = "1" } }
    end })
    ctx:step("image", { run = function()
      web:set_image { web = "web:2" }
      web:wait_rolled_out()
    end })
    ctx:step("restart", { run = function()
      web:restart()
      web:wait_rolled_out()
    end })
    ctx:step("back", { run = function() web:roll_back { revision = 2 } end })
    ctx:step("job", { run = function()
      local job = cluster:create { apiVersion = "batch/v1", kind = "Job", metadata = { generateName = "move-" },
        spec = { template = { spec = { restartPolicy = "Never", containers = { { name = "a", image = "a:1" } } } } } }
      job:wait_condition "Complete"
    end })
    ctx:step("replace a pod", { run = function()
      cluster:pod("db-0"):evict()
      db:wait_rolled_out()
    end })
    ctx:step("write down", {
      trust_done = true,
      done = function() return cluster:object("cm", "log"):inspect().data.text == "x", "its text" end,
      run = function()
        cluster:object("cm", "log"):edit(function(document)
          document.data.text = document.data.text .. "x"
          return document
        end)
      end,
    })
    ctx:step("tidy up", { run = function()
      local old = cluster:find_object("cm", "old")
      if old then old:delete() end
    end })
  end,
}
