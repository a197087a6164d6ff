-- Sequences of changes to one object. Two namespaces get the same ones, and are compared after each.
local data = require "data"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"

local VALUES = { "1", "two", "", "yes", "0644", "a\nb\n", "größe" }
local BASE64 = { "MQ==", "dHdv", "", "eWVz", "MDY0NA==", "YQpiCg==", "Z3LDtsOfZQ==" }

-- Manifests -----------------------------------------------------------------------------------------------------------

local function some(random, names, make)
  local map = {}
  for _, name in ipairs(names) do
    if not random.one_in(3) then map[name] = make(name) end
  end
  return next(map) and map or nil
end

local function some_list(random, names, make)
  local list = {}
  for _, name in ipairs(names) do
    if not random.one_in(3) then list[#list + 1] = make(name) end
  end
  return list[1] and list or nil
end

local function texts(random) return some(random, { "a", "b", "c.d" }, function() return random.pick(VALUES) end) end

local function container(random, name)
  return { name = name, image = name .. ":" .. random.number(2),
    env = some_list(random, { "A", "B" }, function(key) return { name = key, value = "v" .. random.number(2) } end),
    ports = name == "web" and some_list(random, { 80, 81 }, function(port) return { containerPort = port } end) or nil,
    args = some_list(random, { "-v", "-x" }, tostring),
    resources = not random.one_in(3) and { limits = { cpu = random.pick { "0.5", "1" } } } or nil,
    livenessProbe = support.removes_probes
      and random.pick { false, { tcpSocket = { port = 80 } }, { httpGet = { port = 80 } } } or nil }
end

-- Each returns the manifest for opshost, and that for kubectl if it is another.
local KINDS = {
  { "configmap", function(random) return support.config_map("x", texts(random)) end },
  { "secret", function(random)
    local plain, encoded = { keep = VALUES[1] }, { keep = BASE64[1] }
    for name, i in pairs(some(random, { "a", "b", "c" }, function() return random.number(#VALUES) end) or {}) do
      plain[name], encoded[name] = VALUES[i], BASE64[i]
    end
    -- kubectl never removes a key of stringData.
    local is_plain = random.one_in(2)
    return { apiVersion = "v1", kind = "Secret", stringData = is_plain and plain or nil,
      data = not is_plain and encoded or nil }, { apiVersion = "v1", kind = "Secret", data = encoded }
  end },
  { "service", function(random)
    local function port(number) return { name = "p" .. number, port = number } end
    return { apiVersion = "v1", kind = "Service", spec = { selector = { app = "v" .. random.number(2) },
      ports = { port(79), unpack(some_list(random, { 80, 443 }, port) or {}) } } }
  end },
  { "blob", function(random)
    return { apiVersion = "test.example/v1", kind = "Blob", spec = { size = random.number(3), values = texts(random),
      list = some_list(random, { 1, 2 }, function(id) return { id = id } end) } }
  end },
  { "deployment", function(random)
    local manifest = support.workload("Deployment", "x", { replicas = random.number(2) - 1 })
    manifest.spec.template.spec.containers = { container(random, "web"),
      not random.one_in(3) and container(random, "side") or nil }
    return manifest
  end },
}

-- The two sides -------------------------------------------------------------------------------------------------------

--- The order of merged list elements depends on the kind of apply.
local function sort_by_key(value)
  if type(value) ~= "table" then return end
  for _, inner in pairs(value) do sort_by_key(inner) end
  if type(value[1]) ~= "table" or not (value[1].name or value[1].containerPort) then return end
  table.sort(value, function(a, b) return (a.name or a.containerPort) < (b.name or b.containerPort) end)
end

local function state_of(namespace, kind)
  local document = support.stored(namespace, kind, "x")
  if not document then return "none" end
  local spec = document.spec
  if kind == "service" then spec.clusterIP, spec.clusterIPs = nil, nil end
  sort_by_key(spec)
  return data.to_json { labels = document.metadata.labels, data = document.data, spec = spec,
    edited = (document.metadata.annotations or {}).edited }
end

local Pair = {}
Pair.__index = Pair

function Pair:kubectl(arguments, manifest, namespace)
  support.kubectl(namespace or self.theirs, arguments, { stdin = manifest and data.to_json(manifest) })
end

function Pair:generate()
  local ours, theirs = self.make(self.random)
  ours.metadata = { name = "x", labels = some(self.random, { "tier", "team" }, function() return "a" end) }
  if theirs then theirs.metadata = ours.metadata end
  self.log[#self.log + 1] = data.to_json(ours)
  return ours, theirs or ours
end

--- Applies on both sides. What `diff` has announced is what `apply` does.
function Pair:apply_both(ours, theirs)
  local options = { take_over = { "kubectl-client-side-apply", "kubectl-create" } }
  local foreseen = self.cluster:diff(ours, options)[1]
  t.equal(self.cluster:apply(ours, options)[1].action, foreseen.action)
  self:kubectl({ "apply", "-f", "-" }, theirs)
  t.equal(self.cluster:diff(ours, options)[1].action, "unchanged")
end

--- Somebody makes the object, and then the same manifest is applied, as by a team that moves to opshost.
function Pair:begin()
  local ours, theirs = self:generate()
  local by = self.random.pick { "kubectl apply", "kubectl apply", "kubectl create", "create", "apply" }
  self.log[#self.log + 1] = "made by " .. by
  if by == "create" then self.cluster:create(ours) end
  if by:find("^kubectl") then self:kubectl({ by:match(" (.*)"), "-f", "-" }, theirs, self.ours) end
  self:apply_both(ours, theirs)
end

function Pair:apply() self:apply_both(self:generate()) end

function Pair:edit()
  local value, object = "e" .. #self.log, self.cluster:object(self.kind, "x")
  object:edit(function(document)
    document.metadata.annotations = document.metadata.annotations or {}
    document.metadata.annotations.edited = value
    return document
  end)
  self:kubectl { "annotate", "--overwrite", self.kind, "x", "edited=" .. value }
  if self.kind ~= "blob" then return end
  -- A null that later edits and applies have to keep.
  local operations = { { op = "add", path = "/spec/" .. value, value = ops.null } }
  object:patch(operations)
  self:kubectl { "patch", "blob", "x", "--type=json", "-p", data.to_json(operations) }
end

function Pair:scale()
  local count = self.random.number(3) - 1
  self.cluster:workload("deployment/x"):scale(count)
  self:kubectl { "scale", "deployment/x", "--replicas=" .. count }
end

function Pair:undo()
  local ours, theirs = self.cluster:workload "deployment/x", self.other:workload "deployment/x"
  local function settle()
    ours:wait_rolled_out { old_pods = "ignore" }
    theirs:wait_rolled_out { old_pods = "ignore" }
  end
  settle()
  ours:set_image { web = "web:9" }
  self:kubectl { "set", "image", "deployment/x", "web=web:9" }
  settle()
  ours:roll_back()
  self:kubectl { "rollout", "undo", "deployment/x" }
end

function Pair:delete()
  local object = self.cluster:object(self.kind, "x")
  object:delete()
  object:wait_gone()
  self:kubectl { "delete", self.kind, "x" }
end

function Pair:step(name)
  self.log[#self.log + 1] = name
  local ok, failure = pcall(function()
    self[name](self)
    t.equal(state_of(self.ours, self.kind), state_of(self.theirs, self.kind))
  end)
  if ok then return end
  error(("%s\nafter, on a %s:\n%s"):format(tostring(failure), self.kind, table.concat(self.log, "\n")), 0)
end

return function(random, size)
  support.in_namespace(function(cluster, ours)
    support.in_namespace(function(other, theirs)
      support.free_form(cluster, "x")
      for _ = 1, size.sequences do
        for _, kind in ipairs(KINDS) do
          local pair = setmetatable({ random = random, cluster = cluster, other = other, ours = ours, theirs = theirs,
            kind = kind[1], make = kind[2], log = {} }, Pair)
          local names = kind[1] == "deployment" and { "apply", "apply", "apply", "edit", "scale", "undo" }
            or { "apply", "apply", "edit" }
          pair:step "begin"
          for _ = 3, size.steps do pair:step(random.pick(names)) end
          pair:step "delete"
        end
      end
    end)
  end)
end
