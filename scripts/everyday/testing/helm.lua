-- A stand-in for the program helm, for offline tests of procedures that use everyday.helm.
local data, library, t = require "data", require "ops.library", require "ops.test"
local param = require("ops.procedure").param

---@param argv string[]
---@return table<string, string> flags
---@return string[] arguments
local function parse(argv)
  for i, word in ipairs(argv) do
    if word == "--" then
      local flags = {}
      for j = 3, i - 1 do flags[argv[j]:match("^%-%-([^=]*)")] = argv[j]:match("=(.*)") or "" end
      return flags, { unpack(argv, i + 1) }
    end
  end
  return {}, {}
end

---@param value any
---@return table
local function json(value) return { stdout = data.to_json(value) } end

---@param message string
---@return table
local function failure(message) return { exit_code = 1, stderr = "Error: " .. message .. "\n" } end

--- The chart of the stand-in has one ConfigMap with the values, and with the image of the value `image`.
---@param number integer
---@param revision table
---@param pod table?  the spec of a further Deployment's pods
---@return table
local function release_of(number, revision, pod)
  local image = revision.values.image
  if type(image) == "table" then image = ("%s:%s"):format(image.repository, image.tag) end
  local deployment = ""
  if pod then
    local spec = data.from_json(data.to_json(pod))
    spec.containers[1].image = image
    deployment = "---\n" .. data.to_yaml { apiVersion = "apps/v1", kind = "Deployment", metadata = { name = "app" },
      spec = { template = { spec = spec } } }
  end
  return { version = number, config = revision.values, chart = { metadata = { version = "1.0.0" } },
    info = { status = revision.status, description = "a revision of the test" },
    manifest = data.to_yaml { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "values" },
      data = { values = data.to_json(revision.values), image = image } } .. deployment }
end

---@param state table
---@param revision table
---@return table
local function add(state, revision)
  local problem = state.fails and state.fails(revision.values)
  for _, earlier in ipairs(problem and {} or state.revisions) do
    if earlier.status == "deployed" then earlier.status = "superseded" end
  end
  revision.status = problem and "failed" or "deployed"
  table.insert(state.revisions, revision)
  state.values = revision.values
  return problem and failure("UPGRADE FAILED: " .. problem) or {}
end

---@param state table
---@param argv string[]
---@param options table
---@return table
local function answer(state, argv, options)
  if argv[2] == "show" then return { stdout = data.to_yaml(state.values or {}) } end
  local command, revisions, flags, arguments = argv[2], state.revisions, parse(argv)
  if command == "upgrade" then
    local revision = { values = data.from_json(options.stdin), label = flags.labels, status = "pending-upgrade" }
    return flags["dry-run"] and json(release_of(#revisions + 1, revision, state.pod)) or add(state, revision)
  elseif command == "list" then
    local matches = (revisions[#revisions] or {}).label == flags.selector:match("^[^,]*")
    return json(data.list { matches and { revision = tostring(#revisions) } or nil })
  end
  local number = tonumber(flags.revision or arguments[2]) or #revisions
  if not revisions[number] then return failure("release: not found") end
  if command == "status" then return json(release_of(number, revisions[number], state.pod)) end
  if command == "rollback" then return add(state, { values = revisions[number].values }) end
  if command == "uninstall" then
    state.revisions, state.values = {}, nil
    return {}
  end
  local history = {}
  for i, revision in ipairs(revisions) do history[i] = { revision = i, status = revision.status } end
  return command == "history" and json(history) or failure(("unknown command %q for \"helm\""):format(command))
end

return { new = library.fn {
  name = "helm.new", arguments = { "site", "options" },
  doc = [[
Answer the calls of `everyday.helm` for one release. The result has these fields:

- `values`: those of the latest revision, or nil. Files of values are not read.
- `revisions`: a list, each with `values` and `status`.
- `fails`: set it to a function that gets the values of a revision, and returns why its rollout fails, or nil.
]],
  options = {
    context = param.string { doc = "the context of the cluster" },
    namespace = param.string { optional = true, doc = "the namespace of the connection" },
    values = { type = "any", optional = true, doc = "the values of a deployed revision; default: there is none" },
    pod = { type = "any", optional = true, doc = "a pod's spec, for a Deployment whose first container has the image" },
  },
  example = [[
local helm = require("everyday.testing.helm").new(site, { context = "prod", namespace = "shop" })
helm.fails = function(values) return values.image == "shop:bad" and "context deadline exceeded" or nil end]],
  run = function(site, options)
    local state = { revisions = {}, pod = options.pod }
    local here, cluster = site:at "local", site:at("cluster " .. options.context)
    if options.values then add(state, { values = options.values }) end
    cluster:allow("tool_options", { context = options.context, namespace = options.namespace })
    -- The API server accepts each object of the chart, and has none of the Secrets and claims that a Job uses.
    cluster:allow("diff", t.any, { manager = "opshost-check" }, {})
    for _, kind in ipairs { "secrets", "persistentvolumeclaims" } do
      cluster:allow("find_object", kind, t.any, { namespace = t.like "." }, function() end)
    end
    for _, verb in ipairs { "read", "run" } do
      here:allow(verb, t.like "^helm ", function(argv, how) return answer(state, argv, how) end)
    end
    if options.pod then
      local deployment = site:at "deployment app"
      cluster:allow("find_object", "deployments.apps", "app", function() return state.values and deployment end)
      deployment:allow("inspect", function()
        return data.from_yaml_all(release_of(0, state.revisions[#state.revisions], state.pod).manifest)[2]
      end)
    end
    here:allow("read", { "uname", "-n" }, { stdout = "test\n" })
    here:allow("read", t.like "^sh %-c grep .*/cmdline | xargs ", { stdout = "" })
    return state
  end,
} }
