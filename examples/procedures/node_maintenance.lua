-- Drains, reboots and uncordons Kubernetes nodes, one at a time. Each node's name is also its name for ssh. The next
-- node begins when the evicted workloads are ready again. Also after a failure, a node stays cordoned only if it was
-- before, or is not healthy. Evicted pods stay where they are.
--   opshost plan --inventory hosts node_maintenance.lua --context prod --nodes @workers
local ensure, k8s, list, ops = require "ops.ensure", require "k8s", require "ops.list", require "ops"
local procedure, ssh = require "ops.procedure", require "ssh"
local param = procedure.param

--- True if no pod of the drain's preview matches; otherwise it names those pods and their disruption budgets.
---@param fates table[]
---@param blocks fun(fate: table): any
---@return boolean
---@return string
local function none_of(fates, blocks)
  local texts = list.map(list.filter(fates, blocks), function(fate)
    return ("%s%s: %s"):format(fate.pod, fate.budget and " (budget " .. fate.budget .. ")" or "", fate.why)
  end)
  return #texts == 0, texts[1] and table.concat(texts, "; ") or #fates .. " pods"
end

---@param cluster any
---@param workload { namespace: string, owner: string }
---@return integer
local function ready_pods(cluster, workload)
  return #list.filter(cluster:pods { namespace = workload.namespace }, function(pod)
    return pod.owner == workload.owner and pod.ready and not pod.ending
  end)
end

--- The controllers that have a ready pod on the node, with their number of ready pods. The pod of a job may end.
---@param cluster any
---@param node any
---@return { namespace: string, owner: string, ready: integer }[]
local function workloads_on(cluster, node)
  local workloads, known = {}, {}
  for _, pod in ipairs(node:pods()) do
    local name = pod.ready and pod.owner and not pod.owner:find("^job/") and pod.namespace .. "/" .. pod.owner
    if name and not known[name] then
      known[name] = { namespace = pod.namespace, owner = pod.owner }
      known[name].ready, workloads[#workloads + 1] = ready_pods(cluster, known[name]), known[name]
    end
  end
  return workloads
end

--- Each workload has as many ready pods as before the drain, unless it was scaled down or deleted since.
---@param cluster any
---@param workloads { namespace: string, owner: string, ready: integer }[]
---@return boolean
---@return string
local function are_ready(cluster, workloads)
  for _, workload in ipairs(workloads) do
    local ready, wanted, kind = ready_pods(cluster, workload), workload.ready, workload.owner:match("^[^/]*")
    if ready < wanted and list.contains({ "deployment", "statefulset", "daemonset" }, kind) then
      local found = cluster:find_workload(workload.owner, { namespace = workload.namespace })
      wanted = found and math.min(wanted, found:status().replicas) or 0
    end
    if ready < wanted then
      return false, ("%s in %s has %d of %d ready pods"):format(workload.owner, workload.namespace, ready, wanted)
    end
  end
  return true, #workloads .. " workloads are ready"
end

return procedure.define {
  summary = "Drain and reboot Kubernetes nodes",
  params = {
    context = param.string { doc = "the cluster's context in the kubeconfig" },
    nodes = param.hosts { doc = "the nodes" },
    scratch = param.strings { optional = true, doc = "names of emptyDir volumes whose data may be lost" },
    patience = param.duration { default = "10m", doc = "how long to wait for a budget, the kubelet or a workload" },
  },
  uses = { k8s = "destroy", ssh = "change" },
  run = function(ctx, p)
    local cluster, options = k8s.connect { context = p.context }, { scratch = p.scratch }
    ctx:rolling(p.nodes, { serial = 1 }, function(name)
      local node, host = cluster:node(name), ssh.connect { host = name, as_user = "root" }
      local function is_cordoned() return node:status().cordoned end
      local function boot_id() return host:read({ "cat", "/proc/sys/kernel/random/boot_id" }).stdout:match("%S+") end
      -- A node stays Ready for a while after it went down, so its kubelet must also report the current boot.
      local function is_ready()
        local status, reported = node:status(), node:inspect().status.nodeInfo.bootID
        return status.ready and reported == boot_id(), status.problem or ("the kubelet reports the boot " .. reported)
      end
      local function uncordon()
        ops.wait_until(is_ready, { timeout = p.patience, what = "a healthy node " .. name })
        node:uncordon()
      end

      ctx:require("the node is ready, and ssh reaches the same machine", is_ready)
      ctx:require("every pod can be evicted", function()
        return none_of(node:drain_preview(options), function(fate) return fate.fate == "blocked" end)
      end)
      ctx:wait("the disruption budgets allow an eviction", function()
        local serving = list.map(list.filter(node:pods(), function(pod) return pod.ready end),
          function(pod) return pod.namespace .. "/" .. pod.name end)
        return none_of(node:drain_preview(options), function(fate)
          return fate.budget and fate.why and list.contains(serving, fate.pod)
        end)
      end, { timeout = p.patience, every = "5s" })
      local was_cordoned = ctx:fact("cordoned before", is_cordoned)
      local workloads = ctx:fact("workloads", function() return workloads_on(cluster, node) end)

      -- The group ends before the last wait, so a resume of that wait does not drain the node again.
      ctx:group("maintain", function()
        if not was_cordoned then
          ctx:cleanup("uncordon after a failure, if the node is healthy", function()
            if is_cordoned() and ops.try(is_ready, { "ssh.*" }) then node:uncordon() end
          end)
          ctx:step("cordon", { done = is_cordoned, run = function() node:cordon() end, undo = uncordon,
            trust_done = true })
        end
        ctx:step("drain", { run = function() node:drain(options) end })
        ensure.on(ctx, host):rebooted()
        ctx:wait("wait for the kubelet", is_ready, { timeout = p.patience })
        if not was_cordoned then ctx:step("uncordon", { run = function() node:uncordon() end }) end
      end)
      -- After the uncordon, because a pod with a local volume can only return to this node.
      ctx:wait("the evicted workloads are ready", function() return are_ready(cluster, workloads) end,
        { timeout = p.patience, every = "5s" })
    end)
  end,
}
