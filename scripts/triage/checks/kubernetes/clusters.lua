-- The clusters that triage checks. Only those that the site or the user names: the current context of a kubeconfig may
-- be any cluster, and its credential plugin may start a login.
local inventory, k8s, list, ops = require "ops.inventory", require "k8s", require "ops.list", require "ops"
local format, settings = require "triage.lib.format", require("triage.library").settings
local last_lines, reports = require "triage.lib.last_lines", require "triage.lib.report"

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

local by_site, was_checked = setmetatable({}, { __mode = "k" }), {}

--- The cluster that a host of the inventory names.
---@param host { vars: table }
---@return table?
local function options_of(host)
  local vars = host.vars
  return (vars.k8s_context or vars.k8s_kubeconfig)
    and { context = vars.k8s_context, kubeconfig = vars.k8s_kubeconfig, namespace = vars.k8s_namespace } or nil
end

--- The host of the inventory whose cluster triage prints with this name.
---@param name string
---@return table?
local function host_naming(name)
  return list.filter(ops.try(function() return inventory.hosts() end, { "inventory.*" }) or {}, function(host)
    return options_of(host) and (host.vars.k8s_context or "kubernetes") == name
  end)[1]
end

--- The contexts of the kubeconfig. Listing them contacts no cluster, and runs no credential plugin.
---@return table[]
---@return any failure
local function contexts()
  local all, failure = ops.try(function() return k8s.contexts { kubeconfig = settings.kubernetes.kubeconfig } end,
    { "k8s.config" })
  return all or {}, failure
end

--- Whether a word of a selection names a cluster. A host of that name wins, and without an inventory any word may be
--- a host. So there, a context of the kubeconfig counts only if it was checked before, at the same prompt.
---@param name string
---@return boolean
function clusters.is_name(name)
  local _, failure = ops.try(function() return inventory.hosts(name) end, { "inventory.*" })
  if not failure then return false end
  if was_checked[name] or list.contains(settings.kubernetes.contexts, name) or host_naming(name) then return true end
  return failure.code ~= "inventory.not_chosen" and list.filter(contexts(), function(one)
    return one.name == name
  end)[1] ~= nil
end

--- Names a kubeconfig if triage checks no cluster.
---@param site triage.Site
---@param report triage.Report
function clusters.report_unused(site, report)
  if clusters.of(site)[1] then return end
  local all, failure = contexts()
  if failure then report:not_seen("the clusters of the kubeconfig: " .. failure.message) end
  if not all[1] then return end
  local names = list.map({ unpack(all, 1, math.min(#all, 5)) }, function(one) return one.name end)
  local first = list.filter(all, function(one) return one.current end)[1] or all[1]
  report:not_seen(("the clusters of %s (%s%s)"):format(first.file, table.concat(names, ", "), all[6] and ", ..." or ""),
    nil, "add --context " .. reports.line(require("triage.lib.commands").quote(first.name)))
end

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
    is_known[key], was_checked[options.context or "kubernetes"] = true, true
  end
  for _, host in ipairs(site.hosts) do
    if options_of(host) then add(options_of(host) --[[@as table]], host.name) end
  end
  for _, context in ipairs(site.contexts or {}) do
    local host = host_naming(context)
    add(host and options_of(host) or { context = context, kubeconfig = settings.kubernetes.kubeconfig },
      host and host.name)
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
        return report:not_seen("the cluster, because it cannot be queried", cluster.name, false)
      end
      local _, failure = ops.try(function() fn(cluster, report) end, { "k8s.*" })
      if failure and failure.code == "k8s.forbidden" then
        report:not_seen(what .. " (forbidden)", cluster.name)
      elseif failure then
        report:unknown { host = cluster.name, text = what .. " cannot be read", evidence = { failure.message } }
      else
        report.has_checked = true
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

--- An object as the subject of a finding: "deployment:shop/web".
---@param namespace string
---@param about string  "deployment/web"
---@return string
function clusters.subject(namespace, about)
  local kind, name = about:match("^(.-)/(.*)")
  return ("%s:%s/%s"):format(kind, namespace, name)
end

--- Adds the last lines of a crashed container. A failure to read them must not hide the problem itself.
---@param cluster triage.Cluster
---@param problem table
---@param name string  of the pod
---@return boolean previous  the log is that of the container before its restart
local function add_log(cluster, problem, name)
  local lines, failure = {}, nil
  -- A container that has ended, and has not been replaced yet, may have no previous log.
  for _, previous in ipairs { true, false } do
    failure = select(2, ops.try(function()
      ops.deadline(settings.timeout * 0.15, function()
        local pod = cluster.handle:pod(name, { namespace = problem.namespace })
        for line in pod:logs { container = problem.crashed, previous = previous, tail = 10 } do
          lines[#lines + 1] = not line.text:find("^unable to retrieve container logs") and line.text or nil
        end
      end)
    end, { "k8s.*", "deadline.exceeded" }))
    if lines[1] then
      last_lines.add(problem, lines)
      return previous
    end
  end
  problem.evidence[#problem.evidence + 1] = failure and "its log is not available: " .. failure.message
  return true
end

--- Reports problems about objects, the first ones with their last warning. Each is one more request to the API server.
---@param cluster triage.Cluster
---@param report triage.Report
---@param problems (triage.Problem|{ namespace: string, about: string, owner: string?, crashed: string? })[]
---  `crashed` is a container
function clusters.report(cluster, report, problems)
  ops.each(problems, {}, function(problem, index)
    local kind, name = problem.about:match("^(.-)/(.*)")
    local place = ("%q, {namespace = %q}"):format(name, problem.namespace)
    problem.host, problem.evidence = cluster.name, list.filter(problem.evidence or {}, function(line) return line end)
    problem.subjects = { clusters.subject(problem.namespace, problem.about),
      problem.owner and clusters.subject(problem.namespace, problem.owner) }
    local previous = true
    if index <= MOST_EVENTS and problem.crashed then previous = add_log(cluster, problem, name) end
    if index <= MOST_EVENTS then
      problem.evidence[#problem.evidence + 1] = clusters.warning(cluster, problem.namespace, problem.about)
    end
    problem.next = { lua = not problem.crashed and ("%s:object(%q, %s):inspect()"):format(cluster.lua, kind, place)
      or ("for line in %s:pod(%s):logs{container = %q, %stail = 50} do print(line.text) end"):format(cluster.lua, place,
        problem.crashed, previous and "previous = true, " or "") }
  end)
  for _, problem in ipairs(problems) do report:problem(problem) end
end

return clusters
