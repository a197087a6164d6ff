-- The commands of Helm 3 and 4 for one release, on the cluster of a k8s connection.
local data, list, machine, ops = require "data", require "ops.list", require "local", require "ops"
local find_secret, manifests = require "everyday.lib.find_secret", require "everyday.lib.helm.manifests"

---@class everyday.HelmRelease
---@field ctx any
---@field cluster any
---@field all_values table?
---@field name string
---@field namespace string
---@field options table
---@field access table  ToolOptions
local Release = {}
Release.__index = Release

-- These variables would override the context.
local ENV = { HELM_KUBEAPISERVER = "", HELM_KUBETOKEN = "", HELM_KUBEASUSER = "", HELM_KUBEASGROUPS = "" }

--- The label of a revision that a run has made. Later revisions inherit labels, so its value includes the number.
local LABEL = "opshost-revision"

--- Of the flags of `helm upgrade`: those that other commands take too, and those that a user cannot give.
local FLAGS = {
  rollback = { "cleanup-on-fail", "force", "force-conflicts", "force-replace", "history-max", "no-hooks", "server-side",
    "wait-for-jobs" },
  show = { "ca-file", "cert-file", "devel", "insecure-skip-tls-verify", "key-file", "pass-credentials", "password",
    "plain-http", "registry-config", "repo", "repository-cache", "repository-config", "username", "version" },
  reuse = { "reuse-values", "reset-then-reuse-values" },
  reserved = { "description", "dry-run", "kube-apiserver", "kube-context", "kubeconfig", "namespace", "output",
    "timeout", "wait" },
}

---@param ctx any
---@param cluster any
---@param name string
---@param options table
---@return everyday.HelmRelease
function Release.new(ctx, cluster, name, options)
  if type(name) ~= "string" or not name:find("^[%l%d][%l%d.-]*$") then
    ctx:fail(("%q is not the name of a Helm release; use lower-case letters, digits and hyphens"):format(name))
  end
  local secret = find_secret(options.values, "values")
  if secret then
    ctx:fail(("the Helm release %s: %s is a secret or no plain value, and Helm stores values in each revision. Put it "
      .. "into a Secret with ensure.manifests, and give the chart its name; or use `values_files`")
      :format(name, secret))
  end
  local access = cluster:tool_options()
  local namespace = options.namespace or access.namespace
    or ctx:fail(("the Helm release %s has no namespace; give `namespace`, here or in k8s.connect"):format(name))
  for _, argument in ipairs(options.arguments or {}) do
    local flag = argument:match("^%-%-([%l-]+)=") or argument:match("^%-%-([%l-]+)$")
    if not flag or list.contains(FLAGS.reserved, flag) then
      ctx:fail(("the Helm release %s cannot take the argument %q; write --NAME or --NAME=VALUE, and none of: %s")
        :format(name, argument, table.concat(FLAGS.reserved, ", ")))
    end
  end
  if options.image_key and not options.image then ctx:fail("everyday.helm: `image_key` needs `image`") end
  return setmetatable({ ctx = ctx, cluster = cluster, name = name, namespace = namespace, options = options,
    access = access }, Release)
end

---@param kind "rollback"|"show"|"reuse"
---@return string[]  the user's arguments of that kind
function Release:arguments(kind)
  return list.filter(self.options.arguments or {}, function(argument)
    return list.contains(FLAGS[kind], argument:match("^%-%-([^=]*)"))
  end)
end

--- An image in the form of the chart's default: a string, or a table with `repository` and `tag`.
---@param image string
---@param default any
---@param given any  the user's value
---@return string|table
local function image_value(image, default, given)
  if type(default) ~= "table" then return image end
  local value = type(given) == "table" and given or {}
  local name, digest = image:match("^([^@]*)(.*)$")
  local repository, tag = name:match("^(.*):([^:/]+)$")
  repository = repository or name
  local registry, path = repository:match("^([^/]*[.:][^/]*)/(.*)$")
  if registry and default.registry ~= nil then
    value.registry, repository = registry, path
  elseif type(default.registry) == "string" and default.registry ~= "" then
    -- In the chart's own registry, the same name may be somebody else's image.
    value.registry = "docker.io"
  end
  value[default.repository == nil and default.name ~= nil and "name" or "repository"] = repository
  value.tag = (tag or "latest") .. digest
  -- The chart's own digest would win over the tag.
  if type(default.digest) == "string" then value.digest = "" end
  return value
end

---@return table  `values`, with the image at `image_key`
function Release:values()
  local options = self.options
  if self.all_values or not options.image_key then return self.all_values or options.values or {} end
  local flags = { "show", "values", unpack(self:arguments "show") }
  flags[#flags + 1] = options.version and "--version=" .. options.version
  local shown = self:helm("read", flags, { options.chart }).stdout:gsub("^Pulled: .-\nDigest: .-\n", "")
  local default = data.from_yaml_all(shown)[1]
  local values = data.from_json(data.to_json(options.values or {}))
  local parent = values
  for key, dot in options.image_key:gmatch("([^.]+)(%.?)") do
    default = type(default) == "table" and default[key] or nil
    parent[key] = dot == "" and image_value(options.image, default, parent[key]) or parent[key] or {}
    parent = parent[key]
  end
  self.all_values = values
  return values
end

---@param verb "read"|"run"
---@param flags string[]  the first is Helm's command
---@param arguments string[]
---@param how table?  RunOptions
---@return table  CommandResult
function Release:helm(verb, flags, arguments, how)
  local argv = { "helm", unpack(flags) }
  argv[#argv + 1] = "--namespace=" .. self.namespace
  argv[#argv + 1] = "--kube-context=" .. self.access.context
  argv[#argv + 1] = self.access.kubeconfig and "--kubeconfig=" .. self.access.kubeconfig
  for _, argument in ipairs { "--", unpack(arguments) } do argv[#argv + 1] = argument end
  how = how or {}
  -- Helm's timeout applies to each hook and to the wait, so it has to end first.
  how.env, how.timeout = ENV, verb == "run" and 3600 + 4 * self.options.timeout or 300
  return machine[verb](argv, how)
end

--- A command that changes the release, and waits for its objects.
---@param flags string[]
---@param arguments string[]
---@param how table?
function Release:change(flags, arguments, how)
  flags[#flags + 1], flags[#flags + 2] = "--wait", ("--timeout=%ds"):format(math.ceil(self.options.timeout))
  self:helm("run", flags, arguments, how)
end

---@param revision integer?  default: the latest
---@return table?  nil: the release does not exist
function Release:status(revision)
  local result, failure = ops.try(function()
    return self:helm("read", { "status", "--output=json", revision and "--revision=" .. revision }, { self.name })
  end, { "local.exit", "local.not_found" })
  if result then return data.from_json(result.stdout) end
  if failure.code == "local.not_found" then
    self.ctx:fail("helm is not installed on this machine; put Helm 3.13 or later on the PATH")
  end
  if not failure.detail.stderr:find("release: not found", 1, true) then error(failure, 0) end
end

---@return integer?  the newest revision that is deployed
function Release:deployed()
  local found
  for _, entry in ipairs(data.from_json(self:helm("read", { "history", "--output=json" }, { self.name }).stdout)) do
    if entry.status == "deployed" then found = entry.revision end
  end
  return found
end

---@param mark any  identifies the run
---@param revision integer
---@return string
function Release.label(mark, revision) return ("%s=%d-%d"):format(LABEL, mark, revision) end

--- True if the run with this mark has made the latest revision.
---@param mark any
---@param latest table
---@return boolean
function Release:is_own(mark, latest)
  local flags = { "list", "--output=json", "--deployed", "--failed", "--pending", "--uninstalling",
    "--selector=" .. Release.label(mark, latest.version) .. ",name=" .. self.name }
  return data.from_json(self:helm("read", flags, {}).stdout)[1] ~= nil
end

--- The arguments of `helm` or `change` for an upgrade. Without --reset-values, empty values would mean the old ones.
---@param ... string  further flags
---@return string[]
---@return string[]
---@return table
function Release:upgrade(...)
  local flags = { "upgrade", "--install", "--reset-values", ... }
  if self:arguments("reuse")[1] then table.remove(flags, 3) end
  flags[#flags + 1] = self.options.version and "--version=" .. self.options.version
  for _, file in ipairs(self.options.values_files or {}) do
    -- Helm reads the flag as a line of CSV.
    flags[#flags + 1] = "--values=" .. (file:find('[,"]') and '"' .. file:gsub('"', '""') .. '"' or file)
  end
  for _, argument in ipairs(self.options.arguments or {}) do table.insert(flags, argument) end
  flags[#flags + 1] = "--values=-"
  return flags, { self.name, self.options.chart }, { stdin = data.to_json(self:values()) }
end

---@return table  the release that an upgrade would make
function Release:render()
  local output = self:helm("read", self:upgrade("--dry-run=server", "--output=json")).stdout
  -- Some versions first report the download of an OCI chart.
  return data.from_json(output:match("%f[^\n%z]{.*") or output)
end

--- Compares the latest revision with the wanted one. A second rendering shows which values are random.
---@param latest table?
---@return boolean is_same
---@return table[] objects  the wanted ones
---@return table rendered
function Release:compare(latest)
  local rendered, old = self:render(), manifests.of(latest)
  local new = manifests.of(rendered)
  if not manifests.same(old, new) then new = manifests.without_random(new, manifests.of(self:render())) end
  return latest ~= nil and manifests.same(latest.config or {}, rendered.config or {}) and manifests.same(old, new),
    new, rendered
end

--- Waits for the helm of an earlier attempt, which continues after opshost is killed.
---@param mark any
function Release:await_earlier(mark)
  local search = { "sh", "-c", 'grep -lsaF -f - /proc/[0-9]*/cmdline | xargs -r grep -lszxF -e "$1"', "sh", self.name }
  ops.wait_until(function()
    local result = machine.read(search, { stdin = ("--labels=%s=%d-\n"):format(LABEL, mark), accept = { 0, 123 } })
    return result.stdout == "", "the helm of an earlier attempt is still running"
  end, { timeout = 60 + self.options.timeout })
end

return Release
