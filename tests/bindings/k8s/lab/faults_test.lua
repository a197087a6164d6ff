-- Answers that are lost, cut off, late or refused for a while; credential plugins; webhooks.
-- opshost: any version
local k8s = require "k8s"
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

--- Breaks answers to the context "front"; see tests/lab/k8s/front.py.
local function breaking(rules, fn)
  local file = os.getenv "LAB_K8S_FRONT_RULES"
  machine.write_file(file, rules .. "\n")
  local ok, failure = pcall(fn)
  machine.write_file(file, "")
  if not ok then error(failure, 0) end
end

local function in_front(fn) support.in_namespace(fn, { context = "front" }) end

test("a change whose answer is lost may have been made, one that did not arrive was not", function()
  in_front(function(cluster, namespace)
    local conf = support.connect({ namespace = namespace }):create(support.config_map("conf", { a = "1" }))
    local handle = cluster:object("cm", "conf")
    local function set(value, rules)
      local failure
      breaking(rules, function() failure = select(2, pcall(handle.set, handle, { data = { a = value } })) end)
      return { failure.code, failure.maybe_applied, conf:inspect().data.a }
    end
    t.equal(set("2", "* PATCH /configmaps/conf lost"), { "k8s.connection_lost", true, "2" })
    t.equal(set("3", "* PATCH /configmaps/conf cut 20"), { "k8s.connection_lost", true, "3" })
    t.equal(set("4", "* PATCH /configmaps/conf lost 504"), { "k8s.server", true, "4" })
    t.equal(set("5", "* PATCH /configmaps/conf answer 403"), { "k8s.forbidden", false, "4" })
    t.equal(set("6", "* PATCH /configmaps/conf dropped")[3], "4")
  end)
end)

test("what a busy server did not carry out is sent again, once", function()
  in_front(function(cluster, namespace)
    breaking("1 POST /configmaps busy 1\n1 PATCH /configmaps/conf unavailable 1", function()
      local conf = cluster:create(support.config_map("conf", { a = "1" }))
      conf:set { data = { a = "2" } }
      t.equal(conf:inspect().data.a, "2")
    end)
    t.equal(#support.connect({ namespace = namespace }):objects("cm", { fields = "metadata.name=conf" }), 1)
    breaking("* GET /configmaps busy 30", function()
      t.raises("k8s.busy", nil, function() cluster:objects("cm", { timeout = "1s" }) end)
    end)
  end)
end)

test("a wait looks once, however short its timeout, and says if it could not", function()
  in_front(function(cluster, namespace)
    local conf = cluster:create(support.config_map("conf"))
    conf:delete()
    breaking("* GET /configmaps[?] delay 0.5", function() conf:wait_gone { timeout = "1ms" } end)
    breaking("* GET /configmaps[?] stall 1", function()
      t.raises("wait.timeout", ("waited 5s for configmap conf in %s to be gone; last seen: the API server has not "
        .. "listed the objects"):format(namespace), function() conf:wait_gone { timeout = "1s" } end)
    end)
  end)
end)

test("a write of a controller between the read and the dry run is no change of apply", function()
  in_front(function(cluster, namespace)
    local manifest = support.config_map("conf", { a = "1" })
    cluster:apply(manifest)
    local conf = support.connect({ namespace = namespace }):object("cm", "conf")
    breaking("1 PATCH /configmaps/conf.*dryRun delay 2", function()
      ops.group(function(group)
        group:spawn(function()
          support.await_line(os.getenv "LAB_K8S_FRONT_LOG", namespace .. "/configmaps/conf.* delay$")
          conf:set { metadata = { annotations = { revision = "2" } } }
        end)
        local result = cluster:apply(manifest)[1]
        t.equal({ result.action, result.diff }, { "unchanged" })
      end)
    end)
  end)
end)

test("watches go on over everything that can happen to them", function()
  in_front(function(cluster)
    for i, fault in ipairs { "gone", "cut 100", "unavailable 1", "busy 1" } do
      breaking("1 GET watch=true " .. fault, function()
        local conf = cluster:create(support.config_map("conf" .. i))
        local events = cluster:watch("cm", { fields = "metadata.name=conf" .. i, timeout = "20s" })
        t.equal(events().type, "added")
        ops.group(function(group)
          group:spawn(function()
            local event
            repeat event = events() until event.type ~= "gap"
            t.equal({ event.type, event.object.data }, { "modified", { a = "1" } })
          end)
          group:spawn(function()
            support.await_line(os.getenv "LAB_K8S_FRONT_LOG", ("name%%3Dconf%d.*watch=true %s$"):format(i,
              fault:match "%a+"))
            conf:set { data = { a = "1" } }
          end)
        end)
      end)
    end
  end)
end)

test("a list that takes too long begins anew", function()
  in_front(function(cluster)
    cluster:create(support.config_map("a"))
    breaking("1 GET /configmaps gone", function()
      t.equal(#cluster:objects("cm", { fields = "metadata.name=a" }), 1)
    end)
    breaking("* GET /configmaps cut 40", function()
      t.raises("k8s.connection_lost", nil, function() cluster:objects "cm" end)
    end)
  end)
end)

test("a long list is read one part ahead, and a part that fails there is requested again", function()
  in_front(function(cluster, namespace)
    local names, direct = {}, support.connect { namespace = namespace }
    for i = 1, 1001 do names[i] = ("c%04d"):format(i) end
    ops.each(names, { parallel = 20 }, function(name)
      direct:create { apiVersion = "v1", kind = "ConfigMap", metadata = { name = name, labels = { made = "here" } } }
    end)
    local later_part = ("/namespaces/%s/configmaps.*continue="):format(namespace)
    local function requests()
      return tonumber(machine.read({ "grep", "-cE", later_part, os.getenv "LAB_K8S_FRONT_LOG" },
        { accept = { 0, 1 } }).stdout)
    end
    -- Stops in the second part until the third is requested. Returns the number of requests for these two.
    local function walk(rule_for_third, timeout)
      local seen, before = {}, requests()
      breaking("1 GET continue= delay 0\n" .. rule_for_third, function()
        for document in cluster:walk("cm", { labels = "made=here", timeout = timeout }) do
          seen[#seen + 1] = document.metadata.name
          if #seen == 501 then
            ops.wait_until(function() return requests() == before + 2 end, { timeout = "30s", every = "20ms" })
          end
        end
      end)
      t.equal(seen, names)
      return requests() - before
    end
    t.equal(walk "", 2)
    t.equal(walk "1 GET continue= cut 100", 3)
    t.equal(walk "1 GET continue= answer 500", 3)
    t.raises("k8s.server", nil, function() walk "* GET continue= answer 500" end)
    t.raises("k8s.timeout", nil, function() walk("* GET continue= stall 100", "3s") end)
    t.raises("k8s.busy", nil, function() walk("* GET continue= busy 30", "20s") end)
    -- More lists at once than are read ahead.
    local before = requests()
    ops.each({ 1, 2, 3, 4, 5, 6, 7, 8 }, { parallel = 8 }, function()
      t.equal(#cluster:objects("cm", { labels = "made=here" }), #names)
    end)
    t.equal(requests() - before, 16)
  end)
end)

test("credential plugins: renewed in time, after a refusal, and what goes wrong with them", function()
  local function calls(how)
    local count = 0
    for line in machine.read_file(os.getenv "LAB_K8S_PLUGIN_CALLS"):gmatch("[^\n]+") do
      if line:find("^" .. how .. " ") then count = count + 1 end
    end
    return count
  end
  local function connect(how)
    return k8s.connect { kubeconfig = os.getenv "LAB_K8S_PLUGIN_KUBECONFIG", context = how }
  end
  machine.write_file(os.getenv "LAB_K8S_PLUGIN_CALLS", "")
  for how, asked in pairs { expires = 2, stale = 2, certificate = 1 } do
    local before, cluster = calls(how), connect(how)
    t.equal(#cluster:nodes() >= 3, true)
    t.equal(#cluster:nodes() >= 3, true)
    t.equal({ how, calls(how) - before }, { how, asked })
  end
  t.raises("k8s.unauthorized", nil, function() connect("refused"):nodes() end)
  for how, problem in pairs {
    asks = "a code is needed, and there is no terminal to ask for it", fails = "it ended with exit code 1 and wrote: ",
    garbage = "its output is not an ExecCredential", ["other-version"] = "it answered with the version ",
  } do
    local failure = t.raises("k8s.credentials", nil, function() connect(how):nodes() end)
    t.truthy(failure.message:find(problem, 1, true), failure.message)
  end
end)

test("webhooks that refuse, warn, or keep the server from a dry run", function()
  support.in_namespace(function(cluster)
    local function labelled(how)
      local document = support.config_map(how, { a = "1" })
      document.metadata.labels = { ["lab.test/webhook"] = how }
      return document
    end
    local failure = t.raises("k8s.invalid", nil, function() cluster:apply(labelled "refuses") end)
    t.equal(failure.maybe_applied, false)
    t.equal(cluster:apply(labelled "warns")[1].action, "created")
    local made = cluster:apply(labelled "side-effects")[1]
    t.equal({ made.action, made.diff }, { "created" })
    t.equal(cluster:apply(labelled "side-effects")[1].action, "configured")
  end)
end)
