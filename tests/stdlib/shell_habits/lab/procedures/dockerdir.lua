-- A first draft on purpose: nothing tells the copy which of the two directories has the newer data.
local ensure, procedure, ssh = require "ops.ensure", require "ops.procedure", require "ssh"

return procedure.define {
  summary = "Give Docker another data root", uses = { ssh = "change" },
  params = {
    host = procedure.param.host { doc = "runs the engine" },
    to = procedure.param.string { doc = "the data root afterwards" },
  },
  run = function(ctx, p)
    local machine = ssh.connect { host = p.host, as_user = "root" }
    local on_machine = ensure.on(ctx, machine)
    local function sends(command) return function() machine:run(command) end end
    local function data_root()
      return machine:read({ "docker", "info", "--format={{.DockerRootDir}}" }).stdout:match("[^\n]+")
    end
    local source = ctx:fact("data root before", data_root)
    local retired = source .. ".old"
    local function is_retired() return machine:exists(retired) ~= nil end

    ctx:require("the roots differ", function() return source ~= p.to end)
    on_machine:directory(p.to, { mode = "0710" })
    ctx:during("engine down", {
      enter = sends { "systemctl", "stop", "docker.socket", "docker.service" },
      leave = sends { "systemctl", "start", "docker.service" },
    }, function()
      ctx:step("mirror the data", {
        run = sends { "rsync", "-aHAX", "--delete", source .. "/", p.to .. "/" },
        undo = sends { "find", p.to, "-mindepth", "1", "-delete" },
        repeatable = true,
      })
      on_machine:setting("/etc/docker/daemon.json", "data-root", p.to)
      ctx:step("retire the source", {
        run = sends { "mv", source, retired },
        done = is_retired,
        undo = function() if is_retired() then machine:run { "mv", retired, source } end end,
      })
    end)
    ctx:require("the engine has moved", function() return data_root() == p.to end)
  end,
}
