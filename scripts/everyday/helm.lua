-- Install or upgrade a Helm release on Kubernetes, with its diff in the plan and a rollback.
local library, machine, text = require "ops.library", require "local", require "ops.text"
local manifests, Release = require "everyday.lib.helm.manifests", require "everyday.lib.helm.release"
local http, ops, workloads = require "http", require "ops", require "everyday.lib.helm.workloads"
local keys, param = require("ops.table").keys, require("ops.procedure").param
local probe, warn_operator = require "everyday.lib.url_probe", require "everyday.lib.warn_operator"
local dry_run, pod_of_job = require "everyday.lib.helm.dry_run", require "everyday.lib.helm.job"
local job = require "everyday.job"

local OPTIONS = {
  chart = param.string { doc = "as for helm: REPOSITORY/NAME, a URL, or a path from the working directory" },
  version = param.string { optional = true, doc = "the version of the chart; default: the newest" },
  values = { type = "any", optional = true, doc = "a table of values, without secrets; it overrides `values_files`" },
  values_files = { type = "string[]", optional = true, doc = "files of values; paths from the working directory" },
  image = param.string { optional = true, doc = "an image that the chart must render, and that must run at the end" },
  image_key = param.string { optional = true,
    doc = "the value to set to `image`, such as web.image: a string or `repository` and `tag`, as in the chart" },
  url = param.string { optional = true,
    doc = 'must answer at the end, and after a rollback if it did before. `uses` needs http = "observe"' },
  arguments = { type = "string[]", optional = true,
    doc = "further flags of `helm upgrade`, such as --force-conflicts; `helm rollback` gets those that it knows" },
  namespace = param.string { optional = true, doc = "it must exist; default: that of the connection" },
  timeout = param.duration { default = "5m", doc = "how long Helm waits for each hook, and for the objects" },
}

--- The release before the step. `target` is the revision for a rollback; a first installation has `is_new` instead.
---@alias everyday.HelmBefore { revision: integer, target: integer?, is_new: boolean, mark: integer, machine: string }

---@param latest table?
---@return boolean
local function is_pending(latest) return latest ~= nil and latest.info.status:find("^pending") ~= nil end

---@return string
local function this_machine() return text.trim(machine.read({ "uname", "-n" }).stdout) end

---@param release everyday.HelmRelease
---@param latest table?
local function refuse_pending(release, latest)
  if not latest or not is_pending(latest) then return end
  release.ctx:refuse(("revision %d of the Helm release %s is %s. Wait for the helm that makes it. If that was killed, "
    .. "resume or roll back its run, or use `helm rollback`"):format(latest.version, release.name, latest.info.status))
end

---@param old any
---@param new any
---@param path string
---@param found string[]  gets the paths of the values that only `old` has
---@return string[]
local function dropped(old, new, path, found)
  if type(old) ~= "table" or old[1] ~= nil or type(new) ~= "table" then return found end
  for _, key in ipairs(keys(old)) do
    if new[key] == nil then found[#found + 1] = path .. key end
    dropped(old[key], new[key], path .. key .. ".", found)
  end
  return found
end

--- An upgrade with only an image would reset all other values, which can delete volumes.
---@param release everyday.HelmRelease
---@param latest table?
local function refuse_reset(release, latest)
  if release.options.values_files or not latest or latest.info.status == "uninstalled" then return end
  local values = release.options.arguments and release:render().config or release:values()
  local paths = dropped(latest.config, values, "", {})
  if not paths[1] then return end
  release.ctx:refuse(("the upgrade would reset these values of the Helm release %s to the chart's defaults: %s. Save "
    .. "them with `helm get values -o yaml`, and give that file in `values_files`. To drop them, give "
    .. "`values_files = {}`"):format(release.name, table.concat(paths, ", ")))
end

---@param release everyday.HelmRelease
---@return everyday.HelmBefore
local function read_before(release)
  local latest = release:status()
  refuse_pending(release, latest)
  refuse_reset(release, latest)
  local is_new = not latest or latest.info.status == "uninstalled"
  return { revision = latest and latest.version or 0, is_new = is_new, mark = os.time(), machine = this_machine(),
    target = not is_new and release:deployed() or nil }
end

--- True if the latest revision is a rollback to the state before the step, finished or not.
---@param release everyday.HelmRelease
---@param before everyday.HelmBefore
---@param latest table
---@return boolean
local function is_rollback(release, before, latest)
  local old = before.target and latest.version > before.revision and release:status(before.target)
  return old and old.manifest == latest.manifest and manifests.same(old.config or {}, latest.config or {}) or false
end

--- Returns the latest revision, and whether the step has made it. Refuses if it is somebody else's work.
---@param release everyday.HelmRelease
---@param before everyday.HelmBefore
---@param advice string
---@return table?
---@return boolean
local function settled(release, before, advice)
  local ctx = release.ctx
  if not ctx.planning then release:await_earlier(before.mark) end
  local latest = release:status()
  if not latest or latest.version == before.revision then return latest, false end
  local is_own = release:is_own(before.mark, latest)
  if not is_own and not is_rollback(release, before, latest) then
    ctx:refuse(("somebody else has made revision %d of the Helm release %s (%s) since this run began; %s")
      :format(latest.version, release.name, latest.info.description, advice))
  end
  if is_own and is_pending(latest) and before.machine ~= this_machine() then
    ctx:confirm(("helm %s, revision %d"):format(release.name, latest.version), { text = ("The release %s is %s. Has "
      .. "the helm of this run ended on %s?"):format(release.name, latest.info.status, before.machine) })
  end
  return latest, is_own
end

--- Helm 4 does not overwrite a field that another program has set.
---@param failure table
---@return boolean
local function is_conflict(failure) return ((failure.detail or {}).stderr or ""):find('conflicts? with "') ~= nil end

---@param release everyday.HelmRelease
---@param revision table  with the wanted objects
---@param ... string  flags
local function send_upgrade(release, revision, ...)
  local flags, arguments, how = release:upgrade(...)
  local _, failure = ops.try(function() release:change(flags, arguments, how) end, { "local.exit" })
  if not failure then return end
  if is_conflict(failure) then
    release.ctx:log("another program, such as kubectl, has set these fields. To overwrite them, give Helm the argument"
      .. " --force-conflicts")
  else
    workloads.explain(release, revision)
  end
  error(failure, 0)
end

---@param release everyday.HelmRelease
---@param revision integer
local function send_rollback(release, revision)
  local function send(extra)
    local flags = { "rollback", unpack(release:arguments "rollback") }
    flags[#flags + 1] = extra
    release:change(flags, { release.name, tostring(revision) })
  end
  local _, failure = ops.try(send, { "local.exit" })
  if not failure then return end
  local answer = is_conflict(failure) and release.ctx:choose("conflicts", { choices = { "overwrite", "stop" },
    text = text.trim(failure.detail.stderr) .. "\nOverwrite these fields with those of the old revision?" })
  if answer ~= "overwrite" then error(failure, 0) end
  send "--force-conflicts"
end

--- The check at the end of a release or a rollback.
---@param release everyday.HelmRelease
---@param url string?
---@return boolean
---@return any seen
local function is_serving(release, url)
  local latest = release.options.image and release:status()
  local drift = latest and workloads.drift(release, latest)
  if drift then return false, drift end
  if url then return http.answers(url) end
  return true, nil
end

---@param release everyday.HelmRelease
---@param cluster any
---@param before everyday.HelmBefore
local function upgrade(release, cluster, before)
  local latest, is_own = settled(release, before, "check it, abandon this run, and start a new one")
  local label = "--labels=" .. Release.label(before.mark, latest and latest.version + 1 or 1)
  if latest and is_own and is_pending(latest) then
    -- Helm refuses to continue after this record. Deleting it changes no object, and the upgrade adopts them.
    cluster:object("secret", ("sh.helm.release.v1.%s.v%d"):format(release.name, latest.version),
      { namespace = release.namespace }):delete { again = true }
    send_upgrade(release, latest, "--labels=" .. Release.label(before.mark, latest.version))
    return
  end
  refuse_pending(release, latest)
  if latest and latest.info.status == "uninstalled" then latest = nil end
  local is_same, objects, rendered = release:compare(latest)
  workloads.require_image(release, rendered)
  if latest and latest.info.status == "deployed"
    and (is_same or is_own and manifests.same(latest.config or {}, rendered.config or {})) then
    local drift = workloads.drift(release, latest)
    if not drift then return end
    -- Without `image`, another program may own the images.
    warn_operator(release.ctx, drift .. (release.options.image and "" or ". To correct that, give `image`"))
    if is_own or not release.options.image then return end
  end
  local diff, losses = manifests.compare(manifests.of(latest), objects)
  -- With the checksum among the arguments, a saved plan refuses a chart that has changed since.
  send_upgrade(release, rendered, label, "--description=opshost, diff " .. text.checksum(diff):sub(1, 12))
  for _, file in ipairs(before.is_new and type(rendered.chart.files) == "table" and rendered.chart.files or {}) do
    losses[#losses + 1] = file.name:find("^crds/") and "the definitions of " .. file.name .. ", which Helm keeps" or nil
  end
  if not before.is_new and not before.target then losses = { "the upgrade: no earlier revision is deployed" } end
  release.ctx:describe { diff = diff ~= "" and diff or nil, irreversible = losses[1] and table.concat(losses, "; ") }
end

---@param release everyday.HelmRelease
---@param before everyday.HelmBefore
local function undo(release, before)
  local latest, is_own = settled(release, before, "a rollback would revert that work too. Use `helm rollback` if you "
    .. "want that, or leave the release as it is with --skip-step")
  if not latest then
    if before.is_new then return end
    release.ctx:refuse(("the Helm release %s was uninstalled since this run; skip this undo with --skip-step")
      :format(release.name))
  elseif before.is_new then
    if is_own then release:change({ "uninstall" }, { release.name }) end
  elseif is_own or latest.version == before.revision or latest.info.status ~= "deployed" then
    -- Objects may have changed without a new revision, if the record of a pending one was deleted.
    send_rollback(release, before.target)
  end
end

--- Whether the URL answers now. Refuses one that cannot be checked, unless this upgrade introduces its name.
---@param release everyday.HelmRelease
---@return boolean
local function try_url(release)
  local url = release.options.url
  local result = probe(url)
  local latest = result.obstacle == "name" and release:status()
  if not latest or not release:deployed() then return result.response ~= nil end
  local name = url:gsub("^%a+://", ""):gsub("^[^/]*@", ""):match("^[^/:?]*")
  if latest.manifest:find(name, 1, true) or not release:render().manifest:find(name, 1, true) then
    release.ctx:refuse(("the health of the Helm release %s cannot be checked: %s. Give a URL that this machine can"
      .. " reach"):format(release.name, result.seen))
  end
  return false
end

local helm = {}

--- The marks of this run's upgrades, by namespace and name.
---@type table<string, integer?>
local marks = {}
--- What `check` has found before the first change: by release and URL, whether that answers.
---@type table<string, boolean?>
local answered = {}

helm.check = library.fn {
  name = "helm.check", arguments = { "ctx", "cluster", "name", "options" }, options = OPTIONS,
  doc = [[
Require that helm is installed, that the chart renders with these values, and that no other operation on the release is
pending. Call it before the procedure's first change, with the arguments of `helm.release`.

Before an upgrade, it also refuses a `url` whose name has no address, and an object that the API server rejects in a dry
run, such as a Deployment with another selector. If the chart has a pre-upgrade hook, such an object is a warning.]],
  run = function(ctx, cluster, name, options)
    local release = Release.new(ctx, cluster, name, options)
    ctx:require(("helm can release %s in %s"):format(name, release.namespace), function()
      local latest = release:status()
      -- A resume repeats this check, and the step continues its own revision.
      local mark = marks[release.namespace .. "/" .. name]
      if mark and latest and is_pending(latest) and release:is_own(mark, latest) then return true end
      refuse_pending(release, latest)
      refuse_reset(release, latest)
      local rendered = release:render()
      workloads.require_image(release, rendered)
      if latest and latest.info.status ~= "uninstalled" then dry_run(release, latest, rendered) end
      return true, "chart version " .. rendered.chart.metadata.version
    end)
    local key = options.url and ("%s/%s %s"):format(release.namespace, name, options.url)
    if not key then return end
    answered[key] = ctx:fact(("helm %s in %s, URL at the start"):format(name, release.namespace),
      function() return try_url(release) end, { if_unrecorded = false })
  end,
}

helm.job = library.fn {
  name = "helm.job", arguments = { "ctx", "cluster", "name", "release", "options" },
  doc = [[
Run a command in the new image before the upgrade, as with `everyday.job`. `release` has the options of `helm.release`,
with `image`. The Job gets the pod spec of the workload that will run that image, such as its variables, volumes,
service account, security settings and resources. Variables that were added with kubectl count too.

- It gets no labels, so no Service sends it traffic, and a NetworkPolicy for the workload does not select it.
- It gets no sidecars, probes, ports, lifecycle hooks, host name, grace period, gates, pod affinity or spread
  constraints. An init container runs only if it fills an emptyDir of the container.
- It gets no claim that only one node can mount. A warning names the path; a SQLite database there is refused.
- Before the upgrade, Secrets and ConfigMaps have their old content, and new ones do not exist. If that would give the
  Job other settings than the workload, the step refuses without `allow_old_settings`. A first installation then needs
  `secrets`.]],
  options = {
    command = { type = "string[]", doc = "the program and its arguments" },
    name = param.string { default = "migrate", doc = "the Job's name is that of the release, a hyphen, and this" },
    workload = param.string { optional = true,
      doc = "needed if several run the image with different settings, and none has the release's name" },
    secrets = param.strings { default = {}, doc = "Secrets with further variables, which override the workload's" },
    allow_old_settings = param.boolean { default = false, doc = "the command works with the deployed settings" },
    timeout = param.duration { default = "30m", doc = "how long to wait for the Job" },
  },
  example = [[
local cluster = require("k8s").connect { context = "prod", namespace = "shop" }
local release = { chart = "./chart", image = "shop:2.1", image_key = "image" }
require("everyday.helm").job(ctx, cluster, "shop", release, { command = { "./manage.py", "migrate" } })]],
  run = function(ctx, cluster, name, given, options)
    if not given.image then ctx:fail "helm.job: `release` needs `image`" end
    local release = Release.new(ctx, cluster, name, given)
    local function pod()
      local spec = pod_of_job(release, options)
      spec.restartPolicy, spec.containers[1].command = "Never", options.command
      return spec
    end
    return job.run(ctx, cluster, { pod = pod, timeout = options.timeout, manifest = { apiVersion = "batch/v1",
      kind = "Job", metadata = { name = name .. "-" .. options.name, namespace = given.namespace },
      spec = { backoffLimit = 0, template = { spec = { containers = {
        { name = options.name, image = given.image, command = options.command } } } } } } })
  end,
}

helm.release = library.fn {
  name = "helm.release", arguments = { "ctx", "cluster", "name", "options" }, options = OPTIONS,
  doc = [[
Run `helm upgrade --install --wait` on this machine, with the context of `cluster`. It needs Helm 3.13 or later, and
`k8s = "destroy"` and `["local"] = "change"` in `uses`. The plan shows the diff of the objects, without the values of
Secrets. Values of earlier revisions are not reused; without `values_files`, the step refuses to drop one. Keep
passwords in Secrets or in `values_files`.

- The step changes nothing if the deployed revision has the same values and objects. A field that differs in each
  rendering, such as a random password, is no difference. Neither is an edit with kubectl, except that of an image if
  you give `image`.
- A rollback runs `helm rollback`, or `helm uninstall` after a first installation. That deletes new volume claims with
  their data. It keeps the claims of StatefulSets and the files of `crds/`, and does not undo the work of hooks.
- A resume and a rollback refuse if somebody else has made a later revision.
- After a kill, a resume waits for a helm that still runs. If the release stays pending, the resume deletes the record
  of that revision, and upgrades again. Each attempt runs the chart's hooks.
]],
  example = [[
local cluster = require("k8s").connect { context = "prod", namespace = "shop" }
require("everyday.helm").release(ctx, cluster, "shop", { chart = "./chart", values = { image = "shop:2.1" } })]],
  run = function(ctx, cluster, name, options)
    local release = Release.new(ctx, cluster, name, options)
    local step = ("helm %s in %s"):format(name, release.namespace)
    local before = ctx:fact(step .. ", before", function() return read_before(release) end)
    marks[release.namespace .. "/" .. name] = before.mark
    local has_answered = options.url and ctx:fact(step .. ", URL before", function()
      local at_start = answered[("%s/%s %s"):format(release.namespace, name, options.url)]
      if at_start ~= nil then return at_start end
      return (http.answers(options.url))
    end, { if_unrecorded = false })
    local has_goal = options.image or options.url
    return ctx:step(step, { repeatable = true,
      verify = has_goal and function() return is_serving(release, options.url) end,
      verify_undo = has_goal and before.target
        and function() return is_serving(release, has_answered and options.url or nil) end,
      title = ("%s the Helm release %s in %s on %s, from %s"):format(before.is_new and "install" or "upgrade", name,
        release.namespace, release.access.context, options.chart),
      undo_title = before.is_new and ("uninstall the Helm release %s, with its volume claims"):format(name)
        or before.target and ("roll the Helm release %s back to revision %d"):format(name, before.target),
      run = function() upgrade(release, cluster, before) end,
      undo = (before.is_new or before.target) and function() undo(release, before) end or nil })
  end,
}

return helm
