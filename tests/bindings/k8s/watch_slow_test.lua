-- Watches and waits of `k8s` over servers that end them, break off, forget and restart.
local fake = require "bindings.k8s.fake_cluster"
local k8s = require "k8s"
local t = require "testing"
local test = t.test

local PATH = "GET /api/v1/namespaces/default/pods"

local function pod(name, version, more)
  local document = { metadata = { name = name, namespace = "default", uid = "id-" .. name, resourceVersion = version,
    generation = 1 }, status = { phase = "Running" } }
  for key, value in pairs(more or {}) do document[key] = value end
  return document
end

local function list(version, ...)
  return { json = { items = { ... }, metadata = { resourceVersion = version } } }
end

local function lines(...) return { lines = { ... } } end
local function event(type, object) return { type = type, object = object } end

local function watched(version) return PATH .. "?allowWatchBookmarks=true&resourceVersion=" .. version
  .. "&timeoutSeconds=45&watch=true" end

local function with_cluster(answers, fn)
  fake.with_server(answers, function(server, asked)
    fn(k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem" }, asked)
  end)
end

--- The next events, as "added a", "gap".
local function next_of(events, count)
  local texts = {}
  for i = 1, count do
    local one = events()
    texts[i] = one.type .. (one.object.metadata and " " .. one.object.metadata.name or "")
  end
  return texts
end

test("what is there, then each change; a watch that ends in order goes on where it was", function()
  with_cluster({
    [PATH .. "?limit=500"] = list("5", pod("a", "3"), pod("b", "4")),
    [watched "5"] = lines(event("MODIFIED", pod("a", "6")), event("ADDED", pod("c", "7")),
      event("BOOKMARK", { metadata = { resourceVersion = "9" } })),
    [watched "9"] = { lines = { event("DELETED", pod("b", "10")) }, hold = 60 },
  }, function(cluster)
    local events = cluster:watch("pods", { timeout = "2s" })
    t.equal(next_of(events, 5), { "added a", "added b", "modified a", "added c", "deleted b" })
    t.raises("k8s.timeout", "no event of pods within 2s", events)
  end)
end)

test("a version that is too old, told inside of a success: a gap, then what is different", function()
  local gone = event("ERROR", { kind = "Status", code = 410, reason = "Expired", message = "too old resource version" })
  with_cluster({
    [PATH .. "?limit=500"] = { list("5", pod("a", "3"), pod("b", "4"), pod("c", "4")),
      list("20", pod("a", "3"), pod("c", "18"), pod("d", "19")) },
    [watched "5"] = lines(gone),
    [watched "20"] = { lines = { event("DELETED", pod("d", "21")) }, hold = 60 },
  }, function(cluster)
    local events = cluster:watch("pods", { timeout = "5s" })
    t.equal(next_of(events, 3), { "added a", "added b", "added c" })
    local gap = events()
    t.equal({ gap.type, gap.object.why }, { "gap", "too old resource version" })
    t.equal(next_of(events, 4), { "deleted b", "modified c", "added d", "deleted d" })
  end)
end)

test("a connection that breaks off, and a server that is away for a while", function()
  with_cluster({
    [PATH .. "?limit=500"] = { list("5", pod("a", "3")), { drop = true }, { status = 503, text = "starting" },
      list("8", pod("a", "7")) },
    [watched "5"] = { lines = {}, breaks = true },
    [watched "8"] = { lines = {}, hold = 60 },
  }, function(cluster)
    t.equal(next_of(cluster:watch("pods", { timeout = "10s" }), 3), { "added a", "gap", "modified a" })
  end)
end)

test("a refusal ends a watch", function()
  with_cluster({ [PATH] = { status = 403, json = { kind = "Status", reason = "Forbidden", message = "no" } } },
    function(cluster) t.raises("k8s.forbidden", "no", function() cluster:watch("pods")() end) end)
end)

-- Waits ---------------------------------------------------------------------------------------------------------------

local ONE = PATH .. "?fieldSelector=metadata.name=a"
local function condition(status, more)
  local one = { type = "Ready", status = status, message = status == "False" and "not yet" or nil }
  for key, value in pairs(more or {}) do one[key] = value end
  return { phase = "Running", conditions = { one } }
end

local function with_pod(first, changes, fn)
  local document = pod("a", "3", { status = first })
  with_cluster({
    ["GET /api/v1/namespaces/default/pods/a"] = { json = document },
    [ONE .. "&limit=500"] = list("5", document),
    [PATH] = { lines = changes, hold = 60 },
  }, function(cluster) fn(cluster:pod("a")) end)
end

test("a wait ends with the change that it waits for", function()
  with_pod(condition("False"), { event("MODIFIED", pod("a", "6", { status = condition("True") })) }, function(one)
    t.equal(one:wait_condition("ready").status, "True")
    t.equal(one:wait_ready().ready, true)
  end)
end)

test("a condition of an older version does not count", function()
  with_pod(condition("True", { observedGeneration = 0 }), {}, function(one)
    t.raises("wait.timeout",
      "waited 300ms for pod a in default to have Ready = True; last seen: Ready does not reflect "
      .. "the last change yet", function() one:wait_condition("Ready", { timeout = "300ms" }) end)
  end)
end)

test("an observedGeneration that is a text", function()
  for _, seen in ipairs { "1", "5d8f7b" } do
    with_pod(condition("True", { observedGeneration = seen }), {}, function(one)
      t.equal(one:wait_condition("Ready").status, "True")
    end)
  end
  with_pod(condition("True", { observedGeneration = "0" }), {}, function(one)
    t.raises("wait.timeout", nil, function() one:wait_condition("Ready", { timeout = "100ms" }) end)
  end)
end)

test("a wait that cannot end well ends at once", function()
  with_pod(condition("False"), { event("MODIFIED", pod("a", "6", { status = { phase = "Failed" } })) }, function(one)
    t.raises("k8s.not_running", "pod a in default has failed, and will not be ready", function() one:wait_ready() end)
  end)
  with_pod(condition("False"), {}, function(one)
    t.raises("wait.timeout", "waited 300ms for pod a in default to be ready; last seen: not yet",
      function() one:wait_ready { timeout = "300ms" } end)
  end)
end)

test("gone is who is gone, though another one has the name", function()
  local other = pod("a", "8")
  other.metadata.uid = "another"
  local ending = pod("a", "6")
  ending.metadata.deletionTimestamp, ending.metadata.finalizers = "2026-01-01T00:00:00Z", { "example.com/keep" }
  with_pod(condition("True"), { event("MODIFIED", ending) }, function(one)
    t.raises("wait.timeout", "waited 300ms for pod a in default to be gone; last seen: it waits for its finalizers: "
      .. "example.com/keep", function() one:wait_gone { timeout = "300ms" } end)
  end)
  with_pod(condition("True"), { event("DELETED", ending), event("ADDED", other) }, function(one)
    t.truthy(one:wait_gone():find("^gone"), "gone")
  end)
end)
