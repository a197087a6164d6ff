-- Declares the ready steps of ops.ensure for Docker engines and Kubernetes clusters.
local native = ...

local frames = native.internal("process/frame")

local STEP_NAME = { "name", "string", "the step's name; default: its kind, its subject and the target" }

---@param value any
---@param class string
---@param caller string
---@param origin string
local function check_handle(value, class, caller, origin)
  native.stop_if_unknown(value)
  if getmetatable(value) == class then return end
  frames.fail("usage.argument", ("%s: the second argument must be the result of %s, got %s"):format(caller, origin,
    native.describe(value)))
end

---@param module table
---@param check_context fun(ctx: any, caller: string)
local function declare_container(module, check_context)
  module.record("EnsureContainerOptions", "Options of ops.ensure.container; only those given are compared", {
    { "image", "string", "the image", required = true },
    { "pull", '"missing"|"always"', "always: also if the registry has another image with this name",
      default = "missing" },
    { "user", "string", "user name at the registry; default: the login of the docker command" },
    { "password", "secret", "its password" },
    { "env", "table<string, string|integer|secret>", "environment variables; others stay" },
    { "command", "string[]", "command and arguments" },
    { "entrypoint", "string[]", "program that the command is passed to" },
    { "labels", "table<string, string>", "labels; it may have others too" },
    { "cwd", "string", "working directory" },
    { "as_user", "string", "user to run as" },
    { "hostname", "string", "its host name" },
    { "volumes", "string[]", 'all mounts, except anonymous volumes: "/data/db:/var/lib/db", "logs:/var/log:ro"' },
    { "network", "string", 'name of its primary network, "host", "none" or "container:NAME"' },
    { "ip", "string", "fixed address in that network" },
    { "ports", "table<string, string>", 'all published ports: ["8080/tcp"] = "127.0.0.1:80"' },
    { "restart", "string", '"no", "always", "unless-stopped", "on-failure" or "on-failure:5"' },
    { "memory", "size", "memory limit" },
    { "cpus", "number", "CPU limit as a number of processors" },
    { "init", "boolean", "run the engine's init process" },
    { "host_config", "any", "more fields of its HostConfig, as the engine reports them" },
    { "replace", "boolean", "true: a new container may lack settings of the old one that the step does not name",
      default = false },
    { "empty_volumes", "boolean", "true: continue if the new image has moved its VOLUME, so that it gets an empty one",
      default = false },
    { "keep_settings", "boolean", "true: if the old image is gone, keep the container's settings where the new image"
      .. " has other ones", default = false },
    { "ignore_owner", "boolean", "true: also replace a container of Compose, Swarm or Kubernetes", default = false },
    { "grace", "duration", "time between the stop signal and SIGKILL; default: the container's own setting" },
    { "stable", "duration", "how long a container without a health check has to stay up", default = "2s" },
    { "timeout", "duration", "how long it may take to become healthy", default = "5m" },
    STEP_NAME,
  })
  module.fn { "container",
    params = { { "ctx", "any", "the procedure's context" }, { "engine", "any", "from docker.connect" },
      { "name", "string", "of the container" }, { "options", "EnsureContainerOptions", "its image and settings" } },
    returns = "any", returns_doc = "a StepResult, with `changed`", effect = "change", repeatable = true, waits = true,
    touches = "the engine", raises = { "ensure.refused", "ensure.failed", "ensure.changed", "ensure.no_backup" },
    doc = "Ensure that a container runs this image, which is pulled if needed, and is healthy. A replaced container"
      .. " stays, stopped, as NAME.old-ID; an undo deletes the new one and starts the old one."
      .. ' `uses` needs docker = "destroy"',
    example = [[
local engine = require("docker").connect "unix:///var/run/docker.sock"
require("ops.ensure").container(ctx, engine, "shop", { image = "shop:2.1", restart = "always" })]],
    run = function(ctx, engine, name, options)
      check_context(ctx, "ops.ensure.container")
      check_handle(engine, "Engine", "ops.ensure.container", "docker.connect")
      for variable, value in pairs(options.env or {}) do
        if native.internal("integers").type(value) == "number" then options.env[variable] = ("%d"):format(value) end
      end
      return native.internal("ensure/resume/record").call(native.internal("ensure/steps/container"), engine, name,
        options)
    end,
  }
end

---@param module table
---@param check_context fun(ctx: any, caller: string)
local function declare_manifests(module, check_context)
  module.record("EnsureManifestsOptions", "Options of ops.ensure.manifests", {
    { "namespace", "string", "namespace for objects that have none; default: the connection's" },
    { "manager", "string", "the field manager", default = "opshost" },
    { "take_over", "string[]", 'field managers whose fields may be taken over: { "kubectl" }' },
    { "force", "boolean", "true: take over conflicting fields from any field manager", default = false },
    { "wait", "boolean", "false: do not wait for rollouts and Jobs", default = true },
    { "patience", "duration", "how long a pod may be unable to start, before the step fails", default = "15s" },
    { "timeout", "duration", "timeout of each rollout, and of the Jobs", default = "10m" },
    STEP_NAME,
  })
  module.fn { "manifests",
    params = { { "ctx", "any", "the procedure's context" }, { "cluster", "any", "from k8s.connect" },
      { "name", "string", "identifies these objects in the step's name" },
      { "manifest", "any", "YAML with one or several documents, a table, or a list of tables" },
      { "options", "EnsureManifestsOptions?", "namespace, owner and waits" } },
    returns = "any", returns_doc = "a StepResult, with `changed`", effect = "change", repeatable = true, waits = true,
    touches = "the cluster",
    doc = "Ensure that Kubernetes objects are applied, and that their Deployments, StatefulSets and DaemonSets are"
      .. " rolled out. It waits until its Jobs are complete, and leaves out Helm's delete, rollback and test hooks,"
      .. " unless the manifest has nothing else. It refuses to take an object over from `kubectl apply` if fields"
      .. " would stay that kubectl would remove. An undo restores the old objects as Cluster:undo_apply does, and"
      .. ' waits too. `uses` needs k8s = "destroy"',
    example = [[
local cluster = require("k8s").connect { context = "prod", namespace = "shop" }
require("ops.ensure").manifests(ctx, cluster, "settings",
  { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "settings" }, data = { workers = "8" } })]],
    run = function(ctx, cluster, name, manifest, options)
      check_context(ctx, "ops.ensure.manifests")
      check_handle(cluster, "Cluster", "ops.ensure.manifests", "k8s.connect")
      return native.internal("ensure/resume/record").call(native.internal("ensure/steps/manifests"), cluster, name,
        manifest, options)
    end,
  }
end

---@param module table
---@param check_context fun(ctx: any, caller: string)
return function(module, check_context)
  declare_container(module, check_context)
  declare_manifests(module, check_context)
end
