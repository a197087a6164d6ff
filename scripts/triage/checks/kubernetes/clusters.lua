-- The clusters that triage checks. Only those that the site names: the current context of a kubeconfig may be any
-- cluster, and its credential plugin may start a login.
local k8s, list, ops = require "k8s", require "ops.list", require "ops"
local format, settings = require "triage.lib.format", require("triage.library").settings

---@class triage.Cluster
---@field name string  its context, or "kubernetes"; the host of its findings
---@field options table  of k8s.connect
---@field entry string?  the host of the inventory that names it
---@field lua string  code that opens it
---@field handle k8s.Cluster
---@field failure any  why its API server does not answer
---@field is_probed boolean?
---@field has_answer boolean?

local clusters = {}

local MOST_EVENTS = 20

local by_site = setmetatable({}, { __mode = "k" })

---@param site triage.Site
---@return triage.Cluster[]
function clusters.of(site)
  if by_site[site] then return by_site[site] end
  local found, is_known = {}, {}
  ---@param options table
  ---@param entry string?  the host of the inventory that names it
  local function add(options, entry)
    local key = ("%s %s %s"):format(options.context, options.kubeconfig, options.namespace)
    local file = not entry and options.kubeconfig and (", kubeconfig = %q"):format(options.kubeconfig)
    found[#found + 1] = not is_known[key] and { name = options.context or "kubernetes", options = options,
      entry = entry, lua = file and ("k8s.connect{context = %q%s}"):format(options.context, file)
        or ("k8s.connect%q"):format(entry or options.context) } or nil
    is_known[key] = true
  end
  for _, host in ipairs(site.hosts) do
    local vars = host.vars
    if vars.k8s_context or vars.k8s_kubeconfig then
      add({ context = vars.k8s_context, kubeconfig = vars.k8s_kubeconfig, namespace = vars.k8s_namespace }, host.name)
    end
  end
  for _, context in ipairs(site.selection and {} or settings.kubernetes.contexts) do
    add { context = context, kubeconfig = settings.kubernetes.kubeconfig }
  end
  by_site[site] = found
  return found
end

--- The first check connects, and the others wait for it, so that a credential plugin runs once.
---@param cluster triage.Cluster
function clusters.probe(cluster)
  if cluster.is_probed then
    ops.wait_until(function() return cluster.has_answer ~= nil end, { every = 0.02, timeout = "1h" })
    return
  end
  cluster.is_probed = true
  cluster.failure = select(2, ops.try(function()
    -- The probe ends before the checks time out, so that an API server that hangs is reported as the cause.
    ops.deadline(settings.timeout * 0.7, function()
      cluster.handle = k8s.connect(cluster.entry or cluster.options)
      cluster.handle:version()
    end)
  end, { "k8s.*", "ssh.*", "deadline.exceeded" }))
  cluster.has_answer = not cluster.failure or cluster.failure.code == "k8s.forbidden"
end

--- A check of each cluster that answers. kubernetes.api reports the others.
---@param what string  the objects that it reads
---@param fn fun(cluster: triage.Cluster, report: triage.Report)
---@return fun(hosts: triage.Host[], report: triage.Report, site: triage.Site)
function clusters.check(what, fn)
  return function(_, report, site)
    ops.each(clusters.of(site), {}, function(cluster)
      clusters.probe(cluster)
      if not cluster.has_answer then
        return report:not_seen("the cluster, because it cannot be queried", cluster.name)
      end
      local _, failure = ops.try(function() fn(cluster, report) end, { "k8s.*" })
      if failure and failure.code == "k8s.forbidden" then
        report:not_seen(what .. " (forbidden)", cluster.name)
      elseif failure then
        report:unknown { host = cluster.name, text = what .. " cannot be read", evidence = { failure.message } }
      end
    end)
  end
end

--- The options that list the objects of the whole cluster, or of the inventory's k8s_namespace.
---@param cluster triage.Cluster
---@return table
function clusters.scope(cluster) return { all_namespaces = cluster.options.namespace == nil } end

---@param namespace string
---@param name string  "deployment/web"
---@return boolean
function clusters.is_ignored(namespace, name)
  return format.matches(settings.kubernetes.ignore, namespace .. "/" .. name)
end

--- The last warning about an object, as evidence. A failure to read it must not hide the problem itself.
---@param cluster triage.Cluster
---@param namespace string
---@param about string  "pod/web-1"
---@return string?
---@return table? event
function clusters.warning(cluster, namespace, about)
  local last
  local _, failure = ops.try(function()
    ops.deadline(settings.timeout * 0.2, function()
      for event in cluster.handle:events { namespace = namespace, about = about, since = settings.recent } do
        if event.type == "Warning" or event.reason == "FailedBinding" then last = event end
      end
    end)
  end, { "k8s.*", "deadline.exceeded" })
  if failure then return "its events cannot be read: " .. failure.message end
  return last and ("event %s: %s"):format(last.reason, last.text), last
end

--- Reports problems about objects, the first ones with their last warning. Each is one more request to the API server.
---@param cluster triage.Cluster
---@param report triage.Report
---@param problems (triage.Problem|{ namespace: string, about: string, crashed: string? })[]  `crashed`: a container
function clusters.report(cluster, report, problems)
  ops.each(problems, {}, function(problem, index)
    local kind, name = problem.about:match("^(.-)/(.*)")
    local place = ("%q, {namespace = %q}"):format(name, problem.namespace)
    problem.host, problem.evidence = cluster.name, list.filter(problem.evidence or {}, function(line) return line end)
    problem.next = { lua = cluster.lua .. (problem.crashed
      and (":pod(%s):logs{container = %q, previous = true}"):format(place, problem.crashed)
      or (":object(%q, %s):inspect()"):format(kind, place)) }
    if index > MOST_EVENTS then return end
    problem.evidence[#problem.evidence + 1] = clusters.warning(cluster, problem.namespace, problem.about)
  end)
  for _, problem in ipairs(problems) do report:problem(problem) end
end

return clusters
