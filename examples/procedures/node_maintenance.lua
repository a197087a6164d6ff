-- Drains, reboots and uncordons Kubernetes nodes, one at a time. Each node's name is also its name for ssh. A node that
-- was cordoned before stays cordoned. A rollback uncordons the node at which the run stopped; evicted pods stay where
-- they are.
--   opshost plan --inventory hosts node_maintenance.lua --context prod --nodes @workers
local ensure, k8s, procedure, ssh = require "ops.ensure", require "k8s", require "ops.procedure", require "ssh"
local param = procedure.param

return procedure.define {
  summary = "Drain and reboot Kubernetes nodes", api = 1,
  params = {
    context = param.string { doc = "the cluster's context in the kubeconfig" },
    nodes = param.hosts { doc = "the nodes" },
  },
  uses = { k8s = "destroy", ssh = "change" },
  run = function(ctx, p)
    local cluster = k8s.connect { context = p.context }
    ctx:rolling(p.nodes, { serial = 1 }, function(name)
      local node, host = cluster:node(name), ssh.connect { host = name, as_user = "root" }
      local function is_cordoned() return node:status().cordoned end
      local function boot_id() return host:read({ "cat", "/proc/sys/kernel/random/boot_id" }).stdout:match("%S+") end
      -- A node stays Ready for a while after it went down, so its kubelet must also report the current boot.
      local function is_ready()
        local status, reported = node:status(), node:inspect().status.nodeInfo.bootID
        return status.ready and reported == boot_id(), status.problem or ("the kubelet reports the boot " .. reported)
      end

      ctx:require("the node is ready, and ssh reaches the same machine", is_ready)
      local cordon = ctx:step("cordon", {
        done = is_cordoned,
        run = function() node:cordon() end,
        undo = function() node:uncordon() end,
      })
      ctx:step("drain", { run = function() node:drain() end })
      ensure.on(ctx, host):rebooted()
      ctx:step("wait for the kubelet", { run = function() end, verify = is_ready, timeout = "10m" })
      if cordon.changed then ctx:step("uncordon", { run = function() node:uncordon() end }) end
    end)
  end,
}
